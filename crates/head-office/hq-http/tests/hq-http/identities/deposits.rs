//! Merges items whose deposits are an amount, a linked item or both.

use itertools::iproduct;

use super::*;

/// How an item charges its deposit.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Deposit {
    None,
    Amount,
    Linked,
    Both,
}

impl Deposit {
    const ALL: [Deposit; 4] = [
        Deposit::None,
        Deposit::Amount,
        Deposit::Linked,
        Deposit::Both,
    ];

    fn total_minor(self) -> i64 {
        match self {
            Deposit::None => 0,
            Deposit::Amount | Deposit::Linked => 25,
            Deposit::Both => 50,
        }
    }

    /// Returns a catalog with a crate, and with a drink that has this deposit.
    fn file(self, number: u8) -> String {
        let cells = match self {
            Deposit::None => ",".to_owned(),
            Deposit::Amount => "0.25,".to_owned(),
            Deposit::Linked => format!(",{number}0"),
            Deposit::Both => format!("0.25,{number}0"),
        };
        format!(
            "item_id,description,price,gtin,is_deposit,deposit,linked\n\
             {number}0,Thing {number}0 crate,0.25,,yes,,\n\
             {number},Thing 0,1.00,{},,{cells}",
            BARCODES[0]
        )
    }
}

/// Returns what a customer pays on top of the drink's price.
fn charged_minor(shop: &Shop) -> i64 {
    let store: &dyn Reference = &shop.view();
    let drink = shop.scan(BARCODES[0]).unwrap();

    let linked = drink.selling.linked.iter().map(|id| {
        let item = store.current_item(id).unwrap();
        assert!(!item.archived, "{item:?}");
        item.price
    });
    linked.chain(drink.deposit).map(money::Money::minor).sum()
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_merge_charges_the_deposit_of_one_side_and_never_their_sum() {
    for case @ (own, chains, is_joining) in iproduct!(Deposit::ALL, Deposit::ALL, [true, false]) {
        with_chain(1, async |run| {
            run.shops[0].import(&own.file(7), run.now_ms);
            if !is_joining {
                run.start_with("1,Thing 1,1.00,").await;
            }

            run.publish(chains.file(9)).await.unwrap();
            if is_joining {
                run.start_with("1,Thing 1,1.00,").await;
            }
            run.sync_all().await;

            let expected_minor = own.total_minor().max(chains.total_minor());
            assert_eq!(charged_minor(&run.shops[0]), expected_minor, "{case:?}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_reviews_of_a_merge_show_the_deposit_that_will_be_charged() {
    let cases = [
        (
            Deposit::Amount,
            Deposit::Linked,
            "5%, +0.25 Thing 90 crate.",
        ),
        (Deposit::Linked, Deposit::Amount, "5%, +0.25."),
    ];

    for ((own, chains, shown), is_joining) in iproduct!(cases, [true, false]) {
        with_chain(1, async |run| {
            run.shops[0].import(&own.file(7), run.now_ms);
            if !is_joining {
                run.start_with("1,Thing 1,1.00,").await;
            }

            run.publish(chains.file(9)).await.unwrap();
            if is_joining {
                run.questions = run.review_of_joining().await;
            }
            assert!(run.questions.contains(shown), "{shown}: {}", run.questions);
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_withdrawal_keeps_a_stores_deposit_or_names_its_loss() {
    for case @ (own, chains) in iproduct!(Deposit::ALL, Deposit::ALL) {
        with_chain(1, async |run| {
            run.shops[0].import(&own.file(7), run.now_ms);
            run.start_with("1,Thing 1,1.00,").await;
            let number = run.publish(chains.file(9)).await.unwrap();
            run.sync_all().await;

            let actor = admin::Actor::unrestricted("Ada");
            let asked = run.hq.withdraw(number, &actor, false, run.now_ms).await;
            let asked = asked.err().unwrap().to_string();
            run.withdraw(number).await;
            run.sync_all().await;

            let is_kept = charged_minor(&run.shops[0]) == own.total_minor();
            assert!(is_kept || asked.contains("+0.25"), "{case:?}: {asked}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_later_deposit_is_questioned_if_a_store_charges_its_own_in_the_other_way() {
    let changes = [
        (Deposit::Amount, "item_id,linked\n9,90"),
        (Deposit::Linked, "item_id,deposit\n9,0.25"),
    ];

    for (own, change) in changes {
        with_chain(1, async |run| {
            run.shops[0].import(&own.file(7), run.now_ms);
            run.start_with("1,Thing 1,1.00,").await;
            run.publish(Deposit::None.file(9)).await.unwrap();
            run.sync_all().await;

            run.publish(change.to_owned()).await.unwrap();
            assert!(
                run.questions.contains("+0.25, +"),
                "{own:?}: {}",
                run.questions
            );
        })
        .await;
    }
}
