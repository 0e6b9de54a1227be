//! Escrow: who holds how much of what is scarce. Sources: O'Neil, "The Escrow Transactional Method", 1986;
//! Balegas et al., "Extending Eventually Consistent Cloud Databases for Enforcing Numeric Invariants", 2015.
//!
//! Invariant: a grant never exceeds the supply minus all shares and holds. A share ends only through an entry of
//! its own lane's journal, which comes after everything that the lane drew from it, or on a manager's word.

use std::collections::BTreeMap;

use catalog::{CustomerId, Reference, RightKind};
use sale::{
    LaneId, Right, Risk, Scarce, Share, ShareId, Shortage, account_key, gift_card_key, points_key,
    voucher_key,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::apply::{Rules, refused};
use crate::customers::stands_for;
use crate::store::{encode, row};
use crate::{Outcome, StoreView, Table, TableError};

const TOTALS: &[u8] = b"rights";

/// A lane's request for a share.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Want {
    /// The id that the share will have, and what a sale needs now.
    pub share: Share,
    /// How many more units the lane expects to need soon.
    pub ahead: i64,
}

/// The answer to a [`Want`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Grant {
    pub units: i64,
    pub shortage: Option<Shortage>,
}

/// Who has a part of something scarce.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Holder {
    Share(LaneId, ShareId),
    /// The open sale of a lane.
    Sale(LaneId),
    Slip(String),
}

impl Holder {
    pub fn lane(&self) -> Option<LaneId> {
        match self {
            Holder::Share(lane, _) | Holder::Sale(lane) => Some(*lane),
            Holder::Slip(_) => None,
        }
    }
}

/// Something scarce of which somebody has a part.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EscrowRecord {
    pub what: Scarce,
    pub parts: BTreeMap<Holder, i64>,
    /// Whether the supply fell while it was held, through nobody's fault.
    pub has_shrunk: bool,
}

impl EscrowRecord {
    pub fn held(&self) -> i64 {
        self.parts
            .values()
            .fold(0, |sum, units| sum.saturating_add(*units))
    }
}

/// What became of the shares of one kind, in its units: `granted = spent + held + returned + reclaimed`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RightTotals {
    pub granted: i64,
    /// Drawn by sales.
    pub spent: i64,
    /// Counted from the shares that exist now.
    pub held: i64,
    pub returned: i64,
    /// Written off by a manager.
    pub reclaimed: i64,
    /// The value of what was spent without a share, in minor units.
    pub risked_minor: i64,
}

impl RightTotals {
    pub fn adds_up(&self) -> bool {
        [self.spent, self.held, self.returned, self.reclaimed]
            .into_iter()
            .fold(0, i64::saturating_add)
            == self.granted
    }
}

/// The same for every version of a thing.
pub(crate) fn scarce_key(what: &Scarce) -> Vec<u8> {
    let mut what = what.clone();
    match &mut what {
        Scarce::Offer { limit, .. } => *limit = 0,
        Scarce::OpenSale { steps, .. } => *steps = 0,
        _ => {}
    }
    encode(&what)
}

