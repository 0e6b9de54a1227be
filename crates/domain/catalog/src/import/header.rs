//! Parses a file's header row and maps its columns to fields.

use std::collections::BTreeSet;
use std::io::Read;

use i18n::{Note, row};
use itertools::Itertools;

use super::contents::SAMPLE_ROWS;
use super::rows::{Row, Rows};
use super::text::decode_cell;
use super::{ColumnMap, FileLayout, ImportKind, ImportProblem};

/// The column names for item files. Each entry lists a field, followed by the aliases that other systems use
/// for it, in order of preference. A trailing `*` matches any suffix. `node/docs/operations/importing.md`
/// describes the fields.
const ITEM_COLUMNS: &[&str] = &[
    "item_id product_id sku variant_sku custom_sku default_code internal_reference item_number item_no item_code \
     product_code style_code",
    "gtin upc ean barcode barcodes variant_barcode* gtin_upc* ean13 ean_13 isbn",
    "description name item_name product_name title item product bezeichnung artikel designation articulo producto",
    "department reporting_category category categories type product_category* categ_id* pos_categ*",
    "price regular_price variant_price retail_price list_price lst_price sales_price selling_price unit_price \
     default_price retail sell_price msrp srp rrp suggested_retail*",
    "tax tax_name tax_class taxes taxes_id* customer_taxes* sales_taxes* outlet_tax* vat vat_rate tax_rate mwst \
     mwst_satz ust tva iva tax_rates",
    "sold_by unit_and_precision unit_of_measure uom_id* unit price_unit uom",
    "brand brand_name brands vendor",
    "stock current_quantity* variant_inventory_qty inventory_quantity in_stock* qty_available quantity_on_hand \
     on_hand qty quantity inventory_*",
    "cost default_unit_cost cost_per_item unit_cost cost_price supply_price default_cost standard_price \
     einkaufspreis ek kosten coût prix_d_achat coste costo wholesale wholesale_price",
    "min_stock stock_alert_count* low_stock* reorder_point* minimum_stock mindestbestand stock_minimum stock_mínimo",
    "supplier supplier_name default_vendor_name lieferant fournisseur proveedor",
    "supplier_code supplier_sku vendor_code vendor_sku default_vendor_code",
    "case_size case_pack units_per_case",
    "other_id token system_id clover_id id",
    "group handle url_handle style_group",
    "option variation_name option1_value option2_value option3_value option_1_value option_2_value option_3_value \
     variant_option_one_value variant_option_two_value variant_option_three_value variant_values \
     attribute_1_value_s attribute_2_value_s attribute_3_value_s",
    "option_name option1_name option2_name option3_name option_1_name option_2_name option_3_name \
     variant_option_one_name variant_option_two_name variant_option_three_name attribute_1_name attribute_2_name \
     attribute_3_name",
    "variant_of",
    "variant_group",
    "variant_options",
    "variant_order",
    "price_type",
    "taxable variant_taxable charge_tax tax_status",
    "weighed sold_by_weight to_weight to_weigh_with_scale",
    "alcohol contains_alcohol",
    "local_price",
    "sale_price",
    "tax_flag",
    "archived",
    "active available_for_sale*",
    "valid_from effective_date",
    "parent",
    "row_type",
    "plu",
    "codes",
    "product_type",
    "package_size",
    "subcategory sub_category subdepartment sub_department",
    "net_quantity net_content net_contents net_weight",
    "price_per_kg",
    "price_per_lb",
    "age_min",
    "ebt_eligible ebt snap snap_eligible ebt_snap snap_ebt food_stamp* foodstamp*",
    "deposit",
    "open_price",
    "ask_serial",
    "not_returnable",
    "linked",
    "kit",
    "choose",
    "tare",
    "floor",
    "gift_card",
    "attributes",
    "fee",
    "is_deposit",
    "by_lot",
];
const LOT_COLUMN: &str = "lot lot_number batch";

/// On a supplier's invoice, a price is the store's cost.
const DELIVERY_COLUMNS: &[&str] = &[
    "stock qty_received received qty_shipped shipped ship_qty delivered qty quantity units cases cases_* cartons",
    "cost unit_cost net_cost wholesale rate unit_price net_price price price_each each case_cost case_price amount",
    "item_id supplier_code supplier_sku vendor_code vendor_sku vendor_item*",
    "line_total extended ext_price extended_price ext_cost net_total net_amount total",
    // A plain quantity may count cases or units. See `Header::recognize_cases`.
    "case_size",
    "discount discount_* disc disc_* rabatt remise descuento",
    LOT_COLUMN,
];

