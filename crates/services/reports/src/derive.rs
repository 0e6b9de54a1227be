//! Turns journal entries into rows. This is pure.
//!
//! As in the ledger, training events count for nothing, a salvaged receipt counts once, and a sale that two lanes
//! finished counts twice until the void of the duplicate arrives.

pub(crate) mod outages;
mod receipts;
mod stock;

use std::collections::BTreeMap;

use catalog::EmployeeId;
use itertools::Itertools;
use ledger::{AuditAction, CountedReceipts, EntryBody, Fact, LaneDayRecord, RecordChange};
use model::{
    CardEvent, CartEvent, CashPlace, CustomerEvent, DrawerEvent, Event, LaneAtClose, LaneDayStatus,
    LocalTime, SaleEvent, SessionEvent, Tally,
};
pub(crate) use receipts::{Tag, receipt_groups};
use serde::{Deserialize, Serialize};

use crate::db::key_text;
use crate::movements::{Movement, ShippedCosts};
use crate::origin::{Origin, Stamp};
use crate::params;
use crate::rollup::{Kind, Measures, Rollup};
use crate::value::{Cbor, SqlValue};

/// The context that a journal's earlier entries give to its next one.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct JournalState {
    day: LaneDayRecord,
    offset_minutes: i32,
    /// The lane's number.
    number: String,
    /// The timestamp of the previous entry.
    pub at_ms: u64,
    drawer: Option<EmployeeId>,
    /// The entry of the latest drawer count, and the employee whose drawer it was.
    last_count: Option<(ledger::Seq, EmployeeId)>,
    /// The start of each outage that has not ended, by subject.
    outages: BTreeMap<i64, u64>,
}

/// The rows for some entries of one store.
#[derive(Default)]
pub(crate) struct Derived {
    pub counted: CountedReceipts,
    pub rollup: Rollup,
    pub names: BTreeMap<(Kind, String), (u64, String)>,
    pub movements: Vec<Movement>,
    /// Head office's news about the costs of transfers, by number.
    pub shipments: Vec<(String, Stamp, ShippedCosts)>,
    /// The new cursors.
    pub journals: Vec<Vec<SqlValue>>,
    pub receipts: Vec<Vec<SqlValue>>,
    pub balances: Vec<Vec<SqlValue>>,
    pub closes: Vec<Vec<SqlValue>>,
    /// The store and the end of the stamp of each count that a recount replaced.
    pub recounted: Vec<Vec<SqlValue>>,
    pub changes: Vec<Vec<SqlValue>>,
    /// The store and the end of the stamp of each action that was not confirmed.
    pub unconfirmed: Vec<Vec<SqlValue>>,
    pub outages: Vec<Vec<SqlValue>>,
}

impl JournalState {
    fn advance(&mut self, body: &EntryBody) -> Origin {
        let mut day = None;
        let mut at = None;
        if let Fact::Register { event, .. } = &body.fact {
            // The hour at which days start may be in another journal. Events with amounts name their day.
            day = event.posting_day().or(self.day.advance(event, 0));
            at = match event {
                Event::Sale(SaleEvent::Completed { receipt, .. }) => Some(receipt.priced_at),
                _ => ledger::event_time(event),
            };
        }
        let at = at.unwrap_or(LocalTime {
            unix_ms: body.hlc.wall_ms,
            offset_minutes: self.offset_minutes,
        });
        self.offset_minutes = at.offset_minutes;
        Origin {
            store: body.store,
            day: day.unwrap_or_else(|| at.business_day()),
            stamp: Stamp {
                hlc: body.hlc,
                lane: body.lane,
                seq: body.seq,
            },
            at,
            author: self
                .day
                .cashier
                .as_ref()
                .map(|id| key_text(&id.0))
                .unwrap_or_default(),
        }
    }
}

impl Derived {
    /// Adds the next valid entry of a journal. `parts` holds the changes of a change set that has parts.
    pub fn add(&mut self, state: &mut JournalState, body: &EntryBody, parts: &[RecordChange]) {
        let mut origin = state.advance(body);
        let Some(counted) = self.counted.admit(body) else {
            state.at_ms = body.hlc.wall_ms;
            return;
        };

        if let Some(receipt) = counted.receipt() {
            // A salvaged receipt keeps its own time, but its rows point to the entry that salvaged it.
            let is_salvaged = matches!(body.fact, Fact::Salvaged { .. });
            if is_salvaged {
                origin = origin.by(&receipt.cashier.0);
                origin.day = receipt.day;
                origin.at = receipt.priced_at;
                origin.stamp.hlc = counted.hlc;
            }
            self.list_receipt(&origin, counted.lane, receipt, is_salvaged);
        }

        let moved = self.movements.len();
        match &counted.fact {
            Fact::Register { event, .. } => self.add_event(state, &origin, event),
            Fact::Audit { by, action } => self.add_audit(&origin.by(by), action),
            Fact::ChangeSet(set) => self.add_import(&origin, set, parts),
            Fact::StockNews(news) => self.add_stock_news(&origin, news),
            Fact::Admitted(certificate) => {
                state.number = certificate.admission.number.to_string();
                self.name(
                    &origin,
                    Kind::Lane,
                    &counted.lane.to_string(),
                    &state.number,
                );
            }
            fact => self.add_outages(state, &origin, fact),
        }
        for (part, movement) in self.movements[moved..].iter_mut().enumerate() {
            movement.part = part;
        }
        state.at_ms = body.hlc.wall_ms;
    }

