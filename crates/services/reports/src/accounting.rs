//! Exports one balanced journal entry for each store and business day.
//!
//! The entry of a closed day comes from the books that were recorded when it was closed, so it never changes.
//! Anything that arrives later for that day is exported as a supplementary entry.

mod liabilities;

use std::io::{self, Write};

use itertools::Itertools;
use ledger::{DayBooks, StoreBooks};
use model::{AccountChanges, AccountUnit, BusinessDay};
use money::Money;

pub use liabilities::{points_value_minor, write_liabilities};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AccountingFormat {
    /// Generic CSV.
    Journal,
    Quickbooks,
    Xero,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display)]
#[strum(serialize_all = "lowercase")]
pub enum GeneralLedgerKind {
    Closed,
    /// The day has not been closed, so the entry can still change.
    Open,
    Supplement,
}

/// One journal entry.
pub struct GeneralLedgerEntry<'a> {
    pub books: &'a StoreBooks,
    pub day: BusinessDay,
    pub kind: GeneralLedgerKind,
    changes: AccountChanges,
}

/// One line of an entry. The amount is positive for a debit.
pub struct GeneralLedgerLine<'a> {
    pub number: &'a str,
    pub name: &'a str,
    pub description: String,
    pub amount: Money,
}

/// Returns a store's entries, and adds to `notes` anything that a bookkeeper should know about them.
pub fn entries<'a>(
    books: &'a StoreBooks,
    include_open: bool,
    notes: &mut Vec<String>,
) -> Vec<GeneralLedgerEntry<'a>> {
    let mut all = Vec::new();
    let mut open = Vec::new();
    let has_money = |changes: &AccountChanges| {
        (changes.iter()).any(|one| one.account.unit() == AccountUnit::Money)
    };
    for DayBooks {
        day,
        receipts,
        changes,
        closed,
    } in &books.days
    {
        let mut add = |kind, changes: AccountChanges| {
            if has_money(&changes) {
                all.push(GeneralLedgerEntry {
                    books,
                    day: *day,
                    kind,
                    changes,
                });
            }
        };
        match closed {
            None if include_open => add(GeneralLedgerKind::Open, changes.clone()),
            None => {}
            Some(closed) => {
                add(GeneralLedgerKind::Closed, closed.changes.clone());
                // A copy that is behind the closing lane would otherwise reverse the receipts that it lacks.
                if *receipts >= closed.receipts {
                    add(
                        GeneralLedgerKind::Supplement,
                        changes.since(&closed.changes),
                    );
                }
            }
        }
        if closed.is_none() && has_money(changes) {
            open.push(day);
        }
    }
    if let (Some(first), Some(last)) = (open.first(), open.last()) {
        let days = match open.len() {
            1 => format!("{first}"),
            count => format!("{count} days from {first} to {last}"),
        };
        let effect = if include_open {
            "Such an entry can still change."
        } else {
            "Close the store's day, or pass --include-open."
        };
        notes.push(format!("{} has not closed {days}. {effect}", books.name));
    }
    all
}

