//! Tests of a stolen lane, in every order in which the store can learn of the theft and of the retirement.
//!
//! A thief has lane `b`. The owner retires it at lane `a`, while lane `c` has yet to hear of that.

use catalog::{Employee, Record, Reference, Role};
use itertools::Itertools;
use ledger::{
    Admission, CLUSTER_VERSION, ChangeSource, Credential, CredentialHolder, Decision, Departure,
    Edit, Entry, EpochCause, ExceptionKind, Fact, Journals, LaneId, LaneRecord, Proposal,
    Restoration, Revocation, Row, Seq, StoreView, SuccessionCause, Table, TableError, Tables,
    TentativeBook,
};

use crate::fixtures::{
    DAY, Journal, TestStore, admission, employee, fixed_time, lane, signing_key,
};
use crate::membership::{admit, assert_refused};

const OWNER: &str = "1";
/// The staff that the owner knows of.
const STAFF: &str = "1 manager own, 2 cashier own, 3 manager own";

fn hash(pin: &str) -> String {
    format!("$argon2id$v=19$m=19456,t=2,p=1${pin}")
}

fn person(id: &str, role: Role, pin: &str) -> Employee {
    Employee {
        role,
        pin_hash: hash(pin),
        ..employee(id)
    }
}

fn access(store: &TestStore) -> String {
    describe_access(&store.view())
}

/// Describes everyone who can sign in, and every badge that works.
fn describe_access(view: &StoreView<'_>) -> String {
    let staff = view.employees().unwrap().into_iter().filter(|it| !it.left);
    let staff = staff.map(|it| {
        let pin = it.pin_hash.trim_start_matches(&hash(""));
        format!("{} {} {pin}", it.id, it.role)
    });
    let badges = view.credentials().unwrap().into_keys();
    staff.chain(badges.map(|it| format!("{it:?}"))).join(", ")
}

/// The reference data at a lane that holds entries which the store has not committed.
struct WithPending<'a> {
    committed: &'a dyn Tables,
    book: TentativeBook,
}

impl Tables for WithPending<'_> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, TableError> {
        self.book.get(self.committed, table, key)
    }

    fn scan(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Row>, TableError> {
        self.book.scan(self.committed, table, from, limit)
    }
}

/// The change sets of these tests have no parts to look up.
struct NoParts;

impl Journals for NoParts {
    fn entry(&self, _: LaneId, _: Seq) -> Result<Option<Entry>, TableError> {
        Ok(None)
    }
}

fn access_with_pending(store: &TestStore, journals: &[&[Entry]]) -> String {
    let mut pending = journals.concat();
    pending.retain(|entry| TentativeBook::is_affected_by(&entry.body().unwrap().fact));

    let committed = &store.tables;
    let book = TentativeBook::build(committed, &NoParts, &pending).unwrap();
    describe_access(&StoreView::new(&WithPending { committed, book }))
}

fn members(store: &TestStore) -> String {
    let lanes = store.view().lanes().unwrap().into_iter();
    let members = lanes.filter(|it| it.is_member());
    members.map(|it| char::from(it.lane.0[0])).collect()
}

/// A lane's journal, and the state that it has applied.
#[derive(Clone)]
struct Machine {
    journal: Journal,
    store: TestStore,
    now_ms: u64,
    /// Who is signed in.
    user: &'static str,
}

impl Machine {
    fn new(letter: char, store: &TestStore, now_ms: u64) -> Machine {
        let mut journal = Journal::for_lane(letter);
        if let Some(record) = store.view().lane(lane(letter)).unwrap() {
            journal.head = record.head;
        }
        let store = store.clone();
        Machine {
            journal,
            store,
            now_ms,
            user: OWNER,
        }
    }

    fn write(&mut self, fact: Fact) {
        self.store.ingest_fact(&mut self.journal, fact);
    }

    fn edit(&mut self, mut edit: Edit) {
        let view = self.store.view();
        let number = view.lane(self.journal.lane).unwrap().unwrap().number;
        view.name_issuer(&mut edit);
        let set = view.prepare_change_set(edit, number, self.now_ms);
        self.write(Fact::ChangeSet(Box::new(set.unwrap().unwrap())));
    }

