//! Tries every kind of scan, from every kind of reader, at every prompt, panel and kind of field.

use ui::commands::{Action, ScreenState as Screen};
use ui::keys::decode_events;
use ui::message::Message;
use ui::panel::{ListKind, Panel};
use ui::payment::PaymentPanel as Pay;
use ui::sheet::{PageControl, SheetFieldKind as Kind};
use ui::staff::PinPrompt;
use ui::state::{MissingInput as Missing, Model};

use super::harness::{TestCheckout, as_cashier, expand_token};
use crate::support::GIFT_CARD;

const LICENSE: &str = "@\n\nANSI 636000090002DL00410278DLDAQT00000001\nDCSEXAMPLE\nDACIDA\nDBB06061990\nDAG1 SAMPLE ST\n";
/// Stands for the code of a badge that the lane issues.
const BADGE: &str = "badge";
const PIN: &str = "739155";

/// The columns of the table: a scan, and the parts of it that must not be shown or kept afterward.
const SCANS: [(&str, &[&str]); 10] = [
    ("{10002}", &[]),
    ("4006381333931", &[]),
    ("SPRING:2027", &[]),
    (";900017?", &[]),
    (GIFT_CARD, &[GIFT_CARD]),
    ("1R1AK7QF9XW2M4TB", &["9XW2M4TB"]),
    (BADGE, &[]),
    (LICENSE, &["T00000001", "EXAMPLE", "IDA", "0606", "SAMPLE"]),
    ("%B4111111111111111^KING/ADA^3012101?", &["41111", "KING"]),
    (PIN, &[PIN]),
];

