//! The sale as a pure state machine: `decide` turns a command into events or a typed refusal,
//! `evolve` folds events into the register's state, `price` computes what a cart costs.
//!
//! The state of a register is always the fold of its events, so it can be rebuilt from the journal. Nothing
//! here does I/O, knows a clock or draws randomness: time, the catalog and the promotion book come in as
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
pub use approvals::{ApprovalAsked, ApprovalOpen, vouch};
pub use attempts::{Attempts, WrongPins};
pub use breakdown::{Breakdown, Sales, TakenBack};
pub use card::{
    CARDS_LEFT_MAX, CardAnswer, CardApproval, CardAsk, CardOpen, CardPaid, CardSource,
    CardTransaction, CardWork, Cards, card_answered,
};
pub use command::{Command, CountedCash, Pin};
pub use counting::Pile;
pub use decide::{Context, decide, events_of_refusal, events_of_wrong_pin};
pub use duplicates::{Duplicate, void_duplicate};
pub use event::{
    CashMovement, Event, LaneAtClose, LaneStands, Line, LineData, LineDetail, LineTax,
    OverrideReason, Tender,
};
pub use gift_cards::{gift_card_key, gift_card_of};
pub use history::PurchaseHistory;
pub use ids::{CartId, IdError, LaneId, StoreId};
pub use limits::{PromotionUses, UsedUp, WhyUsedUp, used_up};
pub use needs::{Lookups, Need, ReturnedGoods, Undecided, settled};
pub use offline::{CardStored, card_charged};
pub use people::{Approver, prove};
pub use points::{customer_of_points, points_key};
pub use price::{
    LineTotal, PointsTotal, PromotionTotal, TaxTotal, Totals, basket_of, hints, price, shopper_of,
    why,
};
pub use price_check::{PriceCheck, price_check, saving_for};
pub use printed_coupons::PrintedCoupon;
pub use promotions::{GivenBefore, Hint, Lacks, PromotionVerdict};
pub use receipt::{Receipt, ReceiptDetail};
pub use receipt_code::{ReceiptCode, credit_note_label, is_bearer_code};
pub use refunds::{PaidWith, Refund};
pub use refusal::{Reason, Refusal};
pub use register::{Cart, CartPhase, Cashier, Drawer, Register, evolve};
pub use requote::newest_total;
pub use returns::{ReturnOf, SoldReceipt};
pub use rights::{DayRisk, Rights, Risk, Share, ShareId, Shortage};
pub use scarce::{Demand, Right, Scarce};
pub use signing::{Signature, SignatureChain, Signed, Signing, SigningInput, signing};
pub use stock::{StockMove, StockWork};
pub use store_queries::{NoOtherLanes, StoreQueries};
pub use suspend::{DocumentKind, SavedDocument};
pub use take_over::{
    BY_RULE, InheritedAsk, OpenSale, StrayCharge, TakenFrom, reverse_stray, surrender,
};
pub use tally::{CountSum, Sum, Sums, Tally};
pub use tax::{PartTotal, TaxDetail, TaxRules};
pub use tender::PayWith;
pub use terms::{CartDiscount, CustomerSnapshot, HandOff, HandedCoupon, SoldAt, Terms};
pub use time::{BusinessDay, LocalTime};
pub use training::Training;
pub use unreceipted::{NoReceiptReturn, Returner};
pub use voids::PostVoid;
pub use vouchers::{voucher_key, voucher_of};
pub use words::name_of_tender;

/// The most lines one cart may have.
pub const LINES_MAX: usize = 999;
