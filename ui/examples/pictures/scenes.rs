//! The input needed to reach each screen of the window.

use catalog::Language;
use egui::{Context, Event, Key, Modifiers};
use ui::checkout::Checkout;
use ui::keys;
use ui::sound::Speaker;

use crate::support::{self, Handle};

/// The screen sizes that every scene must fit, in pixels. The smallest comes first.
pub const SIZES: [[f32; 2]; 4] = [
    [1024.0, 600.0],
    [1280.0, 800.0],
    [1920.0, 1080.0],
    [800.0, 1280.0],
];

/// The items that are scanned before each scene starts.
pub const ITEMS: [&str; 5] = ["10001", "10004", "10009", "10005", "10012"];

/// Each scene is a screen name and the steps that lead to that screen, separated by commas.
/// A step is a key name or text to type.
/// A step such as `>PayOut` triggers the action with that name.
/// On a sheet, `[save]` touches the control with that id and `[name=Eva]` fills in a field. `@touch` shows
/// the on-screen keys. A first step of `@cashier`, `@supervisor`, `@manager`, `@nobody` or `@setup` starts
/// with that user and without a sale.
/// The step `@waiting` makes the store wait for another lane. The steps run after [`ITEMS`] have been scanned.
pub const SCENES: &[(&str, &str)] = &[
    ("setup-welcome", "@setup"),
    ("setup-country", "@setup, [new-store], [country=DE]"),
    ("setup-sales-tax", "@setup, @touch, [new-store], [next]"),
    (
        "setup-store",
        "@setup, @touch, [new-store], [country=FR], [next], [name=Corner Market], \
         [tax-number=FR40303265045]",
    ),
    (
        "setup-owner",
        "@setup, @touch, [new-store], [country=GB], [next], [name=Corner], [next], \
         [owner=Ada], [pin=2580]",
    ),
    (
        "setup-items",
        "@setup, [new-store], [country=GB], [next], [name=Corner Market], [next], \
         [owner=Ada], [pin=2580], [pin-again=2580], [next]",
    ),
    (
        "setup-devices",
        "@setup, [new-store], [country=GB], [next], [name=Corner Market], [next], \
         [owner=Ada], [pin=2580], [pin-again=2580], [next], [next]",
    ),
    (
        "setup-recovery-code",
        "@setup, [new-store], [country=GB], [next], [name=Corner Market], [next], \
         [owner=Ada], [pin=2580], [pin-again=2580], [next], [next], [next]",
    ),
    (
        "setup-wrong-code",
        "@setup, [join-store], [code=4F7K], [next]",
    ),
    ("head-office", "@manager, !Enroll"),
    ("back-office-off", "@manager, !BackOffice"),
    ("back-office", "@manager, !BackOffice, [turn-on]"),
    (
        "back-office-pairing",
        "@manager, !BackOffice, [code=111111], [look-up]",
    ),
    (
        "back-office-approval",
        "@manager, !BackOffice, [code=222222], [look-up]",
    ),
    ("add-register", "@manager, !Invite"),
    ("sale", ""),
    (
        "savings",
        "F5, eva, Enter, 2*cola, Enter, 4011, Enter, 1.35, Enter",
    ),
    ("not-sold", "777, Enter"),
    ("paying", "F12"),
    ("paid-in-part", "F12, 1, Enter"),
    ("card", "F11"),
    ("no-change", "F12, F12"),
    ("declined", "F11, @declined"),
    ("card-in-doubt", "F11, @in-doubt"),
    ("standalone-terminal", "@standalone, F11"),
    ("register-down", "@down, 4225, Enter, F11"),
    (
        "refused-scans",
        "771, Enter, 2000000999999, Enter, 773, Enter, 774, Enter, 5, F11",
    ),
    ("approval-pending", "10%, F6, Enter, F11"),
    ("new-price", "2.50, F6"),
    ("foreign-cash", "@euros, !ForeignCash"),
    ("heavy", "4011, Enter, 4046, Enter"),
    (
        "refund-due",
        "@cashier, !BottleReturn, 6*2000000100050, Enter",
    ),
    (
        "cash-refund",
        "@cashier, !BottleReturn, 6*2000000100050, Enter, F12",
    ),
    ("change", "50, F12"),
    ("age", "2000000100074, Enter"),
    ("weight", "4011, Enter"),
    ("serial", "2000000100173, Enter"),
    ("price", "F6"),
    ("customer", "F5"),
    ("found-customer", "F5, eva, Enter, F5"),
    ("find", "F2, mi"),
    ("name", "mi"),
    ("more", "F9"),
    ("sale-options", "F9, >SaleOptions"),
    ("display-settings", "F9, >DisplaySettings"),
    ("drawer", "F9, 1, Enter"),
    ("day", "F9, >Manager"),
    ("void", ">VoidSale"),
    ("pay-out", ">PayOut, [amount=80], [reason=reason-bill]"),
    ("other-ways", "Insert"),
    ("gift-card", "Insert, 1, Enter"),
    ("returns", "F8"),
    ("receipt", "F12, F12, F8, 1, Enter"),
    ("approval", "2, F6, Enter"),
    ("approval-remote", "@requests, >Approvals, 201, Enter"),
    (
        "approval-decline",
        "@requests, >Approvals, >DeclineApproval",
    ),
    ("approval-reason", ">Training"),
    ("sign-in", "@nobody"),
    ("locked", "@requests, @large-staff, >Lock"),
    ("manager-pin", ">Employees"),
    ("employees", "@manager, >Employees"),
    ("employee", "@manager, >Employees, @touch, [employee-101]"),
    ("forgot-pin", "@nobody, >ForgotPin"),
    ("recovery", "@manager, >Employees, [recovery]"),
    (
        "recovery-code",
        "@manager, >Employees, [recovery], [create]",
    ),
    ("price-check", "4011, F10"),
    ("held", "F7, 4011, Enter, 1, Enter, F7, F7"),
    ("take-over", "F12, 1, Enter, F7, >TakeOver"),
    ("line", "Up, Enter"),
    ("state", ">Status"),
    ("waiting", "@waiting, >Status"),
    ("waiting-day", "@waiting, F9, >Manager"),
    ("continue", "@waiting, >ContinueWithoutLanes"),
    ("true-size", ">Calibrate"),
    ("twice", "4225, Enter, 4225, Enter"),
    (
        "long-receipt",
        "4225, Enter, 4053, Enter, 3601, Enter, 3602, Enter, F12, F12, F8, 1, Enter",
    ),
    (
        "drawer-count",
        "@cashier, @touch, >CountDrawer, [20.00=4], [1.00=12]",
    ),
    ("end-of-day", "@manager, @sales, 4225, Enter, F7, >EndOfDay"),
    (
        "end-of-day-count",
        "@manager, @sales, >EndOfDay, [continue], [20.00=4], [5.00=3], [1.00=7], [0.25=6]",
    ),
    (
        "end-of-day-review",
        "@manager, @sales, >EndOfDay, [continue], [20.00=4], [5.00=3], [1.00=7], [0.25=6], \
         @touch, [review]",
    ),
    (
        "end-of-day-result",
        "@manager, @sales, >EndOfDay, [continue], [20.00=4], [5.00=3], [1.00=7], [0.25=6], \
         [review], [float=60], [commit]",
    ),
    (
        "end-of-day-z",
        "@manager, @sales, >EndOfDay, [continue], [20.00=4], [5.00=3], [1.00=7], [0.25=6], \
         [review], [float=60], [commit], [close-day]",
    ),
    (
        "end-of-day-store",
        "@manager, @sales, >EndOfDay, [continue], [20.00=4], [5.00=3], [1.00=7], [0.25=6], \
         [review], [float=60], [commit], [close-day], [continue]",
    ),
    ("find-by-touch", "F2, er, @touch"),
    ("customer-by-touch", "F5, ev, @touch"),
    ("price-check-search", "F10, er"),
    ("tile-pages", "@cashier, @many-tiles"),
    (
        "custom-amount",
        "777, Enter, !CustomAmount, [department=wine], [price=4], @touch",
    ),
    ("edit-item", "@manager, 2000000100074, !EditItem, @touch"),
    ("add-item", "@manager, 777, Enter, !AddItem, @touch"),
    ("check-price", "@manager, 4053, !EditItem, 79, Enter"),
    ("items", "@manager, !Items"),
    ("items-search", "@manager, !Items, er, @touch"),
    ("stock", "@manager, !Stock"),
    (
        "stock-list",
        "@manager, !Stock, 2000000100074, Enter, 2000000100173, Enter, \
         Enter, 4011, Enter, 12, @touch",
    ),
    (
        "stock-review",
        "@manager, !Stock, 2000000100074, Enter, Enter, 4011, Enter, 30, \
         [review]",
    ),
    ("takeover-offer", "@cashier, @failed-register"),
    ("takeover-after-payment", "50, F12, @failed-register"),
    (
        "registers",
        "@cashier, @many-registers, @failed-register, >Status",
    ),
    ("devices-none", "@manager, >Devices"),
    (
        "devices",
        "@manager, >Devices, [printer], [address=192.168.1.99], [save], [terminal], [nexo], \
         [address=192.168.1.20], [name=POI-1], [save]",
    ),
    ("devices-printer", "@manager, >Devices, [printer], @touch"),
    ("devices-terminal", "@manager, >Devices, [terminal]"),
    ("devices-adyen", "@manager, >Devices, [terminal], [adyen]"),
    ("devices-scale", "@manager, >Devices, [scale]"),
    ("devices-mail", "@manager, >Devices, [mail], @touch"),
    ("help", "F1"),
    ("form-errors", ">PayIn, [amount=1x], [submit]"),
    ("form-discard", ">PayIn, 5, Escape"),
    ("new-customer", ">NewCustomer, @touch, [name=Ada Lovelace]"),
    ("confirm-date", ">ConfirmDate"),
    ("return-without-receipt", ">ReturnWithoutReceipt, 4225"),
    (
        "receipts",
        "F12, F12, 4225, Enter, F12, F12, >Receipts, [1-000001]",
    ),
    (
        "receipts-search",
        "F12, F12, >Receipts, @touch, [search=butter]",
    ),
    ("receipts-empty", ">Receipts"),
    ("receipts-void", "F12, F12, >Receipts, [void]"),
    ("exceptions", "@manager, >Exceptions"),
];

