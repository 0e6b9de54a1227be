//! First-time setup, sample data and joining, against real lanes.

use std::time::Duration;

use catalog::Language;
use lane_http::LaneClient;
use ui::state::MissingInput;

use super::driver::{NewRegister, OWNER_PIN, TestDevices, TestStore, TestWindow, owner_client};
use crate::common::*;

/// Sets up a German store with sample data by touch, and stops at the devices step.
fn create_german_store(window: &mut TestWindow) {
    window
        .tap("Deutsch")
        .tap("Neue Filiale anlegen")
        .tap("Land");
    window.type_by_touch("deu").tap("Deutschland");
    window
        .wait_for("TSE")
        .screenshot("setup-country")
        .tap("Weiter");
    window
        .type_by_touch("Eck")
        .tap("Straße und Hausnummer")
        .type_text("Weg 1");
    window
        .tap("Steuernummer oder USt-IdNr.")
        .type_text("DE12")
        .screenshot("setup-store");
    window.tap("Weiter").type_by_touch("Ada");
    for field in ["employee-new-pin", "employee-pin-again"] {
        window
            .tap(window.model().localize(field))
            .type_by_touch(OWNER_PIN);
    }
    window
        .tap("Weiter")
        .tap("Beispieldaten")
        .tap("Filiale anlegen");
    window.wait_until("the sign-in", |model| model.is_signed_in());
}

fn import(client: &LaneClient, items: &str) {
    let report = block_on(client.import(Some("items"), items.into(), &mut |_| ()));
    assert_eq!(report.expect("the file imports")["problem_count"], 0);
}

/// Sells these codes for exact cash, and returns the total.
fn sell(window: &mut TestWindow, codes: &[&str]) -> String {
    for code in codes {
        window.scan(code);
    }
    let total = window
        .model()
        .total_due()
        .expect("an open sale")
        .to_string();
    window.key("Shift+F12");
    window.wait_for_receipt();
    window.key("Escape");
    total
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_german_store_is_set_up_by_touch_and_can_remove_its_sample_data() {
    let devices = TestDevices::start();
    let register = NewRegister::start(&["--printer", &devices.printer_address()]);
    let mut window = register.window();
    create_german_store(&mut window);
    window
        .screenshot("setup-devices")
        .tap("Weiter")
        .tap("Drucken");
    devices.wait_for_printout(&window.shown_code());
    window.screenshot("setup-recovery-key").tap("Zur Kasse");
    window.wait_for("Bananen").screenshot("setup-finished");
    assert_eq!(window.view().lane_name, "Kasse 1");

    // The third avocado is free.
    assert_eq!(sell(&mut window, &["3*4225"]), "2.98");
    let receipt = devices.wait_for_printout("Avocado");
    assert_contains!(
        receipt,
        "Eck",
        "Weg 1",
        "USt-IdNr. DE12",
        "7",
        "Vielen Dank"
    );

    // No sample offer applies to a new item, or to a sample item that the owner has edited.
    let client = owner_client(&register.dir);
    import(
        &client,
        "item_id,description,department,price\n7001,Torte,Backwaren,80.00\n",
    );
    import(&client, "item_id,price\nSAMPLE-02,2.00\n");
    assert_eq!(sell(&mut window, &["SAMPLE-C1", "7001", "3*4225"]), "86.00");

    crate::processes::segments::ask(&register.dir, api::Query::RemoveSampleData);
    window.wait_until_gone("Bananen");
    assert_lacks!(window.text(), "Getränke");

    // A new store can sell a gift card, without tax.
    window
        .tap("Sonstiges")
        .tap("Geschenkkarte")
        .wait_for("Preis");
    window
        .type_text("25,00")
        .key("Ctrl+Enter")
        .wait_until("a prompt", |model| {
            model
                .prompt
                .iter()
                .any(|it| matches!(it.missing, MissingInput::GiftCard { .. }))
        });
    window
        .scan("G-1001")
        .key("Ctrl+Enter")
        .wait_until("the gift card", |model| !model.lines().is_empty());
    assert_eq!(sell(&mut window, &[]), "25.00");
    assert_eq!(sell(&mut window, &["7001", "4225"]), "82.00");
    // The limits for manual discounts outlive the sample offers.
    window
        .scan("7001")
        .type_text("10%")
        .key("F6")
        .key("Ctrl+Enter");
    window.wait_for("72,00");
    assert_eq!(sell(&mut window, &[]), "72.00");
    window
        .scan("4046")
        .scan("SAMPLE-C1")
        .wait_for("nicht erkannt");
    assert!(window.model().cart().unwrap().lines.is_empty());
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_register_joins_after_a_wrong_code_and_the_inviting_register_notices() {
    let store = TestStore::start(1);
    let addresses = block_on(store.lane(1).invite()).addresses;
    let mut peers = peer_options(&addresses);
    // Without this, the register would also try the stores of other tests.
    peers.push("--no-mdns");
    let mut inviting = store.window(1);
    inviting
        .sign_in(Role::Manager)
        .open_from_manager_menu("Add a register");
    let code = &inviting
        .wait_for("Waiting for the new register")
        .shown_code();

    let register = NewRegister::start(&peers);
    let mut window = register.window();
    window.tap("Deutsch").tap("Einer Filiale beitreten");
    window
        .type_text("AAAA-AAAA-AAAA-AAAA")
        .tap("Jetzt beitreten");
    window
        .wait_for("Dieser Code ist falsch")
        .skip(Duration::from_secs(1));
    window.type_text(code).tap("Jetzt beitreten");
    window.wait_for_view("the store's data", |view| view.status.items > 0);
    assert_eq!(window.view().lane_name, "Kasse 2");
    assert_eq!(window.model().language(), Language::English);
    inviting
        .wait_for("Kasse 2 has joined")
        .screenshot("register-joined");
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_manager_enrolls_the_store_after_a_wrong_code() {
    let mut store = TestStore::start(1);
    block_on(store.start_hq());
    let code = block_on(store.enrollment_code(&[]));
    let mut window = store.window(1);
    window
        .sign_in(Role::Manager)
        .open_from_manager_menu("Head office");
    // The code lacks its last characters.
    window.type_text(&code[..code.len() - 4]).tap("Connect");
    window
        .wait_for("This is not an enrollment code")
        .skip(Duration::from_secs(1));
    window.type_text(&code).tap("Connect");
    window
        .wait_for("The store is connected")
        .wait_for("up to date")
        .screenshot("store-enrolled");
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_manager_backs_up_to_a_folder_and_sees_the_recovery_key() {
    let store = TestStore::start(1);
    let dir = store.lane_dir(1);
    let folder = dir.with_file_name("backups");
    let mut window = store.window(1);
    window
        .sign_in(Role::Manager)
        .open_from_manager_menu("Backup");
    window
        .wait_for("no backup yet")
        .screenshot("backup-none")
        .tap("Folder");
    window
        .type_text(&folder.to_string_lossy())
        .tap("Back up now");
    window.wait_for("Last backup:").screenshot("backup-done");
    std::fs::remove_dir_all(folder).unwrap();
    window
        .tap("Back up now")
        .wait_for("was not found")
        .screenshot("backup-failed");
    let records = lane::BackupRecords::read(&|file| std::fs::read(dir.join(file)).ok());
    window
        .tap("Recovery key")
        .wait_for(&records.key().unwrap().reveal())
        .screenshot("backup-key");
}
