//! The sale as a pure state machine: `decide` turns a command into events or a typed refusal, `evolve`
//! applies events to the register's state, and `price` computes a cart's totals.
//!
//! A register's state is always the fold of its events, so it can be rebuilt from the journal. This crate
//! does no I/O and uses no clock or randomness: the time, the catalog and the promotion book are passed as
//! arguments.

mod accounts;
mod approvals;
mod attempts;
mod bans;
mod breakdown;
mod card;
mod command;
mod counting;
mod customers;
mod date;
mod decide;
mod drawer;
mod duplicates;
mod eligible;
mod empties;
mod event;
mod free_gifts;
mod gift_cards;
mod goods;
mod history;
mod ids;
mod kits;
mod limits;
mod lines;
mod needs;
mod offline;
mod people;
mod points;
mod price;
mod price_check;
mod printed_coupons;
mod receipt;
mod receipt_code;
mod refunds;
mod refusal;
mod register;
mod requote;
mod returns;
mod rights;
mod scan;
mod scarce;
mod signing;
mod stock;
mod store_queries;
mod suspend;
mod take_over;
mod tally;
mod tax;
mod tender;
mod terms;
mod time;
mod training;
mod unreceipted;
mod voids;
mod vouchers;
mod words;

pub use accounts::{account_key, customer_of_account};
pub use approvals::{ApprovalRequest, OpenApprovalRequest, approve_remotely};
pub use attempts::{PinAttempts, WrongPins};
pub use breakdown::{Breakdown, ReturnTotals, Sales};
pub use card::{
    CardApproval, CardOperation, CardPayment, CardRequest, CardResponse, CardState, CardTenderRef,
    CardTransaction, DEFERRED_CARDS_MAX, PendingCardRequest, handle_card_response,
};
pub use command::{Command, CountedCash, Pin};
pub use counting::DrawerCount;
pub use decide::{Context, decide, refusal_events, wrong_pin_events};
pub use duplicates::{DuplicateReceipt, void_duplicate};
pub use event::{
    CashMovement, Event, LaneAtClose, LaneDayStatus, Line, LineData, LineDetail, LineTax,
    OverrideReason, Tender,
};
pub use gift_cards::{gift_card_key, gift_card_of};
pub use history::PurchaseHistory;
pub use ids::{CartId, IdError, LaneId, StoreId};
pub use limits::{PromotionUses, UnavailablePromotion, UnavailableReason, unavailable_promotions};
pub use needs::{DecideError, Lookups, Need, ReturnedQuantity, finish_decision};
pub use offline::{OfflineCardPayment, handle_offline_charge};
pub use people::{Approver, verify_role};
pub use points::{customer_of_points, points_key};
pub use price::{
    LineTotal, PointsTotal, PromotionTotal, TaxTotal, Totals, basket_of, explain_promotions, hints,
    price, shopper_of,
};
pub use price_check::{PriceCheck, price_check, savings_for_customer};
pub use printed_coupons::PrintedCoupon;
pub use promotions::{Hint, PriorRedemptions, PromotionVerdict, Shortfall};
pub use receipt::{Receipt, ReceiptDetail};
pub use receipt_code::{ReceiptCode, is_bearer_code, store_credit_label};
pub use refunds::{Refund, RefundableTender};
pub use refusal::{Reason, Refusal};
pub use register::{Cart, CartPhase, Cashier, Drawer, Register, evolve};
pub use requote::newest_total;
pub use returns::{ReturnOrigin, SoldReceipt};
pub use rights::{DayRisk, Reservations, Risk, Share, ShareId, Shortage};
pub use scarce::{Demand, LimitedResource, Reservation};
pub use signing::{
    Signature, SignatureChain, SignatureLink, SigningEvent, SigningInput, signing_events,
};
pub use stock::{StockMove, StockOperation};
pub use store_queries::{NoOtherLanes, StoreQueries};
pub use suspend::{DocumentKind, SavedDocument};
pub use take_over::{
    InheritedCardRequest, OpenSale, SYSTEM_EMPLOYEE, StrayCharge, TakeoverSource,
    reverse_stray_charge, surrender,
};
pub use tally::{DrawerCountTotals, Sum, Sums, Tally};
pub use tax::{TaxDetail, TaxPartTotal, TaxRules};
pub use tender::PaymentMethod;
pub use terms::{CartDiscount, CustomerSnapshot, DiscountValue, PresentedCoupon, SaleSite, Terms};
pub use time::{BusinessDay, LocalTime};
pub use training::Training;
pub use unreceipted::{Returner, UnreceiptedReturn};
pub use voids::PostVoid;
pub use vouchers::{voucher_key, voucher_of};
pub use words::tender_name;

/// The maximum number of lines in a cart.
pub const LINES_MAX: usize = 999;