/// Returns a checkout that has gone through the steps of a scene.
pub fn open_scene(context: &Context, language: Language, steps: &str) -> (Checkout, Handle) {
    let steps: Vec<&str> = steps.split_terminator(", ").collect();
    let (lane, handle) = match steps.first() {
        Some(&"@setup") => support::unconfigured_lane(),
        _ => support::fake_lane(),
    };
    // Before setup, the lane has no view to publish.
    if steps.first() != Some(&"@setup") {
        handle.update_state(|inside| inside.set_language(language));
    }
    let mut checkout = Checkout::new(lane, Speaker::silent());
    checkout.poll(context);
    let items = ITEMS.map(support::barcode);
    let choose_language = format!("[language={}]", language.code());
    let (begin, steps) = match steps.as_slice() {
        ["@setup", rest @ ..] => (vec![choose_language.as_str()], rest),
        ["@nobody", rest @ ..] => (Vec::new(), rest),
        ["@cashier", rest @ ..] => (vec!["101", "Enter", "1234", "Enter"], rest),
        ["@supervisor", rest @ ..] => (vec!["201", "Enter", "2222", "Enter"], rest),
        ["@manager", rest @ ..] => (vec!["401", "Enter", "4444", "Enter"], rest),
        all => {
            let items = items.iter().flat_map(|item| [item.as_str(), "Enter"]);
            let sign_in = ["101", "Enter", "1234", "Enter"].into_iter();
            (sign_in.chain(items).collect(), all)
        }
    };
    for step in begin.iter().chain(steps) {
        run_step(context, &mut checkout, &handle, step);
        checkout.poll(context);
    }
    (checkout, handle)
}

