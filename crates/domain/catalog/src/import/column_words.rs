//! Recognizes columns by the words in their names, because no list of whole names is ever complete.

use itertools::Itertools;

use super::header::{Header, fields, normalize_column_name};
use super::rows::Row;
use super::text::decode_cell;
use super::{ColumnMap, ImportKind};

/// A field, and the words that a column for it has. Words are separated by spaces.
struct Rule {
    field: &'static str,
    /// The name has one word from each of these lists.
    needs: &'static [&'static str],
    excludes: &'static str,
}

const QUANTITY_WORDS: &str =
    "stock qty quantity inventory hand soh qoh counted count bestand existencias";

/// The words that only qualify a quantity. Any others in its column's name may be a location.
const QUANTITY_QUALIFIERS: &str =
    "current on in level levels units unit total available variant item product of at";

/// The words that make a quantity something other than the stock on hand.
const OTHER_QUANTITIES: &str = "min minimum max maximum reorder order ordered alert low value cost price tracker \
    policy new sold committed incoming reserved case pack code number no id status track tracked tracking enabled \
    date type account location optimal ideal par manage backordered";

/// The words that make an amount something other than the current one for a unit.
const OTHER_AMOUNTS: &str = "old previous prior last total ext extended case value min minimum type change date \
    account percent margin markup code currency";

/// The words that make a customer's balance something that the store owes.
const CREDIT_WORDS: &str = "credit gift card loyalty reward rewards store prepaid wallet deposit";

/// The words that make a quantity count cases, or an amount the cost of one.
const CASE_WORDS: &str = "case cases carton cartons cs";
/// The words of a column that may hold the number of units in a case.
const PACK_WORDS: &str = "pack case carton";

/// The words that make an amount include tax.
const GROSS_WORDS: &str = "inc incl including inclusive inkl brutto ttc incluido";

