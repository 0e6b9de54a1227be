//! Counts the drawer: every denomination on one page, then a review, and only then the result.
//!
//! The count is blind. The lane reveals the expected amounts only in response to the finished count, which
//! only a manager can replace.

use std::collections::BTreeMap;

use catalog::TenderKind;
use lucide_icons::Icon;
use model::{
    Command, CountedCash, DrawerCommand, DrawerCountTotals, DrawerKey, Event, Tally, TrainingEvent,
};
use money::{Currency, Money};

use super::report_tables::ReportTables;
use crate::numbers::denominations;
use crate::sheet::{
    FieldValues, Page, PageBlock, PageTable, Sheet, SheetButton, SheetContext, SheetEvent,
    SheetField, TableRow, Tone,
};
use crate::state::Model;

const OPEN: &str = "open-drawer";
const REVIEW: &str = "review";
const EDIT: &str = "edit";
const COMMIT: &str = "commit";
const FLOAT: &str = "float";
const STAYS: &str = "stays";
pub(super) const RECOUNT: &str = "recount";
const DONE: &str = "done";
/// The most bills or coins of one denomination that are plausible. More than that is a typo or a scan.
const PIECES_MAX: u32 = 99_999;

/// One field of the count.
struct CountEntry {
    id: String,
    label: String,
    currency: Currency,
    locale: catalog::Locale,
    /// The value of one bill or coin, or `None` if the field holds a total.
    denomination: Option<Money>,
    /// See [`CountedCash::kind`].
    kind: Option<String>,
}

impl CountEntry {
    /// Returns the value and the number of pieces, unless the field is empty, zero or invalid.
    fn counted(&self, values: &FieldValues) -> Option<(Money, u32)> {
        let counted = match self.denomination {
            Some(value) => (value, values.count(&self.id).filter(|n| *n <= PIECES_MAX)?),
            None => (values.money(&self.id, self.currency, self.locale)?, 1),
        };
        Some(counted).filter(|(value, pieces)| !value.is_zero() && *pieces > 0)
    }

    fn is_valid(&self, values: &FieldValues) -> bool {
        let is_zero = values.text(&self.id).chars().all(|c| "0.,".contains(c));
        is_zero || self.counted(values).is_some()
    }

    fn field(&self) -> SheetField {
        match self.denomination {
            Some(_) => SheetField::count(&self.id, &format!("{} ×", self.label)),
            None => SheetField::amount(&self.id, &self.label).currency(self.currency),
        }
    }
}

/// Returns the bills and coins, followed by the totals of everything else that the drawer can hold.
fn entries(model: &Model) -> Vec<CountEntry> {
    let locale = model.locale();
    let currency = model.store_currency();
    let digits = currency.minor_digits();
    let no_cents = format!(
        "{}{}",
        locale.decimal_separator(),
        "0".repeat(digits as usize)
    );

    let pieces = denominations(currency).into_iter().map(|minor| {
        let value = Money::from_minor(minor, currency);
        let label = locale.format_money(value);
        CountEntry {
            id: value.to_string(),
            label: if digits > 0 {
                label.replace(&no_cents, "")
            } else {
                label
            },
            locale,
            currency,
            denomination: Some(value),
            kind: None,
        }
    });

    let total = |kind: Option<&str>, label: &str, currency| CountEntry {
        id: kind.unwrap_or("other-cash").to_owned(),
        label: label.to_owned(),
        locale,
        currency,
        denomination: None,
        kind: kind.map(str::to_owned),
    };

    let mut entries = Vec::from_iter(pieces);
    entries.push(total(
        None,
        model.localize("drawer-count-other-cash"),
        currency,
    ));

    let Some(view) = &model.view else {
        return entries;
    };
    for (kind, label) in [
        (TenderKind::Check, "drawer-count-checks"),
        (TenderKind::Voucher, "drawer-count-vouchers"),
    ] {
        if view.tenders.accepts(&kind) {
            entries.push(total(Some(kind.id()), model.localize(label), currency));
        }
    }

    for foreign in &view.foreign_cash {
        let label = t!(model, "drawer-count-foreign", currency = foreign.code());
        entries.push(total(Some(foreign.code()), &label, *foreign));
    }

    entries
}

