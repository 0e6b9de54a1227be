//! Issues invoices and credit notes, and prints or emails them. See [`model::Invoice`].

use std::collections::BTreeMap;

use api::{EnteredBuyer, InvoiceFormat, LaneProblem, ReceiptInvoices, request};
use catalog::{Customer, CustomerField, CustomerId, Settings};
use devices::InvoiceDocument;
use i18n::{Text, invoice};
use itertools::Itertools;
use ledger::AuditAction;
use model::{
    CustomerCommand, CustomerEvent, Event, Invoice, InvoiceParty, KeptBuyer, Line, Receipt,
    ReceiptCode, Refusal,
};
use peripherals::{Email, EmailAttachment};
use sale::OfficeClerk;

use super::Receipts;
use crate::access::Caller;
use crate::customers::lookups::find_customers;
use crate::register::handle::event_fact;
use crate::shared::Answer;

/// A receipt, and the documents that bear on it.
struct Subject {
    receipt: Receipt,
    settings: Settings,
    documents: Vec<Invoice>,
    /// The valid invoices for the goods that the receipt takes back.
    credited: Vec<Invoice>,
    /// A canceled invoice for such goods that has not been issued again. Its cancellation has credited them already.
    canceled: Option<String>,
}

impl Subject {
    /// Returns the documents whose buyer is probably this receipt's too, most likely first.
    fn related(&self) -> impl Iterator<Item = &Invoice> {
        self.credited.iter().chain(self.documents.iter().rev())
    }
}

/// Where a new invoice's buyer is kept.
struct Billing {
    customer: CustomerId,
    /// The buyer's key, if that customer's record already has them.
    key: Option<String>,
    buyer: InvoiceParty,
    /// The events that create or update the customer.
    events: Vec<Event>,
}

impl request::invoices::Handler for Receipts {
    type Caller = Caller;
    type Error = LaneProblem;

    async fn list(&self, caller: &Caller, receipt: String) -> Answer<Box<ReceiptInvoices>> {
        let subject = self.subject(&receipt).await?;
        let related = subject.related().next();
        let id = related
            .map(|it| &it.customer)
            .or(subject.receipt.customer.as_ref());
        if let Some(id) = id {
            self.store
                .audit(
                    caller.name(),
                    AuditAction::ViewedCustomers(vec![id.clone()]),
                )
                .await?;
        }

        let customer = id.map(|id| self.customer(id)).transpose()?.flatten();
        let invoiced = related.map(|it| self.buyer_of(it)).transpose()?.flatten();
        let mut buyer = invoiced
            .map(EnteredBuyer::from)
            .or(customer.as_ref().map(on_file))
            .unwrap_or_default();
        if buyer.country.is_empty() {
            buyer
                .country
                .extend(subject.settings.country.map(String::from));
        }

        Ok(Box::new(ReceiptInvoices {
            is_refund: subject.receipt.invoiced_total().is_negative(),
            email: customer.and_then(|it| it.detail.email).unwrap_or_default(),
            documents: subject.documents,
            buyer,
        }))
    }

