//! The postings of each event.
//!
//! Money that really moved is posted when its sale leaves a lane: on the receipt, or as a prepayment if the
//! sale is suspended. Resuming a sale reverses the prepayment, so a tender that is then handed back needs no
//! posting of its own. Stored value is only held until the receipt, which is what escrow relies on.

use money::{Currency, Money};

use super::{Account, DatedPostings, Posting};
use crate::{
    BusinessDay, CardEvent, CardResponse, Cart, CashMovement, DrawerEvent, Event, Line, LineTotal,
    Receipt, SaleEvent, Tender,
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
        let mut add_items = |key: &str, face: &Money| {
            let from = Account::FaceValue;
            let to = Account::DrawerItems;
            self.add(from(key.to_owned()), to(key.to_owned()), face.minor());
        };
        match tender {
            Tender::ForeignCash { given, .. } => add_items(given.currency().code(), given),
            Tender::Check { amount, .. } => add_items(tender.kind(), amount),
            Tender::Voucher { face, .. } => add_items(tender.kind(), face),
            Tender::Points {
                customer, points, ..
            } => {
                let account = Account::Points(customer.clone());
                self.add(Account::PointsIssued, account, *points);
            }
            Tender::Card { amount, card } => {
                let tip = match card.tip() {
                    Some(_) if failpoints::is("tip-not-posted") => None,
                    Some(tip) if amount.is_negative() => Some(-tip),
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
            _ => {}
        }
    }

    /// Adds a card tender's cash back, which `payer` provides.
    fn add_cash_back(&mut self, payer: &Account, tender: &Tender) {
        if let Some(cash) = tender.cash_back() {
            self.add(payer.clone(), tender.account(), cash.minor());
        }
    }

    fn add_lines(&mut self, receipt: &Receipt) {
        let totals = &receipt.totals;
        for (index, line) in receipt.lines.iter().enumerate() {
            let is_own = |total: &&LineTotal| total.line == line.number;
            let total = totals.lines.get(index).filter(is_own);
            if let Some(load) = line.balance_posting() {
                self.0.push(load);
            } else if let Some(total) = total.or_else(|| totals.lines.iter().find(is_own)) {
                self.add_line(line, total, receipt.detail.voids.is_some());
            }
        }
        // The receipt's totals are what the customer paid for. Any part that its lines do not explain is
        // posted without a department.
        let mut gross = totals.gross.minor();
        let mut discount = totals.discount.minor();
        for Posting { to, amount, .. } in &self.0 {
            gross = gross.saturating_sub(*amount);
            if let Account::Discounts { .. } = to {
                discount = discount.saturating_sub(*amount);
            }
        }
        let sales = Account::Sales(String::new());
        let net = gross.saturating_sub(discount);
        let promotion = String::new();
        let sponsor = None;
        let discounts = Account::Discounts { promotion, sponsor };
        self.add(sales.clone(), discounts, discount);
        self.add(sales, Account::Checkout, net);
    }

    fn add_line(&mut self, line: &Line, total: &LineTotal, is_void: bool) {
        let department = line.department.0.clone();
        let income = match line.detail.returned {
            None => Account::Sales(department),
            Some(_) if is_void => Account::Voids(department),
            Some(_) => Account::Returns(department),
        };
        let mut net = total.extended.minor();
        for part in &total.promotions {
            let discounts = Account::Discounts {
                promotion: part.promotion.clone(),
                sponsor: part.funded_by.clone(),
            };
            net = net.saturating_sub(part.amount.minor());
            self.add(income.clone(), discounts, part.amount.minor());
        }
        // Reports count lines by these postings, so a free item has one, too.
        self.0.push(Posting::new(income, Account::Checkout, net));
    }

    fn add_taxes(&mut self, receipt: &Receipt) {
        let included = receipt.totals.tax_included.minor();
        let mut unlisted = receipt.totals.tax_added.minor().saturating_add(included);
        for tax in &receipt.totals.taxes {
            let mut rest = tax.amount.minor();
            unlisted = unlisted.saturating_sub(rest);
            for part in &tax.parts {
                rest = rest.saturating_sub(part.amount.minor());
                let authority = Account::Tax(part.name.clone());
                self.add(authority, Account::Checkout, part.amount.minor());
            }
            self.add(Account::Tax(tax.name.clone()), Account::Checkout, rest);
        }
        self.add(Account::Tax(String::new()), Account::Checkout, unlisted);
        let included = included.saturating_neg();
        self.add(Account::TaxIncluded, Account::Checkout, included);
    }

    fn add_receipt_tenders(&mut self, receipt: &Receipt) {
        // Change is given in cash, so it reduces the last cash tender.
        let is_cash = |tender: &Tender| matches!(tender, Tender::Cash { .. });
        let last_cash = receipt.tenders.iter().rposition(is_cash);
        let change = failpoints::instead("change-stays-in-drawer", 0, receipt.change.minor());
        for (index, tender) in receipt.tenders.iter().enumerate() {
            let change = if Some(index) == last_cash { change } else { 0 };
            let minor = tender.amount().minor().saturating_sub(change);
            // The duplicate listed payments that another lane collected, and no drawer opens for its void.
            if receipt.voids_duplicate() && tender.stays_at_lane() {
                self.add(Account::Checkout, Account::TakenOver, minor);
            } else {
                self.add_tender(&Account::Checkout, tender, minor);
                self.add_cash_back(&Account::Cash, tender);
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
    /// Returns the account that this tender is paid into.
    pub fn account(&self) -> Account {
        match self {
            Tender::Cash { .. } => Account::Cash,
            Tender::Rounding { .. } => Account::Rounding,
            Tender::ForeignCash { .. } => Account::ForeignCash,
            Tender::Voucher { .. } => Account::Vouchers,
            Tender::Check { .. } => Account::Checks,
            Tender::StoreCredit { number, .. } => Account::StoreCredit(number.clone()),
            Tender::Account { customer, .. } => Account::Receivable(customer.clone()),
            Tender::GiftCard { number, .. } => Account::GiftCard(number.clone()),
            Tender::Points { .. } => Account::PointsRedeemed,
            Tender::Ebt { .. } => Account::Ebt,
            Tender::Card { card, .. } => Account::CardClearing(card.terminal.clone()),
            Tender::StandaloneCard { .. } => Account::StandaloneCard,
            Tender::Custom { kind, .. } => Account::CustomTender(kind.clone()),
        }
    }

    /// Returns the postings that this tender will have on a receipt, before change.
    pub fn postings(&self) -> Vec<Posting> {
        let mut all = Postings::default();
        all.add_tender(&Account::Checkout, self, self.amount().minor());
        all.add_cash_back(&Account::Cash, self);
        all.0
    }

    /// Whether money moves as soon as this tender is accepted. Otherwise it only holds a balance.
    fn moves_at_once(&self) -> bool {
        let account = self.account();
        account.limit().is_none() && account != Account::PointsRedeemed
    }

    /// Whether the lane that accepted this tender posts it even if another lane takes over the sale. A card
    /// payment goes with the sale, because the old lane reverses every charge that the new one does not keep.
    fn stays_at_lane(&self) -> bool {
        self.moves_at_once() && !matches!(self, Tender::Card { .. })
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
        let totals = &self.totals;
        all.add_lines(self);
        let deposits = totals.deposits.minor();
        all.add(Account::BottleDeposits, Account::Checkout, deposits);
        all.add_taxes(self);
        all.add_receipt_tenders(self);
        let earned = self.customer.iter().map(|id| (id, totals.points_total()));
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
    /// Returns the postings of the payments made so far, if the sale is suspended with this ticket.
    pub fn prepayment_postings(&self, ticket: &str) -> Vec<Posting> {
        let selects = |tender: &Tender| match tender {
            Tender::Cash { .. } => !failpoints::is("suspended-cash-forgotten"),
            Tender::Card { .. } => !failpoints::is("deposit-not-posted"),
            _ => tender.moves_at_once(),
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
                | DrawerEvent::TenderDropped { day, .. }
                | DrawerEvent::DrawerCounted { day, .. },
            ) => Some(*day),
            Event::Card(CardEvent::CardCharged { write_off_on, .. }) => *write_off_on,
            _ => None,
        }
    }

    /// Returns the currency of this event's postings, if it has any in money.
    pub fn posting_currency(&self) -> Option<Currency> {
        match self {
            Event::Sale(SaleEvent::Completed { receipt, .. }) => Some(receipt.change.currency()),
            _ => self.postings()?.currency,
        }
    }

    /// Returns this event's postings, or `None` if it moves no value. The result depends on the event alone.
    pub fn postings(&self) -> Option<DatedPostings> {
        let day = self.posting_day()?;
        let (currency, Postings(postings)) = match self {
            Event::Sale(event) => sale_postings(event)?,
            Event::Drawer(event) => drawer_postings(event)?,
            Event::Card(CardEvent::CardCharged {
                payment, response, ..
            }) => {
                let posted = payment.card.approval.amount;
                let charged = match response {
                    CardResponse::Approved { approval } => approval.amount.minor(),
                    CardResponse::Declined { .. } => 0,
                    CardResponse::Unknown { .. } => return None,
                };
                let mut all = Postings::default();
                let clearing = Account::CardClearing(payment.card.terminal.clone());
                let lost = posted.minor().saturating_sub(charged);
                all.add(clearing, Account::WriteOffs, lost);
                if lost == 0 {
                    return None;
                }
                (Some(posted.currency()), all)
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

/// Reports count drawer events by their postings, so a float or a difference of zero is posted, too.
fn drawer_postings(event: &DrawerEvent) -> Option<(Option<Currency>, Postings)> {
    let one = |from, to, amount: &Money| {
        let posting = Posting::new(from, to, amount.minor());
        Some((Some(amount.currency()), Postings(vec![posting])))
    };
    let remove_items = |all: &mut Postings, key: &String, face: Money| {
        let from = Account::DrawerItems;
        let to = Account::FaceValue;
        all.add(from(key.clone()), to(key.clone()), face.minor());
    };
    match event {
        DrawerEvent::DrawerOpened { float, .. } => one(Account::ChangeFund, Account::Cash, float),
        DrawerEvent::CashMoved {
            movement, amount, ..
        } => match movement {
            CashMovement::Drop => one(Account::Cash, Account::Safe, amount),
            CashMovement::PayOut if !failpoints::is("pay-out-counted-as-pay-in") => {
                one(Account::Cash, Account::PaidOut, amount)
            }
            CashMovement::PayIn | CashMovement::PayOut => {
                one(Account::PaidIn, Account::Cash, amount)
            }
        },
        DrawerEvent::BalancesOpened {
            balances, currency, ..
        } if !balances.is_empty() => {
            let postings = balances.iter().map(crate::OpeningBalance::posting);
            Some((Some(*currency), Postings(postings.collect())))
        }
        DrawerEvent::TenderDropped { kind, amount, .. } => {
            let mut all = Postings::default();
            remove_items(&mut all, kind, *amount);
            Some((None, all))
        }
        DrawerEvent::DrawerCounted {
            counted,
            expected,
            others,
            ..
        } => {
            let over = counted.minor().saturating_sub(expected.minor());
            let mut all = Postings(vec![Posting::new(Account::OverShort, Account::Cash, over)]);
            all.add(Account::Cash, Account::Undeposited, counted.minor());
            for (key, count) in others {
                remove_items(&mut all, key, count.expected);
            }
            Some((Some(counted.currency()), all))
        }
        _ => None,
    }
}
