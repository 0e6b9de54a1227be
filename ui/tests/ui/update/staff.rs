//! Tests of sign-in, the lock, approvals, manager access, the employees sheet and PIN recovery.

use ui::message::Message;

use super::harness::{TestCheckout, as_cashier, as_manager};

const PAY_OUT: &str =
    "!OpenDrawer 200.00 <Ctrl+Enter> !PayOut [amount=80.00] [reason=reason-bill] [submit]";
const OVERRIDE: &str = "{10001} <Enter> 2.00 <F6> <Ctrl+Enter>";
const MANAGER_PIN: &str = "401 <Enter> 4444 <Enter>";

fn notice(checkout: &TestCheckout) -> String {
    let notice = checkout.model.notice.as_ref();
    notice.map_or(String::new(), |notice| {
        format!("{} {}", notice.message, notice.hint)
    })
}

fn signed_in(checkout: &TestCheckout) -> String {
    checkout.lane().register().cashier.clone().unwrap().name
}

#[test]
fn employees_sign_in_by_name() {
    let mut checkout = as_cashier("@nobody");
    let names = checkout
        .model
        .eligible_employees()
        .into_iter()
        .map(|one| one.name.as_str());
    assert_eq!(
        Vec::from_iter(names),
        ["Ann Miller", "Mia Novak", "Sam Ortega"]
    );
    checkout.dispatch(Message::ChooseEmployee("201".to_owned()));
    // After a typo, the PIN alone is enough.
    checkout.run_script("2223 <Enter> 2222 <Enter>");
    assert_eq!(signed_in(&checkout), "Sam Ortega");
    assert_eq!(
        signed_in(&as_cashier("@nobody <Down> <Down> 4444 <Enter>")),
        "Mia Novak"
    );
}

#[test]
fn whoever_unlocks_is_signed_in_and_keeps_the_sale() {
    let mut checkout = as_manager("{10001} <Enter> !Lock {10002} <Enter>");
    assert!(notice(&checkout).starts_with("This register is locked."));
    checkout.run_script("4444 <Enter>");
    assert!(!checkout.model.is_locked());
    checkout.run_script("!Lock 201 <Enter> 2222 <Enter>");
    assert_eq!(
        (signed_in(&checkout).as_str(), checkout.model.lines().len()),
        ("Sam Ortega", 1)
    );
}

#[test]
fn scans_wait_for_the_unlock_but_payments_are_dropped() {
    let mut checkout = as_cashier("@hold {10001} <Enter> {10002} <Enter> <F11>");
    checkout.run_script("@locked");
    checkout.run_script("@release 9999 <Enter>");
    assert_eq!(checkout.model.queued_codes().len(), 2);
    checkout.run_script("1234 <Enter>");
    checkout.assert_lines(2);
    assert!(!checkout.model.is_paying());
}

#[test]
fn refused_scans_are_listed_after_the_unlock() {
    let receipt = "{10001} <Enter> 4225 <Enter> 20.00 <F12> 1-000001 <F8> <F8>";
    let mut checkout = as_cashier(receipt).after("@hold {10002} <Enter> {10007} <Enter>");
    checkout.run_script("@locked");
    checkout.run_script("@release 1234 <Enter>");
    assert_eq!(checkout.model.refused_scans().len(), 2);
}

#[test]
fn input_without_a_command_postpones_the_idle_lock() {
    let mut checkout = as_cashier("");
    checkout.dispatch(Message::Clock(120_000));
    checkout.assert_received("activity", 0);
    checkout.run_script("1 2 3");
    checkout.assert_received("activity", 1);
}

#[test]
fn nobody_is_called_to_approve_what_would_fail_anyway() {
    let checkout = as_cashier(&PAY_OUT.replace("80.00", "0"));
    checkout.assert_shows("The amount cannot be zero");
    assert!(checkout.model.approval_requests().is_empty() && checkout.model.panels.is_empty());
}

#[test]
fn escape_or_a_new_sale_withdraws_a_request() {
    for (request, next, subject) in [
        (PAY_OUT, "<Esc>", "Pay out · $80.00"),
        (
            "!Training 1 <Enter>",
            "{10001} <Enter>",
            "Start training mode",
        ),
        ("!Training 1 <Enter>", "<F9>", "Start training mode"),
    ] {
        let mut checkout = as_cashier(request);
        assert_eq!(
            checkout.model.approval_requests().len(),
            1,
            "{}",
            checkout.describe()
        );
        checkout.run_script(next);
        assert_eq!(
            notice(&checkout),
            format!("Request withdrawn. {subject}"),
            "{next}"
        );
        assert!(!checkout.set(|lane| lane.answer_remotely(true)));
    }
}

#[test]
fn the_cashier_is_told_what_was_approved_or_declined() {
    for (approves, verb) in [(true, "approved"), (false, "declined")] {
        let mut checkout = as_cashier(OVERRIDE);
        assert!(checkout.set(|lane| lane.answer_remotely(approves)));
        let expected =
            format!("Sam Ortega {verb}. Price override · Whole wheat bread 500 g · −$0.80");
        assert_eq!(notice(&checkout), expected);
        checkout.assert_shows(if approves { "due 2.05" } else { "due 2.85" });
        assert!(checkout.model.pending_approval.is_none() && checkout.model.panels.is_empty());
    }
}

