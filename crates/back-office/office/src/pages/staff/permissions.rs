//! The lowest role that may perform each action at a register, and each role's limits.

use catalog::{Permission, Record, RoleLimits, Settings};
use maud::html;

use super::{ROLES, read_role, role_name, role_options};
use crate::form::{self, field};
use crate::{Cx, PageResult, t};

/// The permissions by heading.
const GROUPS: [(&str, &[Permission]); 5] = [
    (
        "staff-selling",
        &[
            Permission::ChangeQuantity,
            Permission::OverridePrice,
            Permission::OverrideTax,
            Permission::CustomAmount,
            Permission::VoidLine,
            Permission::VoidSale,
            Permission::Suspend,
            Permission::Resume,
            Permission::TakeOver,
            Permission::AcceptCheck,
            Permission::DeferCard,
            Permission::AcceptRisk,
            Permission::Training,
        ],
    ),
    (
        "staff-cash",
        &[
            Permission::OpenDay,
            Permission::CloseDay,
            Permission::CloseStore,
            Permission::SetClock,
            Permission::OpenDrawer,
            Permission::AssignDrawer,
            Permission::NoSale,
            Permission::CashDrop,
            Permission::PayIn,
            Permission::PayOut,
            Permission::CountDrawer,
            Permission::CorrectDrawer,
            Permission::ManageSafe,
            Permission::CorrectTender,
            Permission::ReportX,
            Permission::ReportZ,
        ],
    ),
    (
        "staff-returns",
        &[
            Permission::Return,
            Permission::ReturnLate,
            Permission::ReturnUnreceipted,
            Permission::BottleReturn,
            Permission::ExceedLimit,
            Permission::OverrideRefundMethod,
            Permission::VoidReceipt,
        ],
    ),
    (
        "nav-items",
        &[
            Permission::AddItem,
            Permission::EditItem,
            Permission::ReceiveStock,
            Permission::CountStock,
            Permission::AdjustStock,
            Permission::TransferStock,
        ],
    ),
    (
        "nav-customers",
        &[
            Permission::EditCustomer,
            Permission::EditCustomerTerms,
            Permission::MergeCustomers,
            Permission::EraseCustomer,
        ],
    ),
];

fn amounts(limits: &mut RoleLimits) -> [(&'static str, &mut Option<u32>); 3] {
    [
        ("staff-can-override-price", &mut limits.price_off_minor),
        ("staff-can-pay-out", &mut limits.pay_out_minor),
        ("staff-can-return", &mut limits.return_minor),
    ]
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let settings = cx.records()?.settings.clone();
    let groups = GROUPS.map(|(heading, permissions)| {
        let fields = permissions.iter().map(|&permission| {
            // The name of a field is also the id of its label.
            let name = format!("staff-can-{permission}");
            field(cx, &name, t!(cx, name))
                .select(role_options(cx))
                .value(settings.required_role(permission))
        });
        cx.card(heading, crate::widgets::list(fields))
    });

    let limits = ROLES.map(|role| {
        let mut limits = settings.role_limits.get(&role).copied().unwrap_or_default();
        let fields = amounts(&mut limits).map(|(label, minor)| {
            let amount = minor.map(|it| {
                cx.locale
                    .format_decimal(cx.amount(it.into()))
            });
            field(cx, &format!("{label}-{role}"), label)
                .decimal()
                .value(amount.unwrap_or_default())
        });
        let discount = field(cx, &format!("discount-{role}"), "staff-discount-limit").integer().value(settings.discount_percent(role));
        let heading = t!(
            cx,
            "staff-limits",
            role = role_name(cx, role),
            currency = cx.currency()
        );
        cx.card(
            &heading,
            html! { .list role="group" aria-label=(heading) { (discount) @for field in fields { (field) } } },
        )
    });

    let body = html! {
        (super::tabs(cx))
        (cx.hint("staff-permissions-hint"))
        form method="post" action=(cx.own_url()) novalidate {
            (form::nonce())
            (form::hidden("seen", &fingerprint(&settings)))
            .permissions { @for card in groups.iter().chain(&limits) { (card) } }
            .save-bar { button.btn.go { (t!(cx, "form-save")) } }
        }
    };
    cx.page("staff-permissions", body)
}

/// Identifies the values that a form was showing.
fn fingerprint(settings: &Settings) -> String {
    serde_json::json!([settings.permissions, settings.role_limits]).to_string()
}

pub(super) fn save(cx: &Cx) -> PageResult {
    let mut settings = Settings::clone(&cx.records()?.settings);
    let current = fingerprint(&settings);
    for &permission in GROUPS.iter().flat_map(|(_, permissions)| *permissions) {
        let name = format!("staff-can-{permission}");
        if let Some(role) =
            read_role(cx, &name).filter(|role| *role != settings.required_role(permission))
        {
            settings.permissions.insert(permission, role);
        }
    }
    for role in ROLES {
        let percent = cx.read_integer(&format!("discount-{role}"), 0, 100);
        let percent = percent.and_then(|it| u32::try_from(it).ok());
        if percent != Some(settings.discount_percent(role)) {
            settings
                .role_limits
                .entry(role)
                .or_default()
                .discount_percent = percent;
        }

        for (label, minor) in amounts(settings.role_limits.entry(role).or_default()) {
            let name = format!("{label}-{role}");
            let amount = cx.if_given(&name, Cx::read_money);
            *minor = amount.map(|it| it.minor().try_into().unwrap_or(u32::MAX));
        }
    }
    settings
        .role_limits
        .retain(|_, limits| *limits != RoleLimits::default());
    // A repeated form is out of date too, but it changes nothing.
    if cx.param("seen") != current && fingerprint(&settings) != current {
        return Err(cx.invalid("staff-permissions-stale"));
    }
    cx.save_record(
        Record::Settings(settings),
        &cx.own_url(),
        "staff-permissions-saved",
        page,
    )
}

#[cfg(test)]
mod tests {
    use itertools::{Itertools, assert_equal};

    use super::*;

    #[test]
    fn every_permission_is_listed() {
        // The error for an unknown variant names all of them.
        let error = serde_json::from_str::<Permission>("\"?\"")
            .unwrap_err()
            .to_string();
        let all = error.split('`').skip(3).step_by(2).sorted();

        let listed = GROUPS
            .iter()
            .flat_map(|group| group.1)
            .map(Permission::to_string);
        assert_equal(listed.sorted(), all.clone());

        let messages = include_str!("../../../texts/en.ftl").lines();
        let labeled =
            messages.filter_map(|line| line.strip_prefix("staff-can-")?.split(' ').next());
        assert_equal(labeled.sorted(), all);
    }
}