    async fn issue(&self, caller: &Caller, receipt: String, buyer: EnteredBuyer) -> Answer<()> {
        let _turn = self.invoice_turn.lock().await;
        let subject = self.subject(&receipt).await?;
        let Subject {
            receipt,
            settings,
            documents,
            ..
        } = &subject;

        if receipt.detail.voided_by.is_some() || receipt.detail.training {
            return Err(self.invalid(invoice::NOT_A_SALE));
        }
        if receipt
            .lines
            .iter()
            .all(|line| line.detail.account.is_some())
        {
            return Err(self.invalid(invoice::ONLY_PAYMENT));
        }
        if let Some(standing) = documents.iter().find(|it| it.stands_among(documents)) {
            let exists = invoice::Exists {
                number: &standing.number,
            };
            return Err(LaneProblem::conflict(exists.localize(settings.locale())));
        }

        if let Some(number) = &subject.canceled {
            let canceled = invoice::OriginalCanceled { number };
            return Err(LaneProblem::conflict(canceled.localize(settings.locale())));
        }

        let seller = seller(receipt, settings).map_err(|text| self.invalid(text))?;
        let Billing {
            customer,
            key,
            buyer,
            mut events,
        } = self.bill(caller, &subject, buyer, &seller).await?;

        let (buyer_key, kept) = match key {
            Some(key) => (key, None),
            None => {
                let kept = KeptBuyer {
                    party: buyer,
                    salt: self.store.core.random.next_id(),
                };
                (ledger::buyer_key(&kept), Some(kept))
            }
        };

        let (number, sequence, at) = self.next_number()?;
        let invoice = Invoice {
            buyer_key,
            number,
            sequence,
            receipt: receipt.id.clone(),
            total: receipt.invoiced_total(),
            customer,
            seller,
            language: settings.language,
            cancels: None,
            credits: subject
                .credited
                .iter()
                .map(|it| it.number.clone())
                .collect(),
            by: caller.name().into(),
            at,
        };
        events.push(issued(invoice, kept));
        self.journal(caller, events).await
    }

    async fn cancel(&self, caller: &Caller, receipt: String, number: String) -> Answer<()> {
        let _turn = self.invoice_turn.lock().await;
        let documents = self.subject(&receipt).await?.documents;
        let canceled = documents
            .iter()
            .find(|it| it.number == number && it.stands_among(&documents));
        let canceled = canceled.ok_or_else(|| self.invalid(invoice::NOT_STANDING))?;

        // The buyer would otherwise be credited twice.
        for others in self.store.query(|queries| queries.store.all_invoices())? {
            if let Some(credit) = others
                .iter()
                .find(|it| it.credits.contains(&number) && it.stands_among(&others))
            {
                let credited = invoice::Credited {
                    number: &credit.number,
                };
                return Err(LaneProblem::conflict(
                    credited.localize(self.store.locale()),
                ));
            }
        }

        let (own, sequence, at) = self.next_number()?;
        let invoice = Invoice {
            number: own,
            sequence,
            cancels: Some(number),
            credits: Vec::new(),
            by: caller.name().into(),
            at,
            ..canceled.clone()
        };
        self.journal(caller, vec![issued(invoice, None)]).await
    }

    async fn send(
        &self,
        caller: &Caller,
        receipt: String,
        number: String,
        email: Option<String>,
    ) -> Answer<()> {
        let (document, settings) = self.document(caller, &receipt, &number).await?;
        let title = document.title();

        let Some(to) = email else {
            let queued = self
                .peripherals
                .print
                .print(title, document.to_printout())
                .await;
            return queued
                .map(drop)
                .map_err(|error| self.store.problem_from_print_error(&error));
        };
        if catalog::contains_card_data(&to) {
            return self.store.refuse(Refusal::CardData);
        }
        let queue = self.mail_queue(&settings, to.trim())?;

        let attachments = [InvoiceFormat::Pdf, InvoiceFormat::Xml]
            .into_iter()
            .filter_map(|format| {
                Some(EmailAttachment {
                    name: format.file_name(&number),
                    media_type: format.media_type().to_owned(),
                    bytes: render(&document, format)?,
                })
            });
        let store = &document.invoice.seller.name;
        let made_at_ms = self.store.core.clock.wall_ms();
        let email = Email {
            id: self.email_id(made_at_ms),
            sender_name: store.clone(),
            to: to.trim().to_owned(),
            text: invoice::Email {
                title: &title,
                store,
            }
            .localize(document.invoice.locale()),
            subject: title,
            html: String::new(),
            attachments: attachments.collect(),
            made_at_ms,
            customer: None,
        };
        queue
            .add(email)
            .map_err(|error| LaneProblem::unavailable(error.localize(settings.locale())))
    }

    async fn file(
        &self,
        caller: &Caller,
        receipt: String,
        number: String,
        format: InvoiceFormat,
    ) -> Answer<Vec<u8>> {
        let (document, _) = self.document(caller, &receipt, &number).await?;

        render(&document, format).ok_or_else(|| self.invalid(invoice::NEEDS_TAX_NUMBER))
    }
}

