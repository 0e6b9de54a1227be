//! An invoice as EN 16931 requires it, in the syntax of UBL 2.1. The schemas fix the order of the elements.
//!
//! Source: <https://github.com/ConnectingEurope/eInvoicing-EN16931>. Ids such as BR-27 name its rules.

use std::fmt::{Display, Write};

use model::{InvoiceLine, InvoiceParty, InvoiceTax, format_milli};
use money::{Money, Unit};
use quick_xml::escape::escape;

use super::InvoiceDocument;

const NAMESPACE: &str = "urn:oasis:names:specification:ubl:schema:xsd";

/// The names and the type code that tell an invoice from a credit note.
struct Kind {
    root: &'static str,
    code: u32,
    quantity: &'static str,
}

const INVOICE: Kind = Kind {
    root: "Invoice",
    code: 380,
    quantity: "InvoicedQuantity",
};
const CREDIT_NOTE: Kind = Kind {
    root: "CreditNote",
    code: 381,
    quantity: "CreditedQuantity",
};

struct Xml(String);

impl Xml {
    fn group(&mut self, name: &str, write: impl FnOnce(&mut Xml)) {
        _ = writeln!(self.0, "<cac:{name}>");
        write(self);
        _ = writeln!(self.0, "</cac:{name}>");
    }

    fn field_with(&mut self, name: &str, attribute: &str, value: impl Display) {
        // XML cannot express these characters.
        let is_invalid = |c: char| c.is_control() || matches!(c, '\u{fffe}' | '\u{ffff}');
        let text = value.to_string().replace(is_invalid, " ");
        _ = writeln!(
            self.0,
            "<cbc:{name}{attribute}>{}</cbc:{name}>",
            escape(&text)
        );
    }

    fn field(&mut self, name: &str, value: impl Display) {
        self.field_with(name, "", value);
    }

    fn amount(&mut self, name: &str, amount: Money) {
        self.field_with(
            name,
            &format!(" currencyID=\"{}\"", amount.currency().code()),
            amount,
        );
    }

    fn tax_scheme(&mut self, id: &str) {
        self.group("TaxScheme", |xml| xml.field("ID", id));
    }

    fn tax_category(&mut self, name: &str, category: InvoiceTax, exemption: Option<&str>) {
        let id = match category {
            InvoiceTax::Standard(_) => "S",
            InvoiceTax::ZeroRated => "Z",
            InvoiceTax::Exempt => "E",
        };

        self.group(name, |xml| {
            xml.field("ID", id);
            xml.field("Percent", category.rate().to_string().trim_end_matches('%'));
            if let (InvoiceTax::Exempt, Some(reason)) = (category, exemption) {
                xml.field("TaxExemptionReason", reason);
            }
            xml.tax_scheme("VAT");
        });
    }

    fn party(&mut self, party: &InvoiceParty, is_seller: bool) {
        let vat_id = vat_id(party);
        let other_id =
            Some(&party.tax_number).filter(|number| vat_id.is_none() && !number.is_empty());

        self.group("Party", |xml| {
            if let Some(id) = other_id {
                xml.group("PartyIdentification", |xml| xml.field("ID", id));
            }

            xml.group("PostalAddress", |xml| {
                let (street, rest) = party.address.split_at(party.address.len().min(1));
                xml.field("StreetName", street.concat());
                if !rest.is_empty() {
                    xml.group("AddressLine", |xml| xml.field("Line", rest.join(", ")));
                }
                xml.group("Country", |xml| {
                    xml.field("IdentificationCode", party.country.as_str())
                });
            });

            // Only a seller can have a tax registration that is not a VAT ID.
            let registration = other_id.filter(|_| is_seller).map(|id| (id, "FC"));
            if let Some((id, scheme)) = vat_id.as_ref().map(|id| (id, "VAT")).or(registration) {
                xml.group("PartyTaxScheme", |xml| {
                    xml.field("CompanyID", id);
                    xml.tax_scheme(scheme);
                });
            }
            xml.group("PartyLegalEntity", |xml| {
                xml.field("RegistrationName", &party.name)
            });
        });
    }
}

/// Returns the tax number without its spaces, if it starts with its country's prefix as a VAT ID does (BR-CO-09).
fn vat_id(party: &InvoiceParty) -> Option<String> {
    let id = party.tax_number.replace(' ', "").to_uppercase();
    let is_prefix = match (party.country.as_str(), id.get(..2)?) {
        ("GR", "EL") | ("GB", "XI") => true,
        (country, prefix) => country == prefix,
    };
    is_prefix.then_some(id)
}

