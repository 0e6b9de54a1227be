//! The six-digit codes that browsers show while they wait for someone at a register.
//!
//! A code lives only in the memory of the lane that serves the browser. Knowing it grants nothing: the result
//! goes to whoever presents the request's key, which never leaves that browser's connection.

use std::time::Duration;

use api::BrowserRequest;
use catalog::EmployeeId;
use model::Pin;
use serde::{Deserialize, Serialize};

const LIFETIME: Duration = Duration::from_secs(120);
/// How long an expired request is remembered, so that its browser learns of the expiry.
const GRACE_PERIOD: Duration = Duration::from_secs(120);
/// How long a refusal is repeated before the same form gets a new code.
const REFUSAL_LIFETIME: Duration = Duration::from_secs(10);
/// The limit on open pairings, and separately on open changes. It bounds the chance that a mistyped code is
/// a stranger's.
const OPEN_MAX: usize = 32;
/// The limit for one network address or one employee.
const OPEN_PER_SOURCE_MAX: usize = 4;

/// The answer of the employee who typed a code.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum CodeAnswer {
    Confirmed { by: EmployeeId, pin: Option<Pin> },
    Declined,
}

#[derive(Debug, PartialEq)]
pub(super) enum Progress {
    Waiting(String),
    Answered(CodeAnswer),
    Expired,
    TooMany,
}

struct Pending {
    key: blake3::Hash,
    code: String,
    request: BrowserRequest,
    expires: Duration,
    forgotten: Duration,
    answer: Option<CodeAnswer>,
}

impl Pending {
    fn is_open(&self, now: Duration) -> bool {
        self.answer.is_none() && now < self.expires
    }
}

/// Returns whether the request is a pairing, and where it came from.
fn source(request: &BrowserRequest) -> (bool, &str) {
    match request {
        BrowserRequest::Pairing { address, .. } => (true, address),
        BrowserRequest::Change { author, .. } => (false, author),
    }
}

#[derive(Default)]
pub(super) struct Codes(Vec<Pending>);

impl Codes {
    /// Opens the request with this key, or reports its progress. A pairing ends with its first result.
    pub fn poll(
        &mut self,
        key: blake3::Hash,
        request: BrowserRequest,
        now: Duration,
        random: u64,
    ) -> Progress {
        self.0.retain(|one| now < one.forgotten);
        if let Some(pending) = self.0.iter_mut().find(|one| one.key == key) {
            if pending.is_open(now) {
                return Progress::Waiting(pending.code.clone());
            }

            let answer = pending.answer.clone();
            match (&pending.request, &answer) {
                (BrowserRequest::Pairing { .. }, _) => pending.forgotten = now,
                (_, Some(CodeAnswer::Confirmed { .. })) => {}
                _ => pending.forgotten = pending.forgotten.min(now + REFUSAL_LIFETIME),
            }
            return answer.map_or(Progress::Expired, Progress::Answered);
        }
        let own = source(&request);
        let open = self.0.iter().filter(|one| one.is_open(now));
        let sources = open.map(|one| source(&one.request));
        if sources.clone().filter(|other| other.0 == own.0).count() >= OPEN_MAX
            || sources.filter(|other| *other == own).count() >= OPEN_PER_SOURCE_MAX
        {
            return Progress::TooMany;
        }
        let code = (random % 1_000_000..)
            .take(self.0.len() + 1)
            .map(|number| format!("{:06}", number % 1_000_000))
            .find(|code| self.0.iter().all(|one| one.code != *code))
            .expect("there are more candidates than codes");
        self.0.push(Pending {
            key,
            code: code.clone(),
            request,
            expires: now + LIFETIME,
            forgotten: now + LIFETIME + GRACE_PERIOD,
            answer: None,
        });
        Progress::Waiting(code)
    }

    /// Returns the open request with this code, and records the answer if there is one.
    pub fn enter(
        &mut self,
        code: &str,
        answer: Option<CodeAnswer>,
        now: Duration,
    ) -> Option<BrowserRequest> {
        let mut all = self.0.iter_mut();
        let pending = all.find(|one| one.code == code && one.is_open(now))?;
        pending.answer = answer;
        Some(pending.request.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: Duration = Duration::ZERO;

    fn pair(codes: &mut Codes, key: usize, address: usize, now: Duration) -> Progress {
        let request = BrowserRequest::Pairing {
            device: "iPhone".to_owned(),
            address: format!("10.0.0.{address}"),
        };
        codes.poll(blake3::hash(&key.to_be_bytes()), request, now, 7)
    }

    fn waiting(code: &str) -> Progress {
        Progress::Waiting(code.to_owned())
    }

    #[test]
    fn a_code_works_once_and_only_for_two_minutes() {
        let codes = &mut Codes::default();
        assert_eq!(pair(codes, 1, 1, START), waiting("000007"));
        assert_eq!(pair(codes, 2, 1, START), waiting("000008"));
        assert!(
            codes
                .enter("000007", Some(CodeAnswer::Declined), START)
                .is_some()
        );
        assert_eq!(codes.enter("000007", None, START), None);
        assert_eq!(pair(codes, 2, 1, START), waiting("000008"));
        assert_eq!(
            pair(codes, 1, 1, START),
            Progress::Answered(CodeAnswer::Declined)
        );
        assert_eq!(codes.enter("000008", None, LIFETIME), None);
        assert_eq!(pair(codes, 2, 1, LIFETIME), Progress::Expired);
    }

    #[test]
    fn a_flood_neither_displaces_open_codes_nor_blocks_approvals() {
        let codes = &mut Codes::default();
        for key in 0..100 {
            pair(codes, key, 1, START);
        }
        assert_eq!(codes.0.len(), OPEN_PER_SOURCE_MAX);
        for key in 100..200 {
            pair(codes, key, key, START);
        }
        assert_eq!(codes.0.len(), OPEN_MAX);
        assert_eq!(pair(codes, 0, 1, START), waiting("000007"));
        let change = BrowserRequest::Change {
            author: "Ada".to_owned(),
            summary: "Add a register".to_owned(),
            needs_pin: false,
        };
        assert_eq!(
            codes.poll(blake3::hash(b""), change, START, 0),
            waiting("000000")
        );
    }
}
