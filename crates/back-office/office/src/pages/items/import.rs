//! Imports a file for the purpose that its owner states.
//!
//! The browser keeps the file and sends it again to confirm the preview, so any lane can finish an import.

mod preview;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use admin::{Access, AdminCommand};
use catalog::{
    Customer, CustomerId, Department, DepartmentId, Employee, EmployeeId, FileLayout, HeaderFault,
    Import, ImportKind, ImportPlan, Item, ItemCode, ItemId, Permission, Record, RecordId,
    RecordWrite, Reference, Settings, TaxCategory, TaxId,
};
use itertools::Itertools;
use maud::html;
use model::{StockTaskLine, WorksheetKind};

use super::price;
use crate::form::{self, field};
use crate::pages::stock::{self, SiteStock};
use crate::{Cx, OfficeError, OfficeResult, PageReply, PageResult, Permit, SiteRecords, t};

const ROWS_MAX: usize = 250_000;
const CUSTOMERS_PER_PAGE: usize = 1000;
/// The choice that leaves a column unread.
const IGNORED: &str = "-";
/// The button that imports a file despite the warnings about it.
const ACKNOWLEDGED: &str = "acknowledged";

/// A purpose that the page offers.
struct Purpose {
    kind: ImportKind,
    label: &'static str,
    /// States which fields such a file can change.
    about: &'static str,
    /// The fields that a column can be assigned to by hand.
    fields: &'static str,
}

const PURPOSES: [Purpose; 9] = [
    Purpose {
        kind: ImportKind::Items,
        label: "nav-items",
        about: "import-about-items",
        fields: "item_id description option gtin price sold_by cost stock min_stock supplier supplier_code case_size department tax brand age_min ebt_eligible deposit",
    },
    Purpose {
        kind: ImportKind::Prices,
        label: "import-prices",
        about: "import-about-prices",
        fields: "item_id gtin description price cost",
    },
    Purpose {
        kind: ImportKind::SupplierPrices,
        label: "import-supplier-prices",
        about: "import-about-supplier-prices",
        fields: "item_id gtin description cost case_size discount",
    },
    Purpose {
        kind: ImportKind::Count,
        label: "stock-cause-count",
        about: "import-about-count",
        fields: "item_id gtin description stock lot",
    },
    Purpose {
        kind: ImportKind::Delivery,
        label: "stock-delivery",
        about: "import-about-delivery",
        fields: "item_id gtin description stock cost discount line_total case_size lot",
    },
    Purpose {
        kind: ImportKind::Customers,
        label: "nav-customers",
        about: "import-about-customers",
        fields: "customer_id name first_name last_name phone email points balance note",
    },
    Purpose {
        kind: ImportKind::GiftCards,
        label: "import-gift-cards",
        about: "import-about-gift-cards",
        fields: "gift_card_number balance expires",
    },
    Purpose {
        kind: ImportKind::Employees,
        label: "nav-staff",
        about: "import-about-staff",
        fields: "employee_id name first_name last_name role",
    },
    Purpose {
        kind: ImportKind::Recalls,
        label: "setting-recalls",
        about: "import-about-recalls",
        fields: "item_id recalled_lots reason",
    },
];

impl Purpose {
    fn is_offered(&self, cx: &Cx, records: &SiteRecords) -> bool {
        match self.kind {
            ImportKind::Count => stock::may(cx, records, Permission::CountStock),
            ImportKind::Delivery => stock::may(cx, records, Permission::ReceiveStock),
            ImportKind::Customers => cx.may(Access::CUSTOMERS) && cx.may(Permit::CustomerTerms),
            ImportKind::GiftCards => !cx.site.is_head_office && cx.may(Permit::Manage),
            ImportKind::Employees => cx.may(Permit::Staff),
            _ => true,
        }
    }

    fn can_start_later(&self) -> bool {
        matches!(self.kind, ImportKind::Items | ImportKind::Prices)
    }
}

/// Everything that a file's rows are compared with.
struct Known {
    is_head_office: bool,
    records: Arc<SiteRecords>,
    stock: Arc<SiteStock>,
    /// The customers that the file names.
    customers: BTreeMap<CustomerId, Customer>,
    /// For one of the single stores' items with each of the file's barcodes, those of the other stores.
    copies: BTreeMap<ItemId, BTreeSet<ItemId>>,
}

