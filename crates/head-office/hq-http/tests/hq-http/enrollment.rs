//! Tests of enrollment codes, endorsement and revocation, including attacks with a real lane's key.

use std::time::Duration;

use hq::{EnrollmentOffer, KeyStanding, LaneKeySummary};
use hq_http::{EnrollmentCode, EnrollmentCodeError, HttpHqLink, IssuedEnrollmentCode};
use ledger::{Admission, Ed25519LaneKey, LaneId, StoreId};
use serde_json::{Value, json};
use sync::{HqLink, HqLinkError, SyncLink};
use wire::{HqBatch, HqEnrolled, HqLaneKey, HqLaneKeys, HqStoreProfile};

use crate::link::wait_for_news;
use crate::office::{OTHER, STORE, TestHq, lane_key, now_ms, secret_key};

fn lane(number: u8) -> LaneId {
    LaneId([number; 16])
}

fn revoked(revocations: Vec<ledger::Revocation>) -> Vec<LaneId> {
    revocations.into_iter().map(|it| it.lane).collect()
}

/// Returns the id that was revoked, and the machine's current one if that differs.
fn ids(revoked: u8, current: u8) -> Vec<LaneId> {
    let mut ids = vec![lane(revoked), lane(current)];
    ids.dedup();
    ids
}

fn lanes(active: &[u8], retired: &[u8]) -> HqLaneKeys {
    let keys = |numbers: &[u8]| numbers.iter().map(|n| lane_key(STORE, lane(*n))).collect();
    HqLaneKeys {
        active: keys(active),
        retired: keys(retired),
    }
}

/// Pairs one lane's id with another lane's key.
fn claim(id: u8, key: u8) -> HqLaneKey {
    HqLaneKey {
        lane: lane(id),
        ..lane_key(STORE, lane(key))
    }
}

#[track_caller]
pub fn assert_refused<T: std::fmt::Debug>(result: Result<T, HqLinkError>, expected: &str) {
    let is_expected = matches!(&result, Err(HqLinkError::Refused(text)) if text.contains(expected));
    assert!(is_expected, "{result:?}");
}

impl TestHq {
    pub async fn issue_code(&self, request: Value) -> EnrollmentCode {
        let issued: IssuedEnrollmentCode = self.submit("/v1/enrollment-codes", &request).await;
        issued.code.parse().unwrap()
    }

    /// Starts head office with [`STORE`], whose first lane has enrolled these lanes.
    async fn with_lanes(active: &[u8]) -> TestHq {
        let office = TestHq::open().await;
        let code = office.issue_code(json!({ "name": "Corner" })).await;
        redeem(&code, STORE, active).await.unwrap();
        office
    }

    async fn report_as(&self, signer: u8, active: &[u8], retired: &[u8]) -> Vec<LaneId> {
        let link = self.unenrolled_link(STORE, lane(signer));
        let report = link.report_lanes(STORE, lanes(active, retired));
        revoked(report.await.unwrap())
    }

    /// Returns the lanes from 1 to 9 whose uploads head office accepts.
    async fn accepted_lanes(&self) -> Vec<u8> {
        let mut accepted = Vec::new();
        for number in 1..=9 {
            let link = self.unenrolled_link(STORE, lane(number));
            match link.deliver(HqBatch::empty(STORE)).await {
                Ok(_) => accepted.push(number),
                refused => assert_refused(refused, "this lane"),
            }
        }
        accepted
    }

    /// Presents a chain of admissions, each given as its signer, its sponsor and its lane.
    async fn present(&self, chain: &[[u8; 3]]) -> Result<(), HqLinkError> {
        let mut certificate = None;
        for [signer, sponsor, new] in chain.iter().map(|numbers| numbers.map(lane)) {
            let admission = Admission {
                store: STORE,
                lane: new,
                peer: lane_key(STORE, new).peer,
                sponsor,
                ..testkit::journals::admission('a', 'b')
            };
            let key = Ed25519LaneKey::from_secret(&secret_key(STORE, signer)).unwrap();
            certificate = Some(admission.sign(&key, certificate.as_ref()));
        }

        let certificate = certificate.unwrap();
        let link = self.unenrolled_link(STORE, certificate.admission.lane);
        link.present_certificate(&certificate).await
    }

    async fn revoke_lane(&self, number: u8) {
        self.revoke_keys(json!({ "store": STORE, "lane": lane(number) }))
            .await;
    }

    async fn revoke_keys(&self, request: Value) {
        self.submit("/v1/revocations", &request).await
    }
}

/// Redeems a code at the first of the `active` lanes.
pub async fn redeem(
    code: &EnrollmentCode,
    store: StoreId,
    active: &[u8],
) -> Result<HqEnrolled, HqLinkError> {
    let profile = HqStoreProfile {
        store,
        currency: "USD".to_owned(),
        time_zone: "America/Chicago".to_owned(),
        lanes: lanes(active, &[]),
    };
    let link = HttpHqLink::new(code.address(), &secret_key(STORE, lane(active[0])))?;
    link.enroll(code, profile).await
}

