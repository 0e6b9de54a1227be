//! Replaces every field of every sample fact with hostile values, and checks that nothing panics.
//!
//! The mutations work on the encoded entry and `golden` checks that every variant has a sample, so new
//! variants and fields are covered automatically. A panic that `apply` contains fails this test too.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};

use cbor4ii::core::Value;
use ledger::{
    Decision, Entry, EntryBody, Fact, MemoryTables, Proposal, RULE_FAILED, StoreView, apply,
};
use model::{
    BusinessDay, CartEvent, CartPhase, Event, Receipt, Register, SaleEvent, SessionEvent,
    SoldReceipt, TrainingEvent,
};
use money::Currency;
use promotions::CompiledBook;

use crate::fixtures::{
    DAY, Journal, cart_id, completed_fact, fixed_time, lane, line_total, register_fact,
    return_origin, two_lanes,
};
use crate::samples;

thread_local! {
    /// The panics on this thread, or `None` if the thread belongs to another test.
    static PANICS: RefCell<Option<Vec<String>>> = const { RefCell::new(None) };
}

/// Returns the values that replace `value` in the field `name`.
fn replacements(name: &str, value: &Value) -> Vec<Value> {
    let text = |text: &str| Value::Text(text.to_owned());
    let numbers = |numbers: &[i128]| numbers.iter().copied().map(Value::Integer).collect();
    let min = i64::MIN.into();
    let max = i64::MAX.into();
    match value {
        // Half of all numbers are amounts. The powers of two are just within the limits for lines and events.
        Value::Integer(_) if name.ends_with("/minor") => numbers(&[min, -1, 1 << 39, 1 << 59]),
        // Each integer type has an extreme here, apart from the narrow ones.
        Value::Integer(_) => numbers(&[
            min,
            0,
            i32::MAX.into(),
            u32::MAX.into(),
            max,
            u64::MAX.into(),
        ]),
        Value::Text(code) if code.parse::<Currency>().is_ok() => vec![text("JPY")],
        Value::Text(day) if day.parse::<BusinessDay>().is_ok() => {
            vec![text(""), text("9999-12-31"), text("-009999-01-01")]
        }
        Value::Text(_) => vec![text(""), text(&"€-\0".repeat(1000))],
        Value::Bytes(bytes) => vec![
            Value::Bytes(Vec::new()),
            Value::Bytes(vec![0xff; bytes.len()]),
        ],
        Value::Bool(flag) => vec![Value::Bool(!flag)],
        Value::Array(items) => {
            let long = items.iter().cycle().take(12).cloned().collect();
            vec![Value::Array(Vec::new()), Value::Array(long)]
        }
        Value::Map(_) => vec![Value::Map(Vec::new())],
        _ => Vec::new(),
    }
}

fn children(value: &mut Value) -> Vec<(String, &mut Value)> {
    let name = |key: &Value| match key {
        Value::Text(name) => name.clone(),
        _ => "key".to_owned(),
    };
    match value {
        Value::Array(items) => items
            .iter_mut()
            .map(|item| ("*".to_owned(), item))
            .collect(),
        Value::Map(fields) => fields
            .iter_mut()
            .map(|(key, field)| (name(key), field))
            .collect(),
        _ => Vec::new(),
    }
}

/// One replacement in one sample fact.
struct Mutation {
    sample: usize,
    /// The field's name, such as `/register/event/completed/receipt/lines/*/quantity`.
    name: String,
    /// The position of the field in each enclosing value.
    path: Vec<usize>,
    value: Value,
}

/// Lists the mutations of every field. A field that occurs several times is mutated the first time.
fn all_mutations(facts: &[Fact]) -> Vec<Mutation> {
    let mut found = Vec::new();
    let mut seen = BTreeSet::new();
    for (sample, fact) in facts.iter().enumerate() {
        let mut root = to_value(fact);
        let mut open = vec![(String::new(), Vec::new(), &mut root)];
        while let Some((name, path, field)) = open.pop() {
            let values = replacements(&name, field);
            if !values.is_empty() && seen.insert(name.clone()) {
                found.extend(values.into_iter().map(|value| Mutation {
                    sample,
                    name: name.clone(),
                    path: path.clone(),
                    value,
                }));
            }
            for (at, (child, value)) in children(field).into_iter().enumerate().rev() {
                open.push((
                    format!("{name}/{child}"),
                    [&path[..], &[at]].concat(),
                    value,
                ));
            }
        }
    }
    found
}

