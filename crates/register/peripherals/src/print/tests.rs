//! Tests for the print queue's file and for the events that open the cash drawer.

use std::sync::Arc;

use derive_more::{Deref, DerefMut};
use devices::{Bitmap, Document};
use model::{Event, Tender, TrainingEvent};
use providers::SharedDisk;
use storage::FileDisk;
use tempfile::TempDir;

use super::PrintProgress;
use super::queue::{JOB_LIFETIME_MS, JOBS_MAX, JobOrigin, PrintQueue, QueueFull};

/// A print queue in a temporary folder.
#[derive(Deref, DerefMut)]
struct TestQueue {
    #[deref]
    #[deref_mut]
    queue: PrintQueue,
    disk: SharedDisk,
    folder: TempDir,
}

impl TestQueue {
    fn restart(&mut self, printing_from: Option<ledger::Seq>) {
        self.queue = PrintQueue::open(self.disk.clone(), printing_from);
    }

    /// Returns the text of the next job to print.
    fn next_text(&mut self) -> String {
        let (_, document) = self.start_next_job().expect("a job");
        devices::render_text(&document)
    }

    fn file(&self) -> String {
        let file = self.disk.read("print-queue.json").unwrap().unwrap();
        String::from_utf8(file).unwrap()
    }
}

fn open(printing_from: Option<ledger::Seq>) -> TestQueue {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let disk: SharedDisk = Arc::new(FileDisk::new(folder.path()).expect("the folder can be used"));
    let queue = PrintQueue::open(disk.clone(), printing_from);
    TestQueue {
        queue,
        disk,
        folder,
    }
}

fn text_document(text: &str) -> Document {
    let row = serde_json::json!({ "align": "left", "emphasis": "plain", "text": text });
    let document = serde_json::json!({ "language": "en", "blocks": [{ "row": row }] });
    serde_json::from_value(document).expect("a document")
}

/// Returns one document with its title.
fn one(title: &str, text: &str) -> Vec<(String, Document)> {
    vec![(title.to_owned(), text_document(text))]
}

fn queue_with_a_job(printing_from: ledger::Seq) -> TestQueue {
    let mut queue = open(Some(printing_from));
    queue.push(one("Receipt 1", "one"), 5).unwrap();
    queue
}

#[test]
fn jobs_survive_a_restart_and_print_in_order() {
    let mut queue = open(Some(7));
    assert_eq!(queue.push(one("Receipt 1", "one"), 5), Ok(1));
    assert_eq!(queue.push(one("Receipt 2", "two"), 6), Ok(2));
    queue.restart(Some(9));
    assert_eq!(
        queue.last_processed_seq(),
        Some(7),
        "later entries still need to be printed"
    );
    assert_eq!(queue.next_text(), "one\n");
    assert!(queue.remove(1));
    assert!(!queue.remove(1));
    assert_eq!(queue.next_text(), "two\n");
    assert!(queue.remove(2));
    assert!(queue.is_empty());
    // Job numbers are never reused.
    assert_eq!(queue.push(one("Receipt 3", "three"), 7), Ok(3));
}

const LOGO: &str = "iVBORw0KGgoAAAANSUhEUgAAABAAAAAQAQAAAAA3iMLMAAAAF0lEQVR42mNgYGCo/4dAFXLoCFmWgQEAcXEPbTZYubMAAAAASUVORK5CYII=";

fn logo() -> Bitmap {
    Bitmap::from_base64(LOGO).expect("a picture")
}

#[test]
fn a_logo_is_stored_once_for_all_jobs() {
    let mut queue = open(Some(7));
    let with_logo = text_document("with").with_logo(logo());
    let jobs = vec![("Receipt 1".to_owned(), with_logo.clone()); 3];
    queue.push(jobs, 5).unwrap();
    queue.push(one("Receipt 2", "without"), 5).unwrap();
    assert_eq!(queue.file().matches("iVBOR").count(), 1, "{}", queue.file());
    queue.restart(Some(7));
    for number in 1..=3 {
        assert_eq!(queue.start_next_job(), Some((number, with_logo.clone())));
        assert!(queue.remove(number));
    }
    assert_eq!(queue.next_text(), "without\n");
    assert!(
        !queue.file().contains("iVBOR"),
        "no job uses the logo any more"
    );
}

