//! The value on gift cards that head office has repudiated, because a stolen lane added it.
//!
//! Frozen value stays in the balance and in the books, but it cannot be spent or handed over. Head office sends it
//! as a [`Transfer`], so that it is repeated until the store confirms it, and is journaled for later epochs.

use model::{BearerCode, LimitedResource, StoreId};

use super::{ChainBalance, Key, Transfer};
use crate::log::apply::Rules;
use crate::state::store::encode;
use crate::{Result, StoreView, Table};

/// The sender of transfers that come from no store. No store has this id.
pub const HEAD_OFFICE: StoreId = StoreId([0; 16]);

/// A change to the frozen part of the gift card with this [`ChainBalance`] name. `Display` gives the transfer's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, derive_more::Display)]
pub enum Freeze<'a> {
    #[display("frozen/{_0}")]
    Frozen(&'a str),
    /// Cumulative amounts only grow, so a correction has a name of its own.
    #[display("thawed/{_0}")]
    Thawed(&'a str),
}

impl<'a> Freeze<'a> {
    pub fn parse(name: &'a str) -> Option<Freeze<'a>> {
        match name.split_once('/')? {
            ("frozen", card) => Some(Freeze::Frozen(card)),
            ("thawed", card) => Some(Freeze::Thawed(card)),
            _ => None,
        }
    }
}

impl StoreView<'_> {
    /// Returns the part of a gift card's balance that cannot be spent, in minor units.
    pub fn frozen_minor(&self, number: &BearerCode) -> Result<i64> {
        let card = LimitedResource::GiftCard(number.clone());
        let minor: i64 = self.row_or_default(Table::Transfer, encode(&Key::Frozen(&card)))?;
        // A correction can arrive before the amount that it corrects.
        if minor <= 0 {
            return Ok(0);
        }

        // Value that was taken back after a declined payment has left the balance already.
        let claims = self.gift_card_claims()?;
        let claim = claims.iter().find(|claim| claim.number == *number);
        Ok(minor
            .saturating_sub(claim.map_or(0, |claim| claim.taken_minor))
            .max(0))
    }
}

impl Rules<'_> {
    /// Applies a transfer whose total has risen from `before`.
    pub(super) fn receive_freeze(
        &mut self,
        freeze: Freeze<'_>,
        one: &Transfer,
        before: i64,
    ) -> Result<()> {
        let units = one.total.saturating_sub(before);
        let (name, more) = match freeze {
            Freeze::Frozen(name) => (name, units),
            Freeze::Thawed(name) => (name, -units),
        };
        let Some(balance @ ChainBalance::GiftCard { .. }) = ChainBalance::parse(name) else {
            return Ok(());
        };
        let Some(card) = self.view().local_resource(balance)? else {
            return Ok(());
        };

        let counter = encode(&Key::Received(&one.balance, one.store));
        self.put_row(Table::Transfer, &counter, &one.total)?;
        self.add_to_row(Table::Transfer, &encode(&Key::Frozen(&card)), more)?;

        // A sale that has reserved the value may still finish.
        if more > 0 {
            self.mark_shrunk(&card)?;
        }
        Ok(())
    }
}
