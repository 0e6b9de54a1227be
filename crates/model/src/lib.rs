//! The records of a point of sale: commands, events, carts, receipts and their ids.
//!
//! This crate has no business rules; those are in `sale` and `ledger`. The window, the API and the device
//! drivers depend only on these records, so changing a rule does not rebuild them.

mod approval;
mod bearer_code;
mod breakdown;
mod card;
mod command;
mod customer;
mod event;
mod history;
mod ids;
mod pin_attempts;
mod points;
mod price;
mod receipt;
mod receipt_code;
mod refund;
mod refusal;
mod register;
mod reservation;
mod returns;
mod signing;
mod stock;
mod stored_value;
mod suspend;
mod tender;
mod terms;
mod text;
mod time;
mod topics;
mod totals;
mod void;

pub use approval::{ApprovalRequest, Approver};
pub use bearer_code::BearerCode;
pub use breakdown::{Breakdown, ReturnTotals, Sales};
pub use card::{
    CardApproval, CardOperation, CardPayment, CardRequest, CardResponse, CardState, CardTenderRef,
    CardTransaction, DEFERRED_CARDS_MAX, OfflineCardPayment, PendingCardRequest,
};
pub use command::{
    CartCommand, CustomerCommand, DrawerCommand, ItemCommand, LineCommand, PricingCommand,
    ReturnCommand, SessionCommand, StockCommand, TenderCommand,
};
pub use command::{Command, CountedCash, Pin};
pub use customer::{ACCOUNT_LINE, account_key};
pub use event::{
    CardEvent, CartEvent, CustomerEvent, DrawerEvent, FiscalEvent, SaleEvent, SessionEvent,
    StockEvent, TrainingEvent,
};
pub use event::{
    CashMovement, Event, LaneAtClose, LaneDayStatus, Line, LineData, LineDetail, LineTax,
    OverrideReason, Tender,
};
pub use history::{PurchaseHistory, ReturnedQuantities, pieces_kept};
pub use ids::{CartId, IdError, LaneId, ReceiptId, StoreId};
pub use pin_attempts::{PinAttempts, WrongPins, placeholder};
pub use points::{customer_of_points, points_key};
pub use price::{
    LineTotal, PointsTotal, PriceCheck, PromotionTotal, TaxDetail, TaxPartTotal, TaxRules,
    TaxTotal, Totals,
};
pub use promotions::{Hint, PriorRedemptions, PromotionVerdict, Shortfall};
pub use receipt::{Receipt, ReceiptDetail};
pub use receipt_code::{ALPHABET, ReceiptCode, STORE_CREDIT, is_bearer_code};
pub use refund::{Refund, RefundMethod, RefundableTender};
pub use refusal::{Reason, Refusal};
pub use register::{Cart, CartPhase, Cashier, Drawer, LINES_MAX, Register, Training};
pub use reservation::{
    DayRisk, Demand, LimitedResource, Reservation, Risk, Share, ShareId, Shortage,
};
pub use returns::{
    ReturnBasis, ReturnOrigin, ReturnedQuantity, Returner, SoldReceipt, UnreceiptedReturn,
    refund_by_returner,
};
pub use signing::{Signature, SignatureChain, SignatureLink, SigningEvent, SigningInput};
pub use stock::{StockMove, StockOperation};
pub use stored_value::{gift_card_key, gift_card_of, voucher_key, voucher_of};
pub use suspend::{
    DocumentKind, InheritedCardRequest, OpenSale, SYSTEM_EMPLOYEE, SavedDocument, StrayCharge,
    TICKET_PREFIX, TakeoverSource, is_ticket, split,
};
pub use tender::{EBT, PaymentMethod, tender_name};
pub use terms::{
    COUPONS_MAX, CartDiscount, CustomerSnapshot, DISCOUNTS_MAX, DiscountValue, PresentedCoupon,
    PrintedCoupon, PromotionUses, SERIAL_MARK, SaleSite, Terms, UnavailablePromotion,
    UnavailableReason,
};
pub use text::truncate_text;
pub use time::{BusinessDay, BusinessDayError, LocalTime};
pub use totals::{DrawerCount, DrawerCountTotals, Sum, Sums, Tally, cash_effect};
pub use void::{DuplicateReceipt, PostVoid};