    fn save(&mut self, employee: Employee) {
        self.edit(Edit::new(self.user, vec![Record::Employee(employee)]));
    }

    fn change(&mut self, id: &str, change: impl FnOnce(&mut Employee)) {
        let mut employee = self.store.view().employee(&id.into()).unwrap();
        change(&mut employee);
        self.save(employee);
    }

    fn retire(&mut self, letter: char) {
        self.retire_as(OWNER, letter);
    }

    fn retire_as(&mut self, by: &str, letter: char) {
        let view = self.store.view();
        let departure = view.retirement(by, self.journal.lane, self.now_ms).unwrap();
        let lane = lane(letter);
        self.write(Fact::Decided(Decision::Departed { lane, departure }));
    }

    /// Carries out a revocation by head office, which has received what `uploaded` has.
    fn revoke(&mut self, letter: char, uploaded: &TestStore) {
        let (me, lane) = (self.journal.lane, lane(letter));
        let departure = Departure {
            by_lane: None,
            ..uploaded.view().retirement("head office", me, 0).unwrap()
        };

        let revocation = Revocation { lane, departure };
        if self.store.view().lacks_revocation(me, &revocation).unwrap() {
            let departure = revocation.departure;
            self.write(Fact::Decided(Decision::Departed { lane, departure }));
        }
    }
}

/// Returns the store before the theft. Its staff was entered at the lane that is about to be stolen.
fn before_theft() -> TestStore {
    let mut b = Machine::new('b', &TestStore::with_lanes("abc"), 1_000);
    b.save(person(OWNER, Role::Manager, "own"));
    b.save(person("2", Role::Cashier, "own"));
    b.save(person("3", Role::Manager, "own"));
    b.store
}

/// Returns the store after each order of `journals` that keeps the order within a journal. Checks at every step that a lane
/// which holds the remaining entries already gives the access that the store ends with.
fn in_every_order(store: &TestStore, journals: &[&[Entry]]) -> Vec<TestStore> {
    let mut results = Vec::new();
    for (index, journal) in journals.iter().enumerate() {
        let Some((first, rest)) = journal.split_first() else {
            continue;
        };

        let mut next = store.clone();
        next.ingest(std::slice::from_ref(first));
        let mut remaining = journals.to_vec();
        remaining[index] = rest;
        results.extend(in_every_order(&next, &remaining));
    }

    if results.is_empty() {
        results.push(store.clone());
    }

    assert_eq!(access_with_pending(store, journals), access(&results[0]));
    results
}

fn count_reports(store: &TestStore) -> usize {
    let kinds = store.exception_kinds().into_iter();
    kinds
        .filter(|kind| *kind == ExceptionKind::RecordsAfterRetirement)
        .count()
}

type Act = fn(&mut Machine);

/// The ways in which someone can give themselves access, or lock the owner out, each with the employee whom it concerns.
const ACTS: [(&str, &str, Act); 6] = [
    ("adds a manager", "9", |at| {
        let id = (at.now_ms % 10).to_string();
        at.save(person(&id, Role::Manager, "thief"));
    }),
    ("promotes a cashier", "2", |at| {
        at.change("2", |it| it.role = it.role.max(Role::Supervisor));
        at.change("2", |it| it.role = Role::Manager);
    }),
    ("changes the owner's PIN", OWNER, |at| {
        let pin = hash(&format!("thief{}", at.now_ms));
        at.change(OWNER, |it| it.pin_hash = pin);
    }),
    ("dismisses the owner", OWNER, |at| {
        at.change(OWNER, |it| it.left = true)
    }),
    ("demotes the owner", OWNER, |at| {
        at.change(OWNER, |it| it.role = Role::Cashier)
    }),
    ("issues a badge", "3", |at| {
        let badge = Credential::new(&at.now_ms.to_string(), [].into());
        at.edit(Edit {
            credentials: vec![(CredentialHolder::Employee("3".into()), Some(badge))],
            ..Edit::new(at.user, Vec::new())
        });
    }),
];

