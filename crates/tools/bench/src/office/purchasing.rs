//! Measures suggested orders and labels in a store in which every item has stock, one supplier and a promotion.

use anyhow::{Context, Result, ensure};
use catalog::{Item, RecordId};
use harness::Lane;

use super::{FORM, Measurement, Session, time};

const PROMOTION: &str = "schema = 1\n[[promotion]]\nid = 'flyer'\nname = 'Flyer'\npercent_off = 10\neverything = true\n";
const PRINT_PATH: &str = "/stock/labels/print";
/// A file with 1,000 labels is larger than this.
const FILE_BYTES_MIN: usize = 500_000;

pub(super) async fn measure(
    lane: &Lane,
    items: &[Item],
    requests: usize,
) -> Result<Vec<Measurement>> {
    let mut file = "item_id,supplier,case_size,min_stock,stock\n".to_owned();
    for (number, item) in items.iter().enumerate() {
        file += &format!("{},Acme,6,10,{}\n", item.id.exact_code(), number % 40);
    }
    lane.import("items", &file).await;
    lane.import("promotions", PROMOTION).await;

    let session = Session::open(&lane.client.office_link().await?).await?;
    let order = "/stock/orders/new?supplier=Acme";
    ensure!(
        session.get(order).await?.contains("order-line"),
        "nothing is suggested"
    );
    let mut all = vec![
        session.measure("suggested order", order, requests).await?,
        session
            .measure("queue of labels", "/stock/labels", requests)
            .await?,
    ];

    let page = session.get(PRINT_PATH).await?;
    let (_, rest) = page
        .split_once("name=\"batch\" value=\"")
        .context("there are no labels")?;
    let batch = String::from_iter(rest.chars().take_while(char::is_ascii_hexdigit));

    for (name, media) in [
        ("1,000 labels, PDF", "Avery-5160"),
        ("1,000 labels, ZPL", "zpl-file-572"),
    ] {
        let form = format!("batch={batch}&media={media}&kind=shelf&copies=1&start=1");
        let print = async || {
            let response = session
                .send(PRINT_PATH, FORM, form.clone().into())
                .await?
                .error_for_status()?;
            ensure!(
                response.bytes().await?.len() > FILE_BYTES_MIN,
                "{media} was not printed"
            );
            Ok(())
        };

        let mut times = Vec::new();
        for _ in 0..requests.max(1) {
            times.push(time(print()).await?);
        }
        all.push(Measurement::from_durations(name, &times).against(session.baseline));
    }
    Ok(all)
}
