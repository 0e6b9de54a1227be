//! The `[recorded]` section: the customers of a real outage, who replace the random workload.

use std::collections::BTreeSet;
use std::fmt;

use anyhow::{Result, bail};
use catalog::{Record, ResourceKind};
use serde::Deserialize;

use super::{Cents, Scenario, Span};
use crate::fixtures;

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RecordedSpec {
    pub visits: Vec<VisitSpec>,
}

#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct VisitSpec {
    pub at: Span,
    pub lane: usize,
    /// The limited resource that the customer presents, or `None` for a cash sale.
    pub spends: Option<ResourceKind>,
    #[serde(default)]
    pub amount: Cents,
    /// When the cashier tries again after a refusal. The default is half a second later.
    pub retry_at: Option<Span>,
    /// Whether no manager comes if the lane asks for one.
    #[serde(default)]
    pub no_manager: bool,
}

impl VisitSpec {
    pub const AMOUNT_MAX: Cents = Cents(5_000_000);
    /// The smallest value of a point for which customers earn enough points, in cents.
    pub const POINT_MINOR: i64 = 10;

    pub fn can_spend(kind: ResourceKind) -> bool {
        use ResourceKind::*;
        matches!(
            kind,
            StoredValue | Points | Account | Voucher | Coupon | Refund | Sale | OfflineCards
        )
    }

    /// Returns the price of the item that the customer buys at `at`.
    pub fn price_minor(&self) -> i64 {
        match self.spends {
            None => 1000,
            Some(ResourceKind::Points) => self.amount.0.max(Self::POINT_MINOR),
            Some(ResourceKind::Sale | ResourceKind::Coupon) => self.amount.0 + 100,
            Some(_) => self.amount.0.max(1),
        }
    }

    pub fn coupon_code(&self) -> String {
        format!("WORTH{}", self.amount.0)
    }

    /// Returns the code and price of an item: the one above, or the one that creates the resource beforehand.
    pub fn item(&self, creates_resource: bool) -> (String, i64) {
        let created = if creates_resource { self.spends } else { None };
        let (name, minor) = match created {
            Some(ResourceKind::StoredValue) => (fixtures::GIFT_CARD_ITEM, self.price_minor()),
            // A dollar earns one point.
            Some(ResourceKind::Points) => ("GOODS", self.price_minor() * 100 / Self::POINT_MINOR),
            _ => ("GOODS", self.price_minor()),
        };
        (format!("{name}-{minor}"), minor)
    }
}

impl RecordedSpec {
    /// Returns an untaxed item for each amount.
    pub(crate) fn items(&self) -> Vec<Record> {
        let items = self
            .visits
            .iter()
            .flat_map(|visit| [visit.item(false), visit.item(true)]);
        Vec::from_iter(BTreeSet::from_iter(items).into_iter().map(|(code, minor)| {
            let mut item = fixtures::item(&code, minor, "none");
            item.selling.gift_card = code.starts_with(fixtures::GIFT_CARD_ITEM);
            Record::Item(item)
        }))
    }

    /// Returns a promotion for each value of a coupon.
    pub(crate) fn coupons(&self) -> BTreeSet<String> {
        let visits = self
            .visits
            .iter()
            .filter(|visit| visit.spends == Some(ResourceKind::Coupon));
        BTreeSet::from_iter(visits.map(|visit| {
            let code = visit.coupon_code();
            let amount = visit.amount.max(Cents(1));
            format!(
                "\n[[promotion]]\nid = '{code}'\nname = '{code}'\ncoupon = '{code}'\n\
                 total_amount_off = '{amount}'\nlimit = {{ basket = 1 }}\n"
            )
        }))
    }

    pub(super) fn validate(&self, scenario: &Scenario) -> Result<()> {
        if !scenario.all_tenders
            || scenario.shoppers
            || scenario.second_store
            || scenario.hours.is_some()
            || !scenario.customers.is_empty()
        {
            bail!(
                "[recorded] needs all_tenders = true, and replaces [hours] and all other customers"
            );
        }

        for visit in &self.visits {
            let reason = if !(1..=scenario.lane_count_range().0).contains(&(visit.lane as u64)) {
                "names a lane that the store does not have"
            } else if visit.at.max(visit.retry_at.unwrap_or_default()) >= scenario.duration {
                "is after closing time; increase duration"
            } else if visit.amount > VisitSpec::AMOUNT_MAX {
                "must have an amount of at most 50000.00"
            } else if !visit.spends.is_none_or(VisitSpec::can_spend) {
                "must spend stored-value, points, account, voucher, coupon, refund, sale or offline-cards"
            } else {
                continue;
            };
            bail!("the visit at {} {reason}", visit.at);
        }
        Ok(())
    }
}

impl fmt::Display for RecordedSpec {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "\n[recorded]\nvisits = [")?;
        for visit in &self.visits {
            write!(f, "  {{ at = \"{}\", lane = {}", visit.at, visit.lane)?;
            if let Some(kind) = visit.spends {
                write!(
                    f,
                    ", spends = {}, amount = \"{}\"",
                    serde_json::json!(kind),
                    visit.amount
                )?;
            }
            if let Some(at) = visit.retry_at {
                write!(f, ", retry_at = \"{at}\"")?;
            }
            if visit.no_manager {
                write!(f, ", no_manager = true")?;
            }
            writeln!(f, " }},")?;
        }
        writeln!(f, "]")
    }
}