#[test]
fn a_code_survives_line_breaks_but_not_typos() {
    let address = format!("https://hq.example.com/pos#{}", "ab".repeat(32));
    let code = EnrollmentCode::new(address.parse().unwrap(), [7; 16]);
    let text = code.to_string();
    let wrapped = format!(" {}\r\n{}\n", &text[..40], &text[40..]);
    assert_eq!(wrapped.parse(), Ok(code));
    for at in 4..text.len() {
        let mut typo = text.clone();
        typo.replace_range(at..=at, if &text[at..=at] == "A" { "B" } else { "A" });
        for damaged in [&typo, &text[..at]] {
            let parsed = damaged.parse::<EnrollmentCode>();
            assert_eq!(parsed, Err(EnrollmentCodeError::Damaged));
        }
    }
}

#[tokio::test]
async fn a_code_enrolls_one_store_and_only_its_redeemer_can_repeat_it() {
    let office = TestHq::open().await;
    let code = office
        .issue_code(json!({ "name": "Corner", "region": "north" }))
        .await;
    assert!(office.accepted_lanes().await.is_empty());
    let enrolled = redeem(&code, STORE, &[1, 2]).await.unwrap();
    assert_eq!((&*enrolled.name, &*enrolled.region), ("Corner", "north"));
    assert_eq!(redeem(&code, STORE, &[1, 3]).await, Ok(enrolled));
    assert_refused(redeem(&code, STORE, &[3]).await, "already been used");
    assert_refused(redeem(&code, OTHER, &[1]).await, "already been used");
    assert_eq!(office.accepted_lanes().await, [1, 2]);
    assert_eq!(office.stores().await.len(), 1);
}

#[tokio::test]
async fn only_one_of_several_racing_stores_gets_a_code() {
    let office = TestHq::open().await;
    let code = office.issue_code(json!({ "name": "Corner" })).await;
    let attempts = (1..=6).map(|id| redeem(&code, StoreId([id; 16]), &[1]));
    let results = futures::future::join_all(attempts).await;
    assert_eq!(results.iter().flatten().count(), 1, "{results:?}");
    assert_eq!(office.stores().await.len(), 1);
}

#[tokio::test]
async fn guessed_and_expired_codes_are_refused() {
    let office = TestHq::open().await;
    let code = EnrollmentCode::new(office.address().clone(), [7; 16]);
    assert_refused(redeem(&code, STORE, &[1]).await, "is unknown");
    let offer = EnrollmentOffer {
        name: "Corner".to_owned(),
        region: String::new(),
        store: None,
    };
    let yesterday = now_ms() - 24 * 60 * 60 * 1000;
    let ada = admin::Actor::unrestricted("Ada");
    office
        .hq()
        .issue_enrollment_code(&ada, offer, &[7; 16], yesterday)
        .await
        .unwrap();
    assert_refused(redeem(&code, STORE, &[1]).await, "code has expired");
    assert!(office.stores().await.is_empty());
}

#[tokio::test]
async fn a_code_cannot_take_over_another_store() {
    let office = TestHq::with_lanes(&[1]).await;
    let code = office.issue_code(json!({ "name": "Other" })).await;
    assert_refused(redeem(&code, STORE, &[9]).await, "already enrolled");
    // The refusal has not used up the code.
    redeem(&code, OTHER, &[9]).await.unwrap();
    let code = office.issue_code(json!({ "store": OTHER })).await;
    assert_refused(redeem(&code, STORE, &[9]).await, "for another store");
    assert_eq!(office.accepted_lanes().await, [1]);
}

#[tokio::test]
async fn a_retired_lane_is_refused_even_if_a_stale_lane_endorses_it() {
    let office = TestHq::with_lanes(&[1]).await;
    office.report_as(1, &[1, 2, 3], &[]).await;
    assert_eq!(office.accepted_lanes().await, [1, 2, 3]);
    // Lane 1 endorsed the others, and head office has never heard of lane 4.
    office.report_as(2, &[2, 3], &[1, 4]).await;
    office.report_as(3, &[1, 2, 3, 4], &[]).await;
    assert_eq!(office.accepted_lanes().await, [2, 3]);
}

#[tokio::test]
async fn a_machine_can_rejoin_as_a_new_lane_unless_its_key_was_revoked() {
    let office = TestHq::with_lanes(&[1, 2, 3]).await;
    office.report_as(1, &[1, 3], &[2]).await;
    office.revoke_lane(3).await;
    let mut report = lanes(&[1], &[2, 3]);
    report.active.extend([2, 3].map(|old| claim(old + 10, old)));
    let first = office.unenrolled_link(STORE, lane(1));
    let to_retire = revoked(first.report_lanes(STORE, report).await.unwrap());
    assert_eq!(to_retire, [lane(3), lane(13)]);
    assert_eq!(office.accepted_lanes().await, [1, 2]);
}