impl Known {
    /// Adds the items that only single stores have, and that a file names by their barcodes.
    fn add_items_in_stores(&mut self, cx: &Cx, mut import: Import<&[u8]>) -> OfficeResult<()> {
        let rows = std::iter::from_fn(|| import.next_row()).take(ROWS_MAX);
        let codes = rows.flatten().filter_map(|row| row.barcode_key());
        let unknown = codes.filter(|code| self.item_by_code(code).is_none());

        for (code, holders) in cx.items_in_stores(unknown.collect())? {
            let Some((first, others)) = holders.split_first() else {
                continue;
            };

            let others = others.iter().map(|it| it.id.clone());
            self.copies
                .entry(first.id.clone())
                .or_default()
                .extend(others);

            let records = Arc::make_mut(&mut self.records);
            records.codes.insert(code, first.id.clone());
            let items = holders.into_iter().map(|it| (it.id.clone(), Arc::new(it)));
            records.items.extend(items);
        }
        Ok(())
    }

    /// Repeats a price or a cost for the other stores' items with the same barcode.
    fn repeat_for_copies(&self, write: &RecordWrite) -> Vec<RecordWrite> {
        let copies = self
            .copies
            .get(&ItemId(write.key().1))
            .into_iter()
            .flatten();
        let repeat = |item: ItemId| match (write, write.as_whole()) {
            (RecordWrite::Item(_, values), _) => Some(RecordWrite::Item(item, values.clone())),
            (_, Some(&Record::Stock { milli, cost, .. })) => {
                Some(Record::Stock { item, milli, cost }.into())
            }
            _ => None,
        };

        copies.cloned().filter_map(repeat).collect()
    }
}

impl Reference for Known {
    fn store_tag(&self) -> Option<catalog::StoreTag> {
        self.records.tag
    }

    fn item(&self, id: &ItemId) -> Option<Item> {
        self.records.item(id)
    }

    fn only_store_tag(&self) -> Option<catalog::StoreTag> {
        self.records.only_store_tag
    }

    fn employees_with_number(&self, number: &str) -> Vec<Employee> {
        self.records.employees_with_number(number)
    }

    fn item_by_code(&self, code: &ItemCode) -> Option<Item> {
        self.records.item_by_code(code)
    }

    fn department(&self, id: &DepartmentId) -> Option<Department> {
        self.records.department(id)
    }

    fn departments(&self) -> Vec<Department> {
        self.records.departments()
    }

    fn department_items(&self, id: &DepartmentId) -> Vec<Item> {
        let items = self
            .records
            .items
            .values()
            .filter(|it| it.department == *id);
        items.map(|item| Item::clone(item)).collect()
    }

    fn each_item(&self, visit: &mut dyn FnMut(&Item)) {
        self.records.items.values().for_each(|item| visit(item));
    }

    fn other_stores_item(&self, number: &str) -> Option<ItemId> {
        let Some(tag) = self.only_store_tag() else {
            return self.records.other_stores_item(number);
        };

        // A page's search also finds the store's own item in this way, which would hide an adopted one from a file.
        let from = self
            .records
            .items
            .range(ItemId(ItemId::prefix_for(number))..);
        let numbered = from
            .map(|(id, _)| id)
            .take_while(|id| id.number() == number);
        let adopted = numbered.filter(|id| !tag.owns(*id)).exactly_one().ok()?;
        self.item(&number.into()).is_none().then(|| adopted.clone())
    }

    fn tax(&self, id: &TaxId) -> Option<TaxCategory> {
        self.records.tax(id)
    }

    fn employee(&self, id: &EmployeeId) -> Option<Employee> {
        self.records.employee(id)
    }

    fn customer(&self, id: &CustomerId) -> Option<Customer> {
        self.customers.get(id).cloned()
    }

    fn stores_customers(&self, number: &str) -> Vec<Customer> {
        if !self.is_head_office {
            return Vec::new();
        }

        let prefix = CustomerId::prefix_for(number);
        let from = self.customers.range(CustomerId(prefix.clone())..);
        let numbered = from.take_while(|(id, _)| id.0.starts_with(&prefix));
        numbered.map(|(_, customer)| customer.clone()).collect()
    }

