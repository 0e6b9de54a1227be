//! Adds, edits, archives and restores an item. Only the fields that were changed are sent to the lane.

use admin::{AdminCommand, AdminRequest, ItemFields, Question};
use api::{AdminReply, LaneProblem, Query, QueryReply};
use catalog::{Item, ItemCode};
use lucide_icons::Icon;
use model::{CartPhase, Command, PricingCommand, Refusal};
use money::{Currency, Money, Unit, UnitPrice};

use super::item_fields::{
    DEPARTMENT, NO_DEPARTMENT, PRICE, TAX, department_options, entered_price, follow_department,
    price_field, tax_field,
};
use crate::sheet::{
    FieldValues, Page, PageBlock, PageTable, Sheet, SheetButton, SheetContext, SheetEvent,
    SheetField, TableRow, Tone,
};
use crate::state::{Model, NoticeKind};

const LOAD: &str = "load";
const SAVE: &str = "save";
const ARCHIVE: &str = "archive";
const CONFIRM: &str = "confirm";
const CORRECT: &str = "correct";
const NAME: &str = "name";
const UNIT: &str = "unit";
const AGE: &str = "age";
const MIN_STOCK: &str = "min-stock";
const BARCODE: &str = "barcode";
/// The value of the option for a new department, and the id of the field for its name.
const NEW_DEPARTMENT: &str = "(new)";
const REMOVE_CODE_PREFIX: &str = "remove-code-";
const AGE_MAX: u8 = 99;

/// Each unit with its option value and the message id of its name.
const UNITS: [(Unit, &str, &str); 6] = [
    (Unit::Each, "each", "item-unit-each"),
    (Unit::Kilogram, "kg", "item-unit-kg"),
    (Unit::Pound, "lb", "item-unit-lb"),
    (Unit::Meter, "m", "item-unit-m"),
    (Unit::Liter, "l", "item-unit-l"),
    (Unit::Hour, "h", "item-unit-h"),
];

/// The details of a custom amount, from which a new item starts.
#[derive(Clone)]
pub struct ItemDraft {
    pub price: Money,
    pub department: catalog::DepartmentId,
    pub tax: catalog::TaxId,
}

#[derive(Clone, Default)]
pub struct ItemEditor {
    /// The code that the editor was opened with.
    code: String,
    is_loading: bool,
    /// The item as it was loaded, or `None` for a new item.
    item: Option<Item>,
    draft: Option<ItemDraft>,
    removed_codes: Vec<ItemCode>,
    /// The lane's questions about the input, until they are answered.
    questions: Vec<Question>,
}

impl ItemEditor {
    /// Edits the item with this code. If there is no such item, adds one.
    pub fn for_code(code: impl Into<String>) -> ItemEditor {
        ItemEditor {
            is_loading: true,
            ..ItemEditor::new_item(code, None)
        }
    }

    /// Adds an item. The code may be empty.
    pub fn new_item(code: impl Into<String>, draft: Option<ItemDraft>) -> ItemEditor {
        ItemEditor {
            code: code.into(),
            draft,
            ..ItemEditor::default()
        }
    }

    fn start_new_item(&mut self, cx: &mut SheetContext<'_>) {
        self.is_loading = false;
        cx.set(BARCODE, &self.code);
        cx.set(UNIT, UNITS[0].1);
        let draft = self.draft.take();
        set_department(draft.as_ref().map_or("", |draft| &draft.department.0), cx);
        fill_department_defaults(cx);
        if let Some(draft) = draft {
            cx.set(PRICE, cx.model.locale().format_decimal(draft.price));
            cx.set(TAX, draft.tax.0);
        }
        cx.focus(NAME);
    }

