//! The chart of accounts for the accounting export.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The key, number and name of each account, unless the settings map it to another.
pub const DEFAULT_ACCOUNTS: [(&str, &str, &str); 38] = [
    ("cash", "1000", "Cash in Drawers"),
    ("change-fund", "1010", "Change Fund"),
    ("safe", "1020", "Cash in Safe"),
    ("bank", "1030", "Bank Cash Clearing"),
    ("foreign-cash", "1040", "Foreign Cash"),
    ("checks", "1050", "Undeposited Checks"),
    ("taken-over", "1090", "Register Clearing"),
    ("checkout", "1090", "Register Clearing"),
    ("card-clearing", "1100", "Card Clearing"),
    ("standalone-card", "1110", "Standalone Card Clearing"),
    ("ebt", "1120", "EBT Clearing"),
    ("vouchers", "1130", "Vouchers Receivable"),
    ("custom-tender", "1140", "Other Tender Clearing"),
    ("receivable", "1200", "Customer Accounts"),
    ("other-store", "1300", "Due from Other Stores"),
    ("other-store-debts", "1300", "Due from Other Stores"),
    ("inventory", "1400", "Inventory"),
    ("accrued-purchases", "2050", "Goods Received Not Invoiced"),
    ("tax", "2100", "Sales Tax Collected"),
    ("gift-card", "2200", "Gift Cards Outstanding"),
    ("store-credit", "2210", "Store Credit Outstanding"),
    ("prepaid", "2300", "Customer Deposits"),
    ("bottle-deposits", "2310", "Bottle Deposits"),
    ("tips", "2400", "Tips Payable"),
    ("opening-balances", "3900", "Opening Balance Equity"),
    ("sales", "4000", "Sales"),
    ("voids", "4000", "Sales"),
    ("returns", "4100", "Sales Returns"),
    ("discounts", "4200", "Discounts"),
    ("points-redeemed", "4210", "Loyalty Points Redeemed"),
    ("surcharges", "4300", "Card Surcharges"),
    ("paid-in", "4900", "Paid In"),
    ("cost-of-sales", "5000", "Cost of Goods Sold"),
    ("shrinkage", "5100", "Inventory Shrinkage"),
    ("over-short", "6100", "Cash Over and Short"),
    ("rounding", "6110", "Cash Rounding"),
    ("paid-out", "6200", "Paid Out"),
    ("write-offs", "6300", "Write-Offs"),
];

/// The settings of the accounting export.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Accounting {
    /// The accounts that differ from the defaults. A key is an account such as `sales`, or one part of it such
    /// as `sales:Dairy`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(with = "BTreeMap<String, AccountMapping>")]
    pub accounts: BTreeMap<AccountKey, AccountMapping>,
    /// The tax rate of every line in the export for Xero. It must be a rate of 0%, because the entry already
    /// has lines for tax. The default is `Tax Exempt`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub xero_tax_rate: Option<String>,
    /// Whether dates for QuickBooks Online and Xero start with the day. The default depends on the country.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub day_first: Option<bool>,
}

/// An account in the bookkeeper's own chart. A field that is omitted keeps its default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct AccountMapping {
    /// The account's number or code, by which Xero identifies it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub number: Option<String>,
    /// The account's name, by which QuickBooks Online identifies it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
}

/// A key in [`DEFAULT_ACCOUNTS`], optionally followed by a colon and a department, tax, terminal or other detail.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String")]
pub struct AccountKey(String);

impl AccountKey {
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl TryFrom<String> for AccountKey {
    type Error = String;

    fn try_from(key: String) -> Result<AccountKey, String> {
        let account = key.split_once(':').map_or(key.as_str(), |(first, _)| first);
        let known = DEFAULT_ACCOUNTS.map(|(key, ..)| key);
        if known.contains(&account) {
            return Ok(AccountKey(key));
        }
        let known = known.join(", ");
        Err(format!(
            "unknown account `{account}`, expected one of {known}"
        ))
    }
}

impl Accounting {
    /// Returns the number and name of an account, or `None` if it is not in [`DEFAULT_ACCOUNTS`]. A mapping of
    /// the account's `detail` takes precedence, and ignores letter case.
    pub fn resolve(&self, account: &str, detail: &str) -> Option<(&str, &str)> {
        let (_, mut number, mut name) = *DEFAULT_ACCOUNTS.iter().find(|row| row.0 == account)?;
        // Unless they are mapped themselves, voids follow the account that they correct.
        let parent = (account == "voids").then_some("sales");
        let keys = parent.into_iter().chain([account]);
        for key in keys.flat_map(|key| [key.to_owned(), format!("{key}:{detail}").to_lowercase()]) {
            let mut accounts = self.accounts.iter();
            if let Some((_, mapping)) = accounts.find(|(own, _)| own.0.to_lowercase() == key) {
                number = mapping.number.as_deref().unwrap_or(number);
                name = mapping.name.as_deref().unwrap_or(name);
            }
        }
        Some((number, name))
    }
}
