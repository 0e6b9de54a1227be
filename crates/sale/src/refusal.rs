//! Why a command was refused, and what to do instead. The texts are in `i18n`, under the name of the refusal.

mod why;
mod worded;

use std::collections::BTreeMap;

use catalog::{CustomerField, ItemId, Language, Role};
use i18n::TEXTS;
use money::{Money, Unit};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::BusinessDay;
pub use why::Reason;
use worded::worded;

worded! {
    /// A refused command. It changed nothing.
    // The API adds a `message` and a `hint`, so no field may have these names.
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
    #[serde(tag = "code", rename_all = "kebab-case")]
    pub enum Refusal in "refusal-" {
        NotSignedIn,
        AlreadySignedIn { name: String },
        WrongPin,
        TooManyWrongPins { seconds: u32 },
        TooManyWrongNumbers { seconds: u32 },
        NotGenuine,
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
        },
        MeasureNeeded {
            scanned: String,
            description: String,
            /// Metres, litres or hours.
            unit: Unit,
        },
        LabelNotForPieces { description: String },
        ScannerLayout { meant: String },
        NotSoldNow { description: String },
        DateInDoubt {
            /// The lane's best guess, with `time` as `hh:mm`.
            day: BusinessDay,
            time: String,
        },
        BadDate,
        TenderNotForGoods { tender: String, left: Money },
        NoFoodStamps,
        FoodStampsExchanged,
        PriceNeeded {
            scanned: String,
            description: String,
        },
        PriceIsSet { description: String },
        SerialNeeded {
            scanned: String,
            description: String,
        },
        SerialTwice { description: String, serial: String },
        LotNeeded {
            scanned: String,
            description: String,
        },
        NotChosen { description: String, chosen: String },
        ChoiceNeeded {
            scanned: String,
            description: String,
            pieces: u32,
            // Boxed, so that a refusal stays small.
            of: Box<BTreeMap<ItemId, String>>,
        },
        OtherSerial { description: String },
        LinkedLine { with: u32 },
        LinkedMissing { description: String, item: String },
        BadBirth { born: String },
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
        CouponNotNow { coupon: String, good: Box<Reason> },
        CouponTwice { coupon: String },
        CouponUsed { coupon: String, receipt: String },
        CouponNotIssued { coupon: String },
        CouponGoodsReturned { coupon: String },
        NoSuchOffer { number: u32 },
        DiscountLimit { needs: Role, left: Money },
        DiscountTooLarge,
        BadTender,
        OtherPrice {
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
        BadCustomer {
            field: CustomerField,
            reason: Box<Reason>,
        },
        CustomerAsKnown { name: String },
        SameCustomer { customer: String },
        NotAllowed { needs: Role },
        RoleLimit { most: Money },
        CartFull { lines: usize },
        NothingToPay,
        TaxMissing { tax: String },
        ReasonNeeded,
        NotApprovable,
        NoApprovalNeeded,
        ApprovalGone,
        BadNote { reason: Box<Reason> },
        UnknownSlip { slip: String },
        DayOpen { day: BusinessDay },
        StoreClosed { day: BusinessDay },
        NoDayOpen,
        BadDay { day: BusinessDay },
        DrawerOpen,
        NoDrawer,
        DrawerOfAnother { employee: String },
        UnknownEmployee { employee: String },
        BadPin,
        LastManager,
        UnknownReceipt { receipt: String },
        OtherStore { receipt: String },
        NoHeadOffice { receipt: String },
        ReceiptScanned { receipt: String },
        NotReturnable { description: String },
        AlreadyReturned { description: String, left: String },
        ReceiptVoided { receipt: String, by: String },
        NotVoidable { receipt: String, why: Box<Reason> },
        NotIdentified,
        NoDeposit { description: String },
        ReturnLimit { left: Money },
        RefundLimit { tender: String, left: Money },
        RefundFirst { tender: String, left: Money },
        KitStock { description: String },
        FeeStock { description: String },
        PlaceNeeded,
        InTraining,
        NotInTraining,
        ReturnLine,
        OverTender { left: Money },
        TenderTooSmall { tender: String, least: Money },
        TenderTooLarge { tender: String, left: Money },
        TenderWhole { tender: String, left: Money },
        NotForRefunds,
        CurrencyNotTaken { currency: String },
        BadNumber,
        VoucherTwice { number: String },
        VoucherUsed { number: String, receipt: String },
        UnknownCredit { number: String },
        OtherStoreCredit { number: String, store: String },
        CreditTooSmall { left: Money },
        UnknownGiftCard { number: String },
        GiftCardTooSmall { left: Money },
        GiftCardNeeded {
            scanned: String,
            description: String,
        },
        GiftCardLine { description: String },
        NoPoints,
        PointsTooFew { points: i64, step: u32 },
        NoAccount,
        AccountLimit { left: Money },
        AccountByAccount,
        AccountLine,
        NothingOwed,
        AccountOwed { owed: Money },
        NoSuchTender { number: u32 },
        NoTerminal,
        CardOpen { amount: Money },
        NoCardOpen,
        CardPaid { number: u32 },
        CardRefunded,
        NoCardToRefund,
        NoTips,
        InUse { what: String, lane: u32 },
        InUseOnSlip { what: String, slip: String },
        NotConfirmed { what: String },
        CutOff { what: String },
        RiskNeeded { what: String, amount: Money },
        RiskLimit { what: String, left: Money },
        SerialSold { serial: String },
        Ordered { item: String, slip: String },
        BalanceElsewhere { what: String },
        CouponElsewhere { coupon: String },
        CouponUnconfirmed { coupon: String },
        NoSaleThere { lane: u32 },
        TakenOver { lane: u32 },
    }
}

impl Refusal {
    /// The message and the hint in a store's language, with numbers and dates as it writes them.
    pub fn said(&self, language: Language) -> (String, &'static str) {
        (self.words(language), self.hint_in(language))
    }

    /// What the person can do next.
    pub fn hint(&self) -> &'static str {
        self.hint_in(Language::English)
    }

    fn hint_in(&self, language: Language) -> &'static str {
        let hint = TEXTS.find(language, &format!("{}.hint", self.id()));
        hint.unwrap_or_default()
    }

    pub fn amount(reason: impl Into<Reason>) -> Refusal {
        let reason = Box::new(reason.into());
        Refusal::BadAmount { reason }
    }

    pub(crate) fn quantity(reason: impl Into<Reason>) -> Refusal {
        let reason = Box::new(reason.into());
        Refusal::BadQuantity { reason }
    }

    pub(crate) fn note(reason: Reason) -> Refusal {
        let reason = Box::new(reason);
        Refusal::BadNote { reason }
    }
}