const fn rule(field: &'static str, needs: &'static [&'static str], excludes: &'static str) -> Rule {
    Rule {
        field,
        needs,
        excludes,
    }
}

const RULES: [Rule; 17] = [
    rule(
        "min_stock",
        &[
            "min minimum reorder low",
            "stock qty quantity point level inventory",
        ],
        "enabled",
    ),
    rule("stock", &[QUANTITY_WORDS], OTHER_QUANTITIES),
    rule("cost", &["cost wholesale"], OTHER_AMOUNTS),
    rule(
        "cost",
        &["price", "purchase supplier buy buying vendor trade"],
        OTHER_AMOUNTS,
    ),
    rule(
        "price",
        &["price retail rrp msrp"],
        "cost wholesale purchase supplier buy buying vendor trade sale compare \
        online special promo member per excl exc ex net",
    ),
    rule("gtin", &["barcode upc ean gtin"], "case type"),
    rule("item_id", &["sku"], "vendor supplier parent manufacturer"),
    rule(
        "item_id",
        &["item product stock article part", "number no code id"],
        "vendor supplier parent tax group",
    ),
    rule(
        "description",
        &["item product article", "name description desc title"],
        "option category type seo",
    ),
    rule(
        "department",
        &["department dept category"],
        "id code no number tax google sub",
    ),
    rule("brand", &["brand"], "id code"),
    rule(
        "age_min",
        &["age", "min minimum limit restriction required"],
        "group",
    ),
    rule(
        "gift_card_number",
        &["number code gan serial barcode"],
        "customer order phone",
    ),
    rule(
        "balance",
        &["balance remaining"],
        "initial original starting points",
    ),
    rule("points", &["points"], "earned redeemed lifetime"),
    rule(
        "phone",
        &["phone mobile telephone tel"],
        "marketing accepts",
    ),
    rule(
        "email",
        &["email"],
        "marketing accepts subscription status verified",
    ),
];

const NUMBER_FIELDS: [&str; 7] = [
    "min_stock",
    "stock",
    "cost",
    "price",
    "age_min",
    "balance",
    "points",
];

fn has_any(name: &str, words: &str) -> bool {
    name.split('_').any(|word| words.split(' ').contains(&word))
}

impl Rule {
    fn matches(&self, name: &str) -> bool {
        let is_amount = matches!(self.field, "price" | "cost");
        self.needs.iter().all(|words| has_any(name, words))
            && !has_any(name, self.excludes)
            && !(is_amount && has_any(name, OTHER_AMOUNTS))
    }
}

/// Returns whether a row's unit, such as `CS`, is a case.
pub(super) fn is_in_cases(unit: &str) -> bool {
    has_any(&normalize_column_name(unit), CASE_WORDS)
}

/// Returns whether a column holds quantities on hand.
pub(super) fn is_quantity(name: &str) -> bool {
    let plain = normalize_column_name(name);
    has_any(&plain, QUANTITY_WORDS) && !has_any(&plain, OTHER_QUANTITIES) && !name.ends_with('?')
}

/// Returns the words of a quantity's column that say where it is, as they are written.
pub(super) fn location_in(name: &str) -> String {
    let is_general = |word: &&str| {
        let plain = normalize_column_name(word);
        plain.is_empty() || has_any(&plain, QUANTITY_WORDS) || has_any(&plain, QUANTITY_QUALIFIERS)
    };

    // A location in brackets may contain any word, as in `Stock room`.
    if let Some((_, rest)) = name.split_once(['[', '(']) {
        return rest.trim_end_matches([']', ')']).to_owned();
    }
    let words = name.split([' ', '_']).collect_vec();
    let start = words.iter().take(2).take_while(|it| is_general(it)).count();
    let mut rest = &words[start..];
    if start == 0 || rest.iter().all(is_general) {
        rest = &rest[..rest.len() - rest.iter().rev().take_while(|it| is_general(it)).count()];
    }
    rest.iter()
        .skip_while(|it| normalize_column_name(it).is_empty())
        .join(" ")
}

impl Header {
    /// Assigns each missing field to the only column that has its words. A column named `new` precedes the others.
    pub(super) fn recognize_words(&mut self, sample: &[&Row], map: &ColumnMap) {
        let names = self
            .english
            .iter()
            .map(|it| normalize_column_name(it))
            .collect_vec();
        let known = fields(self.kind).collect_vec();

        for rule in RULES.iter().filter(|it| known.contains(&it.field)) {
            let has_price = self.fields.iter().flatten().any(|it| it.contains("price"));
            if self.has(rule.field) || (rule.field == "price" && has_price) {
                continue;
            }

            let is_free = |place: &usize| {
                self.fields[*place].is_none() && !map.contains_key(&self.names[*place])
            };
            let mut fitting = (0..names.len()).filter(is_free).collect_vec();
            fitting.retain(|&place| rule.matches(&names[place]));
            fitting.retain(|&place| {
                !NUMBER_FIELDS.contains(&rule.field) || holds_numbers(sample, place)
            });
            // A customer's balance is a debt.
            if self.kind == ImportKind::Customers && rule.field == "balance" {
                fitting.retain(|&place| !has_any(&names[place], CREDIT_WORDS));
            }
            if fitting.len() > 1 {
                fitting.retain(|&place| has_any(&names[place], "new"));
            }

            if let [place] = fitting[..] {
                self.fields[place] = Some(rule.field);
            }
        }
    }

    /// Returns the unassigned columns that may hold the number of units in a case.
    fn pack_columns(&self, map: &ColumnMap) -> Vec<usize> {
        let is_pack = |place: &usize| {
            let name = normalize_column_name(&self.english[*place]);
            self.fields[*place].is_none()
                && !map.contains_key(&self.names[*place])
                && has_any(&name, PACK_WORDS)
                && !has_any(&name, "cost price upc barcode ean gtin code weight")
        };
        (0..self.names.len()).filter(is_pack).collect()
    }

    /// Assigns a delivery's case size if its quantities or costs are named after cases. If they are not, or if it has no case
    /// size, only a person can tell what was delivered.
    pub(super) fn recognize_cases(&mut self, map: &ColumnMap) {
        if self.has("case_size") {
            return;
        }

        let counts_cases = self.is_named("stock", CASE_WORDS) || self.is_named("cost", CASE_WORDS);
        match self.pack_columns(map)[..] {
            [place] if counts_cases && !self.is_named("stock", "units") => {
                self.fields[place] = Some("case_size")
            }
            [] if !counts_cases => {}
            _ => self.questions.push(i18n::admin::CASES_OR_UNITS.note()),
        }
    }

    /// Asks about costs that include a tax, which a store that reclaims it must not count as a cost.
    pub(super) fn question_gross_costs(&mut self) {
        let amount = if self.has("cost") {
            "cost"
        } else {
            "line_total"
        };
        if self.is_named(amount, GROSS_WORDS) {
            self.questions.push(i18n::admin::COST_INCLUDES_TAX.note());
        }
    }

    /// Returns whether the column for `field` has one of these words in its name.
    pub(super) fn is_named(&self, field: &str, words: &str) -> bool {
        self.column_index(field)
            .is_some_and(|place| has_any(&normalize_column_name(&self.english[place]), words))
    }

    /// Returns whether the file has a bare quantity beside an amount for each line, as no catalog does.
    pub(super) fn resembles_invoice(&self) -> bool {
        let names = self
            .english
            .iter()
            .map(|it| normalize_column_name(it))
            .collect_vec();
        let is_line_quantity = |name: &String| {
            matches!(name.as_str(), "qty" | "quantity")
                || has_any(name, "shipped ordered delivered received")
        };
        let is_line_amount = |name: &String| {
            has_any(name, "extended ext invoice")
                || matches!(name.as_str(), "amount" | "total" | "line_total")
        };
        self.kind != ImportKind::Delivery
            && names.iter().any(is_line_quantity)
            && names.iter().any(is_line_amount)
    }
}

/// Returns whether most of a column's filled cells have digits. An empty column might hold anything.
pub(super) fn holds_numbers(sample: &[&Row], place: usize) -> bool {
    let cells = sample
        .iter()
        .filter_map(|row| row.cells.get(place))
        .map(|cell| decode_cell(cell));
    let filled = cells.filter(|it| !it.is_empty()).collect_vec();
    filled
        .iter()
        .filter(|it| it.contains(|c: char| c.is_ascii_digit()))
        .count()
        * 2
        >= filled.len()
}