#[test]
fn a_retirement_ends_the_access_that_a_thief_gained_at_any_lane() {
    let store = before_theft();
    let mut a = Machine::new('a', &store, 2_000);
    a.retire('b');

    for ((first, gained, at_b), (second, _, at_c)) in ACTS.into_iter().cartesian_product(ACTS) {
        // The thief's clock is years ahead, so that its writes would win any merge.
        let mut b = Machine::new('b', &store, 9_000_000_000_009);
        at_b(&mut b);
        let mut c = Machine::new('c', &b.store, 3_008);
        c.user = gained;
        at_c(&mut c);

        let journals = [&a, &b, &c].map(|it| &it.journal.entries[..]);
        for met in in_every_order(&store, &journals) {
            assert_eq!(access(&met), STAFF, "{first}, and then {second}");
            assert!(count_reports(&met) > 0, "{first}, and then {second}");
        }
    }
}

#[test]
fn what_a_thief_did_at_another_lane_is_undone_before_the_stolen_journal_arrives() {
    let store = before_theft();
    let mut a = Machine::new('a', &store, 2_000);
    a.retire('b');

    for (name, _, act) in ACTS {
        let mut b = Machine::new('b', &store, 3_009);
        b.save(person("9", Role::Manager, "thief"));
        let mut c = Machine::new('c', &b.store, 4_008);
        c.user = "9";
        act(&mut c);

        let journals = [&a, &c].map(|it| &it.journal.entries[..]);
        for met in in_every_order(&store, &journals) {
            assert_eq!(access(&met), STAFF, "{name}");
        }
    }
}

#[test]
fn editing_an_employee_does_not_confirm_what_a_thief_gave_them() {
    let store = before_theft();
    let mut a = Machine::new('a', &store, 2_000);
    a.retire('b');

    for (name, gained, act) in ACTS {
        let mut b = Machine::new('b', &store, 3_009);
        act(&mut b);
        let mut c = Machine::new('c', &b.store, 4_000);
        c.user = "3";
        c.change(gained, |it| it.name = "Renamed".to_owned());

        let journals = [&a, &b, &c].map(|it| &it.journal.entries[..]);
        for met in in_every_order(&store, &journals) {
            assert_eq!(access(&met), STAFF, "{name}");
        }
    }
}

/// The store is offline when someone's PIN is changed at the lane that is then stolen.
#[test]
fn a_late_revocation_keeps_what_the_owner_did_about_the_theft() {
    let uploaded = before_theft();

    // If the owner's own PIN was changed and the lane was not retired, nothing tells the owner from a thief.
    for (changed, is_retired) in [("2", false), ("2", true), ("3", true), (OWNER, true)] {
        let mut b = Machine::new('b', &uploaded, 2_000);
        b.change(changed, |it| it.pin_hash = hash("reset"));

        let mut a = Machine::new('a', &b.store, 3_000);
        if is_retired {
            a.retire('b');
        }
        a.change(OWNER, |it| it.pin_hash = hash("new"));
        a.change("3", |it| it.left = true);
        a.save(person("4", Role::Cashier, "hired"));
        a.revoke('b', &uploaded);

        let pin = if changed == "2" && is_retired {
            "reset"
        } else {
            "own"
        };
        let expected = format!("1 manager new, 2 cashier {pin}, 4 cashier hired");
        let journals = [&a, &b].map(|it| &it.journal.entries[..]);
        for met in in_every_order(&uploaded, &journals) {
            assert_eq!(access(&met), expected, "{changed}, {is_retired}");
            assert_eq!(members(&met), "ac");
        }
    }
}

#[test]
fn a_thiefs_own_retirement_does_not_replace_a_revocation() {
    let uploaded = before_theft();

    for (writer, claimed) in [('b', 'b'), ('b', 'a'), ('d', 'd'), ('d', 'a')] {
        let mut b = Machine::new('b', &uploaded, 2_000);
        b.save(person("9", Role::Manager, "thief"));
        let certificate = admission('b', 'd').sign(&signing_key('b'), None);
        let mut d = Machine::new('d', &b.store, 2_000);
        d.write(Fact::Admitted(Box::new(certificate)));

        let mut thief = Machine::new(writer, &d.store, 3_000);
        let departure = thief.store.view().retirement("9", lane(claimed), 3_000);
        thief.write(Fact::Decided(Decision::Departed {
            lane: lane('b'),
            departure: departure.unwrap(),
        }));

        let mut a = Machine::new('a', &thief.store, 4_000);
        a.revoke('b', &uploaded);
        assert_eq!(access(&a.store), STAFF, "{writer} as {claimed}");
        assert_eq!(members(&a.store), "ac");
    }
}

