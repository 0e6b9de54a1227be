//! Runs `lanemesh verify` and `lanemesh export` on intact stores and on stores that each have one injected
//! fault. Every fault must be detected, with no false positives.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::process::{Command, Output, Stdio};

use ledger::{CLUSTER_VERSION, DayTotal, Fact, Table};
use storage::{Journal, OfflineState};

mod authorship;
mod export;
mod fixture;

use fixture::{LANE_COUNT, StoreFixture, overwrite_page};

use crate::common::*;

const DIRECTORIES: &str = "lane data directories of one store";
const FILES: &str = "database files without damage";
const CHAINS: &str = "journal entries in unbroken hash chains";
const SIGNED: &str = "copies of entries signed by their lane";
const REPLICAS_MATCH: &str = "entries compared with another replica";
const JOURNALS_COMPLETE: &str = "journals at least as long as their replicas";
const APPLIED: &str = "applied entries without a gap";
const RECEIPTS: &str = "receipts counted once";
const TOTALS: &str = "day totals equal to their receipts";
const BOOKS: &str = "sets of books in balance";
const STOCK: &str = "stock levels consistent with sales";
const HASHES: &str = "state hashes that match the rows";
const AGREEMENT: &str = "lanes in agreement on the store's state";
const HQ: &str = "entries at head office";
const HQ_TOTALS: &str = "day totals at head office equal to their receipts";

/// A format version that this release cannot read.
const LATER_VERSION: u16 = CLUSTER_VERSION + 1;

/// The exit code and output of `verify --json`.
struct VerifyResult {
    code: i32,
    json: Value,
}

fn verify_command(dirs: &[PathBuf], more: &[&str]) -> Command {
    let mut command = Command::new(LANEMESH);
    command
        .args(["verify", "--json"])
        .args(dirs)
        .args(more)
        .stdin(Stdio::null());
    command
}

fn parse_result(output: &Output) -> VerifyResult {
    let (code, json) = json_output(output);
    VerifyResult { code, json }
}

fn verify(dirs: &[PathBuf], more: &[&str]) -> VerifyResult {
    parse_result(&verify_command(dirs, more).output().unwrap())
}

/// Verifies all lanes and head office.
fn verify_all(store: &StoreFixture) -> VerifyResult {
    verify(&store.dirs(), &["--hq", path_str(&store.hq_dir())])
}

impl VerifyResult {
    fn counts(&self) -> BTreeMap<&str, u64> {
        json_items(&self.json["checked"])
            .map(|c| (json_str(&c["what"]), c["count"].as_u64().unwrap()))
            .collect()
    }

    /// Returns the check, location and message of every problem.
    fn problems(&self) -> Vec<[&str; 3]> {
        json_items(&self.json["problems"])
            .map(|p| ["what", "where", "message"].map(|key| json_str(&p[key])))
            .collect()
    }

    fn notes(&self) -> Vec<&str> {
        json_items(&self.json["notes"]).map(json_str).collect()
    }

    fn assert_ok(self) -> VerifyResult {
        self.assert_found(&[]);
        self
    }

    /// Asserts that exactly these problems were found. Each expected problem consists of the check's name, a
    /// substring of the location, and a substring of the message.
    fn assert_found(&self, expected: &[[&str; 3]]) {
        let problems = self.problems();
        let is_expected = |found: &[&str; 3], [check_name, location, message]: &[&str; 3]| {
            found[0] == *check_name && found[1].contains(location) && found[2].contains(message)
        };
        for found in &problems {
            let known = expected.iter().any(|e| is_expected(found, e));
            assert!(known, "unexpected problem: {found:#?}");
        }
        for wanted in expected {
            let is_there = problems.iter().any(|found| is_expected(found, wanted));
            assert!(is_there, "not found: {wanted:?} in {problems:#?}");
        }

        let is_ok = expected.is_empty();
        assert_eq!(self.code, if is_ok { 0 } else { 1 });
        assert_eq!(self.json["ok"], is_ok);
    }
}

/// Injects a fault into an intact store, and asserts that verification finds exactly these problems.
fn check(inject: impl FnOnce(&StoreFixture), expected: &[[&str; 3]]) {
    let store = StoreFixture::create(1);
    inject(&store);
    verify_all(&store).assert_found(expected);
}

