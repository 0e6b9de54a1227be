//! What goods cost at this lane, and what gift cards hold, asked without the register.

use std::sync::{Mutex, PoisonError};

use catalog::Reference;
use ledger::StoreView;
use money::Money;
use sale::{
    Context, PriceCheck, PromotionVerdict, Refusal, Register, Rights, gift_card_key, price_check,
    why,
};

use crate::register::books::BookCache;
use crate::register::rights::is_cut_off;
use crate::store_time::StoreTime;
use crate::{Lane, LaneError};

/// What price checks look things up with; the register has its own and is not held up by them.
#[derive(Default)]
pub struct PriceQueries(Mutex<(BookCache, StoreTime)>);

impl Lane {
    /// What one of what a code stands for costs now, or why it is not sold.
    pub fn price_check(&self, code: &str) -> Result<Result<PriceCheck, Refusal>, LaneError> {
        self.consult(|register, context| price_check(register.working(), code, context))
    }

    /// Has something worked out from the register as it stands and all that this lane knows. Nothing is
    /// changed by it.
    pub(crate) fn consult<T>(
        &self,
        work_out: impl FnOnce(&Register, &Context<'_>) -> T,
    ) -> Result<T, LaneError> {
        let shared = &self.shared;
        let state = shared.register.state.borrow().clone();
        let desk = shared.prices.0.lock();
        let (books, time) = &mut *desk.unwrap_or_else(PoisonError::into_inner);
        self.query(|queries| {
            let store = &queries.store;
            let open = state.register.working().cart.as_ref();
            let pinned = open.map_or_else(|| store.version(), |cart| cart.book);
            let book = books.at(pinned, store)?;
            let newest = books.at(store.version(), store)?;
            let wall_ms = shared.providers.clock.wall_ms();
            // Nothing is fetched for a question, so a lane that can ask the store counts on getting its rights.
            let shares = shared.register.sources.rights.shares();
            let rights = match is_cut_off(&shared.core.consensus.status().borrow()) {
                true => Rights::of(&shares, true),
                false => Rights::SOLE,
            };
            let worked_out = work_out(
                &state.register,
                &Context {
                    reference: store,
                    book: &book,
                    newest: &newest,
                    in_training: false,
                    now: time.at(wall_ms, &store.settings().time_zone),
                    store: shared.core.identity.store,
                    lane: shared.core.identity.lane,
                    lane_number: shared.core.identity.number,
                    lane_name: &shared.core.identity.lane_name,
                    queries,
                    lookups: None,
                    rights,
                    terminal: None,
                    keyed_hash: &|_| 0,
                    pin_matches: &|_, _| false,
                },
            );
            Ok(worked_out)
        })
    }

    /// What became of each promotion that the open sale's lines meet; `None` where no sale is open.
    pub fn why(&self) -> Result<Option<Vec<PromotionVerdict>>, LaneError> {
        let shared = &self.shared;
        let state = shared.register.state.borrow().clone();
        let Some(cart) = &state.register.working().cart else {
            return Ok(None);
        };
        let desk = shared.prices.0.lock();
        let (books, time) = &mut *desk.unwrap_or_else(PoisonError::into_inner);
        self.read(|tables| {
            let store = StoreView::new(tables);
            let book = books.at(cart.book, &store)?;
            let settings = store.settings();
            let now = time.at(shared.providers.clock.wall_ms(), &settings.time_zone);
            store.check()?;
            Ok(Some(why(cart, &book, now, settings.currency)))
        })
    }

    /// What a gift card holds as far as this lane knows; `None` where it was never loaded.
    pub fn gift_card(&self, number: &str) -> Result<Option<Money>, LaneError> {
        self.query(|queries| {
            let minor = queries.store.credit_minor(&gift_card_key(number))?;
            let currency = queries.store.settings().currency;
            Ok(minor.map(|minor| Money::from_minor(minor, currency)))
        })
    }
}