impl Receipts {
    fn invalid(&self, text: Text) -> LaneProblem {
        LaneProblem::invalid(self.store.localize(text))
    }

    fn customer(&self, id: &CustomerId) -> Answer<Option<Customer>> {
        Ok(self
            .store
            .query(|queries| queries.store.resolve_customer(id))?)
    }

    fn buyer_of(&self, invoice: &Invoice) -> Answer<Option<InvoiceParty>> {
        Ok(self
            .store
            .query(|queries| queries.store.invoice_buyer(invoice))?)
    }

    async fn subject(&self, receipt: &str) -> Answer<Subject> {
        let found = self.find_receipt(receipt).await;
        let (sold, settings) =
            found.map_err(|error| self.store.problem_from_print_error(&error))?;
        let receipt = sold.receipt;

        let own = self.store.core.identity.store;
        let originals = receipt.lines.iter().filter_map(Line::receipted_return);
        let originals = originals.map(|(original, ..)| ReceiptCode::to_local_id(original, own));

        let (mut credited, mut canceled) = (Vec::new(), None);
        for original in originals.unique() {
            let documents = self
                .store
                .query(|queries| queries.store.receipt_invoices(&original))?;
            match documents.iter().find(|it| it.stands_among(&documents)) {
                Some(standing) => credited.push(standing.clone()),
                None => canceled = canceled.or(documents.last().and_then(|it| it.cancels.clone())),
            }
        }

        let documents = self
            .store
            .query(|queries| queries.store.receipt_invoices(&receipt.id))?;
        Ok(Subject {
            receipt,
            settings,
            documents,
            credited,
            canceled,
        })
    }

    /// Returns a document, after journaling that its buyer is being disclosed.
    async fn document(
        &self,
        caller: &Caller,
        receipt: &str,
        number: &str,
    ) -> Answer<(InvoiceDocument, Settings)> {
        let Subject {
            receipt,
            settings,
            documents,
            ..
        } = self.subject(receipt).await?;
        let invoice = documents.into_iter().find(|it| it.number == number);
        let invoice =
            invoice.ok_or_else(|| LaneProblem::not_found(self.store.localize(invoice::UNKNOWN)))?;

        let buyer = self.buyer_of(&invoice)?;
        let buyer = buyer
            .ok_or_else(|| LaneProblem::conflict(self.store.localize(invoice::BUYER_MISSING)))?;

        let viewed = AuditAction::ViewedCustomers(vec![invoice.customer.clone()]);
        self.store.audit(caller.name(), viewed).await?;
        Ok((InvoiceDocument::new(invoice, buyer, receipt), settings))
    }

    /// Finds or creates the customer to invoice.
    async fn bill(
        &self,
        caller: &Caller,
        subject: &Subject,
        mut entered: EnteredBuyer,
        seller: &InvoiceParty,
    ) -> Answer<Billing> {
        let known = self.known_customer(subject, &entered).await?;
        if let Some(known) = known.as_ref().filter(|_| entered.address.trim().is_empty()) {
            let typed = std::mem::replace(&mut entered, on_file(known));
            if !typed.tax_number.trim().is_empty() {
                entered.tax_number = typed.tax_number;
            }
        }
        let buyer = match validate(&entered, seller) {
            Ok(buyer) if buyer.address.is_empty() => {
                return Err(self.invalid(invoice::NEEDS_ADDRESS));
            }
            Ok(buyer) => buyer,
            Err(refusal) => return self.store.refuse(refusal),
        };

        self.check_credited_buyer(subject, &buyer)?;

        // The credit note for an erased customer's invoice must not make them a customer again.
        for related in subject.related() {
            if self.buyer_of(related)?.as_ref() == Some(&buyer) {
                let customer = related.customer.clone();
                return Ok(Billing {
                    customer,
                    key: Some(related.buyer_key.clone()),
                    buyer,
                    events: Vec::new(),
                });
            }
        }

        let record = known.map(|known| {
            self.store
                .query(|queries| queries.store.customer_record(&known.id))
        });
        let record = record
            .transpose()?
            .flatten()
            .filter(|record| !record.is_full());
        let key = record
            .as_ref()
            .and_then(|record| record.key_of_buyer(&buyer).cloned());

        let (customer, events) = self.save_buyer(caller, record.map(|record| record.id), &buyer)?;
        Ok(Billing {
            customer,
            key,
            buyer,
            events,
        })
    }

