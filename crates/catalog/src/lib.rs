//! What a store knows: items and their codes, prices, departments, tax rates, employees, customers
//! and settings; how codes are read; how CSV files become records.
//!
//! Everything here is reference data in the sense of the design: versioned, replicated, the same on
//! every lane. Nothing in this crate does I/O, knows a clock or draws randomness.

mod attributes;
mod card_data;
mod code;
mod conflicts;
mod coupon;
mod customer;
mod cut_off;
mod gs1;
mod import;
mod item;
mod mail;
mod people;
mod record;
mod restrictions;
mod scan;
mod scanner;
mod settings;
mod tender_rule;

pub use attributes::Attributes;
pub use card_data::{any_card_data, code_holds_card_data, holds_card_data};
pub use code::{CodeError, EmbeddedLayout, Embeds, Gtin, ItemCode};
pub use conflicts::{ConflictRule, RecordKind};
pub use coupon::{Least, Purchase, PurchaseRule, Purchases};
pub use customer::{
    Customer, CustomerDetail, CustomerField, CustomerFieldError, CustomerId, Tier, is_email,
};
pub use cut_off::{CutOffPolicy, CutOffRule, RightKind};
pub use i18n::Language;
pub use import::{
    ColumnMap, ColumnUse, Import, ImportKind, ImportProblem, ImportSummary, MapPin, Merger,
    RowPatch, merge_settings,
};
pub use item::{
    Department, DepartmentId, Item, ItemId, KitChoice, KitPart, PriceSince, Selling, TaxCategory,
    TaxHoliday, TaxId, TaxPart, TaxThreshold,
};
pub use mail::{MailSecurity, MailServer};
pub use people::{Employee, EmployeeId, Role, RoleLimits};
pub use record::{BookVersion, Recall, Record, Reference};
pub use restrictions::{GoodsFilter, SalesBan};
pub use scan::{CodeRules, CouponCode, Marks, ScannedCode, ScannedItem};
pub use scanner::{completed_codes, possible_lots, retyped_codes};
pub use settings::{
    ForeignRate, OfflineCards, PartReturns, PastBestBefore, Permission, PointsWorth, Settings,
    TaxRounding, UnreceiptedReturns, plain_brand,
};
pub use tender_rule::TenderRule;
