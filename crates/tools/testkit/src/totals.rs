//! Assertions that totals and receipts are internally consistent.

use model::{Receipt, Totals};
use money::{Currency, Money};

fn sum<T>(parts: impl IntoIterator<Item = T>, amount: impl Fn(T) -> Money) -> Money {
    parts
        .into_iter()
        .fold(Money::zero(Currency::USD), |sum, part| sum + amount(part))
}

/// Asserts that each total equals the sum of its parts, whether it is broken down by line, by promotion or by
/// tax.
pub fn assert_totals_add_up(totals: &Totals) {
    let lines = &totals.lines;
    assert_eq!(totals.gross, sum(lines, |l| l.extended));
    assert_eq!(totals.discount, sum(lines, |l| l.discount));
    assert_eq!(totals.discount, sum(&totals.promotions, |p| p.amount));
    for line in lines {
        assert_eq!(line.discount, sum(&line.promotions, |p| p.amount));
    }
    for whole in &totals.promotions {
        let parts = lines.iter().flat_map(|line| &line.promotions);
        let parts = parts.filter(|part| part.promotion == whole.promotion);
        assert_eq!(whole.amount, sum(parts, |part| part.amount));
    }
    assert_eq!(totals.deposits, sum(lines, |l| l.deposit));
    let tax = sum(lines, |l| l.tax);
    assert_eq!(totals.tax_added + totals.tax_included, tax);
    assert_eq!(tax, sum(&totals.taxes, |t| t.amount));
    let net = sum(lines, |l| l.net());
    let taxable = sum(lines, |l| l.taxable_amount());
    assert_eq!(taxable, sum(&totals.taxes, |t| t.taxable));
    for line in lines.iter().filter(|l| !l.tax_detail.parts.is_empty()) {
        assert_eq!(line.tax, sum(&line.tax_detail.parts, |p| p.amount));
    }
    for tax in totals.taxes.iter().filter(|t| !t.parts.is_empty()) {
        assert_eq!(tax.amount, sum(&tax.parts, |p| p.amount));
    }
    assert_eq!(totals.total, net + totals.deposits + totals.tax_added);
    // A return line's net amount is never positive, and a sale line's is never negative.
    assert!(lines.iter().all(|l| if l.extended.is_negative() {
        l.net().minor() <= 0
    } else {
        !l.net().is_negative()
    }));
}

/// Asserts that a receipt's tenders minus change equal its total, and that its lines match the priced lines.
pub fn assert_receipt_balances(receipt: &Receipt) {
    assert_totals_add_up(&receipt.totals);
    let tendered = sum(&receipt.tenders, |t| t.amount());
    assert_eq!(tendered - receipt.change, receipt.totals.total);
    assert!(!receipt.change.is_negative());
    assert!(receipt.lines.iter().all(|line| !line.voided));
    let lines = receipt.lines.iter().map(|line| line.number);
    assert!(lines.eq(receipt.totals.lines.iter().map(|total| total.line)));
}