/// On a supplier's price list, a price is the store's cost too, and an item number is the supplier's.
const SUPPLIER_PRICE_COLUMNS: &[&str] = &[
    "item_id supplier_code supplier_sku vendor_code vendor_sku vendor_item* sku item_number item_no item_code \
     product_code article_number code",
    "cost new_cost unit_cost net_cost wholesale unit_price net_price case_cost case_price price price_each each",
    "case_size case_pack units_per_case pack pack_qty case_qty",
    "discount discount_* disc disc_* rabatt remise descuento",
];

const CUSTOMER_COLUMNS: &[&str] = &[
    "customer_id customer_number customer_no square_customer_id",
    "name customer_name full_name",
    "first_name given_name",
    "last_name surname family_name",
    "points points_balance loyalty_points",
    "balance account_balance",
    "tier",
    "phone phone_number mobile* cell*",
    "email e_mail email_address",
    "on_account",
    "groups",
    "contracts",
    "employee",
    "birthday date_of_birth",
    "exemption",
    "exempt_until",
    "note",
    "consent",
    "billing_address",
    "billing_country",
    "tax_number",
];
/// Fields that can take their values from more than one column.
const MULTI_COLUMN_FIELDS: [&str; 4] = ["gtin", "option", "option_name", "tax_flag"];
/// Columns that are named after the option that they hold.
const OPTION_COLUMNS: [&str; 8] = [
    "color", "colour", "size", "farbe", "grosse", "couleur", "taille", "talla",
];
/// Common names of taxes. An unrecognized column that might hold a tax is an error, unless the column map
/// explicitly ignores it.
const TAX_WORDS: [&str; 14] = [
    "vat", "vatrate", "vatcode", "gst", "hst", "pst", "qst", "moms", "ust", "impuesto", "mwst",
    "tva", "iva", "btw",
];

/// The fields by which a row finds an item that exists.
const KEY_FIELDS: [&str; 6] = [
    "item_id",
    "gtin",
    "description",
    "other_id",
    "group",
    "option",
];

/// Returns the columns that a kind of file can use, in the form of [`ITEM_COLUMNS`].
fn columns(kind: ImportKind) -> Vec<&'static str> {
    let with_item_columns = |own: &[&'static str], fields: &[&str]| {
        let is_used = |names: &&str| {
            KEY_FIELDS
                .iter()
                .chain(&["plu", "sold_by"])
                .chain(fields)
                .any(|it| names.split(' ').next() == Some(it))
        };
        own.iter()
            .copied()
            .chain(ITEM_COLUMNS.iter().copied().filter(is_used))
            .collect()
    };

    let all: &[&str] = match kind {
        ImportKind::Prices => {
            let fields = [
                "price",
                "local_price",
                "price_per_kg",
                "price_per_lb",
                "cost",
                "valid_from",
            ];
            return with_item_columns(&["price new_price new_retail", "cost new_cost"], &fields);
        }
        ImportKind::Count => {
            let own = [
                "stock counted count counted_quantity quantity_counted",
                LOT_COLUMN,
                "location",
            ];
            return with_item_columns(&own, &["stock"]);
        }
        ImportKind::Delivery => return with_item_columns(DELIVERY_COLUMNS, &[]),
        ImportKind::SupplierPrices => return with_item_columns(SUPPLIER_PRICE_COLUMNS, &[]),
        ImportKind::Items => ITEM_COLUMNS,
        ImportKind::Departments => &["department_id", "name"],
        ImportKind::Taxes => &[
            "tax_id",
            "name",
            "rate",
            "included",
            "parts",
            "valid_from effective_date",
        ],
        ImportKind::Employees => &[
            "employee_id employee_number employee_no staff_id team_member_id",
            "name full_name",
            "first_name given_name",
            "last_name surname family_name",
            "role job_title position permissions",
            "pin passcode",
            "left",
            "active status",
        ],
        ImportKind::GiftCards => &[
            "gift_card_number gift_card gift_card_code card_number number code",
            "balance current_balance remaining_balance",
            "active status state enabled",
            "expires expir* valid_until valid_thru valid_through gultig_bis date_d_expiration caducidad fecha_de_caducidad",
        ],
        ImportKind::Customers => CUSTOMER_COLUMNS,
        ImportKind::Recalls => &["item_id product_id sku", "recalled_lots", "reason"],
    };
    all.to_vec()
}

