//! Checks that all languages have the same messages and that every message is used. This covers every crate
//! with a `texts` directory.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use fluent_syntax::ast::{Entry, Expression, InlineExpression, Message, Pattern, PatternElement};
use i18n::{Language, Locale};
use money::Money;

#[expect(dead_code, reason = "only build scripts generate code")]
#[path = "../generate.rs"]
mod generate;

/// The arguments and attributes of a message.
#[derive(Debug, PartialEq, Eq)]
struct Shape {
    arguments: BTreeSet<String>,
    attributes: BTreeSet<String>,
}

type Shapes = BTreeMap<String, Shape>;

/// Returns the workspace crates that have a `texts` directory.
fn crates() -> Vec<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let dirs = [
        root.join("crates/domain"),
        root.join("crates/back-office"),
        root,
    ]
    .into_iter()
    .flat_map(|dir| std::fs::read_dir(dir).expect("the directory is readable"))
    .flatten()
    .map(|entry| entry.path());
    let found: Vec<PathBuf> = dirs
        .filter(|path| path.join("texts/en.ftl").exists())
        .collect();
    assert!(!found.is_empty());
    found
}

#[track_caller]
fn shapes(dir: &Path, language: Language) -> Shapes {
    let path = dir.join(format!("texts/{}.ftl", language.code()));
    let file = path.display();
    let source = std::fs::read_to_string(&path).expect("every language has a file");
    let resource = fluent_syntax::parser::parse(source.as_str());
    let resource = resource.unwrap_or_else(|(_, errors)| panic!("{file}: {errors:?}"));
    let mut shapes = Shapes::new();
    for entry in resource.body {
        if let Entry::Message(message) = entry {
            let id = message.id.name.to_owned();
            let shape = shape(&message).unwrap_or_else(|wrong| panic!("{file}: {id}{wrong}"));
            let before = shapes.insert(id.clone(), shape);
            assert!(before.is_none(), "{file}: {id} is defined twice");
        }
    }
    shapes
}

/// Validates a message and returns its shape. The error text is meant to be appended to the message id.
fn shape(message: &Message<&str>) -> Result<Shape, String> {
    let value = message.value.as_ref().ok_or(" is empty")?;
    let mut arguments = BTreeSet::new();
    collect_arguments(value, &mut arguments)?;
    if arguments.is_empty() && value.elements.len() != 1 {
        return Err(" spans more than one line".to_owned());
    }
    let mut attributes = BTreeSet::new();
    for attribute in &message.attributes {
        let name = attribute.id.name;
        // These attributes exist only in English. `generate.rs` reads their arguments.
        if ["gb", "details"].contains(&name) {
            continue;
        }
        if !matches!(
            attribute.value.elements.as_slice(),
            [PatternElement::TextElement { .. }]
        ) {
            return Err(format!(".{name} is not a single line of plain text"));
        }
        attributes.insert(name.to_owned());
    }
    Ok(Shape {
        arguments,
        attributes,
    })
}

fn collect_arguments(pattern: &Pattern<&str>, found: &mut BTreeSet<String>) -> Result<(), String> {
    for element in &pattern.elements {
        let PatternElement::Placeable { expression } = element else {
            continue;
        };

        let (Expression::Inline(inline)
        | Expression::Select {
            selector: inline, ..
        }) = expression;
        let InlineExpression::VariableReference { id } = inline else {
            return Err(format!(
                " has a placeable that is not an argument: {inline:?}"
            ));
        };
        found.insert(id.name.to_owned());

        if let Expression::Select { variants, .. } = expression {
            for variant in variants {
                collect_arguments(&variant.value, found)?;
            }
        }
    }
    Ok(())
}

#[test]
fn all_languages_have_the_same_messages_and_arguments() {
    for dir in crates() {
        let english = shapes(&dir, Language::English);
        for language in Language::ALL {
            let other = shapes(&dir, language);
            let code = language.code();
            for (id, shape) in &english {
                assert_eq!(other.get(id), Some(shape), "{code}: {id}");
            }
            let mut ids = other.keys();
            let surplus = ids.find(|id| !english.contains_key(*id));
            assert_eq!(surplus, None, "the message exists only in {code}");
        }
    }
}