    fn show_item(&mut self, item: Item, cx: &mut SheetContext<'_>) {
        cx.set(NAME, &item.description);
        // Keep the digits that were typed while the item was loading.
        if cx.text(PRICE).is_empty() {
            cx.set(PRICE, cx.model.locale().format_decimal(item.exact_price()));
            cx.focus(PRICE);
        }

        let unit = UNITS.iter().find(|(unit, ..)| *unit == item.sold_by);
        cx.set(UNIT, unit.map_or("", |(_, value, _)| value));
        set_department(&item.department.0, cx);
        cx.set(TAX, &item.tax.0);
        cx.set(
            AGE,
            item.age_min
                .map(|years| years.to_string())
                .unwrap_or_default(),
        );
        cx.set(
            MIN_STOCK,
            cx.model.locale().format_decimal(min_stock(&item)),
        );

        self.item = Some(item);
        self.is_loading = false;
    }

    fn save(&self, is_confirmed: bool, cx: &mut SheetContext<'_>) {
        if cx
            .values()
            .count(AGE)
            .is_some_and(|years| years > AGE_MAX.into())
        {
            return cx.reject(AGE, "item-age-invalid");
        }

        // A fraction of a cent needs the locale's own decimal separator, because the other one marks thousands.
        let locale = cx.model.locale();
        let text = cx.text(PRICE);
        let typed = if text.contains(locale.decimal_separator()) {
            locale.parse_amount(text)
        } else {
            None
        };
        let exact = typed.and_then(|text| UnitPrice::parse(&text, cx.model.store_currency()).ok());
        let fractional = exact.filter(|price| price.is_fractional());

        if let Some(price) = fractional.or_else(|| entered_price(cx).map(UnitPrice::from)) {
            let fields = self.changed_fields(price, cx.values());
            self.send(fields, is_confirmed, cx);
        }
    }

    fn send(&self, fields: ItemFields, is_confirmed: bool, cx: &mut SheetContext<'_>) {
        let command = AdminCommand::SaveItem {
            item: self.item.as_ref().map(|item| item.id.clone()),
            fields: Box::new(fields),
        };
        let request = AdminRequest {
            is_confirmed,
            ..AdminRequest::new(command)
        };
        cx.request(
            SAVE,
            Query::Admin {
                request: Box::new(request),
            },
        );
    }

    fn changed_fields(&self, price: UnitPrice, values: &FieldValues) -> ItemFields {
        let name = values.text(NAME);
        let tax = values.text(TAX);
        let unit = UNITS
            .iter()
            .find(|(_, value, _)| *value == values.text(UNIT));
        let unit = unit.map(|(unit, ..)| *unit);
        let years: u8 = values.text(AGE).parse().unwrap_or(0);

        // For an empty text, the lane chooses the default department and names it in the store's language.
        let department = match values.text(DEPARTMENT) {
            NO_DEPARTMENT => "",
            NEW_DEPARTMENT => values.text(NEW_DEPARTMENT),
            id => id,
        };

        let Some(item) = &self.item else {
            return ItemFields {
                add_codes: Vec::from_iter(values.optional(BARCODE)),
                description: Some(name.to_owned()),
                price: Some(price.to_string()),
                tax: Some(tax.into()),
                department: Some(department.to_owned()),
                sold_by: unit,
                age_min: Some(years),
                ..ItemFields::default()
            };
        };

        let has_same_department = department == item.department.0
            || (department.is_empty() && item.department.0 == catalog::DepartmentId::OTHER);
        let minimum = values
            .number(MIN_STOCK)
            .unwrap_or_else(|| values.string(MIN_STOCK));

        ItemFields {
            description: (name != item.description).then(|| name.to_owned()),
            price: (price != item.exact_price()).then(|| price.to_string()),
            sold_by: unit.filter(|unit| *unit != item.sold_by),
            department: (!has_same_department).then(|| department.to_owned()),
            tax: (tax != item.tax.0).then(|| tax.into()),
            age_min: (years != item.age_min.unwrap_or(0)).then_some(years),
            add_codes: Vec::from_iter(values.optional(BARCODE)),
            remove_codes: self.removed_codes.clone(),
            min_stock: (minimum != min_stock(item)).then_some(minimum),
            ..ItemFields::default()
        }
    }

