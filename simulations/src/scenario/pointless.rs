//! Rejects scenarios that are well-formed but would not do what they say, such as a fault that never starts.
//! Running them would report success for something that was never tried.

use anyhow::{Result, bail, ensure};
use itertools::Itertools;

use super::{FaultKind, FaultSpec, FaultTarget, Range, Scenario};

/// The shortest allowed delay between the occurrences of a fault, in virtual milliseconds.
const REPEAT_MS_MIN: u64 = 10;
/// The largest allowed clock drift, in parts per million.
const DRIFT_PPM_MAX: u64 = 500_000;
/// The longest allowed latency, and delay between a customer's lanes, in milliseconds.
const DELAY_MS_MAX: u64 = 600_000;
const DELAY_HINT: &str = "delay_ms must be a range from low to high within 600000, such as [1, 4]";
/// The largest allowed initial offset of a clock, in milliseconds.
const OFFSET_MS_MAX: u64 = 7 * 86_400_000;
const SCANS_MAX: u64 = 500;

/// Returns the byte offset in `text` of the first such error, and a description of it.
pub fn find_error(scenario: &Scenario, text: &str) -> Option<(usize, String)> {
    if let Some((path, reason)) = setting_error(scenario) {
        let (start, key) = match path.split_once('.') {
            Some((section, key)) => (text.find(&format!("[{section}]")).unwrap_or(0), key),
            None => (0, path),
        };
        return Some((
            start + line_offset(&text[start..], key, ""),
            reason.to_owned(),
        ));
    }
    if let Some((name, reason)) = scenario.timeout_error() {
        return Some((line_offset(text, &name.to_string(), ""), reason));
    }
    for fault in &scenario.spanned_faults {
        if let Err(error) = check_fault(fault.get_ref(), scenario) {
            return Some((fault.span().start, error.to_string()));
        }
    }

    let (key, value) = excessive_permille(&toml::Value::Table(text.parse().ok()?))?;
    let reason = format!("{key} is a number per thousand, so it cannot be {value}");
    Some((line_offset(text, &key, &value.to_string()), reason))
}

/// Returns the offset of the first line that sets `key` to something that starts with `value`, or 0.
fn line_offset(text: &str, key: &str, value: &str) -> usize {
    let sets = |line: &&str| {
        let (name, rest) = line.split_once('=').unwrap_or((line, ""));
        let name = name.rsplit('.').next().unwrap_or(name);
        name.trim() == key && rest.trim().replace('_', "").starts_with(value)
    };
    let lines = text.split_inclusive('\n').take_while(|line| !sets(line));
    lines.map(str::len).sum::<usize>() % text.len().max(1)
}

/// Finds a key that ends in `_permille` and has a value above 1000.
pub(super) fn excessive_permille(value: &toml::Value) -> Option<(String, i64)> {
    match value {
        toml::Value::Array(list) => list.iter().find_map(excessive_permille),
        toml::Value::Table(table) => {
            table
                .iter()
                .find_map(|(key, value)| match value.as_integer() {
                    Some(number) if number > 1000 && key.ends_with("_permille") => {
                        Some((key.clone(), number))
                    }
                    _ => excessive_permille(value),
                })
        }
        _ => None,
    }
}

