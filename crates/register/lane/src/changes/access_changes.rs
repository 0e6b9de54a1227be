//! Shows managers the new managers, tokens and lanes of the store.

use api::AccessNotice;
use catalog::{Locale, Reference as _, Role};
use i18n::register;
use ledger::{AccessChange, AccessGrant, AuditAction, LaneId};
use model::Register;

use super::Changes;
use crate::shared::Answer;

/// Counts the changes that the manager at this register has not read.
pub(crate) fn count_unread(changes: &[AccessChange], register: &Register, here: LaneId) -> u64 {
    let present = register.cashier.iter().chain(register.manager.as_deref());
    let manager = present.rev().find(|person| person.role == Role::Manager);
    let unread =
        |change: &&AccessChange| manager.is_some_and(|one| change.is_new_to(&one.employee, here));
    changes.iter().filter(unread).count() as u64
}

fn describe(grant: &AccessGrant, locale: Locale) -> String {
    match grant {
        AccessGrant::Manager { name } => register::AccessManager { name }.localize(locale),
        AccessGrant::SignIn { name } => register::AccessSignIn { name }.localize(locale),
        AccessGrant::Token { name } => register::AccessToken { name }.localize(locale),
        AccessGrant::Device { name, device } => {
            register::AccessDevice { name, device }.localize(locale)
        }
        AccessGrant::TokenEnded { name } => register::AccessTokenEnded { name }.localize(locale),
        AccessGrant::FormerManager { name } => {
            register::AccessFormerManager { name }.localize(locale)
        }
        AccessGrant::Lane { name } => register::AccessLane { name }.localize(locale),
    }
}

impl Changes {
    /// Marks the changes in `read` as read by the signed-in manager, and returns the rest, newest first.
    pub(crate) async fn review_access_changes(
        &self,
        manager: catalog::EmployeeId,
        mut read: Vec<u64>,
    ) -> Answer<Vec<AccessNotice>> {
        let mut notices: Vec<AccessNotice> = self.store.view_tentative(|store| {
            let settings = store.settings();
            let locale = settings.locale();
            let mut changes = store.access_changes()?;
            changes.retain(|change| change.is_new_to(&manager, self.store.identity().lane));

            let notices = changes.iter().rev().map(|change| {
                let at =
                    replica::StoreTime::default().local_time(change.at_ms, &settings.time_zone);
                let time = locale.format_date_time(at);
                let lane = store.lane(change.lane)?;
                let lane = lane.map_or_else(|| change.lane.short(), |lane| lane.name);
                let employee = store.employee(&change.author.as_str().into());
                let author = employee.map_or_else(|| change.author.clone(), |one| one.name);
                Ok(AccessNotice {
                    id: change.at_ms,
                    summary: describe(&change.grant, locale),
                    origin: if author.is_empty() {
                        time
                    } else {
                        register::AccessOrigin { time, lane, author }.localize(locale)
                    },
                })
            });
            notices.collect()
        })?;

        read.sort_unstable();
        read.dedup();
        read.retain(|id| notices.iter().any(|notice| notice.id == *id));

        if !read.is_empty() {
            notices.retain(|notice| !read.contains(&notice.id));
            let action = AuditAction::ReviewedAccess(read);
            self.store.audit(&manager.0, action).await?;
        }

        Ok(notices)
    }
}