pub(super) fn fields(kind: ImportKind) -> impl Iterator<Item = &'static str> {
    columns(kind)
        .into_iter()
        .filter_map(|names| names.split(' ').next())
}

/// The reason why a file's columns cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum HeaderFault {
    #[error("{0}")]
    Unreadable(String),
    #[error("the map refers to an unknown field {0}")]
    UnknownField(String),
    #[error("the columns are not understood: no column matches {0}")]
    Missing(&'static str),
    #[error("the column {0} appears twice")]
    Twice(&'static str),
    #[error("the column '{0}' may be a tax: map it to tax, or to nothing")]
    MayBeTax(String),
    #[error(
        "the file has several locations ({0}): say which is this store with --location, or add them up with --location all"
    )]
    Locations(String),
}

pub(super) struct Header {
    pub kind: ImportKind,
    /// The column names as they appear in the file.
    pub names: Vec<String>,
    /// The column names in English.
    pub english: Vec<String>,
    /// The field that each column maps to.
    pub fields: Vec<Option<&'static str>>,
    /// Whether the file was exported by another system. If so, empty cells follow that system's conventions.
    pub is_foreign: bool,
    /// The error that makes the header unusable, if any.
    pub problem: Option<ImportProblem>,
    /// The cause of `problem`.
    pub fault: Option<HeaderFault>,
    /// The locations that the file has quantities for, if there are several.
    pub locations: Vec<String>,
    /// The normalized name of the location whose rows count, if each row names one and somebody has chosen.
    pub row_location: Option<String>,
    /// A note for each column that was recognized by its contents.
    pub guesses: Vec<Note>,
    /// The doubts about the columns that a person must confirm.
    pub questions: Vec<Note>,
}

impl Header {
    /// Reads the first row. The delimiter may be a comma, semicolon, tab or vertical bar. Also returns the rows
    /// that were read ahead to recognize the columns.
    pub fn read<R: Read>(
        rows: &mut Rows<R>,
        kind: Option<ImportKind>,
        layout: &FileLayout,
    ) -> (Header, Vec<Result<Row, ImportProblem>>) {
        while rows
            .peek_line()
            .is_some_and(|line| line.trim_ascii().is_empty())
        {
            rows.next_line();
        }
        match rows.peek_line().unwrap_or_default() {
            &[b's', b'e', b'p', b'=', stated, ..] | &[b'"', b's', b'e', b'p', b'=', stated, ..] => {
                rows.next_line();
                rows.delimiter = stated;
            }
            line => rows.delimiter = delimiter(line),
        }
        let row = rows
            .next()
            .unwrap_or_else(|| Err(header_problem(1, "the file is empty", kind)));
        let names = row
            .iter()
            .flat_map(|row| &row.cells)
            .map(|cell| decode_cell(cell))
            .collect_vec();
        let ahead = Vec::from_iter(rows.by_ref().take(SAMPLE_ROWS));
        let sample = Vec::from_iter(ahead.iter().flatten());
        let recognize = |kind| Header::recognize(kind, &names, &sample, layout);
        let kind = kind.or_else(|| Header::infer_kind(&names, &layout.map, &recognize));

        let mut header = recognize(kind.unwrap_or(ImportKind::Items));
        match row {
            Ok(row) => {
                header.fault = header
                    .fault
                    .take()
                    .or_else(|| header.find_fault(&layout.map));
                header.problem = header.fault.as_ref().map(|fault| match fault {
                    HeaderFault::Missing(_)
                    | HeaderFault::UnknownField(_)
                    | HeaderFault::Twice(_) => header_problem(row.line, &fault.to_string(), kind),
                    _ => ImportProblem::untranslated(row.line, fault.to_string()),
                });
            }
            Err(problem) => {
                header.fault = Some(HeaderFault::Unreadable(problem.message.clone()));
                header.problem = Some(problem);
            }
        }
        (header, ahead)
    }

