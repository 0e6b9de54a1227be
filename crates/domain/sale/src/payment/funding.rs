//! Decides which funds pay for which of a sale's lines. The result becomes the funding of its receipt.
//!
//! The funds are the sale's own payments and the value that its returns bring along. A fund pays only for lines
//! that its tender may pay for, so an exchange is subject to the same restrictions as a payment. Cash is used
//! first, and goes to gift cards and account payments before anything else. Unverified funds go to those lines
//! last. Whatever is left over is the sale's refund.
//!
//! Restrictions can overlap, so the assignment is a maximum flow from funds to lines, found with augmenting paths.

use std::collections::{BTreeMap, VecDeque};

use catalog::Reference;
use model::{Cart, Fund, FundOrigin, Line, LineTotal, Receipt, Refusal, Tender, Totals};

use crate::Result;
use crate::payment::ebt;
use crate::returns::portions;

/// The result of paying for a sale's lines with a list of funds.
pub(crate) struct FundAssignment {
    /// The funds that pay for the lines.
    used: Vec<Fund>,
    /// The funds that are left over.
    pub unused: Vec<Fund>,
    /// Whether some fund was left over only because it may not pay for the remaining lines.
    is_blocked: bool,
}

/// A flow of value from funds to lines. Amounts are in minor units.
struct Flow {
    /// For each fund, the lines that it may pay for.
    allowed: Vec<Vec<usize>>,
    /// For each line, the amount that is still unpaid.
    unpaid: Vec<i64>,
    /// For each line, the amount paid by each fund.
    paid: Vec<BTreeMap<usize, i64>>,
}

impl Flow {
    fn pay(&mut self, fund: usize, line: usize, minor: i64) {
        self.unpaid[line] -= minor;
        debug_assert!(self.unpaid[line] >= 0, "no line is paid for twice");
        *self.paid[line].entry(fund).or_default() += minor;
        self.paid[line].retain(|_, minor| *minor > 0);
    }

    /// Pays as much as possible with a fund, moving other funds to other lines if that makes room. Returns the
    /// amount that is left.
    fn spend(&mut self, fund: usize, mut left: i64) -> i64 {
        for line in self.allowed[fund].clone() {
            let minor = left.min(self.unpaid[line]);
            self.pay(fund, line, minor);
            left -= minor;
        }

        while left > 0
            && let Some(path) = self.find_path(fund)
        {
            let moved = path.windows(2).map(|step| self.paid[step[1].1][&step[0].0]);
            let minor = moved.fold(left.min(self.unpaid[path[0].1]), i64::min);
            for step in path.windows(2) {
                self.pay(step[0].0, step[1].1, -minor);
            }
            for (fund, line) in path {
                self.pay(fund, line, minor);
            }
            left -= minor;
        }

        left
    }

    /// Finds a shortest list of (fund, line) payments that makes room for `start`. The first one pays for an
    /// unpaid line, and each later one replaces the previous fund on another line.
    fn find_path(&self, start: usize) -> Option<Vec<(usize, usize)>> {
        let mut replaced_by = BTreeMap::from([(start, None)]);
        let mut queue = VecDeque::from([start]);
        while let Some(fund) = queue.pop_front() {
            for &line in &self.allowed[fund] {
                if self.unpaid[line] > 0 {
                    let next = |(fund, _): &(usize, usize)| replaced_by[fund];
                    return Some(std::iter::successors(Some((fund, line)), next).collect());
                }
                for &other in self.paid[line].keys() {
                    replaced_by.entry(other).or_insert_with(|| {
                        queue.push_back(other);
                        Some((fund, line))
                    });
                }
            }
        }

        None
    }
}

/// Whether an origin may only pay for certain items.
fn is_restricted(origin: &FundOrigin, reference: &dyn Reference) -> bool {
    let kind = origin.kind().rule_kind();
    kind.properties().needs_rule || ebt::restriction(&reference.settings(), &kind).is_some()
}

fn may_pay(origin: &FundOrigin, line: &Line, reference: &dyn Reference) -> bool {
    // A void charges again for the bottles that its receipt took back.
    if line.detail.returned.is_some() {
        return true;
    }
    let settings = reference.settings();
    let kind = origin.kind().rule_kind();
    let rule = ebt::restriction(&settings, &kind);
    rule.map_or(!kind.properties().needs_rule, |rule| {
        ebt::allows(&kind, rule, line, reference)
    }) && !ebt::is_barred(&kind, line)
}