/// Returns the key of an invalid setting and the reason. A key may name its section, as in `wan.delay_ms`.
fn setting_error(scenario: &Scenario) -> Option<(&'static str, &'static str)> {
    let workload = &scenario.workload;
    let is_calm = scenario.lane_count_range().0 >= 3 && scenario.spanned_faults.is_empty();
    let customers = || scenario.customers.iter().map(toml::Spanned::get_ref);
    let errors = [
        (
            scenario.duration.0 == 0,
            "duration",
            "the store would close as soon as it opens; increase duration",
        ),
        (
            scenario.offline_cards_max.is_some() && !scenario.all_tenders,
            "offline_cards_max",
            "the lanes have no card terminals; set all_tenders = true",
        ),
        (
            workload.cards_permille > 0 && !scenario.all_tenders,
            "cards_permille",
            "the lanes have no card terminals; set all_tenders = true",
        ),
        (
            scenario.standalone && scenario.has_own_customers(),
            "standalone",
            "second_store and shoppers need a head office",
        ),
        (
            scenario.snapshot_after == Some(0),
            "snapshot_after",
            "snapshot_after must be at least 1",
        ),
        (
            scenario.clocks.drift_ppm_max > DRIFT_PPM_MAX,
            "drift_ppm_max",
            "drift_ppm_max must be at most 500000",
        ),
        (
            scenario.expect.sells_out && !scenario.limited_promotions,
            "sells_out",
            "no offer has a limit; add limited_promotions = true at the top",
        ),
        (
            scenario.shoppers && !(scenario.all_tenders && scenario.customers.is_empty()),
            "shoppers",
            "shoppers need all_tenders = true, and replace the [[customer]] sections",
        ),
        (
            scenario.bookkeeper && (scenario.shoppers || !scenario.second_store),
            "bookkeeper",
            "a bookkeeper needs second_store = true, and no shoppers",
        ),
        (
            scenario.closed_store && !(scenario.second_store && scenario.all_tenders),
            "closed_store",
            "a closed store needs second_store = true and all_tenders = true",
        ),
        (
            scenario.second_store && !scenario.customers.is_empty(),
            "second_store",
            "second_store has its own customers; remove the [[customer]] sections",
        ),
        (
            customers().any(|customer| customer.successes > Some(customer.lanes.len())),
            "successes",
            "a customer cannot succeed at more lanes than they visit",
        ),
        (
            is_bad_delay(scenario.network.delay_ms),
            "network.delay_ms",
            DELAY_HINT,
        ),
        (
            is_bad_delay(scenario.wan.delay_ms),
            "wan.delay_ms",
            DELAY_HINT,
        ),
        (
            !(0.01..=1000.0).contains(&workload.rate),
            "workload.rate",
            "rate must be between 0.01 and 1000; 1 is a normal day",
        ),
        (
            workload.scans.0 == 0 || workload.scans.1 > SCANS_MAX,
            "workload.scans",
            "a cart must have 1 to 500 scans",
        ),
        (
            workload.takeovers_permille > 0 && !is_calm,
            "workload.takeovers_permille",
            "takeovers require at least three lanes and no other faults",
        ),
        (
            scenario.clocks.offset_ms_max > OFFSET_MS_MAX,
            "clocks.offset_ms_max",
            "offset_ms_max must be at most a week; use a clock-jump for more",
        ),
        (
            scenario
                .hours
                .is_some_and(|hours| hours.interval.1 > DELAY_MS_MAX),
            "hours.interval",
            "interval must be at most 10min",
        ),
        (
            customers().any(|customer| is_bad_delay(customer.interval_ms)),
            "customer.interval_ms",
            "every customer's interval_ms must be at most 600000",
        ),
    ];
    errors
        .into_iter()
        .find_map(|(is_so, key, reason)| is_so.then_some((key, reason)))
}

fn is_bad_delay((low, high): Range) -> bool {
    low > high || high > DELAY_MS_MAX
}

fn check_fault(fault: &FaultSpec, scenario: &Scenario) -> Result<()> {
    let kind = fault.kind;
    let needs_head_office = matches!(
        kind,
        FaultKind::HqCrash
            | FaultKind::HqSlow
            | FaultKind::HqPublishes
            | FaultKind::WrongDay
            | FaultKind::OlderCopy
    );

    ensure!(
        scenario.start_range_ms(fault.at).1 < scenario.duration.0,
        "this {kind} may never start, because the store closes after {}; move `at` earlier \
         or increase the scenario's duration",
        scenario.duration
    );
    ensure!(
        !(scenario.standalone && needs_head_office),
        "{kind} needs a head office; remove standalone = true"
    );
    ensure!(
        fault.duration.1 > 0 || !needs_duration(kind),
        "this {kind} would end as soon as it starts; give it a duration, such as \
         duration = \"5s\""
    );
    ensure!(
        fault
            .repeat_after
            .is_none_or(|delay| delay.1 >= REPEAT_MS_MIN),
        "this {kind} would repeat in less than {REPEAT_MS_MIN}ms; set repeat_after \
         to at least {REPEAT_MS_MIN}ms"
    );
    ensure!(
        fault.ppm.unwrap_or(0).unsigned_abs() <= DRIFT_PPM_MAX,
        "ppm must be within {DRIFT_PPM_MAX} of zero"
    );
    ensure!(!fault.delay_ms.is_some_and(is_bad_delay), DELAY_HINT);
    if fault.manual
        && (kind.adds_lane() || fault.repeat_after.is_some() || scenario.hours.is_some())
    {
        bail!("a manual fault cannot repeat, add a lane, or be combined with [hours]");
    }
    check_links(fault, scenario)
}

pub(super) fn check_links(fault: &FaultSpec, scenario: &Scenario) -> Result<()> {
    if let Some(lane) = fault.groups.iter().flatten().duplicates().min() {
        bail!(
            "lane {lane} is listed twice in `groups`; to keep it connected to both sides, leave \
             it out"
        );
    }
    ensure!(
        !fault.groups.iter().any(Vec::is_empty),
        "every group needs at least one lane"
    );
    for link in &fault.links {
        ensure!(
            link.from != link.to,
            "{link} is not a link between two lanes"
        );
    }

    if scenario.check_lane_number(2).is_err() {
        let kind = fault.kind;
        let needs_peer = kind.accepts_links() || kind == FaultKind::IsolateAll;
        ensure!(
            fault.lane != FaultTarget::Follower,
            "a store of one lane has no follower"
        );
        ensure!(!needs_peer, "{kind} needs a store of at least two lanes");
    }
    Ok(())
}