    fn name(&mut self, origin: &Origin, kind: Kind, id: &str, name: &str) {
        let latest = self.names.entry((kind, key_text(id))).or_default();
        *latest = std::mem::take(latest).max((origin.stamp.hlc.wall_ms, key_text(name)));
    }

    fn count_action(&mut self, origin: &Origin, action: &str) {
        let one = Measures {
            quantity: 1,
            ..Measures::default()
        };
        let id = format!("{action} {}", origin.author);
        self.rollup.add(origin.day, None, Kind::Action, &id, one);
    }

    /// Adds an entry to the audit trail as a single row.
    fn note(&mut self, origin: &Origin, what: &str, detail: &str) {
        let detail = Some(detail).filter(|text| !text.is_empty());
        self.changes
            .push(origin.row(params![0, key_text(what), SqlValue::Null, detail, false]));
    }

    fn add_audit(&mut self, origin: &Origin, action: &AuditAction) {
        match action {
            AuditAction::Changed(changes) => {
                for (part, one) in changes.iter().enumerate() {
                    self.changes.push(origin.row(params![
                        part,
                        key_text(&one.what),
                        one.before,
                        one.after,
                        false
                    ]));
                }
            }
            AuditAction::Unconfirmed { seq, .. } => {
                self.unconfirmed.push(origin.entry_key(*seq));
            }
            AuditAction::ViewedCustomers(ids) => {
                self.note(
                    origin,
                    "customers viewed",
                    &ids.iter().map(|id| &id.0).join(", "),
                );
            }
            AuditAction::ReviewedAccess(_) => self.note(origin, "access reviewed", ""),
            AuditAction::SubmittedForm(_) => {}
        }
    }

    fn add_event(&mut self, state: &mut JournalState, origin: &Origin, event: &Event) {
        self.balances.extend(crate::balances::rows(origin, event));
        match event {
            Event::Sale(SaleEvent::CartVoided { .. }) => self.count_action(origin, "voided-sale"),
            Event::Sale(_) => self.add_sale_event(origin, &state.number, event),
            Event::Cart(CartEvent::LineVoided { .. }) => self.count_action(origin, "voided-line"),
            Event::Cart(
                CartEvent::PriceOverridden { .. }
                | CartEvent::TaxOverridden { .. }
                | CartEvent::DiscountApplied { .. },
            ) => self.count_action(origin, "override"),
            Event::Session(event) => self.add_session_event(origin, event),
            Event::Drawer(event) => self.add_drawer_event(state, origin, event),
            Event::Stock(event) => self.add_stock_event(origin, event),
            Event::Customer(event) => {
                let (customer, by, verb) = match event {
                    CustomerEvent::CustomerSaved { customer, by, .. } => (customer, by, "saved"),
                    CustomerEvent::CustomersMerged { from, by, .. } => (from, by, "merged"),
                    CustomerEvent::CustomerErased { customer, by, .. } => (customer, by, "erased"),
                    CustomerEvent::CustomerFlagged { .. } => return,
                    CustomerEvent::InvoiceIssued { invoice, .. } => {
                        let kind = if invoice.is_credit_note() {
                            "credit note"
                        } else {
                            "invoice"
                        };
                        let what = format!("{kind} {} issued", invoice.number);
                        return self.note(&origin.by(&invoice.by.0), &what, &invoice.receipt);
                    }
                };
                self.note(
                    &origin.by(&by.0),
                    &format!("customer {customer} {verb}"),
                    "",
                );
            }
            Event::Card(CardEvent::CardWrittenOff { write_off, .. }) => {
                self.add_write_off(write_off)
            }
            Event::Cart(_) | Event::Card(_) | Event::Training(_) => {}
        }
    }

    fn add_session_event(&mut self, origin: &Origin, event: &SessionEvent) {
        match event {
            SessionEvent::SignedIn { employee, name, .. }
            | SessionEvent::ManagerAccessStarted { employee, name, .. } => {
                self.name(origin, Kind::Cashier, &employee.0, name)
            }
            SessionEvent::Approved {
                by,
                name,
                command,
                reason,
                ..
            } => {
                self.name(origin, Kind::Cashier, &by.0, name);
                self.note(&origin.by(&by.0), &format!("approved {command}"), reason);
            }
            SessionEvent::ApprovalDeclined { by, command, .. } => {
                self.note(&origin.by(&by.0), &format!("declined {command}"), "")
            }
            SessionEvent::SignInFailed { employee, .. } => {
                self.note(&origin.by(&employee.0), "wrong-pin", "")
            }
            SessionEvent::PinRecovered { employee, .. } => {
                self.note(&origin.by(&employee.0), "pin-recovered", "")
            }
            _ => {}
        }
    }

