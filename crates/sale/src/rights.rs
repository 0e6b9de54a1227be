//! What a lane may spend of the store's scarce goods: credit, points, limited promotions. Until rights are
//! divided between lanes, this lane's knowledge decides ([`LocalRights`], [`CutOff`]).

use catalog::OfflineCards;

/// The rights of this lane to spend what is scarce.
pub trait Rights {
    /// Takes the right to refund more of a receipt's line. `false` if this lane must not.
    fn may_refund(&self, receipt: &str, line: u32, milli: i64) -> bool;
    /// How often this lane may give a promotion that has `left` uses left in the store, as far as it knows;
    /// `told` is what the open sale was told before.
    fn may_give(&self, promotion: &str, left: u32, told: Option<u32>) -> u32;
    /// Takes the right to spend an amount of the balance under a key: the number of a credit note or
    /// [`crate::gift_card_key`], in minor units; [`crate::points_key`]; a single-use coupon, whose balance is
    /// 1; or the daily limit of a [`crate::Returner`] for refunds without a receipt, in minor units. `false` if
    /// this lane must not.
    fn may_spend(&self, key: &str, much: i64) -> bool;
    /// Whether this lane may hold this many card payments that have not been charged yet, for this total.
    fn may_take_offline(&self, limits: &OfflineCards, payments: u32, sum: money::Money) -> bool;
}

/// Grants what the known facts allow. The books later find what two disconnected lanes both spent.
#[derive(Clone, Copy, Debug, Default)]
pub struct LocalRights;

impl Rights for LocalRights {
    fn may_refund(&self, _receipt: &str, _line: u32, _milli: i64) -> bool {
        true
    }

    fn may_give(&self, _promotion: &str, left: u32, _told: Option<u32>) -> u32 {
        left
    }

    fn may_spend(&self, _key: &str, _much: i64) -> bool {
        true
    }

    /// Each lane has a share of its own, so no split can spend one twice.
    fn may_take_offline(&self, limits: &OfflineCards, payments: u32, sum: money::Money) -> bool {
        payments <= limits.payments_max && sum.minor() <= limits.sum_max(sum.currency())
    }
}

/// The rights of a lane that is cut off from the store, or behind it. It spends nothing that another lane could
/// spend at the same moment: no gift card, credit note, points or single-use coupon. It begins to give nothing
/// that is limited there: others may be giving what is left. A sale that was told of it before keeps what this
/// lane still knows to be left, so that an election of half a second raises no price.
#[derive(Clone, Copy, Debug, Default)]
pub struct CutOff;

impl Rights for CutOff {
    fn may_refund(&self, receipt: &str, line: u32, milli: i64) -> bool {
        LocalRights.may_refund(receipt, line, milli)
    }

    fn may_give(&self, _promotion: &str, left: u32, told: Option<u32>) -> u32 {
        let untold = planted::instead("given-while-cut-off", left, 0);
        left.min(told.unwrap_or(untold))
    }

    fn may_spend(&self, _key: &str, _much: i64) -> bool {
        false
    }

    fn may_take_offline(&self, limits: &OfflineCards, payments: u32, sum: money::Money) -> bool {
        LocalRights.may_take_offline(limits, payments, sum)
    }
}
