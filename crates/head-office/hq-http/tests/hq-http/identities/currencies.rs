//! Publishes items with a currency, or a way to charge tax, that the stores turn out not to have.

use super::*;

const TOTE: &str = BARCODES[1];

fn catalog() -> String {
    format!(
        "item_id,description,price,gtin\n80,Thing 0,1.10,{}\n81,Thing 1,8.00,{TOTE}",
        BARCODES[0]
    )
}

impl Run {
    /// Gives the first store an item, and publishes the catalog in euros before any store has joined.
    async fn start_in_euros(&mut self) {
        let own = format!(
            "item_id,description,price,gtin\n7,Thing 0,1.00,{}",
            BARCODES[0]
        );
        self.shops[0].import(&own, self.now_ms);

        let file = catalog();
        let import = Import::new(
            file.as_bytes(),
            None,
            Currency::EUR,
            Box::new(str::to_owned),
        );
        let request = PublishRequest::of_files("Ada", import.into_parts().0);
        self.submit(request).await.unwrap();
    }

    /// Applies the publications at the first store, which may refuse some of their records.
    async fn sync_with_refusals(&mut self) {
        self.now_ms += 60_000;

        let shop = &mut self.shops[0];
        while let Some((after, next)) = shop.next_publication(&self.hq, self.now_ms).await {
            let edits = lane::publication_edits(&next, after, &shop.view(), self.now_ms);
            for mut edit in edits.unwrap() {
                edit.skipped.clear();
                shop.edit(edit, self.now_ms);
            }
        }

        shop.sync(&self.hq, self.now_ms).await;
        self.now_ms += 60_000;
    }

    /// Joins the first store, and publishes the catalog again in its currency. Returns that publication.
    async fn join_and_correct(&mut self) -> u64 {
        self.shops[0].enroll(&self.hq, self.now_ms).await;
        self.sync_with_refusals().await;
        assert_eq!(self.shops[0].scan(TOTE), None);

        let number = self.publish(catalog()).await.unwrap();
        self.sync_with_refusals().await;
        number
    }

    fn price_of(&self, barcode: &str) -> Option<i64> {
        let item = self.shops[0].scan(barcode).filter(|it| !it.archived);
        item.map(|it| it.price.minor())
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_review_of_a_join_names_what_the_store_would_refuse() {
    with_chain(1, async |run| {
        run.start_in_euros().await;

        let review = run.review_of_joining().await;
        assert!(review.contains("is priced in EUR"), "{review}");
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn items_that_the_stores_have_refused_are_reviewed_as_new_ones() {
    with_chain(1, async |run| {
        run.start_in_euros().await;
        run.join_and_correct().await;

        let merge = ["Thing 0 (1.00)", "Thing 0 (1.10)"];
        assert!(
            merge.iter().all(|it| run.questions.contains(it)),
            "{}",
            run.questions
        );
        assert_eq!(BARCODES.map(|it| run.price_of(it)), [Some(110), Some(800)]);
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn withdrawing_the_correction_is_like_withdrawing_new_items() {
    with_chain(1, async |run| {
        run.start_in_euros().await;
        let number = run.join_and_correct().await;
        run.publish("item_id,price\n80,1.20\n81,8.50".to_owned())
            .await
            .unwrap();
        run.sync_with_refusals().await;

        let actor = admin::Actor::unrestricted("Ada");
        let asked = run.hq.withdraw(number, &actor, false, run.now_ms).await;
        let asked = asked.unwrap_err().to_string();
        assert!(
            asked.contains("Items that go off sale: 1, such as Thing 1"),
            "{asked}"
        );

        run.withdraw(number).await;
        run.sync_with_refusals().await;
        assert_eq!(BARCODES.map(|it| run.price_of(it)), [Some(100), None]);
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_tax_is_questioned_unless_it_relates_to_prices_as_the_stores_own_does() {
    let warnings = ["pay more than the price", "out of the price"];
    let tax = |id: &str, included| {
        let tax = testkit::journals::tax(id, id, Rate::from_percent(5));
        Record::Tax(catalog::TaxCategory { included, ..tax })
    };

    for case @ (own, chains, is_joining) in
        itertools::iproduct!([true, false], [true, false], [true, false])
    {
        with_chain(1, async |run| {
            let general = Edit::new("owner", vec![tax("standard", own)]);
            run.shops[0].edit(general, run.now_ms);

            let request = PublishRequest::new("Ada", vec![tax("wine", chains)]);
            run.submit(request).await.unwrap();
            if !is_joining {
                run.shops[0].enroll(&run.hq, run.now_ms).await;
                let batch = run.shops[0].journal.batch(1, u64::MAX);
                run.hq.ingest(batch, run.now_ms).await.unwrap();
            }

            let file = "item_id,description,price,tax\n80,Thing 8,3.00,wine";
            run.publish(file.to_owned()).await.unwrap();
            if is_joining {
                run.questions = run.review_of_joining().await;
            }

            let asked = warnings.map(|it| run.questions.contains(it));
            assert_eq!(
                asked,
                [own && !chains, chains && !own],
                "{case:?}: {}",
                run.questions
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn head_office_says_when_a_new_store_would_not_get_the_currency() {
    const WARNING: &str = "will not get the currency EUR";

    with_chain(1, async |run| {
        let is_warned = async |run: &Run| {
            let warnings = run.hq.review_new_store("", run.now_ms).await.unwrap();
            warnings.iter().any(|it| it.0.to_string().contains(WARNING))
        };

        run.start_in_euros().await;
        assert!(is_warned(run).await);

        let euros = Record::Settings(catalog::Settings {
            currency: Currency::EUR,
            ..Default::default()
        });
        let write = RecordWrite::select(&euros, ["currency".into()].into());
        let mut request = PublishRequest::new("Ada", Vec::new());
        request.change.command = AdminCommand::Import(vec![write]);
        let number = run.submit(request).await.unwrap().number.unwrap();
        assert!(!is_warned(run).await);

        let actor = admin::Actor::unrestricted("Ada");
        let asked = run.hq.withdraw(number, &actor, false, run.now_ms).await;
        assert!(asked.unwrap_err().to_string().contains(WARNING));
    })
    .await;
}
