//! Checks that the amounts on a printed receipt read back, in every currency and number format.

use devices::{ReceiptStyle, receipt_document, render_text};
use model::Receipt;
use testkit::amounts::{read, stores};

use super::{plain, receipt};

#[test]
#[ignore = "slow; run with --include-ignored"]
fn every_amount_on_a_receipt_reads_back() {
    let sales = [
        ("996.00", "10000.00"),
        ("1000000.00", "2000000.00"),
        ("-1000.00", "-1022.50"),
    ];
    let sales = sales.map(|(price, cash)| receipt(&[plain("Rug", price)], &[], &[cash]));
    let sales = serde_json::to_string(&sales).unwrap();

    let stores = stores();
    for same_currency in stores.chunk_by(|one, other| one.0 == other.0) {
        // The receipts keep their minor units, so their decimal places vary with the currency.
        let currency = same_currency[0].0;
        let sales: Vec<Receipt> =
            serde_json::from_str(&sales.replace("USD", currency.code())).unwrap();

        for ((_, locale), sale) in itertools::iproduct!(same_currency, &sales) {
            let style = ReceiptStyle {
                locale: *locale,
                ..ReceiptStyle::default()
            };
            let text = render_text(&receipt_document(sale, &style));

            // Amounts are in the last column of the rows below the header, before any tax letter.
            let body = text.lines().skip_while(|row| !row.starts_with("Rug"));
            let last_words =
                body.filter_map(|row| row.trim_end_matches([' ', 'A']).rsplit(' ').next());
            let amounts =
                Vec::from_iter(last_words.filter_map(|word| read(word, currency, *locale)));

            let totals = &sale.totals;
            let mut expected = vec![
                totals.gross,
                totals.gross,
                totals.tax_added,
                totals.total,
                sale.tenders[0].amount(),
            ];
            if !totals.total.is_negative() {
                expected.push(sale.change);
            }
            assert!(
                amounts.starts_with(&expected),
                "{amounts:?} in {locale:?}:\n{text}"
            );
            assert_eq!(amounts.last(), Some(&totals.tax_added), "{text}");
        }
    }
}