/// Returns the running total of the cash in the store's currency.
fn cash_total(model: &Model, values: &FieldValues) -> Money {
    let entries = entries(model);
    let cash = entries.iter().filter(|entry| entry.kind.is_none());
    let cash = cash.filter_map(|entry| entry.counted(values));
    let cash = cash.map(|(value, pieces)| value.times(pieces.into()));
    cash.fold(Money::zero(model.store_currency()), Money::saturating_add)
}

/// Whether nobody has confirmed the starting cash of the drawer that is being counted.
fn is_unconfirmed(model: &Model) -> bool {
    model
        .register()
        .is_some_and(|register| register.drawer.is_none() && !register.may_recount)
}

pub(super) fn recount_button(model: &Model) -> SheetButton {
    let may_recount = model.register().is_some_and(|it| it.may_recount);
    model
        .button(RECOUNT, "drawer-count-recount")
        .enabled(may_recount)
}

/// The pages for entering and reviewing a count. The end of day has them too.
#[derive(Clone, Default)]
pub(super) struct DrawerCounter {
    pub is_reviewing: bool,
}

impl DrawerCounter {
    /// Adds the current stage's contents to `page`.
    pub fn fill(&self, page: Page, model: &Model, values: &FieldValues) -> Page {
        let page = page.summary(t!(
            model,
            "drawer-count-total",
            amount = cash_total(model, values)
        ));

        if self.is_reviewing {
            return review_page(page, model, values);
        }

        let (pieces, totals) = entries(model)
            .into_iter()
            .partition(|entry| entry.denomination.is_some());
        let grid =
            |entries: Vec<_>| PageBlock::Fields(entries.iter().map(CountEntry::field).collect());

        let open = model.button(OPEN, "drawer-count-open");
        page.subtitle(model.localize("drawer-count-instructions"))
            .blocks(earlier_count_note(model))
            .blocks([grid(pieces), grid(totals)])
            .button(open)
            .button(model.primary_button(REVIEW, "drawer-count-review"))
    }

    /// Handles an event. Returns the lane's events once it has recorded the count.
    pub fn handle<'a>(
        &mut self,
        event: &SheetEvent<'a>,
        cx: &mut SheetContext<'_>,
    ) -> Option<&'a [Event]> {
        match *event {
            SheetEvent::Pressed(OPEN) => {
                let reason = cx.model.localize("drawer-count-step").to_owned();
                cx.submit(OPEN, Command::Drawer(DrawerCommand::NoSale { reason }));
            }
            SheetEvent::Done(OPEN, _) => cx.set_unsaved(true),
            SheetEvent::Pressed(REVIEW) => {
                match entries(cx.model)
                    .iter()
                    .find(|entry| !entry.is_valid(cx.values()))
                {
                    Some(entry) => cx.reject(&entry.id, "drawer-count-invalid"),
                    None => self.is_reviewing = true,
                }
            }
            SheetEvent::Pressed(EDIT) => self.is_reviewing = false,

            SheetEvent::Pressed(COMMIT)
                if cx
                    .values()
                    .money(STAYS, cx.model.store_currency(), cx.model.locale())
                    > Some(cash_total(cx.model, cx.values())) =>
            {
                cx.reject(STAYS, "drawer-count-stays-too-much")
            }
            SheetEvent::Pressed(COMMIT) if is_unconfirmed(cx.model) => {
                let typed = || cx.values().amount(FLOAT, cx.model);
                let float = cx
                    .model
                    .cash_that_stayed()
                    .map(|amount| amount.to_string())
                    .or_else(typed);
                let float = float.unwrap_or_else(|| "0".to_owned());
                cx.submit(FLOAT, Command::Drawer(DrawerCommand::OpenDrawer { float }));
            }

            SheetEvent::Pressed(COMMIT) | SheetEvent::Done(FLOAT, _) => {
                let counted = entries(cx.model).into_iter().filter_map(|entry| {
                    let (value, pieces) = entry.counted(cx.values())?;
                    Some(CountedCash {
                        value: value.to_string(),
                        pieces,
                        kind: entry.kind,
                    })
                });
                let counted = counted.collect();
                let stays = cx.values().amount(STAYS, cx.model);
                cx.submit(
                    COMMIT,
                    Command::Drawer(DrawerCommand::CountDrawer { counted, stays }),
                );
            }

            SheetEvent::Done(COMMIT, events) => {
                self.is_reviewing = false;
                cx.clear_banner();
                return Some(events);
            }
            _ => {}
        }

        None
    }
}