#[tokio::test]
async fn retiring_a_stolen_lane_ends_every_key_that_the_thief_added() {
    let office = TestHq::with_lanes(&[1, 2]).await;
    office.report_as(2, &[6], &[]).await;
    office.report_as(6, &[7], &[]).await;
    office.report_as(7, &[8], &[]).await;
    // The thief retires the stolen lane first, and makes keys 7 and 8 endorse each other.
    office.report_as(8, &[8], &[2, 6]).await;
    office.report_as(8, &[7, 8], &[]).await;
    office.report_as(7, &[9], &[]).await;
    assert_eq!(office.accepted_lanes().await, [1, 7, 8, 9]);
    office.report_as(1, &[1], &[2]).await;
    assert_eq!(office.accepted_lanes().await, [1]);
}

#[tokio::test]
async fn revoking_a_lane_suspends_the_keys_it_endorsed_until_another_lane_endorses_them() {
    let office = TestHq::with_lanes(&[1, 2]).await;
    office.report_as(2, &[1, 2, 3, 8], &[]).await;
    office.report_as(8, &[9], &[]).await;
    office.revoke_lane(2).await;
    assert_eq!(office.accepted_lanes().await, [1]);
    assert_eq!(office.report_as(1, &[1, 2, 3], &[]).await, [lane(2)]);
    assert_eq!(office.accepted_lanes().await, [1, 3]);
    let keys: Vec<LaneKeySummary> = office
        .list(&format!("/v1/keys?store={STORE}&limit=2"))
        .await;
    let standings = Vec::from_iter(keys.iter().map(|key| key.standing));
    use KeyStanding::{Active, Revoked, Suspended};
    assert_eq!(standings, [Active, Revoked, Active, Suspended, Suspended]);
}

#[tokio::test]
async fn every_remaining_lane_can_learn_of_a_revocation() {
    for stolen in 1..=3 {
        for is_lockout in [false, true] {
            let office = TestHq::with_lanes(&[1]).await;
            office.report_as(1, &[1, 2], &[]).await;
            office.report_as(2, &[1, 2, 3], &[]).await;

            let others = Vec::from_iter((1..=3).filter(|number| *number != stolen));
            if is_lockout {
                office.report_as(stolen, &[stolen], &others).await;
            }
            office.revoke_lane(stolen).await;

            let ask = async |number, active| {
                let link = office.unenrolled_link(STORE, lane(number));
                link.lanes_to_retire(STORE, active).await
            };

            // The stolen machine may have rejoined under an id that head office has not heard of.
            for stolen_id in [stolen, stolen + 10] {
                let mut active = lanes(&others, &[]).active;
                active.push(claim(stolen_id, stolen));

                for &number in &others {
                    let to_retire = revoked(ask(number, active.clone()).await.unwrap());
                    assert_eq!(to_retire, ids(stolen, stolen_id));
                }
                for number in [stolen, 9] {
                    assert_refused(ask(number, active.clone()).await, "unknown or was revoked");
                }
            }
        }
    }
}

#[tokio::test]
async fn a_machine_is_retired_whichever_of_its_ids_is_revoked() {
    const IDS: [u8; 3] = [2, 12, 22];

    for id in IDS {
        let office = TestHq::with_lanes(&[1, 2]).await;
        let first = office.unenrolled_link(STORE, lane(1));
        let mut report = lanes(&[1, 2], &[]);
        for id in &IDS[1..] {
            report.retired.extend(report.active.pop());
            report.active.push(claim(*id, 2));
            first.report_lanes(STORE, report.clone()).await.unwrap();
        }

        office.revoke_lane(id).await;

        let to_retire = revoked(first.report_lanes(STORE, report).await.unwrap());
        assert_eq!(to_retire, ids(id, 22));
    }
}

#[tokio::test]
async fn a_thief_cannot_divert_a_revocation_to_another_key() {
    // Key 3 is an honest lane's, and key 9 is nobody's.
    for decoy in [3, 9] {
        let office = TestHq::with_lanes(&[1]).await;
        office.report_as(1, &[1, 2, 3], &[]).await;

        // The thief suspends the stolen key, which frees its id.
        office.report_as(2, &[6], &[]).await;
        office.report_as(6, &[6], &[1]).await;
        let mut report = lanes(&[6], &[]);
        report.retired.push(claim(2, decoy));
        let thief = office.unenrolled_link(STORE, lane(6));
        thief.report_lanes(STORE, report).await.unwrap();

        office.revoke_lane(2).await;

        let honest = office.unenrolled_link(STORE, lane(3));
        let active = lanes(&[1, 2, 3], &[]).active;
        let to_retire = honest.lanes_to_retire(STORE, active).await;
        assert_eq!(to_retire.map(revoked), Ok(vec![lane(2)]), "{decoy}");
    }
}

