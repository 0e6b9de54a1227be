//! Measures a product's page, and what photos cost a lane's start and its scans.

use std::time::Instant;

use anyhow::{Context, Result, ensure};
use catalog::Item;
use harness::Lane;

use super::{CART_LINES, FORM, Measurement, Session, execute, time_command};
use crate::store;

const STARTS: u32 = 3;
/// A photo of 256 by 256 pixels has about this size.
const PHOTO_BYTES: usize = 12_000;

/// Creates a product with 20 variants, and times its page.
pub(super) async fn measure_product(session: &Session, requests: usize) -> Result<Measurement> {
    let form = "description=Zephyr&price=20&option-1=Color&values-1=Red,Blue,Gray,Tan\
                &option-2=Size&values-2=XS,S,M,L,XL&_confirmed=yes";
    session.post("/items/product", FORM, form.into()).await?;

    let list = session.get("/items?q=zephyr").await?;
    let (_, rest) = list
        .split_once("/items/view?id=")
        .context("the product is not listed")?;
    let id = String::from_iter(rest.chars().take_while(char::is_ascii_digit));
    let path = format!("/items/variants?id={id}");
    ensure!(
        session.get(&path).await?.contains("XL"),
        "the variants are not shown"
    );

    session.measure("product page", &path, requests).await
}

/// Returns a form with a file that differs for each `number`. A lane reads only the header of a JPEG.
fn photo_form(number: usize) -> Vec<u8> {
    let head =
        b"--part\r\nContent-Disposition: form-data; name=\"photo\"; filename=\"photo.jpg\"\r\n\r\n\
                 \xff\xd8\xff\xc0\x00\x11\x08\x01\x00\x01\x00";
    let data = format!("{number:0PHOTO_BYTES$}");
    [
        head.as_slice(),
        data.as_bytes(),
        b"\xff\xd9\r\n--part--\r\n",
    ]
    .concat()
}

/// Times the lane's starts up to the first scan, and the scans right after them.
async fn measure_starts(lane: &mut Lane, label: &str, scans: u32) -> Result<[Measurement; 2]> {
    let mut starts = Vec::new();
    let mut times = Vec::new();
    for _ in 0..STARTS {
        lane.stop();
        store::wait_for_dir(&lane.dir).await?;

        let started = Instant::now();
        *lane = Lane::launch(&store::launcher().office(true), &lane.dir.clone(), &[]).await?;
        store::sign_in(&lane.client).await?;
        execute(&lane.client, store::scan_command(0)).await?;
        starts.push(started.elapsed());

        for n in 1..=scans.div_ceil(STARTS) {
            times.push(time_command(&lane.client, store::scan_command(n)).await?);
            if n % CART_LINES == 0 {
                execute(&lane.client, store::void_command()).await?;
                execute(&lane.client, store::scan_command(0)).await?;
            }
        }
        execute(&lane.client, store::void_command()).await?;
    }

    Ok([
        Measurement::from_durations(format!("start → first scan, {label}"), &starts),
        Measurement::from_durations(format!("scan after a start, {label}"), &times),
    ])
}

/// Gives each of `items` a photo, and compares the lane before and after.
pub(super) async fn measure_photos(
    lane: &mut Lane,
    items: &[Item],
    scans: u32,
) -> Result<Vec<Measurement>> {
    let before = measure_starts(lane, "no photos", scans).await?;

    let session = Session::open(&lane.client.office_link().await?).await?;
    for (number, item) in items.iter().enumerate() {
        let path = format!("/items/photo?id={}", item.id);
        session
            .post(
                &path,
                "multipart/form-data; boundary=part",
                photo_form(number),
            )
            .await?;
    }
    lane.wait_replicated().await;

    let after = measure_starts(lane, "with photos", scans).await?;
    let compared = after
        .into_iter()
        .zip(&before)
        .map(|(it, baseline)| it.against(baseline.p50));
    let compared = Vec::from_iter(compared);
    Ok(before.into_iter().chain(compared).collect())
}
