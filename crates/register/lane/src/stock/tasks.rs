//! Stock work from the back office. It is journaled in the name of the browser's employee, and needs neither
//! the register nor a quorum.

mod orders;
mod worksheets;

use admin::{Access, Permit};
use api::{LaneProblem, StockTaskReply};
use catalog::{Permission, RecordId, Role};
use ledger::{AuditAction, EntryBody, Fact, LaneId, Seq};
use model::{
    EnteredStockLine, Event, LocalTime, Refusal, StockCorrection, StockEvent, StockOperation,
    StockStamp, StockTask, StockTaskLine, WorksheetKind, format_milli,
};
use sale::{Context, OfficeClerk};

use super::Stock;
use crate::access::forms::{OfficeCaller, forbidden};
use crate::register::handle::event_fact;
use crate::shared::Answer;
use crate::store::Store;

/// The maximum number of rows that are read or written at once, so that a scan never waits long.
const BATCH_ROWS: usize = 200;
const BATCH_BYTES: usize = 1024 * 1024;

struct StockDesk<'a> {
    stock: &'a Stock,
    store: &'a Store,

    caller: &'a OfficeCaller,
    now: LocalTime,
}

type TaskResult = Answer<StockTaskReply>;

pub(super) async fn perform(
    stock: &Stock,
    mut caller: OfficeCaller,
    task: StockTask,
) -> TaskResult {
    let mut repeated = StockTaskReply::Done(None);
    match &task {
        // Movements are undone once, whoever asks.
        StockTask::Undo { lane, first, .. } => caller.form = format!("undo/{lane}/{first}"),
        StockTask::Start { .. }
        | StockTask::Fill { .. }
        | StockTask::Order { .. }
        | StockTask::Receive { .. } => repeated = StockTaskReply::Started(caller.form.clone()),
        _ => {}
    }
    // One form can print several files.
    let is_repeatable = matches!(task, StockTask::RegisterLabels(_));
    let caller = &caller;
    let run = async {
        let now = stock.store.with_context(|_, context| context.now)?;
        StockDesk {
            stock,
            store: &stock.store,

            caller,
            now,
        }
        .run(task)
        .await
    };
    if is_repeatable {
        return run.await;
    }
    Ok(stock.access.once(caller, run).await?.unwrap_or(repeated))
}

fn entered(line: &StockTaskLine) -> EnteredStockLine {
    EnteredStockLine {
        code: line.item.exact_code(),
        quantity: format_milli(line.milli),
        lot: line.lot.clone(),
    }
}