    /// Checks that every invoice which the receipt corrects names this buyer.
    fn check_credited_buyer(&self, subject: &Subject, buyer: &InvoiceParty) -> Answer<()> {
        let mut invoiced = Vec::new();
        for invoice in &subject.credited {
            let named = self.buyer_of(invoice)?;
            invoiced.extend(named.map(|it| (catalog::fold_text(&it.name), &invoice.number)));
        }
        let Some((name, number)) = invoiced.first() else {
            return Ok(());
        };

        let locale = self.store.locale();
        if let Some((_, other)) = invoiced.iter().find(|(other, _)| other != name) {
            let several = invoice::SeveralBuyers { number, other };
            return Err(LaneProblem::conflict(several.localize(locale)));
        }
        if *name != catalog::fold_text(&buyer.name) {
            return Err(LaneProblem::invalid(
                invoice::OtherBuyer { number }.localize(locale),
            ));
        }
        Ok(())
    }

    /// Returns the customer with the buyer's name, if the receipt leads to them, or if they are the only one that the
    /// address fits.
    async fn known_customer(
        &self,
        subject: &Subject,
        entered: &EnteredBuyer,
    ) -> Answer<Option<Customer>> {
        let is_same = |one: &str, other: &str| {
            catalog::fold_text(one.trim()) == catalog::fold_text(other.trim())
        };

        for id in subject
            .related()
            .map(|it| &it.customer)
            .chain(&subject.receipt.customer)
        {
            if let Some(customer) = self
                .customer(id)?
                .filter(|it| is_same(&it.name, &entered.name))
            {
                return Ok(Some(customer));
            }
        }

        let lines = |address: &str| address_lines(address).join(", ");
        let fits = |customer: &Customer| {
            let address = customer.detail.billing_address.as_deref();
            is_same(&customer.name, &entered.name)
                && address.is_some_and(|address| {
                    entered.address.trim().is_empty()
                        || is_same(&lines(address), &lines(&entered.address))
                })
        };
        let found = find_customers(&self.store.core.tentative, &entered.name).await?;
        Ok(found.into_iter().filter(fits).exactly_one().ok())
    }

    /// Decides the events that put the buyer on file as `customer`, or as a new one. Returns that customer too.
    fn save_buyer(
        &self,
        caller: &Caller,
        customer: Option<CustomerId>,
        buyer: &InvoiceParty,
    ) -> Answer<(CustomerId, Vec<Event>)> {
        let fields = BTreeMap::from(buyer_fields(&buyer.clone().into()));

        let command = match customer.clone() {
            Some(customer) => CustomerCommand::EditCustomer { customer, fields },
            None => CustomerCommand::CreateCustomer {
                customer: None,
                fields,
            },
        };

        let decided = self.store.with_context(|_, context| {
            let employee = context.reference.employee(&caller.name().into());
            OfficeClerk::new(&employee.ok_or(Refusal::NotSignedIn)?, context)
                .change_customer(&command)
        })?;
        let events = match decided {
            Ok(events) => events,
            Err(Refusal::CustomerUnchanged { .. }) => Vec::new(),
            Err(refusal) => return self.store.refuse(refusal),
        };

        let created = events.iter().find_map(|event| match event {
            Event::Customer(CustomerEvent::CustomerSaved { customer, .. }) => {
                Some(customer.clone())
            }
            _ => None,
        });
        Ok((
            customer.or(created).expect("a new customer has an event"),
            events,
        ))
    }