enum Place<'a> {
    Screen(Screen),
    Prompt(&'a Missing),
    List(&'a ListKind),
    Pin(&'a PinPrompt),
    Payment(&'a Pay),
    Menu,
    Variants,
    StandaloneTerminal,
    /// A receipt, and whether a return from it has begun.
    Receipt(bool),
    /// The focused field of a sheet, if there is one.
    Sheet(Option<Kind>),
    /// The same, on a form beside the sale.
    Form(Option<Kind>),
}

fn place(model: &Model) -> Place<'_> {
    match (model.screen_state(), &model.prompt, model.panels.last()) {
        (Screen::Prompt, Some(prompt), _) => Place::Prompt(&prompt.missing),
        (Screen::Panel, _, Some(panel)) => match panel {
            Panel::List(list) => Place::List(&list.kind),
            Panel::Pin(prompt) => Place::Pin(prompt),
            Panel::Payment(payment) => Place::Payment(payment),
            Panel::Menu(_) => Place::Menu,
            Panel::Receipt(of) => Place::Receipt(of.is_returning),
            Panel::Variants(_) => Place::Variants,
        },
        (Screen::Sheet, ..) => {
            let page = model.sheet_page().unwrap();
            let focused = model.sheet().unwrap().focused(&page);
            let kind = focused
                .and_then(PageControl::field)
                .map(|it| it.kind.clone());
            if page.is_beside_sale {
                Place::Form(kind)
            } else {
                Place::Sheet(kind)
            }
        }
        _ if model.standalone_request().is_some() => Place::StandaloneTerminal,
        (screen, ..) => Place::Screen(screen),
    }
}

/// Declares the table's rows as the arms of an exhaustive `match`, so that a new place needs a row to compile.
macro_rules! places {
    ($($outcomes:literal $script:literal $pattern:pat,)*) => {
        const ROWS: &[(&str, &str)] = &[$(($outcomes, $script)),*];

        fn script_of(place: Place<'_>) -> &'static str {
            match place {
                $($pattern => $script,)*
                // These take no input, or are refined above.
                Place::Screen(Screen::Starting | Screen::Prompt | Screen::Panel | Screen::Sheet) => "",
            }
        }
    };
}

// Each script starts in a sale of bread. The columns are an item, an unknown barcode, a coupon, a customer's stripe, a
// gift card, a receipt, a badge, a license, a bank card and a PIN. See `outcome` for the letters.
places! {
    "URUUTRRURR" "" Place::Screen(Screen::Sale),
    "URUUTRRURR" "<F12>" Place::Screen(Screen::Paying),
    "URUUTRRURR" "20.00 <F12>" Place::Screen(Screen::ChangeDue),
    "WWRRRRURRR" "!Lock" Place::Screen(Screen::Locked),
    "RRRRRRURRT" "20.00 <F12> !SignOut" Place::Screen(Screen::SignIn),
    "WWWWWWRURW" "{10007} <Enter>" Place::Prompt(Missing::Age { .. }),
    "WWWWWWRWRW" "{10016} <Enter>" Place::Prompt(Missing::Price),
    "WWWWWWRWRW" "4131 <Enter>" Place::Prompt(Missing::Weight { .. }),
    "WURURURWRU" "{10017} <Enter>" Place::Prompt(Missing::Serial),
    "WTTTTTRWRT" "20160 <Enter>" Place::Prompt(Missing::GiftCard { .. }),
    "WURURURWRU" "20161 <Enter>" Place::Prompt(Missing::Lot),
    "WWWWWWRWRW" "{10018} <Enter>" Place::Prompt(Missing::KitComponent { .. }),
    "WWWWWWRWRW" "@clash 900017 <Enter>" Place::Prompt(Missing::ItemOrCustomer),
    "URUUTRRURR" "<F9>" Place::Menu,
    "URUUTRRRRR" "@cashier !Devices" Place::Pin(PinPrompt::Manager { .. }),
    "URUUTRURRT" "@cashier 2.00 <F6> <Ctrl+Enter>" Place::Pin(PinPrompt::OwnApproval),
    "URUUTRTRRT" "@cashier @request !Approvals" Place::Pin(PinPrompt::OtherApproval(_)),
    "URUUTRRURR" "<F2>" Place::List(ListKind::Items { .. }),
    "RRRRRRRURR" "@cardigan cardigan <Enter>" Place::Variants,
    "URUUTRRURR" "<F5>" Place::List(ListKind::Customers),
    "URUUTRRURR" "<F7> {10001} <Enter> <F7> <F7>" Place::List(ListKind::SuspendedSales),
    "URUUTRRURR" "<F7> @failed-register !TakeOver" Place::List(ListKind::OpenSales),
    "URUUTRRURR" "eva <F5> !Purchases" Place::List(ListKind::Purchases),
    "URUUTRRURR" "4053 <F10>" Place::List(ListKind::Price),
    "URUUTRRURR" "!ExplainPrice" Place::List(ListKind::PriceExplanation),
    "URUUTRRURR" "20.00 <F12> 1-000001 <F8>" Place::Receipt(false),
    "URUUTRRURR" "<Ins>" Place::Payment(Pay::Methods { .. }),
    "URUUTRRURR" "{10014} <Enter> <Shift+F12>" Place::Payment(Pay::Confirm { .. }),
    "WWWWWWRRRW" "@standalone <F11>" Place::StandaloneTerminal,
    "URUUTRRRRR" "<F11> @declined" Place::Payment(Pay::Failed { .. }),
    "URUUTRRRRR" "<F3>" Place::Form(Some(Kind::Amount | Kind::Number | Kind::Count)),
    "RRRRTRRRRR" "!GiftCard" Place::Form(Some(Kind::Text | Kind::Digits | Kind::Search | Kind::Pin)),
    "URUUTRRRRR" "!VoidSale" Place::Form(Some(Kind::Choice(_) | Kind::List(_) | Kind::Toggle) | None),
    "RRTRRRRRRT" "!NewCustomer" Place::Sheet(Some(Kind::Text)),
    "TTRTTTRRRT" "!Items" Place::Sheet(Some(Kind::Search)),
    "TTTTTTRRRT" "!AddItem [barcode]" Place::Sheet(Some(Kind::Digits)),
    "TTTTTTRRRT" "!AddItem [price]" Place::Sheet(Some(Kind::Amount)),
    "TRRRRRRRRT" "!Stock {10001} <Enter> [quantity-1]" Place::Sheet(Some(Kind::Number)),
    "RRRRRRRRRT" "20.00 <F12> !CountDrawer" Place::Sheet(Some(Kind::Count)),
    "RRRRRRTRRT" "!Employees [add] [pin]" Place::Sheet(Some(Kind::Pin)),
    "RRRRRRRRRR" "!Employees [employee-101] [active]" Place::Sheet(Some(Kind::Toggle)),
    "RRRRRRRRRR" "!Employees [add] [role]" Place::Sheet(Some(Kind::Choice(_))),
    "TTTTTTRRRT" "!AddItem [price] <Tab>" Place::Sheet(Some(Kind::List(_))),
    "URUUTRRRRR" "<F1>" Place::Sheet(None),
    "RRRRRRRURR" "4225 <Enter> 20.00 <F12> 1-000001 <F8> <F8>" Place::Receipt(true),
    "WWWWWWRWRW" "3000.00 <F12>" Place::Prompt(Missing::Confirmation(_)),
}

/// A scanner that presses the keys of a US keyboard, at a register with this layout.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Reader {
    Us,
    WithoutSuffix,
    German,
    French,
    /// A layout that has none of the US characters, and that no table describes.
    Foreign,
}

impl Reader {
    fn character(self, key: char) -> char {
        let (keys, characters) = match self {
            Reader::Us | Reader::WithoutSuffix => ("", ""),
            Reader::German => ("yzYZ-/;:?]@^", "zyZYß-öÖ_+\"&"),
            Reader::French => ("1234567890-AQWZM/;:?]@^%", "&é\"'(-è_çà)QAZW?!mM§$265"),
            Reader::Foreign if key == ' ' => return key,
            Reader::Foreign => return char::from_u32(0x1200 + u32::from(key)).unwrap(),
        };
        let mut pairs = keys.chars().zip(characters.chars());
        pairs.find(|pair| pair.0 == key).map_or(key, |pair| pair.1)
    }

    fn press_keys(self, checkout: &mut TestCheckout, code: &str) {
        for key in expand_token(code).chars() {
            checkout.wait(5);
            if key == '\n' {
                checkout.run_script("<Enter>");
            } else {
                checkout.dispatch(Message::PhysicalKey(key));
                checkout.dispatch(Message::Typed(self.character(key).into()));
            }
        }
    }

    fn scan(self, checkout: &mut TestCheckout, code: &str) {
        self.press_keys(checkout, code);
        match checkout.model.scan_ends_at_ms() {
            Some(at_ms) if self == Reader::WithoutSuffix => {
                checkout.dispatch(Message::Clock(at_ms));
                checkout.dispatch(Message::ScanEnded);
            }
            _ => checkout.run_script("<Enter>"),
        }
    }
}

fn open(script: &str) -> TestCheckout {
    let (user, script) = script
        .strip_prefix("@cashier")
        .map_or(("@manager", script), |rest| ("", rest));
    let mut checkout = as_cashier(user);
    checkout.set(|lane| {
        lane.add_special_item("20160", |selling| selling.gift_card = true);
        lane.add_special_item("20161", |selling| selling.by_lot = true);
        lane.change("@gift-balance");
    });

    checkout.run_script(&format!("{{10001}} <Enter> {script}"));
    checkout.wait(2_000);
    checkout
}

/// Returns what became of a scan: it was **U**sed by the lane, **W**aits behind the question, was visibly
/// **R**efused, or was **T**aken by what is on screen. No row may contain `?` for a swallowed scan, or `!` for a leak.
fn outcome(script: &str, reader: Reader, (code, secrets): (&str, &[&str])) -> char {
    let mut checkout = open(script);
    let badge = (code == BADGE).then(|| checkout.set(|lane| lane.issue_badge("201")));
    let scanned = badge
        .as_ref()
        .map_or(code.to_owned(), |badge| format!("]C0{badge}"));
    let secrets = Vec::from_iter(
        secrets
            .iter()
            .copied()
            .chain(badge.as_ref().map(|it| &it[12..])),
    );

    checkout.model.notice = None;
    let before = checkout.describe();
    checkout.lane().executed.clear();
    reader.scan(&mut checkout, &scanned);

    let screen = checkout.describe();
    let mut lane = checkout.lane();
    let model = &checkout.model;
    let outcome = if !model.outbox.is_empty() {
        'W'
    } else if screen.contains("Refused: ") || !model.refused_scans().is_empty() {
        'R'
    } else if !lane.executed.iter().all(|it| it.name() == "cancel-tender") {
        'U'
    } else {
        'T'
    };

    let is_id = model.is_asking_for_pin() && model.staff.chosen.is_some();
    if screen == before && outcome != 'U' && !is_id {
        return '?';
    }

    // Only a prompt or a field that asks for a number can take a PIN or a bearer code for its answer.
    let may_be_answer = [GIFT_CARD, PIN, SCANS[5].0].contains(&code)
        && (matches!(outcome, 'U' | 'T') || script == "!GiftCard");
    let kept = format!("{screen} {:?} {:?}", lane.register(), model.notice);
    let leak = secrets.iter().find(|secret| kept.contains(**secret));
    if leak.is_some() && !may_be_answer {
        '!'
    } else {
        outcome
    }
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn every_place_handles_every_scan() {
    let mut wrong = Vec::new();
    for (row, (expected, script)) in ROWS.iter().enumerate() {
        let checkout = open(script);
        if script_of(place(&checkout.model)) != *script {
            wrong.push(format!("{script:?} leads to {}", checkout.describe()));
        }

        // The reader must make no difference, so the readers take turns.
        use Reader::*;
        let readers = [Us, WithoutSuffix, German, French, Foreign];
        let readers = readers.into_iter().cycle().skip(row);
        let outcomes = SCANS
            .into_iter()
            .zip(readers)
            .map(|(scan, reader)| outcome(script, if scan.0 == PIN { Us } else { reader }, scan));
        let outcomes = String::from_iter(outcomes);
        if outcomes != *expected || outcomes.contains(['?', '!']) {
            wrong.push(format!("{outcomes} {script:?}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_short_label_at_the_cash_keypad_is_an_item() {
    let mut checkout = open("<F12>");
    Reader::Us.scan(&mut checkout, "10002");
    checkout.assert_shows("> 1 Milk");
}

#[test]
fn input_means_what_the_cashier_meant() {
    for (script, expected) in [
        (
            "20160 <Enter> {10002} <Enter> G-1001 <Enter> <Ctrl+Enter>",
            "1 Special 20160\n> 1 Milk",
        ),
        ("@clash 900017 <Enter> 1 <Enter>", "> 1 Special 900017"),
        ("@clash 900017 <Enter> 2 <Enter>", "Customer: Eva Lind"),
        ("6035710000000001 <Enter>", "Gift card balance: $25.00"),
        (
            "20.00 <F12> 6035710000000001 <Enter>",
            "**** 0001 has a balance of $25.00",
        ),
        ("m", "Milk 1 l"),
        ("1~l~milk <Enter>", "> 1 Milk"),
        ("@hold 2*whole~bread <Enter> @release", "3 Whole wheat"),
        ("12.50 <Enter> <Ctrl+Enter>", "> 1 Custom amount\ndue 16.38"),
        (
            "@hold {10002} <Enter> 2*1,50 <Enter> @release <Ctrl+Enter>",
            "> 2 Custom amount",
        ),
        ("5 00 <F12>", "change 2.15"),
        ("5. <F12>", "change 2.15"),
        ("{10016} <Enter> 400 <Ctrl+Enter>", "due 7.18"),
        ("!CustomAmount 600.00 <Ctrl+Enter>", "Is $600.00 correct?"),
        (
            "!CustomAmount 600.00 <Ctrl+Enter> <Ctrl+Y>",
            "> 1 Custom amount",
        ),
        ("739155 <F10>", "not recognized"),
        ("739155 <F8>", "!739155"),
        ("@cardigan m~navy~cardigan", "Cardigan"),
    ] {
        open(script).assert_shows(expected);
    }
    assert_eq!(open("<F12> 5").model.shown_entry(), "$0.05");
}

#[test]
fn physical_keys_have_their_us_characters() {
    use egui::Key::*;

    let keys = [
        Num2,
        Y,
        Minus,
        Equals,
        CloseBracket,
        Semicolon,
        Quote,
        Slash,
    ];
    for (shift, expected) in [(false, "2y-=];'/"), (true, "@Y_+}:\"?")] {
        let decoded = keys.map(|key| {
            decode_events(&[egui::Event::Key {
                key: A,
                physical_key: Some(key),
                pressed: true,
                repeat: false,
                modifiers: egui::Modifiers {
                    shift,
                    ..Default::default()
                },
            }])
        });
        let expected = Vec::from_iter(expected.chars().map(Message::PhysicalKey));
        assert_eq!(format!("{:?}", decoded.concat()), format!("{expected:?}"));
    }
}

#[test]
fn a_license_answers_the_age_check_whenever_it_arrives() {
    let one_line = LICENSE.replace('\n', "");
    let canadian = LICENSE.replace("06061990", "19900606");
    for license in [LICENSE, &one_line, &canadian] {
        for (before, after) in [
            ("{10007} <Enter>", ""),
            ("@hold {10007} <Enter> {10002} <Enter>", "@release"),
            ("", "{10007} <Enter>"),
        ] {
            let mut checkout = open(before);
            Reader::French.scan(&mut checkout, license);
            checkout.check_texts(after, &["1 Red wine", "!not sold", "!Prompt"]);
        }
    }

    let mut checkout = open("{10007} <Enter>");
    Reader::Us.scan(&mut checkout, &LICENSE.replace("1990", "2015"));
    checkout.assert_texts(&["Prompt", "under the minimum age"]);
}

#[test]
fn a_key_right_after_a_scan_without_a_suffix_does_not_swallow_it() {
    let tile = Message::Sell("4225".to_owned());
    for key in [
        Message::Do(Action::ExactCash),
        Message::Do(Action::Card),
        tile,
    ] {
        let mut checkout = open("");
        Reader::Us.press_keys(&mut checkout, "{10002}");
        checkout.dispatch(key);
        checkout.assert_texts(&["1 Milk", "!receipt"]);
        assert!(checkout.model.pending_card_request().is_none());
    }
}
