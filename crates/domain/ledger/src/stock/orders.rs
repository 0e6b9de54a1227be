//! Purchase orders, and the deliveries and invoices that answer them.
//!
//! An order is a worksheet. What has arrived for it is never stored, but added up from the movements of its deliveries,
//! so it follows every undo and correction.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{ItemId, Reference};
use i18n::exception;
use model::{OrderStage, PurchaseOrder, PurchaseOrderLine, SupplierInvoice, WorksheetKind};
use money::UnitCost;

use super::position::Stamp;
use super::worksheets::{Worksheet, WorksheetLine, WorksheetPosting, WorksheetState};
use crate::log::apply::Rules;
use crate::{Entry, ExceptionKind, LaneId, Result, Seq, StoreView, Table};

const REVISION_KEY: &[u8] = b"revision";

/// A supplier's invoice beside the goods that it is for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InvoiceCheck {
    pub invoice: SupplierInvoice,
    /// The deliveries or returns that name the invoice.
    pub sheets: Vec<Worksheet>,
    /// The value of their lines, in minor units.
    pub goods_minor: i64,
    /// The number of their lines that have no cost.
    pub uncosted_lines: usize,
}

impl InvoiceCheck {
    /// Returns how much more the invoice asks for the goods than was entered, in minor units.
    pub fn difference_minor(&self) -> i64 {
        let billed = self
            .invoice
            .total
            .minor()
            .saturating_sub(self.invoice.charges.minor());
        billed.saturating_sub(self.goods_minor)
    }
}

impl Worksheet {
    /// Returns the stage of an order, or `None` for a discarded draft or any other worksheet.
    pub fn order_stage(&self) -> Option<OrderStage> {
        match self.state {
            _ if self.kind != WorksheetKind::Order => None,
            WorksheetState::Open => Some(OrderStage::Draft),
            WorksheetState::Posted => Some(OrderStage::Placed),
            WorksheetState::Closed => Some(OrderStage::Closed),
            WorksheetState::Discarded => None,
        }
    }

    /// Returns whether this is a posted delivery for an order.
    pub fn delivers(&self, order: &Worksheet) -> bool {
        self.state == WorksheetState::Posted && self.order.as_ref() == Some(&order.id)
    }

    fn current_posting(&self) -> Option<&WorksheetPosting> {
        self.posting
            .as_ref()
            .filter(|_| self.state == WorksheetState::Posted)
    }

    /// Returns whether the lane that posted this worksheet knew that `other` had been posted.
    fn was_posted_after(&self, other: &Worksheet) -> bool {
        let Some((own, other)) = self.posting.as_ref().zip(other.posting.as_ref()) else {
            return true;
        };
        let ends = [own, other].map(|it| {
            it.seen
                .iter()
                .find(|(lane, _)| *lane == other.lane)
                .map(|it| it.1)
        });
        own.lane == other.lane || ends[0] > ends[1]
    }
}

impl WorksheetPosting {
    fn has_seen(&self, stamp: Stamp) -> bool {
        let holds = |(lane, end): &(LaneId, Seq)| lane.tag() == stamp.lane && stamp.seq < *end;
        self.lane.tag() == stamp.lane || self.seen.iter().any(holds)
    }
}