    /// Guesses the purpose of a file whose owner has not stated it.
    fn infer_kind(
        names: &[String],
        map: &ColumnMap,
        recognize: &dyn Fn(ImportKind) -> Header,
    ) -> Option<ImportKind> {
        // Other files have contact details too, so people without numbers are considered last.
        let fitting = ImportKind::ALL.into_iter().find(|kind| {
            let header = Header::guess(*kind, names, map);
            header.missing_field().is_none()
                && (*kind != ImportKind::Customers || header.has("customer_id"))
                && (*kind != ImportKind::Employees || header.has("employee_id"))
        });

        let header = recognize(ImportKind::Items);
        let has_quantities = header.has("stock") && (header.has("item_id") || header.has("gtin"));
        if fitting.map_or(has_quantities, ImportKind::is_about_items) {
            let has_only_stock = header
                .fields
                .iter()
                .flatten()
                .all(|it| *it == "stock" || KEY_FIELDS.contains(it));
            return Some(match header {
                header if header.resembles_invoice() => ImportKind::Delivery,
                header if header.has("stock") && has_only_stock => ImportKind::Count,
                _ => ImportKind::Items,
            });
        }

        fitting.or_else(|| {
            let has_pins = names.iter().any(|name| name.eq_ignore_ascii_case("pin"));
            let has_contacts = recognize(ImportKind::Customers).has_contacts();
            (has_contacts && !has_pins).then_some(ImportKind::Customers)
        })
    }

    /// Assigns fields to the columns by their names, then by the words in their names, and last by their contents.
    fn recognize(
        kind: ImportKind,
        names: &[String],
        sample: &[&Row],
        layout: &FileLayout,
    ) -> Header {
        let mut header = Header::guess(kind, names, &layout.map);
        let mut map = layout.map.clone();
        let summed = header.choose_location(sample, layout.location.as_deref(), &mut map);

        header.fields = Header::guess(kind, names, &map).fields;
        for place in summed {
            header.fields[place] = Some("stock");
        }
        header.recognize_words(sample, &map);
        header.recognize_contents(sample, &map);

        let has_name = header.has("description") && header.is_foreign;
        if kind == ImportKind::Delivery {
            header.recognize_cases(&map);
        }
        header.question_gross_costs();
        if let Some(place) = header.column_index("cost")
            && normalize_column_name(&header.english[place]) == "amount"
        {
            let column = &header.names[place];
            header.guesses.push(row::GuessedCost { column }.note());
        }
        for field in &mut header.fields {
            field.take_if(|field| match *field {
                "pin" => layout.skips_pins,
                "product_type" | "package_size" => has_name,
                _ => false,
            });
        }
        header
    }

    fn has_contacts(&self) -> bool {
        self.has("phone") || self.has("email")
    }

    fn guess(kind: ImportKind, names: &[String], map: &ColumnMap) -> Header {
        let english = super::languages::english_names(names);
        let plain = english
            .iter()
            .map(|name| normalize_column_name(name))
            .collect_vec();
        let present: BTreeSet<&str> = plain.iter().map(String::as_str).collect();
        let has = |wanted: &str| present.contains(wanted);
        let is_square = has("token");
        let is_clover = has("clover_id");
        let is_lightspeed_r = has("system_id");
        let is_foreign = is_lightspeed_r || (!has("item_id") && !has("department"));
        let has_name = ["name", "item_name", "product_name", "title"]
            .into_iter()
            .any(has);
        let has_options = plain
            .iter()
            .any(|name| name.contains("value") || name == "variation_name");
        // A style number identifies a product, and so an item only if nothing else tells its sizes apart.
        let has_barcodes = ["upc", "ean", "gtin", "barcode"].into_iter().any(has);
        let style = if has_options || has_barcodes || OPTION_COLUMNS.into_iter().any(has) {
            "style_group"
        } else {
            "style_code"
        };

        let mut meanings = Vec::new();
        for (plain, name, original) in itertools::izip!(&plain, &english, names) {
            let meaning = match plain.as_str() {
                _ if map.contains_key(original) => "",
                // If there is also a name column, the description is long-form text for a web page.
                "description" if has_name => "",
                "item" if name.contains('#') => "item_code",
                "item" if has("description") && !has_name && !is_lightspeed_r => "item_code",
                option if !has_options && OPTION_COLUMNS.contains(&option) => "option",
                "style" if name.contains('#') => style,
                "style_no" | "style_number" | "style_code" => style,
                "product_code" if is_clover => "gtin",
                "status" if has("handle") || has("url_handle") => "active",
                "type" if has("parent") => "row_type",
                "in_stock" if name.ends_with('?') => "",
                "inventory_tracker" | "inventory_policy" => "",
                _ if name.starts_with("Tax - ") => "tax_flag",
                "department" if is_lightspeed_r && has("category") => "",
                "category" | "product_category" if has("department") && !is_lightspeed_r => {
                    "subcategory"
                }
                "tax" if is_lightspeed_r => "taxable",
                // Square and Loyverse append the location to the name of the price column.
                _ if (is_square || has("default_price")) && name.starts_with("Price ") => {
                    "local_price"
                }
                _ if name.starts_with("Price [") => "selling_price",
                other => other,
            };
            meanings.push(meaning);
        }

        Header {
            kind,
            names: names.to_vec(),
            english,
            fields: Self::map_columns(kind, names, &meanings, map),
            is_foreign,
            problem: None,
            fault: None,
            locations: Vec::new(),
            row_location: None,
            guesses: Vec::new(),
            questions: Vec::new(),
        }
    }