    /// Returns the next number in this lane's series, its position, and the time.
    fn next_number(&self) -> Answer<(String, u64, model::LocalTime)> {
        let identity = &self.store.core.identity;
        let sequence = self
            .store
            .query(|queries| queries.store.last_invoice_sequence(identity.lane))?
            + 1;

        let number = format!(
            "{}-{}-{sequence:05}",
            identity.store.mark(),
            identity.number
        );
        Ok((
            number,
            sequence,
            self.store.with_context(|_, context| context.now)?,
        ))
    }

    async fn journal(&self, caller: &Caller, events: Vec<Event>) -> Answer<()> {
        let mut facts = Vec::from_iter(events.into_iter().map(event_fact));
        facts.extend(caller.browser().ok().map(|browser| browser.form_fact()));

        let written = self.store.register.change_customers(facts).await;
        let seq = written.map_err(|error| self.store.try_later(error))?;
        self.store.register.flush_signal.flush(seq);
        Ok(())
    }
}

fn issued(invoice: Invoice, buyer: Option<KeptBuyer>) -> Event {
    Event::Customer(CustomerEvent::InvoiceIssued {
        invoice: Box::new(invoice),
        buyer: buyer.map(Box::new),
    })
}

fn render(document: &InvoiceDocument, format: InvoiceFormat) -> Option<Vec<u8>> {
    match format {
        InvoiceFormat::Pdf => Some(document.to_pdf()),
        InvoiceFormat::Xml => document.to_ubl().map(String::into_bytes),
    }
}

/// Returns the store as an invoice names it. An invoice that states VAT is valid only with a tax number.
fn seller(receipt: &Receipt, settings: &Settings) -> Result<InvoiceParty, Text> {
    let address = Vec::from_iter(
        settings
            .address
            .iter()
            .filter(|line| !line.trim().is_empty())
            .cloned(),
    );
    let country = settings
        .country
        .filter(|_| !address.is_empty())
        .ok_or(invoice::NEEDS_SELLER)?;

    let tax_number = settings.tax_number.trim().to_owned();
    let states_vat = receipt
        .totals
        .taxes
        .iter()
        .any(|tax| tax.included && !tax.amount.is_zero());
    if states_vat && tax_number.is_empty() {
        return Err(invoice::NEEDS_TAX_NUMBER);
    }

    let name = if settings.store_name.is_empty() {
        &receipt.store_name
    } else {
        &settings.store_name
    };
    Ok(InvoiceParty {
        name: name.clone(),
        address,
        country,
        tax_number,
    })
}

fn on_file(customer: &Customer) -> EnteredBuyer {
    EnteredBuyer {
        name: customer.name.clone(),
        address: customer.field_text(CustomerField::BillingAddress),
        country: customer.field_text(CustomerField::BillingCountry),
        tax_number: customer.field_text(CustomerField::TaxNumber),
    }
}

fn buyer_fields(buyer: &EnteredBuyer) -> [(CustomerField, String); 4] {
    [
        (CustomerField::Name, buyer.name.clone()),
        (CustomerField::BillingAddress, buyer.address.clone()),
        (CustomerField::BillingCountry, buyer.country.clone()),
        (CustomerField::TaxNumber, buyer.tax_number.clone()),
    ]
}

fn address_lines(address: &str) -> Vec<String> {
    let lines = address.split(',').map(str::trim);
    lines
        .filter(|line| !line.is_empty())
        .map(str::to_owned)
        .collect()
}

/// Checks the buyer by the rules for a customer's fields.
fn validate(entered: &EnteredBuyer, seller: &InvoiceParty) -> Result<InvoiceParty, Refusal> {
    let mut checked = Customer::new("".into());
    for (field, text) in buyer_fields(entered) {
        admin::customer_rules::set_customer_field(&mut checked, field, &text)?;
    }

    Ok(InvoiceParty {
        address: address_lines(&entered.address),
        country: checked.detail.billing_country.unwrap_or(seller.country),
        tax_number: checked.detail.tax_number.unwrap_or_default(),
        name: checked.name,
    })
}
