//! Price checks, which do not go through the register.

use api::LaneProblem;
use catalog::Reference;
use model::{PriceCheck, PromotionVerdict, Refusal, Register};
use money::Money;
use parking_lot::Mutex;
use replica::{LaneError, StoreTime};
use sale::{Context, Reservations, explain_promotions, price_check};

use super::Store;
use crate::register::books::BookCache;
use crate::shared::Answer;

/// The caches used by price checks. The register has separate caches, so price checks never block it.
#[derive(Default)]
pub struct PriceQueries(Mutex<(BookCache, StoreTime)>);

impl Store {
    /// Returns the current unit price of the item with this code, or the reason it cannot be sold.
    pub fn check_price(&self, code: &str) -> Answer<PriceCheck> {
        self.with_context(|register, context| {
            price_check(register.active_register(), code, context)
        })?
        .map_err(|refusal| self.refusal_problem(refusal))
    }

    /// Runs a read-only computation on the register's current state and the tentative store state.
    pub(crate) fn with_context<T>(
        &self,
        compute: impl FnOnce(&Register, &Context<'_>) -> T,
    ) -> Result<T, LaneError> {
        let state = self.register.state.borrow().clone();
        let mut caches = self.prices.0.lock();
        let (books, time) = &mut *caches;

        self.query(|queries| {
            let now = time.local_time(
                self.core.clock.wall_ms(),
                &queries.store.settings().time_zone,
            );
            books.with_context(&state.register, queries, now, |context| {
                // A read-only query does not request reservations, so a connected lane assumes that they would be
                // granted.
                let shares = self.spendable_shares();
                let reservations = if self.core.is_offline() {
                    Reservations::from_shares(&shares, true)
                } else {
                    Reservations::UNCONTENDED
                };

                compute(
                    &state.register,
                    &Context {
                        reservations,
                        ..context
                    },
                )
            })
        })
    }

    /// Explains why each promotion was or was not applied to the open sale. Only promotions that match the
    /// sale's lines are included.
    pub fn explain_promotions(&self) -> Answer<Vec<PromotionVerdict>> {
        let state = self.register.state.borrow().clone();
        let Some(cart) = &state.register.active_register().cart else {
            return self.refuse(Refusal::NoSale);
        };
        let mut caches = self.prices.0.lock();
        let (books, time) = &mut *caches;
        self.view_tentative(|store| {
            let book = books.get_or_compile(cart.book, store)?;
            let settings = store.settings();
            let now = time.local_time(self.core.clock.wall_ms(), &settings.time_zone);
            store.check_read_errors()?;
            Ok(explain_promotions(cart, &book, now, settings.currency))
        })
        .map_err(LaneProblem::internal)
    }

    /// Returns the total of a sale that is suspended or open at another lane, or `None` if it is invalid.
    pub(crate) fn cart_total(&self, cart: &model::Cart) -> Result<Option<Money>, LaneError> {
        let mut caches = self.prices.0.lock();
        let (books, time) = &mut *caches;
        self.view_tentative(|store| {
            let settings = store.settings();
            if cart.validate(settings.currency).is_err() {
                return Ok(None);
            }
            if let model::CartPhase::Paying { due, .. } = cart.phase {
                return Ok(Some(due));
            }
            let book = books.get_or_compile(cart.book, store)?;
            let now = time.local_time(self.core.clock.wall_ms(), &settings.time_zone);
            Ok(Some(
                sale::price_cart(cart, &book, now, settings.currency).total,
            ))
        })
    }

    /// Runs a computation that may be refused on the tentative state.
    pub(crate) fn try_with_context<T>(
        &self,
        compute: impl FnOnce(&Context<'_>) -> Result<T, Refusal>,
    ) -> Answer<T> {
        let result = self.with_context(|_, ctx| compute(ctx))?;
        result.map_err(|refusal| self.refusal_problem(refusal))
    }
}
