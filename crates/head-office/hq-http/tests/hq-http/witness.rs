//! Tests of head office as the witness that keeps a store's vote.

use ledger::{ClosingRecord, Epoch, WitnessRecord, WitnessRequest};
use sync::HqLink;

use crate::office::{OTHER, STORE, TestHq};

fn closing(index: u64) -> ClosingRecord {
    ClosingRecord {
        index,
        ..ClosingRecord::default()
    }
}

fn deposit(index: u64) -> WitnessRequest {
    WitnessRequest::Deposit {
        record: closing(index),
        voter: 1,
    }
}

#[tokio::test]
async fn a_deposited_vote_survives_a_restart_and_goes_to_one_lane() {
    let office = TestHq::open().await;
    let stranger = office.link(OTHER).await;
    let link = office.link(STORE).await;
    stranger.witness(STORE, deposit(70)).await.unwrap_err();
    let read = || WitnessRequest::Report {
        index: 0,
        voters: Vec::new(),
    };
    let nothing = Ok(WitnessRecord::default());
    assert_eq!(link.witness(STORE, read()).await, nothing);
    link.witness(STORE, deposit(70)).await.unwrap();

    let office = office.restart().await;
    let link = office.link(STORE).await;
    let other = office.link(OTHER).await;
    assert_eq!(other.witness(OTHER, read()).await, nothing);
    let record = link.witness(STORE, read()).await.unwrap();
    assert_eq!(record.unclaimed(), Some(&closing(70)));
    let claim = async |founder| {
        let epoch = Epoch::FIRST.next(founder);
        let record = link
            .witness(STORE, WitnessRequest::Claim { index: 70, epoch })
            .await;
        record.unwrap().claimed_for(epoch).is_some()
    };
    let won = tokio::join!(claim(2), claim(3));
    assert_ne!(won.0, won.1);
    // Neither a repeated deposit nor a repeated claim changes the winner.
    link.witness(STORE, deposit(70)).await.unwrap();
    assert_eq!(tokio::join!(claim(2), claim(3)), won);
}

#[tokio::test]
async fn an_index_that_the_store_cannot_have_reached_is_refused() {
    let office = TestHq::open().await;
    let link = office.link(STORE).await;
    link.witness(STORE, deposit(70)).await.unwrap();
    let last = Epoch::of(u64::MAX);
    for index in [u64::MAX, last.base(), Epoch::FIRST.last_index()] {
        let voters = vec![1];
        let report = WitnessRequest::Report { index, voters };
        link.witness(STORE, report).await.unwrap_err();
        link.witness(STORE, deposit(index)).await.unwrap_err();
    }
    let claim = |epoch| link.witness(STORE, WitnessRequest::Claim { index: 70, epoch });
    claim(last).await.unwrap_err();
    let next = Epoch::FIRST.next(2);
    assert!(claim(next).await.unwrap().claimed_for(next).is_some());
}