fn run_step(context: &Context, checkout: &mut Checkout, handle: &Handle, step: &str) {
    match step {
        "@waiting" => handle.update_state(support::FakeLaneState::wait_for_lane_2),
        "@requests" => {
            handle.update_state(|lane| (2..=3).for_each(|number| lane.add_peer_request(number)))
        }
        "@large-staff" => handle.update_state(|lane| lane.staff().hire_cashiers()),
        // Two sales, in a store whose second lane is switched off.
        "@sales" => {
            handle.update_state(|lane| lane.day.second_lane = Some(model::LaneDayStatus::Missing));
            handle.update_state(support::FakeLaneState::attach_printer);
            for items in ITEMS.map(support::barcode).chunks(3) {
                let scans = items.iter().flat_map(|item| [item.as_str(), "Enter"]);
                for step in scans.chain(["F12", "F12"]) {
                    run_step(context, checkout, handle, step);
                }
            }
        }
        "@failed-register" => handle.update_state(support::FakeLaneState::fail_lane_2),
        "@many-registers" => handle.update_state(|lane| lane.lane_count = 22),
        "@standalone" => handle.update_state(support::FakeLaneState::use_standalone_terminal),
        "@points-and-ebt" => handle.update_state(support::FakeLaneState::accept_points_and_ebt),
        "@print-jobs" => handle.update_state(|lane| {
            lane.attach_printer();
            lane.printer
                .iter_mut()
                .for_each(|printer| printer.waiting = 2);
        }),
        "@euros" => handle.update_state(support::FakeLaneState::accept_euros),
        "@declined" => handle.update_state(|lane| lane.answer_card(false)),
        "@in-doubt" => handle.update_state(support::FakeLaneState::lose_card_response),
        "@down" => checkout.handle_message(
            context,
            ui::message::Message::Lane(api::Update::Disconnected),
        ),
        "@many-tiles" => {
            handle.update_state(support::FakeLaneState::add_many_tiles);
            checkout.poll(context);
            // The window asks for new tiles at most once per second.
            let due_ms = checkout.model().tiles_refresh_at_ms;
            checkout.handle_message(context, ui::message::Message::Clock(due_ms));
            checkout.poll(context);
        }
        "@touch" => checkout.set_by_touch(true),
        _ => {
            for message in step_messages(checkout.model(), step) {
                checkout.handle_message(context, message);
                checkout.poll(context);
            }
        }
    }
}