impl StoreView<'_> {
    /// The units that no receipt has spent; negative if too many were.
    pub fn supply(&self, what: &Scarce) -> Result<i64, TableError> {
        let credit = |key: &str| Ok(self.credit_minor(key)?.unwrap_or(0));
        let unused = |key: &str| Ok(i64::from(self.coupon_used(key)?.is_none()));
        let merged = |customer: &CustomerId| stands_for(self.tables, customer);
        match what {
            Scarce::Offer {
                promotion,
                day,
                customer,
                limit,
            } => {
                let customer = customer.as_ref().map(merged).transpose()?;
                let given = match (day, &customer) {
                    (Some(day), _) => self.given(promotion, customer.as_ref())?.on(day),
                    (None, None) => self.given(promotion, None)?.times,
                    (None, Some(id)) => self
                        .history(id)?
                        .given
                        .get(promotion)
                        .copied()
                        .unwrap_or(0)
                        .into(),
                };
                Ok(i64::from(*limit).saturating_sub_unsigned(given))
            }
            Scarce::Coupon(code) => unused(code),
            Scarce::Voucher(number) => unused(&voucher_key(number)),
            Scarce::GiftCard(number) => credit(&gift_card_key(number)),
            Scarce::CreditNote(number) => credit(number),
            Scarce::Points(customer) => credit(&points_key(&merged(customer)?)),
            Scarce::Account(customer) => {
                let limit = self.settings().account_limit_minor.unwrap_or(i64::MAX);
                Ok(limit.saturating_sub(credit(&account_key(&merged(customer)?))?))
            }
            Scarce::Refund(receipt) => self.refundable(receipt),
            Scarce::Unreceipted { day, person } => {
                let settings = self.settings();
                let most = settings.unreceipted_returns.day_max(settings.currency);
                Ok(most.saturating_sub(self.unreceipted_minor(day, person)?))
            }
            Scarce::Serial { .. } => Ok(1 - self.piece(what)?.sold),
            Scarce::Stock(item) => self.stock_milli(item),
            Scarce::OfflineCards => self.offline_left_minor(),
            Scarce::Slip(slip) => Ok(self
                .suspended(slip)?
                .is_some_and(|r| r.open.is_some())
                .into()),
            Scarce::OpenSale {
                lane,
                handover,
                steps,
            } => {
                let open = self
                    .open_record(*lane)?
                    .filter(|open| !open.is_taken && open.handover == *handover);
                Ok(open
                    .is_some_and(|open| open.entries.len() as u64 == *steps)
                    .into())
            }
        }
    }

    fn offline_left_minor(&self) -> Result<i64, TableError> {
        let settings = self.settings();
        let waiting = self
            .cards_stored()?
            .into_iter()
            .map(|one| one.stored.card.approval.amount.minor());
        Ok(waiting.fold(
            settings.offline_cards.sum_max(settings.currency),
            i64::saturating_sub,
        ))
    }

    fn refundable(&self, receipt: &str) -> Result<i64, TableError> {
        let known = self
            .receipt(receipt)?
            .filter(|r| r.entry.is_some() && r.voided_by.is_none());
        // It falls with every return, so a lane that has missed one asks for too much.
        Ok(known.map_or(0, |record| {
            let back = |line| record.returned_milli.get(line).copied().unwrap_or(0);
            let left = record
                .sold_milli
                .iter()
                .map(|(line, sold)| sold.saturating_sub(back(line)).max(0));
            left.fold(1, i64::saturating_add)
        }))
    }

    pub fn escrow(&self, what: &Scarce) -> Result<EscrowRecord, TableError> {
        let mut what = what.clone();
        if let Scarce::Points(id)
        | Scarce::Account(id)
        | Scarce::Offer {
            customer: Some(id), ..
        } = &mut what
        {
            *id = stands_for(self.tables, id)?;
        }
        let known: Option<EscrowRecord> = row(self.tables, Table::Escrow, &scarce_key(&what))?;
        let (parts, has_shrunk) = known
            .map(|known| (known.parts, known.has_shrunk))
            .unwrap_or_default();
        Ok(EscrowRecord {
            what,
            parts,
            has_shrunk,
        })
    }

    /// Everything of which somebody has a part.
    pub fn escrows(&self) -> Result<Vec<EscrowRecord>, TableError> {
        self.list(Table::Escrow)
    }

    /// The units that can still be granted.
    pub fn free(&self, record: &EscrowRecord) -> Result<i64, TableError> {
        if planted::is("grants-ignore-each-other") {
            return self.supply(&record.what);
        }
        if record.what.kind() == RightKind::Refund && !record.parts.is_empty() {
            return Ok(0);
        }
        Ok(self
            .supply(&record.what)?
            .saturating_sub(record.held())
            .max(0))
    }

    /// How many lanes share what is scarce.
    pub fn sharing_lanes(&self) -> Result<i64, TableError> {
        Ok(self
            .lanes()?
            .iter()
            .filter(|lane| lane.is_member() && !lane.closed)
            .count()
            .max(1) as i64)
    }

    pub fn right_totals(&self) -> Result<BTreeMap<RightKind, RightTotals>, TableError> {
        let mut totals: BTreeMap<RightKind, RightTotals> =
            row(self.tables, Table::Meta, TOTALS)?.unwrap_or_default();
        for record in self.escrows()? {
            let shares = record
                .parts
                .iter()
                .filter(|(holder, _)| matches!(holder, Holder::Share(..)));
            let held = &mut totals.entry(record.what.kind()).or_default().held;
            *held = shares.fold(*held, |sum, (_, units)| sum.saturating_add(*units));
        }
        Ok(totals)
    }
}

type Column = fn(&mut RightTotals) -> &mut i64;

impl Rules<'_, '_> {
    /// Proposing it twice grants nothing twice, or a share that the lane does not know and will return.
    pub(crate) fn claim(&mut self, lane: LaneId, wants: &[Want]) -> Result<Outcome, TableError> {
        if !StoreView::new(self.tables)
            .lane(lane)?
            .is_some_and(|lane| lane.is_member())
        {
            return refused("This lane does not belong to the store.");
        }
        let grants = wants
            .iter()
            .map(|want| self.grant(lane, want))
            .collect::<Result<_, _>>()?;
        Ok(Outcome::Granted {
            index: self.index,
            grants,
        })
    }

