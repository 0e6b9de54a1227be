//! A customer takes every kind of value from the first store to the second, and the first store then closes.

use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use api::{LaneProblem, request};
use lane::Origin;
use model::{
    Command, CustomerCommand, PaymentMethod, Refusal, TenderCommand, account_balance_key,
    gift_card_key, points_key,
};
use tokio::time::{Instant, sleep};

use super::{CARD_MINOR, CUSTOMER, GIFT_CARD, POINTS, QUIET_PERIOD, TwoStores};
use crate::checks::Check;
use crate::commands::{
    CASH, at_risk, pay_part_with, pay_with, scan_quantity, set_customer, sign_in_as,
    single_use_coupon, void_cart,
};
use crate::fixtures;
use crate::store::SimProcess;

const FIRST: usize = 0;
const SECOND: usize = 1;
const DEBTOR: &str = fixtures::CUSTOMER_IDS[0];
/// Enough time for an upload and for the transfer that it causes.
const TRANSFER_TIME: Duration = Duration::from_secs(20);

fn gift_card(amount: &str) -> Command {
    let number = GIFT_CARD.to_owned();
    pay_part_with(PaymentMethod::GiftCard { number }, amount)
}

impl TwoStores {
    fn register(&self, store: usize) -> Result<SimProcess> {
        let process = self.stores[store].slots()[0].process();
        process.context("the register is not running")
    }

    /// Runs commands until one is refused, and returns that refusal.
    async fn attempt(&self, store: usize, commands: &[Command]) -> Result<Option<Refusal>> {
        let process = self.register(store)?;
        for command in commands {
            let sent_at = Instant::now();
            let response = process.execute_command(command.clone()).await;
            let slot = &self.stores[store].slots()[0];
            self.stores[store].check_latency(slot, command, sent_at, true);

            match response {
                Some(Ok(_)) => {}
                Some(Err(LaneProblem::Refused { refusal, .. })) => return Ok(Some(refusal)),
                other => bail!("{command:?} failed: {other:?}"),
            }
        }
        Ok(None)
    }

    async fn run(&self, store: usize, commands: &[Command]) -> Result<()> {
        match self.attempt(store, commands).await? {
            Some(refusal) => bail!("one of {commands:?} was refused: {refusal}"),
            None => Ok(()),
        }
    }

    fn expect(&self, is_right: bool, found: impl std::fmt::Debug, what: &str) {
        let wrong = (!is_right).then(|| format!("{what}, but found {found:?}"));
        let timeline = &self.stores[FIRST].timeline;
        timeline.judge(Check::Credit, "customer", wrong);
    }

    fn expect_balances(&self, key: &str, expected: [i64; 2]) -> Result<()> {
        for (store, expected) in expected.into_iter().enumerate() {
            let lane = self.register(store)?.lane;
            let found = lane.store.view_committed(|view| view.credit_minor(key))?;
            let what = format!("store {store} should hold {expected} of {key}");
            self.expect(found.unwrap_or(0) == expected, found, &what);
        }
        Ok(())
    }

    async fn expect_card_lookup(&self, store: usize, minor: i64) -> Result<()> {
        let process = self.register(store)?;
        let look_up = async |lane: lane::Lane| {
            lane.ask(
                Origin::Window,
                request::GiftCard {
                    number: GIFT_CARD.to_owned(),
                },
            )
            .await
            .ok()
        };
        let found = process.run_in_process(look_up).await.flatten();

        let what = format!("a lookup in store {store} should show {minor} cents");
        self.expect(found.is_some_and(|it| it.minor() == minor), found, &what);
        Ok(())
    }

    pub async fn carry_value_between_stores(&self) -> Result<()> {
        sleep(QUIET_PERIOD).await;
        for store in [FIRST, SECOND] {
            self.attempt(store, &[sign_in_as(fixtures::MANAGER_ID)])
                .await?;
        }

        self.look_up_balances().await?;
        self.present_single_use_codes_twice().await?;
        self.pay_debt_in_second_store().await?;
        self.spend_card_of_closed_store().await
    }

