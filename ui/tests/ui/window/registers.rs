//! The registers in the status bar, the offer to take over a sale, and the devices of a register.

use std::assert_matches;

use api::{PrinterSetup, TerminalSetup};
use model::CartCommand;
use ui::receipt_code::{TEXT_BYTES_MAX, receipt_code_text};
use ui::registers::choose_dots;

use super::*;

use crate::support::devices::BROKEN_PRINTER;

const OFFER: &str = "Take over 7 items, $18.64?";

impl TestWindow {
    fn offers_takeover(&mut self) -> bool {
        // Let the pause between two queries pass.
        self.screen.run_steps(8);
        self.visible_text().contains(OFFER)
    }

    fn with_offer() -> TestWindow {
        let mut window = TestWindow::signed_in();
        assert!(
            window
                .set(|lane| lane.change("@failed-register"))
                .offers_takeover()
        );
        window
    }

    fn with_devices_sheet() -> TestWindow {
        let mut window = TestWindow::scene("@manager");
        window.play("[Registers], [Devices]");
        window
    }
}

#[test]
fn an_idle_register_takes_over_with_one_touch_or_one_key() {
    for input in ["[Take over]", "F7"] {
        let mut window = TestWindow::with_offer();
        window.play(&format!("+Register 2 is down., @hold, {input}"));
        assert_matches!(
            window.lane().deferred[..],
            [(
                _,
                Command::Cart(CartCommand::TakeOver {
                    lane: 2,
                    cart: Some(_)
                })
            )]
        );
    }
}

#[test]
fn the_offer_never_interrupts_a_sale_or_takes_a_scan() {
    let mut window = TestWindow::with_offer();
    window.play("{10001}");
    window.lane().received.clear();
    window.play("{10002}");
    assert!(!window.offers_takeover());
    assert!(!window.lane().received.contains(&"open-sales"));
    // The offer returns once the sale is paid, and leaves the change in view.
    window.play("10.00, F12");
    assert!(window.offers_takeover());
    window.assert_shows("Change due");
    assert!(!window.lane().received.contains(&"take-over"));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn the_offer_ends_when_it_is_dismissed_taken_or_outdated() {
    let endings: [fn(&mut TestWindow); 5] = [
        |it| it.touch("Not now"),
        |it| it.play("Escape"),
        |it| _ = it.set(|lane| lane.store().play(3, "in 401 4444; take over 2")),
        |it| {
            it.set(|lane| {
                lane.store().switch_on(2);
                lane.store().wait_for_recovery();
            });
        },
        // This register is the one that lost its connection.
        |it| it.play("@offline"),
    ];
    for (index, end) in endings.into_iter().enumerate() {
        let mut window = TestWindow::with_offer();
        end(&mut window);
        assert!(!window.offers_takeover(), "ending {index}");
        assert!(!window.lane().received.contains(&"take-over"));
    }
}

#[test]
fn a_register_that_is_down_has_a_dot_however_many_there_are() {
    let mut window = TestWindow::signed_in_at(size_in_points([1024.0, 600.0]), Language::German);
    window.set(|state| {
        state.add_lanes_to_status(24);
        state.edit_status(|status| {
            [8, 22]
                .into_iter()
                .for_each(|index| status.lanes[index].reachable = false)
        });
    });
    window.assert_shows("2 Kassen sind ausgefallen.");
    assert!(window.truncated_texts().is_empty());
    let (dots, rest) = choose_dots(&window.model().view.as_ref().unwrap().status, 6);
    assert_eq!(
        Vec::from_iter(dots.iter().map(|lane| lane.number)),
        [1, 2, 3, 9, 23]
    );
    assert_eq!(rest.len(), 19);
}

#[test]
fn a_scan_closes_the_list_of_registers_and_is_sold() {
    TestWindow::after("[Registers], +This register, {10001}, +Whole wheat bread");
}

#[test]
fn a_discovered_printer_is_saved_and_tested_by_touch() {
    let mut window = TestWindow::with_devices_sheet();
    window.play("[Set up printer], [EPSON TM-m30III], [Save and test], +A test page was sent");
    window.play("[Set up terminal], [Standalone terminal], +Cashiers type the amount");
    let setup = window.lane().machine.devices.clone();
    let address = "192.168.1.50:9100".to_owned();
    assert_eq!(
        setup.printer,
        Some(PrinterSetup {
            address,
            ..PrinterSetup::default()
        })
    );
    assert_eq!(setup.terminal, TerminalSetup::Standalone);
}

#[test]
fn a_failed_test_says_what_to_do() {
    let mut window = TestWindow::with_devices_sheet();
    window.play(&format!(
        "[Set up printer], {BROKEN_PRINTER}, [Save and test]"
    ));
    window.assert_shows("The printer cannot be reached: check that it is on and plugged in.");
}

#[test]
fn the_mail_password_is_never_on_screen() {
    let mut window = TestWindow::with_devices_sheet();
    window.play("[Set up email], store@example.com");
    window.play("Tab, smtp.example.com, Tab, store, Tab, hunter, -hunter");
    window.play("[Save and test], +A test message was sent to store@example.com.");
    assert!(window.lane().machine.devices.has_mail_password);
}

#[test]
fn without_a_printer_the_receipt_itself_is_offered_as_a_qr_code() {
    let mut window = TestWindow::signed_in();
    let code = |window: &mut TestWindow, lines: usize| {
        let context = window.screen.ctx.clone();
        let checkout = window.screen.state_mut();
        // Weighed items never share a row.
        let bananas = std::iter::repeat_n("0.5*4011".to_owned(), lines - 1);
        for item in [support::barcode("10002")].into_iter().chain(bananas) {
            checkout.handle_message(&context, Message::Typed(item));
            checkout.handle_message(&context, Message::Do(Action::Submit));
            checkout.poll(&context);
        }
        window.play("Shift+F12, +Scan for your receipt");
        let model = window.model();
        let receipt = model.receipt.as_ref().unwrap();
        let text = receipt_code_text(model, receipt);
        assert!(text.len() <= TEXT_BYTES_MAX, "{text}");
        for part in [
            receipt.barcode(),
            receipt.totals.total.to_string(),
            "Milk".to_owned(),
        ] {
            assert!(text.contains(&part), "{part}: {text}");
        }
        text
    };
    assert!(!code(&mut window, 2).contains("SHORTENED"));
    let long = code(&mut window, 40);
    let omitted = 40 - long.matches("Milk").count() - long.matches("Bananas").count();
    assert!(
        long.starts_with(&format!("SHORTENED: {omitted} lines")),
        "{long}"
    );
    window.play("@printer, -Scan for your receipt");
}

#[test]
fn the_start_of_day_confirms_what_stayed_and_never_takes_a_scan() {
    let morning = || {
        let mut checkout = support::script::TestCheckout::new();
        let evening = "in 401 4444; drawer 109.23; count 109.23x1 stays 109.23; close day; z; out";
        checkout.set(|lane| lane.store().play(1, evening));

        let mut window = TestWindow::signed_in();
        window.continue_from(checkout.after("@next-morning @cashier"));
        window.assert_shows("$109.23 stayed in the drawer.");
        window
    };

    let mut window = morning();
    window.touch("Confirm amount");
    assert_eq!(window.lane().register().float_minor, 10_923);

    let mut window = morning();
    window.play("10001, Enter");
    let register = window.lane().register();
    assert!(register.cart.is_some() && register.drawer.is_none());
}
