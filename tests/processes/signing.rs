//! Tests fiscal signatures on receipts: what the receipts show, and that the signature chain verifies.

use model::{
    CartCommand, Command, ReceiptId, ReturnCommand, SessionCommand, Signature, SignatureLink,
};
use serde_json::Value;

use crate::common::{Lane, Store, path_str, plain_items, run_json, runtime};

/// Waits until the last receipt is signed, and returns its number and signature.
async fn signed(lane: &Lane) -> (ReceiptId, SignatureLink) {
    let is_signed = |signature: &Option<Signature>| matches!(signature, Some(Signature::Signed(_)));
    let view = lane
        .wait_for_view("a signature", |view| {
            let last = view.register.last_receipt.as_ref();
            last.is_some_and(|last| is_signed(&last.detail.signature))
        })
        .await;
    let last = view.register.last_receipt.expect("a receipt");
    match last.detail.signature {
        Some(Signature::Signed(link)) => (last.id, *link),
        other => panic!("{other:?}"),
    }
}

/// Runs `verify`, and returns the number of signatures checked and the report's notes.
fn run_verify(store: &Store) -> (u64, String) {
    let dir = store.lane_dir(1);
    let (code, report) = run_json(&["verify", path_str(&dir)]);
    assert_eq!(code, 0, "{report:#}");
    let checked = report["checked"].as_array().expect("checks").iter();
    let signed = |check: &&Value| {
        check["what"]
            .as_str()
            .is_some_and(|w| w.contains("receipts and voided sales signed"))
    };
    let count = checked.clone().find(signed).map(|c| c["count"].as_u64());
    (count.flatten().unwrap_or(0), report["notes"].to_string())
}

#[test]
fn every_receipt_is_signed_and_the_chain_can_be_checked() {
    runtime().block_on(async {
        let mut store = Store::start(1, false).await;
        let item = plain_items(1).remove(0);
        let lane = &mut store.lanes[0];
        lane.sign_in().await;
        lane.sell(&item).await;
        lane.execute(Command::Session(SessionCommand::SignOut))
            .await;
        lane.stop();
        let dir = lane.dir.clone();
        *lane = Lane::start_with(&dir, &["--fiscal"]).await;
        lane.sign_in().await;
        lane.wait_for_view("the signing device is active", |view| {
            view.register.signatures.key.is_some()
        })
        .await;
        lane.sell(&item).await;
        let (id, link) = signed(lane).await;
        assert_eq!((link.number, link.receipt.as_ref()), (2, Some(&id)));
        let path = format!("/v1/receipts/{id}?format=text");
        let document = lane.client.get_text(&path).await.expect("paper");
        let flat: String = document.split_whitespace().collect();
        assert!(flat.contains(&link.qr_code_text()), "{document}");

        // A voided sale and a return are signed too.
        lane.scan(&item).await;
        let reason = "no money".to_owned();
        lane.execute(Command::Cart(CartCommand::VoidCart { reason }))
            .await;
        lane.execute(Command::Return(ReturnCommand::Return {
            receipt: id.to_string(),
            line: 1,
            quantity: None,
            reason: "broken".to_owned(),
            restock: false,
            serial: None,
        }))
        .await;
        lane.pay_cash().await;
        let (_, refund) = signed(lane).await;
        assert_eq!(refund.number, 4);
        assert!(refund.text.contains("_USD-"), "{}", refund.text);

        // A sale left unsigned by a crash is signed exactly once after the restart.
        lane.sell(&item).await;
        lane.process.kill();
        *lane = Lane::start_with(&dir, &["--fiscal"]).await;
        let (_, after) = signed(lane).await;
        assert_eq!(after.number, 5);
        lane.stop();
        assert_eq!(run_verify(&store).0, 5);

        // Without a fiscal signing device, receipts are not signed, and `verify` does not report their
        // signatures as missing.
        let lane = &mut store.lanes[0];
        *lane = Lane::start(&dir).await;
        lane.wait_for_view("no device", |view| view.register.signatures.key.is_none())
            .await;
        lane.sell(&item).await;
        let shown = lane.wait_for_view("a receipt", |view| {
            let last = view.register.last_receipt.as_ref();
            last.is_some_and(|last| last.detail.signature.is_none())
        });
        shown.await;
        lane.stop();
        let (checked, notes) = run_verify(&store);
        assert_eq!(checked, 5);
        assert!(!notes.contains("waiting to be signed"), "{notes}");
    });
}