    async fn look_up_balances(&self) -> Result<()> {
        self.expect_card_lookup(SECOND, CARD_MINOR).await?;
        let sale = [
            scan_quantity("BANANAS", "0.5"),
            set_customer(CUSTOMER),
            CASH,
        ];
        self.run(SECOND, &sale).await?;

        let look_up = async |lane: lane::Lane| {
            lane.ask(
                Origin::Window,
                request::Customer {
                    customer: CUSTOMER.into(),
                },
            )
            .await
            .ok()
        };
        let profile = self.register(SECOND)?.run_in_process(look_up).await;
        let points = profile.flatten().map(|profile| profile.points);
        self.expect(points == Some(POINTS), points, "all points should be shown");

        sleep(TRANSFER_TIME).await;
        let key = points_key(&CUSTOMER.into());
        self.expect_balances(&key, [POINTS, 0])?;
        self.expect_balances(&gift_card_key(&GIFT_CARD.into()), [CARD_MINOR, 0])?;

        let points = pay_with(PaymentMethod::Points);
        let sale = [
            scan_quantity("BANANAS", "0.5"),
            set_customer(CUSTOMER),
            points,
            CASH,
        ];
        self.run(SECOND, &sale).await
    }

    async fn present_single_use_codes_twice(&self) -> Result<()> {
        let number = "V-CHAIN".to_owned();
        let voucher = pay_part_with(PaymentMethod::Voucher { number }, "1.00");
        let coupon = single_use_coupon(fixtures::COUPON_CODE, "7");

        for command in [voucher, coupon] {
            let sale = [scan_quantity("EGGS", "5"), command, CASH];
            self.run(FIRST, &sale).await?;

            let refusal = self.attempt(SECOND, &sale).await?;
            let is_refused = matches!(
                refusal,
                Some(Refusal::VoucherAtOtherStore { .. } | Refusal::CouponAtOtherStore { .. })
            );
            self.expect(is_refused, refusal, "a second use should be refused");

            self.attempt(SECOND, &[void_cart("already used")]).await?;
        }
        Ok(())
    }

    async fn pay_debt_in_second_store(&self) -> Result<()> {
        let charge = pay_with(PaymentMethod::Account);
        let sale = [scan_quantity("EGGS", "2"), set_customer(DEBTOR), charge];
        self.run(FIRST, &sale).await?;
        sleep(TRANSFER_TIME).await;

        let erase = Command::Customer(CustomerCommand::EraseCustomer {
            customer: DEBTOR.into(),
            reason: "on request".to_owned(),
        });
        let refusal = self.attempt(SECOND, &[erase]).await?;
        let is_refused = matches!(refusal, Some(Refusal::AccountOwed { .. }));
        self.expect(is_refused, refusal, "a debtor should not be erased");

        let payment = Command::Tender(TenderCommand::PayAccount { amount: None });
        self.run(SECOND, &[set_customer(DEBTOR), payment, CASH])
            .await?;
        sleep(TRANSFER_TIME).await;
        self.expect_balances(&account_balance_key(&DEBTOR.into()), [0, 0])
    }

    async fn spend_card_of_closed_store(&self) -> Result<()> {
        let first = &self.stores[FIRST];
        for slot in first.slots().iter().rev() {
            first.close_lane(slot).await;
        }

        self.expect_card_lookup(SECOND, CARD_MINOR).await?;
        let sale = [scan_quantity("EGGS", "9"), gift_card("15.00")];
        let refusal = self.attempt(SECOND, &sale).await?;
        let is_risk = matches!(refusal, Some(Refusal::OtherStoreRiskNeeded { .. }));
        self.expect(is_risk, refusal, "the card should be a risk");

        let payment = [
            at_risk(gift_card("15.00"), "the other store is closed"),
            CASH,
        ];
        self.run(SECOND, &payment).await?;
        self.expect_card_lookup(SECOND, CARD_MINOR - 1_500).await?;

        // The first store stays closed for longer than head office keeps an ordinary request.
        sleep(2 * QUIET_PERIOD).await;
        for slot in first.slots() {
            first.start_lane(&slot).await;
        }
        sleep(TRANSFER_TIME).await;
        self.expect_balances(&gift_card_key(&GIFT_CARD.into()), [0, CARD_MINOR - 1_500])?;
        self.expect_card_lookup(FIRST, CARD_MINOR - 1_500).await?;

        let reports = self.register(SECOND)?.exceptions()?;
        let is_settled = reports.iter().all(|report| report.settled.is_some());
        self.expect(is_settled, reports, "the overdraft should be settled");
        Ok(())
    }
}
