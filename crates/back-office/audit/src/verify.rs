//! `lanemesh verify`: checks that a store has not lost, duplicated or altered any data.
//!
//! It writes nothing and contacts no lane. Each database is read directly in one read transaction, even while
//! the store is running.
//!
//! An entry reaches a journal first, then the store state, and then head office. These sources are read in
//! the opposite order, so each source must hold everything that the sources read before it do. This avoids
//! false alarms from entries written during verification. If head office has not yet received a journal's
//! entries, verification waits for them.
//!
//! Memory use is one hash per unsealed entry, one id per receipt, and one page of everything else.

mod agreement;
mod applied;
mod audit;
mod authorship;
mod books;
mod chain;
mod findings;
pub(crate) mod head_office;
mod journals;
mod lane_dirs;
mod rows;
mod sealed;
mod seen;
mod tally;
mod union;

use std::path::PathBuf;

use clap::Args;
use ledger::Tables;
use storage::{OfflineJournal, OfflineState};

use applied::StateSummary;
use audit::{Audit, STATE_REMEDY};
use findings::AuditCheck;
pub use findings::Findings;
use head_office::HqReader;
use lane_dirs::LaneDataDir;
use sealed::SealedSources;

#[derive(Debug, Args)]
pub struct VerifyArgs {
    /// The data directories of the store's lanes. The lanes may be running.
    #[arg(required = true)]
    pub dirs: Vec<PathBuf>,
    /// Head office's data directory, or its URL as in the file `address` in that directory.
    #[arg(long)]
    pub hq: Option<String>,
    /// The file containing an operator's token with the scopes read and journals, if --hq is a URL.
    #[arg(long)]
    pub hq_token_file: Option<PathBuf>,
    /// The journal head printed on a Z report, with its three lines joined by hyphens. Verification fails if
    /// the journal was changed up to that report. Can be repeated.
    #[arg(long = "head", value_name = "HEAD")]
    pub heads: Vec<ledger::JournalMark>,
}

/// Runs every check. If that takes long, `show_progress` is called with a line of text every few seconds.
pub fn verify(args: &VerifyArgs, show_progress: fn(&str)) -> anyhow::Result<Findings> {
    let token_file = args.hq_token_file.as_deref();
    let hq = args.hq.as_deref();
    let hq = hq.map(|place| HqReader::new(place, token_file));
    let hq = hq.transpose()?;
    let mut findings = Findings::default();
    let Some((store, identities)) = lane_dirs::select_store(&args.dirs, &mut findings) else {
        return Ok(findings);
    };
    let mut audit = Audit::new(store, findings, show_progress);
    let mut lanes = Vec::new();
    for (path, identity) in identities {
        audit.set_lane_number(identity.lane, identity.number);
        audit.authorship.has_unchecked_hq |= identity.hq.is_some() && hq.is_none();
        lanes.extend(lane_dirs::check_files(path, identity, &mut audit.findings));
    }

    let hq = hq.filter(|hq| try_head_office(&mut audit, hq, union::record_heads));
    audit.seen.pin(args.heads.iter().map(|head| head.seq));
    check_states(&mut audit, &lanes, hq.as_ref());
    check_journals(&mut audit, &lanes);
    audit.check_own_journals();
    audit.note_unreplicated();
    audit.note_missing_lane_dirs();
    if let Some(hq) = &hq {
        let is_running = lanes.iter().any(LaneDataDir::may_be_running);
        try_head_office(&mut audit, hq, |audit, hq| {
            union::check_head_office(audit, hq, is_running)
        });
    }
    audit.check_replicas_match();
    audit.check_authorship();
    for head in &args.heads {
        audit.check_printed_head(head);
    }
    Ok(audit.findings)
}

/// Runs a check against head office and returns whether it could be completed. A failure is recorded as a
/// problem.
fn try_head_office(
    audit: &mut Audit,
    hq: &HqReader,
    run_check: impl FnOnce(&mut Audit, &HqReader) -> anyhow::Result<()>,
) -> bool {
    let result = run_check(audit, hq);
    if let Err(error) = &result {
        let message = format!("Head office could not be checked: {error:#}.");
        audit
            .findings
            .report_problem(AuditCheck::HeadOffice, &hq.name, message);
    }
    result.is_ok()
}

/// Checks each lane's copy of the store state for internal consistency, and compares the copies with each
/// other. All copies are opened first, so that the lanes of a running store are seen at nearly the same
/// moment.
fn check_states(audit: &mut Audit, lanes: &[LaneDataDir], hq: Option<&HqReader>) {
    let mut opened = Vec::new();
    for lane in lanes.iter().filter(|lane| lane.state_is_intact) {
        let place = lane.state_location();
        match OfflineState::open(&lane.path) {
            Ok(state) => opened.push((place, lane.identity.lane, state)),
            Err(error) => {
                audit
                    .findings
                    .report_problem(AuditCheck::Files, &place, format!("{error}."))
            }
        }
    }
    let sources = SealedSources::open(lanes, hq);
    audit.seen.pin(sources.last_seqs());
    let mut states: Vec<(StateSummary, &dyn Tables)> = Vec::new();
    for (place, holder, state) in &opened {
        match applied::check_state(audit, place, *holder, state.tables(), &sources) {
            Ok(applied) => states.push((applied, state.tables())),
            Err(error) => audit.findings.report_problem(
                AuditCheck::AppliedEntries,
                place,
                format!("{error}. {STATE_REMEDY}"),
            ),
        }
    }
    agreement::check_agreement(audit, &states);
}

/// Verifies every hash chain in every journal.
fn check_journals(audit: &mut Audit, lanes: &[LaneDataDir]) {
    let lanes = || lanes.iter().filter(|lane| lane.journal_is_intact);

    // Record all heads before any journal is read in full. Otherwise, a replica that grew during verification
    // could appear to be ahead of the lane's own journal.
    for dir in lanes() {
        // Any error is reported below, when the same journal is read again.
        let heads = OfflineJournal::open(&dir.path).and_then(|journal| journal.heads());
        for (lane, head) in heads.unwrap_or_default() {
            audit.record_held(&dir.journal_location(), lane, head.next_seq - 1);
        }
    }

    for lane in lanes() {
        let place = lane.journal_location();
        if let Err(error) = journals::check_journal(audit, &place, lane) {
            audit
                .findings
                .report_problem(AuditCheck::Files, &place, format!("{error}."));
        }
    }
}
