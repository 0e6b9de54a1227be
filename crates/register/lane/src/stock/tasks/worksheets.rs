//! Fills in worksheets, and posts them to the stock ledger.

use std::collections::BTreeSet;

use admin::Permit;
use api::{LaneProblem, StockTaskReply};
use catalog::RecordId;
use ledger::{
    Fact, LaneId, Seq, UncountedSearch, Worksheet, WorksheetLine, WorksheetPosting, WorksheetRow,
    WorksheetState,
};
use model::{
    BusinessDay, COUNT_LANES_MAX, Event, ShelfCount, StockEvent, StockOperation, StockTask,
    StockTaskLine, StockTransferAction, WorksheetKind,
};

use super::{BATCH_BYTES, BATCH_ROWS, StockDesk, TaskResult, entered};
use crate::register::handle::event_fact;
use crate::shared::Answer;

pub(super) fn sheet_fact(sheet: Worksheet, state: WorksheetState) -> Fact {
    Fact::Worksheet(Box::new(WorksheetRow::Sheet(Worksheet { state, ..sheet })))
}

pub(super) fn line_fact(line: WorksheetLine, is_removed: bool) -> Fact {
    Fact::Worksheet(Box::new(WorksheetRow::Line(WorksheetLine {
        is_removed,
        ..line
    })))
}

fn task_line(line: WorksheetLine) -> StockTaskLine {
    StockTaskLine {
        item: line.item,
        lot: line.lot,
        milli: line.count.milli,
        cost: line.cost,
        substitutes: line.substitutes,
    }
}