    fn has_stock(&self, item: &ItemId) -> bool {
        self.stock.of(item).milli.is_some()
    }

    fn settings(&self) -> Arc<Settings> {
        self.records.settings()
    }
}

/// A file that has been read, and the changes that it would make.
struct Upload {
    purpose: &'static Purpose,
    known: Known,
    plan: ImportPlan,
    /// The writes that take effect at the chosen start.
    writes: Vec<RecordWrite>,
    fault: Option<HeaderFault>,
    locations: Vec<String>,
    is_too_large: bool,
    /// The likely mistakes, which must be confirmed.
    warnings: Vec<String>,
    /// Whether the warnings include the review's questions.
    is_questioned: bool,
}

fn open<'a>(cx: &Cx, csv: &'a [u8], kind: ImportKind) -> Import<&'a [u8]> {
    let chosen = cx.fields.iter().filter(|(_, field)| !field.is_empty());
    let map = chosen.filter_map(|(name, field)| {
        let column = name.strip_prefix(kind.name())?.strip_prefix(':')?;
        Some((column.to_owned(), field.replace(IGNORED, "")))
    });

    // A PIN is typed at a register, and never passes through a browser.
    let layout = FileLayout {
        map: map.collect(),
        location: cx.given("location"),
        skips_pins: true,
    };
    Import::with_layout(
        csv,
        Some(kind),
        cx.currency(),
        Box::new(|_| String::new()),
        &layout,
    )
    .with_language(cx.locale.language)
    .with_date(cx.site.today.date())
}

/// Returns the customers that a file has rows for, whose other fields must be kept.
fn named_customers(
    cx: &Cx,
    mut import: Import<&[u8]>,
) -> OfficeResult<BTreeMap<CustomerId, Customer>> {
    let rows = std::iter::from_fn(|| import.next_row())
        .take(ROWS_MAX)
        .flatten();
    let named = BTreeSet::from_iter(rows.map(|row| CustomerId::from(row.get("customer_id"))));

    let mut found = BTreeMap::new();
    let mut after = None;
    loop {
        let page = cx.customer_records(after.as_ref(), CUSTOMERS_PER_PAGE)?;
        let Some(last) = page.last() else {
            return Ok(found);
        };

        after = Some(last.id.clone());
        let wanted = page
            .iter()
            .filter(|it| named.contains(&it.id) || named.contains(&it.id.number().into()));
        found.extend(wanted.filter_map(|it| Some((it.id.clone(), it.customer()?))));
    }
}

impl Upload {
    fn read(cx: &Cx, purpose: &'static Purpose, file: &[u8]) -> OfficeResult<Upload> {
        let csv = workbook::to_csv(file);
        let mut known = Known {
            is_head_office: cx.site.is_head_office,
            records: cx.records()?,
            stock: cx.stock()?,
            customers: BTreeMap::new(),
            copies: BTreeMap::new(),
        };
        if purpose.kind == ImportKind::Prices && !cx.is_one_store() {
            known.add_items_in_stores(cx, open(cx, &csv, purpose.kind))?;
        }
        if purpose.kind == ImportKind::Customers {
            known.customers = named_customers(cx, open(cx, &csv, purpose.kind))?;
        }

        let taxes = known.records.taxes.values().cloned().collect();
        let mut import = open(cx, &csv, purpose.kind)
            .with_taxes(taxes)
            .with_supplier(cx.given("supplier"));
        if !cx.is_one_store() {
            import = import.for_several_stores();
        }

        let mut plan = ImportPlan::default();
        let is_too_large = !import.read_into(&mut plan, &known, ROWS_MAX);

        let mut writes = plan.writes.remove(&None).unwrap_or_default();
        let repeated = Vec::from_iter(writes.iter().flat_map(|it| known.repeat_for_copies(it)));
        writes.extend(repeated);

        // For several stores, the known cost is only their mean. An export repeats that, but a price list means it.
        let repeats_costs = matches!(
            purpose.kind,
            ImportKind::Prices | ImportKind::SupplierPrices
        ) && !cx.is_one_store();
        writes.retain(|write| match write.as_whole() {
            // A count goes through its worksheet.
            Some(Record::Stock { .. }) if purpose.kind == ImportKind::Count => false,
            Some(Record::Stock {
                item,
                milli: None,
                cost,
            }) if !repeats_costs => known.stock.of(item).cost != *cost,
            _ => true,
        });

        let mut warnings = std::mem::take(&mut plan.report.warnings);
        if purpose.can_start_later() && import.resembles_invoice() {
            warnings.push(t!(cx, "import-invoice"));
        }
        for line in plan
            .stock
            .iter()
            .filter(|_| purpose.kind == ImportKind::Delivery)
        {
            let item = &known.records.items[&line.item];
            let operation = model::StockOperation::Receive { reference: None };
            let questions = admin::review_stock(
                item,
                &operation,
                line.milli,
                line.cost,
                known.stock.of(&item.id).known(),
            );
            warnings.extend(questions.iter().map(|it| it.localize(cx.locale)));
        }

        let fault = import.header_fault().cloned();
        let locations = import.locations().to_vec();
        let mut upload = Upload {
            purpose,
            known,
            plan,
            writes,
            fault,
            locations,
            is_too_large,
            warnings,
            is_questioned: false,
        };
        upload.check_balances(cx)?;
        Ok(upload)
    }

