//! What a decision needs from outside the register: the weight on the scale, head office's answer about returned
//! goods, a right from the store, a sibling's newest entries.
//!
//! A decision never waits. It notes what is missing and continues with what is known; if anything was missing,
//! the result is [`Undecided::Needs`], so that all of it is fetched at once and the command is decided again.
//! (Haxl collects what a computation waits for in the same way: Marlow et al., "There is no fork", ICFP 2014.)
//! Nothing is fetched twice for one command: if it was not available, the command does without it or is
//! refused.

use std::cell::RefCell;
use std::collections::BTreeMap;

use money::Quantity;
use serde::{Deserialize, Serialize};

use crate::{
    Cart, CartId, CartPhase, Context, Event, Line, Receipt, ReceiptCode, Refusal, Register, Right,
    Scarce, Shortage,
};

/// How often one command may return needs. After that it does without.
const ROUNDS_MAX: usize = 5;

/// Something that has to be fetched before a command can be decided.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Need {
    /// The weight of what is on the lane's scale.
    Weight,
    /// A share of something scarce.
    Right(Right),
    /// What other stores have of a balance, or did with a coupon. It is awaited if the command would be
    /// refused without it.
    Elsewhere { what: Scarce, is_awaited: bool },
    /// The newest entries of the lane with this number.
    Journal(u32),
    /// Head office's data about a receipt, by its code ([`ReceiptCode::full`]): the whole receipt if another
    /// store sold the goods, and what was returned in other stores.
    Receipt(String),
    /// A reservation at head office of the goods for the returning sale, so that no other sale returns them.
    HoldReturn {
        cart: CartId,
        goods: Vec<ReturnedGoods>,
    },
}

/// Part of a receipt's line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReturnedGoods {
    /// The code in its barcode, [`ReceiptCode::full`].
    pub receipt: String,
    pub line: u32,
    /// In thousandths; `i64::MAX` for everything that is left.
    pub milli: i64,
}

/// Why a command has not led to events.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Undecided {
    Refused(Refusal),
    /// Fetch these, call [`Lookups::fetched`], and decide again.
    Needs(Vec<Need>),
}

impl Undecided {
    /// The refusal of a decision without [`Context::lookups`], which never has needs.
    pub fn refusal(self) -> Refusal {
        match self {
            Undecided::Refused(refusal) => refusal,
            Undecided::Needs(needs) => unreachable!("{needs:?} cannot be fetched here"),
        }
    }
}

impl From<Refusal> for Undecided {
    fn from(refusal: Refusal) -> Undecided {
        Undecided::Refused(refusal)
    }
}

/// The look-ups of one command, and what it still needs.
#[derive(Debug, Default)]
pub struct Lookups {
    /// Everything that was fetched or is not available.
    done: Vec<Need>,
    rounds: usize,
    weight: Option<Quantity>,
    shortages: Vec<(Scarce, Shortage)>,
    lacking: RefCell<Vec<Need>>,
}

impl Lookups {
    /// Records that these were looked up, and the weight if the scale had one. Head office's answers are found
    /// through [`crate::StoreQueries`].
    pub fn fetched(&mut self, needs: Vec<Need>, weight: Option<Quantity>) {
        self.done.extend(needs);
        self.rounds += 1;
        self.weight = weight.or(self.weight);
    }

    /// Records that the store granted less of something than was needed.
    pub fn denied(&mut self, what: Scarce, why: Shortage) {
        self.shortages.push((what, why));
    }

    fn need(&self, need: Need) {
        let mut lacking = self.lacking.borrow_mut();
        let is_new = !self.done.contains(&need) && !lacking.contains(&need);
        if is_new && self.rounds < ROUNDS_MAX {
            lacking.push(need);
        }
    }
}

/// The result of a decision. Needs come before events and before a refusal, which may only be due to them.
pub fn settled(
    decision: Result<Vec<Event>, Refusal>,
    ctx: &Context<'_>,
) -> Result<Vec<Event>, Undecided> {
    let needs = ctx.lookups.map(|lookups| lookups.lacking.take());
    match needs.filter(|needs| !needs.is_empty()) {
        Some(needs) => Err(Undecided::Needs(needs)),
        None => Ok(decision?),
    }
}