/// Returns a unit's code in UN/ECE Recommendation 20.
fn unit_code(unit: Unit) -> &'static str {
    match unit {
        Unit::Each => "C62",
        Unit::Kilogram => "KGM",
        Unit::Pound => "LBR",
        Unit::Meter => "MTR",
        Unit::Liter => "LTR",
        Unit::Hour => "HUR",
    }
}

impl InvoiceDocument {
    /// Returns the XML, unless the seller has no tax number, which the standard requires.
    pub fn to_ubl(&self) -> Option<String> {
        let invoice = &self.invoice;
        if invoice.seller.tax_number.is_empty() {
            return None;
        }

        let kind = if invoice.is_credit_note() {
            CREDIT_NOTE
        } else {
            INVOICE
        };
        let root = kind.root;
        let mut xml = Xml(format!(
            "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<{root} xmlns=\"{NAMESPACE}:{root}-2\" \
             xmlns:cac=\"{NAMESPACE}:CommonAggregateComponents-2\" xmlns:cbc=\"{NAMESPACE}:CommonBasicComponents-2\">\n"
        ));

        xml.field("CustomizationID", "urn:cen.eu:en16931:2017");
        xml.field("ID", &invoice.number);
        xml.field("IssueDate", invoice.at.business_day());
        xml.field(&format!("{root}TypeCode"), kind.code);
        xml.field("DocumentCurrencyCode", invoice.total.currency().code());
        if let Some(reference) = &self.receipt.reference {
            xml.field("BuyerReference", reference);
        }
        for earlier in invoice.cancels.iter().chain(&invoice.credits) {
            xml.group("BillingReference", |xml| {
                xml.group("InvoiceDocumentReference", |xml| xml.field("ID", earlier))
            });
        }
        xml.group("AdditionalDocumentReference", |xml| {
            xml.field("ID", &invoice.receipt)
        });

        xml.group("AccountingSupplierParty", |xml| {
            xml.party(&invoice.seller, true)
        });
        xml.group("AccountingCustomerParty", |xml| {
            xml.party(&self.buyer, false)
        });
        xml.group("Delivery", |xml| {
            xml.field("ActualDeliveryDate", self.receipt.priced_at.business_day())
        });

        // An amount that is due needs terms (BR-CO-25).
        let cancels = invoice
            .cancels
            .as_ref()
            .map(|number| i18n::invoice::Cancels { number }.localize(self.locale));
        if let Some(terms) = cancels.or_else(|| self.payment_terms()) {
            xml.group("PaymentTerms", |xml| xml.field("Note", terms));
        }

        self.write_totals(&mut xml);
        for (id, line) in (1..).zip(&self.amounts.lines) {
            xml.group(&format!("{root}Line"), |xml| {
                self.write_line(xml, &kind, id, line)
            });
        }
        Some(format!("{}</{root}>\n", xml.0))
    }

    fn write_totals(&self, xml: &mut Xml) {
        let amounts = &self.amounts;

        xml.group("TaxTotal", |xml| {
            xml.amount("TaxAmount", amounts.tax);
            for amount in &amounts.taxes {
                xml.group("TaxSubtotal", |xml| {
                    xml.amount("TaxableAmount", amount.net);
                    xml.amount("TaxAmount", amount.tax);
                    xml.tax_category(
                        "TaxCategory",
                        amount.category,
                        Some(i18n::invoice::EXEMPTION.localize(self.locale)),
                    );
                });
            }
        });

        xml.group("LegalMonetaryTotal", |xml| {
            xml.amount("LineExtensionAmount", amounts.net);
            xml.amount("TaxExclusiveAmount", amounts.net);
            xml.amount("TaxInclusiveAmount", amounts.total);
            xml.amount("PrepaidAmount", amounts.total - amounts.on_account);
            xml.amount("PayableAmount", amounts.on_account);
        });
    }

    /// The price is for the whole quantity, so that it is exact. It is never negative (BR-27), but the quantity can be.
    fn write_line(&self, xml: &mut Xml, kind: &Kind, id: u32, line: &InvoiceLine) {
        let net = line.amount.net;
        let unit = format!(" unitCode=\"{}\"", unit_code(line.quantity.unit()));
        let quantity = format_milli(line.quantity.milli());
        let sign = if net.is_negative() { "-" } else { "" };

        xml.field("ID", id);
        if let Some(discount) = self.discount(line) {
            xml.field("Note", discount);
        }
        xml.field_with(kind.quantity, &unit, format_args!("{sign}{quantity}"));
        xml.amount("LineExtensionAmount", net);

        xml.group("Item", |xml| {
            xml.field("Name", self.description(line));
            xml.tax_category("ClassifiedTaxCategory", line.amount.category, None);
        });
        xml.group("Price", |xml| {
            xml.amount("PriceAmount", net.abs());
            xml.field_with("BaseQuantity", &unit, &quantity);
        });
    }
}
