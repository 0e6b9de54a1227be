//! Tests receipt printing: which documents print automatically, how jobs queue, and what survives a restart.

use testkit::printer::PrinterSimulator;

use crate::common::*;

async fn wait_for_printouts(printer: &PrinterSimulator, count: usize) {
    wait_until(&format!("{count} printouts"), async || {
        printer.printouts().len() == count
    })
    .await;
}

async fn start_with_printer() -> (Store, PrinterSimulator) {
    let printer = start_printer();
    let mut store = start_store(1, false).await;
    restart_with_printer(&mut store.lanes[0], &printer).await;
    store.lanes[0].sign_in().await;
    (store, printer)
}

async fn queued_jobs(lane: &Lane) -> u64 {
    lane.status()
        .await
        .printer
        .map_or(0, |printer| printer.waiting)
}

#[tokio::test]
async fn a_receipt_prints_once_and_the_drawer_opens() {
    let simulator = start_printer();
    let mut store = start_store(1, false).await;
    // Sales made before the printer was attached are not printed.
    let lane = &mut store.lanes[0];
    sign_in_and_sell(lane).await;
    lane.run_commands("out").await;

    restart_with_printer(lane, &simulator).await;
    lane.sign_in().await;
    lane.sell(ITEM).await;
    wait_for_printouts(&simulator, 1).await;
    wait_until("the drawer", async || simulator.drawer_pulse_count() == 1).await;
    let id = lane.last_receipt().await.id.to_string();
    let printouts = simulator.printouts();
    assert_contains!(printouts[0], &id, "|1R2");
    assert_lacks!(printouts[0], "REPRINT");

    lane.scan(ITEM).await;
    lane.run_commands("suspend").await;
    wait_for_printouts(&simulator, 2).await;
    lane.run_commands("no sale change for a customer").await;
    wait_until("the drawer", async || simulator.drawer_pulse_count() == 2).await;

    lane.run_cli("printer", &["--receipt", &id]);
    wait_for_printouts(&simulator, 3).await;
    assert_contains!(simulator.printouts()[2], "REPRINT");
    let (code, output) = run_at_lane(lane, "printer --receipt 9-9");
    assert!(code == 1 && output["ok"] == false, "{output}");
}

