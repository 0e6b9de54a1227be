//! ISO 4217 currencies.

use std::fmt;
use std::str::FromStr;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::MoneyError;

/// An ISO 4217 alphabetic code.
#[derive(
    Clone,
    Copy,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    JsonSchema,
    derive_more::Display,
)]
#[serde(try_from = "String", into = "String")]
#[schemars(extend("pattern" = "^[A-Z]{3}$"))]
#[display("{}", self.code())]
pub struct Currency([u8; 3]);

/// Numeric currency codes, as used by barcodes and payment terminals. Source: ISO 4217, List One.
const NUMERIC_CODES: &str = "
    AED=784 AFN=971 ALL=008 AMD=051 AOA=973 ARS=032 AUD=036 AWG=533 AZN=944 BAM=977 BBD=052
    BDT=050 BGN=975 BHD=048 BIF=108 BMD=060 BND=096 BOB=068 BOV=984 BRL=986 BSD=044 BTN=064
    BWP=072 BYN=933 BZD=084 CAD=124 CDF=976 CHE=947 CHF=756 CHW=948 CLF=990 CLP=152 CNY=156
    COP=170 COU=970 CRC=188 CUP=192 CVE=132 CZK=203 DJF=262 DKK=208 DOP=214 DZD=012 EGP=818
    ERN=232 ETB=230 EUR=978 FJD=242 FKP=238 GBP=826 GEL=981 GHS=936 GIP=292 GMD=270 GNF=324
    GTQ=320 GYD=328 HKD=344 HNL=340 HTG=332 HUF=348 IDR=360 ILS=376 INR=356 IQD=368 IRR=364
    ISK=352 JMD=388 JOD=400 JPY=392 KES=404 KGS=417 KHR=116 KMF=174 KPW=408 KRW=410 KWD=414
    KYD=136 KZT=398 LAK=418 LBP=422 LKR=144 LRD=430 LSL=426 LYD=434 MAD=504 MDL=498 MGA=969
    MKD=807 MMK=104 MNT=496 MOP=446 MRU=929 MUR=480 MVR=462 MWK=454 MXN=484 MXV=979 MYR=458
    MZN=943 NAD=516 NGN=566 NIO=558 NOK=578 NPR=524 NZD=554 OMR=512 PAB=590 PEN=604 PGK=598
    PHP=608 PKR=586 PLN=985 PYG=600 QAR=634 RON=946 RSD=941 RUB=643 RWF=646 SAR=682 SBD=090
    SCR=690 SDG=938 SEK=752 SGD=702 SHP=654 SLE=925 SOS=706 SRD=968 SSP=728 STN=930 SVC=222
    SYP=760 SZL=748 THB=764 TJS=972 TMT=934 TND=788 TOP=776 TRY=949 TTD=780 TWD=901 TZS=834
    UAH=980 UGX=800 USD=840 USN=997 UYI=940 UYU=858 UYW=927 UZS=860 VED=926 VES=928 VND=704
    VUV=548 WST=882 XAF=950 XCD=951 XOF=952 XPF=953 YER=886 ZAR=710 ZMW=967 ZWG=924
";

/// The rough number of currency units per US dollar, for currencies where it is not close to one.
const MAGNITUDES: [(i64, &str); 6] = [
    (
        10,
        "AED BOB BRL BWP CNY CZK DKK ERN GHS GTQ HKD HNL ILS LSL LYD MAD MDL MOP MVR MXN MYR NAD NOK PEN PGK PLN \
          QAR RON SAR SBD SCR SEK SLE STN SVC SZL TJS TMT TTD ZAR ZMW ZWG",
    ),
    (
        100,
        "AFN ALL BDT BTN CUP CVE DJF DOP DZD EGP ETB GMD GYD HTG INR ISK JMD JPY KES KGS LKR LRD MKD MRU MUR \
           MZN NIO NPR PHP PKR RSD RUB SRD THB TRY TWD UAH UYU VED VES VUV XPF YER",
    ),
    (
        1_000,
        "AMD AOA ARS BIF CDF CLP CRC HUF IQD KMF KPW KRW KZT MMK MWK NGN RWF SDG SOS TZS XAF XOF",
    ),
    (
        10_000,
        "COP GNF IDR KHR LAK MGA MNT PYG SSP SYP UGX UZS VND",
    ),
    (100_000, "LBP"),
    (1_000_000, "IRR"),
];

impl Currency {
    pub const USD: Currency = Currency(*b"USD");
    pub const EUR: Currency = Currency(*b"EUR");

    /// Returns the number of decimal places, from 0 to 4.
    pub fn minor_digits(self) -> u32 {
        // The exponents of ISO 4217.
        match &self.0 {
            b"BIF" | b"CLP" | b"DJF" | b"GNF" | b"ISK" | b"JPY" | b"KMF" | b"KRW" | b"PYG"
            | b"RWF" | b"UGX" | b"UYI" | b"VND" | b"VUV" | b"XAF" | b"XOF" | b"XPF" => 0,
            b"BHD" | b"IQD" | b"JOD" | b"KWD" | b"LYD" | b"OMR" | b"TND" => 3,
            b"CLF" | b"UYW" => 4,
            _ => 2,
        }
    }

    /// Returns a round amount, in minor units, of the same order of magnitude as `dollars` US dollars. This
    /// is for scaling limits and defaults, and is not a currency conversion.
    pub fn approx_minor_for_usd(self, dollars: i64) -> i64 {
        let found = MAGNITUDES
            .iter()
            .find(|(_, codes)| codes.contains(self.code()));
        let units = found.map_or(1, |(units, _)| *units);
        dollars.saturating_mul(units * 10_i64.pow(self.minor_digits()))
    }

    /// Looks up a currency by its three-digit numeric code, such as `840`. Returns `None` if the code is
    /// unknown.
    pub fn from_numeric(number: &str) -> Option<Currency> {
        let mut codes = NUMERIC_CODES
            .split_whitespace()
            .filter_map(|it| it.split_once('='));
        codes.find(|(_, known)| *known == number)?.0.parse().ok()
    }

    pub fn code(&self) -> &str {
        std::str::from_utf8(&self.0).unwrap_or("XXX")
    }
}

impl fmt::Debug for Currency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.code())
    }
}

impl FromStr for Currency {
    type Err = MoneyError;

    fn from_str(text: &str) -> Result<Self, MoneyError> {
        match text.as_bytes().try_into() {
            Ok(code) if text.bytes().all(|byte| byte.is_ascii_uppercase()) => Ok(Currency(code)),
            _ => Err(MoneyError::NotACurrency(text.to_owned())),
        }
    }
}

impl TryFrom<String> for Currency {
    type Error = MoneyError;

    fn try_from(text: String) -> Result<Self, MoneyError> {
        text.parse()
    }
}

impl From<Currency> for String {
    fn from(currency: Currency) -> String {
        currency.code().to_owned()
    }
}
