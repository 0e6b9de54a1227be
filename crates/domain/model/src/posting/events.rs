//! The postings of each event.
//!
//! Money that really moved is posted when its sale leaves a lane: on the receipt, or as a prepayment if the
//! sale is suspended. Resuming a sale reverses the prepayment, so a tender that is then handed back needs no
//! posting of its own. Stored value is only held until the receipt, which is what escrow relies on.

use money::{Currency, Money};

use super::{Account, DatedPostings, Posting};
use crate::{
    BusinessDay, CardEvent, CardPayment, Cart, CashPlace, DrawerEvent, DrawerKey, Event, Figures,
    Line, OpeningBalance, Receipt, SaleEvent, Tender, TenderLocation,
};

/// A list of postings under construction.
#[derive(Default)]
struct Postings(Vec<Posting>);

impl Postings {
    /// Adds a posting, unless its amount is zero.
    fn add(&mut self, from: Account, to: Account, amount: i64) {
        if amount != 0 {
            self.0.push(Posting::new(from, to, amount));
        }
    }

    /// Adds the value of a tender, which is paid into `holder`, and everything else that moved with it.
    fn add_tender(&mut self, holder: &Account, tender: &Tender, minor: i64) {
        self.0
            .push(Posting::new(holder.clone(), tender.account(), minor));
        if let Some((key, face)) = tender.drawer_item() {
            let from = Account::FaceValue(key.clone());
            // The issuer of a voucher owes its face value, even if the sale has used less.
            if let DrawerKey::Paper(_) = key {
                let unused = face.minor().saturating_sub(tender.amount().minor());
                self.add(Account::PaidIn, tender.account(), unused);
            }
            self.add(from, Account::DrawerItems(key), face.minor());
        }

        if let Some((customer, points)) = tender.points() {
            let account = Account::Points(customer.clone());
            self.add(Account::PointsIssued, account, points);
        }

        let tip = match tender.card().and_then(CardPayment::tip) {
            Some(_) if failpoints::is("tip-not-posted") => None,
            Some(tip) if tender.amount().is_negative() => Some(-tip),
            tip => tip,
        };
        for (from, extra) in [
            (Account::Tips, tip),
            (Account::Surcharges, tender.surcharge()),
        ] {
            if let Some(extra) = extra {
                self.add(from, tender.account(), extra.minor());
            }
        }
    }

    /// Adds a card tender's cash back, which the drawer provides.
    fn add_cash_back(&mut self, tender: &Tender) {
        if let Some(cash) = tender.cash_back() {
            self.add(Account::Cash, tender.account(), cash.minor());
        }
    }

    /// Adds everything that the customer pays for.
    fn add_charges(&mut self, receipt: &Receipt) {
        let totals = &receipt.totals;
        let mut deposits = totals.deposits.minor();
        let mut discount = totals.discount.minor();
        let mut taxable = 0_i64;
        for item in receipt.item_lines() {
            self.0.extend(item.postings());
            deposits = deposits.saturating_sub(item.deposit_tax_minor());
            discount = discount.saturating_sub(item.total.discount.minor());
            taxable = taxable.saturating_add(item.taxable_minor());
        }

        let loads = receipt.lines.iter().filter_map(Line::balance_posting);
        self.0.extend(loads);
        self.add(Account::TaxableOffset, Account::TaxableSales, taxable);
        self.add(Account::BottleDeposits, Account::Checkout, deposits);
        self.add_taxes(receipt);

        // The receipt's totals are what the customer paid for. Any part that its lines do not explain is
        // posted without a department.
        let charged = [totals.gross, totals.deposits, totals.tax_added].map(Money::minor);
        let posted = [totals.discount.minor(), Figures::of(&self.0).total];
        let charged = charged.into_iter().fold(0, i64::saturating_add);
        let unexplained = posted.into_iter().fold(charged, i64::saturating_sub);

        let sales = Account::Sales(String::new());
        let promotion = String::new();
        let sponsor = None;
        let discounts = Account::Discounts { promotion, sponsor };
        self.add(sales.clone(), discounts, discount);
        let sales = failpoints::instead("net-sales-include-vat", Account::WriteOffs, sales);
        self.add(sales, Account::Checkout, unexplained);
    }

