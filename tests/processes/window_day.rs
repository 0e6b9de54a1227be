//! Runs through a business day using the real UI and real lanes, but without a display. `window_day.txt`
//! contains the steps and the expected screen contents.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::rc::Rc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};

use api::{LanePort, Query, RequestId, Update};
use devices::nexo::{PaymentBehavior, Simulator};
use egui::accesskit::Role;
use egui_kittest::Harness;
use egui_kittest::kittest::{NodeT, Queryable};
use model::Command;
use serde_json::from_value;
use ui::checkout::Checkout;
use ui::{Event, Key, Modifiers};

use crate::common::*;

/// The names of the commands and queries that have succeeded.
type SucceededNames = Rc<RefCell<BTreeSet<&'static str>>>;

/// A blocking connection from the window to a lane. Each request waits for its response.
struct BlockingLink {
    stream: TcpStream,
    updates: Receiver<Update>,
    received: Vec<Update>,
    succeeded: SucceededNames,
}

impl BlockingLink {
    fn connect(dir: &Path, succeeded: SucceededNames) -> anyhow::Result<BlockingLink> {
        let mut address: Value = serde_json::from_slice(&std::fs::read(dir.join("window.json"))?)?;
        let mut stream = TcpStream::connect(format!("127.0.0.1:{}", address["port"]))?;
        stream.write_all(&from_value::<Vec<u8>>(address["window_secret"].take())?)?;
        stream.read_exact(&mut [0; 16])?;
        let lines = BufReader::new(stream.try_clone()?).lines();
        let (sender, updates) = channel();
        std::thread::spawn(move || {
            for line in lines.map_while(Result::ok) {
                let _ = sender.send(serde_json::from_str(&line).expect("an update"));
            }
        });
        Ok(BlockingLink {
            stream,
            updates,
            received: Vec::new(),
            succeeded,
        })
    }

    fn request(&mut self, name: &'static str, request: &Value) {
        self.stream
            .write_all(format!("{request}\n").as_bytes())
            .expect("the lane listens");
        let is_done = loop {
            self.received
                .push(self.updates.recv_timeout(TIMEOUT).expect("a response"));
            match self.received.last() {
                Some(Update::CommandResult { result, .. }) => break result.is_ok(),
                Some(Update::Reply { reply, .. }) => break reply.is_ok(),
                _ => {}
            }
        };
        self.succeeded.borrow_mut().extend(is_done.then_some(name));
    }
}

impl LanePort for BlockingLink {
    fn submit(&mut self, request_id: RequestId, command: Command) {
        self.request(
            command.name(),
            &json!({ "command": [request_id, { "command": command }] }),
        );
    }

    fn send_query(&mut self, request_id: RequestId, query: Query) {
        self.request(query.name(), &json!({ "query": [request_id, query] }));
    }

    fn poll_updates(&mut self) -> Vec<Update> {
        self.received
            .drain(..)
            .chain(self.updates.try_iter())
            .collect()
    }
}

/// Sends one query as the window would, and returns the reply.
pub fn ask(lane: &Lane, query: Query) -> api::QueryReply {
    let mut link = BlockingLink::connect(&lane.dir, Rc::default()).expect("a connection");
    link.request(query.name(), &json!({ "query": [1, query] }));
    match link.received.pop() {
        Some(Update::Reply { reply, .. }) => reply.expect("a reply"),
        _ => panic!("the lane did not reply"),
    }
}

type Screen = Harness<'static, Option<Checkout>>;

fn screen(lane: &Lane, succeeded: &SucceededNames) -> Screen {
    let show = |ui: &mut egui::Ui, checkout: &mut Option<Checkout>| match checkout {
        Some(checkout) => checkout.show(ui),
        None => ui::theme::install(ui.ctx()),
    };
    let mut screen = Harness::builder()
        .with_size(egui::vec2(1296.0, 816.0))
        .build_ui_state(show, None);
    let link =
        BlockingLink::connect(&lane.dir, succeeded.clone()).expect("the lane serves windows");
    *screen.state_mut() = Some(Checkout::new(Box::new(link), ui::sound::Speaker::silent()));
    screen
}

fn wait_for_text(screen: &mut Screen, text: &str) {
    wait_for_visibility(screen, text, true);
}

fn wait_for_visibility(screen: &mut Screen, text: &str, is_visible: bool) {
    let started = Instant::now();
    loop {
        let nodes = screen
            .root()
            .children_recursive()
            .map(|node| node.accesskit_node());
        let visible = Vec::from_iter(
            nodes
                .flat_map(|node| [node.label(), node.value()])
                .flatten(),
        )
        .join(" | ");
        if visible.contains(text) == is_visible {
            return;
        }
        assert!(
            started.elapsed() < TIMEOUT / 2,
            "'{text}' is {} in: {visible}",
            if is_visible { "not" } else { "still" }
        );
        std::thread::sleep(Duration::from_millis(100));
        screen.step();
    }
}

/// Records the barcodes that would be printed on the last receipt, store credit and gift receipt.
fn record_barcodes(screen: &Screen, [receipt_code, note, gift]: &mut [String; 3]) {
    if let Some(receipt) = screen
        .state()
        .as_ref()
        .and_then(|checkout| checkout.model().receipt.as_ref())
    {
        *receipt_code = receipt.barcode();
        *gift = receipt.gift_barcode();
        for tender in &receipt.tenders {
            if let model::Tender::StoreCredit { number, .. } = tender {
                number.expose().clone_into(note);
            }
        }
    }
}

