//! A scenario's errands, and its overrides of the store's settings and of the lanes' timeouts.

use std::time::Duration;

use anyhow::{Result, ensure};
use catalog::Settings;
use lane::LaneTimeouts;
use serde::{Deserialize, Serialize};

use super::Scenario;

/// Uncommon work that a cashier does between customers.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    Serialize,
    Deserialize,
    strum::VariantArray,
    strum::Display,
    strum::EnumString,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum Errand {
    /// Locks the register, and lets a manager work at it.
    Lock,
    Training,
    WrongPins,
    /// Replaces the manager's PIN with the store's recovery key.
    RecoverPin,
    ConfirmDate,
    /// Applies overrides, discounts and a custom amount to a sale, and takes them back before payment.
    Corrections,
    /// Saves a sale as a quote, and resumes it.
    Quote,
    /// Creates, edits, merges or erases one of a few customers that all lanes share.
    Customers,
    /// Sells an item with one of a few serial numbers.
    Serial,
    /// Tries to cancel a card payment, and defers it if its outcome is unknown.
    CancelCard,
    /// Has another lane take over a sale, and then tries to take payment for it anyway.
    Takeover,
    CloseStore,
    /// Adjusts stock, and receives an incomplete shipment from another store.
    Shipment,
    /// Gives a new item a code that other lanes use too.
    NewItem,
    /// Offers the store a journal entry that is unsigned, or does not continue its hash chain.
    Forgery,
    /// Journals a fact that is invalid, is incomplete or overflows a total, as a lane with a bug would.
    BadRecord,
    /// Takes a card that the acquirer declines later, if it was accepted offline.
    BadCard,
    /// Charges most of a customer's credit limit, as other lanes do.
    OnAccount,
    /// Sells on account to a customer whom another lane erases during the payment.
    ErasedAccount,
    /// Refunds an item without a receipt, to a person who does the same at other lanes.
    NoReceipt,
    /// Sells an item of which the store has received only one.
    LastUnit,
    /// Sells most of a limited offer to one customer, as other lanes do.
    Doorbuster,
    /// Receives an item at a random cost and sells it, so that its cost of sales depends on the applied order.
    Delivery,
    /// Has a manager settle an open exception.
    Settle,
}

/// A key of the `[timeouts]` section.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, strum::Display,
)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum TimeoutName {
    Heartbeat,
    ElectionMax,
    AppendTimeout,
    ProposeTimeout,
    StableFor,
    DeadAfter,
    AutopilotInterval,
    JournalCheck,
    OverdueGrace,
}

impl Scenario {
    /// Applies the `[timeouts]` section.
    pub(crate) fn override_timeouts(&self, mut all: LaneTimeouts) -> LaneTimeouts {
        for (name, span) in &self.timeouts {
            let timeout = match name {
                TimeoutName::Heartbeat => &mut all.raft.heartbeat,
                TimeoutName::ElectionMax => &mut all.raft.election_max,
                TimeoutName::AppendTimeout => &mut all.raft.append_timeout,
                TimeoutName::ProposeTimeout => &mut all.raft.propose_timeout,
                TimeoutName::StableFor => &mut all.raft.stable_for,
                TimeoutName::DeadAfter => &mut all.raft.dead_after,
                TimeoutName::AutopilotInterval => &mut all.raft.autopilot_interval,
                TimeoutName::JournalCheck => &mut all.journal_check,
                TimeoutName::OverdueGrace => &mut all.overdue_grace,
            };
            *timeout = Duration::from_millis(span.0);
        }
        all
    }

    /// Applies the `[settings]` section.
    pub(crate) fn override_settings(&self, settings: &Settings) -> serde_json::Result<Settings> {
        let mut all = serde_json::to_value(settings)?;
        for (key, value) in &self.settings {
            all[key] = serde_json::to_value(value)?;
        }
        serde_json::from_value(all)
    }

    /// Returns a timeout with which no lane could start, and the reason.
    pub(super) fn timeout_error(&self) -> Option<(TimeoutName, String)> {
        let election_min_ms = LaneTimeouts::default().raft.election_min.as_millis() as u64;
        let election_min = format!("the shortest election timeout, {election_min_ms}ms");

        self.timeouts.iter().find_map(|(name, span)| {
            let bound = match name {
                TimeoutName::Heartbeat if span.0 >= election_min_ms => {
                    format!("less than {election_min}")
                }
                TimeoutName::ElectionMax if span.0 <= election_min_ms => {
                    format!("more than {election_min}")
                }
                _ if span.0 < 10 => "at least 10ms".to_owned(),
                _ => return None,
            };
            Some((*name, format!("{name} must be {bound}")))
        })
    }

    pub(super) fn validate_settings(&self) -> Result<()> {
        self.override_settings(&Settings::default())?;
        ensure!(
            self.own_store.is_none() || self.settings.is_empty(),
            "your own store has its own settings file"
        );
        Ok(())
    }
}
