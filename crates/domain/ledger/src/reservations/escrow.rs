//! Escrow accounting for limited resources. Sources: O'Neil, "The Escrow Transactional Method", 1986; Balegas
//! et al., "Extending Eventually Consistent Cloud Databases for Enforcing Numeric Invariants", 2015.
//!
//! Invariant: a grant never exceeds the supply minus all shares and holds. A share ends only when a manager
//! writes it off or when its lane journals an entry that ends it. That entry comes after every entry in which
//! the lane drew on the share.

use std::collections::BTreeMap;

use catalog::{CustomerId, Reference, ResourceKind};
use model::{
    LaneId, LimitedResource, ReceiptCode, ReceiptId, Reservation, Risk, Share, ShareId, Shortage,
    account_balance_key, gift_card_key, points_key, voucher_key,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::log::apply::{Rules, refused};
use crate::state::store::encode;
use crate::{LaneRecord, Outcome, Result, Seq, StoreView, Table, accumulate};

const TOTALS_KEY: &[u8] = b"reservation-totals";
/// The supply of a receipt before any return. It does not depend on the quantities sold, because the state does
/// not know them for a receipt that is sealed or from another store.
const RECEIPT_UNITS: i64 = 1 << 32;

/// A lane's request for a share.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ShareRequest {
    /// The requested share. It holds the new share's id and the amount that a sale needs now.
    pub share: Share,
    /// The number of additional units that the lane expects to need soon.
    pub prefetch: i64,
}

/// The response to a [`ShareRequest`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Grant {
    pub units: i64,
    pub shortage: Option<Shortage>,
}

/// The holder of part of a limited resource.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Holder {
    Share(LaneId, ShareId),
    /// The open sale of a lane.
    Sale(LaneId),
    Ticket(String),
}

impl Holder {
    pub fn lane(&self) -> Option<LaneId> {
        match self {
            Holder::Share(lane, _) | Holder::Sale(lane) => Some(*lane),
            Holder::Ticket(_) => None,
        }
    }
}

/// The current holdings of one limited resource.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EscrowRecord {
    pub resource: LimitedResource,
    pub holdings: BTreeMap<Holder, i64>,
    /// Whether the supply legitimately decreased while part of it was reserved, for example because a return
    /// deducted loyalty points.
    pub has_shrunk: bool,
}

impl EscrowRecord {
    pub fn held_units(&self) -> i64 {
        self.holdings.values().copied().fold(0, i64::saturating_add)
    }
}

/// Totals across all shares of one kind of resource, in that resource's units. They satisfy `granted = spent +
/// held + returned + reclaimed`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ReservationTotals {
    pub granted: i64,
    /// Units drawn by sales.
    pub spent: i64,
    /// Units in the shares that currently exist.
    pub held: i64,
    pub returned: i64,
    /// Units written off by a manager.
    pub reclaimed: i64,
    /// The value spent without a share, in minor units.
    pub risked_minor: i64,
}

impl ReservationTotals {
    pub fn is_balanced(&self) -> bool {
        [self.spent, self.held, self.returned, self.reclaimed]
            .into_iter()
            .fold(0, i64::saturating_add)
            == self.granted
    }
}

/// Returns a resource's key. It omits fields that change over time, such as an offer's limit.
pub(crate) fn resource_key(resource: &LimitedResource) -> Vec<u8> {
    let mut resource = resource.clone();
    match &mut resource {
        LimitedResource::Offer { limit, .. } => *limit = 0,
        LimitedResource::OpenSale { steps, .. } => *steps = 0,
        _ => {}
    }
    encode(&resource)
}

