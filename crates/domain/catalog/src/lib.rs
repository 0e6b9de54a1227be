//! A store's reference data, along with barcode parsing and CSV import.
//!
//! Reference data consists of items and their codes, prices, departments, tax rates, employees, customers and
//! settings. It is versioned, replicated and identical on every lane. This crate does no I/O and uses no
//! clock or randomness.

mod accounting;
mod attributes;
mod bitmap;
mod card_data;
mod category;
mod code;
mod conflicts;
mod country;
mod coupon;
mod customer;
mod dates;
mod fields;
mod gs1;
mod identity;
mod import;
mod item;
mod label;
mod layers;
mod mail;
mod matching;
mod net_quantity;
mod offline_policy;
mod people;
mod photo;
pub mod pricing;
mod promotion_record;
mod record;
mod references;
mod restrictions;
mod scan;
mod scanner;
mod settings;
mod supplier;
mod tender_kind;
mod tender_rule;
mod validation;
mod variant;
mod write;

pub use accounting::{AccountKey, AccountMapping, Accounting, DEFAULT_ACCOUNTS};
pub use attributes::Attributes;
pub use bitmap::{BITMAP_HEIGHT_MAX, Bitmap, BitmapError, QR_BYTES_MAX};
pub use card_data::{code_contains_card_data, contains_card_data, value_contains_card_data};
pub use category::{Category, CategoryDefaults, StatedTerms};
pub use code::{CodeError, EmbeddedLayout, EmbeddedValueKind, Gtin, ItemCode};
pub use conflicts::{ConflictRule, RecordKind};
pub use country::{Country, DrinkingAges, VatRates};
pub use coupon::{MinimumPurchase, Purchase, PurchaseRule, Purchases};
pub use customer::{
    Customer, CustomerDetail, CustomerField, CustomerFieldError, CustomerId, Tier, TierThresholds,
    WITHHELD, is_email,
};
pub use fields::{EmployeeValue, ItemValue, RecordField};
pub use i18n::{CountryCode, Language, Locale};
pub use identity::{RecordId, StoreTag, employees_with_number, number_in};
pub use import::{
    ALL_LOCATIONS, BalanceOwner, ColumnMap, ColumnMapping, FileLayout, FilePart, HeaderFault,
    Import, ImportKind, ImportPlan, ImportProblem, ImportReport, ImportSummary, ImportedBalance,
    ImportedStock, Merger, OPENING_BALANCE_MAX, PinHasher, RowPatch, START_TIMES_MAX, default_tax,
    general_tax, merge_settings, slugify, usually_includes_tax,
};
pub use item::{
    Department, DepartmentId, Item, ItemId, KitChoice, KitPart, SellingOptions, TaxCategory,
    TaxHoliday, TaxId, TaxPart, TaxThreshold,
};
pub use label::{LabelSale, ShelfLabel};
pub use layers::{Layer, LayerWrite, OwnSlot, PublishedSlot, SlotAction, slot_in_effect};
pub use mail::{MailSecurity, MailServer};
pub use matching::fold_text;
pub use net_quantity::{NetQuantity, NetUnit};
pub use offline_policy::{OfflinePolicy, OfflineRule, ResourceKind};
pub use people::{Employee, EmployeeId, Role, RoleLimits, TokenScope};
pub use photo::{ItemPhoto, PhotoDigest, PhotoFile};
pub use promotion_record::{PromotionRecord, PromotionSection};
pub use record::{BookVersion, Recall, RecallIssuer, Record, Reference};
pub use references::Relink;
pub use restrictions::{ItemFilter, ReturnPeriod, SalesBan};
pub use scan::{CodeRules, CouponCode, ScannedCode, ScannedItem, UnitDetails};
pub use scanner::{
    is_product_code, possible_lots, scan_readings, truncation_candidates, unwrap_scan,
};
pub use settings::{
    Declaration as SettingDeclaration, ForeignRate, Group as SettingGroup, Limit, OfflineCards,
    PartialReturns, PastBestBefore, Permission, PointsValue, Protection, SavedDiscount, Settings,
    TaxRounding, UnreceiptedReturns, WindowSettings, normalize_brand, round_to_cash,
};
pub use supplier::{CaseSizeError, Supplier};
pub use tender_kind::{TenderKind, TenderLocation, TenderProperties};
pub use tender_rule::TenderRule;
pub use variant::{ProductId, Variant};

pub use write::{RecordKey, RecordSection, RecordWrite};