/// Returns whether this kind of fault has no effect without a duration.
pub fn needs_duration(kind: FaultKind) -> bool {
    use FaultKind::*;
    kind.accepts_links()
        || matches!(kind, IsolateAll | Freeze | Suspend | SlowStart | DeadVoter)
        || matches!(kind, SlowDisk | DiskErrors | DiskFull)
        || matches!(kind, WanDown | LaneWanDown | HqSlow | WrongDay | ClockDrift)
}

#[cfg(test)]
mod tests {
    use crate::scenario::parse;

    /// Parses a scenario with extra lines at its top and bottom.
    #[track_caller]
    fn check(top: &str, bottom: &str, expected: &str) {
        let text = format!(
            "name = \"a\"\ndescription = \"b\"\nduration = \"1min\"\n{top}\n\
             [expect]\nsettles_within = \"1s\"\n{bottom}\n"
        );
        let found = parse("mine.toml", &text).map_or_else(|it| it.to_string(), |_| "ok".into());
        assert!(found.contains(expected), "{found}");
    }

    #[test]
    fn a_fault_that_would_do_nothing_is_rejected() {
        let fault = |top: &str, kind: &str, rest: &str, expected: &str| {
            check(
                top,
                &format!("[[fault]]\nkind = \"{kind}\"\n{rest}"),
                expected,
            );
        };
        let three = "lanes = 3";
        let lasting = "at = \"1s\"\nduration = \"5s\"";
        fault(three, "split", lasting, "ok");
        fault(three, "crash", "at = \"59s\"", "ok");
        fault(
            three,
            "crash",
            "at = \"2min\"",
            "line 7: this crash may never start",
        );
        fault(three, "crash", "at = [\"1s\", \"1min\"]", "may never start");
        fault(three, "split", "at = \"1s\"", "such as duration = \"5s\"");
        let follower = "at = '1s'\nlane = 'follower'";
        fault("lanes = 2", "crash", follower, "ok");
        fault("lanes = 1", "crash", follower, "has no follower");
        fault("lanes = 1", "split", lasting, "at least two lanes");
        for (kind, setting, expected) in [
            (
                "split",
                "groups = [[1, 2], [2, 3]]",
                "lane 2 is listed twice",
            ),
            ("split", "groups = [[1, 2], []]", "at least one lane"),
            ("one-way", "links = [\"2>2\"]", "2>2 is not a link"),
            ("clock-drift", "ppm = -1_000_000", "within 500000"),
            (
                "lossy-link",
                "lost_permille = 1_001",
                "line 11: lost_permille",
            ),
        ] {
            fault(three, kind, &format!("{lasting}\n{setting}"), expected);
        }
        let again = "at = \"1s\"\nrepeat_after = \"1ms\"";
        fault(
            three,
            "new-prices",
            again,
            "set repeat_after to at least 10ms",
        );
    }

    #[test]
    fn an_impossible_setting_is_rejected() {
        let workload = |permille| format!("[workload]\ncredit_permille = {permille}");
        check("lanes = 3", &workload(1000), "ok");
        for (section, expected) in [
            (
                "[timeouts]\nheartbeat = '5s'",
                "line 8: heartbeat must be less",
            ),
            (
                "[timeouts]\nelection_max = '20ms'",
                "line 8: election_max must be more",
            ),
            ("[workload]\nrate = 0", "line 8: rate must be"),
            ("[workload]\nrate = nan", "line 8: rate must be"),
            ("[workload]\nscans = 9_000_000_000", "line 8: a cart must"),
            (
                "[clocks]\noffset_ms_max = 9_000_000_000",
                "line 8: offset_ms_max",
            ),
            ("[hours]\ninterval = '99h'", "line 8: interval"),
            ("[network]\ndelay_ms = [1, 9_000_000]", "line 8: delay_ms"),
            (
                "[network]\ndelay_ms = [1, 2]\n[wan]\ndelay_ms = [2, 1]",
                "line 10: delay_ms",
            ),
        ] {
            check("lanes = 3", section, expected);
        }
        check(
            "lanes = 3\ntimeouts.heartbeat = '5s'",
            "",
            "line 5: heartbeat",
        );
        check("lanes = 3", &workload(5000), "line 8: credit_permille");
        check(
            "lanes = 3",
            "sells_out = true",
            "line 7: no offer has a limit",
        );
        check(
            "lanes = 3\nsnapshot_after = 0",
            "",
            "line 5: snapshot_after",
        );
    }
}