impl StoreView<'_> {
    /// Returns the number of units that no receipt has spent. The result is negative if the resource was
    /// overspent.
    pub fn supply(&self, resource: &LimitedResource) -> Result<i64> {
        let credit = |key: &str| Ok(self.credit_minor(key)?.unwrap_or(0));
        let unused = |key: &str| {
            Ok((self.coupon_receipt_id(key)?.is_none() && !self.is_handed_over(resource)?).into())
        };
        let merged = |customer: &CustomerId| self.resolve_merged(customer);

        match resource {
            LimitedResource::Offer {
                promotion,
                day,
                customer,
                limit,
            } => {
                let customer = customer.as_ref().map(merged).transpose()?;
                let redeemed = match (day, &customer) {
                    (Some(day), _) => self
                        .redemptions(promotion, customer.as_ref())?
                        .count_on(day),
                    (None, None) => self.redemptions(promotion, None)?.times,
                    (None, Some(id)) => self
                        .history(id)?
                        .redemptions
                        .get(promotion)
                        .copied()
                        .unwrap_or(0)
                        .into(),
                };
                Ok(i64::from(*limit).saturating_sub_unsigned(redeemed))
            }
            LimitedResource::Coupon(code) => unused(code),
            LimitedResource::Voucher(number) => unused(&voucher_key(number)),
            LimitedResource::GiftCard(number) => {
                let balance: i64 = credit(&gift_card_key(number))?;
                Ok(balance.saturating_sub(self.frozen_minor(number)?))
            }
            LimitedResource::StoreCredit(number) => credit(number.expose()),
            LimitedResource::Points(customer) => credit(&points_key(&merged(customer)?)),
            LimitedResource::Account(customer) => {
                let limit = self.settings().account_limit_minor.unwrap_or(i64::MAX);
                Ok(limit.saturating_sub(credit(&account_balance_key(&merged(customer)?))?))
            }
            LimitedResource::Refund(receipt) => self.refundable_units(receipt),
            LimitedResource::Unreceipted { day, person } => {
                let settings = self.settings();
                let most = settings
                    .unreceipted_returns
                    .daily_limit_minor(settings.currency);
                Ok(most.saturating_sub(self.daily_total_minor(day, person)?))
            }
            LimitedResource::Serial { .. } => Ok(1 - self.serial_record(resource)?.sold),
            LimitedResource::Stock(item) => self.stock_milli(item),
            LimitedResource::OfflineCards => self.offline_allowance_minor(),
            LimitedResource::SuspendedSale(ticket) => Ok(self
                .suspended_record(ticket)?
                .is_some_and(|r| r.open.is_some())
                .into()),
            LimitedResource::OpenSale {
                lane,
                takeover_id,
                steps,
            } => {
                let open = self.open_sale_record(*lane)?.filter(|open| {
                    !open.is_taken_over && open.cart.takeover_id(open.takeovers) == *takeover_id
                });
                Ok(open
                    .is_some_and(|open| open.entries().len() as u64 == *steps)
                    .into())
            }
        }
    }

    fn offline_allowance_minor(&self) -> Result<i64> {
        let settings = self.settings();
        let waiting = self.exposure()?.minor;
        let limit = settings.offline_cards.total_limit_minor(settings.currency);
        Ok(limit.saturating_sub(waiting))
    }

    /// Returns a supply that decreases with every return, and whenever the receipt leaves this store. A lane that
    /// has not seen the latest change requests the old, larger supply, which is more than is available.
    ///
    /// The receipt need not have been applied: a lane may have it from head office while the lane that issued it is
    /// cut off. That lane can refund it only at a recorded risk, like any other receipt.
    fn refundable_units(&self, receipt: &ReceiptId) -> Result<i64> {
        let record = self.receipt(receipt)?.unwrap_or_default();
        if !ReceiptCode::is_from_other_store(receipt) && record.voided_by.is_some() {
            return Ok(0);
        }

        let returned = record.returned_milli.values().copied();
        let left = returned.fold(RECEIPT_UNITS, i64::saturating_sub);

        let resource = LimitedResource::Refund(receipt.clone());
        let departures = self.custody(&resource)?.departures;
        let departures = failpoints::instead("receipt-kept-after-handover", 0, departures);
        Ok(left.saturating_sub(departures).max(1))
    }

    pub fn escrow(&self, resource: &LimitedResource) -> Result<EscrowRecord> {
        let mut resource = resource.clone();
        if let LimitedResource::Points(id)
        | LimitedResource::Account(id)
        | LimitedResource::Offer {
            customer: Some(id), ..
        } = &mut resource
        {
            *id = self.resolve_merged(id)?;
        }

        let known: Option<EscrowRecord> = self.row(Table::Escrow, resource_key(&resource))?;
        let (holdings, has_shrunk) = known
            .map(|known| (known.holdings, known.has_shrunk))
            .unwrap_or_default();
        Ok(EscrowRecord {
            resource,
            holdings,
            has_shrunk,
        })
    }

    /// Returns whether any item's stock has a holder. Mostly none has, which saves a payment two lookups for each line.
    pub(crate) fn has_reserved_stock(&self) -> bool {
        *self.has_reserved_stock.get_or_init(|| {
            // An empty id is encoded as the key's last byte.
            let mut prefix = resource_key(&LimitedResource::Stock("".into()));
            let last = prefix.pop();
            debug_assert_eq!(
                last,
                Some(0x60),
                "the key of an item's stock ends with its id"
            );

            let first = self.defer_error(self.tables.scan(Table::Escrow, &prefix, 1));
            first.is_none_or(|rows| rows.iter().any(|(key, _)| key.starts_with(&prefix)))
        })
    }

    /// Returns all resources that currently have a holder.
    pub fn escrows(&self) -> Result<Vec<EscrowRecord>> {
        self.list_rows(Table::Escrow)
    }

    /// Returns all shares, with the lanes that hold them.
    pub fn shares(&self) -> Result<Vec<(LaneId, Share)>> {
        let mut shares = Vec::new();
        for escrow in self.escrows()? {
            for (holder, units) in escrow.holdings {
                if let Holder::Share(lane, id) = holder {
                    let resource = escrow.resource.clone();
                    let reservation = Reservation { resource, units };
                    shares.push((lane, Share { id, reservation }));
                }
            }
        }
        Ok(shares)
    }

    /// Returns the number of units that can still be granted.
    pub fn available_units(&self, record: &EscrowRecord) -> Result<i64> {
        if failpoints::is("grants-ignore-each-other") {
            return self.supply(&record.resource);
        }
        if record.resource.kind() == ResourceKind::Refund && !record.holdings.is_empty() {
            return Ok(0);
        }
        Ok(self
            .supply(&record.resource)?
            .saturating_sub(record.held_units())
            .max(0))
    }

    /// Returns the number of active lanes that compete for limited resources. The result is at least 1.
    pub fn active_lane_count(&self) -> Result<i64> {
        Ok(self.active_lanes()?.count().max(1) as i64)
    }

    pub fn reservation_totals(&self) -> Result<BTreeMap<ResourceKind, ReservationTotals>> {
        let mut totals: BTreeMap<ResourceKind, ReservationTotals> =
            self.row_or_default(Table::Meta, TOTALS_KEY)?;
        for record in self.escrows()? {
            let shares = record
                .holdings
                .iter()
                .filter(|(holder, _)| matches!(holder, Holder::Share(..)));
            let held = &mut totals.entry(record.resource.kind()).or_default().held;
            *held = shares.fold(*held, |sum, (_, units)| sum.saturating_add(*units));
        }
        Ok(totals)
    }
}

