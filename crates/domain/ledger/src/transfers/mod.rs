//! The one protocol between the stores of a chain. It moves gift card balances, points, debts on account,
//! single-use coupons and vouchers, and the right to refund a receipt.
//!
//! Each of these is a [`ChainBalance`] that lives in one store at a time, which lets that store spend it without
//! an internet connection. When another store requests the balance, head office arranges a transfer. Both
//! stores track the cumulative amount transferred, as in the bounded counters of Balegas et al. A late, lost or
//! repeated message can therefore neither create nor destroy value.

mod freezes;
mod names;
mod receipts;

use std::collections::BTreeMap;

use catalog::Reference;
use model::{
    Account, BusinessDay, LimitedResource, Portion, Posting, PostingSums, ReceiptCode, StoreId,
    parse_voucher_key, voucher_key,
};
use serde::{Deserialize, Serialize};

pub use self::freezes::{Freeze, HEAD_OFFICE};
pub use self::names::{ChainBalance, balance_changes};
pub use self::receipts::is_later_portion;
use crate::log::apply::Rules;
use crate::state::store::encode;
use crate::{Decision, Outcome, Result, Settlement, StoreView, Table};

/// The cumulative amount transferred to or from another store for one balance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transfer {
    /// The name of a [`ChainBalance`] or a [`Freeze`].
    pub balance: String,
    pub store: StoreId,
    /// The amount in minor units or points. For anything else, the number of times that it was handed over.
    pub total: i64,
    /// If the balance is a receipt, everything that each store has refunded from it so far. A sender states
    /// only its own part, and head office adds the parts of the other stores.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub returns: BTreeMap<StoreId, Portion>,
}

impl Transfer {
    pub fn new(balance: impl Into<String>, store: StoreId, total: i64) -> Transfer {
        Transfer {
            balance: balance.into(),
            store,
            total,
            returns: BTreeMap::new(),
        }
    }
}