    fn add_taxes(&mut self, receipt: &Receipt) {
        let included = receipt.totals.tax_included.minor();
        let mut unlisted = receipt.totals.tax_added.minor().saturating_add(included);
        for tax in &receipt.totals.taxes {
            let mut rest = tax.amount.minor();
            unlisted = unlisted.saturating_sub(rest);
            // An exempt customer's negative tax only lowers the price. No authority owes it to the store.
            if tax.exempt {
                continue;
            }

            for part in &tax.parts {
                rest = rest.saturating_sub(part.amount.minor());
                let authority = Account::Tax(part.name.clone());
                self.add(authority, Account::Checkout, part.amount.minor());
            }
            self.add(Account::Tax(tax.name.clone()), Account::Checkout, rest);
        }
        self.add(Account::Tax(String::new()), Account::Checkout, unlisted);
    }

    fn add_receipt_tenders(&mut self, receipt: &Receipt) {
        // Change is given in cash, so it reduces the last cash tender.
        let last_cash = receipt.tenders.iter().rposition(Tender::is_cash);
        let change = failpoints::instead("change-stays-in-drawer", 0, receipt.change.minor());
        for (index, tender) in receipt.tenders.iter().enumerate() {
            let change = if Some(index) == last_cash { change } else { 0 };
            let minor = tender.amount().minor().saturating_sub(change);
            // The duplicate listed payments that another lane collected, and no drawer opens for its void.
            if receipt.voids_duplicate() && tender.stays_at_lane() {
                self.add(Account::Checkout, Account::TakenOver, minor);
            } else {
                self.add_tender(&Account::Checkout, tender, minor);
                self.add_cash_back(tender);
            }
        }
        if last_cash.is_none() {
            self.add(Account::Checkout, Account::Cash, change.saturating_neg());
        }
    }

    /// Returns the postings of the tenders in `cart` that `selects` accepts.
    fn of_payments(cart: &Cart, holder: &Account, selects: fn(&Tender) -> bool) -> Postings {
        let mut all = Postings::default();
        for tender in cart.tenders.iter().filter(|tender| selects(tender)) {
            // Cash back is handed over with the receipt. Until then, the store owes it to the customer.
            let cash_back = tender.cash_back().map_or(0, Money::minor);
            let minor = tender.amount().minor().saturating_add(cash_back);
            all.add_tender(holder, tender, minor);
        }
        all
    }

    fn reversed(mut self) -> Postings {
        for posting in &mut self.0 {
            posting.amount = posting.amount.saturating_neg();
        }
        self
    }
}

impl Tender {
    /// Returns the postings that this tender will have on a receipt, before change.
    pub fn postings(&self) -> Vec<Posting> {
        let mut all = Postings::default();
        all.add_tender(&Account::Checkout, self, self.amount().minor());
        all.add_cash_back(self);
        all.0
    }

    /// Whether money moves as soon as this tender is accepted. Otherwise it only holds a balance.
    fn moves_at_once(&self) -> bool {
        self.kind().properties().location != TenderLocation::Ledger
    }

    /// Whether the lane that accepted this tender posts it even if another lane takes over the sale. A card
    /// payment goes with the sale, because the old lane reverses every charge that the new one does not keep.
    fn stays_at_lane(&self) -> bool {
        self.moves_at_once() && self.card().is_none()
    }
}

impl Line {
    /// Returns the posting of a line that loads a gift card or pays off an account, or that voids either.
    pub fn balance_posting(&self) -> Option<Posting> {
        let gift_card = self.detail.gift_card.clone().map(Account::GiftCard);
        let account = gift_card.or_else(|| self.detail.account.clone().map(Account::Receivable))?;
        Some(Posting::new(
            account,
            Account::Checkout,
            self.loaded_minor(),
        ))
    }
}

impl Receipt {
    /// Returns the receipt's postings. Everything that the customer pays for is posted to
    /// [`Account::Checkout`] and every tender from it, so they leave that account unchanged.
    pub fn postings(&self) -> Vec<Posting> {
        let mut all = Postings(Vec::with_capacity(self.lines.len() + 8));
        all.add_charges(self);
        all.add_receipt_tenders(self);
        let earned = self
            .customer
            .iter()
            .map(|id| (id, self.totals.points_total()));
        let lost = self.detail.points_lost.iter();
        let lost = lost.map(|(id, points)| (id, points.saturating_neg()));
        for (customer, points) in earned.chain(lost) {
            let account = Account::Points(customer.clone());
            all.add(account, Account::PointsIssued, points);
        }
        all.0
    }
}