impl StockDesk<'_> {
    async fn run(&self, task: StockTask) -> TaskResult {
        let author = &self.caller.actor.name;
        let done = |()| StockTaskReply::Done(None);

        match task {
            StockTask::Move(operation, line) => {
                let events = self.movement(&operation, &line)?;
                let undo = self
                    .write(events.into_iter().map(event_fact).collect())
                    .await?;
                Ok(StockTaskReply::Done(Some(undo)))
            }
            StockTask::Start { kind, name } => {
                self.start(self.new_sheet(kind, &name)?, Vec::new()).await
            }
            StockTask::Fill { kind, name, lines } => {
                self.start(self.new_sheet(kind, &name)?, lines).await
            }
            StockTask::Order { supplier, lines } => self.start_order(&supplier, lines).await,
            StockTask::SetOrderStage { sheet, stage } => self.set_order_stage(&sheet, stage).await,
            StockTask::EmailOrder(sheet) => self.email_order(&sheet).await,
            StockTask::Receive { order } => self.start_delivery(&order).await,
            StockTask::SetInvoice { sheet, invoice } => self.record_invoice(sheet, invoice).await,
            StockTask::Set { sheet, lines } => self.set_lines(&sheet, lines, true).await,
            StockTask::Extend { sheet, lines } => self.set_lines(&sheet, lines, false).await,
            StockTask::Add {
                sheet,
                line,
                replaces,
            } => self.add(&sheet, line, replaces).await,
            StockTask::SetRemoved {
                sheet,
                line,
                is_removed,
            } => self.set_removed(sheet, line, is_removed).await,
            StockTask::SetDiscarded {
                sheet,
                is_discarded,
            } => self.set_discarded(sheet, is_discarded).await,
            StockTask::Post {
                sheet,
                zeroes_uncounted,
                day,
            } => self.post(&sheet, zeroes_uncounted, day).await,
            StockTask::RegisterLabels(labels) => {
                self.stock.register_labels(&labels).await.map(done)
            }
            StockTask::MarkLabels(labels) => {
                self.require(Permission::CountStock)?;
                self.stock.mark_labels(author, &labels).await.map(done)
            }
            StockTask::HangLabel(code) => {
                self.require(Permission::CountStock)?;
                self.stock.hang_label(author, code).await.map(done)
            }
            StockTask::Correct(lines) => self.correct(&lines).await,
            StockTask::Undo { lane, first, last } => self.undo(lane, first, last).await,
        }
    }

    fn require(&self, permission: Permission) -> Answer<()> {
        self.store
            .check_permit(&self.caller.actor, Permit::Selling(permission))
    }

    /// Checks that the caller may work on such a worksheet.
    fn require_for(&self, kind: &WorksheetKind) -> Answer<()> {
        if *kind == WorksheetKind::Order {
            return self
                .store
                .check_permit(&self.caller.actor, Access::ORDERING.0);
        }
        self.require(kind.permission())
    }

    fn refuse_card_data(&self, text: &str) -> Answer<()> {
        if catalog::contains_card_data(text) {
            return self.store.refuse(Refusal::CardData);
        }
        Ok(())
    }

    fn decide(
        &self,
        decide: impl FnOnce(&OfficeClerk<'_>) -> Result<Vec<Event>, Refusal>,
    ) -> Answer<Vec<Event>> {
        self.store.try_with_context(|context| {
            // All events of a task have the same time, by which an undo recognizes them.
            let context = Context {
                now: self.now,
                ..*context
            };
            decide(&OfficeClerk::new(&self.caller.employee, &context))
        })
    }

    fn movement(&self, operation: &StockOperation, line: &StockTaskLine) -> Answer<Vec<Event>> {
        self.require(operation.permission())?;
        if let StockOperation::Adjust { reason: text }
        | StockOperation::Receive {
            reference: Some(text),
        }
        | StockOperation::ReturnToSupplier {
            reference: Some(text),
        }
        | StockOperation::SupplierCredit {
            reference: Some(text),
        } = operation
        {
            self.refuse_card_data(text)?;
        }
        let cost = line.cost.map(|cost| cost.to_string());
        self.decide(|clerk| clerk.move_stock(operation, &entered(line), cost.as_deref()))
    }

    async fn append(&self, facts: Vec<Fact>) -> Answer<Seq> {
        let written = self.store.register.append_facts(facts);
        written.await.map_err(|error| self.store.try_later(error))
    }

    /// Journals the form's marker and the facts atomically. Returns the task that undoes their movements.
    async fn write(&self, mut facts: Vec<Fact>) -> Answer<StockTask> {
        let count = facts.len() as Seq;
        facts.insert(0, self.caller.form_fact());
        let lane = self.store.identity().lane;
        let last = self.append(facts).await?;
        Ok(StockTask::Undo {
            lane,
            first: last - count,
            last,
        })
    }

    /// Returns the stock events of the task whose marker is the entry `first`, with their positions and timestamps. Only a
    /// manager gets those of another employee.
    fn task_events(
        &self,
        lane: LaneId,
        first: Seq,
        last: Seq,
    ) -> Answer<Vec<(StockStamp, StockEvent)>> {
        let mut events = Vec::<(StockStamp, StockEvent)>::new();
        let mut next = first;

        while next <= last {
            let page = self
                .store
                .journal()
                .read(lane, next, BATCH_ROWS, BATCH_BYTES);
            let page = page.map_err(LaneProblem::internal)?;
            let Some(end) = page.last() else {
                return Ok(Vec::new());
            };
            next = end.seq + 1;

            for entry in page.iter().filter(|entry| entry.seq <= last) {
                let EntryBody { seq, hlc, fact, .. } =
                    entry.body().map_err(LaneProblem::internal)?;
                match fact {
                    Fact::Audit {
                        by,
                        action: AuditAction::SubmittedForm(_),
                    } if seq == first => {
                        let is_own = by == self.caller.employee.id.0;
                        let permit = if is_own { Permit::Stock } else { Permit::Edit };
                        self.store.check_permit(&self.caller.actor, permit)?;
                    }
                    Fact::Register {
                        event: Event::Stock(event),
                        ..
                    } if seq > first => {
                        let is_own = events
                            .first()
                            .is_none_or(|(.., one)| one.at() == event.at());
                        let stamp = StockStamp::from((hlc.wall_ms, hlc.counter, lane.tag(), seq));
                        events.extend(is_own.then_some((stamp, event)));
                    }
                    Fact::Audit {
                        action: AuditAction::SubmittedForm(_),
                        ..
                    } => return Ok(events),
                    _ if events.is_empty() => return Ok(events),
                    _ => {}
                }
            }
        }

        Ok(events)
    }

    async fn correct(&self, lines: &[StockCorrection]) -> TaskResult {
        self.store.check_permit(&self.caller.actor, Permit::Edit)?;

        let mut facts = Vec::new();
        for line in lines {
            let Some(known) = self
                .store
                .view_tentative(|store| store.stock_movement(&line.document))?
            else {
                return Ok(StockTaskReply::Gone);
            };
            self.require(known.operation.permission())?;
            // An adjustment that was undone has lost its direction.
            if known.milli == 0
                && line.milli != 0
                && matches!(known.operation, StockOperation::Adjust { .. })
            {
                return Ok(StockTaskReply::Gone);
            }
            if !self
                .store
                .view_tentative(|store| store.can_revalue_from(&known.item, known.stamp))?
            {
                return Ok(StockTaskReply::TooOld);
            }
            facts.extend(
                self.decide(|clerk| clerk.correct_stock(&known, line))?
                    .into_iter()
                    .map(event_fact),
            );
        }

        self.write(facts).await?;
        Ok(StockTaskReply::Done(None))
    }

    /// Returns the events that undo the one with this stamp, or `None` if a later count has replaced it.
    fn undo_event(
        &self,
        lane: LaneId,
        stamp: StockStamp,
        mut event: StockEvent,
    ) -> Answer<Option<Vec<Event>>> {
        if let Some((_, original)) = event.movement(stamp) {
            self.require(original.operation.permission())?;
            let latest = self
                .store
                .view_tentative(|store| store.stock_movement(&original.document))?;
            let known = latest.unwrap_or(original);
            return self
                .decide(|clerk| clerk.correct_stock(&known, &known.undone()))
                .map(Some);
        }

        let StockEvent::StockCounted {
            item,
            lot,
            count,
            before_milli,
            at,
            ..
        } = &mut event
        else {
            return Err(forbidden(Role::Manager));
        };
        self.require(Permission::CountStock)?;

        let unix_ms = count.taken.map_or(stamp.ms, |(_, ms)| ms);
        let counted = LocalTime { unix_ms, ..*at };
        let (latest, latest_rank_ms) = self.store.view_tentative(|store| {
            Ok((
                store.latest_count(item, lot.as_deref())?,
                store.count_rank_ms(item, lot.as_deref())?,
            ))
        })?;
        if latest_rank_ms > unix_ms.max(count.replaces_ms.saturating_add(1)) {
            return Ok(None);
        }

        // Late sales may have corrected the variance since.
        if let Some(variance) = latest.and_then(|it| it.variance_milli) {
            *before_milli = Some(count.milli.saturating_sub(variance));
        }
        self.decide(|clerk| {
            Ok(Vec::from_iter(clerk.undo_count(
                (lane, stamp.seq),
                counted,
                event,
            )))
        })
        .map(Some)
    }

    async fn undo(&self, lane: LaneId, first: Seq, last: Seq) -> TaskResult {
        let events = self.task_events(lane, first, last)?;
        let mut undone = Vec::new();
        if events.is_empty() {
            // An error leaves the undo available for when the entries have arrived.
            return Err(self
                .store
                .try_later("this lane does not hold the movements"));
        }

        let count = events.len();
        for (stamp, event) in events {
            // A correction is taken back by correcting again, which needs a manager.
            if let StockEvent::StockCorrected { .. } = event {
                return Err(forbidden(Role::Manager));
            }
            undone.extend(self.undo_event(lane, stamp, event)?);
        }
        if undone.is_empty() {
            return Ok(StockTaskReply::Recounted);
        }

        // The browser supplies the range, so a worksheet counts only if it directly follows these movements.
        let is_whole = undone.len() == count && last - first == count as Seq + 1;
        let reopened = if is_whole {
            self.reopen(lane, last)?
        } else {
            Vec::new()
        };

        let mut facts = Vec::from_iter(undone.into_iter().flatten().map(event_fact));
        facts.extend(reopened);
        self.write(facts).await?;
        Ok(StockTaskReply::Done(None))
    }
}