#[test]
fn a_request_for_the_sale_survives_further_scans_until_escape() {
    let mut approved = as_cashier(OVERRIDE).after("{10002} <Enter>");
    assert!(approved.set(|lane| lane.answer_remotely(true)));
    assert!(approved.model.lines()[0].price_override.is_some());

    let mut checkout = as_cashier(OVERRIDE).after("{10002} <Enter>");
    assert_eq!(checkout.model.approval_requests().len(), 1);
    checkout.run_script("<Esc>");
    assert_eq!(checkout.model.approval_requests().len(), 0);
}

#[test]
fn a_request_from_another_register_is_answered_even_while_locked() {
    for (keys, expected) in [("", "Approved for"), ("!DeclineApproval", "Declined for")] {
        let mut checkout = as_cashier("!Lock @request");
        checkout.run_script(&format!("!Approvals {keys} 101 <Enter> 1234 <Enter>"));
        assert!(
            notice(&checkout).contains("needs a supervisor"),
            "{}",
            notice(&checkout)
        );
        checkout.run_script("201 <Enter> 2222 <Enter>");
        assert_eq!(
            notice(&checkout),
            format!("{expected} Nia Fairweather. Return · 3 items · $11.52")
        );
        assert!(checkout.model.is_locked() && checkout.model.approval_requests().is_empty());
    }
}

#[test]
fn a_notice_disappears_when_it_no_longer_applies() {
    let mut checkout = as_cashier("!Approvals");
    assert_ne!(notice(&checkout), "");
    checkout.run_script("@request");
    assert_eq!(notice(&checkout), "");
    for script in ["!Approvals <F9>", "<F3> <F2>", "500*{10001} <Enter> 4"] {
        assert_eq!(notice(&as_cashier(script)), "", "{script}");
    }
    let mut checkout = as_cashier("!Approvals");
    checkout.dispatch(Message::Clock(61_000));
    assert_eq!(notice(&checkout), "");
}

#[test]
fn a_manager_adds_an_employee_at_a_cashiers_register() {
    let mut checkout = as_cashier("!Employees 201 <Enter> 2222 <Enter>");
    assert!(checkout.model.sheet().is_none() && notice(&checkout).contains("needs a manager"));
    checkout
        .then(
            &format!("{MANAGER_PIN} [add] [name=Lee~Park] [pin=0000] [pin-again=0000] [save]"),
            "too easy to guess",
        )
        .then("[pin=7391] [pin-again=7392] [save]", "do not match")
        .then(
            "[pin=7391] [pin-again=7391] [save]",
            "Lee Park | Cashier | 102 | Active",
        );
    checkout.run_script("<Esc> <Esc> <Esc>");
    assert_eq!(checkout.lane().register().manager, None);
    assert_eq!(signed_in(&checkout), "Ann Miller");
    assert_eq!(
        signed_in(&checkout.after("!Lock 102 <Enter> 7391 <Enter>")),
        "Lee Park"
    );
}

#[test]
fn a_managers_sheet_does_not_reappear_after_the_register_locks() {
    let mut checkout = as_cashier(&format!("!Employees {MANAGER_PIN}"));
    checkout.run_script("@locked 1234 <Enter>");
    assert!(!checkout.model.is_locked() && checkout.model.sheet().is_none());
}

#[test]
fn a_manager_resets_a_pin_and_deactivates_but_not_the_last_manager() {
    let mut checkout = as_manager("!Employees [employee-101] [pin=7391] [pin-again=7391] [save]");
    checkout.then(
        "[employee-201] [active] [save]",
        "Sam Ortega | Supervisor | 201 | Deactivated",
    );
    checkout.run_script("[employee-401] [role=cashier] [save]");
    assert!(
        notice(&checkout).contains("no other manager"),
        "{}",
        notice(&checkout)
    );
    assert_eq!(checkout.lane().pin_of("101"), "7391");
}

#[test]
fn the_recovery_key_replaces_a_forgotten_pin() {
    let script = "!ForgotPin [key=W3RF] [pin=7391] [pin-again=7391] [recover]";
    let mut checkout = as_cashier("@nobody").after(script);
    assert!(notice(&checkout).starts_with("That is not this store's recovery key."));
    checkout.run_script("@recovery-key [key=$code] [recover]");
    assert_eq!(signed_in(&checkout), "Mia Novak");
}

#[test]
fn a_back_office_change_is_shown_to_a_cashier_but_approved_by_a_manager() {
    let checkout = as_cashier("@browser-change !BackOffice [code=$code] [look-up]");
    let page = checkout.model.sheet_page().expect("the request");
    assert!(page.find("confirm").is_none());
    let checkout = checkout.after(&format!("[as-manager] {MANAGER_PIN}"));
    let checkout = checkout.after("[pin=7391] [pin-again=7391] [confirm]");
    assert!(notice(&checkout).starts_with("Approved."));
}

#[test]
fn the_lock_waits_for_no_answer() {
    for script in [
        "4011 <Enter> !Lock",
        "{10007} <Enter> {10001} <Enter> !Lock",
        "@hold 4011 <Enter> !Lock @release",
    ] {
        let mut checkout = as_cashier(script);
        assert!(checkout.model.is_locked(), "{script}");
        checkout.then("1234 <Enter>", "Prompt");
    }
}

#[test]
fn a_prompt_returns_after_a_question_that_outlasted_the_lock() {
    as_cashier("{10017} <Enter> 4225 <Enter> !Lock 1234 <Enter>").then("<Esc>", "Serial: Kettle");
}

#[test]
fn a_command_that_needs_the_card_terminal_can_be_approved() {
    as_cashier("{10001} <Enter> <F11> @approved !VoidReceipt [reason=reason-mistake] [submit]")
        .then("", "PIN of a Supervisor?")
        .then("201 <Enter> 2222 <Enter> @approved", "receipt 1-000002");
}