/// Copies `value` and replaces the field at `path`, if there is one. To save time, long lists keep only their
/// first element and the one that is mutated.
fn mutate(value: &Value, path: Option<&[usize]>, new: &Value) -> Value {
    let below = |at: usize| path?.strip_prefix([at].as_slice());
    match value {
        _ if path.is_some_and(<[usize]>::is_empty) => new.clone(),
        Value::Array(items) => {
            let is_kept = |at: usize| items.len() <= 3 || at == 0 || below(at).is_some();
            let kept = items.iter().enumerate().filter(|(at, _)| is_kept(*at));
            Value::Array(
                kept.map(|(at, item)| mutate(item, below(at), new))
                    .collect(),
            )
        }
        Value::Map(fields) => {
            let fields = fields.iter().enumerate();
            let copies =
                fields.map(|(at, (key, field))| (key.clone(), mutate(field, below(at), new)));
            Value::Map(copies.collect())
        }
        _ => value.clone(),
    }
}

fn encode(value: &impl serde::Serialize) -> Vec<u8> {
    cbor4ii::serde::to_vec(Vec::new(), value).unwrap()
}

fn to_value(value: &impl serde::Serialize) -> Value {
    cbor4ii::serde::from_slice(&encode(value)).unwrap()
}

/// Returns the next entry of `journal` with an encoded fact, which need not be decodable.
fn forge(journal: &Journal, fact: &[u8]) -> Entry {
    let mut entry = Entry::from_body(&EntryBody {
        prev: journal.head.hash,
        ..samples::body(journal.head.next_seq, Fact::LaneClosed)
    });
    let placeholder = encode(&Fact::LaneClosed);
    entry.bytes = [entry.bytes.strip_suffix(&placeholder[..]).unwrap(), fact].concat();
    entry
}

/// A store in which lane `a` is in the middle of a sale.
struct Stage {
    tables: MemoryTables,
    journal: Journal,
    register: Register,
    book: CompiledBook,
}

impl Stage {
    fn new() -> Stage {
        let (mut store, mut journal, _) = two_lanes();
        let mut register = Register::default();
        let first = |name: &str| samples::events().into_iter().find(|it| it.name() == name);
        let mut events =
            Vec::from_iter(["cart-opened", "line-added"].into_iter().filter_map(first));
        if let Event::Cart(CartEvent::LineAdded { line, .. }) = &mut events[1] {
            line.number = 0;
        }
        let cart = samples::full_cart(CartPhase::Selling).id;
        let ebt = samples::tenders()
            .into_iter()
            .filter(|it| it.kind() == model::TenderKind::Ebt);
        events.extend(ebt.map(|tender| Event::Cart(CartEvent::Tendered { cart, tender })));
        for event in events {
            sale::evolve(&mut register, &event);
            journal.write(register_fact(event));
        }
        store.ingest(&journal.entries);
        Stage {
            tables: store.tables,
            journal,
            register,
            book: testkit::register::promotion_book("schema = 1"),
        }
    }

    /// Applies a fact, and then does what other lanes may do with it. Returns whether the fact was valid.
    fn exercise(&self, fact: &[u8]) -> bool {
        let entry = forge(&self.journal, fact);
        let mut tables = self.tables.clone();
        let body = entry.body();
        let entries = vec![entry.clone()];
        apply(&mut tables, 100, &Proposal::Ingest { entries }).unwrap();
        if let Ok(Fact::Register { event, .. }) = body.as_ref().map(|body| &body.fact) {
            self.use_event(&mut tables, event);
        }
        let view = StoreView::new(&tables);
        let head = view.lane(entry.lane).unwrap().unwrap().head;
        // No journal accepts an entry whose link cannot be read, so the store need not get past one.
        let is_linked = entry.store_id().is_ok();
        assert_eq!(head.next_seq > entry.seq, is_linked, "the head advances");
        let exceptions = view.exception_list().unwrap();
        assert!(body.is_ok() || exceptions.len() == 1, "it is reported");
        for exception in exceptions {
            assert!(!exception.message.to_string().contains(RULE_FAILED));
        }
        body.is_ok()
    }