    fn add_drawer_event(&mut self, state: &mut JournalState, origin: &Origin, event: &DrawerEvent) {
        match event {
            DrawerEvent::NoSale { reason, by, .. } => {
                // `by` may be the manager who approved it for the cashier.
                let approved = origin.by(&by.0);
                self.count_action(
                    if origin.author.is_empty() {
                        &approved
                    } else {
                        origin
                    },
                    "no-sale",
                );
                self.note(&approved, "no-sale", reason);
            }
            DrawerEvent::CashMoved {
                from,
                to,
                amount,
                reason,
                by,
                ..
            } => {
                let what = match (from, to) {
                    (CashPlace::Drawer, CashPlace::Safe) => "cash drop",
                    (CashPlace::Income, CashPlace::Drawer) => "cash pay-in",
                    (CashPlace::Drawer, CashPlace::Expense) => "cash pay-out",
                    _ => &format!("cash from {from} to {to}"),
                };
                self.note(
                    &origin.by(&by.0),
                    what,
                    format!("{amount} {reason}").trim_end(),
                );
            }
            DrawerEvent::TenderCorrected {
                receipt,
                correction,
                reason,
                by,
                ..
            } => {
                let approved = origin.by(&by.0);
                let before = correction
                    .from
                    .first()
                    .map(|tender| format!("{} {}", tender.kind(), tender.amount()));
                let after = format!(
                    "{} {} ({reason})",
                    correction.to.kind(),
                    correction.to.amount()
                );
                let what = key_text(&format!("payment of receipt {receipt}"));
                self.changes
                    .push(approved.row(params![0, what, before, Some(after), false]));
                self.count_action(&approved, "override");
                self.add_sale_event(origin, &state.number, &Event::Drawer(event.clone()));
            }
            DrawerEvent::SafeCounted {
                counted,
                expected,
                by,
                ..
            } => {
                let before = expected.map(|amount| amount.to_string());
                let row = params![
                    0,
                    "cash counted in safe",
                    before,
                    Some(counted.to_string()),
                    false
                ];
                self.changes.push(origin.by(&by.0).row(row));
            }
            DrawerEvent::SafeAdjusted {
                adjustment,
                currency,
                ..
            } if adjustment.over_minor != 0 => {
                let origin = Origin {
                    day: adjustment.day,
                    ..origin.by(model::SYSTEM_EMPLOYEE_ID)
                };
                let over = money::Money::from_minor(adjustment.over_minor, *currency);
                self.note(&origin, crate::SAFE_DIFFERENCE, &over.to_string());
            }
            DrawerEvent::DrawerAssigned { employee, .. } => state.drawer = Some(employee.clone()),
            DrawerEvent::DrawerOpened {
                float,
                expected: Some(expected),
                by,
                ..
            } if float.minor() < expected.minor() => {
                let over = float.minor().saturating_sub(expected.minor());
                let figures = (expected, float, over, None::<i64>);
                self.closes
                    .push(origin.by(&by.0).row(params![false, Cbor(figures), false]));
            }
            DrawerEvent::DrawerCounted { .. } => self.add_count(state, origin, event),
            DrawerEvent::StoreClosed { day, lanes, by, .. } => self.add_close(
                &Origin {
                    day: *day,
                    ..origin.by(&by.0)
                },
                lanes,
            ),
            _ => {}
        }
    }

    fn add_count(&mut self, state: &mut JournalState, origin: &Origin, event: &DrawerEvent) {
        let (DrawerEvent::DrawerCounted { replaces, by, .. }, Some(count)) =
            (event, event.closing_count())
        else {
            return;
        };

        let mut owner = state.drawer.take().unwrap_or_else(|| by.clone());
        if let Some((seq, first_owner)) = state.last_count.take()
            && replaces.is_some()
        {
            self.recounted.push(origin.entry_key(seq));
            owner = first_owner;
        }

        let figures = (
            count.expected,
            count.counted,
            count.over_minor(),
            Some(count.removed_minor()),
        );
        self.closes.push(
            origin
                .by(&owner.0)
                .row(params![false, Cbor(figures), false]),
        );
        state.last_count = Some((origin.stamp.seq, owner));
    }

    fn add_close(&mut self, origin: &Origin, lanes: &[LaneAtClose]) {
        let mut sum = Tally::default();
        for totals in lanes.iter().filter_map(|lane| lane.totals.as_ref()) {
            sum.merge(totals);
        }
        let unclosed = lanes
            .iter()
            .filter(|lane| lane.status != LaneDayStatus::Closed);
        let unclosed = Vec::from_iter(unclosed.map(|lane| lane.number));
        let figures = (
            sum.receipts.count,
            sum.receipts.amount,
            sum.over_short.amount,
            unclosed,
        );
        self.closes
            .push(origin.row(params![true, Cbor(figures), false]));
    }
}
