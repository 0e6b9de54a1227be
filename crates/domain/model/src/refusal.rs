//! The reasons a command can be refused. Each refusal has a message and a hint in `i18n`, under an id derived
//! from its name.

mod why;
mod worded;

use std::collections::BTreeMap;

use catalog::{CustomerField, ItemId, Language, Locale, Role};
use i18n::TEXTS;
use money::{Money, Unit, UnitPrice};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{BusinessDay, MaskedCode, TenderKind};
pub use why::Reason;
use worded::worded;

worded! {
    /// The reason a command was refused. A refused command has no effect.
    // A field that names a gift card, store credit, voucher or single-use coupon is a `MaskedCode`.
    // The API adds a `message` and a `hint`, so no field may have these names.
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
    #[serde(tag = "code", rename_all = "kebab-case")]
    pub enum Refusal in "refusal-" {
        NotSignedIn,
        AlreadySignedIn { name: String },
        Locked,
        WeakPin,
        WrongRecoveryCode,
        EmployeeNameNeeded,
        WrongPin,
        TooManyWrongPins { seconds: u32 },
        TooManyWrongNumbers { seconds: u32 },
        InvalidBarcode,
        CardData,
        SaleOpen,
        NoSale,
        Paying { paid: Money, due: Money },
        NotPaying,
        UnknownCode { scanned: String },
        BadCode { scanned: String, reason: Box<Reason> },
        WeightNeeded {
            scanned: String,
            description: String,
            /// The unit of the weight.
            unit: Unit,
            /// The price per `unit`, before promotions.
            price: Box<UnitPrice>,
            /// The weight of the packaging, which is subtracted.
            tare_grams: i64,
        },
        MeasureNeeded {
            scanned: String,
            description: String,
            /// Meters, liters or hours.
            unit: Unit,
            /// The price per `unit`, before promotions.
            price: Box<UnitPrice>,
        },
        LabelNotForPieces { description: String },
        /// Answer with `sell` or `set-customer`.
        ItemOrCustomer { scanned: String, description: String },
        ScannerLayout { meant: String },
        NotSoldNow { description: String },
        DateUncertain {
            /// The lane's best guess at the date. `time` is in `hh:mm` format.
            day: BusinessDay,
            time: String,
        },
        DateDisputed {
            /// This lane's date and time, as in `date-uncertain`.
            day: BusinessDay,
            time: String,
            /// Those of another lane or of head office.
            other_day: BusinessDay,
            other_time: String,
        },
        BadDate,
        TenderNotEligible { tender: TenderKind, left: Money },
        EbtNotAccepted,
        RestrictedExchange { tender: TenderKind },
        PriceNeeded {
            scanned: String,
            description: String,
        },
        PriceIsFixed { description: String },
        ItemArchived { description: String },
        CodeInUse { scanned: String, description: String },
        NotAnItemCode,
        ItemNameNeeded,
        UnknownDepartment,
        SerialNeeded {
            scanned: String,
            description: String,
        },
        DuplicateSerial { description: String, serial: String },
        LotNeeded {
            scanned: String,
            description: String,
        },
        InvalidKitChoice { description: String, chosen: String },
        ChoiceNeeded {
            scanned: String,
            description: String,
            pieces: u32,
            // Boxed to keep `Refusal` small.
            of: Box<BTreeMap<ItemId, String>>,
        },
        SerialMismatch { description: String },
        LinkedLine { with: u32 },
        LinkedMissing { description: String, item: String },
        BadBirthDate { born: String },
        AgeCheck {
            scanned: String,
            description: String,
            years: u8,
        },
        Expired {
            description: String,
            expires: String,
        },
        Recalled { description: String, reason: String },
        PastBestBefore {
            description: String,
            best_before: String,
        },
        CouponUnknown { coupon: String },
        CouponOutsideValidity { coupon: String, good: Box<Reason> },
        DuplicateCoupon { coupon: MaskedCode },
        CouponUsed { coupon: MaskedCode, receipt: String },
        CouponNotIssued { coupon: String },
        CouponItemsReturned { coupon: String },
        NoSuchOffer { number: u32 },
        DiscountLimit { needs: Role, left: Money },
        DiscountTooLarge,
        BadTender,
        TenderChangesPrice {
            /// The name under which to quote the sale for this tender.
            tender: String,
            told: Money,
            due: Money,
        },
        NoNewerPrices,
        BadQuantity { reason: Box<Reason> },
        BadAmount { reason: Box<Reason> },
        NoSuchLine { line: u32 },
        UnknownCustomer { customer: String },
        CustomerNeeded,
        NoCustomer,
        CustomerExists { customer: String },
    CustomerNumberRetired { customer: String },
        BadCustomer {
            field: CustomerField,
            reason: Box<Reason>,
        },
        CustomerUnchanged { name: String },
        SameCustomer { customer: String },
        NotAllowed { needs: Role },
        RoleLimit { most: Money },
        CartFull { lines: usize },
        NothingToPay,
        TaxMissing { tax: String },
        ReasonNeeded,
        NotApprovable,
        NoApprovalNeeded,
        ApprovalWithdrawn,
        BadNote { reason: Box<Reason> },
        UnknownTicket { slip: String },
        DayOpen { day: BusinessDay },
        DayNotCurrent { day: BusinessDay, today: BusinessDay },
        ReturnPeriodEnded { description: String, day: BusinessDay, needs: Role },
        StoreClosed { day: BusinessDay },
        BadDay { day: String },
        DrawerOpen,
        NoDrawer,
        DrawerNotAssigned { employee: String },
        UnknownEmployee { employee: String },
        BadPin,
        LastManager,
        UnknownReceipt { receipt: String },
        OtherStore { receipt: String },
        HeadOfficeUnreachable { receipt: String },
        ReceiptScanned { receipt: String },
        NotReturnable { description: String },
        AlreadyReturned { description: String, left: String },
        ReceiptVoided { receipt: String, by: String },
        NotVoidable { receipt: String, why: Box<Reason> },
        NotIdentified,
        NotCorrectable,
        /// The receipt has more than one payment of the type to correct.
        SeveralPayments,
        CorrectAtRegister { register: String },
        RefundTooLarge { left: Money },
        NoDeposit { description: String },
        ReturnLimit { left: Money },
        RefundLimit { tender: TenderKind, left: Money },
        RefundFirst { tender: TenderKind, left: Money },
        KitStock { description: String },
        FeeStock { description: String },
        TransferStoreNeeded,
        UnknownStore { store: String },
        UnknownTransfer { number: String },
        TransferDone { number: String },
        TransferLines,
        TransferForOtherStore { number: String, store: String },
        BadDeliveryNote,
        BadCost,
        /// Answer by sending the command again with `confirm`.
        StockUnconfirmed { question: String },
        KitInvalid { description: String },
        KitSerials { description: String },
        InTraining,
        NotInTraining,
        ReturnLine,
        OverTender { left: Money },
        TenderTooSmall { tender: TenderKind, least: Money },
        TenderTooLarge { tender: TenderKind, left: Money },
        TenderMustCoverTotal { tender: TenderKind, left: Money },
        NotForRefunds,
        CurrencyNotAccepted { currency: String },
        BadNumber,
        DuplicateVoucher { number: MaskedCode },
        VoucherUsed { number: MaskedCode, receipt: String },
        UnknownCredit { number: MaskedCode },
        OtherStoreCredit { number: MaskedCode, store: String },
        InsufficientCredit { left: Money },
        UnknownGiftCard { number: MaskedCode },
        InsufficientGiftCardBalance { left: Money },
        GiftCardNeeded {
            scanned: String,
            description: String,
            /// The amount that will be loaded.
            amount: Money,
        },
        GiftCardLine { description: String },
        NoPoints,
        InsufficientPoints { points: i64, step: u32 },
        NoAccount,
        AccountLimit { left: Money },
        AccountPaymentOnAccount,
        AccountLine,
        NothingOwed,
        AccountOwed { owed: Money },
        NoSuchTender { number: u32 },
        NoTerminal,
        RefundAtRegister { register: String },
        TerminalBusy { amount: Money },

        /// The card payment to refund was approved offline and declined later.
        NeverPaid,
        /// The void includes a card's tip, which no other tender can pay back.
        TipOnCard,
        NoCardRequest,
        PaidByCard { number: u32 },
        CardRefunded,
        NoCardToRefund,
        NoTips,
        InUse { what: String, lane: u32 },
        InUseBySuspendedSale { what: String, slip: String },
        NotConfirmed { what: String },
        CannotCheck { what: String },
        NotReady,
        Offline { what: String },
        RiskNeeded { what: String, amount: Money },
        RiskLimit { what: String, left: Money },
        LanesMissing {
            what: String,
            left: Money,
            /// The numbers of the lanes that may have spent it, separated by commas.
            lanes: String,
        },
        SerialSold { serial: String },
        ReservedForOrder { item: String, slip: String },
        BalanceAtOtherStore { what: String },
        CouponAtOtherStore { coupon: MaskedCode },
        CouponUnconfirmed { coupon: MaskedCode },
        VoucherAtOtherStore { what: String },
        ReceiptAtOtherStore { what: String },
        OtherStoreUnreachable { what: String },
        OtherStoreRiskNeeded { what: String, amount: Money },
        RestoreRiskNeeded { what: String, amount: Money },
        ReceiptFromCopy { receipt: String },
        ReceiptNumberShared { receipt: String, total: Money },
        CustomersNotSynced,
        NoSaleAtLane { lane: u32 },
        TakenOver { lane: u32 },
        RefusedScans { count: usize },
        NoRefusedScan,
        OtherSale,
        TotalChanged { due: Money },
        NotExecuted,
        TenderNotAccepted { tender: TenderKind },

    }
}

impl Refusal {
    /// Returns the message and the hint in the given locale, with localized numbers and dates.
    pub fn localize(&self, locale: impl Into<Locale>) -> (String, &'static str) {
        let locale = locale.into();
        (self.words(locale), self.hint_in(locale.language))
    }

    /// Returns a suggestion for what the user can do next, in English.
    pub fn hint(&self) -> &'static str {
        self.hint_in(Language::English)
    }

    fn hint_in(&self, language: Language) -> &'static str {
        let hint = TEXTS.find(language, &format!("{}.hint", self.id()));
        hint.unwrap_or_default()
    }

    pub fn bad_amount(reason: impl Into<Reason>) -> Refusal {
        let reason = Box::new(reason.into());
        Refusal::BadAmount { reason }
    }

    pub fn bad_quantity(reason: impl Into<Reason>) -> Refusal {
        let reason = Box::new(reason.into());
        Refusal::BadQuantity { reason }
    }

    pub fn bad_note(reason: Reason) -> Refusal {
        let reason = Box::new(reason);
        Refusal::BadNote { reason }
    }
}
