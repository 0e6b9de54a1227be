//! Price checks and gift card balance queries, which do not go through the register.

use std::sync::{Mutex, PoisonError};

use api::LaneProblem;
use catalog::Reference;
use ledger::StoreView;
use model::{BearerCode, PriceCheck, PromotionVerdict, Refusal, Register, gift_card_key};
use money::Money;
use sale::{Context, Reservations, explain_promotions, price_check};

use crate::register::books::BookCache;
use crate::register::reservations::is_offline;
use crate::replies::unavailable;
use crate::store_time::StoreTime;
use crate::{Lane, LaneError};

/// The caches used by price checks. The register has its own, so price checks never block it.
#[derive(Default)]
pub struct PriceQueries(Mutex<(BookCache, StoreTime)>);

impl Lane {
    /// Returns the current unit price of the item with this code, or the reason it cannot be sold.
    pub fn price_check(&self, code: &str) -> Result<PriceCheck, LaneProblem> {
        self.with_context(|register, context| price_check(register.active(), code, context))
            .map_err(unavailable)?
            .map_err(|refusal| self.refusal(refusal))
    }

    /// Runs a read-only computation on the register's current state and the tentative store state.
    pub(crate) fn with_context<T>(
        &self,
        compute: impl FnOnce(&Register, &Context<'_>) -> T,
    ) -> Result<T, LaneError> {
        let shared = &self.shared;
        let state = shared.register.state.borrow().clone();
        let caches = shared.prices.0.lock();
        let (books, time) = &mut *caches.unwrap_or_else(PoisonError::into_inner);
        self.query(|queries| {
            let store = &queries.store;
            let open = state.register.active().cart.as_ref();
            let pinned = open.map_or_else(|| store.version(), |cart| cart.book);
            let book = books.at(pinned, store)?;
            let newest = books.at(store.version(), store)?;
            let wall_ms = shared.providers.clock.wall_ms();
            // A query fetches nothing, so a connected lane assumes that it would get the reservations it
            // needs.
            let shares = shared.register.sources.reservations.shares();
            let reservations = if is_offline(&shared.core.consensus.status().borrow()) {
                Reservations::of(&shares, true)
            } else {
                Reservations::UNCONTENDED
            };
            let result = compute(
                &state.register,
                &Context {
                    reference: store,
                    book: &book,
                    latest_book: &newest,
                    in_training: false,
                    now: time.at(wall_ms, &store.settings().time_zone),
                    store: shared.core.identity.store,
                    lane: shared.core.identity.lane,
                    lane_number: shared.core.identity.number,
                    lane_name: &shared.core.identity.lane_name,
                    queries,
                    lookups: None,
                    reservations,
                    terminal: None,
                    keyed_hash: &|_| 0,
                    pin_matches: &|_, _| false,
                },
            );
            Ok(result)
        })
    }

    /// Explains why each promotion that matches the open sale's lines was or was not applied.
    pub fn explain_promotions(&self) -> Result<Vec<PromotionVerdict>, LaneProblem> {
        let shared = &self.shared;
        let state = shared.register.state.borrow().clone();
        let Some(cart) = &state.register.active().cart else {
            return Err(self.refusal(Refusal::NoSale));
        };
        let caches = shared.prices.0.lock();
        let (books, time) = &mut *caches.unwrap_or_else(PoisonError::into_inner);
        self.read(|tables| {
            let store = StoreView::new(tables);
            let book = books.at(cart.book, &store)?;
            let settings = store.settings();
            let now = time.at(shared.providers.clock.wall_ms(), &settings.time_zone);
            store.check()?;
            Ok(explain_promotions(cart, &book, now, settings.currency))
        })
        .map_err(unavailable)
    }

    /// Returns a gift card's balance as far as this lane knows, or `None` if the card was never loaded.
    pub fn gift_card(&self, number: &BearerCode) -> Result<Option<Money>, LaneError> {
        self.query(|queries| {
            let minor = queries.store.credit_minor(&gift_card_key(number))?;
            let currency = queries.store.settings().currency;
            Ok(minor.map(|minor| Money::from_minor(minor, currency)))
        })
    }
}
