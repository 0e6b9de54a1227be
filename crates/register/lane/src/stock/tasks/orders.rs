//! Places, sends and closes purchase orders, and records their invoices.

use admin::Permit;
use api::{LaneProblem, StockTaskReply};
use ledger::{Fact, Worksheet, WorksheetLine, WorksheetRow, WorksheetState};
use model::{
    OrderStage, PurchaseOrder, Refusal, StockTask, StockTaskLine, SupplierInvoice, WorksheetKind,
};
use peripherals::{Email, EmailAttachment};

use super::worksheets::{line_fact, sheet_fact};
use super::{StockDesk, TaskResult};
use crate::shared::Answer;

impl StockDesk<'_> {
    /// Returns an order's worksheet, if the caller may change orders.
    fn order_sheet(&self, id: &str) -> Answer<Option<Worksheet>> {
        self.require_for(&WorksheetKind::Order)?;
        let sheet = self.store.view_tentative(|store| store.worksheet(id))?;
        Ok(sheet.filter(|it| it.order_stage().is_some()))
    }

    /// Refuses an item that has no stock of its own.
    pub(super) fn check_orderable(&self, line: &StockTaskLine) -> Answer<()> {
        let item = self
            .store
            .view_tentative(|store| Ok(catalog::Reference::item(store, &line.item)))?;
        match item {
            Some(item) if item.selling.is_kit() => self.store.refuse(Refusal::KitStock {
                description: item.description,
            }),
            Some(item) if item.selling.fee => self.store.refuse(Refusal::FeeStock {
                description: item.description,
            }),
            Some(_) if (1..=money::MILLI_MAX).contains(&line.milli) => Ok(()),
            Some(_) => {
                let error = money::QuantityError::OutOfRange(model::format_milli(line.milli));
                self.store.refuse(Refusal::bad_quantity(error))
            }
            None => self.store.refuse(Refusal::UnknownCode {
                scanned: line.item.to_string(),
            }),
        }
    }

    pub(super) async fn start_order(
        &self,
        supplier: &str,
        lines: Vec<StockTaskLine>,
    ) -> TaskResult {
        self.refuse_card_data(supplier)?;

        // Each lane has its own series, and a discarded draft keeps its number.
        let series = self.store.with_context(|_, context| {
            format!("PO-{}-{}-", context.store.mark(), context.lane_number)
        })?;
        let sheets = self.store.view_tentative(|store| store.worksheets())?;
        let earlier = sheets
            .iter()
            .filter(|it| it.kind == WorksheetKind::Order && it.name.starts_with(&series));
        let number = format!("{series}{}", earlier.count() + 1);

        let mut sheet = self.new_sheet(WorksheetKind::Order, &number)?;
        sheet.supplier = model::truncate_text(supplier.trim());
        self.start(sheet, lines).await
    }

    /// Starts a delivery for an order, unless one is being entered already.
    pub(super) async fn start_delivery(&self, order: &str) -> TaskResult {
        self.require_for(&WorksheetKind::Delivery)?;
        let sheets = self.store.view_tentative(|store| store.worksheets())?;
        let Some(placed) = sheets
            .iter()
            .find(|it| it.id == order && it.order_stage() == Some(OrderStage::Placed))
        else {
            return Ok(StockTaskReply::Gone);
        };
        let is_open = |it: &&Worksheet| {
            it.state == WorksheetState::Open && it.order.as_deref() == Some(order)
        };
        if let Some(open) = sheets.iter().find(is_open) {
            return Ok(StockTaskReply::Started(open.id.clone()));
        }

        let mut sheet = self.new_sheet(WorksheetKind::Delivery, &placed.name)?;
        sheet.supplier.clone_from(&placed.supplier);
        sheet.order = Some(placed.id.clone());
        self.start(sheet, Vec::new()).await
    }

    pub(super) async fn set_order_stage(&self, id: &str, stage: OrderStage) -> TaskResult {
        let Some(mut sheet) = self.order_sheet(id)? else {
            return Ok(StockTaskReply::Gone);
        };
        let before = sheet.order_stage();

        // The order keeps the costs of the day on which it was placed.
        let mut facts = Vec::new();
        if before == Some(OrderStage::Draft) && stage == OrderStage::Placed {
            let mut lines = self
                .store
                .view_tentative(|store| store.worksheet_lines(id))?;
            lines.retain(|line| !line.is_removed);
            if !(1..=PurchaseOrder::LINES_MAX).contains(&WorksheetLine::totals(lines.clone()).len())
            {
                let max = PurchaseOrder::LINES_MAX;
                return Err(LaneProblem::invalid(
                    i18n::admin::OrderLines { max }.localize(self.store.locale()),
                ));
            }

            lines.retain(|line| line.cost.is_none());
            self.store
                .view_tentative(|store| store.fill_in_costs(&sheet, &mut lines))?;
            facts.extend(lines.into_iter().map(|line| line_fact(line, false)));
            sheet.at = self.now;
            sheet.sent = None;
        }

        let state = match stage {
            OrderStage::Draft => WorksheetState::Open,
            OrderStage::Placed => WorksheetState::Posted,
            OrderStage::Closed => WorksheetState::Closed,
        };
        facts.push(sheet_fact(sheet, state));
        self.write(facts).await?;

        let sheet = id.to_owned();
        Ok(StockTaskReply::Done(
            before.map(|stage| StockTask::SetOrderStage { sheet, stage }),
        ))
    }

    /// Returns the fact that closes a delivery's order, if `lines` are all that it was still waiting for.
    pub(super) fn close_if_complete(
        &self,
        delivery: &Worksheet,
        lines: &[WorksheetLine],
    ) -> Answer<Option<Fact>> {
        let Some(id) = &delivery.order else {
            return Ok(None);
        };
        let (sheet, order) = self
            .store
            .view_tentative(|store| Ok((store.worksheet(id)?, store.purchase_order(id)?)))?;
        let Some((sheet, order)) = sheet.zip(order.filter(|it| it.stage == OrderStage::Placed))
        else {
            return Ok(None);
        };

        let is_supplied = |ordered: &model::PurchaseOrderLine| {
            let own = lines.iter().filter(|it| {
                it.item == ordered.item || it.substitutes.as_ref() == Some(&ordered.item)
            });
            own.fold(0_i64, |sum, it| sum.saturating_add(it.count.milli))
                >= ordered.outstanding_milli()
        };
        Ok(order
            .lines
            .iter()
            .all(is_supplied)
            .then(|| sheet_fact(sheet, WorksheetState::Closed)))
    }

    /// Returns the fact that reopens the order of a delivery that is being undone, if that delivery has completed it.
    pub(super) fn reopen_order(&self, delivery: &Worksheet) -> Answer<Option<Fact>> {
        let Some(id) = &delivery.order else {
            return Ok(None);
        };
        let (sheet, order) = self
            .store
            .view_tentative(|store| Ok((store.worksheet(id)?, store.purchase_order(id)?)))?;
        let was_completed =
            order.is_some_and(|it| it.stage == OrderStage::Closed && it.is_complete());
        Ok(sheet
            .filter(|_| was_completed)
            .map(|sheet| sheet_fact(sheet, WorksheetState::Posted)))
    }

    /// Queues the email with a placed order. It is sent once the mail server can be reached.
    pub(super) async fn email_order(&self, id: &str) -> TaskResult {
        let order = self
            .store
            .view_tentative(|store| store.purchase_order(id))?;
        let Some((mut sheet, order)) = self
            .order_sheet(id)?
            .zip(order.filter(|it| it.stage == OrderStage::Placed))
        else {
            return Ok(StockTaskReply::Gone);
        };

        let settings = self.store.settings()?;
        let to = settings.supplier(&order.supplier).email;
        let queue = match &self.stock.peripherals.mail {
            Some(queue) if !settings.mail.server.is_empty() => queue,
            _ => {
                return Err(LaneProblem::conflict(
                    self.store.localize(i18n::mail::NO_SERVER),
                ));
            }
        };
        if !catalog::is_email(&to) {
            return Err(LaneProblem::invalid(
                self.store.localize(i18n::mail::NO_SUPPLIER_ADDRESS),
            ));
        }
        if queue.is_full() {
            return Err(LaneProblem::conflict(self.store.localize(i18n::mail::FULL)));
        }

        let files = [
            (
                "pdf",
                "application/pdf",
                devices::purchase_order_pdf(&order, sheet.at.business_day(), &settings),
            ),
            (
                "csv",
                "text/csv; charset=utf-8",
                devices::purchase_order_csv(&order),
            ),
        ];
        let attachments = files.map(|(extension, media_type, bytes)| EmailAttachment {
            name: format!("{}.{extension}", order.number),
            media_type: media_type.to_owned(),
            bytes,
        });
        let store = &settings.store_name;
        let email = Email {
            id: self.caller.form.clone(),
            sender_name: store.clone(),
            to,
            subject: devices::purchase_order_title(&order, &settings),
            text: i18n::mail::Order {
                number: &order.number,
                store,
            }
            .localize(settings.locale()),
            html: String::new(),
            attachments: attachments.into(),
            made_at_ms: self.now.unix_ms,
            customer: None,
        };
        queue
            .add(email)
            .map_err(|error| LaneProblem::unavailable(error.localize(self.store.locale())))?;

        sheet.sent = Some(self.now);
        self.write(vec![sheet_fact(sheet, WorksheetState::Posted)])
            .await?;
        Ok(StockTaskReply::Done(None))
    }

    pub(super) async fn record_invoice(
        &self,
        sheet: String,
        invoice: Option<SupplierInvoice>,
    ) -> TaskResult {
        self.store.check_permit(&self.caller.actor, Permit::Edit)?;
        self.refuse_card_data(invoice.as_ref().map_or("", |it| &it.number))?;
        let known = self.store.view_tentative(|store| store.worksheet(&sheet))?;
        if known.is_none_or(|it| it.moved.is_none()) {
            return Ok(StockTaskReply::Gone);
        }

        self.write(vec![Fact::Worksheet(Box::new(WorksheetRow::Invoice(
            sheet, invoice,
        )))])
        .await?;
        Ok(StockTaskReply::Done(None))
    }
}