impl Cart {
    /// Returns the amount that the tenders so far debit to an account.
    pub fn tendered_to(&self, account: &Account) -> i64 {
        let postings = self.tenders.iter().flat_map(Tender::postings);
        let own = postings.filter(|posting| posting.to == *account);
        own.fold(0, |sum, posting| sum.saturating_add(posting.amount))
    }

    /// Returns the postings of the payments made so far, if the sale is suspended with this ticket.
    pub fn prepayment_postings(&self, ticket: &str) -> Vec<Posting> {
        let selects = |tender: &Tender| {
            tender.moves_at_once()
                && !(tender.is_cash() && failpoints::is("suspended-cash-forgotten"))
                && !(tender.card().is_some() && failpoints::is("deposit-not-posted"))
        };
        Postings::of_payments(self, &Account::Prepaid(ticket.to_owned()), selects).0
    }
}

impl Event {
    /// Returns the business day that this event's postings count toward, or `None` if such an event never has
    /// postings.
    pub fn posting_day(&self) -> Option<BusinessDay> {
        match self {
            Event::Sale(SaleEvent::Completed { receipt, .. }) => Some(receipt.day),
            Event::Sale(
                SaleEvent::Suspended { open, .. }
                | SaleEvent::Surrendered { open, .. }
                | SaleEvent::Resumed { open, .. },
            ) => Some(open.day),
            Event::Drawer(
                DrawerEvent::DrawerOpened { day, .. }
                | DrawerEvent::CashMoved { day, .. }
                | DrawerEvent::BalancesOpened { day, .. }
                | DrawerEvent::BalancesWrittenOff { day, .. }
                | DrawerEvent::TenderDropped { day, .. }
                | DrawerEvent::TenderCorrected { day, .. }
                | DrawerEvent::DrawerCounted { day, .. },
            ) => Some(*day),
            Event::Drawer(DrawerEvent::SafeAdjusted { adjustment, .. }) => Some(adjustment.day),
            Event::Card(
                CardEvent::CardWrittenOff { day, .. } | CardEvent::GiftCardReclaimed { day, .. },
            ) => Some(*day),
            _ => None,
        }
    }

    /// Returns the currency of this event's postings, if it has any in money.
    pub fn posting_currency(&self) -> Option<Currency> {
        match self.receipt() {
            Some(receipt) => Some(receipt.change.currency()),
            None => self.postings()?.currency,
        }
    }

    /// Returns this event's postings, or `None` if it moves no value. The result depends on the event alone.
    pub fn postings(&self) -> Option<DatedPostings> {
        let day = self.posting_day()?;
        let (currency, Postings(postings)) = match self {
            Event::Sale(event) => sale_postings(event)?,
            Event::Drawer(event) => drawer_postings(event)?,
            Event::Card(CardEvent::CardWrittenOff { write_off, .. }) => {
                let mut all = Postings::default();
                let clearing = Account::CardClearing(write_off.terminal.clone());
                all.add(clearing, Account::WriteOffs, write_off.amount.minor());
                (Some(write_off.amount.currency()), all)
            }
            Event::Card(CardEvent::GiftCardReclaimed { number, amount, .. }) => {
                let card = Account::GiftCard(number.clone());
                let posting =
                    Posting::new(card, Account::WriteOffs, amount.minor().saturating_neg());
                (Some(amount.currency()), Postings(vec![posting]))
            }
            _ => return None,
        };
        Some(DatedPostings {
            day,
            currency,
            postings,
        })
    }
}

