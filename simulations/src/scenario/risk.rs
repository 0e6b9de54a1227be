//! The offline policy that a scenario's store runs with.

use catalog::{OfflinePolicy, OfflineRule, ResourceKind};
use serde::{Deserialize, Serialize};

/// The limit that the product ships with, in cents. It is repeated here so that the checks do not depend on
/// the code under test.
const DEFAULT_RISK_MAX_MINOR: u32 = 100_000;
/// A limit that a short run can reach, in cents.
const LOW_RISK_MAX_MINOR: u32 = 10_000;

/// The risks that a lane may take when the store cannot confirm a limited resource.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RiskPolicy {
    /// The settings that the product ships with.
    #[default]
    Default,
    /// Nothing may be spent without confirmation, even with a manager's approval.
    Refuse,
    /// Like the default, but store-wide offers are accepted too, and the daily limit is low.
    Accept,
}

impl RiskPolicy {
    pub(crate) fn to_settings(self) -> OfflinePolicy {
        use ResourceKind::*;
        let mut policy = OfflinePolicy::default();
        match self {
            RiskPolicy::Default => {}
            RiskPolicy::Refuse => {
                let kinds = [
                    Offer,
                    CustomerLimit,
                    Coupon,
                    Voucher,
                    StoredValue,
                    Points,
                    Account,
                    Refund,
                    Sale,
                ];
                policy.rules = kinds.map(|kind| (kind, OfflineRule::Refuse)).into();
            }
            RiskPolicy::Accept => {
                policy.rules = [(Offer, OfflineRule::Accept)].into();
                policy.risk_max_minor = Some(LOW_RISK_MAX_MINOR);
            }
        }
        policy
    }

    /// Returns whether a person or a setting may accept that this kind of resource is spent twice.
    pub(crate) fn allows(self, kind: ResourceKind) -> bool {
        match self {
            RiskPolicy::Default => kind != ResourceKind::Offer,
            // The policy leaves these at their defaults.
            RiskPolicy::Refuse => matches!(
                kind,
                ResourceKind::Serial
                    | ResourceKind::Stock
                    | ResourceKind::UnreceiptedRefund
                    | ResourceKind::OfflineCards
            ),
            RiskPolicy::Accept => true,
        }
    }

    /// Returns the most that one lane may risk per business day, in cents.
    pub(crate) fn daily_limit_minor(self) -> i64 {
        i64::from(match self {
            RiskPolicy::Default | RiskPolicy::Refuse => DEFAULT_RISK_MAX_MINOR,
            RiskPolicy::Accept => LOW_RISK_MAX_MINOR,
        })
    }
}