    /// Has the lane say which of the balances are new. Only a store can take them over.
    fn check_balances(&mut self, cx: &Cx) -> OfficeResult<()> {
        if self.plan.balances.is_empty() {
            return Ok(());
        }
        if cx.site.is_head_office {
            self.plan.balances.clear();
            self.warnings.push(t!(cx, "import-balances-in-store"));
            return Ok(());
        }

        let request = api::request::OpenBalances {
            balances: self.plan.balances.clone(),
            dry_run: true,
        };
        if let Some(opened) = cx.attempt("", cx.send(request))?.flatten() {
            let refused = BTreeSet::from_iter(opened.problems.iter().map(|it| it.row));
            self.plan
                .balances
                .retain(|it| opened.new > 0 && !refused.contains(&it.row));
            for problem in opened.problems {
                self.plan.report.add_problem(problem);
            }
        }
        Ok(())
    }

    fn has_opening_stock(&self) -> bool {
        let mut records = self.writes.iter().filter_map(RecordWrite::as_whole);
        records.any(|it| matches!(it, Record::Stock { milli: Some(_), .. }))
    }

    /// Returns the reason why the file cannot be imported as it is.
    fn obstacle(&self, cx: &Cx) -> Option<String> {
        let summary = &self.plan.report.summary;
        let has_lines = !self.plan.stock.is_empty() || !self.plan.balances.is_empty();
        let has_stock = self
            .writes
            .iter()
            .any(|it| it.key().0 == catalog::RecordSection::Stock);
        // A repeated value overrules a store's own edit, or ends a scheduled price.
        let may_repeat = !cx.is_one_store() || cx.has("starts");
        let has_changes = summary.new + summary.changed > 0
            || has_stock
            || (may_repeat && !self.writes.is_empty());

        Some(match &self.fault {
            Some(HeaderFault::Locations(_)) => t!(cx, "import-choose-location"),
            Some(HeaderFault::MayBeTax(column)) => t!(cx, "import-may-be-tax", column = column),
            Some(HeaderFault::Unreadable(_)) => t!(cx, "import-unreadable"),
            Some(_) => t!(cx, "import-not-understood"),
            None if self.purpose.kind == ImportKind::SupplierPrices && !cx.has("supplier") => {
                t!(cx, "import-choose-supplier")
            }
            None if self.is_too_large => t!(cx, "items-import-too-large"),
            None if !self.plan.writes.is_empty() => t!(cx, "items-import-dated"),
            None if self.has_opening_stock() && may_repeat => t!(cx, "items-import-no-counts"),
            None if !has_lines && !has_changes => t!(cx, "items-no-changes"),
            None => return None,
        })
    }

