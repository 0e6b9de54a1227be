//! Checks the books against the journals. See `node/docs/concepts/ledger.md` for the invariants.

use std::collections::BTreeMap;

use ledger::{DayTotals, ExceptionKind, StoreView, TableError};
use model::{AccountClass, AccountUnit, Portion, PostingSums, Receipt, ReceiptId};

/// The classes that also change without a register event: through transfers between stores, opening balances,
/// and erasures of customers.
const NOT_ONLY_JOURNALED: [AccountClass; 7] = [
    AccountClass::GiftCard,
    AccountClass::StoreCredit,
    AccountClass::Receivable,
    AccountClass::OtherStore,
    AccountClass::OtherStoreDebts,
    AccountClass::OpeningBalances,
    AccountClass::WriteOffs,
];

/// Follows receipts and their returns through the journals.
#[derive(Default)]
pub struct BookCheck {
    /// The funding of each receipt minus what returns have drawn, and whether the receipt itself was seen.
    funds: BTreeMap<ReceiptId, (Portion, bool)>,
    problems: Vec<String>,
}

impl BookCheck {
    pub fn check_receipt(&mut self, receipt: &Receipt) {
        let mut sums = PostingSums::default();
        receipt.postings().iter().for_each(|one| sums.add(one));
        let id = &receipt.id;
        let unexplained = sums.balance(AccountClass::Checkout);
        if unexplained != 0 {
            self.problems.push(format!(
                "The tenders of receipt {id} differ from its amounts by {unexplained} minor units."
            ));
        }
        if receipt.detail.voids.is_some() || receipt.sold_lines().next().is_none() {
            return;
        }
        let sold = receipt.sold_lines();
        let value: i128 = sold
            .map(|(line, total)| i128::from(total.value_minor(line)))
            .sum();
        let funding = receipt.funding();
        let funded: i128 = funding.iter().map(|fund| i128::from(fund.minor)).sum();
        if funded != value {
            self.problems.push(format!(
                "Receipt {id} sold {value} minor units, but its funding is {funded}."
            ));
        }
    }

    pub fn follow_funds(&mut self, receipt: &Receipt) {
        let funds_of = |portion: Portion| Portion {
            lines: Vec::new(),
            ..portion
        };
        let (left, is_seen) = self.funds.entry(receipt.id.clone()).or_default();
        left.add(&funds_of(receipt.whole_portion()));
        *is_seen = true;
        for (id, taken) in receipt.portions_taken() {
            let (left, _) = self.funds.entry(id.clone()).or_default();
            left.subtract(&funds_of(taken));
        }
    }

    /// Describes every receipt that does not balance, and every origin that paid out more than it paid in
    /// although the store did not report it.
    pub fn receipt_problems(self, view: &StoreView<'_>) -> Result<Vec<String>, TableError> {
        let mut problems = self.problems;
        let mut exceptions = view.exception_list()?;
        let kinds = [ExceptionKind::ReturnedTwice, ExceptionKind::RefundedTwice];
        exceptions.retain(|exception| kinds.contains(&exception.kind));
        let reported = Vec::from_iter(exceptions.iter().map(|one| one.message.to_string()));
        // The store checks a return of a sealed receipt shortly after it has recorded it.
        let unreviewed = view.receipts_to_review(usize::MAX)?;
        for (id, (left, is_seen)) in self.funds {
            let is_reported = || reported.iter().any(|text| text.contains(id.as_str()));
            if is_seen && left.is_overdrawn() && !is_reported() && !unreviewed.contains(&id) {
                problems.push(format!(
                    "A tender of receipt {id} was refunded more than it paid, and no exception says so."
                ));
            }
        }
        Ok(problems)
    }
}

/// Describes every class of accounts whose stored balance differs from the postings in the journals.
pub fn mismatched_balances(
    view: &StoreView<'_>,
    journals: &DayTotals,
) -> Result<Vec<String>, TableError> {
    let mut posted = PostingSums::default();
    (journals.0.values()).for_each(|total| posted.merge(&total.postings));
    let stored = view.trial_balance()?;
    let classes = AccountClass::all()
        .filter(|class| class.unit() == AccountUnit::Money && !NOT_ONLY_JOURNALED.contains(class));
    let mismatched = classes.filter_map(|class| {
        let stored = class.balance_of(stored.get(&class).copied().unwrap_or(0));
        let name = class.name();
        let posted = posted.balance(class);
        (stored != posted).then(|| {
            format!("The balance of {name} is {stored}, but the journals add up to {posted}.")
        })
    });
    Ok(mismatched.collect())
}