#[test]
fn every_message_is_used() {
    let own = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut unused = Vec::new();
    for dir in crates() {
        // The lane's messages can be used from any crate.
        let source_dirs = if dir.ends_with("i18n") {
            ["../..", "../../../node", "../../../ui"]
                .map(|all| own.join(all))
                .to_vec()
        } else {
            vec![dir.join("src")]
        };
        let sources: String = source_dirs.into_iter().map(read_sources).collect();
        let index = SourceIndex::from_source(&sources);
        for id in shapes(&dir, Language::English).into_keys() {
            // A message's only arguments may be in its details.
            if !index.is_used(&id, true) && !index.is_used(&id, false) {
                unused.push(id);
            }
        }
    }
    assert!(unused.is_empty(), "unused messages: {unused:?}");
}

/// The back office looks its messages up at run time, so the compiler cannot check these calls.
#[test]
fn back_office_messages_exist_and_get_their_arguments() {
    /// The calls that take a message id, with the position of that argument.
    const LOOKUPS: &[(usize, &[&str])] = &[
        (
            0,
            &[
                "column(",
                "numeric(",
                "when_empty(",
                "hint(",
                "optional_column(",
                "optional_numeric(",
                "cx.page(",
                "page_with_actions(",
                "page_with_header(",
                "form_page(",
                "cx.card(",
                "card_with_aside(",
                "cx.figure(",
                "table.total(",
                "cx.invalid(",
            ],
        ),
        (
            1,
            &[
                "t!(",
                "form::buttons(",
                "form::search(",
                "cx.read(",
                "DataCell::label(",
                "cx.notice(",
                "cx.tab(",
                "cx.tag(",
                "page_tab(",
                "view_tab(",
                "small_button(",
                "action_button(",
                "reject(",
                "cx.done(",
                "done_with_undo(",
                "cx.saved(",
            ],
        ),
        (
            2,
            &[
                "DataTable::new(",
                "field(",
                "date_field(",
                "cx.button(",
                "page_button(",
                "main_button(",
                "save_form(",
                "save_record(",
            ],
        ),
    ];
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../back-office");
    let mut wrong = Vec::new();
    let mut calls = 0;
    for name in ["office", "office-lane", "office-hq"] {
        let mut known = shapes(&root.join("office"), Language::English);
        for (id, shape) in shapes(&root.join(name), Language::English) {
            if known.insert(id.clone(), shape).is_some() && name != "office" {
                wrong.push(format!("{name}: {id} is hidden by a shared message"));
            }
        }
        let sources = read_sources(root.join(name).join("src"));

        // Tables and variables hold ids too. Any literal that looks like a member of a known family must exist.
        let families = BTreeSet::from_iter(known.keys().filter_map(|id| id.split('-').next()));
        for literal in sources.split('"') {
            let is_id = literal
                .split_once('-')
                .is_some_and(|(family, _)| families.contains(family))
                && literal.chars().all(|c| c.is_ascii_lowercase() || c == '-')
                && !literal.ends_with('-');
            if is_id && !known.contains_key(literal) && literal != "access-control-allow-origin" {
                wrong.push(format!("{name}: {literal}"));
            }
        }

        let lookups = LOOKUPS.iter().flat_map(|&(place, openings)| {
            let found = openings.iter().flat_map(|it| sources.match_indices(it));
            found.map(move |(at, opening)| (at, opening, place))
        });
        for (at, opening, place) in lookups {
            if sources[..at].ends_with(|c: char| c.is_alphanumeric() || "`_".contains(c)) {
                continue;
            }
            let arguments = split_arguments(&sources[at + opening.len()..]);
            let literal = arguments.get(place).and_then(|it| it.strip_prefix('"'));
            let Some(id) = literal.and_then(|it| it.strip_suffix('"')) else {
                continue;
            };
            let names = arguments.iter().filter_map(|it| it.split('=').next());
            let given = BTreeSet::from_iter(names.skip(2).map(|name| name.trim().to_owned()));
            if !known
                .get(id)
                .is_some_and(|it| it.arguments.is_subset(&given))
            {
                wrong.push(format!("{name}: {id} with {given:?}"));
            }
            calls += 1;
        }
    }
    assert!(calls > 100 && wrong.is_empty(), "{wrong:#?}");
}