#[derive(Serialize)]
enum Key<'a> {
    Sent(&'a str, StoreId),
    Received(&'a str, StoreId),
    Custody(&'a LimitedResource),
    Gained(&'a LimitedResource),
    Frozen(&'a LimitedResource),
}

/// The movements of a coupon, voucher or receipt into and out of this store.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct CustodyRecord {
    arrivals: i64,
    pub departures: i64,
    /// The parts of a receipt that other stores have refunded.
    returns: BTreeMap<StoreId, Portion>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Direction {
    In,
    Out,
}

impl StoreView<'_> {
    /// Returns the name that identifies a resource in all stores, or `None` if it is local to this store.
    pub fn chain_wide_name(&self, resource: &LimitedResource) -> Result<Option<String>> {
        let currency = self.settings().currency;
        let currency = currency.code();

        let name = match resource {
            LimitedResource::GiftCard(number) => {
                let number = number.expose();
                ChainBalance::GiftCard { currency, number }.to_string()
            }
            LimitedResource::Points(id) if self.is_chain_customer(id)? => {
                let customer = &id.0;
                ChainBalance::Points { currency, customer }.to_string()
            }
            LimitedResource::Account(id) if self.is_chain_customer(id)? => {
                let customer = &id.0;
                ChainBalance::Account { currency, customer }.to_string()
            }
            LimitedResource::Coupon(code) => ChainBalance::SingleUse(code).to_string(),
            LimitedResource::Voucher(number) => {
                ChainBalance::SingleUse(&voucher_key(number)).to_string()
            }
            LimitedResource::Refund(receipt) => {
                let code = ReceiptCode::to_full_code(receipt, self.own_id()?);
                ChainBalance::Receipt(&code).to_string()
            }
            _ => return Ok(None),
        };
        Ok(Some(name))
    }

    pub(crate) fn own_id(&self) -> Result<StoreId> {
        Ok(self.store()?.map_or(StoreId([0; 16]), |own| own.store))
    }

    /// Returns the local resource for a balance, unless the balance is in another currency.
    fn local_resource(&self, balance: ChainBalance<'_>) -> Result<Option<LimitedResource>> {
        let own = self.settings().currency;
        if balance.currency().is_some_and(|code| code != own.code()) {
            return Ok(None);
        }

        Ok(Some(match balance {
            ChainBalance::GiftCard { number, .. } => LimitedResource::GiftCard(number.into()),
            ChainBalance::Points { customer, .. } | ChainBalance::PointsOwed { customer, .. } => {
                LimitedResource::Points(customer.into())
            }
            ChainBalance::Account { customer, .. } => LimitedResource::Account(customer.into()),
            ChainBalance::SingleUse(key) => match parse_voucher_key(key) {
                Some(number) => LimitedResource::Voucher(number.into()),
                None => LimitedResource::Coupon(key.to_owned()),
            },
            ChainBalance::Receipt(code) => {
                let id = ReceiptCode::to_local_id(code, self.own_id()?);
                LimitedResource::Refund(id.into())
            }
        }))
    }

    pub(crate) fn custody(&self, resource: &LimitedResource) -> Result<CustodyRecord> {
        let key = encode(&Key::Custody(resource));
        self.row_or_default(Table::Transfer, &key)
    }

    /// Returns whether this store holds a coupon, a voucher or the right to refund a receipt. A receipt starts
    /// out in the store that issued it, and a coupon or voucher at head office.
    pub fn has_custody(&self, resource: &LimitedResource) -> Result<bool> {
        let is_issuer = matches!(resource, LimitedResource::Refund(receipt)
            if !ReceiptCode::is_from_other_store(receipt));
        if is_issuer && failpoints::is("receipt-kept-after-handover") {
            return Ok(true);
        }
        let record = self.custody(resource)?;
        Ok(record.arrivals.saturating_add(is_issuer.into()) > record.departures)
    }

    /// Returns whether this store has handed a coupon, voucher or receipt to another store and has not received
    /// it again.
    pub fn is_handed_over(&self, resource: &LimitedResource) -> Result<bool> {
        Ok(self.custody(resource)?.departures > 0 && !self.has_custody(resource)?)
    }

    /// Returns the net amount that transfers have added to a gift card, points or account balance in this store.
    pub fn gained_by_transfers(&self, resource: &LimitedResource) -> Result<i64> {
        let key = encode(&Key::Gained(resource));
        self.row_or_default(Table::Transfer, &key)
    }

    /// Returns the postings of the transfers on a business day.
    pub fn transfer_postings(&self, day: &BusinessDay) -> Result<PostingSums> {
        self.row_or_default(Table::TransferDay, day.to_string())
    }

    /// Returns how much of a balance no sale has reserved, which is the amount that this store can hand over.
    fn transferable_units(&self, balance: ChainBalance<'_>) -> Result<i64> {
        let Some(resource) = self.local_resource(balance)? else {
            return Ok(0);
        };
        // A missing lane may have spent the balance, and another store would not know to cap that risk.
        if self.chain_wide_name(&resource)?.is_none() || !self.missing_lanes()?.is_empty() {
            return Ok(0);
        }

        let escrow = self.escrow(&resource)?;
        Ok(match balance {
            ChainBalance::GiftCard { .. } | ChainBalance::Points { .. } => {
                self.available_units(&escrow)?
            }
            ChainBalance::PointsOwed { .. } => self.supply(&resource)?.saturating_neg().max(0),
            ChainBalance::Account { customer, .. } => {
                self.balance(&Account::Receivable(customer.into()))?.max(0)
            }
            ChainBalance::SingleUse(_) => {
                (self.has_custody(&resource)? && self.available_units(&escrow)? > 0).into()
            }
            ChainBalance::Receipt(_) => {
                (self.has_custody(&resource)? && escrow.holdings.is_empty()).into()
            }
        })
    }
}

impl Rules<'_> {
    /// Credits any new amounts in `incoming`, then sends the unreserved part of each balance in `outgoing`.
    pub fn transfer(
        &mut self,
        day: BusinessDay,
        incoming: &[Transfer],
        outgoing: &[Transfer],
    ) -> Result<Outcome> {
        self.restore_transfers(day, incoming, &[])?;
        let sent = outgoing.iter().map(|one| self.send_balance(day, one));
        let sent: Vec<Transfer> = sent.collect::<Result<_>>()?;

        if incoming.iter().chain(&sent).any(|one| one.total > 0) {
            self.record_decision(Decision::Transferred {
                day,
                received: incoming.to_vec(),
                sent: sent.clone(),
            })?;
        }
        Ok(Outcome::Transferred(sent))
    }

    /// Raises the cumulative amounts to these totals, and adjusts each balance by the increase.
    pub fn restore_transfers(
        &mut self,
        day: BusinessDay,
        received: &[Transfer],
        sent: &[Transfer],
    ) -> Result<()> {
        let received = received.iter().map(|one| (one, Direction::In));
        let mut all = received.chain(sent.iter().map(|one| (one, Direction::Out)));
        all.try_for_each(|(one, direction)| self.raise_total(day, one, direction))
    }

    fn send_balance(&mut self, day: BusinessDay, to: &Transfer) -> Result<Transfer> {
        let store = self.view();
        let counter = encode(&Key::Sent(&to.balance, to.store));
        let before: i64 = self.row_or_default(Table::Transfer, &counter)?;
        let mut sent = Transfer::new(&to.balance, to.store, before);
        let Some(balance) = ChainBalance::parse(&to.balance) else {
            return Ok(sent);
        };

        sent.total = before.saturating_add(store.transferable_units(balance)?);
        if let Some(LimitedResource::Refund(receipt)) = store.local_resource(balance)? {
            let own = store.own_returns(&receipt)?;
            let id = store.own_id()?;
            if !own.is_empty() {
                sent.returns.insert(id, own);
            }
        }

        self.raise_total(day, &sent, Direction::Out)?;
        Ok(sent)
    }

    fn raise_total(
        &mut self,
        day: BusinessDay,
        one: &Transfer,
        direction: Direction,
    ) -> Result<()> {
        let counter = encode(&match direction {
            Direction::In => Key::Received(&one.balance, one.store),
            Direction::Out => Key::Sent(&one.balance, one.store),
        });
        let before: i64 = self.row_or_default(Table::Transfer, &counter)?;
        if one.total <= before {
            return Ok(());
        }

        if direction == Direction::In
            && one.store == HEAD_OFFICE
            && let Some(freeze) = Freeze::parse(&one.balance)
        {
            return self.receive_freeze(freeze, one, before);
        }

        let Some(balance) = ChainBalance::parse(&one.balance) else {
            return Ok(());
        };
        let Some(resource) = self.view().local_resource(balance)? else {
            return Ok(());
        };

        self.put_row(Table::Transfer, &counter, &one.total)?;

        let units = one.total.saturating_sub(before);
        debug_assert!(units > 0, "cumulative amounts only grow");
        let gained = match direction {
            Direction::In => failpoints::instead("transfer-credited-twice", one.total, units),
            Direction::Out => failpoints::instead("transfer-not-debited", 0, -units),
        };
        match balance.posting(one.store, gained) {
            Some(posting) => self.post_transfer(day, &resource, posting),
            None => self.move_custody(&resource, one, direction, units),
        }
    }

    fn post_transfer(
        &mut self,
        day: BusinessDay,
        resource: &LimitedResource,
        posting: Posting,
    ) -> Result<()> {
        let is_gift_card = matches!(resource, LimitedResource::GiftCard(_));

        // An open sale may have reserved points or credit that a debt from another store now takes away.
        if posting.amount < 0 && !is_gift_card {
            self.mark_shrunk(resource)?;
        }

        let credit = posting.amount;
        let added = posting.from.class().balance_of(credit.saturating_neg());
        let key = encode(&Key::Gained(resource));
        self.add_to_row(Table::Transfer, &key, added)?;

        let mut sums = self.view().transfer_postings(&day)?;
        sums.add(&posting);
        self.put_row(Table::TransferDay, day.to_string(), &sums)?;
        self.post(&[posting])?;

        if is_gift_card {
            let decision = "another store transferred the missing value";
            let settlement = Settlement::by_rule(day.start_utc(), decision);
            self.settle_if_covered(resource, credit, &settlement)?;
        }
        Ok(())
    }

    fn move_custody(
        &mut self,
        resource: &LimitedResource,
        one: &Transfer,
        direction: Direction,
        times: i64,
    ) -> Result<()> {
        debug_assert!(
            !matches!(
                resource,
                LimitedResource::GiftCard(_)
                    | LimitedResource::Points(_)
                    | LimitedResource::Account(_)
            ),
            "money and points move only through postings"
        );

        let mut record = self.view().custody(resource)?;
        let count = match direction {
            Direction::In => &mut record.arrivals,
            Direction::Out => &mut record.departures,
        };
        *count = count.saturating_add(times);

        let LimitedResource::Refund(receipt) = resource else {
            return self.put_row(Table::Transfer, encode(&Key::Custody(resource)), &record);
        };

        if direction == Direction::In && !failpoints::is("returns-elsewhere-forgotten") {
            self.record_returns_elsewhere(receipt, &mut record.returns, &one.returns)?;
        }
        self.put_row(Table::Transfer, encode(&Key::Custody(resource)), &record)?;

        let reported = match direction {
            Direction::In => None,
            Direction::Out => one.returns.values().next(),
        };
        self.track_borrowed(receipt, reported)
    }
}
