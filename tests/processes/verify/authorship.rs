//! Tests of the lanes' signatures, the heads on Z reports, and the list of each journal's holders.

use ledger::JournalMark;
use testkit::journals::completed_fact;

use super::fixture::{StoreFixture, receipt};
use super::{SIGNED, verify, verify_all};
use crate::common::assert_contains;

const HEADS: &str = "printed heads found in their journals";

#[test]
fn a_history_that_was_rewritten_and_signed_again_does_not_match_the_printed_head() {
    let with_sale = |minor: i64| {
        StoreFixture::create_with(|store| {
            store.record(
                0,
                completed_fact(receipt(store.lane_id(0), "1-000009", minor)),
            );
            store.sell(0);
        })
    };
    let original = with_sale(50_000);
    let rewritten = with_sale(1_000);
    let head = JournalMark::new(1, original.entries.last().unwrap()).to_string();
    let check = |store: &StoreFixture| verify(&[store.dir(0)], &["--head", &head]);
    check(&original).assert_ok();
    verify(&[rewritten.dir(0)], &[]).assert_ok();
    check(&rewritten).assert_found(&[[HEADS, &head, "the journal was rewritten"]]);
    let shortened = StoreFixture::create(1);
    check(&shortened).assert_found(&[[HEADS, &head, "the end of the journal was removed"]]);
}

#[test]
fn an_entry_that_its_lane_did_not_sign_is_found() {
    let forge = |is_signed: bool| {
        let mut store = StoreFixture::create(1);
        store.sell(1);
        let mut forged = store.entries.pop().unwrap();
        forged.signature = None;
        if is_signed {
            forged = store.signed_by(store.lane_id(0), forged);
        }
        store.write_journal(0, &[forged]);
        verify(&[store.dir(0)], &[])
    };
    let unsigned = [SIGNED, "", "Entry 5 of lane 2 (12121212): no copy has"];
    forge(false).assert_found(&[unsigned]);
    let wrong = [SIGNED, "lane-1/journal.db", "is not that lane's"];
    forge(true).assert_found(&[unsigned, wrong]);
}

#[test]
fn the_other_holders_of_each_journal_are_listed() {
    let store = StoreFixture::create(1);
    assert_eq!(
        verify_all(&store).json["journals"][0],
        "lane 1 (11111111): 4 entries. Also held by lane 2 (12121212) up to 4, lane 3 (13131313) up \
         to 4, head office up to 4."
    );
    let alone = verify(&[store.dir(0)], &[]).json["journals"][0].to_string();
    assert_contains!(alone, "No other copy was checked");
}