    /// Closes the editor, and brings the open sale up to date with the saved item.
    fn finish(&self, saved: &Item, cx: &mut SheetContext<'_>) {
        let locale = cx.model.locale();
        let message = if saved.archived {
            "item-was-archived"
        } else {
            "item-was-saved"
        };
        let price = locale.format_price(saved.exact_price());

        let cart = cx.model.cart();
        let has_new_price = self
            .item
            .as_ref()
            .is_some_and(|old| old.exact_price() != saved.exact_price());
        let is_paying = cart.is_some_and(|cart| cart.phase != CartPhase::Selling);
        let reprices = has_new_price && cart.is_some() && !is_paying;
        let hint = if has_new_price && is_paying {
            cx.model.localize("item-price-next-sale")
        } else {
            ""
        };

        let was_refused = cx
            .model
            .refused_scans()
            .iter()
            .any(|scan| scan.code == self.code);

        cx.notify(
            NoticeKind::Info,
            t!(cx.model, message, item = saved.description, price = price),
            hint,
        );
        cx.close();

        if reprices {
            cx.send(Command::Pricing(PricingCommand::Reprice));
        }
        if was_refused && !saved.archived {
            cx.scan(&self.code);
        }
    }

    fn press(&mut self, button: &str, cx: &mut SheetContext<'_>) {
        self.questions.clear();
        match (button, &self.item) {
            (SAVE | CONFIRM, _) => self.save(button == CONFIRM, cx),
            (CORRECT, _) => cx.focus(PRICE),
            (ARCHIVE, Some(item)) => {
                let changes = ItemFields {
                    archived: Some(!item.archived),
                    ..ItemFields::default()
                };
                self.send(changes, false, cx);
            }
            (_, Some(item)) => {
                let place = button.strip_prefix(REMOVE_CODE_PREFIX);
                let code = place.and_then(|place| item.codes.get(place.parse::<usize>().ok()?));
                self.removed_codes.extend(code.cloned());
                cx.set_unsaved(true);
            }
            (_, None) => {}
        }
    }

    fn unit_field(&self, model: &Model) -> SheetField {
        let weight = if model.store_currency() == Currency::USD {
            Unit::Pound
        } else {
            Unit::Kilogram
        };
        let current = self.item.as_ref().map(|item| item.sold_by);
        let units = UNITS
            .iter()
            .filter(|(unit, ..)| [Unit::Each, weight].contains(unit) || current == Some(*unit));
        let options = units.map(|(_, value, label)| (*value, model.localize(label)));
        SheetField::choice(UNIT, model.localize("item-sold-by"), options)
    }

    fn codes_table(&self, model: &Model) -> Option<PageTable> {
        let codes = self.item.as_ref()?.codes.iter().enumerate();
        let kept = codes.filter(|(_, code)| !self.removed_codes.contains(code));
        let rows = Vec::from_iter(kept.map(|(place, code)| {
            let code = code.to_printed();
            let label = t!(model, "item-remove", item = code);
            let remove = SheetButton::new(format!("{REMOVE_CODE_PREFIX}{place}"), label);
            TableRow::new(code).cell(remove.icon_only(Icon::Trash2))
        }));
        let table = PageTable::new(model)
            .left("item-barcodes", 4.0)
            .right("", 1.0);
        (!rows.is_empty()).then(|| table.rows(rows))
    }
}

/// Shows the lane's questions. Enter goes back to the form, so pressing it twice never confirms a typo.
fn questions_page(model: &Model, questions: &[Question]) -> Page {
    let notes = questions
        .iter()
        .map(|question| PageBlock::note(question.localize(model.locale()), Tone::Warning));
    model
        .page("review-title")
        .back(CORRECT)
        .blocks(notes)
        .button(model.button(CONFIRM, "review-confirm"))
        .button(model.primary_button(CORRECT, "review-correct"))
}

fn set_department(id: &str, cx: &mut SheetContext<'_>) {
    let is_listed = cx.model.tiles.departments.iter().any(|one| one.id.0 == id);
    let is_none = id.is_empty() || (id == catalog::DepartmentId::OTHER && !is_listed);
    cx.set(DEPARTMENT, if is_none { NO_DEPARTMENT } else { id });
}