#[test]
fn changes_by_those_who_know_of_the_retirement_count() {
    let store = before_theft();
    for (name, _, act) in ACTS {
        let mut b = Machine::new('b', &store, 9_000_000_000_009);
        act(&mut b);

        let mut a = Machine::new('a', &store, 2_000);
        a.retire('b');
        a.change(OWNER, |it| it.pin_hash = hash("new"));
        let mut c = Machine::new('c', &a.store, 3_000);
        c.save(person("9", Role::Cashier, "hired"));

        let journals = [&a, &b, &c].map(|it| &it.journal.entries[..]);
        for met in in_every_order(&store, &journals) {
            let expected = "1 manager new, 2 cashier own, 3 manager own, 9 cashier hired";
            assert_eq!(access(&met), expected, "{name}");
        }
    }
}

#[test]
fn retiring_a_lane_that_gave_no_access_undoes_nothing_elsewhere() {
    let store = before_theft();
    let mut a = Machine::new('a', &store, 2_000);
    a.retire('b');
    let mut b = Machine::new('b', &store, 2_000);
    b.journal.sell(DAY, &[("tv", 1000, 100)]);
    b.journal.sell(DAY, &[("tv", 1000, 100)]);
    let mut c = Machine::new('c', &store, 3_000);
    c.save(person("4", Role::Cashier, "hired"));

    let journals = [&a, &b, &c].map(|it| &it.journal.entries[..]);
    for met in in_every_order(&store, &journals) {
        assert_eq!(access(&met), format!("{STAFF}, 4 cashier hired"));
        assert_eq!(count_reports(&met), 1, "the sales are reported once");
    }
}

#[test]
fn an_unseen_dismissal_stands_and_an_unseen_hire_can_be_confirmed() {
    let store = before_theft();
    let mut a = Machine::new('a', &store, 3_000);
    a.retire('b');
    let mut b = Machine::new('b', &store, 2_000);
    b.change("2", |it| it.left = true);
    b.change("3", |it| it.role = Role::Cashier);
    b.save(person("4", Role::Supervisor, "hired"));

    let journals = [&a, &b].map(|it| &it.journal.entries[..]);
    for met in in_every_order(&store, &journals) {
        assert_eq!(access(&met), "1 manager own, 3 cashier own");
        let reports = met.exception_list().into_iter();
        let reports = reports.map(|it| it.message.to_string()).join("\n");
        for id in 2..=4 {
            assert!(reports.contains(&format!("Employee {id}")), "{reports}");
        }

        let mut a = Machine::new('a', &met, 4_000);
        a.change("2", |it| it.left = false);
        a.change("4", |it| it.left = false);
        a.change("3", |it| it.role = Role::Manager);
        assert_eq!(access(&a.store), format!("{STAFF}, 4 supervisor hired"));
    }
}

#[test]
fn what_the_manager_had_seen_stands_in_any_order() {
    let store = before_theft();
    let mut b = Machine::new('b', &store, 2_000);
    b.save(person("4", Role::Manager, "hired"));
    b.journal.sell(DAY, &[("tv", 1000, 100)]);
    b.store.ingest(&b.journal.entries);
    let mut a = Machine::new('a', &b.store, 3_000);
    a.retire('b');

    let journals = [&a, &b].map(|it| &it.journal.entries[..]);
    for met in in_every_order(&store, &journals) {
        assert_eq!(access(&met), format!("{STAFF}, 4 manager hired"));
        assert_eq!(count_reports(&met), 0);
    }
}

#[test]
fn a_retirement_stands_in_any_order_after_its_own_lane_was_retired() {
    let before = before_theft();
    let mut a = Machine::new('a', &before, 2_000);
    a.retire('b');
    let mut c = Machine::new('c', &a.store, 3_000);
    c.retire('a');

    for store in in_every_order(&before, &[&a.journal.entries, &c.journal.entries]) {
        assert_eq!(members(&store), "c");
    }
}

