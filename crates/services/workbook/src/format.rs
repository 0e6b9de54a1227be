//! Number formats. Only dates, a percent sign, cents and leading zeros matter to an import.

use jiff::SignedDuration;
use jiff::civil::{DateTime, date};

/// The days that dates count from. The first allows for February 29, 1900, which exists only in Excel.
pub const EPOCH_1900: DateTime = date(1899, 12, 30).at(0, 0, 0, 0);
pub const EPOCH_1904: DateTime = date(1904, 1, 1).at(0, 0, 0, 0);

#[derive(Clone, Copy, Default)]
pub enum NumberFormat {
    #[default]
    General,
    Cents,
    Percent,
    LeadingZeros {
        width: u8,
    },
    Date,
}

impl NumberFormat {
    /// Returns a format that a workbook can use without defining it (ECMA-376, part 1, section 18.8.30).
    pub fn built_in(id: u32) -> NumberFormat {
        match id {
            2 | 4 | 7 | 8 | 11 | 39 | 40 | 43 | 44 => NumberFormat::Cents,
            9 | 10 => NumberFormat::Percent,
            14..=22 | 27..=36 | 45..=47 | 50..=58 => NumberFormat::Date,
            _ => NumberFormat::General,
        }
    }

    pub fn parse(code: &str) -> NumberFormat {
        if shows_date(code) {
            NumberFormat::Date
        } else if code.ends_with("0%") {
            NumberFormat::Percent
        } else if (2..=20).contains(&code.len()) && code.bytes().all(|it| it == b'0') {
            let width = code.len() as u8;
            NumberFormat::LeadingZeros { width }
        } else if code.contains("0.00") && !code.contains("0.000") {
            NumberFormat::Cents
        } else {
            NumberFormat::General
        }
    }

    pub fn show(self, number: f64, epoch: DateTime) -> String {
        match self {
            NumberFormat::General => rounded(number, 1e4),
            // A formula's result, such as 3.2890000000000006, is rounded to cents if it is shown that way.
            NumberFormat::Cents => rounded(number, 1e2),
            NumberFormat::Percent => format!("{}%", (number * 1e6).round() / 1e4),
            NumberFormat::LeadingZeros { width } => {
                format!("{number:0width$}", width = usize::from(width))
            }
            NumberFormat::Date => {
                let elapsed = SignedDuration::from_secs((number * 86_400.0).round() as i64);
                match epoch.checked_add(elapsed) {
                    Ok(time) => time
                        .strftime("%Y-%m-%dT%H:%M")
                        .to_string()
                        .replace("T00:00", ""),
                    Err(_) => number.to_string(),
                }
            }
        }
    }
}

/// Returns whether the first section of a format has a date or a time outside of its literal text.
fn shows_date(code: &str) -> bool {
    let mut rest = code.chars().map(|it| it.to_ascii_lowercase());
    while let Some(symbol) = rest.next() {
        match symbol {
            '"' => _ = rest.find(|it| *it == '"'),
            '[' => _ = rest.find(|it| *it == ']'),
            '\\' | '_' | '*' => _ = rest.next(),
            'd' | 'm' | 'y' | 'h' | 's' => return true,
            ';' => break,
            _ => {}
        }
    }
    false
}

fn rounded(number: f64, scale: f64) -> String {
    if number.fract() == 0.0 {
        return number.to_string();
    }

    // Three decimals could be mistaken for a group of thousands.
    let text = ((number * scale).round() / scale).to_string();
    match text.split_once('.') {
        Some((_, decimals)) if decimals.len() == 3 => text + "0",
        _ => text,
    }
}
