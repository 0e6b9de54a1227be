//! Serving scripted customers.

use sale::{Command, Event, PayWith};
use tokio::time::{Instant, sleep_until};

use super::SimCashier;
use super::asking::approved;
use super::paying::{Tendered, cash, paid_with};
use crate::goods;
use crate::scenario::Deed;
use crate::script::Errand;

/// What is paid on a scripted sale before it is put aside, in cents.
const PAID_MINOR: i64 = 960;

impl SimCashier {
    pub(super) async fn run_errand(
        &mut self,
        Errand {
            does,
            what,
            at,
            done,
        }: Errand,
    ) {
        self.is_scripted = true;
        let number = match at {
            None => self.sell_thing(does, what).await,
            Some(at) => self.take_thing(does, &what, at).await.then_some(what),
        };
        self.is_scripted = false;
        if let Some(number) = number {
            // The script may have ended.
            drop(done.send(number));
        }
    }

    /// Rings up eggs at 4.25 each.
    pub(super) async fn eggs(&mut self, count: u32) {
        self.must(Command::Scan {
            code: "EGGS".to_owned(),
            quantity: Some(count.to_string()),
        })
        .await;
    }

    /// Hands a tender over; answers whether the lane took it.
    pub(super) async fn takes(&mut self, tender: Command) -> bool {
        !matches!(
            self.tender(&tender, &self.holds()).await,
            Tendered::Refused(_)
        )
    }

    async fn sell_thing(&mut self, does: Deed, name: String) -> Option<String> {
        if does == Deed::Coupon {
            return Some(name);
        }
        self.eggs(5).await;
        let number = match does {
            Deed::Redeem | Deed::Reuse => {
                self.must(goods::gift_card_sale(&name)).await;
                Some(name)
            }
            Deed::Points => {
                let customer = self.signs_up().await?;
                self.must(Command::SetCustomer {
                    customer: customer.clone(),
                })
                .await;
                Some(customer.0)
            }
            Deed::Resume => {
                self.takes(cash(Some("9.60"))).await;
                let Event::Suspended { slip, .. } =
                    self.must(Command::Suspend).await?.events.pop()?
                else {
                    return None;
                };
                self.store.accounts.put_aside(&slip, self.answer());
                return Some(slip);
            }
            Deed::Refund | Deed::Coupon => None,
        };
        self.takes(cash(None)).await;
        if let (Deed::Reuse, Some(number)) = (does, number.clone()) {
            self.eggs(12).await;
            self.takes(paid_with(PayWith::GiftCard { number })).await;
            self.must(Command::Suspend).await;
        }
        number.or(self.printed.take().map(|receipt| receipt.id))
    }

    /// Gets a sale ready, and at the given moment does what spends the thing.
    async fn take_thing(&mut self, does: Deed, what: &str, at: Instant) -> bool {
        let what = what.to_owned();
        let (eggs, before, tender) = match does {
            Deed::Resume => return self.take_slip(what, at).await,
            Deed::Redeem | Deed::Reuse => (5, None, paid_with(PayWith::GiftCard { number: what })),
            Deed::Points => (
                1,
                Some(Command::SetCustomer {
                    customer: what.as_str().into(),
                }),
                paid_with(PayWith::Points),
            ),
            Deed::Coupon => (
                1,
                Some(Command::Coupon {
                    code: format!("{}:{what}", goods::COUPON),
                }),
                cash(None),
            ),
            Deed::Refund => (
                0,
                Some(approved(goods::SUPERVISOR, goods::whole_return(&what))),
                cash(None),
            ),
        };
        if eggs > 0 {
            self.eggs(eggs).await;
        }
        let mut works = true;
        if let Some(command) = before {
            works = self
                .ask(command)
                .await
                .inspect(|done| self.note(done))
                .is_ok();
        }
        sleep_until(at).await;
        works = works && self.takes(tender).await;
        if works && self.has_cart {
            self.takes(cash(None)).await;
        }
        self.void_sale().await;
        works
    }

    async fn take_slip(&mut self, slip: String, at: Instant) -> bool {
        sleep_until(at).await;
        let Ok(done) = self
            .ask_for_scarce(&Command::Resume { slip: slip.clone() })
            .await
        else {
            return false;
        };
        self.note(&done);
        self.store
            .accounts
            .taken_up(&slip, Some((PAID_MINOR, self.answer())));
        self.takes(cash(None)).await
    }
}
