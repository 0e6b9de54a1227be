//! Limited resources, which must not be spent twice, and reservations of them.

use catalog::{CustomerId, ItemId, ResourceKind};
use i18n::{Note, resource};
use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::bearer_code::last_four;
use crate::{BearerCode, BusinessDay, LaneId, Line, OverrideReason, ReceiptId};

/// The id of a [`Share`], unique within its lane.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
pub struct ShareId {
    /// Identifies the lane process that requested the share. This is the sequence number of the journal entry
    /// written when that process started.
    pub started: u64,
    pub number: u64,
}

/// An amount of a limited resource that the store granted to one lane, or a part of that amount.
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
    /// The next sequence number in each lane's journal, as seen by this lane. The store does not report a
    /// conflict until it has applied all entries before these numbers.
    pub seen: Vec<(LaneId, u64)>,
    /// Whether the risk includes a gift card balance that another store has yet to hand over.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub awaits_other_store: bool,
}

/// The value of the resources that a lane used without confirmation from the store. Covers only the last
/// two days on which the lane did so.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DayRisk {
    pub day: BusinessDay,
    /// The amount risked in completed or suspended sales, in minor units.
    pub minor: i64,
    /// The unconfirmed resources that the open sale uses. An entry is removed when the sale releases its
    /// reservation.
    pub open: Vec<Demand>,
    /// The day that was current before `day`, with its amount. A lane returns to it if it closes a day that it
    /// started early, or if its clock is corrected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous: Option<(BusinessDay, i64)>,
}

impl DayRisk {
    /// Returns the amount risked in completed or suspended sales on `day`, in minor units.
    pub fn minor_on(&self, day: BusinessDay) -> i64 {
        let mut days = self.previous.into_iter().chain([(self.day, self.minor)]);
        days.find(|(known, _)| *known == day)
            .map_or(0, |(_, minor)| minor)
    }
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
    /// The credit still available on a customer's account, in minor units.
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
    /// An item's stock, in thousandths. Stock counts as a limited resource only while some of it is reserved
    /// for an order.
    Stock(ItemId),
    /// The store's limit for offline card payments without a final result, in minor units.
    OfflineCards,
    /// A suspended sale.
    SuspendedSale(String),
    /// A lane's open sale, identified by [`crate::Cart::takeover_id`]. `steps` is the number of events in the sale
    /// so far.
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

    /// Whether both name the same resource. An offer's limit is ignored, because it can change during a sale,
    /// for example when the sale fills another stamp card.
    pub fn is_same_as(&self, other: &LimitedResource) -> bool {
        match (self, other) {
            (
                LimitedResource::Offer {
                    promotion,
                    day,
                    customer,
                    ..
                },
                LimitedResource::Offer {
                    promotion: id,
                    day: on,
                    customer: of,
                    ..
                },
            ) => (promotion, day, customer) == (id, on, of),
            _ => self == other,
        }
    }

    /// Returns a human-readable name that does not reveal any spendable code.
    pub fn display_name(&self) -> Note {
        match self {
            LimitedResource::Offer { promotion, .. } => resource::Offer { promotion }.note(),
            LimitedResource::Coupon(code) => resource::Coupon {
                end: last_four(code),
            }
            .note(),
            LimitedResource::Voucher(code) => resource::Voucher {
                end: code.last_four(),
            }
            .note(),
            LimitedResource::GiftCard(code) => resource::GiftCard {
                end: code.last_four(),
            }
            .note(),
            LimitedResource::StoreCredit(code) => resource::CreditNote {
                number: code.store_credit_label(),
            }
            .note(),
            LimitedResource::Points(customer) => resource::Points { customer }.note(),
            LimitedResource::Account(customer) => resource::Account { customer }.note(),
            LimitedResource::Refund(receipt) => resource::Refund { receipt }.note(),
            LimitedResource::Unreceipted { .. } => resource::UNRECEIPTED.note(),
            LimitedResource::Serial { serial, .. } => resource::Serial { serial }.note(),
            LimitedResource::Stock(item) => resource::Stock { item }.note(),
            LimitedResource::OfflineCards => resource::OFFLINE_CARDS.note(),
            LimitedResource::SuspendedSale(slip) => resource::Slip { slip }.note(),
            LimitedResource::OpenSale { .. } => resource::OPEN_SALE.note(),
        }
    }

    /// Returns the value of some units, if this resource is measured in money.
    pub fn money_value(&self, units: i64, currency: money::Currency) -> Option<Money> {
        match self.kind() {
            ResourceKind::StoredValue
            | ResourceKind::Account
            | ResourceKind::UnreceiptedRefund
            | ResourceKind::OfflineCards => Some(Money::from_minor(units, currency)),
            _ => None,
        }
    }

    /// Returns the number to show for some units of a resource that is not measured in money.
    pub fn shown_count(&self, units: i64) -> i128 {
        match self.kind() {
            ResourceKind::Stock => units.unsigned_abs().div_ceil(1000).into(),
            ResourceKind::Refund => units.min(1).into(),
            _ => units.into(),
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
    /// Returns the serial-numbered items that this line sells or returns. Only a kit can have several.
    pub fn serialized_items(&self) -> Vec<LimitedResource> {
        let kit = &self.detail.serial_items;
        if self.is_non_merchandise() {
            return Vec::new();
        }
        let Some(serials) = &self.detail.marks.serial else {
            return Vec::new();
        };
        let items = if kit.is_empty() {
            std::slice::from_ref(&self.item)
        } else {
            kit
        };
        let units = items.iter().zip(serials.splitn(items.len(), ','));
        let units = units.map(|(item, serial)| LimitedResource::Serial {
            item: item.clone(),
            serial: serial.to_ascii_uppercase(),
        });
        units.collect()
    }
}
