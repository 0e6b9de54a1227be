//! Opening balances, of which each account receives at most one.
//!
//! Head office and the exports add up postings without the store's state, so a balance must not even be
//! journaled twice. Only one lane therefore imports balances: the first member whose request the store applies.
//! That lane knows all of its own imports, so it can skip repeated balances without a quorum.

use i18n::exception;
use model::{Account, DrawerEvent, Event, LaneId};

use crate::log::apply::Rules;
use crate::{Entry, ExceptionKind, LaneRecord, Result, StoreView, Table};

/// The key of the importing lane. No balance has an empty key.
const IMPORTER_KEY: &[u8] = b"";

impl StoreView<'_> {
    /// Returns the lane that imports opening balances, unless there is none or it has been retired.
    pub fn balance_importer(&self) -> Result<Option<LaneRecord>> {
        let Some(lane) = self.row::<LaneId>(Table::OpeningBalance, IMPORTER_KEY)? else {
            return Ok(None);
        };
        Ok(self.lane(lane)?.filter(LaneRecord::is_member))
    }

    /// Returns the opening balance that an account has received, in minor units or points.
    pub fn opening_balance(&self, account: &Account) -> Result<Option<i64>> {
        match account.balance_key() {
            Some(key) => self.row(Table::OpeningBalance, &key),
            None => Ok(None),
        }
    }
}

impl Rules<'_> {
    /// Records an event's opening balances, and returns the event with only those that are new. Returns `None`
    /// for any other event.
    pub fn open_balances(&mut self, entry: &Entry, event: &Event) -> Result<Option<Event>> {
        let mut event = match event {
            Event::Drawer(DrawerEvent::BalancesOpened { .. }) => event.clone(),
            _ => return Ok(None),
        };

        if self.view().balance_importer()?.is_none() {
            self.put_row(Table::OpeningBalance, IMPORTER_KEY, &entry.lane)?;
        }

        let mut count = 0_u64;
        if let Event::Drawer(DrawerEvent::BalancesOpened { balances, .. }) = &mut event {
            for balance in std::mem::take(balances) {
                let account = balance.account();
                let key = account.balance_key().unwrap_or_default();
                if self.view().opening_balance(&account)?.is_some() {
                    count += 1;
                } else {
                    self.put_row(Table::OpeningBalance, &key, &balance.amount())?;
                    balances.push(balance);
                }
            }
        }

        // This takes two groups of lanes that each continued without the other.
        if count > 0 {
            let lane = self.lane_number(entry.lane)?;
            let twice = exception::BalancesOpenedTwice { lane, count }.note();
            self.raise_for_entry(ExceptionKind::RecordConflict, entry, twice)?;
        }
        Ok(Some(event))
    }
}
