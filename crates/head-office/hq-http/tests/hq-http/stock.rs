//! Tests of the stock that stores report, and of the transfers that head office passes on.

use std::collections::BTreeSet;

use ledger::StoreId;
use model::{
    ChainStore, StockInStore, StockTransfer, StockTransferLine, StockTransferStep, StockValue,
};
use money::{Quantity, Unit};
use reports::ReportScope;
use serde_json::json;
use sync::HqLink;
use wire::{HqStockLevel, HqStockReport, HqStockRequest, HqStockResponse};

use crate::office::{TestHq, assert_status};
use crate::test_store::{DAY, TestStore, store_closed};

const STORES: [StoreId; 3] = [StoreId([1; 16]), StoreId([2; 16]), StoreId([3; 16])];

async fn send(office: &TestHq, store: StoreId, request: HqStockRequest) -> HqStockResponse {
    office
        .link(store)
        .await
        .request_stock(store, request)
        .await
        .unwrap()
}

/// Reports transfers, and returns the ones that are news to the store.
async fn report(
    office: &TestHq,
    store: StoreId,
    transfers: &[&StockTransfer],
) -> Vec<StockTransfer> {
    let report = HqStockReport {
        transfers: transfers.iter().copied().cloned().collect(),
        ..HqStockReport::default()
    };
    send(office, store, HqStockRequest::Report(report))
        .await
        .transfers
}

fn step(units: i64) -> Option<StockTransferStep> {
    let lines = vec![StockTransferLine {
        item: "milk".into(),
        lot: None,
        quantity: Quantity::each(units),
        cost: None,
        age_min: None,
        barcodes: Vec::new(),
        description: None,
    }];
    Some(StockTransferStep { at_ms: 1, lines })
}

#[tokio::test]
async fn each_step_of_a_transfer_is_accepted_only_from_its_own_store() {
    let office = TestHq::open().await;
    let [sender, receiver, stranger] = STORES;
    for store in STORES {
        assert_eq!(report(&office, store, &[]).await, []);
    }
    let party = |store| ChainStore {
        store,
        name: String::new(),
    };
    let shipped = StockTransfer {
        shipped: step(10),
        ..StockTransfer::new("T-1".to_owned(), party(sender), party(receiver))
    };
    let received = StockTransfer {
        received: step(8),
        ..shipped.clone()
    };
    // The sender claims that everything has arrived, and a third store reuses the number.
    report(
        &office,
        sender,
        &[&StockTransfer {
            received: step(10),
            ..shipped.clone()
        }],
    )
    .await;
    report(
        &office,
        stranger,
        &[
            &received,
            &StockTransfer {
                from: party(stranger),
                ..received.clone()
            },
        ],
    )
    .await;
    assert_eq!(
        report(&office, receiver, &[]).await,
        std::slice::from_ref(&shipped)
    );
    assert_eq!(report(&office, receiver, &[&shipped]).await, []);
    assert_eq!(
        office.list::<StockTransfer>("/v1/stock-transfers").await,
        [shipped]
    );

    // The receiver claims that less was shipped, and is corrected.
    let corrected = report(
        &office,
        receiver,
        &[&StockTransfer {
            shipped: step(8),
            ..received.clone()
        }],
    )
    .await;
    assert_eq!(corrected, std::slice::from_ref(&received));
    assert_eq!(
        report(&office, sender, &[]).await,
        std::slice::from_ref(&received)
    );
    assert_eq!(report(&office, sender, &[&received]).await, []);
    assert_eq!(
        office.list::<StockTransfer>("/v1/stock-transfers").await,
        []
    );
}

#[tokio::test]
async fn a_warehouse_is_divided_by_days_of_supply_and_only_once() {
    let office = TestHq::open().await;
    for (store, (units, daily)) in STORES.into_iter().zip([(70, 0), (20, 10), (0, 5)]) {
        let levels = vec![HqStockLevel {
            demand: Default::default(),
            item: "milk".into(),
            unit: Unit::Each,
            stock: StockValue {
                milli: units * 1000,
                ..Default::default()
            },
            daily_milli: daily * 1000,
        }];
        let report = HqStockReport {
            token: 7,
            levels,
            ..HqStockReport::default()
        };
        let request = HqStockRequest::Report(report);
        assert_eq!(
            send(&office, store, request.clone()).await.previous_token,
            0
        );
        assert_eq!(send(&office, store, request).await.previous_token, 7);
    }
    let found = send(&office, STORES[1], HqStockRequest::LookUp("milk".into())).await;
    assert_eq!(
        Vec::from_iter(found.levels.iter().map(|it| it.milli)),
        [70_000, 0]
    );
    assert_eq!(
        office
            .list::<StockInStore>("/v1/stock/milk?limit=2")
            .await
            .len(),
        3
    );
    assert_eq!(
        send(&office, STORES[0], HqStockRequest::Stores)
            .await
            .stores
            .len(),
        2
    );

    let operator = office.operator();
    let allocate = async |warehouse: String, dry_run: bool| {
        let request = json!({ "warehouse": warehouse, "days": 10, "dry_run": dry_run });
        let transfers = operator
            .post::<Vec<StockTransfer>>("/v1/allocations", &request)
            .await;
        transfers
            .map(|all| Vec::from_iter(all.iter().map(|one| one.lines()[0].quantity.milli() / 1000)))
    };
    for (dry_run, expected) in [(true, &[40, 30][..]), (false, &[40, 30]), (false, &[])] {
        assert_eq!(
            allocate(STORES[0].to_string(), dry_run).await.unwrap(),
            expected
        );
    }
    assert_status(allocate("Atlantis".to_owned(), false).await, 404);
    assert_eq!(report(&office, STORES[0], &[]).await.len(), 2);
    assert_eq!(report(&office, STORES[2], &[]).await.len(), 1);
}