#[test]
fn an_intact_store_passes_and_everything_is_checked() {
    let store = StoreFixture::create(1);
    let result = verify_all(&store).assert_ok();
    let entries = store.entries.len() as u64;
    let lanes = LANE_COUNT as u64;
    let sales = entries - lanes;
    let expected = BTreeMap::from([
        (DIRECTORIES, lanes),
        (FILES, 3 * lanes),
        (CHAINS, lanes * entries),
        // Each entry has seven copies (three state databases, three journals and head office), which makes
        // six comparisons.
        (REPLICAS_MATCH, 6 * entries),
        (SIGNED, 7 * entries),
        (JOURNALS_COMPLETE, lanes),
        (APPLIED, lanes * entries),
        (RECEIPTS, lanes * sales),
        (TOTALS, lanes * lanes),
        (BOOKS, lanes),
        (STOCK, lanes),
        (HASHES, lanes),
        (AGREEMENT, lanes),
        (HQ, entries),
        (HQ_TOTALS, lanes),
    ]);
    assert_eq!(expected.len(), 15, "the names are unique");
    assert_eq!(result.counts(), expected);
    assert_eq!(result.notes(), Vec::<&str>::new());
}

/// Returns the human-readable output of `verify`.
fn human_output(store: &StoreFixture) -> String {
    let output = Command::new(LANEMESH)
        .arg("verify")
        .args(store.dirs())
        .output()
        .unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!(output.status.success(), text.contains("Nothing was lost"));
    text
}

#[test]
fn the_text_report_lists_the_checks_and_what_to_do() {
    let store = StoreFixture::create(1);
    let text = human_output(&store);
    assert!(
        text.starts_with("Checked:\n  ok         3  lane data directories"),
        "{text}"
    );
    store.remove_entry(1, 0, 2);
    let text = human_output(&store);
    assert_contains!(
        text,
        "  NO        35  journal entries in unbroken hash chains",
        "lane-2/journal.db\n  Entry 2 of lane 1 (11111111) is missing.",
        "lanemesh join",
        "One problem was found."
    );
}

/// Changes one byte inside a string, so that the entry still decodes.
fn flip_byte(bytes: &[u8]) -> Vec<u8> {
    let mut bytes = bytes.to_vec();
    let at = bytes.windows(5).position(|w| w == b"Item ").unwrap();
    bytes[at] = b'i';
    bytes
}

#[test]
fn detects_a_changed_byte_in_a_journal() {
    check(
        |store| store.replace_entry(0, 2, &flip_byte(&store.entries_of(0)[1].bytes)),
        &[
            [CHAINS, "lane-1/journal.db", "Entry 3 of lane 1 (11111111)"],
            [
                REPLICAS_MATCH,
                "lane-1/journal.db",
                "Entry 2 of lane 1 (11111111)",
            ],
        ],
    );
    check(
        |store| store.replace_entry(2, 2, &[0xff; 40]),
        &[
            [
                CHAINS,
                "lane-3/journal.db",
                "Entry 2 of lane 1 (11111111) cannot be read",
            ],
            [
                REPLICAS_MATCH,
                "lane-3/journal.db",
                "Entry 2 of lane 1 (11111111)",
            ],
        ],
    );
}

#[test]
fn detects_a_missing_journal_entry() {
    check(
        |store| store.remove_entry(1, 0, 2),
        &[[
            CHAINS,
            "lane-2/journal.db",
            "Entry 2 of lane 1 (11111111) is missing",
        ]],
    );
    check(
        |store| {
            store.remove_entry(1, 1, 2);
            store.remove_entry(1, 1, 3);
        },
        &[[
            CHAINS,
            "lane-2/journal.db",
            "Entries 2 to 3 of lane 2 (12121212) are missing",
        ]],
    );
    check(
        |store| store.remove_entry(0, 0, store.last_seq(0)),
        &[[JOURNALS_COMPLETE, "lane-1/journal.db", "ends with entry 3"]],
    );
    // A replica may be shorter than the original journal.
    let store = StoreFixture::create(1);
    store.remove_entry(1, 0, store.last_seq(0));
    verify_all(&store).assert_ok();
}

#[test]
fn detects_two_entries_with_the_same_number() {
    check(
        |store| store.replace_entry(1, store.last_seq(0), &store.forked_last_entry(0).bytes),
        &[
            [
                REPLICAS_MATCH,
                "lane-2/journal.db",
                "Entry 4 of lane 1 (11111111) differs between replicas",
            ],
            [SIGNED, "lane-2/journal.db", "is not that lane's"],
        ],
    );
}

