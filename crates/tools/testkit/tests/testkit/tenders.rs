//! Limits the number of product files that match on the kind of a tender, instead of asking for a property.
//!
//! A file matches if it compares with, or has a pattern for, a variant of one of the [`TYPES`] or one of the
//! [`NAMES`], or if it lists several kinds or names. Constructing a tender or passing its kind does not count.

use crate::sources::sources;

const MATCHING_FILES_MAX: usize = 10;

const TYPES: [&str; 4] = [
    "Tender::",
    "TenderKind::",
    "PaymentMethod::",
    "FundOrigin::",
];
/// `points` and `account` are missing, because promotions and head office use those words for other things.
const NAMES: [&str; 11] = [
    "\"cash\"",
    "\"rounding\"",
    "\"foreign-cash\"",
    "\"voucher\"",
    "\"check\"",
    "\"store-credit\"",
    "\"gift-card\"",
    "\"ebt\"",
    "\"card\"",
    "\"standalone-card\"",
    "\"custom\"",
];

/// Returns the text after the bracket that closes an open one, or `None` if it stays open.
fn after_closing(text: &str) -> Option<&str> {
    let mut depth = 1;
    let end = text.find(|c| {
        depth += i32::from("({[".contains(c)) - i32::from(")}]".contains(c));
        depth == 0
    })?;
    Some(&text[end + 1..])
}

/// Whether the variant or name between these two texts is a pattern, is compared, or is in a list of names.
fn is_match(before: &str, after: &str) -> bool {
    let fields = after.trim_start().strip_prefix(['{', '(']);
    let after = fields.and_then(after_closing).unwrap_or(after);
    let after = after.trim_start_matches([')', ']', ' ', '\n']);
    let is_in_macro =
        (before.rsplit_once("matches!(")).is_some_and(|(_, rest)| after_closing(rest).is_none());

    let is_kind_listed = before.trim_end().ends_with('[');
    let before = before.trim_end_matches(|c: char| c.is_alphanumeric() || ":&([ \n".contains(c));
    let next = after.strip_prefix(',').unwrap_or_default().trim_start();
    is_in_macro
        || ["=", "!=", "| ", "if "]
            .iter()
            .any(|sign| after.starts_with(sign))
        || ["==", "!="].iter().any(|sign| before.ends_with(sign))
        || next.starts_with("..")
        || (before.ends_with("\",") && NAMES.iter().any(|name| next.starts_with(name)))
        || (is_kind_listed && next.starts_with("TenderKind::"))
}

fn matches_on_kind(source: &str) -> bool {
    let lines = source.lines().take_while(|line| *line != "mod tests {");
    let code = Vec::from_iter(lines.filter(|line| !line.trim_start().starts_with("//"))).join("\n");

    // The table of properties names the kinds through `Self`.
    if code.contains("impl TenderKind {") {
        return true;
    }

    TYPES.iter().chain(&NAMES).any(|word| {
        code.match_indices(word).any(|(start, _)| {
            let before = &code[..start];
            let after = &code[start + word.len()..];
            let is_kind = !word.ends_with("::") || after.starts_with(char::is_uppercase);
            is_kind
                && !before.ends_with(char::is_alphanumeric)
                && is_match(before, after.trim_start_matches(char::is_alphanumeric))
        })
    })
}

#[test]
fn few_product_files_match_on_the_kind_of_tender() {
    let mut files = sources();
    files.retain(|(path, _)| {
        !path.starts_with("simulations/") && !path.starts_with("crates/tools/")
    });
    files.retain(|(_, text)| matches_on_kind(text));

    let paths = Vec::from_iter(files.iter().map(|(path, _)| path));
    println!("{paths:#?}");
    assert!(
        (1..=MATCHING_FILES_MAX).contains(&paths.len()),
        "use a property from catalog/src/tender_kind.rs or an accessor of `Tender`"
    );
}

#[test]
fn tells_matching_from_constructing() {
    for (code, expected) in [
        ("Tender::Card { card, .. } => 1,", true),
        ("Tender::Card { card, .. } if late => 1,", true),
        ("if let Some(Tender::Card { card, .. }) = tender {", true),
        ("matches!(tender, model::Tender::Cash { .. })", true),
        ("Amount { with: PaymentMethod::Ebt, .. } => 1,", true),
        ("with == Some(PaymentMethod::Ebt)", true),
        ("tender.kind() != \"rounding\"", true),
        ("\"check\" | \"other\" => 1,", true),
        ("[\"cash\", \"check\", \"voucher\"]", true),
        ("next.kind == TenderKind::StandaloneCard", true),
        ("kind == &TenderKind::Cash", true),
        ("[TenderKind::Cash, TenderKind::Check]", true),
        ("impl TenderKind {", true),
        ("Ok(Tender::Cash { amount })", false),
        ("tenders.iter().map(Tender::amount) == other", false),
        (
            "if matches!(a, B) { pay(TenderKind::Cash, \"cash\"); }",
            false,
        ),
    ] {
        assert_eq!(matches_on_kind(code), expected, "{code}");
    }
}
