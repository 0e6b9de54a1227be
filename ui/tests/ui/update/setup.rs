//! First-time setup and joining.

use api::{FirstRun, Update};
use catalog::{Country, Language};
use expect_test::expect;
use ui::message::Message;

use super::harness::{TestCheckout, as_manager, check};
use crate::support::machine::{JOIN_CODE, UNSAVABLE_NAME};

const CREATE_STORE: &str = "[new-store] [country=DE] [next] [name=Corner] [next] \
    [owner=Ada] [pin=2580] [pin-again=2580] [next] [next]";

fn setup(script: &str) -> TestCheckout {
    TestCheckout::new().after("@setup").after(script)
}

fn focused(checkout: &TestCheckout) -> String {
    let sheet = checkout.model.sheet().unwrap();
    let page = checkout.model.sheet_page().unwrap();
    sheet.focused(&page).unwrap().id().to_owned()
}

#[test]
fn a_german_store_gets_its_rates_and_a_warning_about_the_tse() {
    check(expect![[r#"
        $ @setup [language=de] [new-store] [country=DE]
        # Wo ist Ihre Filiale? (Land)
        Land: <Deutschland>
        Zeitzone: <Europe/Berlin>
        Regelsatz: <19>
        Ermäßigter Satz: <7>
        Das sind die landesweiten Steuersätze von 2026. Prüfen Sie, ob sie für Sie gelten.
        Preise enthalten die Steuer: <on>
        Deutschland schreibt eine zertifizierte Fiskallösung vor (TSE, KassenSichV). Lanemesh unterstützt das noch nicht. Fragen Sie Ihre Steuerberatung, bevor Sie echte Verkäufe kassieren.
        Währung: EUR
        Gewichte: Kilogramm
        [Weiter]
    "#]]);
}

#[test]
fn the_machines_time_zone_suggests_the_country_and_unknown_rates_are_asked_for() {
    let mut checkout = setup("[new-store] [next]");
    checkout.assert_texts(&[
        "<United States>",
        "<America/Chicago>",
        "Pounds",
        "Enter your local tax rate",
    ]);
    assert_eq!(focused(&checkout), "rate-1");
    checkout
        .then("825 [next]", "<825> ! Enter a rate from 0 to 100.")
        .check_texts(
            "[country=JP]",
            &[
                "<Asia/Tokyo>",
                "JPY",
                "Kilograms",
                "Standard tax: <>",
                "!requires",
            ],
        );
}

#[test]
fn a_us_store_chooses_whether_it_rounds_cash() {
    setup("[new-store] [country=US]").assert_shows("nearest 5 cents");

    for (choice, rounds_cash) in [("", false), ("[rounds-cash=on]", true)] {
        let answers = format!("[country=US] [rate-1=8] {choice}");
        let checkout = setup(&CREATE_STORE.replace("[country=DE]", answers.trim_end()));
        let new = checkout.lane().machine.new_store.clone().unwrap();
        assert_eq!(new.rounds_cash, rounds_cash);
    }
}

#[test]
fn any_country_and_time_zone_can_be_found_by_typing() {
    setup("[new-store] [country] cote <Enter> [time-zone] kolk <Enter>").assert_texts(&[
        "<Côte d’Ivoire>",
        "XOF",
        "<Asia/Kolkata>",
    ]);
}

#[test]
fn the_manual_lists_every_fiscal_requirement() {
    let manual = include_str!("../../../../node/docs/owners/first-day.md");
    for country in Country::all() {
        if let Some(requirement) = country.fiscal_requirement() {
            let row = format!("| {} | {requirement} |", country.name(Language::English));
            assert!(manual.contains(&row), "{row}");
        }
    }
}

#[test]
fn the_owners_pin_must_be_strong_and_repeated() {
    for pins in ["[pin=2580] [pin-again=2581]", "[pin=1234] [pin-again=1234]"] {
        let start = "[new-store] [country=DE] [next] [name=Corner] [next] [owner=Ada]";
        let checkout = setup(&format!("{start} {pins} [next]"));
        checkout.assert_texts(&["(Owner)", "<Ada>", "<> ! "]);
        assert_eq!(focused(&checkout), "pin");
    }
}

/// `tests/processes/window.rs` types the same keys.
#[test]
fn a_store_can_be_set_up_by_keyboard() {
    let mut checkout = setup(
        "<Enter> <Enter> Germany <Enter> <Shift+Tab> <Enter> Corner <Enter> <Tab> <Tab> <Tab> <Enter> \
         Ada <Enter> 2580 <Enter> 2580 <Enter> <Shift+Tab> <Shift+Tab> <Enter> <Ctrl+Enter>",
    );
    checkout.assert_shows("(Devices)");
    let new = checkout.lane().machine.new_store.clone().unwrap();
    assert_eq!((&*new.country, &*new.time_zone), ("DE", "Europe/Berlin"));
    assert!(new.with_sample_data && new.tax_included);
    checkout.then("<Enter>", "# Recovery key");
    checkout.run_script("<Ctrl+Enter> milk <Enter>");
    checkout.assert_lines(1);
}

#[test]
fn setup_cannot_be_closed_and_keeps_its_input_after_a_failure() {
    let mut checkout = setup(&CREATE_STORE.replace("Corner", UNSAVABLE_NAME));
    checkout.assert_texts(&["(Items)", "Your input is kept"]);
    checkout.dispatch(Message::Lane(Update::FirstRun(FirstRun::NoEmployees)));
    checkout.run_script(&"<Esc> ".repeat(9));
    checkout.then(
        "[new-store] [next] [name=Corner] [next] [next] [next]",
        "(Devices)",
    );
    assert_eq!(
        checkout
            .lane()
            .machine
            .new_store
            .clone()
            .unwrap()
            .owner_name,
        "Ada"
    );
}

#[test]
fn a_card_number_is_refused_at_its_field() {
    let checkout =
        setup("[new-store] [country=DE] [next] [name=Corner] [address-1=4111111111111111] [next]");
    checkout.assert_texts(&["(Store)", "looks like a card number"]);
    assert_eq!(focused(&checkout), "address-1");
}

#[test]
fn choosing_a_file_leads_to_its_import_after_setup() {
    let script = CREATE_STORE.replace("[next] [next]", "[next] [items-file] [next] [next] [next]");
    setup(&script).assert_texts(&["# Import items", "[On a phone or laptop] [On a USB drive]"]);
}

#[test]
fn a_wrong_join_code_returns_to_the_code_and_says_where_to_get_one() {
    let mut checkout = setup("<Tab> <Tab> <Enter> 4F7K <Enter> Bakery <Enter>");
    checkout.assert_texts(&[
        "<4F7K> ! This code is wrong",
        "<Bakery>",
        "More › Manager › Add a register",
    ]);
    assert_eq!(focused(&checkout), "code");
    checkout.run_script(&format!("{JOIN_CODE} [next]"));
    assert!(checkout.model.sheet().is_none() && checkout.model.setup_locale.is_none());
}

#[test]
fn an_expired_join_code_is_no_longer_shown() {
    let mut checkout = as_manager("!Invite");
    let shows_code = |checkout: &TestCheckout| {
        checkout
            .describe()
            .split_whitespace()
            .any(|word| lane::InvitationCode::parse(word).is_ok())
    };
    checkout.assert_shows("Join an existing store");
    assert!(shows_code(&checkout));

    checkout.dispatch(Message::Clock(61 * 60_000));
    checkout.assert_texts(&["The code has expired", "[New code]"]);
    assert!(!shows_code(&checkout));
}

#[test]
fn a_register_needs_no_shell() {
    const QUESTION: &str = "Shut down this register?";
    for (script, expected) in [
        ("<Ctrl+Q>", QUESTION),
        ("@setup [shut-down]", QUESTION),
        ("@setup [new-store] <Ctrl+Q>", QUESTION),
        ("@nobody <Ctrl+Q>", QUESTION),
        ("@cashier <F9> 11 <Enter>", QUESTION),
        ("@cashier @down <Ctrl+Q>", QUESTION),
        ("@damaged [shut-down]", QUESTION),
        ("@damaged <Esc>", "Its data is damaged"),
        ("@cashier @down @damaged @show", "Sale"),
        ("@cashier @down @damaged @setup", "Restore a store"),
        ("@damaged [start-over] [submit]", "Confirm this first"),
        ("@setup [wifi] [Shop] secret <Enter>", "Connected"),
        (
            "@setup @damaged [wifi] [Shop] wrong <Enter>",
            "did not accept",
        ),
        ("@cashier !Wifi", "PIN of a"),
    ] {
        TestCheckout::new().then(script, expected);
    }
}
