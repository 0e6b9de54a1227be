//! The cash drawer: its expected contents, and the result of counting it.
//!
//! A count divides the cash into the part that stays for the next drawer and the part that goes to the safe. Every
//! difference from the expected contents is posted as over or short.

use std::collections::BTreeMap;

use catalog::EmployeeId;
use money::{Currency, Money};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Account, BusinessDay, DrawerEvent, DrawerKey, LocalTime, Posting};

/// One lane's drawer between two counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DrawerPeriod {
    pub lane: u32,
    /// The number of counts before it.
    pub counts: u64,
}

/// A cash drawer whose float has been confirmed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Drawer {
    /// The cashier to whom the drawer is assigned.
    pub assigned: EmployeeId,
    pub opened_at: LocalTime,
}

/// The sums of a lane's drawer postings since its last count, in minor units. They are never shown before the next.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DrawerContents {
    /// The business day on which the drawer was first used.
    pub since: Option<BusinessDay>,
    /// The latest business day on which it was used.
    pub until: Option<BusinessDay>,
    /// The Unix millisecond of its first sale.
    pub first_sale_ms: Option<u64>,
    /// The expected cash; negative if more went out than came in.
    pub cash_minor: i64,

    /// The expected amounts of everything other than local cash.
    pub others: BTreeMap<DrawerKey, i64>,
}

impl DrawerContents {
    pub fn is_empty(&self) -> bool {
        self.cash_minor == 0 && self.others.values().all(|minor| *minor == 0)
    }
}

/// The result of counting one kind of money in a drawer: cash in one currency, checks, or vouchers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DrawerCount {
    /// Each denomination and its count, highest denomination first.
    pub pieces: Vec<(Money, u32)>,
    pub counted: Money,
    pub expected: Money,
    /// The value of the difference, in minor units of the store's currency. A shortage is negative.
    pub over_minor: i64,
}

impl DrawerCount {
    pub fn new(currency: Currency, expected_minor: i64) -> DrawerCount {
        DrawerCount {
            pieces: Vec::new(),
            counted: Money::zero(currency),
            expected: Money::from_minor(expected_minor, currency),
            over_minor: 0,
        }
    }
}

/// The amounts of a drawer count. The fields are those of the `drawer-counted` event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ClosingCount {
    pub counted: Money,
    pub expected: Money,
    pub others: BTreeMap<DrawerKey, DrawerCount>,
    pub stays: Money,

    pub day: BusinessDay,
    pub at: LocalTime,
}

impl ClosingCount {
    /// Returns the counted cash that goes to the safe.
    pub fn removed_minor(&self) -> i64 {
        self.counted.minor().saturating_sub(self.stays.minor())
    }

    /// Returns the value by which the drawer was over (positive) or short, over all kinds of money.
    pub fn over_minor(&self) -> i64 {
        let postings = self.postings().into_iter();
        let differences = postings.filter(|posting| posting.from == Account::OverShort);
        differences.fold(0, |sum, posting| sum.saturating_add(posting.amount))
    }

    /// Reports count drawers by their postings, so a cash difference of zero is posted, too.
    pub(crate) fn postings(&self) -> Vec<Posting> {
        let counted = self.counted.minor();
        let over = counted.saturating_sub(self.expected.minor());
        let stays = if failpoints::is("float-never-returns") {
            0
        } else {
            self.stays.minor()
        };
        let removed = counted.saturating_sub(stays);

        let mut all = vec![
            Posting::new(Account::Cash, Account::ChangeFund, stays),
            Posting::new(Account::Cash, Account::Safe, removed),
        ];
        for (key, count) in &self.others {
            let (_, asset) = key.item_kind();
            all.push(Posting::new(Account::OverShort, asset, count.over_minor));
            all.push(remove_items(key, count.expected));
        }

        all.retain(|posting| posting.amount != 0);
        all.insert(0, Posting::new(Account::OverShort, Account::Cash, over));
        all
    }
}

/// Returns the posting that takes checks, vouchers or foreign cash out of the drawer.
pub(crate) fn remove_items(key: &DrawerKey, face: Money) -> Posting {
    let from = Account::DrawerItems(key.clone());
    Posting::new(from, Account::FaceValue(key.clone()), face.minor())
}

impl DrawerEvent {
    /// Returns the amounts of this event, if it is a drawer count.
    pub fn closing_count(&self) -> Option<ClosingCount> {
        let DrawerEvent::DrawerCounted {
            counted,
            expected,
            others,
            stays,
            day,
            at,
            ..
        } = self
        else {
            return None;
        };
        Some(ClosingCount {
            counted: *counted,
            expected: *expected,
            others: others.clone(),
            stays: *stays,

            day: *day,
            at: *at,
        })
    }
}
