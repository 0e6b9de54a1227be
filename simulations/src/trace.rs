//! The trace of a simulation: a running hash of all events in order. The text of each event can optionally be
//! kept too.
//!
//! Invariant: a given seed and Git commit always produce the same trace, byte for byte. Recorded data must
//! not depend on anything outside the simulation, such as memory addresses, real time or hash map order.
//!
//! A simulation runs on one thread, so the trace is thread-local. Nothing is recorded unless a trace has been
//! started.

use std::cell::RefCell;
use std::fmt::Write as _;

use tokio::time::Instant;

/// The kind of a trace event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TraceKind {
    Spawn,
    Poll,
    Frame,
    Disk,
    Note,
}

/// How much of a trace is kept.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TraceDetail {
    #[default]
    HashOnly,
    /// Keeps every event as a line of text, in addition to the hash. Each line is about 100 bytes, and one
    /// virtual hour produces millions of lines.
    Text,
}

/// A finished trace.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Trace {
    pub hash: u64,
    pub events: u64,
    /// Empty unless [`TraceDetail::Text`] was requested.
    pub text: String,
}

struct Recorder {
    begun: Instant,
    /// Virtual microseconds since the trace began. Time advances only when no task is ready.
    at_us: u64,
    detail: TraceDetail,
    trace: Trace,
}

thread_local! {
    static RECORDER: RefCell<Option<Recorder>> = const { RefCell::new(None) };
}

/// Starts a trace on this thread at the current virtual time.
pub fn begin(detail: TraceDetail) {
    RECORDER.set(Some(Recorder {
        begun: Instant::now(),
        at_us: 0,
        detail,
        trace: Trace::default(),
    }));
}

/// Reads the virtual clock to timestamp the events that follow.
pub fn update_time() {
    RECORDER.with_borrow_mut(|recorder| {
        if let Some(recorder) = recorder {
            recorder.at_us = recorder.begun.elapsed().as_micros() as u64;
        }
    });
}

/// Ends this thread's trace.
pub fn end() -> Trace {
    RECORDER
        .take()
        .map_or_else(Trace::default, |recorder| recorder.trace)
}

/// Records an event. `fields` are added to the hash, and `text` is called only if text is being kept.
pub fn record(kind: TraceKind, fields: &[u64], text: impl FnOnce() -> String) {
    RECORDER.with_borrow_mut(|recorder| {
        let Some(recorder) = recorder else {
            return;
        };
        let at_us = recorder.at_us;
        let trace = &mut recorder.trace;
        trace.events += 1;
        trace.hash = mix(mix(trace.hash, kind as u64), at_us);
        for field in fields {
            trace.hash = mix(trace.hash, *field);
        }
        if recorder.detail == TraceDetail::Text {
            let text = text();
            // Writing to a string does not fail.
            let _ = writeln!(trace.text, "{at_us:>12} {kind:?} {text}");
        }
    });
}

/// Records an event that consists only of text.
pub fn record_text(kind: TraceKind, text: &str) {
    record(kind, &[hash_bytes(text.as_bytes())], || text.to_owned());
}

/// Hashes bytes for use as an event field. The hash only needs to tell different contents apart. It is
/// optimized for speed, because it runs on every frame.
pub fn hash_bytes(bytes: &[u8]) -> u64 {
    const ODD: u64 = 0xf135_7aea_2e62_a9c5;
    let (whole, rest) = bytes.as_chunks::<8>();
    let mut last = [0; 8];
    last[..rest.len()].copy_from_slice(rest);
    let words = whole
        .iter()
        .chain((!rest.is_empty()).then_some(&last))
        .map(|word| u64::from_le_bytes(*word));
    let sum = words.fold(bytes.len() as u64, |sum, word| {
        (sum.rotate_left(23) ^ word).wrapping_mul(ODD)
    });
    mix(sum, ODD)
}

/// One step of the running hash. It uses the SplitMix64 finalizer, so every input bit affects every output
/// bit.
fn mix(hash: u64, value: u64) -> u64 {
    crate::random::scramble(hash.rotate_left(5) ^ value.wrapping_add(0x9e37_79b9_7f4a_7c15))
}

/// Returns the first line at which two traces differ, with preceding context, or `None` if they are equal.
pub fn first_difference(one: &Trace, other: &Trace) -> Option<String> {
    const LINES_BEFORE: usize = 12;
    if one == other {
        return None;
    }
    let [one, other] = [one, other].map(|trace| Vec::from_iter(trace.text.lines()));
    let place = (0..one.len().max(other.len())).find(|n| one.get(*n) != other.get(*n))?;
    let mut output = format!("event {place} differs\n");
    for line in &one[place.saturating_sub(LINES_BEFORE)..place.min(one.len())] {
        let _ = writeln!(output, "      {line}");
    }
    for (mark, lines) in [("one  ", &one), ("other", &other)] {
        let line = lines.get(place).unwrap_or(&"(end of trace)");
        let _ = writeln!(output, "{mark} {line}");
    }
    Some(output)
}