    fn grant(&mut self, lane: LaneId, Want { share, ahead }: &Want) -> Result<Grant, TableError> {
        let store = StoreView::new(self.tables);
        let (holder, needed) = (Holder::Share(lane, share.id), share.right.units.max(0));
        let mut record = store.escrow(&share.right.what)?;
        let (free, before) = (store.free(&record)?, record.parts.get(&holder).copied());
        let units = match before {
            Some(units) => units,
            // Half of what is left stays for whoever needs it first.
            None if needed <= free && *ahead > 0 => {
                needed + ((free - needed) / (2 * store.sharing_lanes()?)).min(*ahead)
            }
            None if needed <= free || share.right.is_divisible() => needed.min(free).max(0),
            None => 0,
        };
        let other = record
            .parts
            .keys()
            .find(|holder| holder.lane() != Some(lane));
        let shortage = match other {
            _ if units >= needed => None,
            Some(Holder::Slip(slip)) => Some(Shortage::OnSlip(slip.clone())),
            Some(Holder::Share(lane, _) | Holder::Sale(lane)) => Some(Shortage::AtLane(
                store.lane(*lane)?.map_or(0, |lane| lane.number),
            )),
            None => Some(Shortage::NotThere),
        };
        if units > 0 && before.is_none() {
            self.count_rights(&record.what, units, |sum| &mut sum.granted)?;
            record.parts.insert(holder, units);
            self.put_escrow(record)?;
        }
        Ok(Grant { units, shortage })
    }

    /// Moves what is held under the numbers of merged customers to those for whom they now stand.
    pub(crate) fn merge_escrows(&mut self) -> Result<(), TableError> {
        for old in StoreView::new(self.tables).escrows()? {
            let mut new = StoreView::new(self.tables).escrow(&old.what)?;
            if new.what != old.what {
                self.tables
                    .set(Table::Escrow, &scarce_key(&old.what), None)?;
                for (holder, units) in old.parts {
                    *new.parts.entry(holder).or_default() += units;
                }
                self.put_escrow(new)?;
            }
        }
        Ok(())
    }

    pub(crate) fn put_escrow(&mut self, mut record: EscrowRecord) -> Result<(), TableError> {
        record.parts.retain(|_, units| *units > 0);
        let value = (!record.parts.is_empty()).then(|| encode(&record));
        self.tables
            .set(Table::Escrow, &scarce_key(&record.what), value.as_deref())
    }

    fn count_rights(
        &mut self,
        what: &Scarce,
        units: i64,
        column: Column,
    ) -> Result<(), TableError> {
        let mut totals: BTreeMap<RightKind, RightTotals> =
            row(self.tables, Table::Meta, TOTALS)?.unwrap_or_default();
        let sum = column(totals.entry(what.kind()).or_default());
        *sum = sum.saturating_add(units);
        self.put(Table::Meta, TOTALS, &totals)
    }

    /// Takes off a lane's shares what a sale drew from them.
    pub(crate) fn draw(
        &mut self,
        lane: LaneId,
        drawn: &[Share],
        risk: Option<&Risk>,
    ) -> Result<(), TableError> {
        for Share { id, right } in drawn {
            let mut record = StoreView::new(self.tables).escrow(&right.what)?;
            // It may have been written off.
            let Some(left) = record.parts.get_mut(&Holder::Share(lane, *id)) else {
                continue;
            };
            let units = right.units.clamp(0, *left);
            *left -= units;
            self.count_rights(&right.what, units, |sum| &mut sum.spent)?;
            self.put_escrow(record)?;
        }
        let mut taken = risk.into_iter().flat_map(|risk| &risk.taken);
        taken.try_for_each(|one| {
            self.count_rights(&one.right.what, one.worth_minor, |sum| {
                &mut sum.risked_minor
            })
        })
    }

    /// Replaces what a sale holds.
    pub(crate) fn hold(
        &mut self,
        holder: &Holder,
        before: &[Right],
        after: &[Right],
    ) -> Result<(), TableError> {
        let dropped = before
            .iter()
            .filter(|old| !after.contains(old))
            .map(|right| (&right.what, 0));
        let new = after
            .iter()
            .filter(|new| !before.contains(new) && !planted::is("sale-holds-nothing"));
        for (what, units) in dropped.chain(new.map(|right| (&right.what, right.units))) {
            let mut record = StoreView::new(self.tables).escrow(what)?;
            record.parts.insert(holder.clone(), units);
            self.put_escrow(record)?;
        }
        Ok(())
    }

    pub(crate) fn shares_returned(
        &mut self,
        lane: LaneId,
        ids: &[ShareId],
    ) -> Result<(), TableError> {
        self.end_shares(lane, |id| ids.contains(id), |sum| &mut sum.returned)
    }

    /// Frees all that a lane holds, although it may have spent it.
    pub(crate) fn write_off(&mut self, lane: LaneId) -> Result<(), TableError> {
        if let Some(mut open) = StoreView::new(self.tables).open_record(lane)? {
            self.hold(&Holder::Sale(lane), &std::mem::take(&mut open.rights), &[])?;
            self.put(Table::OpenSale, &lane.0, &open)?;
        }
        self.end_shares(lane, |_| true, |sum| &mut sum.reclaimed)
    }

    fn end_shares(
        &mut self,
        lane: LaneId,
        ends: impl Fn(&ShareId) -> bool,
        column: Column,
    ) -> Result<(), TableError> {
        for mut record in StoreView::new(self.tables).escrows()? {
            let before = record.held();
            record.parts.retain(
                |holder, _| !matches!(holder, Holder::Share(of, id) if *of == lane && ends(id)),
            );
            if record.held() != before {
                self.count_rights(&record.what, before - record.held(), column)?;
                self.put_escrow(record)?;
            }
        }
        Ok(())
    }
}