impl StoreView<'_> {
    /// Returns the lines of a posted worksheet that were entered or removed without the posting lane's knowledge.
    pub fn unseen_lines(&self, sheet: &Worksheet) -> Result<Vec<WorksheetLine>> {
        let Some(posting) = sheet.current_posting() else {
            return Ok(Vec::new());
        };

        let rows = self
            .stamped_worksheet_rows(&format!("line/{}/", sheet.id))?
            .into_iter();
        let unseen = rows.filter(|(stamp, _)| !posting.has_seen(*stamp));
        Ok(unseen.map(|(_, line)| line).collect())
    }

    /// Returns a number that changes whenever an order may have.
    pub fn orders_revision(&self) -> Result<u64> {
        self.row_or_default(Table::Worksheet, REVISION_KEY)
    }

    /// Returns an order with its items' details, or `None` if there is no such order.
    pub fn purchase_order(&self, id: &str) -> Result<Option<PurchaseOrder>> {
        let sheets = self.worksheets()?;
        match sheets.iter().find(|it| it.id == id) {
            Some(sheet) => self.described_order(sheet, &sheets),
            None => Ok(None),
        }
    }

    /// Like [`StoreView::order_quantities`], with the items' details and in order of their names.
    pub fn described_order(
        &self,
        sheet: &Worksheet,
        sheets: &[Worksheet],
    ) -> Result<Option<PurchaseOrder>> {
        let Some(mut order) = self.order_quantities(sheet, sheets)? else {
            return Ok(None);
        };

        for line in &mut order.lines {
            if let Some(item) = self.item(&line.item) {
                line.describe(&item, &order.supplier);
            }
        }
        order
            .lines
            .sort_by_cached_key(|line| (line.ordered_milli == 0, line.description.to_lowercase()));
        self.check_read_errors()?;
        Ok(Some(order))
    }

    /// Returns what was ordered on a worksheet, and what has arrived. `sheets` are all of the store's worksheets.
    pub fn order_quantities(
        &self,
        sheet: &Worksheet,
        sheets: &[Worksheet],
    ) -> Result<Option<PurchaseOrder>> {
        let Some(stage) = sheet.order_stage() else {
            return Ok(None);
        };

        let mut lines = BTreeMap::new();
        let mut update = |item: &ItemId, change: &dyn Fn(&mut PurchaseOrderLine)| {
            let id = self.current_id(item);
            change(
                lines
                    .entry(id.clone())
                    .or_insert_with(|| PurchaseOrderLine::new(id)),
            );
        };

        for ordered in WorksheetLine::totals(self.worksheet_lines(&sheet.id)?) {
            update(&ordered.item, &|line| {
                line.ordered_milli = line.ordered_milli.saturating_add(ordered.count.milli);
                line.cost = line.cost.or(ordered.cost);
            });
        }

        for delivery in sheets.iter().filter(|it| it.delivers(sheet)) {
            let mut arrived = BTreeMap::<ItemId, i64>::new();

            for moved in self
                .delivered_lines(&delivery.id)?
                .iter()
                .filter(|it| it.milli != 0)
            {
                update(&moved.item, &|line| {
                    line.received_milli = line.received_milli.saturating_add(moved.milli)
                });
                crate::accumulate(arrived.entry(moved.item.clone()).or_default(), moved.milli);
            }

            // A correction may have left less than was entered.
            for entered in self
                .worksheet_lines(&delivery.id)?
                .iter()
                .filter(|it| !it.is_removed)
            {
                if let Some(ordered) = &entered.substitutes
                    && let Some(left) = arrived.get_mut(&entered.item)
                {
                    let milli = entered.count.milli.min(*left);
                    *left -= milli;
                    update(ordered, &|line| {
                        crate::accumulate(&mut line.substituted_milli, milli)
                    });
                }
            }
        }

        Ok(Some(PurchaseOrder {
            id: sheet.id.clone(),
            number: sheet.name.clone(),
            supplier: sheet.supplier.clone(),
            at_ms: sheet.at.unix_ms,
            stage,
            lines: lines.into_values().collect(),
        }))
    }

    /// Returns the outstanding quantity of each item on the placed orders, in thousandths.
    pub fn on_order_milli(&self) -> Result<BTreeMap<ItemId, i64>> {
        let sheets = self.worksheets()?;
        let mut all = BTreeMap::<ItemId, i64>::new();
        for sheet in sheets
            .iter()
            .filter(|it| it.order_stage() == Some(OrderStage::Placed))
        {
            for line in self
                .order_quantities(sheet, &sheets)?
                .into_iter()
                .flat_map(|it| it.lines)
            {
                let outstanding = line.outstanding_milli();
                crate::accumulate(all.entry(line.item).or_default(), outstanding);
            }
        }
        Ok(all)
    }

    /// Gives each line without a cost the one that posting the worksheet would use: that on its order, or else the item's
    /// last cost. A return from stock gets none, because it leaves at the average.
    pub fn fill_in_costs(&self, sheet: &Worksheet, lines: &mut [WorksheetLine]) -> Result<()> {
        if !sheet.kind.has_costs() || sheet.kind == WorksheetKind::SupplierReturn {
            return Ok(());
        }

        let mut ordered = BTreeMap::<ItemId, UnitCost>::new();
        if let Some(order) = &sheet.order {
            let lines = WorksheetLine::totals(self.worksheet_lines(order)?).into_iter();
            ordered.extend(lines.filter_map(|it| Some((self.current_id(&it.item), it.cost?))));
        }

        for line in lines.iter_mut().filter(|line| line.cost.is_none()) {
            line.cost = match ordered.get(&self.current_id(&line.item)) {
                Some(cost) => Some(*cost),
                None => self
                    .stock_level(&line.item)?
                    .and_then(|level| level.stock.cost),
            };
        }
        Ok(())
    }

    /// Compares the invoice that a delivery or a return names with all of the supplier's worksheets that name it.
    pub fn check_invoice(
        &self,
        sheet: &Worksheet,
        sheets: &[Worksheet],
    ) -> Result<Option<InvoiceCheck>> {
        let invoices = self.invoices()?;
        self.check_among(sheet, sheets, &invoices)
    }

    /// Checks the invoices of the latest deliveries and returns, up to `limit` of them.
    pub fn latest_invoice_checks(&self, limit: usize) -> Result<Vec<InvoiceCheck>> {
        let invoices = self.invoices()?;
        let mut sheets = self.worksheets()?;
        sheets.retain(|it| invoices.contains_key(&it.id));
        sheets.sort_by_key(|it| std::cmp::Reverse(it.at.unix_ms));

        let mut checks = Vec::<InvoiceCheck>::new();
        for sheet in sheets.iter().take(limit) {
            if checks.iter().all(|check| !check.sheets.contains(sheet)) {
                checks.extend(self.check_among(sheet, &sheets, &invoices)?);
            }
        }
        Ok(checks)
    }

    /// Returns each worksheet's invoice, with the stamp of its latest version.
    fn invoices(&self) -> Result<BTreeMap<String, (Stamp, SupplierInvoice)>> {
        let rows = self.stamped_worksheet_rows::<(String, Option<SupplierInvoice>)>("invoice/")?;
        let named = rows
            .into_iter()
            .filter_map(|(stamp, (sheet, invoice))| Some((sheet, (stamp, invoice?))));
        Ok(named.collect())
    }

    fn check_among(
        &self,
        sheet: &Worksheet,
        sheets: &[Worksheet],
        invoices: &BTreeMap<String, (Stamp, SupplierInvoice)>,
    ) -> Result<Option<InvoiceCheck>> {
        let Some((mut latest, invoice)) = invoices.get(&sheet.id).cloned() else {
            return Ok(None);
        };
        let mut check = InvoiceCheck {
            invoice,
            sheets: Vec::new(),
            goods_minor: 0,
            uncosted_lines: 0,
        };

        let is_delivery = |it: &Worksheet| it.kind == WorksheetKind::Delivery;
        for other in sheets
            .iter()
            .filter(|it| it.state == WorksheetState::Posted)
        {
            let is_alike =
                is_delivery(other) == is_delivery(sheet) && other.supplier == sheet.supplier;
            let Some((stamp, invoice)) = invoices.get(&other.id) else {
                continue;
            };
            if !is_alike || !invoice.number.eq_ignore_ascii_case(&check.invoice.number) {
                continue;
            }

            if *stamp > latest {
                (latest, check.invoice) = (*stamp, invoice.clone());
            }
            for line in self
                .delivered_lines(&other.id)?
                .iter()
                .filter(|it| it.milli != 0)
            {
                match line.cost {
                    Some(cost) => crate::accumulate(
                        &mut check.goods_minor,
                        cost.value_minor(line.milli.saturating_abs()),
                    ),
                    None => check.uncosted_lines += 1,
                }
            }
            check.sheets.push(other.clone());
        }
        Ok(Some(check))
    }

    fn delivered_items(&self, sheet: &Worksheet) -> Result<BTreeSet<ItemId>> {
        let lines = self.delivered_lines(&sheet.id)?.into_iter();
        Ok(lines.filter(|it| it.milli != 0).map(|it| it.item).collect())
    }
}

