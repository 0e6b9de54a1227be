//! Fixed replies to the requests that a lane leaves to the program around it: those about the machine's network,
//! drives and devices. `tests/register` sends them to the real program.

use api::{
    BackOfficeReply, BackOfficeRequest, NewStore, Query, QueryReply, SetupFault, WifiFault,
    WifiNetwork, WifiSecurity,
};
use lane::Answer;

use super::market::usd;
use super::{TestLane, devices};

/// The only invitation code with which the machine finds a store.
pub const JOIN_CODE: &str = "4F7K-2MPX-9QRT-8WZ1";
/// A store name for which setup fails as if the disk were full.
pub const UNSAVABLE_NAME: &str = "Unsavable";

#[derive(Default)]
pub struct Machine {
    pub devices: api::DeviceSetup,
    /// The input with which the store was set up.
    pub new_store: Option<NewStore>,
}

impl TestLane {
    /// Returns `None` for a query that the lane answers.
    pub(super) fn answer_as_machine(&mut self, query: &Query) -> Option<Answer<QueryReply>> {
        let reply = match query.clone() {
            Query::Devices { request } => {
                let reply =
                    devices::handle(&mut self.machine.devices, request, self.settings.language);
                return Some(reply.map(QueryReply::Devices));
            }
            Query::MachineTimeZone => {
                QueryReply::MachineTimeZone(Some("America/Chicago".to_owned()))
            }
            Query::SetUp { store } => QueryReply::SetUp(self.set_up(*store).map(Some)),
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
            Query::Rejoin { .. } => QueryReply::Rejoin(Ok(())),
            Query::SetDataAside => QueryReply::SetDataAside(Ok(())),
            Query::Wifi {
                connect: Some((_, password)),
            } if password.0 != "secret" => QueryReply::Wifi(Err(WifiFault::Password)),
            Query::Wifi { connect } => QueryReply::Wifi(Ok(vec![WifiNetwork {
                name: "Shop".to_owned(),
                security: WifiSecurity::Wpa,
                is_connected: connect.is_some(),
            }])),
            Query::BackOffice {
                request: BackOfficeRequest::OpenHere,
            } => QueryReply::BackOffice(BackOfficeReply::NoBrowser),
            Query::BackOffice {
                request: BackOfficeRequest::Attention,
            } => QueryReply::BackOffice(BackOfficeReply::Attention {
                notices: vec![api::AttentionNotice {
                    title: "Register 1 was $200.00 over".to_owned(),
                    detail: "Ann Miller · Thursday".to_owned(),
                    at_stake: Some(usd("200.00")),
                }],
            }),
            _ => return None,
        };
        Some(Ok(reply))
    }

    fn set_up(&mut self, new: NewStore) -> Result<api::NewOwner, SetupFault> {
        if new.name == UNSAVABLE_NAME {
            return Err(SetupFault::NotSaved);
        }

        self.open_with(Vec::new());
        self.is_new = false;
        self.settings.language = new.language;
        self.machine.new_store = Some(new.clone());

        let pin = new.pin.0.clone();
        self.store().with_lane(1, async move |lane| {
            lane.changes.set_up_store(new, pin).await
        })
    }
}