#[tokio::test]
async fn of_two_closes_head_office_keeps_the_one_that_the_store_kept() {
    let office = TestHq::open().await;
    let mut store = TestStore::new(1, 2);
    office.link(store.store).await;

    let day = DAY.parse().unwrap();
    for (lane, receipts) in [(1, 99), (0, 50)] {
        let close = store_closed(model::ClosedBooks {
            receipts,
            ..Default::default()
        });
        store.commit(lane, testkit::journals::register_fact(close));
        office.upload(&store).await;
    }

    for (lane, receipts) in [(1, 99), (0, 50)] {
        let report = HqStockReport {
            valid_closes: vec![(day, store.lane(lane))],
            ..HqStockReport::default()
        };
        send(&office, store.store, HqStockRequest::Report(report)).await;

        let books = office.hq().books(store.store, None, None).await.unwrap();
        assert_eq!(books.days[0].closed.as_ref().unwrap().receipts, receipts);
        let valid = office.hq().valid_close(store.store, day).await.unwrap();
        assert_eq!(valid, Some(store.lane(lane)));
    }
}

/// Asserts that the sales and the stock of each region and of the chain are the sums over their stores.
async fn assert_rollups(hq: &hq::HeadOffice) {
    const MEMBERS: &str = "(SELECT store, revoked_ms, 'chain' AS scope FROM store
                            UNION ALL SELECT store, revoked_ms, 'region:' || region FROM store) s USING (store)";
    let pairs = [
        [
            "SELECT scope, kind, period, id, receipts, net FROM report_sum".to_owned(),
            format!("SELECT scope, kind, period, id, CAST(sum(receipts) AS BIGINT), CAST(sum(net) AS BIGINT)
                 FROM report_total JOIN {MEMBERS} GROUP BY 1, 2, 3, 4, currency"),
        ],
        [
            "SELECT scope, item, milli, value_minor FROM stock_sum WHERE weight <> 0".to_owned(),
            format!("SELECT scope, item, CAST(sum(milli) AS BIGINT), CAST(sum(value_minor) AS BIGINT)
                 FROM stock_level JOIN {MEMBERS} WHERE revoked_ms = 0 GROUP BY 1, 2, currency"),
        ],
    ];

    hq.project_reports().await.unwrap();
    for [kept, summed] in pairs {
        let read = hq.read(move |tx| {
            let rows = |sql| tx.connection().query_each(sql, &[Vec::new()]);
            Ok([rows(&kept)?, rows(&summed)?])
        });
        let [kept, summed] = read.await.unwrap().map(BTreeSet::from_iter);
        assert!(!kept.is_empty());
        assert_eq!(kept, summed);
    }
}

#[tokio::test]
async fn rollups_follow_reports_moves_and_revocations() {
    let office = TestHq::open().await;
    let hq = office.hq();
    let currency = money::Currency::USD;
    let stores = [1, 2, 3].map(|number| TestStore::with_sales(number, 1, 3));
    let ids = stores.each_ref().map(|it| it.store);
    for store in stores {
        office.upload(&store).await;
    }

    // A store's later report replaces its earlier one. Quantity times cost exceeds 64 bits.
    for (store, units, cost) in [
        (0, 7, None),
        (0, 3, Some(1)),
        (1, 1, Some(5)),
        (2, -2, None),
    ] {
        let levels = (0..20).map(|item| HqStockLevel {
            demand: Default::default(),
            item: catalog::ItemId(item.to_string()),
            unit: Unit::Each,
            stock: StockValue {
                milli: units << 40,
                minor: units,
                cost: cost.map(|it: i64| money::UnitCost {
                    scaled: it << 24,
                    currency,
                }),
            },
            daily_milli: 10,
        });
        let report = HqStockReport {
            levels: levels.collect(),
            ..HqStockReport::default()
        };
        send(&office, ids[store], HqStockRequest::Report(report)).await;
        assert_rollups(hq).await;
    }
    let sum = &hq.summed_stock(ReportScope::Chain, currency).await.unwrap()[0];
    assert_eq!(
        (sum.milli, sum.daily_milli, sum.value_minor),
        (2 << 40, 30, 4)
    );
    assert_eq!(sum.cost.unwrap().scaled, 2 << 24);

    let actor = admin::Actor::unrestricted("Ada");
    for region in ["North", "South"] {
        hq.set_region(ids[0], region, &actor, 1).await.unwrap();
        assert_rollups(hq).await;
    }
    hq.revoke(&actor, ids[1], None, 1).await.unwrap();
    hq.rebuild_reports(ReportScope::Store(ids[2]))
        .await
        .unwrap();
    assert_rollups(hq).await;
    office.close().await;
}