fn sale_postings(event: &SaleEvent) -> Option<(Option<Currency>, Postings)> {
    let at_lane = |cart| Postings::of_payments(cart, &Account::TakenOver, Tender::stays_at_lane);
    let (cart, all) = match event {
        SaleEvent::Completed { receipt, .. } => {
            let currency = receipt.totals.total.currency();
            return Some((Some(currency), Postings(receipt.postings())));
        }
        SaleEvent::Suspended { ticket, open, .. } => {
            (open, Postings(open.prepayment_postings(ticket)))
        }
        SaleEvent::Resumed {
            ticket,
            open,
            from: None,
            ..
        } => (open, Postings(open.prepayment_postings(ticket)).reversed()),
        SaleEvent::Surrendered { open, .. } => (open, at_lane(open)),
        SaleEvent::Resumed { open, .. } => (open, at_lane(open).reversed()),
        SaleEvent::CartOpened { .. } | SaleEvent::CartVoided { .. } => return None,
    };
    let currency = cart.tenders.first()?.amount().currency();
    (!all.0.is_empty()).then_some((Some(currency), all))
}

/// A drawer's day starts with its first posting, so a float of zero is posted, too.
fn drawer_postings(event: &DrawerEvent) -> Option<(Option<Currency>, Postings)> {
    let one = |from, to, amount: &Money| {
        let posting = Posting::new(from, to, amount.minor());
        Some((Some(amount.currency()), Postings(vec![posting])))
    };
    match event {
        DrawerEvent::DrawerOpened {
            float, expected, ..
        } => {
            let stayed = expected.unwrap_or(Money::zero(float.currency()));
            let added = float.minor().saturating_sub(stayed.minor());
            let source = if added < 0 || failpoints::is("float-from-safe-is-over") {
                Account::OverShort
            } else {
                Account::Safe
            };

            let (currency, mut all) = one(Account::ChangeFund, Account::Cash, &stayed)?;
            all.add(source, Account::Cash, added);
            Some((currency, all))
        }
        DrawerEvent::CashMoved {
            from, to, amount, ..
        } => {
            let (from, to) = match (*from, *to) {
                (from, CashPlace::Expense) if failpoints::is("pay-out-counted-as-pay-in") => {
                    (CashPlace::Income, from)
                }
                (from, CashPlace::Tips) if failpoints::is("paid-tips-stay-payable") => {
                    (from, CashPlace::Expense)
                }
                ends => ends,
            };
            Some((
                Some(amount.currency()),
                Postings(vec![from.posting_to(to, amount.minor())]),
            ))
        }
        DrawerEvent::SafeAdjusted {
            adjustment,
            currency,
            ..
        } => Some((Some(*currency), Postings(adjustment.postings()))),
        DrawerEvent::BalancesOpened {
            balances, currency, ..
        } if !balances.is_empty() => {
            let postings = balances.iter().map(OpeningBalance::posting);
            Some((Some(*currency), Postings(postings.collect())))
        }
        DrawerEvent::BalancesWrittenOff {
            balances, currency, ..
        } => {
            // The sums belong to no customer number, and only their classes reach the books.
            let debt = Account::Receivable("".into());
            let points = Account::Points("".into());

            let mut all = Postings::default();
            all.add(debt, Account::WriteOffs, balances.owed_minor);
            all.add(Account::PointsIssued, points, balances.points);
            Some((Some(*currency), all))
        }
        DrawerEvent::TenderCorrected {
            correction,
            was_counted,
            ..
        } => {
            let mut all = Postings::default();
            let removed = correction
                .from
                .iter()
                .map(|tender| tender.clone().negated());
            for tender in removed.chain([correction.to.clone()]) {
                all.add_tender(&Account::Checkout, &tender, tender.amount().minor());
            }
            if *was_counted {
                all.add(
                    Account::OverShort,
                    Account::Cash,
                    correction.cash_minor().saturating_neg(),
                );
            }
            Some((Some(correction.to.amount().currency()), all))
        }
        DrawerEvent::TenderDropped { kind, amount, .. } => Some((
            None,
            Postings(vec![crate::drawer::remove_items(kind, *amount)]),
        )),
        DrawerEvent::DrawerCounted {
            counted, replaces, ..
        } => {
            let replaces = failpoints::instead("recount-counted-twice", &None, replaces);
            let replaced = replaces.iter().flat_map(|count| count.postings());
            let mut all = Postings(replaced.collect()).reversed();
            all.0.extend(event.closing_count()?.postings());
            Some((Some(counted.currency()), all))
        }
        _ => None,
    }
}
