//! Changes a rate that a store charges through two taxes, however they came to be two.

use itertools::iproduct;

use super::*;

/// Where the second tax with the general rate comes from.
#[derive(Clone, Copy, Debug)]
enum Origin {
    /// Head office imported a rate before the store joined.
    FirstCatalog,
    /// The store added it under another name.
    Store,
    /// The store's file listed it together with another authority's tax.
    Combination,
}

impl Run {
    /// Lets the first store sell item 7 with its general tax of 5%, and item 80 with another tax that levies that rate.
    async fn start_with_two_taxes(&mut self, origin: Origin) {
        let file = |tax: &str| format!("item_id,description,price,tax\n80,Thing 8,3.00,{tax}");
        self.shops[0].edit(Edit::new("owner", vec![sales_tax(5)]), self.now_ms);

        match origin {
            Origin::FirstCatalog => _ = self.publish(file("5%")).await.unwrap(),
            Origin::Store => {
                self.shops[0].import("tax_id,name,rate\nstate,State tax,5", self.now_ms);
                self.shops[0].import(&file("state"), self.now_ms);
            }
            Origin::Combination => self.shops[0].import(&file("GST (5%);PST (7%)"), self.now_ms),
        }
        self.start_with("7,Thing 5,1.00,").await;
    }

    fn tax_of(&self, number: &str) -> catalog::TaxCategory {
        let shop = &self.shops[0];
        shop.view().tax(&shop.scan(number).unwrap().tax).unwrap()
    }
}

fn raised(mut tax: catalog::TaxCategory) -> Record {
    let rate = Rate::from_percent(6);
    if tax.parts.is_empty() {
        tax.rate = rate;
    } else {
        tax.parts[0].rate = rate;
        tax.rate = catalog::TaxPart::combined_rate(&tax.parts).unwrap();
    }
    Record::Tax(tax)
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_new_rate_names_the_tax_that_keeps_the_old_one() {
    let origins = [Origin::FirstCatalog, Origin::Store, Origin::Combination];
    let changes: [(&[&str], _); 3] = [
        (&["7"], Some("80")),
        (&["80"], Some("7")),
        (&["7", "80"], None),
    ];

    for case @ (origin, (changed, kept), is_for_chain) in iproduct!(origins, changes, [true, false])
    {
        with_chain(0, async |run| {
            run.start_with_two_taxes(origin).await;
            assert_ne!(run.tax_of("7").id, run.tax_of("80").id, "{case:?}");

            let taxes = changed.iter().map(|it| raised(run.tax_of(it)));
            let mut request = PublishRequest::new("Ada", taxes.collect());
            if !is_for_chain {
                request.scopes = vec![PublishScope::Store(run.shops[0].id())];
            }
            run.submit(request).await.unwrap();

            let question = format!("{} goes on charging", run.shops[0].id());
            let is_right = match kept.map(|it| run.tax_of(it)) {
                Some(tax) => run.questions.contains(&format!("{question} {}", tax.name)),
                None => !run.questions.contains(&question),
            };
            assert!(is_right, "{case:?}: {}", run.questions);
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn withdrawing_a_rate_names_the_tax_that_keeps_it() {
    for is_one_publication in [true, false] {
        with_chain(0, async |run| {
            run.start_with_two_taxes(Origin::Store).await;
            let scope = PublishScope::Store(run.shops[0].id());
            let taxes = ["80", "7"].map(|it| raised(run.tax_of(it)));

            let mut last = 0;
            for records in taxes.chunks(if is_one_publication { 2 } else { 1 }) {
                let mut request = PublishRequest::new("Ada", records.to_vec());
                request.scopes = vec![scope.clone()];
                last = run.submit(request).await.unwrap().number.unwrap();
            }

            let actor = admin::Actor::unrestricted("Ada");
            let asked = run.hq.withdraw(last, &actor, false, run.now_ms).await;
            let asked = asked.unwrap_err().to_string();

            let is_named = asked.contains("also has the old rate, and its items stay at 6%");
            assert_eq!(is_named, !is_one_publication, "{asked}");
        })
        .await;
    }
}
