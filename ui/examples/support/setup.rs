//! The fake lane's replies for setup.

use api::{MachineRequest, Query, QueryReply, SetupFault, WifiFault, WifiNetwork, WifiSecurity};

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
            Query::SetUp(new) if new.name == UNSAVABLE_NAME => {
                QueryReply::SetupFailed(SetupFault::NotSaved)
            }
            Query::SetUp(new) => {
                self.is_new = false;
                self.set_language(new.language);
                let owner = self
                    .staff()
                    .employees
                    .iter_mut()
                    .find(|one| one.id.0 == "401");
                owner.expect("the fake store has a manager").pin_hash = new.pin.0.clone();
                self.new_store = Some(*new);
                QueryReply::SetUp {
                    employee: "401".into(),
                    recovery_key: Some(super::backup::key()),
                }
            }
            Query::Join { code, .. } if code == JOIN_CODE => {
                self.is_new = false;
                QueryReply::Joined
            }
            Query::Join { .. } => QueryReply::SetupFailed(SetupFault::JoinCode),
            Query::Restore(_) => QueryReply::Restored(Err(api::RestoreFault::NotFound)),
            Query::RestoreStatus => QueryReply::RestoreStatus {
                drives: vec!["/media/KINGSTON".to_owned()],
                percent_done: 0,
            },
            Query::Machine(MachineRequest::ConnectWifi(_, password)) if password.0 != "secret" => {
                QueryReply::Wifi(Err(WifiFault::Password))
            }
            Query::Machine(request) => QueryReply::Wifi(Ok(vec![WifiNetwork {
                name: "Shop".to_owned(),
                security: WifiSecurity::Wpa,
                is_connected: request != MachineRequest::ListWifi,
            }])),
            other => panic!("the window never sends {}", other.name()),
        }
    }
}