    /// Returns the field for each column. A column listed in `map` uses the field given there. Otherwise, the
    /// column's name in `plain` is matched against each field's aliases.
    fn map_columns(
        kind: ImportKind,
        names: &[String],
        plain: &[&str],
        map: &ColumnMap,
    ) -> Vec<Option<&'static str>> {
        let mut mapped: Vec<_> = names
            .iter()
            .map(|name| {
                map.get(name)
                    .and_then(|wanted| fields(kind).find(|field| field == wanted))
            })
            .collect();
        for (field, aliases) in fields(kind).zip(columns(kind)) {
            for alias in aliases.split(' ') {
                for (place, &name) in plain.iter().enumerate() {
                    let fits = alias
                        .strip_suffix('*')
                        .map_or(name == alias, |start| name.starts_with(start));
                    if fits
                        && mapped[place].is_none()
                        && (MULTI_COLUMN_FIELDS.contains(&field) || !mapped.contains(&Some(field)))
                    {
                        mapped[place] = Some(field);
                    }
                }
            }
        }
        mapped
    }

    pub fn has(&self, field: &str) -> bool {
        self.column_index(field).is_some()
    }

    pub fn column_index(&self, field: &str) -> Option<usize> {
        self.fields.iter().position(|mapped| *mapped == Some(field))
    }

    /// Returns the index of the tax column if the file was exported by Odoo.
    pub fn odoo_tax_column(&self) -> Option<usize> {
        self.column_index("tax").filter(|place| {
            let name = normalize_column_name(&self.english[*place]);
            ["taxes_id", "customer_taxes", "sales_taxes"]
                .iter()
                .any(|start| name.starts_with(start))
        })
    }

    /// Returns whether the file has yes-or-no columns for the taxes of different authorities.
    pub fn has_several_authorities(&self) -> bool {
        let columns = self.fields.iter().zip(&self.english);
        let flags = columns.filter(|(field, _)| **field == Some("tax_flag"));
        let mut names = flags.map(|(_, name)| name.replace(|c: char| !c.is_alphabetic(), ""));
        !names.all_equal()
    }

    /// Returns the first required field that has no column.
    pub fn missing_field(&self) -> Option<&'static str> {
        let has = |field| self.has(field);
        let needed: &[&str] = match self.kind {
            ImportKind::Items if self.fields.iter().flatten().count() < 2 => {
                return Some("item_id, description or price");
            }
            ImportKind::Items if has("gtin") || (has("description") && has("price")) => &[],
            ImportKind::Items => &["item_id"],
            _ if self.kind.is_about_items()
                && !has("plu")
                && !KEY_FIELDS[..4].iter().any(|it| has(it)) =>
            {
                &["item_id"]
            }
            ImportKind::Prices
                if ["local_price", "price_per_kg", "price_per_lb", "cost"]
                    .into_iter()
                    .any(has) =>
            {
                &[]
            }
            ImportKind::Prices => &["price"],
            ImportKind::SupplierPrices => &["cost"],
            ImportKind::Count | ImportKind::Delivery => &["stock"],
            ImportKind::Departments => &["department_id"],
            // An item export may also have a `tax_id` column. If there are unrecognized columns, require
            // `rate` too, so that such a file is not mistaken for a tax file.
            ImportKind::Taxes if self.fields.contains(&None) => &["tax_id", "rate"],
            ImportKind::Taxes => &["tax_id"],
            ImportKind::Employees if has("name") || has("last_name") => &[],
            ImportKind::Employees => &["employee_id"],
            ImportKind::Customers if self.has_contacts() => &[],
            ImportKind::Customers => &["customer_id"],
            ImportKind::GiftCards => &["gift_card_number", "balance"],
            ImportKind::Recalls => &["item_id", "recalled_lots", "reason"],
        };
        needed.iter().copied().find(|field| !has(field))
    }

    fn find_fault(&self, map: &ColumnMap) -> Option<HeaderFault> {
        if let Some(field) = map
            .values()
            .find(|wanted| !wanted.is_empty() && !fields(self.kind).any(|field| field == *wanted))
        {
            return Some(HeaderFault::UnknownField(field.clone()));
        }
        if let Some(field) = self.missing_field() {
            return Some(HeaderFault::Missing(field));
        }
        let mapped = || self.fields.iter().flatten();
        let has_tax = mapped().any(|field| field.starts_with("tax"));
        let is_duplicate = |name: &String, field: &&str| {
            // A map may assign several columns to `tax`. Their rates are added up.
            let may_repeat = MULTI_COLUMN_FIELDS.contains(field)
                || (*field == "tax" && map.contains_key(name))
                || (*field == "stock" && !self.locations.is_empty());
            !may_repeat
                && (self.names.iter().filter(|other| *other == name).count() > 1
                    || mapped().filter(|other| *other == field).count() > 1)
        };
        let mut columns = self.names.iter().zip(&self.fields);
        columns.find_map(|(name, field)| match field {
            Some(field) if is_duplicate(name, field) => Some(HeaderFault::Twice(field)),
            None if self.kind == ImportKind::Items
                && !map.contains_key(name)
                && may_be_tax(name, has_tax) =>
            {
                Some(HeaderFault::MayBeTax(name.clone()))
            }
            _ => None,
        })
    }
}

