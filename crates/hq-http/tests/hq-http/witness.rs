//! Tests of head office as the witness that keeps a store's vote.

use hq_http::HttpHqLink;
use ledger::{ClosingRecord, Epoch, StoreId, WitnessRecord, WitnessRequest};
use sync::HqLink;

use crate::office::Office;

const STORE: StoreId = StoreId([1; 16]);

fn link(office: &Office) -> HttpHqLink {
    HttpHqLink::new(&office.url(""), office.running.token()).unwrap()
}

#[tokio::test]
async fn a_deposited_vote_survives_a_restart_and_goes_to_one_lane() {
    let office = Office::open().await;
    let closing = ClosingRecord {
        index: 70,
        ..ClosingRecord::default()
    };
    let deposit = || WitnessRequest::Deposit {
        record: closing.clone(),
        voter: 1,
    };
    let stranger = HttpHqLink::new(&office.url(""), "wrong-token").unwrap();
    stranger.witness(STORE, deposit()).await.unwrap_err();
    let read = || WitnessRequest::Report {
        index: 0,
        voters: Vec::new(),
    };
    let nothing = Ok(WitnessRecord::default());
    assert_eq!(link(&office).witness(STORE, read()).await, nothing);
    link(&office).witness(STORE, deposit()).await.unwrap();

    let office = Office::open_in(office.close().await).await;
    let link = link(&office);
    assert_eq!(link.witness(StoreId([2; 16]), read()).await, nothing);
    let record = link.witness(STORE, read()).await.unwrap();
    assert_eq!(record.unclaimed(), Some(&closing));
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
    link.witness(STORE, deposit()).await.unwrap();
    assert_eq!(tokio::join!(claim(2), claim(3)), won);
}