    /// Carries out the import, and returns the redirect that follows it.
    fn submit(&self, cx: &Cx, name: &str) -> OfficeResult<Option<PageReply>> {
        if !self.plan.stock.is_empty() {
            return self.fill_worksheet(cx, name).map(Some);
        }

        let starts = if self.purpose.can_start_later() {
            price::read_start(cx)
        } else {
            None
        };
        if cx.has_errors() {
            return Ok(None);
        }

        let balances = self.plan.balances.clone();
        if !balances.is_empty() {
            let summary = preview::describe_balances(cx, &balances);
            cx.send_approved(
                api::request::OpenBalances {
                    balances,
                    dry_run: false,
                },
                summary.clone(),
            )?;
            if self.writes.is_empty() {
                return cx.done(&cx.link("/customers"), summary).map(Some);
            }
        }

        let saved = cx.submit(AdminCommand::Import(self.writes.clone()), starts)?;
        let summary = &self.plan.report.summary;
        let message = t!(
            cx,
            "items-imported",
            new = cx.number(summary.new),
            changed = cx.number(summary.changed)
        );
        let next = match self.purpose.kind {
            ImportKind::Customers => "/customers",
            ImportKind::Employees => "/staff",
            _ => "/items",
        };
        cx.saved(&cx.link(next), message, &saved).map(Some)
    }

    fn fill_worksheet(&self, cx: &Cx, file_name: &str) -> PageResult {
        let kind = if self.purpose.kind == ImportKind::Count {
            WorksheetKind::ShelfCount
        } else {
            WorksheetKind::Delivery
        };
        let name = file_name
            .rsplit_once('.')
            .map_or(file_name, |(stem, _)| stem);
        let lines = self.plan.stock.iter().cloned().map(|line| StockTaskLine {
            item: line.item,
            lot: line.lot,
            milli: line.milli,
            cost: line.cost,
            substitutes: None,
        });

        stock::fill_worksheet(cx, kind, name, lines.collect())
    }
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let offered = PURPOSES.iter().filter(|it| it.is_offered(cx, &records));
    let purpose = offered
        .clone()
        .find(|it| it.kind.name() == cx.param("purpose"));

    let mut shown =
        purpose.map_or_else(|| cx.hint("import-choose-purpose"), |it| cx.hint(it.about));
    if let Some((purpose, file)) = purpose.zip(cx.file("file")) {
        let mut upload = Upload::read(cx, purpose, &file.bytes)?;
        let mut approval = None;

        // Questions and approvals appear in the preview, because only this page can send the file again.
        let is_confirmed = cx.is_confirmed()
            || cx.has(ACKNOWLEDGED)
            || (cx.has("confirm") && upload.warnings.is_empty());
        if is_confirmed && upload.obstacle(cx).is_none() && !cx.has_errors() {
            match upload.submit(cx, &file.name) {
                Err(OfficeError::Question(all)) => {
                    upload
                        .warnings
                        .splice(0..0, all.iter().map(|it| it.localize(cx.locale)));
                    upload.is_questioned = true;
                }
                Err(OfficeError::NeedsApproval { code, summary }) => {
                    approval = Some((code, summary))
                }
                other => {
                    if let Some(reply) = cx.attempt("", other)?.flatten() {
                        return Ok(reply);
                    }
                }
            }
        }
        shown = html! { (shown) (preview::render(cx, &upload, approval)) };
    }
    if cx.is_htmx() {
        return Ok(PageReply::html(shown));
    }

    let url = cx.here(&[("purpose", ""), ("supplier", "")]);
    let suppliers = stock::suppliers::options(&records);
    let purposes = offered.map(|it| (it.kind.name().to_owned(), t!(cx, it.label)));
    let body = html! {
        form.stack.item-import method="post" action=(url) enctype="multipart/form-data" novalidate
            hx-post=(url) hx-trigger="change, submit" hx-target="#preview" hx-sync="this:queue last" {
            (form::nonce())
            .card.pad.stack {
                (field(cx, "purpose", "import-purpose").choice(purposes.collect()).value(cx.param("purpose")))
                (field(cx, "file", "items-import-file").kind("file").hint("items-import-hint"))
                @if suppliers.len() > 1 { (field(cx, "supplier", "import-supplier").select(suppliers).value(cx.param("supplier"))) }
                (price::start_fields(cx))
                p.soft.working role="status" { (t!(cx, "items-import-working")) }
            }
            .stack #preview { (shown) }
        }
    };
    cx.page("items-import-title", body)
}
