//! Limited resources, which must not be spent twice, and reservations of them.

use catalog::{CustomerId, ItemId, ResourceKind};
use i18n::{Note, scarce};
use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::bearer_code::last_four;
use crate::{BearerCode, BusinessDay, LaneId, Line, OverrideReason, ReceiptId};

/// The id of a share, unique within its lane.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
pub struct ShareId {
    /// The journal entry that started the incarnation that requested the share.
    pub started: u64,
    pub number: u64,
}

/// A reservation that the store granted to one lane, or part of one.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
pub struct Share {
    pub id: ShareId,
    pub reservation: Reservation,
}

/// The reason the store granted less than was requested.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Shortage {
    /// The lane with this number holds the resource.
    AtLane(u32),
    /// The suspended sale with this ticket holds the resource.
    OnTicket(String),
    /// The resource is spent, or the store does not know about it yet.
    Unavailable,
}

/// Resources that a sale used without confirmation from the store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Risk {
    pub taken: Vec<Demand>,
    pub day: BusinessDay,
    /// The employee who accepted the risk. `None` if the settings accept it automatically.
    pub by: Option<OverrideReason>,
    /// The next sequence number of each journal as seen by this lane. The store reports no conflict until it
    /// has applied at least these entries.
    pub seen: Vec<(LaneId, u64)>,
}

/// The amount a lane has risked on the most recent day that it took a risk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DayRisk {
    pub day: BusinessDay,
    /// The amount risked in completed or suspended sales, in minor units.
    pub minor: i64,
    /// The risks in the open sale. Reservations that the sale releases are removed.
    pub open: Vec<Demand>,
}

impl Reservation {
    pub fn is_stock(&self) -> bool {
        self.resource.kind() == ResourceKind::Stock
    }

    /// Whether a partial grant is still useful.
    pub fn is_divisible(&self) -> bool {
        matches!(
            self.resource.kind(),
            ResourceKind::Offer | ResourceKind::CustomerLimit
        )
    }
}

/// Something that must not be spent twice, such as a gift card balance or a promotion limit.
#[derive(
    Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum LimitedResource {
    /// The uses of a limited promotion, optionally restricted to one day or one customer.
    Offer {
        promotion: String,
        day: Option<BusinessDay>,
        customer: Option<CustomerId>,
        limit: u32,
    },
    Coupon(String),
    Voucher(BearerCode),
    /// A gift card balance, in minor units.
    GiftCard(BearerCode),
    /// A store credit balance, in minor units.
    StoreCredit(BearerCode),
    Points(CustomerId),
    /// A customer's remaining credit limit, in minor units.
    Account(CustomerId),
    /// The refundable remainder of a receipt. Only one sale may refund a receipt at a time, because each
    /// refund depends on the previous ones.
    Refund(ReceiptId),
    /// A person's daily limit for returns without a receipt, in minor units.
    Unreceipted {
        day: BusinessDay,
        person: String,
    },
    Serial {
        item: ItemId,
        serial: String,
    },
    /// An item's stock, in thousandths. Stock is only limited while an order has reserved some of it.
    Stock(ItemId),
    /// The store's limit for uncharged offline card payments, in minor units.
    OfflineCards,
    /// A suspended sale.
    SuspendedSale(String),
    /// A lane's open sale, identified by [`Cart::takeover_id`], after `steps` events.
    OpenSale {
        lane: LaneId,
        takeover_id: String,
        steps: u64,
    },
}

impl LimitedResource {
    pub fn kind(&self) -> ResourceKind {
        match self {
            LimitedResource::Offer { customer: None, .. } => ResourceKind::Offer,
            LimitedResource::Offer { .. } => ResourceKind::CustomerLimit,
            LimitedResource::Coupon(_) => ResourceKind::Coupon,
            LimitedResource::Voucher(_) => ResourceKind::Voucher,
            LimitedResource::GiftCard(_) | LimitedResource::StoreCredit(_) => {
                ResourceKind::StoredValue
            }
            LimitedResource::Points(_) => ResourceKind::Points,
            LimitedResource::Account(_) => ResourceKind::Account,
            LimitedResource::Refund(_) => ResourceKind::Refund,
            LimitedResource::Unreceipted { .. } => ResourceKind::UnreceiptedRefund,
            LimitedResource::Serial { .. } => ResourceKind::Serial,
            LimitedResource::Stock(_) => ResourceKind::Stock,
            LimitedResource::OfflineCards => ResourceKind::OfflineCards,
            LimitedResource::SuspendedSale(_) | LimitedResource::OpenSale { .. } => {
                ResourceKind::Sale
            }
        }
    }

    /// Returns a human-readable name that does not reveal any spendable code.
    pub fn name(&self) -> Note {
        match self {
            LimitedResource::Offer { promotion, .. } => scarce::Offer { promotion }.note(),
            LimitedResource::Coupon(code) => scarce::Coupon {
                end: last_four(code),
            }
            .note(),
            LimitedResource::Voucher(code) => scarce::Voucher {
                end: code.last_four(),
            }
            .note(),
            LimitedResource::GiftCard(code) => scarce::GiftCard {
                end: code.last_four(),
            }
            .note(),
            LimitedResource::StoreCredit(code) => scarce::CreditNote {
                number: code.store_credit_label(),
            }
            .note(),
            LimitedResource::Points(customer) => scarce::Points { customer }.note(),
            LimitedResource::Account(customer) => scarce::Account { customer }.note(),
            LimitedResource::Refund(receipt) => scarce::Refund { receipt }.note(),
            LimitedResource::Unreceipted { .. } => scarce::UNRECEIPTED.note(),
            LimitedResource::Serial { serial, .. } => scarce::Serial { serial }.note(),
            LimitedResource::Stock(item) => scarce::Stock { item }.note(),
            LimitedResource::OfflineCards => scarce::OFFLINE_CARDS.note(),
            LimitedResource::SuspendedSale(slip) => scarce::Slip { slip }.note(),
            LimitedResource::OpenSale { .. } => scarce::OPEN_SALE.note(),
        }
    }

    /// Formats a number of units of this resource for display.
    pub fn format_amount(&self, units: i64, currency: money::Currency) -> String {
        match self.kind() {
            ResourceKind::StoredValue
            | ResourceKind::Account
            | ResourceKind::UnreceiptedRefund
            | ResourceKind::OfflineCards => Money::from_minor(units, currency).to_string(),
            ResourceKind::Stock => units.unsigned_abs().div_ceil(1000).to_string(),
            ResourceKind::Refund => units.min(1).to_string(),
            _ => units.to_string(),
        }
    }
}

/// An amount of a limited resource.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
pub struct Reservation {
    pub resource: LimitedResource,
    pub units: i64,
}

/// A reservation that a sale needs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Demand {
    pub reservation: Reservation,
    /// The store's loss if the resource is spent twice, in minor units.
    pub worth_minor: i64,
}

impl Demand {
    pub fn new(resource: LimitedResource, units: i64, worth_minor: i64) -> Demand {
        Demand {
            reservation: Reservation { resource, units },
            worth_minor,
        }
    }
}

impl Line {
    /// Returns the serialized item that this line sells or returns, if any.
    pub fn serialized_item(&self) -> Option<LimitedResource> {
        let serial = self
            .detail
            .marks
            .serial
            .as_ref()
            .filter(|_| !self.is_non_merchandise())?
            .to_ascii_uppercase();
        Some(LimitedResource::Serial {
            item: self.item.clone(),
            serial,
        })
    }
}