impl GeneralLedgerEntry<'_> {
    /// Returns the entry's number, such as `K7QF-20261127`. QuickBooks Online allows 21 characters.
    pub fn id(&self) -> String {
        let day = self.day.to_string().replace('-', "");
        let suffix = if self.kind == GeneralLedgerKind::Supplement {
            "-S"
        } else {
            ""
        };
        format!("{}-{day}{suffix}", self.books.store.mark())
    }

    fn memo(&self) -> String {
        let subject = match self.kind {
            GeneralLedgerKind::Closed => "daily sales",
            GeneralLedgerKind::Open => "daily sales (not closed)",
            GeneralLedgerKind::Supplement => "late entries",
        };
        format!("{} {subject} {}", self.books.name, self.id())
    }

    /// Returns the date in the order that the bookkeeper's software expects.
    fn local_date(&self) -> String {
        let iso = self.day.to_string();
        let year = &iso[..4];
        let month = &iso[5..7];
        let day = &iso[8..];
        if self.books.settings.is_day_first {
            format!("{day}/{month}/{year}")
        } else {
            format!("{month}/{day}/{year}")
        }
    }

    /// Returns the lines, debits first. Fails if they do not balance.
    pub fn lines(&self) -> io::Result<Vec<GeneralLedgerLine<'_>>> {
        let mut lines = Vec::new();
        let mut sum = 0_i128;
        let changes = self.changes.iter();
        for one in changes.filter(|one| one.account.unit() == AccountUnit::Money) {
            let key = one.account.name();
            let account = self.books.settings.accounting.resolve(key, &one.detail);
            let (number, name) =
                account.ok_or_else(|| io::Error::other(format!("{key} has no account")))?;
            sum += i128::from(one.debit);
            lines.push(GeneralLedgerLine {
                number,
                name,
                description: match one.detail.as_str() {
                    "" => key.to_owned(),
                    detail => format!("{key}:{detail}"),
                },
                amount: Money::from_minor(one.debit.max(-i64::MAX), self.books.currency),
            });
        }
        let id = self.id();
        if sum != 0 {
            let message = format!("the entry {id} does not balance: run `lanemesh verify`");
            return Err(io::Error::other(message));
        }
        lines.sort_by_key(|line| line.amount.is_negative());
        Ok(lines)
    }

    fn row(&self, line: &GeneralLedgerLine<'_>, format: AccountingFormat) -> Vec<String> {
        let (debit, credit) = if line.amount.is_negative() {
            (String::new(), (-line.amount).to_string())
        } else {
            (line.amount.to_string(), String::new())
        };
        let number = line.number.to_owned();
        let name = line.name.to_owned();
        let books = self.books;
        let description = line.description.clone();
        match format {
            AccountingFormat::Quickbooks => {
                vec![
                    self.id(),
                    self.local_date(),
                    name,
                    debit,
                    credit,
                    description,
                    self.memo(),
                ]
            }
            AccountingFormat::Xero => {
                let rate = books.settings.accounting.xero_tax_rate.as_deref();
                let rate = rate.unwrap_or("Tax Exempt").to_owned();
                let amount = line.amount.to_string();
                vec![
                    self.memo(),
                    self.local_date(),
                    description,
                    number,
                    rate,
                    amount,
                ]
            }
            AccountingFormat::Journal => {
                vec![
                    self.id(),
                    self.day.to_string(),
                    books.store.to_string(),
                    books.name.clone(),
                    self.kind.to_string(),
                    number,
                    name,
                    description,
                    debit,
                    credit,
                    books.currency.to_string(),
                ]
            }
        }
    }
}

/// Writes entries as generic CSV, or in the import format of QuickBooks Online or Xero.
pub fn write_entries(
    out: &mut dyn Write,
    entries: &[GeneralLedgerEntry<'_>],
    format: AccountingFormat,
) -> io::Result<()> {
    let header = match format {
        AccountingFormat::Quickbooks => {
            "*JournalNo,*JournalDate,*AccountName,Debits,Credits,Description,Memo"
        }
        AccountingFormat::Xero => "*Narration,*Date,Description,*AccountCode,*TaxRate,*Amount",
        AccountingFormat::Journal => {
            "entry,date,store,store_name,status,account,account_name,description,debit,credit,currency"
        }
    };
    let is_one_currency = entries.iter().map(|entry| entry.books.currency).all_equal();
    if !is_one_currency && format != AccountingFormat::Journal {
        return Err(io::Error::other(
            "the stores use different currencies, which one import file cannot hold: select a store with --store",
        ));
    }
    let mut rows = Vec::new();
    for entry in entries {
        rows.extend(entry.lines()?.iter().map(|line| entry.row(line, format)));
    }
    write_csv(out, header, &rows)
}

/// Adds a leading apostrophe if a cell starts like a formula, so that spreadsheets do not evaluate it.
/// Numbers are left unchanged. Source: OWASP, CSV Injection.
pub fn escape_formula(cell: &str) -> String {
    let is_formula = cell.starts_with(['=', '+', '-', '@', '\t', '\r', '＝', '＋', '－', '＠']);
    let digits = cell.strip_prefix('-').unwrap_or(cell);
    let is_number = digits.chars().all(|c| c.is_ascii_digit() || c == '.');
    if is_formula && !is_number {
        format!("'{cell}")
    } else {
        cell.to_owned()
    }
}

fn write_csv(out: &mut dyn Write, header: &str, rows: &[Vec<String>]) -> io::Result<()> {
    let mut table = csv::Writer::from_writer(Vec::new());
    table.write_record(header.split(','))?;
    for row in rows {
        table.write_record(row.iter().map(|cell| escape_formula(cell)))?;
    }
    table.flush()?;
    out.write_all(table.get_ref())?;
    out.flush()
}