/// Warns that the cash of an earlier count has left the drawer, as far as the books know.
fn earlier_count_note(model: &Model) -> Option<PageBlock> {
    let register = model.register()?;
    let earlier = register
        .last_count
        .as_ref()
        .filter(|_| !register.may_recount)?;
    let taken = earlier.counted - earlier.stays;

    let is_today = model
        .now()
        .is_some_and(|now| now.business_day() == earlier.day);
    (is_today && taken.minor() > 0).then(|| {
        PageBlock::note(
            t!(model, "drawer-count-earlier", amount = taken),
            Tone::Warning,
        )
    })
}

fn review_page(page: Page, model: &Model, values: &FieldValues) -> Page {
    let text = |id| model.localize(id);
    let rows = entries(model).into_iter().filter_map(|entry| {
        let (value, pieces) = entry.counted(values)?;
        let count = entry.denomination.map(|_| pieces.to_string());
        let row = TableRow::new(entry.label).cell(count.unwrap_or_default());
        Some(row.cell(model.locale().format_money(value.times(pieces.into()))))
    });
    let table = PageTable::new(model)
        .left("drawer-count-counted", 3.0)
        .right("report-count", 1.5)
        .right("report-amount", 2.0);

    let float =
        SheetField::amount(FLOAT, text("start-of-day-title")).hint(text("drawer-count-float-hint"));
    let needs_float = is_unconfirmed(model) && model.cash_that_stayed().is_none();
    let stays =
        SheetField::amount(STAYS, text("drawer-count-stays")).hint(text("drawer-count-stays-hint"));

    page.subtitle(text("drawer-count-final"))
        .blocks(needs_float.then_some(float))
        .block(stays)
        .block(table.rows(rows).when_empty("drawer-count-empty"))
        .back(EDIT)
        .button(model.button(EDIT, "drawer-count-edit").icon(Icon::Pencil))
        .button(
            model
                .button(COMMIT, "drawer-count-confirm")
                .danger()
                .commit()
                .apart(),
        )
}

/// Counts and closes the drawer without ending the day, as at the end of a shift.
#[derive(Clone, Default)]
pub struct DrawerCountSheet {
    counter: DrawerCounter,
    result: Option<BTreeMap<DrawerKey, DrawerCountTotals>>,
}

impl Sheet for DrawerCountSheet {
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        let steps = [
            "drawer-count-step",
            "drawer-count-review",
            "drawer-count-result",
        ];
        let step = self
            .result
            .as_ref()
            .map_or(self.counter.is_reviewing.into(), |_| 2);
        let page = model
            .page("action-count-drawer")
            .steps(steps.map(|id| model.localize(id)), step);

        match &self.result {
            None => self.counter.fill(page, model, values),
            Some(counts) => page
                .subtitle(model.localize("drawer-count-closed"))
                .blocks(ReportTables::new(model).drawer_counts(counts))
                .button(recount_button(model))
                .button(model.primary_button(DONE, "end-of-day-done")),
        }
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match (self.counter.handle(&event, cx), event) {
            // The events of a count that was approved at another register do not reach this window.
            (Some([]), _) | (_, SheetEvent::Pressed(DONE)) => cx.close(),
            (Some(events), _) => {
                let mut tally = Tally::default();
                for event in events {
                    let event = match event {
                        Event::Training(TrainingEvent::Training { event }) => event,
                        _ => event,
                    };
                    if let Event::Drawer(event) = event
                        && let Some(count) = event.closing_count()
                    {
                        tally.add_drawer_count(&count, 1);
                    }
                }
                self.result = Some(tally.counts);
            }
            (None, SheetEvent::Pressed(RECOUNT)) => self.result = None,
            (None, _) => {}
        }
    }
}