/// Whether the process that requested a share has closed. Nothing would return such a share until its lane
/// opens again.
fn is_orphaned(share: ShareId, lane: &LaneRecord) -> bool {
    lane.closed && share.started < lane.head.next_seq
}

type Column = fn(&mut ReservationTotals) -> &mut i64;

impl Rules<'_> {
    /// Grants shares of limited resources to a lane.
    ///
    /// Applying the same proposal twice is safe. If the second attempt grants a new share, the lane does not
    /// expect that share and returns it.
    pub fn claim_shares(&mut self, lane: LaneId, requests: &[ShareRequest]) -> Result<Outcome> {
        let record = self.lane(lane)?;
        let Some(record) = record.filter(LaneRecord::is_member) else {
            return refused("This lane does not belong to the store.");
        };

        if requests
            .iter()
            .any(|one| is_orphaned(one.share.id, &record))
        {
            return refused("This lane has closed since it made the request.");
        }

        let grants = requests
            .iter()
            .map(|request| self.grant(lane, request))
            .collect::<Result<_>>()?;
        Ok(Outcome::Granted {
            index: self.index,
            grants,
        })
    }

    fn grant(
        &mut self,
        lane: LaneId,
        ShareRequest { share, prefetch }: &ShareRequest,
    ) -> Result<Grant> {
        let store = self.view();
        let holder = Holder::Share(lane, share.id);
        let needed = share.reservation.units.max(0);
        let mut record = store.escrow(&share.reservation.resource)?;
        let free = store.available_units(&record)?;

        let before = record.holdings.get(&holder).copied();
        let units = match before {
            Some(units) => units,
            // Limit the prefetch by splitting half of the remaining units evenly among the active lanes. The
            // other half stays available on demand.
            None if needed <= free && *prefetch > 0 => {
                needed + ((free - needed) / (2 * store.active_lane_count()?)).min(*prefetch)
            }
            None if needed <= free || share.reservation.is_divisible() => needed.min(free).max(0),
            None => 0,
        };

        let other = record
            .holdings
            .keys()
            .find(|holder| holder.lane() != Some(lane));
        let shortage = match other {
            _ if units >= needed => None,
            Some(Holder::Ticket(ticket)) => Some(Shortage::OnTicket(ticket.clone())),
            Some(Holder::Share(lane, _) | Holder::Sale(lane)) => {
                Some(Shortage::AtLane(store.number_of(*lane)?))
            }
            None => Some(Shortage::Unavailable),
        };

        if units > 0 && before.is_none() {
            debug_assert!(units <= free, "a grant never exceeds the available units");
            self.add_to_totals(&record.resource, units, |sum| &mut sum.granted)?;
            record.holdings.insert(holder, units);
            self.put_escrow(record)?;
        }
        Ok(Grant { units, shortage })
    }

    /// Restores a share that was granted in an earlier epoch. Its lane returns it if it is no longer needed.
    pub fn restore_share(&mut self, lane: LaneId, share: &Share) -> Result<()> {
        let Reservation { resource, units } = &share.reservation;
        let store = self.view();
        let mut record = store.escrow(resource)?;
        let holder = Holder::Share(lane, share.id);
        let is_ended = store.is_written_off(lane)?
            || store
                .lane(lane)?
                .is_some_and(|lane| is_orphaned(share.id, &lane));
        if *units <= 0 || is_ended || record.holdings.contains_key(&holder) {
            return Ok(());
        }

        self.add_to_totals(resource, *units, |sum| &mut sum.granted)?;
        record.holdings.insert(holder, *units);
        self.put_escrow(record)
    }

    /// After a customer merge, transfers the old customer number's holdings to the surviving number.
    pub fn merge_escrows(&mut self) -> Result<()> {
        for old in self.view().escrows()? {
            let mut new = self.view().escrow(&old.resource)?;
            if new.resource != old.resource {
                self.remove_row(Table::Escrow, resource_key(&old.resource))?;
                for (holder, units) in old.holdings {
                    accumulate(new.holdings.entry(holder).or_default(), units);
                }
                self.put_escrow(new)?;
            }
        }
        Ok(())
    }

    /// See [`EscrowRecord::has_shrunk`].
    pub fn mark_shrunk(&mut self, resource: &LimitedResource) -> Result<()> {
        let mut escrow = self.view().escrow(resource)?;
        escrow.has_shrunk = true;
        self.put_escrow(escrow)
    }

    fn put_escrow(&mut self, mut record: EscrowRecord) -> Result<()> {
        record.holdings.retain(|_, units| *units > 0);
        self.put_or_remove_row(
            Table::Escrow,
            resource_key(&record.resource),
            &record,
            !record.holdings.is_empty(),
        )
    }

    fn add_to_totals(
        &mut self,
        resource: &LimitedResource,
        units: i64,
        column: Column,
    ) -> Result<()> {
        let mut totals: BTreeMap<ResourceKind, ReservationTotals> =
            self.row_or_default(Table::Meta, TOTALS_KEY)?;
        accumulate(column(totals.entry(resource.kind()).or_default()), units);
        self.put_row(Table::Meta, TOTALS_KEY, &totals)
    }

    /// Reduces a lane's shares by the units that a sale drew from them.
    pub fn draw_from_shares(
        &mut self,
        lane: LaneId,
        drawn: &[Share],
        risk: Option<&Risk>,
    ) -> Result<()> {
        for Share { id, reservation } in drawn {
            let mut record = self.view().escrow(&reservation.resource)?;
            // The share may have been written off.
            let Some(left) = record.holdings.get_mut(&Holder::Share(lane, *id)) else {
                continue;
            };

            let units = reservation.units.clamp(0, *left);
            *left -= units;
            debug_assert!(*left >= 0, "a sale never draws more than the share holds");
            let units = failpoints::instead("spent-share-not-counted", 0, units);
            self.add_to_totals(&reservation.resource, units, |sum| &mut sum.spent)?;
            self.put_escrow(record)?;
        }

        let mut taken = risk.into_iter().flat_map(|risk| &risk.taken);
        taken.try_for_each(|one| {
            self.add_to_totals(&one.reservation.resource, one.worth_minor, |sum| {
                &mut sum.risked_minor
            })
        })
    }

    /// Replaces the reservations that a sale holds.
    pub fn replace_holds(
        &mut self,
        holder: &Holder,
        before: &[Reservation],
        after: &[Reservation],
    ) -> Result<()> {
        let dropped = before
            .iter()
            .filter(|old| !after.contains(old))
            .map(|reservation| (&reservation.resource, 0));
        let new = after
            .iter()
            .filter(|new| !before.contains(new) && !failpoints::is("sale-holds-nothing"));

        for (resource, units) in
            dropped.chain(new.map(|reservation| (&reservation.resource, reservation.units)))
        {
            let mut record = self.view().escrow(resource)?;
            record.holdings.insert(holder.clone(), units);
            self.put_escrow(record)?;
        }
        Ok(())
    }

    pub fn return_shares(&mut self, lane: LaneId, ids: &[ShareId]) -> Result<()> {
        self.end_shares(lane, |id| ids.contains(id), |sum| &mut sum.returned)
    }

    /// Returns the shares of the process that closed with the entry `seq`, and those of earlier processes.
    pub fn return_shares_at_close(&mut self, lane: LaneId, seq: Seq) -> Result<()> {
        self.end_shares(lane, |id| id.started <= seq, |sum| &mut sum.returned)
    }

    /// Releases all shares and reservations of a lane. This accepts the risk that the lane has already spent
    /// them while offline.
    pub fn write_off_holdings(&mut self, lane: LaneId) -> Result<()> {
        if let Some(mut open) = self.view().open_sale_record(lane)? {
            self.replace_holds(
                &Holder::Sale(lane),
                &std::mem::take(&mut open.reservations),
                &[],
            )?;
            self.put_row(Table::OpenSale, lane.0, &open)?;
        }
        self.end_shares(lane, |_| true, |sum| &mut sum.reclaimed)
    }

    fn end_shares(
        &mut self,
        lane: LaneId,
        ends: impl Fn(&ShareId) -> bool,
        column: Column,
    ) -> Result<()> {
        for mut record in self.view().escrows()? {
            let before = record.held_units();
            record.holdings.retain(
                |holder, _| !matches!(holder, Holder::Share(of, id) if *of == lane && ends(id)),
            );
            if record.held_units() != before {
                self.add_to_totals(&record.resource, before - record.held_units(), column)?;
                self.put_escrow(record)?;
            }
        }
        Ok(())
    }
}