/// Splits the code after a call's opening parenthesis into the call's arguments.
fn split_arguments(code: &str) -> Vec<&str> {
    let mut arguments = Vec::new();
    let mut start = 0;
    let mut depth = 0;
    for (at, c) in code.char_indices() {
        depth += i32::from("([{".contains(c)) - i32::from(")]}".contains(c));
        if depth < 0 || (depth == 0 && c == ',') {
            arguments.push(code[start..at].trim());
            start = at + 1;
        }
        if depth < 0 {
            break;
        }
    }
    arguments
}

/// An index of the paths and string literals in the source code, for fast lookup of each message.
struct SourceIndex<'s> {
    /// The last two segments of each path.
    paths: BTreeSet<&'s str>,
    /// The source split at double quotes, which yields the string literals and the code between them.
    strings: BTreeSet<&'s str>,
}

impl SourceIndex<'_> {
    fn from_source(sources: &str) -> SourceIndex<'_> {
        let is_path = |c: char| c.is_alphanumeric() || c == '_' || c == ':';
        let paths = sources.split(|c| !is_path(c)).map(|path| {
            let before = path.rmatch_indices("::").nth(1);
            before.map_or(path, |(at, colons)| &path[at + colons.len()..])
        });
        SourceIndex {
            paths: paths.collect(),
            strings: sources.split('"').collect(),
        }
    }

    /// Returns whether the source code uses a message. The code may name the generated type, contain the id,
    /// or build the id from its prefix at run time.
    fn is_used(&self, id: &str, has_arguments: bool) -> bool {
        let (family, name) = generate::path(id, has_arguments);
        let path = match family {
            "" => name,
            _ => format!("{family}::{name}"),
        };
        let start = format!("{family}-{{");
        let by_name = self.strings.range(start.as_str()..).next();
        self.paths.contains(path.as_str())
            || self.strings.contains(id)
            || self.strings.contains(format!("{family}-").as_str())
            || by_name.is_some_and(|string| string.starts_with(&start))
// The back office's own test compares these with the permissions.
|| id.starts_with("staff-can-")
    }
}

/// Concatenates all non-test Rust sources in a directory.
fn read_sources(dir: PathBuf) -> String {
    let mut sources = String::new();
    for entry in std::fs::read_dir(dir).into_iter().flatten().flatten() {
        let path = entry.path();
        if path.is_dir() && !path.ends_with("tests") {
            sources += &read_sources(path);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            sources += &std::fs::read_to_string(path).expect("sources are text");
        }
    }
    sources
}

#[test]
fn selects_plural_forms_without_isolation_marks() {
    let messages = Language::ALL.map(|language| {
        [1_usize, 3].map(|count| i18n::unsent::Redirected { count, lane: "2" }.localize(language))
    });
    assert_eq!(
        messages,
        [
            [
                "1 document will print at 2.",
                "3 documents will print at 2."
            ],
            [
                "1 Beleg wird an 2 gedruckt.",
                "3 Belege werden an 2 gedruckt."
            ],
            [
                "1 document sera imprimé à 2.",
                "3 documents seront imprimés à 2."
            ],
            [
                "1 documento se imprimirá en 2.",
                "3 documentos se imprimirán en 2."
            ],
        ]
    );
}

fn locale(tag: &str) -> Locale {
    let (language, country) = tag.split_once('-').unwrap_or((tag, ""));
    let language = Language::ALL
        .into_iter()
        .find(|known| known.code() == language);
    Locale::new(
        language.expect("a supported language"),
        country.parse().ok(),
    )
}