#[test]
fn a_retired_lane_is_not_missing_in_any_order() {
    let before = before_theft();
    let mut a = Machine::new('a', &before, 2_000);
    a.write(Fact::Decided(Decision::ContinuedWithout {
        epoch: ledger::Epoch::FIRST.next(1),
        lanes: [lane('b')].into(),
        by: OWNER.to_owned(),
    }));
    let mut c = Machine::new('c', &a.store, 3_000);
    c.retire('b');

    for store in in_every_order(&before, &[&a.journal.entries, &c.journal.entries]) {
        assert_eq!(crate::common::open_count(&store), 0);
    }
}

#[test]
fn a_retirement_ends_the_lanes_that_a_thief_admitted() {
    let store = before_theft();
    let mut a = Machine::new('a', &store, 2_000);
    a.retire('b');

    let causes = [SuccessionCause::Copied, SuccessionCause::JournalLost];
    for succession in causes.map(Some).into_iter().chain([None]) {
        let first = Admission {
            succession,
            ..admission('b', 'd')
        };
        let first = first.sign(&signing_key('b'), None);
        let second = admission('d', 'e').sign(&signing_key('d'), Some(&first));

        let mut d = Machine::new('d', &store, 3_000);
        d.write(Fact::Admitted(Box::new(first)));
        let mut e = Machine::new('e', &d.store, 3_000);
        e.write(Fact::Admitted(Box::new(second)));
        e.save(person("9", Role::Manager, "thief"));

        let journals = [&a, &d, &e].map(|it| &it.journal.entries[..]);
        for met in in_every_order(&store, &journals) {
            assert_eq!(members(&met), "ac", "{succession:?}");
            assert_eq!(access(&met), STAFF, "{succession:?}");
        }
    }
}

#[test]
fn a_thief_gains_nothing_by_retiring_the_lane_first() {
    let store = before_theft();
    let mut a = Machine::new('a', &store, 2_000);
    a.retire('b');

    let mut b = Machine::new('b', &store, 3_000);
    b.save(person("9", Role::Manager, "thief"));
    b.retire_as("9", 'b');
    let mut c = Machine::new('c', &b.store, 3_000);
    c.user = "9";
    c.save(person("8", Role::Manager, "thief"));

    let journals = [&a, &b, &c].map(|it| &it.journal.entries[..]);
    for met in in_every_order(&store, &journals) {
        assert_eq!(access(&met), STAFF);
        assert_eq!(count_reports(&met), 3);
    }
}

#[test]
fn a_lane_cannot_claim_to_have_seen_its_own_future() {
    let mut b = Machine::new('b', &before_theft(), 2_000);
    let mut departure = b
        .store
        .view()
        .retirement(OWNER, lane('b'), b.now_ms)
        .unwrap();
    departure.seen.insert(lane('b'), u64::MAX);
    b.write(Fact::Decided(Decision::Departed {
        lane: lane('b'),
        departure,
    }));

    // The owner can still retire it, and so undo what it writes next.
    assert_eq!(members(&b.store), "abc");
}

#[test]
fn a_revocation_by_head_office_leaves_the_store_its_managers() {
    let store = before_theft();
    let mut a = Machine::new('a', &store, 2_000);
    a.retire_as("head office", 'b');

    let mut b = Machine::new('b', &store, 3_000);
    b.save(person("8", Role::Manager, "thief"));
    b.save(person("9", Role::Manager, "thief"));
    for id in [OWNER, "3", "8"] {
        b.change(id, |it| it.left = true);
    }

    let journals = [&a, &b].map(|it| &it.journal.entries[..]);
    for met in in_every_order(&store, &journals) {
        assert_eq!(access(&met), STAFF);

        // The managers dismiss each other, so one of them stays.
        let mut a = Machine::new('a', &met, 4_000);
        a.change("3", |it| it.left = true);
        let mut c = Machine::new('c', &met, 4_001);
        c.change(OWNER, |it| it.left = true);
        a.store.ingest(&c.journal.entries);
        assert_eq!(access(&a.store), "1 manager own, 2 cashier own");
    }
}