fn play(screen: &mut Screen, step: &str) {
    let key = if step.len() > 1 {
        Key::from_name(step)
    } else {
        None
    };
    match (step.split_at(1), key) {
        (("+", text), _) => return wait_for_text(screen, text),
        (("-", text), _) => return wait_for_visibility(screen, text, false),
        (("[", label), _) => {
            let label = label.trim_end_matches(']');
            wait_for_text(screen, label);
            screen
                .query_all_by_label(label)
                .rfind(|node| matches!(node.accesskit_node().role(), Role::Button | Role::ComboBox))
                .unwrap_or_else(|| panic!("no button is labeled '{label}'"))
                .click();
        }
        (("^", key), _) => {
            screen.key_press_modifiers(Modifiers::COMMAND, Key::from_name(key).expect("a key"))
        }
        (_, Some(key)) => screen.key_press(key),
        _ => {
            screen.event(Event::Text(step.trim_end_matches('!').to_owned()));
            if step.ends_with('!') {
                screen.key_press(Key::Enter);
            }
        }
    }
    screen.run_steps(2);
}

/// Starts a terminal that declines the first card, disconnects after charging the second, and stops
/// responding on the fourth card.
fn faulty_terminal() -> Simulator {
    static CARDS: AtomicUsize = AtomicUsize::new(0);
    let terminal = Simulator::start(
        0,
        Box::new(|_| match CARDS.fetch_add(1, Ordering::SeqCst) {
            0 => PaymentBehavior::Decline,
            1 | 3 => PaymentBehavior::DisconnectAfterCharge,
            _ => PaymentBehavior::Approve,
        }),
    )
    .expect("a free port");
    terminal.set_response_loss(Box::new(|| CARDS.load(Ordering::SeqCst) > 3));
    terminal
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn every_path_works_on_real_lanes() {
    let mut store = block_on(start_full_store(2, false));
    let terminal = faulty_terminal();
    let terminal_at = format!("POI-1@{}", terminal.address());
    let printer_file = store.path("printouts.txt");
    // The first lane's printer is turned off.
    let devices: [&[&str]; 2] = [
        &["--terminal", &terminal_at, "--printer", "127.0.0.1:9"],
        &["--printer", path_str(&printer_file)],
    ];
    for (lane, devices) in store.lanes.iter_mut().zip(devices) {
        block_on(lane.reopen(devices));
    }
    block_on(store.wait_connected());
    store.write("odd.csv", "Name;Wieviel\nQuince jelly;3,40\n");
    let succeeded = SucceededNames::default();
    let mut screens = [0, 1].map(|lane| screen(&store.lanes[lane], &succeeded));
    let day = std::fs::read_to_string(concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../tests/processes/window_day.txt"
    ))
    .expect("the script");
    let mut untried: BTreeSet<&str> = Command::NAMES.iter().chain(Query::NAMES).copied().collect();
    let mut codes = <[String; 3]>::default();
    for (number, line) in (1..).zip(day.lines()) {
        if line.starts_with('#') {
            continue;
        }
        let Some((who, steps)) = line.split_once(": ") else {
            continue;
        };
        eprintln!("window_day.txt:{number}: {line}");
        match (who, who.parse::<usize>()) {
            (_, Ok(lane)) => {
                for step in steps.split(", ") {
                    play(
                        &mut screens[lane - 1],
                        &step
                            .replace("RECEIPT", &codes[0])
                            .replace("NOTE", &codes[1])
                            .replace("GIFT", &codes[2]),
                    );
                    record_barcodes(&screens[lane - 1], &mut codes);
                }
            }
            ("terminal", _) => terminal.set_response_loss(Box::new(|| false)),
            ("elsewhere", _) => steps
                .split(", ")
                .for_each(|name| assert!(untried.remove(name))),
            (kind, _) => {
                let file = steps.replace(" / ", "\n").into_bytes();
                block_on(store.lanes[0].client.import(Some(kind), file, &mut |_| ()))
                    .expect("an import");
            }
        }
        block_on(store.wait_replicated());
    }
    untried.retain(|name| !succeeded.borrow().contains(name));
    assert!(untried.is_empty(), "never executed: {untried:?}");
    store.assert_verified();
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn the_first_run_ends_when_staff_are_imported() {
    let store = block_on(start_empty_store());
    let lane = &store.lanes[0];
    block_on(lane.wait_for_status("the lane serves windows", |status| {
        status.is_leader && lane.dir.join("window.json").exists()
    }));
    let mut screen = screen(lane, &SucceededNames::default());
    wait_for_text(&mut screen, "Welcome");
    block_on(lane.import("employees", sample::file_text("employees")));
    wait_for_text(&mut screen, "Sign in");
}

/// Case A6: the only voter of a two-lane store dies.
#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_manager_continues_without_a_dead_register_from_the_window() {
    let mut store = block_on(start_store(2, false));
    let mut screen = screen(&store.lanes[1], &SucceededNames::default());
    let mut run = |steps: &str| steps.split(", ").for_each(|step| play(&mut screen, step));
    run("+Sign in, 301!, 1357!, +Nia, 20160!, G-1!, F12, F12, +Paid, 12*16328!, +12 items");
    block_on(store.wait_replicated());
    store.lanes[0].process.kill();
    run("+Switch on Lane 1, [Registers], [Work without a register], +per register per day");
    run("101!, 4071, [Accept the risk], +The store is working without Lane 1, +Nia");
    run("Insert, [Gift card], G-1!, +Gift card balance, +$25.00, 5!, +20.00 left, F12, +Paid");

    block_on(store.lanes[0].restart());
    block_on(store.wait_replicated());
    block_on(store.wait_connected());
    block_on(
        store.lanes[1].wait_for_status("lane 1 has returned", |status| status.exceptions == 0),
    );
    store.assert_verified();
}
