//! Suspended sales, which any lane can resume.
//!
//! The suspend event contains the whole cart, so any lane that has the event can continue the sale. Resuming
//! requires a reservation, so only one lane can do it.
//!
//! A sale can also be saved as a quote or an order. A quote's prices are valid until a given day, and an
//! expired quote is repriced when it is resumed. An order reserves available stock until the customer picks
//! it up. Both are suspended and resumed like any other sale, and they keep any payments made so far.

use catalog::Permission;
use model::{
    BusinessDay, Cart, DocumentKind, Event, Refusal, SaleEvent, SavedDocument, TICKET_PREFIX,
    split_ticket_barcode,
};

use crate::cart::open::check_not_paying;
use crate::input::invalid_sale;
use crate::payment::offline;
use crate::pricing::reprice;
use crate::returns::lookup::{check_secret, secret};
use crate::{Context, Decider, Decision, Result};

impl Decider<'_> {
    fn suspendable_cart(&self) -> Result<&Cart> {
        let cart = self.register.require_sale()?;
        self.require(Permission::Suspend)?;
        offline::check_no_offline_cards(cart)?;
        self.check_unverified_suspend(cart)?;
        Ok(cart)
    }

    pub fn suspend(&self) -> Decision {
        let cart = self.suspendable_cart()?;
        Ok(self.suspend_events(cart.clone()))
    }

    fn suspend_events(&self, mut cart: Cart) -> Vec<Event> {
        debug_assert!(
            self.register.cards.in_flight.is_none(),
            "a sale is frozen while a card request is in flight"
        );

        let ticket = format!(
            "{TICKET_PREFIX}{}-{}",
            self.lane_number,
            self.register.tickets + 1
        );
        cart.ticket_secret = Some(secret(&format!("slip {ticket}"), self.ctx));
        cart.deposit_drawers
            .resize(cart.tenders.len(), Some(self.drawer_period()));

        vec![Event::Sale(SaleEvent::Suspended {
            ticket,
            open: Box::new(cart),
            by: self.operator.id(),
            at: self.now,
        })]
    }

    /// Saves the open sale as a quote or an order.
    pub fn save_document(&self, kind: DocumentKind, until: Option<&str>) -> Decision {
        let cart = self.suspendable_cart()?;
        if cart.live_lines().next().is_none() {
            return Err(Refusal::NothingToPay);
        }
        match kind {
            DocumentKind::Quote => check_not_paying(cart)?,
            DocumentKind::Order if cart.customer.is_none() => return Err(Refusal::CustomerNeeded),
            _ => {}
        }

        let until = until.map(|day| match day.parse::<BusinessDay>() {
            Ok(day) if day >= cart.day => Ok(day),
            _ => Err(Refusal::BadDay {
                day: day.to_owned(),
            }),
        });
        let until = until.transpose()?;

        let totals = self.price(cart);
        let mut saved = cart.clone();
        saved.document = Some(Box::new(SavedDocument {
            kind,
            until,
            due: totals.total,
            totals: Box::new(totals),
        }));
        Ok(self.suspend_events(saved))
    }

    /// Resumes a sale from a scanned ticket. The barcode must include the ticket's secret as well as its number.
    pub fn resume_scanned(&self, code: &str) -> Decision {
        let events = self.resume(code)?;
        let (_, secret) = split_ticket_barcode(code.trim());
        if secret.is_none() {
            return Err(Refusal::InvalidBarcode);
        }
        Ok(events)
    }

    pub fn resume(&self, ticket: &str) -> Decision {
        self.register.require_no_sale()?;
        self.require(Permission::Resume)?;

        let (ticket, secret) = split_ticket_barcode(ticket.trim());
        let open = self.queries.suspended_sale(ticket);
        let mut open = open.ok_or_else(|| Refusal::UnknownTicket {
            slip: ticket.chars().take(40).collect(),
        })?;
        if let Some(secret) = secret {
            check_secret(secret, open.ticket_secret.as_deref())?;
        }
        open.validate(self.currency()).map_err(invalid_sale)?;

        let document = open.document.take();
        update_taxes(&mut open, self.ctx);

        let today = self.today();
        let is_expired = |document: &SavedDocument| {
            let is_quote = document.kind == DocumentKind::Quote;
            is_quote && document.until.is_some_and(|until| until < today)
        };
        let repriced = document.filter(|document| is_expired(document));
        let repriced =
            repriced.and_then(|document| reprice::reprice_event(&open, document.due, self.ctx));

        // Book the sale on the day it is completed, because its original day may be closed.
        open.day = today;
        let mut events = vec![Event::Sale(SaleEvent::Resumed {
            ticket: ticket.to_owned(),
            open: Box::new(open),
            from: None,
            by: self.operator.id(),
            at: self.now,
        })];
        events.extend(repriced);
        Ok(events)
    }
}

/// Applies the current tax rates, because tax is due at the time of the sale. A sale whose payment has begun
/// keeps its total.
fn update_taxes(cart: &mut Cart, ctx: &Context<'_>) {
    if check_not_paying(cart).is_err() {
        return;
    }

    let lines = cart.lines.iter_mut();
    for line in lines.filter(|line| line.detail.returned.is_none()) {
        let line = &mut **line;
        let of_parts = line.detail.kit_taxes.iter_mut().map(|part| &mut part.tax);
        for old in of_parts.chain([&mut line.tax]) {
            if let Some(new) = ctx.reference.tax(&old.id)
                && new.included == old.included
            {
                *old = new.into();
            }
        }
    }
}