#[test]
fn detects_a_gap_in_the_applied_entries() {
    // The third entry records a lane's start, which affects no totals.
    check(
        |store| store.remove_applied(1, 3),
        &[
            [APPLIED, "lane-2/store.db", "Entry 3 in the store's order"],
            [
                HASHES,
                "lane-2/store.db",
                "modified outside the store's rules",
            ],
        ],
    );
    // The last entry is a sale.
    check(
        |store| store.remove_applied(1, 12),
        &[
            [APPLIED, "lane-2/store.db", "Entry 12 in the store's order"],
            [HASHES, "lane-2/store.db", ""],
            [TOTALS, "lane-2/store.db", "lane 3 (13131313), 2026-11-27"],
            [STOCK, "lane-2/store.db", "Item 4711"],
        ],
    );
    check(
        |store| {
            let key = 2_u64.to_be_bytes();
            store.write_unhashed(1, Table::Entry, &key, &[0xff]);
        },
        &[
            [APPLIED, "lane-2/store.db", "Applied entry 2 cannot be read"],
            [HASHES, "lane-2/store.db", ""],
        ],
    );
}

/// Returns the key and value of the row that holds the first lane's daily total, with the total increased by
/// one cent.
fn one_cent_more(store: &StoreFixture) -> (Vec<u8>, Vec<u8>) {
    let state = OfflineState::open(&store.dir(0)).unwrap();
    let mut rows = state.tables().scan(Table::Total, &[], 1).unwrap();
    let (key, value) = rows.remove(0);
    let mut total: DayTotal = cbor4ii::serde::from_slice(&value).unwrap();
    let sales = model::Account::Sales(String::new());
    let cent = model::Posting::new(sales, model::Account::Checkout, 1);
    total.postings.add(&cent);
    (key, cbor4ii::serde::to_vec(Vec::new(), &total).unwrap())
}

#[test]
fn detects_a_balance_without_postings() {
    let balance = cbor4ii::serde::to_vec(Vec::new(), &500_i64).unwrap();
    check(
        |store| store.write_state(1, Table::Credit, b"gift:GC-1", &balance),
        &[
            [
                BOOKS,
                "lane-2/store.db",
                "The gift-card balances add up to 500, but their postings add up to 0.",
            ],
            [AGREEMENT, "lane-2/store.db", "Rows that differ: Credit 1."],
        ],
    );
}

#[test]
fn detects_a_wrong_total() {
    let message = "lane 1 (11111111), 2026-11-27: the stored total is 3 receipts, 3 lines, 6.07 USD in total, \
                   but the receipts add up to 3 receipts, 3 lines, 6.06 USD in total";
    let wrong = |lanes: std::ops::Range<usize>| {
        move |store: &StoreFixture| {
            let (key, value) = one_cent_more(store);
            lanes.for_each(|lane| store.write_state(lane, Table::Total, &key, &value));
        }
    };
    // All lanes have the same wrong total, as they would after a bug in the ledger's rules.
    check(
        wrong(0..LANE_COUNT),
        &[
            [TOTALS, "lane-1/store.db", message],
            [TOTALS, "lane-2/store.db", message],
            [TOTALS, "lane-3/store.db", message],
        ],
    );
    check(
        wrong(1..2),
        &[
            [TOTALS, "lane-2/store.db", message],
            [AGREEMENT, "lane-2/store.db", "Rows that differ: Total 1."],
        ],
    );
}

#[test]
fn detects_a_modified_state_row() {
    check(
        |store| {
            let items = OfflineState::open(&store.dir(2)).unwrap();
            let rows = items.tables().scan(Table::Item, &[], 2).unwrap();
            let [(key, value)] = rows.as_slice() else {
                panic!("one item: {rows:?}");
            };
            let changed = [value.as_slice(), &[0]].concat();
            drop(items);
            store.write_unhashed(2, Table::Item, key, &changed);
        },
        &[[
            HASHES,
            "lane-3/store.db",
            "a row was modified outside the store's rules",
        ]],
    );
}

#[test]
fn detects_disagreement_between_lanes_at_different_indexes() {
    let mut store = StoreFixture::create(1);
    // Item 4712 exists only in the state of lane 3.
    store.write_state(2, Table::Item, b"4712", b"x");
    store.sell(0);
    for lane in 0..2 {
        store.apply_entries(lane, store.new_entries());
    }
    store.write_journal(0, store.new_entries());
    verify(&store.dirs(), &[]).assert_found(&[[AGREEMENT, "lane-3/store.db", "lane-1/store.db"]]);
}

#[test]
fn accepts_a_lane_that_is_behind() {
    let mut store = StoreFixture::create(1);
    store.sell(0);
    store.sell(1);
    for lane in 0..2 {
        store.write_journal(lane, store.new_entries());
        store.apply_entries(lane, store.new_entries());
    }
    store.send_to_hq(&store.entries);
    verify_all(&store).assert_ok();
    // Verifying only the lane that is behind also finds no problem.
    let result = verify(&store.dirs()[2..], &["--hq", path_str(&store.hq_dir())]).assert_ok();
    let notes = result.notes();
    assert!(
        notes.len() == 2
            && notes[0].contains("holds entries up to 5, but these data directories only up to 4"),
        "{notes:?}"
    );
}