/// Pays for the lines that cost something. A fund that names a line pays for that line.
fn assign<'a>(
    mut funds: Vec<Fund>,
    lines: impl Iterator<Item = (&'a Line, &'a LineTotal)>,
    reference: &dyn Reference,
) -> FundAssignment {
    let mut lines = Vec::from_iter(lines.map(|(line, total)| (line, total.value_minor(line))));
    lines.retain(|(_, value)| *value > 0);
    lines.sort_by_key(|(line, _)| !line.is_non_merchandise());
    funds.sort_by_key(|fund| (fund.line.is_none(), fund.origin.spending_order()));

    let allowed = |fund: &Fund, is_last_resort: bool| {
        let is_allowed = |line: &Line| match fund.line {
            Some(number) => line.number == number,
            None if fund.is_unverified && line.is_non_merchandise() && !is_last_resort => false,
            None => may_pay(&fund.origin, line, reference),
        };
        Vec::from_iter((0..lines.len()).filter(|place| is_allowed(lines[*place].0)))
    };
    let mut flow = Flow {
        allowed: Vec::new(),
        unpaid: lines.iter().map(|(_, value)| *value).collect(),
        paid: vec![BTreeMap::new(); lines.len()],
    };

    let mut left = Vec::from_iter(funds.iter().map(|fund| fund.minor));
    for is_last_resort in [false, true] {
        flow.allowed = funds
            .iter()
            .map(|fund| allowed(fund, is_last_resort))
            .collect();
        for (place, minor) in left.iter_mut().enumerate() {
            *minor = flow.spend(place, *minor);
        }
    }

    let is_blocked = [&left, &flow.unpaid]
        .iter()
        .all(|all| all.iter().any(|minor| *minor > 0));

    // A manager may have approved an exception, or the rules may have changed since payment began. The money
    // has moved by then, so it pays for whatever is unpaid.
    flow.allowed.fill(Vec::from_iter(0..lines.len()));
    if is_blocked {
        for (place, minor) in left.into_iter().enumerate() {
            flow.spend(place, minor);
        }
    }

    let mut used = Vec::new();
    for ((line, _), paid) in lines.iter().zip(flow.paid) {
        for (place, minor) in paid {
            let mut part = funds[place].split_off(minor);
            if line.is_non_merchandise() || is_restricted(&part.origin, reference) {
                part.line = Some(line.number);
            }
            part.origin = part.origin.settled();
            part.add_to(&mut used);
        }
    }

    funds.retain(|fund| fund.minor > 0);
    FundAssignment {
        used,
        unused: funds,
        is_blocked,
    }
}

/// Pays for a sale's lines with the value of its returns.
pub(crate) fn exchange(cart: &Cart, totals: &Totals, reference: &dyn Reference) -> FundAssignment {
    let funds = portions::brought(cart.live_lines());
    assign(funds, cart.live_lines().zip(&totals.lines), reference)
}

/// Refuses an exchange in which returned value would pay for an item that its tender may not pay for.
pub(crate) fn check_exchange(cart: &Cart, totals: &Totals, reference: &dyn Reference) -> Result {
    let funds = portions::brought(cart.live_lines());
    if funds.is_empty()
        || !exchange(cart, totals, reference).is_blocked
        || failpoints::is("exchange-ignores-restrictions")
    {
        return Ok(());
    }

    let sold = || {
        cart.live_lines()
            .filter(|line| line.detail.returned.is_none())
    };
    let mut origins = funds.iter().map(|fund| &fund.origin);
    let blocked = origins.find(|origin| sold().any(|line| !may_pay(origin, line, reference)));
    match blocked {
        Some(origin) => Err(Refusal::RestrictedExchange {
            tender: origin.kind().rule_kind(),
        }),
        None => Ok(()),
    }
}

/// Returns the funding to store on a new receipt, or `None` if it equals the receipt's own payments.
pub(crate) fn for_receipt(receipt: &Receipt, reference: &dyn Reference) -> Option<Vec<Fund>> {
    receipt.sold_lines().next()?;
    let payments = receipt.payments();
    let mut funds = portions::brought(receipt.lines.iter());
    if funds.is_empty()
        && !receipt.lines.iter().any(Line::is_non_merchandise)
        && !payments
            .iter()
            .any(|fund| is_restricted(&fund.origin, reference))
    {
        return None;
    }

    if failpoints::is("exchange-forgets-origin") {
        funds
            .iter_mut()
            .for_each(|fund| fund.origin = FundOrigin::Cash);
    }

    for mut fund in payments.iter().cloned() {
        // An EBT tender names its lines, because it determined their tax.
        if fund.origin.kind().properties().needs_rule {
            for (line, amount) in receipt.tenders.iter().flat_map(Tender::covered_lines) {
                let mut part = fund.split_off(amount.minor());
                part.line = Some(*line);
                part.add_to(&mut funds);
            }
        }
        fund.add_to(&mut funds);
    }

    let used = assign(funds, receipt.sold_lines(), reference).used;
    (used != payments).then_some(used)
}