#[test]
fn amounts_dates_and_times_follow_the_locale() {
    for (tag, currency, expected) in [
        ("en-US", "USD", "$1,850.88 | 12/26/2005 6:00 PM"),
        ("es-US", "USD", "$1,850.88 | 12/26/2005 6:00 p.m."),
        ("en-GB", "GBP", "£1,850.88 | 26/12/2005 18:00"),
        ("en-IE", "EUR", "€1,850.88 | 26/12/2005 18:00"),
        ("en-CA", "CAD", "$1,850.88 | 2005-12-26 6:00 p.m."),
        ("fr-CA", "CAD", "1\u{a0}850,88 $ | 2005-12-26 18 h 00"),
        ("de-DE", "EUR", "1.850,88 € | 26.12.2005 18:00"),
        ("en-DE", "EUR", "1.850,88 € | 26.12.2005 18:00"),
        ("de-CH", "CHF", "CHF 1'850.88 | 26.12.2005 18:00"),
        ("fr-FR", "EUR", "1\u{a0}850,88 € | 26/12/2005 18:00"),
        ("es-ES", "EUR", "1.850,88 € | 26/12/2005 18:00"),
        ("es-MX", "MXN", "$1,850.88 | 26/12/2005 6:00 p.m."),
        ("en", "USD", "$1850.88 | 2005-12-26 18:00"),
    ] {
        let locale = locale(tag);
        let amount = Money::parse("1850.88", currency.parse().unwrap()).unwrap();
        let money = locale.format_money(amount);
        let time = locale.format_date_time("2005-12-26 18:00");
        assert_eq!(format!("{money} | {time}"), expected, "{tag}");
        // Whatever is shown can be typed back in.
        let typed_amount = locale.format_amount(amount);
        let typed_date = locale.format_date("2005-12-26");
        assert_eq!(
            locale.parse_amount(&typed_amount).as_deref(),
            Some("1850.88"),
            "{tag}"
        );
        assert_eq!(
            locale.parse_date(&typed_date).as_deref(),
            Some("2005-12-26"),
            "{tag}"
        );
    }
    let us = locale("en-US");
    assert_eq!(
        ["00:05", "12:00"].map(|time| us.format_time(time)),
        ["12:05 AM", "12:00 PM"]
    );
    assert_eq!(
        ["-999.00", "-1234567.00"].map(|amount| us.format_number(amount)),
        ["-999.00", "-1,234,567.00"]
    );
}

#[test]
fn typed_numbers_accept_both_decimal_separators() {
    for (tag, typed, amount, quantity) in [
        ("en-US", "1,850", Some("1850"), Some("1.850")),
        ("en-US", "5,00", Some("5.00"), Some("5.00")),
        ("en-US", "0,455", Some("0.455"), Some("0.455")),
        ("en-US", "1,234,567", Some("1234567"), None),
        ("de-DE", "1.850", Some("1850"), Some("1.850")),
        ("de-DE", "18.50", Some("18.50"), Some("18.50")),
        ("de-DE", "1.234,50", Some("1234.50"), Some("1234.50")),
        ("de-DE", ",5", Some("0.5"), Some("0.5")),
        ("de-DE", "12,", Some("12"), Some("12")),
        ("de-DE", "1,2,3", None, None),
        ("de-DE", "10%", None, None),
        ("de-DE", ",", None, None),
    ] {
        assert_eq!(
            locale(tag).parse_amount(typed).as_deref(),
            amount,
            "{tag} {typed}"
        );
        assert_eq!(i18n::parse_decimal(typed).as_deref(), quantity, "{typed}");
    }
}

#[test]
fn typed_dates_are_read_in_the_order_of_the_locale() {
    for (tag, typed, expected) in [
        ("en-US", "3/4/2005", Some("2005-03-04")),
        ("en-US", "03042005", Some("2005-03-04")),
        ("en-GB", "3/4/2005", Some("2005-04-03")),
        ("de-DE", "03042005", Some("2005-04-03")),
        ("de-DE", "2005-03-04", Some("2005-03-04")),
        ("de-DE", "29.2.2004", Some("2004-02-29")),
        ("de-DE", "29.2.2005", None),
        ("en-CA", "3/4/2005", None),
        ("en-US", "12/31/99", None),
    ] {
        assert_eq!(
            locale(tag).parse_date(typed).as_deref(),
            expected,
            "{tag} {typed}"
        );
    }
}

#[test]
fn british_stores_get_british_terms() {
    let check = ["en-US", "en-GB", "fr-GB"].map(|tag| i18n::tender::CHECK.localize(locale(tag)));
    assert_eq!(check, ["Check", "Cheque", "Chèque"]);
}

#[test]
fn technical_details_can_be_removed() {
    for reason in [
        "refused (os error 111)",
        "[::1]:80 is down",
        "an unmatched ] bracket",
        "an unmatched [",
    ] {
        let message = i18n::hq::Unreachable { reason }.localize(Language::German);
        assert!(i18n::has_details(&message), "{message}");
        let embedded = format!("{message}. {}", i18n::details(&message));
        assert_eq!(
            i18n::without_details(&embedded),
            "die Zentrale ist nicht erreichbar."
        );
    }
    assert_eq!(
        i18n::only_details(&i18n::details("a [b] c")),
        Some("a [b] c")
    );
}