impl Rules<'_> {
    pub(super) fn bump_orders_revision(&mut self) -> Result<()> {
        let revision = self.view().orders_revision()?;
        self.put_row(Table::Worksheet, REVISION_KEY, &revision.wrapping_add(1))
    }

    /// Raises an exception if another lane has posted the same round of a worksheet, perhaps with other lines, or has
    /// entered lines that the posting lane had not seen. `new` is not stored yet.
    pub(super) fn report_concurrent_posting(
        &mut self,
        entry: &Entry,
        new: &Worksheet,
    ) -> Result<()> {
        let known = self
            .view()
            .worksheet(&new.id)?
            .filter(|it| it.round == new.round);
        let postings = new
            .current_posting()
            .zip(known.as_ref().and_then(Worksheet::current_posting));
        // Posting a count again changes nothing, and a repeated transfer has its own exception.
        let is_repeated =
            new.moved.is_some() && postings.is_some_and(|(one, other)| one.lane != other.lane);

        if is_repeated || !self.view().unseen_lines(new)?.is_empty() {
            self.report_concurrent_work(entry, new)?;
        }
        Ok(())
    }

    /// Raises an exception if a line arrives for a worksheet that was posted without it.
    pub(super) fn report_late_line(
        &mut self,
        entry: &Entry,
        stamp: Stamp,
        line: &WorksheetLine,
    ) -> Result<()> {
        if let Some(sheet) = self.view().worksheet(&line.sheet)?
            && sheet
                .current_posting()
                .is_some_and(|it| !it.has_seen(stamp))
        {
            self.report_concurrent_work(entry, &sheet)?;
        }
        Ok(())
    }

    /// Raises at most one exception for each round of a worksheet.
    fn report_concurrent_work(&mut self, entry: &Entry, sheet: &Worksheet) -> Result<()> {
        let key = format!("reported/{}", sheet.document());
        if self.view().row_or_default(Table::Worksheet, &key)? {
            return Ok(());
        }
        self.put_row(Table::Worksheet, key, &true)?;

        let day = sheet.moved.unwrap_or(sheet.at).business_day();
        let message = exception::WorksheetTwice { day }.note();
        self.raise_conflict(
            ExceptionKind::StockConflict,
            sheet.document(),
            entry.id(),
            message,
        )
    }

    /// Raises an exception for each delivery that may be the same as one that has just been posted: the two lanes did not
    /// know of each other's, and both have some item for one order or on one day.
    pub(super) fn report_repeated_delivery(
        &mut self,
        entry: &Entry,
        new: &Worksheet,
    ) -> Result<()> {
        let day = |sheet: &Worksheet| sheet.moved.map(|at| at.business_day());
        let mut others = self.view().worksheets()?;
        others.retain(|other| {
            let is_posted =
                other.kind == WorksheetKind::Delivery && other.state == WorksheetState::Posted;
            let is_concurrent = !new.was_posted_after(other) && !other.was_posted_after(new);
            let is_alike =
                (new.order.is_some() && other.order == new.order) || day(other) == day(new);
            is_posted && is_concurrent && is_alike && other.id != new.id
        });

        for other in others {
            let store = self.view();
            let items = store.delivered_items(new)?;
            let Some(item) = store
                .delivered_items(&other)?
                .into_iter()
                .find(|it| items.contains(it))
            else {
                continue;
            };

            let name = store
                .item(&item)
                .map_or_else(|| item.to_string(), |it| it.description);
            let day = new.moved.unwrap_or(new.at).business_day();
            let message = exception::DeliveredTwice { day, name }.note();
            let subject = if other.id < new.id {
                (&other.id, &new.id)
            } else {
                (&new.id, &other.id)
            };
            self.raise_conflict(ExceptionKind::DeliveredTwice, subject, entry.id(), message)?;
        }
        Ok(())
    }
}