#[test]
fn changes_that_no_thief_can_have_made_stand() {
    let store = before_theft();
    let mut a = Machine::new('a', &store, 2_000);
    a.retire('b');
    let mut b = Machine::new('b', &store, 2_000);
    b.save(person("9", Role::Manager, "thief"));

    // Lane c has never had the thief's change in effect, whether or not it retires the lane too.
    let mut unaware = Machine::new('c', &store, 3_000);
    let mut aware = unaware.clone();
    aware.retire_as("3", 'b');
    aware.store.ingest(&b.journal.entries);

    for c in [&mut unaware, &mut aware] {
        c.change("3", |it| it.pin_hash = hash("new"));
        let journals = [&a, &b, &*c].map(|it| &it.journal.entries[..]);
        for met in in_every_order(&store, &journals) {
            assert_eq!(access(&met), "1 manager own, 2 cashier own, 3 manager new");
        }
    }
}

#[test]
fn of_the_scheduled_changes_only_the_retired_lanes_own_are_undone() {
    let schedule = |at: &mut Machine, id: &str, source| {
        let hire = Record::Employee(person(id, Role::Cashier, "hired"));
        at.edit(Edit {
            starts_ms: Some(9_000),
            source,
            ..Edit::new(OWNER, vec![hire])
        });
    };
    let mut b = Machine::new('b', &before_theft(), 2_000);
    schedule(&mut b, "4", ChangeSource::Store);
    schedule(&mut b, "5", ChangeSource::Announced { number: 1 });
    let mut a = Machine::new('a', &b.store, 3_000);
    schedule(&mut a, "6", ChangeSource::Store);

    a.retire('b');
    for id in a.store.view().scheduled_change_sets().unwrap() {
        a.write(Fact::ChangeSetDue { id });
    }

    let expected = format!("{STAFF}, 5 cashier hired, 6 cashier hired");
    assert_eq!(access(&a.store), expected);
    assert_eq!(count_reports(&a.store), 1);
}

#[test]
fn a_restore_from_before_the_theft_keeps_the_retirement() {
    let mut store = before_theft();
    let mut a = Machine::new('a', &store, 2_000);
    a.retire('b');
    let mut b = Machine::new('b', &store, 2_000);
    b.save(person("9", Role::Manager, "thief"));

    store.begin_epoch(EpochCause::Restore(Box::new(Restoration {
        founder: LaneRecord::new(lane('r'), 9, "Lane 9", "peer-r", CLUSTER_VERSION),
        lane_count: 9,
        later_lanes: Vec::new(),
        copied_at: fixed_time(),
    })));
    store.finish_replay(&[]);
    let mut r = Machine::new('r', &store, 3_000);
    r.change(OWNER, |it| it.pin_hash = hash("new"));

    let journals = [&a, &b, &r].map(|it| &it.journal.entries[..]);
    for met in in_every_order(&store, &journals) {
        assert_eq!(access(&met), "1 manager new, 2 cashier own, 3 manager own");
        assert_eq!(members(&met), "r");
    }
}

#[test]
fn a_code_from_the_stolen_lane_admits_nobody_at_another_lane() {
    let mut store = before_theft();
    let mut a = Machine::new('a', &store, 2_000);
    a.retire('b');
    store.apply(&Proposal::Invite {
        invitation: 7,
        code_hash: [1; 32],
        expires_ms: 9_000,
        by: lane('b'),
    });

    let mut joined_first = store.clone();
    joined_first.apply(&admit(7, 'd', 0));
    joined_first.ingest(&a.journal.entries);
    assert_eq!(members(&joined_first), "ac");

    store.ingest(&a.journal.entries);
    assert_refused(&store.apply(&admit(7, 'd', 0)), "has left the store");

    // The admission was committed in another epoch.
    let admission = Admission {
        inviter: Some(lane('b')),
        ..admission('c', 'd')
    };
    let certificate = admission.sign(&signing_key('c'), None);
    let mut d = Machine::new('d', &store, 3_000);
    d.write(Fact::Admitted(Box::new(certificate)));
    assert_eq!(members(&d.store), "ac");
}