fn step_messages(model: &ui::state::Model, step: &str) -> Vec<ui::message::Message> {
    if let Some(name) = step.strip_prefix(['>', '!']) {
        let mut actions = ui::commands::COMMANDS.iter().map(|row| row.action);
        let action = actions.find(|action| format!("{action:?}") == name);
        let action = action.unwrap_or_else(|| panic!("there is no action {name}"));
        return vec![ui::message::Message::Do(action)];
    }
    if let Some(name) = step.strip_prefix('[').and_then(|s| s.strip_suffix(']')) {
        return ui::sheet::script_messages(model, name).unwrap_or_else(|| {
            let page = model.sheet().map(|sheet| sheet.describe(model));
            panic!("there is no {step} in {page:?} ({:?})", model.notice)
        });
    }
    let inputs = keys::decode_event(&step_to_event(step)).into_iter();
    inputs.filter_map(keys::message_for_input).collect()
}

fn step_to_event(step: &str) -> Event {
    let is_text = step.len() < 2 || step.starts_with(|c: char| c.is_ascii_digit());
    let key = if is_text { None } else { Key::from_name(step) };
    match key {
        Some(key) => Event::Key {
            key,
            physical_key: None,
            pressed: true,
            repeat: false,
            modifiers: Modifiers::NONE,
        },
        None => Event::Text(step.to_owned()),
    }
}