/// Returns the contents of a queue file that uses every field.
fn golden() -> String {
    let logo = logo().to_base64();
    let document = r#"{"language":"de","blocks":[{"row":{"align":"center","emphasis":"tall","text":"Laden"}},"rule","blank",{"row":{"align":"left","emphasis":"bold","text":"Brötchen"}},{"barcode":"1-000001"},{"qr":"https://example.com/1-000001"}]}"#;
    let begun = format!(
        r#"{{"number":1,"title":"Receipt 1-000001","made_at_ms":1795873620000,"started":true,"document":{document},"logo":0}}"#
    );
    let reprint = r#"{"number":2,"title":"Slip 4","made_at_ms":1795873621000,"document":{"language":"en","blocks":[]},"reprint":true}"#;
    let taken =
        r#"{"lane":"07070707070707070707070707070707","number":9,"made_at_ms":1795873621000}"#;
    format!(
        r#"{{"format":1,"last":2,"through":7,"jobs":[{begun},{reprint}],"logos":["{logo}"],"received":[{taken}]}}"#
    )
}

#[test]
fn the_queue_file_round_trips() {
    let mut queue = open(None);
    queue
        .disk
        .write("print-queue.json", golden().as_bytes())
        .unwrap();
    queue.restart(Some(7));
    let kept: Vec<_> = queue.jobs().iter().map(|p| (p.number, p.started)).collect();
    assert_eq!(kept, [(1, false), (2, false)]);
    queue.save();
    // A job that may have been partly printed becomes a reprint.
    let reprints = golden()
        .replace(r#""started":true,"#, "")
        .replace(r#""logo":0}"#, r#""logo":0,"reprint":true}"#);
    assert_eq!(queue.file(), reprints);
    assert!(queue.next_text().contains("NACHDRUCK"));
}

#[test]
fn a_possibly_printed_job_is_marked_as_a_reprint() {
    let check = |progress: Option<PrintProgress>, restarts: bool, expected: bool| {
        let mut queue = queue_with_a_job(1);
        assert_eq!(queue.next_text(), "one\n");
        if let Some(progress) = progress {
            queue.record_failure(1, progress);
        }
        if restarts {
            queue.restart(Some(1));
        }
        let again = queue.next_text();
        assert_eq!(
            again.contains("REPRINT"),
            expected,
            "{progress:?} {restarts}"
        );
    };
    check(Some(PrintProgress::Nothing), false, false);
    check(Some(PrintProgress::Nothing), true, false);
    check(Some(PrintProgress::Partial), false, false);
    check(Some(PrintProgress::Partial), true, true);
    check(Some(PrintProgress::Unknown), false, true);
    check(Some(PrintProgress::Unknown), true, true);
    // The lane stopped while printing.
    check(None, true, true);
}

#[test]
fn a_job_possibly_printed_at_another_lane_is_marked_as_a_reprint() {
    let check = |progress: Option<PrintProgress>, expected: bool| {
        let mut queue = queue_with_a_job(1);
        let handed = queue.begin_redirect();
        assert_eq!(devices::render_text(&handed[0].1), "one\n");
        match progress {
            Some(progress) => queue.record_failure(1, progress),
            // The lane stopped before it learned the outcome.
            None => {
                queue.restart(Some(1));
            }
        }
        let again = queue.next_text();
        assert_eq!(again.contains("REPRINT"), expected, "{progress:?}");
    };
    check(Some(PrintProgress::Nothing), false);
    check(Some(PrintProgress::Unknown), true);
    check(None, true);
}

#[test]
fn a_job_from_another_lane_is_accepted_only_once() {
    let mut queue = open(Some(1));
    let take = |queue: &mut TestQueue, number, made_at_ms| {
        let origin = JobOrigin {
            lane: ledger::LaneId([7; 16]),
            number,
            made_at_ms,
        };
        let title = "Receipt 2-1".to_owned();
        queue
            .receive_job(origin, title, text_document("one"), 5)
            .unwrap();
        queue.jobs().len()
    };
    assert_eq!(take(&mut queue, 1, 5), 1);
    assert_eq!(take(&mut queue, 1, 5), 1);
    queue.remove(1);
    queue.restart(Some(1));
    assert_eq!(take(&mut queue, 1, 5), 0, "it was already printed");
    assert_eq!(take(&mut queue, 2, 5), 1);
    // A lane that lost its queue restarts its job numbers at 1.
    assert_eq!(take(&mut queue, 1, 99), 2);
}

#[test]
fn a_lane_without_a_printer_keeps_old_jobs_but_queues_no_new_ones() {
    let mut queue = queue_with_a_job(7);
    queue.restart(None);
    assert_eq!((queue.last_processed_seq(), queue.jobs().len()), (None, 1));
    // Sales made while there was no printer are not printed when one is attached again.
    queue.restart(Some(90));
    assert_eq!(
        (queue.last_processed_seq(), queue.jobs().len()),
        (Some(90), 1)
    );
}

#[test]
fn a_position_past_the_end_of_the_journal_is_discarded() {
    let mut queue = open(Some(90));
    queue.restart(Some(3));
    assert_eq!(queue.last_processed_seq(), Some(3));
}

#[test]
fn old_receipts_expire_after_a_printer_outage_but_reports_wait() {
    let mut queue = open(Some(1));
    let receipt = devices::badge_document("Receipt", "1-000001");
    let receipts = |count| vec![("Receipt".to_owned(), receipt.clone()); count];
    queue.push(receipts(60), 0).unwrap();
    queue.push(one("Z report", "totals"), 0).unwrap();
    queue.push(receipts(1), JOB_LIFETIME_MS).unwrap();
    assert_eq!(queue.expire(u64::MAX), 0, "the printer has not failed");

    queue.record_outage();
    queue.restart(Some(1));
    assert_eq!(queue.expire(JOB_LIFETIME_MS + 1), 60);
    let left = queue.jobs().into_iter().map(|job| job.number);
    assert!(left.eq([61, 62]));
}

#[test]
fn the_queue_is_bounded() {
    let mut queue = open(Some(1));
    for _ in 0..JOBS_MAX {
        queue.push(one("Receipt", "one"), 5).unwrap();
    }
    assert_eq!(queue.push(one("Receipt", "one"), 5), Err(QueueFull));
    queue.remove(1);
    assert!(queue.push(one("Receipt", "one"), 5).is_ok());
}

#[test]
fn a_file_from_a_newer_release_is_quarantined() {
    let mut queue = open(None);
    for file in [
        r#"{"format":4,"last":1,"through":1,"jobs":[]}"#,
        "nothing like it",
    ] {
        storage::write_checked(&*queue.disk, "print-queue.json", file.as_bytes()).unwrap();
        queue.restart(Some(3));
        assert!(queue.is_empty());
    }

    let files = queue.folder.path().read_dir().unwrap();
    let aside = files.filter(|file| {
        let name = file.as_ref().unwrap().file_name();
        name.to_string_lossy()
            .starts_with("print-queue.json.damaged")
    });
    assert_eq!(aside.count(), 2);
}

#[test]
fn the_drawer_opens_for_tenders_that_are_kept_in_it() {
    let check = |event: &str, expected: bool| {
        let event: Event = serde_json::from_str(event).unwrap();
        assert_eq!(event.opens_drawer(), expected, "{event:?}");
        let event = Event::Training(TrainingEvent::Training {
            event: Box::new(event),
        });
        assert!(!event.opens_drawer(), "{event:?}");
    };
    let amount = money::Money::from_minor(500, money::Currency::USD);
    let tendered = |tender: &Tender| {
        let cart = model::CartId {
            lane: ledger::LaneId([1; 16]),
            number: 1,
        };
        serde_json::json!({ "tendered": { "cart": cart, "tender": tender } }).to_string()
    };
    check(&tendered(&Tender::Cash { amount }), true);
    let by_check = Tender::Check {
        number: "17".to_owned(),
        amount,
    };
    check(&tendered(&by_check), true);
    let credit = Tender::StoreCredit {
        number: "17".into(),
        amount,
    };
    check(&tendered(&credit), false);
    let at = r#""at":{"unix_ms":1,"offset_minutes":0}"#;
    check(
        &format!(r#"{{"no-sale":{{"reason":"change","by":"1",{at}}}}}"#),
        true,
    );
    check(&format!(r#"{{"signed-out":{{{at}}}}}"#), false);
}
