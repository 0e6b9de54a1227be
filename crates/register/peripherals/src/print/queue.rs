//! The persistent queue of print jobs.

use std::collections::VecDeque;

use devices::{Bitmap, Block, Document};
use ledger::{LaneId, Seq};
use providers::SharedDisk;
use replica::PRINT_QUEUE_FILE;
use serde::{Deserialize, Serialize};

use super::PrintProgress;

const QUEUE_FORMAT: u32 = 1;
/// The maximum number of queued jobs.
pub const JOBS_MAX: usize = 200;

/// How long a customer's document waits for a printer that does not work, in milliseconds.
pub const JOB_LIFETIME_MS: u64 = 10 * 60_000;

/// How many jobs from other lanes are remembered for deduplication. This is more than a lane's queue can
/// hold, so a retried job is always recognized.
const RECEIVED_MAX: usize = 2 * JOBS_MAX;

/// The queue already holds [`JOBS_MAX`] jobs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct QueueFull;

/// The summary of a queued print job.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PrintJobInfo {
    /// The job number. Numbers start at 1, follow the order of submission and are never reused.
    pub number: u64,
    /// The localized title, such as `Receipt 1-000042`.
    pub title: String,
    /// The creation time in Unix milliseconds, by the lane's wall clock.
    pub made_at_ms: u64,
    /// Whether a printer may have printed part of the job.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub started: bool,
}

#[derive(Serialize, Deserialize)]
struct PrintJob {
    #[serde(flatten)]
    info: PrintJobInfo,
    /// The document without its logo.
    document: Document,
    /// The index of the document's logo in `logos`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    logo: Option<usize>,
    /// Whether to mark the document as a reprint, because it may have been printed before.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    reprint: bool,
    /// Whether the job is dropped after [`JOB_LIFETIME_MS`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    expires: bool,
}

/// The contents of the queue file.
#[derive(Default, Serialize, Deserialize)]
struct QueueState {
    format: u32,
    /// The number of the most recent job.
    last: u64,
    /// The last journal entry that was processed for printing, or `None` while there is no printer.
    through: Option<Seq>,
    jobs: Vec<PrintJob>,
    /// The logos, each stored once for all jobs that use it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    logos: Vec<Bitmap>,
    /// The jobs most recently received from other lanes.
    #[serde(default, skip_serializing_if = "VecDeque::is_empty")]
    received: VecDeque<JobOrigin>,
}

/// Identifies a job that came from another lane.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobOrigin {
    pub lane: LaneId,
    pub number: u64,
    pub made_at_ms: u64,
}

impl QueueState {
    /// Moves the logo from a document into `logos` and returns its index.
    fn extract_logo(&mut self, document: &mut Document) -> Option<usize> {
        let logo = document.take_logo()?;
        let known = self.logos.iter().position(|known| *known == logo);
        Some(known.unwrap_or_else(|| {
            self.logos.push(logo);
            self.logos.len() - 1
        }))
    }

    /// Returns a job's document as it is printed, with its logo and any reprint mark.
    fn full_document(&self, job: &PrintJob) -> Document {
        let logo = job.logo.and_then(|place| self.logos.get(place));
        let document = match logo {
            Some(logo) => job.document.with_logo(logo.clone()),
            None => job.document.clone(),
        };
        if job.reprint {
            document.to_reprint()
        } else {
            document
        }
    }
}

pub struct PrintQueue {
    disk: SharedDisk,
    state: QueueState,
}

impl PrintQueue {
    /// Loads the queue. `printing_from` is the last journal entry, or `None` if the lane has no printer.
    /// Automatic printing resumes from the saved journal position, or from `printing_from` if none was saved.
    pub fn open(disk: SharedDisk, printing_from: Option<Seq>) -> PrintQueue {
        let nothing = QueueState {
            format: QUEUE_FORMAT,
            ..Default::default()
        };
        // A lane must sell without its queue, and anything that was in it can be reprinted.
        let mut state = read(&disk).unwrap_or(nothing);
        for job in &mut state.jobs {
            job.reprint |= std::mem::take(&mut job.info.started);
        }

        let before = state.through;
        // A saved position beyond the end of the journal must belong to a different journal.
        let reached = before.filter(|through| printing_from.is_some_and(|end| *through <= end));
        state.through = reached.or(printing_from);
        // A queue never skips entries that have yet to be written.
        debug_assert!(state.through <= printing_from);

        let queue = PrintQueue { disk, state };
        if before != queue.state.through {
            queue.save();
        }
        queue
    }

    /// Prepares the queue for a different printer, with `printing_from` as in [`PrintQueue::open`]. A job that
    /// the old printer has started becomes a reprint.
    pub fn change_printer(&mut self, printing_from: Option<Seq>) {
        for job in &mut self.state.jobs {
            job.reprint |= std::mem::take(&mut job.info.started);
        }
        self.state.through = printing_from.map(|end| self.state.through.unwrap_or(end));
        self.save();
    }

    pub fn last_processed_seq(&self) -> Option<Seq> {
        self.state.through
    }

    /// Records that the documents for journal entry `seq` have been queued. The position is persisted the
    /// next time the queue is saved.
    pub fn mark_processed(&mut self, seq: Seq) {
        self.state.through = self.state.through.map(|through| through.max(seq));
    }

    pub fn is_empty(&self) -> bool {
        self.state.jobs.is_empty()
    }

    pub fn jobs(&self) -> Vec<PrintJobInfo> {
        self.state.jobs.iter().map(|job| job.info.clone()).collect()
    }