#[tokio::test]
async fn a_thief_cannot_mix_up_the_keys_and_ids_of_other_lanes() {
    let office = TestHq::with_lanes(&[1, 2]).await;
    let report = HqLaneKeys {
        active: vec![claim(1, 9), claim(2, 1), claim(8, 1)],
        retired: vec![claim(2, 1)],
    };
    let thief = office.unenrolled_link(STORE, lane(2));
    thief.report_lanes(STORE, report).await.unwrap();
    assert_eq!(office.hq().lane_keys(STORE).await.unwrap().len(), 2);
    office.revoke_lane(2).await;
    assert_eq!(office.accepted_lanes().await, [1]);
}

#[tokio::test]
async fn a_new_code_undoes_a_lockout_but_not_a_revocation() {
    let office = TestHq::with_lanes(&[1, 2, 3]).await;
    office.report_as(2, &[2, 9], &[1, 3]).await;
    assert_eq!(office.accepted_lanes().await, [2, 9]);
    let audit = office.hq().audit_log(0, 100).await.unwrap().items;
    assert_eq!(audit.last().unwrap().actor, format!("lane {}", lane(2)));
    office.revoke_lane(2).await;
    let code = office.issue_code(json!({ "store": STORE })).await;
    assert_refused(redeem(&code, STORE, &[2]).await, "revoked");
    redeem(&code, STORE, &[1, 2, 3]).await.unwrap();
    assert_eq!(office.accepted_lanes().await, [1, 3]);
    assert_eq!(office.report_as(1, &[1, 2, 3], &[]).await, [lane(2)]);
}

#[tokio::test]
async fn revoking_a_store_ends_its_keys_codes_and_long_polls() {
    let office = TestHq::with_lanes(&[1, 2]).await;
    let unused = office.issue_code(json!({ "store": STORE })).await;
    let link = office.unenrolled_link(STORE, lane(1));
    let poll =
        tokio::spawn(async move { wait_for_news(&link, STORE, wire::HqTopic::Publications).await });
    tokio::time::sleep(Duration::from_millis(500)).await;
    assert!(!poll.is_finished());
    office
        .revoke_keys(json!({ "store": STORE, "all_lanes": true }))
        .await;
    let answer = tokio::time::timeout(Duration::from_secs(5), poll).await;
    assert_refused(answer.unwrap().unwrap(), "revoked");
    assert_refused(redeem(&unused, STORE, &[3]).await, "is unknown");
    assert!(office.accepted_lanes().await.is_empty());
    let code = office.issue_code(json!({ "store": STORE })).await;
    redeem(&code, STORE, &[3, 1, 2]).await.unwrap();
    assert_eq!(office.accepted_lanes().await, [3]);
    let to_retire = office.report_as(3, &[1, 2, 3], &[]).await;
    assert!(to_retire.is_empty(), "the old lanes keep selling");
}

#[tokio::test]
async fn a_certificate_counts_only_if_it_leads_back_to_an_active_key() {
    let office = TestHq::with_lanes(&[1]).await;
    let successors = [[1, 1, 2], [2, 2, 3]];
    office.present(&successors).await.unwrap();
    for forged in [
        &[[9, 1, 9]][..],
        &[[9, 9, 9]],
        &[[9, 2, 9], [1, 1, 2], [9, 9, 8]],
    ] {
        assert_refused(office.present(forged).await, "not enrolled");
    }
    assert_eq!(office.accepted_lanes().await, [1, 2, 3]);

    office.revoke_lane(2).await;
    assert_refused(office.present(&successors[..1]).await, "revoked");
    assert_refused(office.present(&successors).await, "not enrolled");

    office.report_as(1, &[1], &[4]).await;
    assert_refused(
        office.present(&[[1, 1, 4], [4, 4, 5]]).await,
        "not enrolled",
    );
    assert_eq!(office.accepted_lanes().await, [1]);
}

#[tokio::test]
async fn a_cancellation_ends_only_the_first_attempt_to_enroll() {
    for attempts in [1, 2] {
        let office = TestHq::open().await;
        let code = office.issue_code(json!({ "name": "Corner" })).await;
        for _ in 0..attempts {
            redeem(&code, STORE, &[1]).await.unwrap();
        }

        office
            .hq()
            .cancel_enrollment(STORE, now_ms())
            .await
            .unwrap();
        assert_eq!(office.stores().await.len(), attempts - 1);
        redeem(&code, STORE, &[1]).await.unwrap();
    }
}
