//! The permission model of lanes and head office.
//!
//! Every read and every change needs a [`Permit`]. Roles and scopes are only named sets of permits, and this
//! module is the only place that maps them. The `sale` crate checks the permissions of commands.

use std::collections::BTreeSet;
use std::str::FromStr;

use catalog::{Employee, Permission, Protection, Role, Settings, TokenScope};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::{EnumIter, IntoEnumIterator};

use crate::AdminRefusal;

/// Something that a person or a program may see or do.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema, EnumIter,
)]
#[serde(rename_all = "kebab-case")]
pub enum Permit {
    /// Requires no sign-in.
    Public,
    /// Look up items and stock. Every signed-in user may do this.
    View,
    /// Count, receive, write off, transfer and allocate stock.
    Stock,
    /// See sales figures, lanes and problems.
    Reports,
    /// See costs, margins and accounting.
    Costs,
    /// See receipts and customers.
    Customers,
    /// Add items.
    AddItems,
    /// Change items, tiles, departments, taxes and recalls.
    Catalog,
    /// Change promotions.
    Promotions,
    /// Change settings. Some need another permit as well: see [`Permit::for_setting`].
    Settings,
    /// Change the settings that limit losses and fraud.
    Security,
    /// See and change employees, and the permissions and limits of roles.
    Staff,
    /// Add customers, and change their names and contact details.
    EditCustomers,
    /// Change a customer's tier, credit and other terms.
    CustomerTerms,
    /// Merge two customers.
    MergeCustomers,
    /// Erase a customer.
    EraseCustomers,
    /// Review and undo changes, and settle exceptions.
    Edit,
    /// Invite lanes.
    Invite,
    /// Manage lanes, stores and a store's credentials.
    Manage,
    /// Read head office's metrics.
    Metrics,
    /// Manage head office's users, tokens and alerts.
    Admin,
    /// Do something at a register, for which the store's settings name the lowest role.
    #[strum(disabled)]
    Selling(Permission),
}

impl Permit {
    pub fn all() -> impl Iterator<Item = Permit> {
        Permit::iter().chain(Permission::iter().map(Permit::Selling))
    }

    /// Returns the permit for changing a top-level setting.
    pub fn for_setting(name: &str) -> Permit {
        match Settings::declaration(Settings::name_of_field(name)).map(|it| it.protection) {
            Some(Protection::Ordinary) => Permit::Settings,
            Some(Protection::Security) => Permit::Security,
            // An unknown name needs the strongest permit, so that a mistake never weakens a check.
            Some(Protection::Staff) | None => Permit::Staff,
        }
    }

    /// Returns the lowest role that has this permit in a store, or `None` if it exists only at head office.
    pub fn role(self, settings: &Settings) -> Option<Role> {
        Some(match self {
            Permit::Public | Permit::View | Permit::Stock => Role::Cashier,
            Permit::Reports | Permit::Customers => Role::Supervisor,
            Permit::Selling(permission) => settings.required_role(permission),
            Permit::AddItems => settings.required_role(Permission::AddItem),
            Permit::Catalog => settings.required_role(Permission::EditItem),
            Permit::EditCustomers => settings.required_role(Permission::EditCustomer),
            Permit::CustomerTerms => settings.required_role(Permission::EditCustomerTerms),
            Permit::MergeCustomers => settings.required_role(Permission::MergeCustomers),
            Permit::EraseCustomers => settings.required_role(Permission::EraseCustomer),
            Permit::Costs
            | Permit::Promotions
            | Permit::Settings
            | Permit::Security
            | Permit::Staff
            | Permit::Edit
            | Permit::Invite
            | Permit::Manage => Role::Manager,
            Permit::Metrics | Permit::Admin => return None,
        })
    }

    /// Returns the permits of a role in a store.
    pub fn of_role(role: Role, settings: &Settings) -> BTreeSet<Permit> {
        Permit::matching(|permit| permit.role(settings).is_some_and(|needed| role >= needed))
    }

    /// Returns the scope that gives a lane's token this permit, or `None` if no scope does.
    pub fn token_scope(self) -> Option<TokenScope> {
        Some(match self {
            Permit::View | Permit::AddItems | Permit::Catalog | Permit::Costs => {
                TokenScope::Catalog
            }
            Permit::EditCustomers | Permit::CustomerTerms => TokenScope::Customers,
            Permit::Promotions => TokenScope::Promotions,
            Permit::Settings | Permit::Security => TokenScope::Settings,
            Permit::Staff => TokenScope::Employees,
            Permit::Invite => TokenScope::Invite,
            _ => return None,
        })
    }

    /// Returns the combinations of scopes that give this permit at head office. Any one of them is enough.
    pub fn access_scopes(self) -> &'static [&'static [AccessScope]] {
        use AccessScope::{Admin, Journals, Metrics, Publish, Read, Stores};
        match self {
            Permit::Public => &[&[]],
            Permit::View | Permit::Reports => &[&[Read]],
            Permit::Customers => &[&[Journals]],
            Permit::Costs => &[&[Journals], &[Publish]],
            Permit::AddItems
            | Permit::Catalog
            | Permit::Promotions
            | Permit::Settings
            | Permit::Edit => &[&[Publish]],
            Permit::EditCustomers
            | Permit::CustomerTerms
            | Permit::MergeCustomers
            | Permit::EraseCustomers => &[&[Journals, Publish]],
            Permit::Security | Permit::Staff => &[&[Publish, Stores]],
            Permit::Stock => &[&[Publish], &[Stores]],
            Permit::Invite | Permit::Manage => &[&[Stores]],
            Permit::Metrics => &[&[Metrics]],
            Permit::Admin => &[&[Admin]],
            Permit::Selling(_) => &[],
        }
    }

    fn matching(is_granted: impl Fn(&Permit) -> bool) -> BTreeSet<Permit> {
        Permit::all().filter(is_granted).collect()
    }
}