impl StockDesk<'_> {
    /// Returns a worksheet if it is in this state. Fails if the caller may not work on it.
    fn sheet(&self, id: &str, state: WorksheetState) -> Answer<Option<Worksheet>> {
        let sheet = self.store.view_tentative(|store| store.worksheet(id))?;
        if let Some(sheet) = &sheet {
            self.require_for(&sheet.kind)?;
        }
        Ok(sheet.filter(|sheet| sheet.state == state))
    }

    fn new_line(&self, sheet: &str, number: usize, line: StockTaskLine) -> WorksheetLine {
        WorksheetLine {
            sheet: sheet.to_owned(),
            id: format!("{}{number:03}", self.caller.form),
            item: line.item,
            lot: line.lot,
            count: ShelfCount {
                milli: line.milli,
                ..ShelfCount::default()
            },
            cost: line.cost,
            substitutes: line.substitutes,
            by: self.caller.employee.id.clone(),
            at: self.now,
            is_removed: false,
        }
    }

    fn transfer(
        &self,
        action: &StockTransferAction,
        lines: &[StockTaskLine],
    ) -> Answer<Vec<Event>> {
        // Tasks run one at a time and each extends the journal, so no two transfers get the same number.
        let serial = self.store.core.own_head().next_seq;
        let lines = Vec::from_iter(lines.iter().map(entered));
        self.decide(|clerk| clerk.transfer(action, &lines, serial))
    }

    /// Returns a new line of the worksheet `id`, unless it could not be posted.
    fn checked_line(
        &self,
        kind: &WorksheetKind,
        id: &str,
        number: usize,
        line: StockTaskLine,
    ) -> Answer<WorksheetLine> {
        // Deciding the line now reports a mistake while the person is still holding the item.
        let mut events = match kind {
            WorksheetKind::ShelfCount | WorksheetKind::FullCount(_) => {
                self.movement(&StockOperation::Count, &line)?
            }
            WorksheetKind::Delivery => {
                self.movement(&StockOperation::Receive { reference: None }, &line)?
            }
            WorksheetKind::SupplierReturn => {
                self.movement(&StockOperation::ReturnToSupplier { reference: None }, &line)?
            }
            WorksheetKind::SupplierCredit => {
                let level = self
                    .store
                    .view_tentative(|store| store.stock_level(&line.item))?;
                let cost = line.cost.or(level.and_then(|it| it.stock.cost));
                let credited = StockTaskLine {
                    cost,
                    ..line.clone()
                };
                self.movement(
                    &StockOperation::SupplierCredit { reference: None },
                    &credited,
                )?
            }
            WorksheetKind::Order => {
                self.check_orderable(&line)?;
                Vec::new()
            }
            WorksheetKind::Transfer(action) => {
                self.transfer(action, std::slice::from_ref(&line))?
            }
        };

        let mut new = self.new_line(id, number, line);
        if let Some(Event::Stock(StockEvent::StockCounted { lot, count, .. })) = events.pop() {
            let taken = Some((self.store.identity().lane, self.now.unix_ms));
            new.lot = lot;
            new.count = ShelfCount { taken, ..count };
            new.count.is_clock_in_doubt |= self.store.core.replica.is_time_unconfirmed();
        }

        Ok(new)
    }

    /// Returns the worksheet that this form starts, if the caller may start it.
    pub(super) fn new_sheet(&self, kind: WorksheetKind, name: &str) -> Answer<Worksheet> {
        self.require_for(&kind)?;
        self.refuse_card_data(name)?;
        let by = self.caller.employee.id.clone();
        Ok(Worksheet::new(
            self.caller.form.clone(),
            kind,
            name,
            by,
            self.now,
        ))
    }

    pub(super) async fn start(
        &self,
        mut sheet: Worksheet,
        lines: Vec<StockTaskLine>,
    ) -> TaskResult {
        use StockTransferAction::{Fulfill, Receive};

        let id = sheet.id.clone();
        let kind = sheet.kind.clone();
        let mut facts = Vec::new();
        if let WorksheetKind::Transfer(Fulfill { number } | Receive { number }) = &kind {
            let transfer = self
                .store
                .view_tentative(|store| store.stock_transfer(number))?;
            let Some(transfer) = transfer.filter(|transfer| transfer.is_open()) else {
                return Ok(StockTaskReply::Gone);
            };
            for (number, line) in transfer.lines().iter().cloned().enumerate() {
                // This store's labels lead to its own item for the same goods.
                let current = self.store.view_tentative(|store| {
                    Ok((store as &dyn catalog::Reference).current_item(&line.item))
                })?;
                let line = StockTaskLine {
                    item: current.map_or(line.item, |it| it.id),
                    lot: line.lot,
                    milli: line.quantity.milli(),
                    cost: None,
                    substitutes: None,
                };
                facts.push(line_fact(self.new_line(&id, number, line), false));
            }
        }

        // The lines precede their worksheet, which therefore appears complete or not at all.
        let lines = lines
            .into_iter()
            .enumerate()
            .map(|(number, line)| self.checked_line(&kind, &id, number, line));
        let lines: Vec<_> = lines.collect::<Answer<_>>()?;
        for batch in lines.chunks(BATCH_ROWS) {
            self.append(
                batch
                    .iter()
                    .map(|line| line_fact(line.clone(), false))
                    .collect(),
            )
            .await?;
        }

        sheet.zero = self.store.with_context(|_, context| ShelfCount {
            seen: Vec::from_iter(
                context
                    .live
                    .journal_ends()
                    .into_iter()
                    .take(COUNT_LANES_MAX),
            ),
            is_clock_in_doubt: context.live.is_date_uncertain()
                || self.store.core.replica.is_time_unconfirmed(),
            taken: Some((context.lane, self.now.unix_ms)),
            ..ShelfCount::default()
        })?;

        facts.push(sheet_fact(sheet, WorksheetState::Open));
        self.write(facts).await?;
        Ok(StockTaskReply::Started(id))
    }

    pub(super) async fn add(&self, id: &str, line: StockTaskLine, replaces: bool) -> TaskResult {
        let Some(sheet) = self.sheet(id, WorksheetState::Open)? else {
            return Ok(StockTaskReply::Gone);
        };

        let new = self.checked_line(&sheet.kind, id, 0, line)?;

        let mut facts = Vec::new();
        if replaces {
            let (mut lines, ids) = self.store.view_tentative(|store| {
                Ok((
                    store.worksheet_lines(id)?,
                    store.with_former_ids(&new.item)?,
                ))
            })?;
            lines.retain(|old| {
                !old.is_removed
                    && ids.contains(&old.item)
                    && (old.lot.is_none() || old.lot == new.lot)
            });
            facts.extend(lines.into_iter().map(|old| line_fact(old, true)));
        }

        let undo = facts.is_empty().then(|| StockTask::SetRemoved {
            sheet: sheet.id,
            line: new.id.clone(),
            is_removed: true,
        });
        facts.push(line_fact(new, false));
        self.write(facts).await?;
        Ok(StockTaskReply::Done(undo))
    }

    pub(super) async fn set_lines(
        &self,
        id: &str,
        lines: Vec<StockTaskLine>,
        replaces: bool,
    ) -> TaskResult {
        let Some(sheet) = self
            .sheet(id, WorksheetState::Open)?
            .filter(|it| it.kind.has_costs())
        else {
            return Ok(StockTaskReply::Gone);
        };

        let mut replaced = self
            .store
            .view_tentative(|store| store.worksheet_lines(id))?;
        let items = BTreeSet::from_iter(lines.iter().map(|line| line.item.clone()));
        replaced.retain(|old| replaces && !old.is_removed && items.contains(&old.item));

        let mut facts = Vec::new();
        for (number, mut line) in lines
            .into_iter()
            .enumerate()
            .filter(|(_, line)| line.milli != 0)
        {
            let earlier = replaced.iter().filter(|old| old.item == line.item);
            line.substitutes = line
                .substitutes
                .or_else(|| earlier.into_iter().find_map(|old| old.substitutes.clone()));
            facts.push(line_fact(
                self.checked_line(&sheet.kind, id, number, line)?,
                false,
            ));
        }
        facts.extend(replaced.into_iter().map(|old| line_fact(old, true)));
        self.write(facts).await?;
        Ok(StockTaskReply::Done(None))
    }

    pub(super) async fn set_removed(
        &self,
        sheet: String,
        line: String,
        is_removed: bool,
    ) -> TaskResult {
        let is_open = self.sheet(&sheet, WorksheetState::Open)?.is_some();
        let lines = self
            .store
            .view_tentative(|store| store.worksheet_lines(&sheet))?;
        let Some(found) = lines.into_iter().find(|one| is_open && one.id == line) else {
            return Ok(StockTaskReply::Gone);
        };
        self.write(vec![line_fact(found, is_removed)]).await?;
        let is_removed = !is_removed;
        Ok(StockTaskReply::Done(Some(StockTask::SetRemoved {
            sheet,
            line,
            is_removed,
        })))
    }

    pub(super) async fn set_discarded(&self, sheet: String, is_discarded: bool) -> TaskResult {
        use WorksheetState::{Discarded, Open};
        let (from, to) = if is_discarded {
            (Open, Discarded)
        } else {
            (Discarded, Open)
        };
        let Some(found) = self.sheet(&sheet, from)? else {
            return Ok(StockTaskReply::Gone);
        };
        if found.by != self.caller.employee.id {
            self.store.check_permit(&self.caller.actor, Permit::Edit)?;
        }
        self.write(vec![sheet_fact(found, to)]).await?;
        let is_discarded = !is_discarded;
        Ok(StockTaskReply::Done(Some(StockTask::SetDiscarded {
            sheet,
            is_discarded,
        })))
    }

    pub(super) async fn post(
        &self,
        id: &str,
        zeroes_uncounted: bool,
        day: Option<BusinessDay>,
    ) -> TaskResult {
        let Some(mut sheet) = self.sheet(id, WorksheetState::Open)? else {
            return Ok(StockTaskReply::Gone);
        };

        sheet.posting = Some(self.store.with_context(|_, context| WorksheetPosting {
            lane: context.lane,
            seen: context.live.journal_ends(),
        })?);

        let mut lines = self
            .store
            .view_tentative(|store| store.worksheet_lines(id))?;
        lines.retain(|line| !line.is_removed);
        lines.sort_by_key(|line| line.at.unix_ms);

        let mut closed_order = None;
        let events = match &sheet.kind {
            WorksheetKind::ShelfCount | WorksheetKind::FullCount(_) => {
                let totals = self
                    .store
                    .view_tentative(|store| store.count_totals(lines))?;
                return self.post_count(sheet, totals, zeroes_uncounted).await;
            }
            WorksheetKind::Order => {
                return self.set_order_stage(id, model::OrderStage::Placed).await;
            }
            WorksheetKind::Delivery
            | WorksheetKind::SupplierReturn
            | WorksheetKind::SupplierCredit => {
                closed_order = self.close_if_complete(&sheet, &lines)?;
                self.post_lines(&mut sheet, lines, day)?
            }
            WorksheetKind::Transfer(action) => {
                let lines = WorksheetLine::totals(lines).into_iter().map(task_line);
                self.transfer(action, &Vec::from_iter(lines))?
            }
        };

        let can_undo = sheet.moved.is_some() && !events.is_empty();
        let mut facts = Vec::from_iter(events.into_iter().map(event_fact));
        facts.push(sheet_fact(sheet, WorksheetState::Posted));
        let undo = self.write(facts).await?;

        // An undo expects the worksheet right after the movements, so the order has an entry of its own.
        if let Some(closed) = closed_order {
            self.append(vec![closed]).await?;
        }
        Ok(StockTaskReply::Done(can_undo.then_some(undo)))
    }

    /// Decides the movements of a delivery or a return to a supplier, and notes on the worksheet when they count.
    fn post_lines(
        &self,
        sheet: &mut Worksheet,
        mut lines: Vec<WorksheetLine>,
        day: Option<BusinessDay>,
    ) -> Answer<Vec<Event>> {
        self.store
            .view_tentative(|store| store.fill_in_costs(sheet, &mut lines))?;

        let mut events = Vec::new();
        if let Some(operation) = sheet.kind.supplier_operation(Some(sheet.name.clone())) {
            for line in lines {
                events.extend(self.movement(&operation, &task_line(line))?);
            }
        }

        let hour = self.store.settings()?.day_starts_at_hour;
        let day = day.unwrap_or(self.now.business_day_starting_at(hour));
        let entered = self
            .store
            .view_tentative(|store| store.worksheet_lines(&sheet.id))?;
        let earlier = sheet.earlier_moment(&entered, day, self.now, hour);
        self.decide(|clerk| {
            let moved = earlier.unwrap_or(self.now);
            sheet.moved = Some(moved);
            Ok(clerk.post_lines(&sheet.document(), moved, events))
        })
    }

    /// If an entry posted a delivery or a return to a supplier, returns the facts that reopen its worksheet for corrections.
    pub(super) fn reopen(&self, lane: LaneId, seq: Seq) -> Answer<Vec<Fact>> {
        let page = self.store.journal().read(lane, seq, 1, BATCH_BYTES);
        let page = page.map_err(LaneProblem::internal)?;
        let Some(entry) = page.first() else {
            return Ok(Vec::new());
        };

        let body = entry.body().map_err(LaneProblem::internal)?;
        if let Fact::Worksheet(row) = body.fact
            && let WorksheetRow::Sheet(sheet) = *row
            && sheet.moved.is_some()
        {
            let round = sheet.round.saturating_add(1);
            let mut facts = Vec::from_iter(self.reopen_order(&sheet)?);
            facts.push(sheet_fact(
                Worksheet { round, ..sheet },
                WorksheetState::Open,
            ));
            return Ok(facts);
        }
        Ok(Vec::new())
    }

    /// Returns a line of zero for each item or lot that a count covers, has stock, and was not counted.
    fn uncounted(
        &self,
        sheet: &Worksheet,
        counted: &[WorksheetLine],
    ) -> Answer<Vec<WorksheetLine>> {
        let mut search = UncountedSearch::new(sheet, counted);

        let mut lines = Vec::new();
        while let Some(page) = self
            .store
            .view_tentative(|store| store.next_uncounted(&mut search))?
        {
            lines.extend(page.into_iter().map(|line| WorksheetLine {
                by: self.caller.employee.id.clone(),
                at: self.now,
                ..line
            }));
        }
        Ok(lines)
    }

    /// Posts a count in batches. After a crash the worksheet is still open, and posting a line again changes
    /// nothing.
    async fn post_count(
        &self,
        sheet: Worksheet,
        mut lines: Vec<WorksheetLine>,
        zeroes_uncounted: bool,
    ) -> TaskResult {
        self.store.check_permit(&self.caller.actor, Permit::Edit)?;
        if zeroes_uncounted {
            lines.extend(self.uncounted(&sheet, &lines)?);
        }

        let mut undo = None;
        for batch in lines.chunks(BATCH_ROWS) {
            let mut facts = Vec::new();
            for line in batch.iter().cloned() {
                let before_milli = self
                    .store
                    .view_tentative(|store| store.expected_milli(&line))?;

                let event = StockEvent::StockCounted {
                    code: line.item.exact_code(),
                    item: line.item,
                    lot: line.lot,
                    count: line.count,
                    before_milli,

                    by: line.by,
                    at: self.now,
                };
                facts.extend(before_milli.map(|_| event_fact(Event::Stock(event))));
            }

            match &mut undo {
                _ if facts.is_empty() => {}
                Some(StockTask::Undo { last, .. }) => *last = self.append(facts).await?,
                _ => undo = Some(self.write(facts).await?),
            }
        }

        self.append(vec![sheet_fact(sheet, WorksheetState::Posted)])
            .await?;
        Ok(StockTaskReply::Done(undo))
    }
}
