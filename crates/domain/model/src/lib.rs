//! The data types for a point of sale: commands, events, carts, receipts and their ids.
//!
//! It also has the rules that follow from a record alone, such as postings and sales figures. Decisions are made
//! in `sale` and `ledger`. The UI, the API and the device drivers depend on this crate rather than on those two,
//! so they are not rebuilt when a decision changes.

mod accumulate;
mod approval;
mod bearer_code;
mod books;
mod card;
mod card_result;
mod cash;
mod command;
pub mod commands;
mod customer;
mod drawer;
mod event;
mod figures;
mod funding;
mod history;
mod ids;
mod invoice;
mod keys;
mod masking;
mod opening_balance;
mod pin_attempts;
mod points;
mod posting;
mod price;
mod receipt;
mod receipt_code;
mod receipt_search;
mod refund;
mod refusal;
mod refused_scan;
mod register;
mod report_sales;
mod reservation;
mod returns;
mod rows;
mod shelf;
mod status_change;
mod stock;
mod stock_task;
mod stored_value;
mod suspend;
mod tender;
mod tender_correction;
mod terms;
mod text;
mod time;
mod topics;
mod totals;
mod unverified;
mod validation;
mod void;

pub use approval::{
    ApprovalItem, ApprovalOutcome, ApprovalRequest, ApprovalSummary, Approver, ClosedApproval,
};
pub use bearer_code::BearerCode;
pub use books::{AccountChange, AccountChanges, BookSettings, ClosedBooks};
pub use card::{
    CardApproval, CardOperation, CardPayment, CardRequest, CardResponse, CardState, CardTenderRef,
    CardTransaction, DeclineCause, OfflineCardPayment, PendingCardRequest,
    merchant_reference_prefix,
};
pub use card_result::{CardOutcome, CardResult, CardWriteOff, OfflineExposure};
pub use cash::{CashPlace, SafeAdjustment};
pub use catalog::pricing::{
    Explanation, Hint, PriorRedemptions, PromotionId, PromotionVerdict, Shortfall,
};
pub use catalog::{TenderKind, TenderLocation};
pub use command::{
    CartCommand, Command, CountedCash, CustomerCommand, DrawerCommand, ItemCommand, LineCommand,
    Pin, PricingCommand, ReturnCommand, ReturnedLine, SessionCommand, StockCommand, TenderCommand,
};
pub use customer::{
    ACCOUNT_PAYMENT_ID, CustomerConcern, account_balance_key, parse_account_balance_key,
};
pub use drawer::{ClosingCount, Drawer, DrawerContents, DrawerCount, DrawerPeriod};
pub use event::{
    CardEvent, CartEvent, CustomerEvent, DrawerEvent, Event, LaneAtClose, LaneDayStatus, Line,
    LineData, LineDetail, LineTax, OverrideReason, SaleEvent, SessionEvent, StockEvent,
    TrainingEvent,
};
pub use figures::Figures;
pub use funding::{
    CardCharge, Fund, FundOrigin, LinePortion, Portion, ReturnFunding, portions_taken, proportion,
};
pub use history::{PurchaseHistory, ReturnedQuantities, unreturned_pieces};
pub use ids::{CartId, IdError, LaneId, ReceiptId, StoreId};
pub use invoice::{
    Invoice, InvoiceAmounts, InvoiceLine, InvoiceParty, InvoiceTax, KeptBuyer, LinePart,
    TaxedAmount,
};
pub use keys::{Keys, RefusedKey};
pub use masking::{MaskCodes, MaskedCode};
pub use opening_balance::OpeningBalance;
pub use pin_attempts::{WrongPins, placeholder_employee_id, recovery_attempt_id};
pub use points::{parse_points_key, points_key};
pub use posting::{
    Account, AccountClass, AccountGroup, AccountKind, AccountUnit, DatedPostings, ErasedBalances,
    ItemLine, Posting, PostingSum, PostingSums, TaxRow, TaxRows, tax_label,
};
pub use price::{
    LineTotal, PointsTotal, PriceCheck, PromotionTotal, TaxDetail, TaxPartTotal, TaxRules,
    TaxTotal, Totals,
};
pub use receipt::{Receipt, ReceiptDetail};
pub use receipt_code::{
    BASE32_ALPHABET, RECEIPT_SERIES, ReceiptCode, STORE_CREDIT_PREFIX, is_receipt_or_ticket,
};
pub use receipt_search::{ReceiptTerm, SearchWord, split_search_day};
pub use refund::RefundOption;
pub use refusal::{Reason, Refusal};
pub use refused_scan::{REFUSED_SCANS_MAX, RefusedScan};
pub use register::{
    CART_LINES_MAX, Cart, CartPhase, Cashier, EMPTY_SALE_REASON, LockReason, Register, Training,
};
pub use reservation::{
    DayRisk, Demand, LimitedResource, Reservation, Risk, Share, ShareId, Shortage,
};
pub use returns::{
    ReturnBasis, ReturnOrigin, Returner, SoldReceipt, UnreceiptedReturn, unreceipted_refund,
};
pub use rows::{Offer, Row, Rows, is_manual_discount, manual_discount_number, rows};
pub use shelf::{ShelfTerms, WaitingLabel, WaitingLabels};
pub use status_change::{LaneCondition, LaneContactState, ModeKind, PeerLink, StatusChange};
pub use stock::{
    COUNT_LANES_MAX, CUSTOM_AMOUNT_ID, ChainStore, CostCause, CostEntry, DEMAND_DAYS,
    DeliveryNoteScans, EnteredStockLine, KitTax, MovementRank, OrderStage, OrderSuggestion,
    PurchaseOrder, PurchaseOrderLine, RecentDemand, SaleKey, ShelfCount, StockBooking,
    StockDayTotals, StockInStore, StockMove, StockMovement, StockOperation, StockStamp,
    StockTransfer, StockTransferAction, StockTransferDifference, StockTransferLine,
    StockTransferStage, StockTransferStep, StockValue, SupplierInvoice, TransferMove,
    UnknownBarcode, Valuation, Worth, format_milli, revalue,
};
pub use stock_task::{StockCorrection, StockTask, StockTaskLine, WorksheetKind};
pub use stored_value::{gift_card_key, parse_gift_card_key, parse_voucher_key, voucher_key};
pub use suspend::{
    DocumentKind, InheritedCardRequest, OpenSale, SYSTEM_EMPLOYEE_ID, SavedDocument, StrayCharge,
    TICKET_PREFIX, TakeoverSource, is_suspend_ticket, split_ticket_barcode,
};
pub use tender::{DrawerKey, ExpectedSale, PaymentMethod, Tender};
pub use tender_correction::TenderCorrection;
pub use terms::{
    COUPON_SERIAL_SEPARATOR, COUPONS_MAX, CartDiscount, CustomerSnapshot, DISCOUNTS_MAX,
    DiscountValue, KeptPrices, PresentedCoupon, PrintedCoupon, PromotionUses, SaleSite, Terms,
    UnavailablePromotion, UnavailableReason, is_default,
};
pub use text::truncate_text;
pub use time::{BusinessDay, BusinessDayError, LocalTime};
pub use totals::{DrawerCountTotals, Sum, Sums, Tally};
pub use unverified::{sum_unverified, unverified_key};
pub use void::{DuplicateReceipt, ObsoleteTicket, PostVoid};