/// The part of a chain that a request concerns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reach {
    /// An operator who is limited to a region may send the request, and gets only that region's stores.
    Region,
    /// The request concerns all stores, so it is closed to an operator who is limited to a region.
    Chain,
}

/// The permit and the reach that a request needs.
///
/// Data and operations that both a page and head office's API offer have a constant here, and both use it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Access(pub Permit, pub Reach);

impl Access {
    /// Stock levels and transfers, without their costs.
    pub const STOCK: Access = Access(Permit::View, Reach::Region);
    /// Stores and their lanes, sales, problems and publications.
    pub const STORES: Access = Access(Permit::Reports, Reach::Region);
    /// Books, liabilities and the value of stock.
    pub const BOOKS: Access = Access(Permit::Costs, Reach::Region);
    /// Journal entries, including whole receipts.
    pub const JOURNALS: Access = Access(Permit::Customers, Reach::Region);
    /// Customers' details and balances, and gift card balances. They belong to no region.
    pub const CUSTOMERS: Access = Access(Permit::Customers, Reach::Chain);
    /// Placing and changing purchase orders.
    pub const ORDERING: Access = Access(Permit::Edit, Reach::Region);
    /// Dividing a warehouse's stock among stores.
    pub const ALLOCATION: Access = Access(Permit::Stock, Reach::Chain);
    /// Moving a store to another region.
    pub const REGIONS: Access = Access(Permit::Manage, Reach::Chain);
}

impl From<Permit> for Access {
    /// Some permits cover only things that all stores share.
    fn from(permit: Permit) -> Access {
        match permit {
            Permit::EditCustomers
            | Permit::CustomerTerms
            | Permit::MergeCustomers
            | Permit::EraseCustomers
            | Permit::Metrics
            | Permit::Admin => Access(permit, Reach::Chain),
            _ => Access(permit, Reach::Region),
        }
    }
}

/// A named set of permits at head office.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    JsonSchema,
    strum::Display,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum AccessScope {
    /// Read stores, totals, health and publications.
    Read,
    /// Read books, journals, feeds and customers, which contain costs, personal details and gift card numbers.
    Journals,
    /// Publish and withdraw changes, and read costs. Changing customers also needs `journals`, and changing
    /// employees also needs `stores`.
    Publish,
    /// Enroll and revoke stores and lanes.
    Stores,
    /// Read `/metrics`.
    Metrics,
    /// Manage accounts, tokens and alert targets, and read the audit log.
    Admin,
}

impl AccessScope {
    pub const ALL: [AccessScope; 6] = [
        AccessScope::Read,
        AccessScope::Journals,
        AccessScope::Publish,
        AccessScope::Stores,
        AccessScope::Metrics,
        AccessScope::Admin,
    ];
}

impl FromStr for AccessScope {
    type Err = serde::de::value::Error;

    fn from_str(text: &str) -> Result<AccessScope, Self::Err> {
        AccessScope::deserialize(serde::de::value::StrDeserializer::new(text))
    }
}

/// The authenticated person or program behind a request. The default value has no permits.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Actor {
    /// The recorded author. It comes from the credential, never from the request.
    pub name: String,
    pub permits: BTreeSet<Permit>,
    /// The region that an operator is limited to, or `None` for the whole chain.
    pub region: Option<String>,
}

impl Actor {
    /// Creates an actor who is recorded by their employee number. A former employee has no permits.
    pub fn employee(employee: &Employee, settings: &Settings) -> Actor {
        let permits = if employee.left {
            BTreeSet::new()
        } else {
            Permit::of_role(employee.role, settings)
        };
        Actor {
            name: employee.id.0.clone(),
            permits,
            region: None,
        }
    }

    /// Creates the actor for a lane's token, which is recorded as `program: NAME`.
    pub fn program(name: &str, scopes: &BTreeSet<TokenScope>) -> Actor {
        Actor {
            name: format!("program: {name}"),
            permits: Permit::matching(|permit| {
                permit.token_scope().is_some_and(|it| scopes.contains(&it))
            }),
            region: None,
        }
    }

    /// Creates the actor for a session or a token at head office.
    pub fn operator(
        name: impl Into<String>,
        scopes: &BTreeSet<AccessScope>,
        region: Option<String>,
    ) -> Actor {
        let has_all = |needed: &&[AccessScope]| needed.iter().all(|it| scopes.contains(it));
        Actor {
            name: name.into(),
            permits: Permit::matching(|permit| permit.access_scopes().iter().any(has_all)),
            region,
        }
    }

    /// Creates an actor with every permit, such as the owner of a store that has no manager yet.
    pub fn unrestricted(name: impl Into<String>) -> Actor {
        Actor {
            name: name.into(),
            permits: Permit::all().collect(),
            region: None,
        }
    }

    pub fn may(&self, permit: Permit) -> bool {
        permit == Permit::Public || self.permits.contains(&permit)
    }

    pub fn require(&self, permit: Permit) -> Result<(), AdminRefusal> {
        if !self.may(permit) {
            return Err(AdminRefusal::Forbidden(permit));
        }
        Ok(())
    }
}