#[tokio::test]
async fn queued_receipts_survive_a_crash() {
    let (mut store, simulator) = start_with_printer().await;
    simulator.set_rows_left(Some(0));
    for _ in 0..3 {
        store.lanes[0].sell(ITEM).await;
    }
    let lane = &mut store.lanes[0];
    lane.wait_for_status("the lane reports why nothing prints", |status| {
        status.printer.as_ref().is_some_and(|printer| {
            let error_text = printer.error.as_deref().unwrap_or_default();
            printer.waiting == 3 && error_text.contains("out of paper")
        })
    })
    .await;
    // The drawer still opens.
    wait_until("the drawer", async || simulator.drawer_pulse_count() > 0).await;

    lane.kill();
    let pulses = simulator.drawer_pulse_count();
    restart_with_printer(lane, &simulator).await;
    wait_until("the jobs are back", async || queued_jobs(lane).await == 3).await;
    let output = success(run_at_lane(lane, "printer --cancel 2"));
    assert_eq!(json_items(&output["jobs"]).len(), 2);

    simulator.set_rows_left(None);
    wait_for_printouts(&simulator, 2).await;
    lane.wait_for_status("the queue is empty", |status| {
        status
            .printer
            .as_ref()
            .is_some_and(|p| p.waiting == 0 && p.error.is_none())
    })
    .await;
    assert_lacks!(simulator.printouts().concat(), "REPRINT");
    assert_eq!(
        simulator.drawer_pulse_count(),
        pulses,
        "the drawer does not open for earlier sales"
    );
    lane.stop();
    store.assert_verified();
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_lane_can_print_into_a_file_and_only_on_request() {
    let mut store = start_store(1, false).await;
    let printouts = store.path("printouts.txt");
    let lane = &mut store.lanes[0];
    lane.reopen(&["--printer", path_str(&printouts)]).await;
    sign_in_and_sell(lane).await;
    let written = || std::fs::read_to_string(&printouts).unwrap_or_default();
    wait_until("a receipt", async || !written().is_empty()).await;
    let settings = "receipts_on_request = true\nstore_name = \"Quiet store\"\n";
    lane.import("settings", settings).await;
    lane.wait_for_view("the new name", |view| view.store_name == "Quiet store")
        .await;
    let before = written();
    let id = lane.sell(ITEM).await.id.to_string();
    lane.run_cli("printer", &["--receipt", &id]);
    wait_until("the requested receipt", async || written() != before).await;
    let fresh = written().split_off(before.len());
    assert_eq!(fresh.matches("Quiet store").count(), 1, "{fresh}");
}

/// A black 16×16 square, as a PNG file.
const LOGO: &[u8] = include_bytes!("logo.png");

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn receipts_have_the_logo_and_related_documents_can_be_printed() {
    let (store, simulator) = start_with_printer().await;
    let lane = &store.lanes[0];
    let settings = store.write(
        "settings.toml",
        "store_name = \"Logo store\"\nreceipt_logo = \"logo.png\"\n\
                receipt_qr = \"https://example.com/{receipt}\"\n",
    );
    let import = with_manager_auth(&["import", path_str(&lane.dir), &settings]);
    assert_contains!(run_failing(&import), "logo.png");
    write_file(store.path("logo.png"), LOGO);
    run_ok(&import);
    lane.wait_for_view("the new name", |view| view.store_name == "Logo store")
        .await;

    let id = lane.sell(ITEM).await.id.to_string();
    wait_for_printouts(&simulator, 1).await;
    let printout = simulator.printouts().remove(0);
    // Expect the logo and a QR code. The QR code is 29 modules wide at 6 dots per module, and is printed
    // in bands of 64 rows.
    assert!(printout.starts_with("[16 by 16 dots]\n"), "{printout}");
    assert_eq!(printout.matches("[176 by ").count(), 3, "{printout}");
    let page = lane
        .get_text(&format!("/v1/receipts/{id}?format=html"))
        .await;
    let link = "<a href=\"https://example.com/1-000001-";
    assert_contains!(page, "data:image/png;base64,", link);

    lane.run_cli("printer", &["--gift-receipt", &id]);
    wait_for_printouts(&simulator, 2).await;
    assert_contains!(simulator.printouts()[1], "GIFT RECEIPT", "|1G1");
    // The sale was paid in cash and had no refund, so there is no card slip.
    assert_fails(
        run_json(&["printer", path_str(&lane.dir), "--card-slip", &id]),
        "not available for this receipt",
    );
    let gift = lane
        .get_text(&format!("/v1/receipts/{id}?attachment=gift-receipt"))
        .await;
    assert_contains!(gift, "GIFT RECEIPT");
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn queued_jobs_can_be_redirected_to_another_lane() {
    let [first, second] = [start_printer(), start_printer()];
    let mut store = start_store(2, false).await;
    restart_with_printer(&mut store.lanes[0], &first).await;
    store.wait_connected().await;
    first.set_rows_left(Some(0));
    let lane = &store.lanes[0];
    lane.sign_in().await;
    for _ in 0..2 {
        lane.sell(ITEM).await;
    }
    let stuck = |status: &api::LaneStatus| {
        let printer = status.printer.as_ref();
        printer.is_some_and(|printer| printer.waiting == 2 && printer.error.is_some())
    };
    lane.wait_for_status("both jobs are queued", stuck).await;

    // Retry, because a lane that has just started takes a moment to identify the running process of each peer.
    let redirect = |store: &Store| run_at_lane(&store.lanes[0], "printer --redirect");
    wait_for(
        "a refusal",
        async || redirect(&store),
        |(code, output)| *code == 1 && output["error"].to_string().contains("it has no printer"),
    )
    .await;
    assert_eq!(queued_jobs(lane).await, 2);

    restart_with_printer(&mut store.lanes[1], &second).await;
    store.wait_connected().await;
    let (_, output) = wait_for("success", async || redirect(&store), |(code, _)| *code == 0).await;
    assert_eq!(output["sent"]["jobs"], 2);
    assert_eq!(output["sent"]["lane_number"], 2, "{output}");
    wait_for_printouts(&second, 2).await;
    let printouts = second.printouts().concat();
    for barcode in ["|1R1", "|1R2"] {
        assert_eq!(printouts.matches(barcode).count(), 1, "{printouts}");
    }
    assert_lacks!(printouts, "REPRINT");

    // The local queue is now empty, and the next sale prints locally once there is paper.
    first.set_rows_left(None);
    store.lanes[0].sell(ITEM).await;
    wait_for_printouts(&first, 1).await;
    assert_contains!(first.printouts()[0], "|1R3");
    store.lanes[0]
        .wait_for_json("/v1/printer", |queue| queue["jobs"] == json!([]))
        .await;
    assert_fails(redirect(&store), "No print jobs are waiting");

    // A setting makes the redirection automatic.
    let lane = &store.lanes[0];
    wait_until("the queue is empty", async || queued_jobs(lane).await == 0).await;
    first.set_rows_left(Some(0));
    lane.import("settings", "print_redirect_after_s = 1").await;
    lane.sell(ITEM).await;
    wait_for_printouts(&second, 3).await;
    assert_lacks!(second.printouts()[2], "REPRINT");
    assert_eq!(first.printouts().len(), 1);
}