fn fill_department_defaults(cx: &mut SheetContext<'_>) {
    if let Some(years) = follow_department(cx).and_then(|department| department.age_min) {
        cx.set(AGE, years.to_string());
    }
}

fn min_stock(item: &Item) -> String {
    item.selling
        .min_stock_milli
        .map_or(String::new(), model::format_milli)
}

impl Sheet for ItemEditor {
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        if !self.questions.is_empty() {
            return questions_page(model, &self.questions);
        }

        let text = |id| model.localize(id);
        let is_new = self.item.is_none() && !self.is_loading;
        let name = model
            .text_field(NAME, "prompt-item-name")
            .required()
            .without_scans();

        let mut departments = department_options(model);
        departments.insert(1, (NEW_DEPARTMENT, text("item-new-department")));
        let department = SheetField::list(DEPARTMENT, text("item-department"), departments);
        let new_department = (values.text(DEPARTMENT) == NEW_DEPARTMENT).then(|| {
            model
                .text_field(NEW_DEPARTMENT, "item-department-name")
                .required()
                .without_scans()
        });

        let age = SheetField::count(AGE, text("item-age")).placeholder(text("item-no-age"));
        let mut details = vec![self.unit_field(model), age];
        details.extend((!is_new).then(|| SheetField::number(MIN_STOCK, text("stock-minimum"))));
        let barcode = if is_new {
            SheetField::digits(BARCODE, text("item-barcode")).hint(text("item-barcode-hint"))
        } else {
            SheetField::digits(BARCODE, text("item-add-barcode"))
        };

        let is_archived = self.item.as_ref().is_some_and(|item| item.archived);
        let title = if is_new {
            "action-add-item"
        } else {
            "action-edit-item"
        };
        let mut page = model
            .page(title)
            .blocks(is_archived.then(|| model.note("item-archived-note", Tone::Warning)))
            .field_row([name, price_field(model, SAVE)])
            .field_row([department, tax_field(model)])
            .blocks(new_department)
            .field_row(details)
            .block(PageBlock::Columns(vec![
                vec![barcode.into()],
                Vec::from_iter(self.codes_table(model).map(PageBlock::from)),
            ]));
        page.takes_scans = is_new;

        if self.item.is_some() {
            let (label, icon) = if is_archived {
                ("item-restore", Icon::ArchiveRestore)
            } else {
                ("item-archive", Icon::Archive)
            };
            page = page.button(model.button(ARCHIVE, label).icon(icon));
        }

        page.button(
            model
                .primary_button(SAVE, "item-save")
                .enabled(!self.is_loading),
        )
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Opened if self.is_loading => {
                let code = self.code.clone();
                cx.query(LOAD, Query::Item { code });
                cx.focus(PRICE);
            }
            SheetEvent::Opened => self.start_new_item(cx),
            SheetEvent::Reply(LOAD, QueryReply::Item(found)) => self.show_item(found.item, cx),
            SheetEvent::Failed(
                LOAD,
                LaneProblem::Refused {
                    refusal: Refusal::UnknownCode { .. },
                    ..
                },
            ) => {
                cx.clear_banner();
                self.start_new_item(cx);
            }
            SheetEvent::Failed(LOAD, _) => cx.close(),

            SheetEvent::Scanned(code) => cx.set(BARCODE, code),
            SheetEvent::Changed(DEPARTMENT) if cx.text(DEPARTMENT) == NEW_DEPARTMENT => {
                cx.focus(NEW_DEPARTMENT);
            }
            SheetEvent::Changed(DEPARTMENT) if self.item.is_none() => fill_department_defaults(cx),
            SheetEvent::Pressed(button) => self.press(button, cx),

            SheetEvent::Reply(_, QueryReply::Admin(AdminReply::Question(questions))) => {
                self.questions = questions;
                cx.set_unsaved(true);
            }
            SheetEvent::Reply(_, QueryReply::Admin(AdminReply::Saved(saved))) => match saved.item {
                Some(item) => self.finish(&item, cx),
                None => cx.close(),
            },
            _ => {}
        }
    }
}