impl Context<'_> {
    /// The weight on the scale, once it was fetched.
    pub(crate) fn weight(&self) -> Option<Quantity> {
        let lookups = self.lookups?;
        lookups.need(Need::Weight);
        lookups.weight
    }

    /// Asks the store for a right; answers why it was denied, if it was.
    pub(crate) fn needs_right(&self, right: &Right) -> Option<Shortage> {
        let lookups = self.lookups?;
        let denied = lookups
            .shortages
            .iter()
            .rfind(|(what, _)| *what == right.what);
        // Of what can be divided, the store has already granted all that it could.
        if denied.is_none() || !right.is_divisible() {
            lookups.need(Need::Right(right.clone()));
        }
        denied.map(|(_, why)| why.clone())
    }

    /// Asks head office for something that is good in every store; answers whether another store may have it.
    pub(crate) fn needs_from_chain(&self, what: Scarce, is_awaited: bool) -> bool {
        if self.in_training || !self.queries.is_chain_wide(&what) {
            return false;
        }
        let is_elsewhere = self.queries.is_elsewhere(&what);
        if let Some(lookups) = self.lookups {
            lookups.need(Need::Elsewhere { what, is_awaited });
        }
        is_elsewhere
    }

    /// Has other stores hand over a balance of which too little is here.
    pub(crate) fn needs_balance(&self, what: Scarce, can_pay: bool) -> Result<(), Refusal> {
        let name = what.name();
        if self.needs_from_chain(what, !can_pay) && !can_pay {
            let what = name.said(self.reference.settings().language);
            return Err(Refusal::BalanceElsewhere { what });
        }
        Ok(())
    }

    /// Has head office keep a single-use coupon for this store.
    pub(crate) fn needs_coupon(&self, coupon: &str) -> Result<(), Refusal> {
        let coupon = coupon.to_owned();
        let is_awaited = self.reference.settings().cut_off.coupons_need_head_office;
        if self.needs_from_chain(Scarce::Coupon(coupon.clone()), is_awaited) {
            return Err(Refusal::CouponElsewhere { coupon });
        }
        Ok(())
    }

    /// Fetches a lane's newest entries; answers whether that was done.
    pub(crate) fn needs_journal(&self, lane: u32) -> bool {
        self.lookups.is_none_or(|lookups| {
            lookups.need(Need::Journal(lane));
            lookups.done.contains(&Need::Journal(lane))
        })
    }

    /// Looks up a receipt at head office, by what was typed or scanned.
    pub(crate) fn needs_receipt(&self, text: &str) {
        if let Some(lookups) = self.lookups
            && ReceiptCode::parse(text).is_some()
        {
            lookups.need(Need::Receipt(ReceiptCode::full(text, self.store)));
        }
    }

    /// Reserves everything that is left of some lines of a receipt for the open sale, or for the one that opens next.
    pub(crate) fn needs_return(
        &self,
        register: &Register,
        text: &str,
        lines: impl IntoIterator<Item = u32>,
    ) {
        let next = CartId {
            lane: self.lane,
            number: register.carts + 1,
        };
        let cart = register.cart.as_ref().map_or(next, |cart| cart.id);
        let goods = lines.into_iter().map(|line| ReturnedGoods {
            receipt: ReceiptCode::full(text, self.store),
            line,
            milli: i64::MAX,
        });
        self.needs_hold(register, cart, goods.collect());
    }

    /// Has other stores hand over the points that a receipt gave, so that they can be taken back here.
    pub(crate) fn needs_points_of(&self, receipt: &Receipt) {
        if let Some(customer) = receipt
            .customer
            .as_ref()
            .filter(|_| receipt.totals.points_total() > 0)
        {
            self.needs_from_chain(Scarce::Points(customer.clone()), false);
        }
    }

    /// The look-ups and reservations that are missing for the returns of a sale, because the process that had
    /// them may have ended. Reservations from the start of payment still hold.
    pub(crate) fn needs_before_paying(&self, register: &Register, cart: &Cart) {
        if self.lookups.is_none() {
            return;
        }
        let mut back: BTreeMap<(&str, u32), i64> = BTreeMap::new();
        for (receipt, line, milli) in cart.live_lines().filter_map(Line::takes_back) {
            let sum = back.entry((receipt, line)).or_default();
            *sum = sum.saturating_add(milli);
        }
        for (receipt, _) in back.keys() {
            self.needs_unknown(receipt);
        }
        if !matches!(cart.phase, CartPhase::Selling) {
            return;
        }
        for name in crate::history::returns_in(cart).keys() {
            if let Some(sold) = self.queries.receipt(name) {
                self.needs_points_of(&sold.receipt);
            }
        }
        back.retain(|(receipt, line), milli| {
            let held = self.queries.kept_milli(cart.id, receipt, *line);
            held.is_none_or(|held| held < *milli)
        });
        let goods = back
            .into_iter()
            .map(|((receipt, line), milli)| ReturnedGoods {
                receipt: ReceiptCode::full(receipt, self.store),
                line,
                milli,
            });
        self.needs_hold(register, cart.id, goods.collect());
    }

    /// Another store's receipt that is not known yet, by its name here.
    pub(crate) fn needs_unknown(&self, receipt: &str) {
        if ReceiptCode::is_others(receipt) && self.queries.receipt(receipt).is_none() {
            self.needs_receipt(receipt);
        }
    }

    /// In training nothing is refunded.
    fn needs_hold(&self, register: &Register, cart: CartId, goods: Vec<ReturnedGoods>) {
        if let Some(lookups) = self.lookups
            && !register.is_training
            && !goods.is_empty()
        {
            lookups.need(Need::HoldReturn { cart, goods });
        }
    }
}
