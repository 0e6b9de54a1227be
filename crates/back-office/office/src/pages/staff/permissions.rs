//! The lowest role that may perform each action at a register, and each role's limits.

use catalog::{Permission, Record, RoleLimits, Settings};
use maud::html;

use super::{ROLES, read_role, role_key, role_name, role_options};
use crate::form::{self, field};
use crate::{Cx, PageResult, t};

/// The permissions by heading. Each label is also the name of its field.
const GROUPS: [(&str, &[(Permission, &str)]); 5] = [
    (
        "staff-selling",
        &[
            (Permission::ChangeQuantity, "staff-can-change-quantity"),
            (Permission::OverridePrice, "staff-can-override-price"),
            (Permission::OverrideTax, "staff-can-override-tax"),
            (Permission::CustomAmount, "staff-can-custom-amount"),
            (Permission::VoidLine, "staff-can-void-line"),
            (Permission::VoidSale, "staff-can-void-sale"),
            (Permission::Suspend, "staff-can-suspend"),
            (Permission::Resume, "staff-can-resume"),
            (Permission::TakeOver, "staff-can-take-over"),
            (Permission::AcceptCheck, "staff-can-accept-check"),
            (Permission::DeferCard, "staff-can-defer-card"),
            (Permission::AcceptRisk, "staff-can-accept-risk"),
            (Permission::Training, "staff-can-training"),
        ],
    ),
    (
        "staff-cash",
        &[
            (Permission::OpenDay, "staff-can-open-day"),
            (Permission::CloseDay, "staff-can-close-day"),
            (Permission::CloseStore, "staff-can-close-store"),
            (Permission::SetClock, "staff-can-set-clock"),
            (Permission::OpenDrawer, "staff-can-open-drawer"),
            (Permission::AssignDrawer, "staff-can-assign-drawer"),
            (Permission::NoSale, "staff-can-no-sale"),
            (Permission::CashDrop, "staff-can-cash-drop"),
            (Permission::PayIn, "staff-can-pay-in"),
            (Permission::PayOut, "staff-can-pay-out"),
            (Permission::CountDrawer, "staff-can-count-drawer"),
            (Permission::CorrectDrawer, "staff-can-correct-drawer"),
            (Permission::ReportX, "staff-can-report-x"),
            (Permission::ReportZ, "staff-can-report-z"),
        ],
    ),
    (
        "staff-returns",
        &[
            (Permission::Return, "staff-can-return"),
            (Permission::ReturnLate, "staff-can-return-late"),
            (
                Permission::ReturnUnreceipted,
                "staff-can-return-unreceipted",
            ),
            (Permission::BottleReturn, "staff-can-bottle-return"),
            (Permission::ExceedLimit, "staff-can-exceed-limit"),
            (
                Permission::OverrideRefundMethod,
                "staff-can-override-refund-method",
            ),
            (Permission::VoidReceipt, "staff-can-void-receipt"),
        ],
    ),
    (
        "nav-items",
        &[
            (Permission::AddItem, "staff-can-add-item"),
            (Permission::EditItem, "staff-can-edit-item"),
            (Permission::ReceiveStock, "staff-can-receive-stock"),
            (Permission::CountStock, "staff-can-count-stock"),
            (Permission::AdjustStock, "staff-can-adjust-stock"),
            (Permission::TransferStock, "staff-can-transfer-stock"),
        ],
    ),
    (
        "nav-customers",
        &[
            (Permission::EditCustomer, "staff-can-edit-customer"),
            (
                Permission::EditCustomerTerms,
                "staff-can-edit-customer-terms",
            ),
            (Permission::MergeCustomers, "staff-can-merge-customers"),
            (Permission::EraseCustomer, "staff-can-erase-customer"),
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
        let fields = permissions.iter().map(|&(permission, label)| {
            field(cx, label, label)
                .select(role_options(cx))
                .value(role_key(settings.required_role(permission)))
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
            field(cx, &format!("{label}-{}", role_key(role)), label)
                .decimal()
                .value(amount.unwrap_or_default())
        });
        let discount = field(cx, &format!("discount-{}", role_key(role)), "staff-discount-limit").integer().value(settings.discount_percent(role));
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
    for &(permission, name) in GROUPS.iter().flat_map(|(_, permissions)| *permissions) {
        if let Some(role) =
            read_role(cx, name).filter(|role| *role != settings.required_role(permission))
        {
            settings.permissions.insert(permission, role);
        }
    }
    for role in ROLES {
        let percent = cx.read_integer(&format!("discount-{}", role_key(role)), 0, 100);
        let percent = percent.and_then(|it| u32::try_from(it).ok());
        if percent != Some(settings.discount_percent(role)) {
            settings
                .role_limits
                .entry(role)
                .or_default()
                .discount_percent = percent;
        }

        for (label, minor) in amounts(settings.role_limits.entry(role).or_default()) {
            let name = format!("{label}-{}", role_key(role));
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
    let change = admin::AdminCommand::SaveRecords(vec![Record::Settings(settings)]);
    cx.save_form(change, &cx.own_url(), "staff-permissions-saved", page)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_permission_is_listed() {
        // The error for an unknown variant names all of them.
        let error = serde_json::from_str::<Permission>("\"?\"")
            .unwrap_err()
            .to_string();
        let mut all = Vec::from_iter(
            error
                .split('`')
                .skip(3)
                .step_by(2)
                .map(|name| format!("staff-can-{name}")),
        );
        let mut listed = Vec::from_iter(GROUPS.iter().flat_map(|group| group.1).map(|it| it.1));
        all.sort();
        listed.sort_unstable();
        assert_eq!(all, listed);
    }
}
