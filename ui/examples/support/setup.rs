//! The fake lane's replies for setup.

use api::{Query, QueryReply, SetupFault, WifiFault, WifiNetwork, WifiSecurity};

use super::FakeLaneState;

/// The only invitation code that the fake store issues and accepts.
pub const JOIN_CODE: &str = "4F7K-2MPX-9QRT-8WZ1";
/// A store name for which setup fails as if the disk were full.
pub const UNSAVABLE_NAME: &str = "Unsavable";

impl FakeLaneState {
    pub(super) fn setup_reply(&mut self, query: Query) -> QueryReply {
        match query {
            Query::MachineTimeZone => {
                QueryReply::MachineTimeZone(Some("America/Chicago".to_owned()))
            }
            Query::SetUp { store: new } if new.name == UNSAVABLE_NAME => {
                QueryReply::SetUp(Err(SetupFault::NotSaved))
            }
            Query::SetUp { store: new } => {
                self.is_new = false;
                self.set_language(new.language);
                let owner = self
                    .staff()
                    .employees
                    .iter_mut()
                    .find(|one| one.id.0 == "401");
                owner.expect("the fake store has a manager").pin_hash = new.pin.0.clone();
                self.new_store = Some(*new);
                QueryReply::SetUp(Ok(Some(api::NewOwner {
                    employee: "401".into(),
                    recovery_key: Some(super::backup::key()),
                })))
            }
            Query::Join { code, .. } if code == JOIN_CODE => {
                self.is_new = false;
                QueryReply::Join(Ok(()))
            }
            Query::Join { .. } => QueryReply::Join(Err(SetupFault::JoinCode)),
            Query::Restore { .. } => QueryReply::Restore(Err(api::RestoreFault::NotFound)),
            Query::RestoreStatus => QueryReply::RestoreStatus(api::RestoreProgress {
                drives: vec!["/media/KINGSTON".to_owned()],
                percent_done: 0,
            }),
            Query::Wifi {
                connect: Some((_, password)),
            } if password.0 != "secret" => QueryReply::Wifi(Err(WifiFault::Password)),
            Query::Rejoin { .. } => QueryReply::Rejoin(Ok(())),
            Query::SetDataAside => QueryReply::SetDataAside(Ok(())),
            Query::Wifi { connect } => QueryReply::Wifi(Ok(vec![WifiNetwork {
                name: "Shop".to_owned(),
                security: WifiSecurity::Wpa,
                is_connected: connect.is_some(),
            }])),
            other => panic!("the window never sends {}", other.name()),
        }
    }
}
