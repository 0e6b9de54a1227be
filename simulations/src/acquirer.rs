//! Delivers the acquirer's results of offline card payments: as webhooks to head office, and as a report that a
//! manager imports. A store with a head office gets some results both ways.

use std::sync::Weak;
use std::time::Duration;

use devices::nexo::AcquirerResult;
use lane::Lane;
use model::{CardOutcome, CardResult};
use providers::Clock;

use crate::store::Store;

const WEBHOOK_INTERVAL: Duration = Duration::from_secs(1);
/// The number of webhook intervals between two imports of the report.
const REPORT_EVERY: usize = 5;
/// If there is a head office, the report has only one result in this many, so that the rest depend on webhooks.
const REPORTED_ONE_IN: usize = 3;

fn to_result(forwarded: AcquirerResult) -> CardResult {
    let outcome = match forwarded.declined {
        Some(reason) => CardOutcome::Declined { reason },
        None => CardOutcome::Approved {
            psp_reference: forwarded.psp_reference,
            amount: forwarded.amount,
        },
    };
    let reference = forwarded.reference;
    CardResult { reference, outcome }
}

/// Runs until the store is dropped.
pub async fn deliver(store: Weak<Store>) {
    let mut results = Vec::new();
    let mut accepted = 0;
    for round in 1.. {
        tokio::time::sleep(WEBHOOK_INTERVAL).await;
        let Some(store) = store.upgrade() else {
            return;
        };

        results.extend(store.forward_stored_cards().into_iter().map(to_result));
        if accepted < results.len() {
            let new = results[accepted..].to_vec();
            let now_ms = store.office.clock.wall_ms();
            let stored = store
                .office
                .try_query(async |db| db.record_card_results(new, now_ms).await);
            if let Some(Ok(())) = stored {
                accepted = results.len();
            }
        }

        if round % REPORT_EVERY == 0 && !results.is_empty() {
            import_report(&store, &results, round / REPORT_EVERY).await;
        }
    }
}

/// Imports the report at another lane in each turn.
async fn import_report(store: &Store, results: &[CardResult], turn: usize) {
    let step = if store.scenario.standalone {
        1
    } else {
        REPORTED_ONE_IN
    };
    let report = Vec::from_iter(results.iter().step_by(step).cloned());
    let lanes = store.running_lanes();
    let Some((_, process)) = lanes.get(turn % lanes.len().max(1)) else {
        return;
    };

    let import = async move |lane: Lane| {
        lane.changes
            .import_card_results("manager", report, false)
            .await
    };
    // The lane may be frozen or stopped. The next import repeats the results.
    let _ = tokio::time::timeout(WEBHOOK_INTERVAL, process.run_in_process(import)).await;
}