#[test]
fn unreplicated_entries_are_noted_and_fail_only_the_head_office_check() {
    let mut store = StoreFixture::create(1);
    store.record(1, Fact::LaneClosed);
    store.sell(1);
    store.write_journal(1, store.new_entries());
    let result = verify(&store.dirs(), &[]).assert_ok();
    let note =
        "lane 2 (12121212): not replicated yet: 2 entries, 1 sales. They are in its journal.";
    assert_eq!(result.notes(), [note]);
    verify_all(&store).assert_found(&[[
        HQ,
        "head office",
        "Entries 5 to 6 of lane 2 (12121212) have not reached head office: 2 entries, 1 sales",
    ]]);
}

#[test]
fn detects_an_entry_missing_at_head_office() {
    for seq in [2, 4] {
        check(
            |store| store.edit_hq_journal(|entries| entries.retain(|entry| entry.seq != seq)),
            &[
                [
                    HQ,
                    "head office",
                    &format!("Entry {seq} of lane 1 (11111111) is missing"),
                ],
                [HQ_TOTALS, "head office", "lane 1 (11111111), 2026-11-27"],
            ],
        );
    }
    check(
        |store| fs::remove_dir_all(store.hq_dir()).unwrap(),
        &[[HQ, "head office", "Head office could not be checked"]],
    );
}

#[test]
fn detects_a_different_entry_at_head_office() {
    check(
        |store| store.edit_hq_journal(|entries| entries[3] = store.forked_last_entry(0)),
        &[
            [
                REPLICAS_MATCH,
                "head office",
                "Entry 4 of lane 1 (11111111)",
            ],
            [
                HQ,
                "head office",
                "do not end with the one that head office last received",
            ],
            [HQ_TOTALS, "head office", "lane 1 (11111111), 2026-11-27"],
        ],
    );
    check(
        |store| store.edit_hq_journal(|held| held[1].bytes = flip_byte(&held[1].bytes)),
        &[
            [
                REPLICAS_MATCH,
                "head office",
                "Entry 2 of lane 1 (11111111)",
            ],
            [
                HQ,
                "head office",
                "Entry 3 of lane 1 (11111111) does not link to",
            ],
        ],
    );
    check(
        |store| store.replace_hq_segment(b"\x43bad"),
        &[[HQ, "head office", "is damaged"]],
    );
}

#[test]
fn reports_entries_that_head_office_quarantined() {
    check(
        |store| {
            let mut entry = store.forked_last_entry(2);
            // This changes the previous hash, so that the entry belongs to no branch.
            entry.bytes[70] ^= 1;
            store.send_to_hq(&[store.signed_by(entry.lane, entry)]);
        },
        &[[
            HQ,
            "head office",
            "Entry 4 of lane 3 (13131313) was quarantined: a different entry",
        ]],
    );
}

#[test]
fn notes_a_fork_that_head_office_keeps() {
    let store = StoreFixture::create(1);
    store.send_to_hq(&[store.forked_last_entry(2)]);
    let result = verify_all(&store).assert_ok();
    assert_contains!(result.notes()[0], "lane 3 (13131313) forked at entry 4");
}

#[test]
fn accepts_entries_from_a_later_release() {
    let store = StoreFixture::create_with(|store| {
        store.record_with_version(LATER_VERSION, 0, Fact::LaneClosed);
        store.sell(0);
    });
    let result = verify_all(&store).assert_ok();
    let notes = result.notes().join("\n");
    assert_contains!(
        notes,
        "1 entries are from a newer release",
        "was quarantined"
    );
}

#[test]
fn detects_a_duplicate_receipt() {
    let store = StoreFixture::create_with(|store| {
        let again = fixture::receipt(store.lane_id(1), "2-000001", 201);
        store.record(1, testkit::journals::completed_fact(again));
    });
    let message = "Receipt 2-000001";
    verify_all(&store).assert_found(&[
        [RECEIPTS, "lane-1/store.db", message],
        [RECEIPTS, "lane-2/store.db", message],
        [RECEIPTS, "lane-3/store.db", message],
        [RECEIPTS, "head office", message],
    ]);
}

