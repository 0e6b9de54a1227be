//! A receipt's invoices and credit notes.

use model::{Invoice, InvoiceParty};
use serde::{Deserialize, Serialize};

/// The buyer as someone has entered them. For a customer who has an address on file, the name is enough.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct EnteredBuyer {
    pub name: String,
    /// The lines of the address, with commas between them.
    pub address: String,
    /// An ISO 3166-1 code. If it is empty, the store's country applies.
    pub country: String,
    pub tax_number: String,
}

impl std::fmt::Debug for EnteredBuyer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("EnteredBuyer(..)")
    }
}

impl From<InvoiceParty> for EnteredBuyer {
    fn from(party: InvoiceParty) -> EnteredBuyer {
        EnteredBuyer {
            name: party.name,
            address: party.address.join(", "),
            country: party.country.into(),
            tax_number: party.tax_number,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReceiptInvoices {
    /// The documents, oldest first.
    pub documents: Vec<Invoice>,
    /// Whether the receipt is a refund, which gets a credit note.
    pub is_refund: bool,
    /// The buyer to start from: that of a related invoice, or else the receipt's customer.
    pub buyer: EnteredBuyer,
    /// The email address of that customer, or nothing.
    pub email: String,
}

impl ReceiptInvoices {
    /// Returns the latest document that is still valid. While there is one, no other can be issued.
    pub fn standing(&self) -> Option<&Invoice> {
        self.documents
            .iter()
            .rfind(|it| it.stands_among(&self.documents))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum InvoiceFormat {
    Pdf,
    /// EN 16931 in UBL.
    Xml,
}

impl InvoiceFormat {
    pub fn file_name(self, number: &str) -> String {
        match self {
            InvoiceFormat::Pdf => format!("{number}.pdf"),
            InvoiceFormat::Xml => format!("{number}.xml"),
        }
    }

    pub fn media_type(self) -> &'static str {
        match self {
            InvoiceFormat::Pdf => "application/pdf",
            InvoiceFormat::Xml => "application/xml",
        }
    }
}