/// Returns whether an unrecognized column might hold a tax. Normally, any tax-related word in the column's
/// name is enough. If the file already has a tax column, the entire name must be a tax name, such as `PST` or
/// `Tax 2`.
fn may_be_tax(column: &str, has_tax: bool) -> bool {
    let name = normalize_column_name(column);
    if has_tax {
        let bare = name.trim_end_matches(|c: char| c.is_ascii_digit() || c == '_');
        return bare == "tax" || TAX_WORDS.contains(&bare);
    }
    name.split('_').any(|word| {
        TAX_WORDS.contains(&word)
            || word.contains("tax")
            || word.contains("steuer")
            || word.starts_with("impuesto")
    })
}

fn delimiter(line: &[u8]) -> u8 {
    let unquoted = line.split(|b| *b == b'"').step_by(2).flatten();
    let count = |delimiter: &u8| unquoted.clone().filter(|b| *b == delimiter).count();
    (*b"|\t;,").into_iter().max_by_key(count).unwrap_or(b',')
}

/// Normalizes a column name for comparison: `Price per kg` becomes `price_per_kg`.
pub(super) fn normalize_column_name(name: &str) -> String {
    super::words::slugify(&crate::fold_text(name)).replace('-', "_")
}

/// Builds the error for an unusable header, including the list of valid fields.
fn header_problem(row: u64, reason: &str, kind: Option<ImportKind>) -> ImportProblem {
    let is_listed = |of: &ImportKind| {
        kind.map_or(!of.is_about_items() || *of == ImportKind::Items, |kind| {
            kind == *of
        })
    };
    let kinds = ImportKind::ALL.into_iter().filter(is_listed);
    let known = kinds
        .map(|kind| format!("for {kind}: {}", fields(kind).unique().join(", ")))
        .join("; ");
    ImportProblem::untranslated(
        row,
        format!(
            "{reason}. Name the columns in the first line, or map them to fields with --map \
             FILE. Fields {known}"
        ),
    )
}