    /// Queues all of the documents or none of them, and returns the last job number.
    pub fn push(
        &mut self,
        documents: Vec<(String, Document)>,
        now_ms: u64,
    ) -> Result<u64, QueueFull> {
        if self.state.jobs.len() + documents.len() > JOBS_MAX {
            return Err(QueueFull);
        }

        for (title, mut document) in documents {
            self.state.last += 1;
            let logo = self.state.extract_logo(&mut document);
            self.state.jobs.push(PrintJob {
                info: PrintJobInfo {
                    number: self.state.last,
                    title,
                    made_at_ms: now_ms,
                    started: false,
                },
                document,
                logo,
                reprint: false,
                expires: false,
            });
        }

        self.save();
        debug_assert!(self.state.jobs.len() <= JOBS_MAX, "the queue is bounded");
        Ok(self.state.last)
    }

    /// Queues a job from another lane. Duplicates are ignored, because the sender retries if the response is
    /// lost.
    pub fn receive_job(
        &mut self,
        from: JobOrigin,
        title: String,
        document: Document,
        now_ms: u64,
    ) -> Result<(), QueueFull> {
        if self.state.received.contains(&from) {
            return Ok(());
        }

        if self.state.jobs.len() >= JOBS_MAX {
            return Err(QueueFull);
        }
        if self.state.received.len() >= RECEIVED_MAX {
            self.state.received.pop_front();
        }

        // `push` saves the updated `received` list together with the job.
        self.state.received.push_back(from);
        self.push(vec![(title, document)], now_ms).map(|_| ())
    }

    /// Returns all jobs so that they can be redirected to another lane. The jobs stay queued and are marked
    /// as possibly printed until their outcome is known.
    pub fn begin_redirect(&mut self) -> Vec<(PrintJobInfo, Document)> {
        for job in &mut self.state.jobs {
            job.reprint |= std::mem::replace(&mut job.info.started, true);
        }
        self.save();
        self.state
            .jobs
            .iter()
            .map(|job| (job.info.clone(), self.state.full_document(job)))
            .collect()
    }

    /// Marks the oldest job as started and returns it.
    pub fn start_next_job(&mut self) -> Option<(u64, Document)> {
        let job = self.state.jobs.first_mut()?;
        let is_new = !std::mem::replace(&mut job.info.started, true);
        let number = job.info.number;
        let document = self.state.full_document(self.state.jobs.first()?);
        if is_new {
            self.save();
        }
        Some((number, document))
    }

    pub fn record_failure(&mut self, number: u64, progress: PrintProgress) {
        let jobs = &mut self.state.jobs;
        let Some(job) = jobs.iter_mut().find(|p| p.info.number == number) else {
            return;
        };
        let before = (job.info.started, job.reprint);
        job.info.started = progress == PrintProgress::Partial;
        job.reprint |= progress == PrintProgress::Unknown && !failpoints::is("reprint-not-marked");
        if (job.info.started, job.reprint) != before {
            self.save();
        }
    }

    /// Records that the printer does not work, so that the documents for customers expire. These are the ones with
    /// a barcode. The store's own reports and slips wait for as long as it takes.
    pub fn record_outage(&mut self) {
        let mut is_changed = false;
        for job in self.state.jobs.iter_mut().filter(|job| !job.expires) {
            let mut blocks = job.document.blocks().iter();
            job.expires = blocks.any(|block| matches!(block, Block::Barcode(_)));
            is_changed |= job.expires;
        }
        if is_changed {
            self.save();
        }
    }

    /// Removes the expired jobs, unless they are partly printed. Returns how many there were.
    pub fn expire(&mut self, now_ms: u64) -> usize {
        self.retain(|job| {
            let is_old = now_ms.saturating_sub(job.info.made_at_ms) > JOB_LIFETIME_MS;
            !(job.expires && is_old) || job.info.started
        })
    }

    /// Removes a job and returns whether it existed.
    pub fn remove(&mut self, number: u64) -> bool {
        self.retain(|job| job.info.number != number) > 0
    }

    /// Returns how many jobs were removed.
    fn retain(&mut self, keep: impl Fn(&PrintJob) -> bool) -> usize {
        let jobs = &mut self.state.jobs;
        let removed = jobs.extract_if(.., |job| !keep(job)).count();
        if removed > 0 {
            // Clear the logos only when no job uses any of them, because jobs refer to logos by index.
            if jobs.iter().all(|job| job.logo.is_none()) {
                self.state.logos.clear();
            }
            self.save();
        }
        removed
    }

    /// Saves the queue. A failure is only logged, because losing a print job loses no money.
    pub fn save(&self) {
        let bytes = serde_json::to_vec(&self.state).expect("plain data always encodes");
        if let Err(error) = storage::write_checked(self.disk.as_ref(), PRINT_QUEUE_FILE, &bytes) {
            tracing::warn!(%error, "failed to save the print queue; a restart would lose its jobs");
        }
    }
}

/// Reads the queue file. A corrupt file, or one written by a newer release, is quarantined.
fn read(disk: &SharedDisk) -> Option<QueueState> {
    let bytes = match storage::read_checked(disk.as_ref(), PRINT_QUEUE_FILE) {
        Ok(bytes) => bytes?,
        Err(error) => {
            tracing::warn!(%error, "failed to read the print queue");
            return None;
        }
    };
    match serde_json::from_slice::<QueueState>(&bytes) {
        Ok(state) if state.format == QUEUE_FORMAT => Some(state),
        other => {
            let reason = other.err().map(|error| error.to_string());
            let aside = disk.quarantine(PRINT_QUEUE_FILE);
            tracing::warn!(?reason, ?aside, "failed to read the print queue");
            None
        }
    }
}