#[test]
fn detects_directories_that_do_not_belong_together() {
    let store = StoreFixture::create(1);
    let other = StoreFixture::create(2);
    for (dir, location, message) in [
        (
            other.dir(0),
            "lane-1",
            "belongs to a different store, 02020202",
        ),
        (store.dir(2), "lane-3", "the same lane as in"),
        (store.root().to_owned(), "", "not a lane's data directory"),
        (
            store.root().join("nowhere"),
            "nowhere",
            "not a lane's data directory",
        ),
    ] {
        let dirs = [vec![dir], store.dirs()].concat();
        verify(&dirs, &[]).assert_found(&[[DIRECTORIES, location, message]]);
    }

    verify(&[store.hq_dir()], &[]).assert_found(&[[
        DIRECTORIES,
        "hq",
        "not a lane's data directory",
    ]]);
}

#[test]
fn reports_an_unreadable_lane_file() {
    for text in ["", "format = 1\nstore = 7\n", "\u{0}\u{1}"] {
        check(
            |store| write_file(store.dir(1).join("lane.toml"), text),
            &[[DIRECTORIES, "lane-2", "lane.toml cannot be read"]],
        );
    }
}

#[test]
fn accepts_a_lane_that_was_never_started() {
    let store = StoreFixture::create(1);
    for path in paths_in(&store.dir(2)) {
        if !path.ends_with("lane.toml") {
            fs::remove_file(path).unwrap();
        }
    }
    let result = verify_all(&store).assert_ok();
    assert!(result.notes()[0].ends_with("lane-3 was never started."));
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn detects_damaged_database_files() {
    for (file, at) in [
        ("journal.db", 0),
        ("journal.db", 4096),
        ("raft.db", 0),
        ("store.db", 0),
        ("store.db", 2 * 4096),
    ] {
        let location = format!("lane-2/{file}");
        check(
            |store| overwrite_page(&store.dir(1).join(file), at),
            &[[FILES, &location, "Its contents were not checked"]],
        );
    }
    check(
        |store| fs::remove_file(store.journal_path(1)).unwrap(),
        &[[FILES, "lane-2/journal.db", "unable to open database file"]],
    );
    check(
        |store| overwrite_page(&store.hq_dir().join("hq.db"), 4096),
        &[[HQ, "head office", "Head office could not be checked"]],
    );
}

#[test]
fn verifies_a_running_lane() {
    let store = StoreFixture::create(1);
    // Lock the journal as a running lane would.
    let disk = store.lock_lane(0);
    let (_journal, _) = Journal::open(disk, store.store).unwrap();
    verify_all(&store).assert_ok();
}

/// Serves the store's head office over HTTP. Returns the server, its URL and the path of its token file.
fn serve_hq(store: &StoreFixture) -> (hq_http::RunningHq, String, String) {
    let config = hq_http::HqConfig::new(store.hq_dir(), ([127, 0, 0, 1], 0).into());
    let running = block_on(hq_http::serve(config)).unwrap();

    let url = format!("http://{}", running.local_addr());
    let token_file = store.hq_dir().join(hq_http::ADMIN_TOKEN_FILE);
    (running, url, path_str(&token_file).to_owned())
}

#[test]
fn verifies_head_office_over_http() {
    let store = StoreFixture::create(1);
    let (server, url, token_file) = serve_hq(&store);
    let known = ["--hq", &url, "--hq-token-file", &token_file];
    let result = verify(&store.dirs(), &known).assert_ok();
    assert_eq!(result.counts()[HQ], store.entries.len() as u64);

    let unknown = verify(&store.dirs(), &["--hq", &url]);
    assert_fails((unknown.code, unknown.json), "--hq-token-file");
    let wrong = store.root().join("wrong-token").display().to_string();
    write_file(&wrong, "x".repeat(64));
    let refused = verify(&store.dirs(), &["--hq", &url, "--hq-token-file", &wrong]);
    refused.assert_found(&[[HQ, "", "token"]]);
    block_on(server.shutdown());
    verify(&store.dirs(), &known).assert_found(&[[HQ, "", "did not respond"]]);
}

#[test]
fn waits_for_a_running_store_to_finish_uploading() {
    let mut store = StoreFixture::create(1);
    store.sell(1);
    store.write_journal(1, store.new_entries());
    // Make the lane look as if it were running.
    write_file(store.dir(1).join("api.json"), "{}");
    let (server, url, token_file) = serve_hq(&store);
    let mut command = verify_command(
        &store.dirs(),
        &["--hq", &url, "--hq-token-file", &token_file],
    );
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let verifying = command.spawn().unwrap();
    block_on(server.hq().ingest(store.hq_batch_of(&store.entries), 0)).unwrap();
    let result = parse_result(&verifying.wait_with_output().unwrap()).assert_ok();
    assert_eq!(result.counts()[HQ], store.entries.len() as u64);
    block_on(server.shutdown());
}