    fn use_event(&self, tables: &mut MemoryTables, event: &Event) {
        let mut register = self.register.clone();
        sale::evolve(&mut register, event);
        match event {
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                let entries = vec![Journal::for_lane('b').write(return_all(receipt))];
                apply(tables, 101, &Proposal::Ingest { entries }).unwrap();
                return drop(SoldReceipt::new(*receipt.clone()));
            }
            Event::Sale(SaleEvent::Suspended { open, .. }) => register.cart = Some(*open.clone()),
            Event::Cart(_) | Event::Card(_) => {
                let unreachable = Decision::Unreachable {
                    lane: lane('a'),
                    next_seq: self.journal.head.next_seq + 1,
                    leases_expired: true,
                    shares: Vec::new(),
                };
                let entries = vec![Journal::for_lane('b').write(Fact::Decided(unreachable))];
                apply(tables, 101, &Proposal::Ingest { entries }).unwrap();
            }
            _ => {}
        }
        // This is the check that a lane makes before it resumes or takes over a sale.
        if let Some(cart) = register
            .cart
            .filter(|it| it.validate(Currency::USD).is_ok())
        {
            sale::price_cart(&cart, &self.book, fixed_time(), Currency::USD);
        }
    }
}

/// Returns a receipt that returns one unit of the first line of `sold`, and then the rest.
fn return_all(sold: &Receipt) -> Fact {
    let cart = cart_id('b', 99);
    let lines = [("milk", 1000, 0), ("milk", 99_000, 0)];
    let mut receipt = crate::fixtures::receipt(cart, DAY, &lines);
    for line in &mut receipt.lines {
        line.detail.returned = Some(return_origin(
            &sold.id,
            line_total(line.number, line.unit_price),
        ));
    }
    completed_fact(receipt)
}

/// Runs the mutations. Returns the number that were valid, and a description of each panic.
fn run<'a>(facts: &[Fact], mutations: impl Iterator<Item = &'a Mutation>) -> (usize, Vec<String>) {
    let stage = Stage::new();
    let mut valid = 0;
    let mut failures = Vec::new();
    let samples = Vec::from_iter(facts.iter().map(to_value));
    for mutation in mutations {
        let sample = &samples[mutation.sample];
        let fact = encode(&mutate(sample, Some(&mutation.path), &mutation.value));
        PANICS.set(Some(Vec::new()));
        let outcome = catch_unwind(AssertUnwindSafe(|| stage.exercise(&fact)));
        valid += usize::from(outcome.unwrap_or(false));
        if let Some(panic) = PANICS.take().and_then(|panics| panics.into_iter().next()) {
            let value = format!("{:?}", mutation.value);
            failures.push(format!("{} = {value:.40}: {panic}", mutation.name));
        }
    }
    (valid, failures)
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn no_mutation_of_any_field_causes_a_panic() {
    let print = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        PANICS.with_borrow_mut(|panics| match panics {
            Some(panics) => panics.push(panic.to_string().replace('\n', " ")),
            None => print(panic),
        });
    }));
    // The last sample of each kind has the most fields set.
    let facts = Vec::from_iter(samples::facts().into_iter().rev());
    for fact in &facts {
        assert!(Stage::new().exercise(&encode(&to_value(fact))), "{fact:?}");
    }
    let mutations = &all_mutations(&facts);
    let facts = &facts;
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    let (valid, failures): (Vec<_>, Vec<_>) = std::thread::scope(|scope| {
        let share = |first| mutations.iter().skip(first).step_by(threads);
        let spawn = |first| scope.spawn(move || run(facts, share(first)));
        let running = Vec::from_iter((0..threads).map(spawn));
        running.into_iter().map(|it| it.join().unwrap()).unzip()
    });
    let valid = valid.iter().sum::<usize>();
    let failures = failures.concat();
    let summary = format!("{} mutations, {valid} valid", mutations.len());
    println!("{summary}");
    assert!(failures.is_empty(), "{summary}:\n{}", failures.join("\n"));
    assert!(
        valid > mutations.len() / 4,
        "{summary}: too few reach the rules"
    );
}

#[test]
fn deeply_nested_events_do_not_overflow_the_stack() {
    let stage = Stage::new();
    let inner = Event::Session(SessionEvent::SignedOut { at: fixed_time() });
    let event = Box::new(inner.clone());
    let wrapped = encode(&Event::Training(TrainingEvent::Training { event }));
    let fact = encode(&register_fact(inner.clone()));
    let inner = encode(&inner);
    let [outer, wrapper] = [&fact, &wrapped].map(|bytes| bytes.strip_suffix(&inner[..]).unwrap());
    let nested = |depth| stage.exercise(&[outer, &wrapper.repeat(depth), &inner].concat());
    assert!(nested(1));
    for depth in [10, 30, 60, 120] {
        nested(depth);
    }
    assert!(!nested(10_000));
}
