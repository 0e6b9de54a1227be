//! Checks that the amounts on the rendered screens read back, and that a cash button tenders what it says.

use catalog::Locale;
use itertools::{Itertools, iproduct};
use money::{Currency, Money};
use testkit::amounts::{currencies, number_formats, read, read_marked, typical_currencies};
use ui::numbers::{change_breakdown, suggested_cash_amounts};

use super::*;
use crate::support::script::TestCheckout;

impl TestWindow {
    /// Runs a script in a store that sells one item at this price.
    fn open_store(&mut self, price: Money, locale: Locale, script: &str) {
        let mut checkout = TestCheckout::new();
        checkout.lane().relocate(price, locale);
        checkout.wait(self.screen.ctx.input(|input| input.time * 1000.0) as u64);

        self.continue_from(checkout.after("@cashier").after(script));
    }

    /// Screen readers get the whole of a truncated text, so reading the screen does not reveal one.
    #[track_caller]
    fn assert_no_amount_is_cut(&self, currency: Currency, locale: Locale) {
        for text in self.truncated_texts() {
            let is_amount = read(text, currency, locale).is_some();
            let has_amount = is_amount || !read_marked(text, currency, locale).is_empty();
            assert!(!has_amount, "'{text}' is cut in {locale:?}");
        }
    }

    /// Returns every amount on screen that has a currency symbol.
    fn amounts(&self, currency: Currency, locale: Locale) -> BTreeSet<i64> {
        self.assert_no_amount_is_cut(currency, locale);

        let text = self.visible_text();
        let amounts = text
            .lines()
            .flat_map(|line| read_marked(line, currency, locale));
        amounts.map(Money::minor).collect()
    }
}

fn check(window: &mut TestWindow, currency: Currency, locale: Locale) {
    let case = format!("{currency} in {locale:?}");
    let units =
        |count: i64| Money::from_minor(count * 10_i64.pow(currency.minor_digits()), currency);

    // A price check includes the tax of 2.25%.
    window.open_store(units(2_000), locale, "!PriceCheck {10001} <Enter>");
    let checked = window.amounts(currency, locale);
    assert!(
        checked.contains(&units(2_045).minor()),
        "{case}:\n{}",
        window.visible_text()
    );

    // With tax, about 996 are due.
    window.open_store(units(974), locale, "{10001} <Enter>");
    let due = window.model().balance_due().expect(&case);
    let offered = suggested_cash_amounts(due)
        .into_iter()
        .take(3)
        .collect_vec();
    let labels = window
        .buttons()
        .into_iter()
        .filter_map(|it| it.accesskit_node().label());
    let marked = labels.filter(|label| !label.chars().all(|it| it.is_ascii_digit()));
    let bills = marked
        .filter_map(|label| Some((read(&label, currency, locale)?, label)))
        .collect_vec();
    assert_eq!(bills.iter().map(|it| it.0).collect_vec(), offered, "{case}");

    let expected = offered.iter().chain([&due]).map(|it| it.minor()).collect();
    assert_eq!(
        window.amounts(currency, locale),
        expected,
        "{case}:\n{}",
        window.visible_text()
    );

    let (bill, label) = bills.last().expect(&case);
    window.touch(label);
    let change = *bill - due;
    let shown = window.amounts(currency, locale);
    assert!(
        shown.contains(&change.minor()),
        "{case}:\n{}",
        window.visible_text()
    );

    // Without a sale, the cash buttons offer the smallest bills.
    let idle = suggested_cash_amounts(Money::from_minor(1, currency));
    let pieces = change_breakdown(change);
    let known = pieces
        .iter()
        .map(|it| it.1)
        .chain(idle)
        .chain([due, *bill, change, units(0)]);
    assert!(
        shown.is_subset(&known.map(Money::minor).collect()),
        "{case}:\n{}",
        window.visible_text()
    );

    let text = window.visible_text();
    let captions = text.lines().filter_map(|line| line.split_once(" × "));
    let captions = captions.map(|(count, value)| {
        (
            count.parse().expect(&case),
            read(value, currency, locale).expect(&case),
        )
    });
    let captions: Vec<(i64, Money)> = captions.dedup().collect();
    assert!(!captions.is_empty() || pieces.is_empty(), "{case}:\n{text}");
    assert!(pieces.starts_with(&captions), "{case}:\n{text}");
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn amounts_read_back_in_every_number_format() {
    let mut window = TestWindow::signed_in();
    for (currency, locale) in iproduct!(typical_currencies(), number_formats()) {
        check(&mut window, currency, locale);
    }
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn large_amounts_are_not_cut() {
    let mut window = TestWindow::signed_in();
    let formats = number_formats().into_iter().step_by(5).collect_vec();

    for (currency, locale, units) in iproduct!(typical_currencies(), formats, [12_345, 1_000_000]) {
        let price = Money::from_minor(units * 10_i64.pow(currency.minor_digits()), currency);
        window.open_store(price, locale, "{10001} <Enter>");
        assert!(window.model().balance_due().is_some_and(|due| due >= price));
        window.assert_no_amount_is_cut(currency, locale);

        window.play("F12");
        window.assert_no_amount_is_cut(currency, locale);
    }
}

#[test]
#[ignore = "slow: renders three screens for every currency and language"]
fn amounts_read_back_in_every_currency_and_language() {
    let mut window = TestWindow::signed_in();
    let formats = number_formats();

    for (turn, currency) in currencies().into_iter().enumerate() {
        for countries in formats.chunk_by(|one, other| one.language == other.language) {
            check(&mut window, currency, countries[turn % countries.len()]);
        }
    }
}
