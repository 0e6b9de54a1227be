//! Chooses the register's Wi-Fi network.

use api::{DeviceSecret, Query, QueryReply, WifiFault, WifiNetwork, WifiSecurity};

use crate::sheet::{
    FieldValues, Page, PageTable, Sheet, SheetContext, SheetEvent, TableCell, TableRow, Tone,
};
use crate::state::Model;

const PASSWORD: &str = "password";
const CONNECT: &str = "connect";
const SEARCH: &str = "search";

#[derive(Clone, Default)]
pub(crate) struct WifiSheet {
    networks: Option<Vec<WifiNetwork>>,
    chosen: Option<WifiNetwork>,
}

fn row_id(network: &WifiNetwork) -> String {
    format!("network-{}", network.name)
}

impl Sheet for WifiSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        if let Some(network) = &self.chosen {
            let password = model
                .text_field(PASSWORD, "devices-mail-password")
                .masked()
                .required()
                .hint(model.localize("wifi-symbols"));
            let is_secured = network.security != WifiSecurity::Open;
            return Page::new(&network.name)
                .blocks(is_secured.then(|| password.submits(CONNECT)))
                .button(model.primary_button(CONNECT, "enrollment-connect"))
                .back(SEARCH);
        }

        let row = |network: &WifiNetwork| {
            let state = if network.is_connected {
                model.localize("lane-reached")
            } else {
                ""
            };
            TableRow::pickable(row_id(network))
                .cell(&network.name)
                .cell(TableCell::toned(state, Tone::Good))
        };

        let table = self.networks.as_ref().map(|networks| {
            PageTable::new(model)
                .left("", 3.0)
                .left("", 1.0)
                .rows(networks.iter().map(row))
                .when_empty("wifi-none")
        });

        model
            .page("action-wifi")
            .blocks(table)
            .button(model.button(SEARCH, "wifi-search"))
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Opened | SheetEvent::Pressed(SEARCH) => {
                self.chosen = None;
                cx.request(SEARCH, Query::Wifi { connect: None });
            }
            SheetEvent::Picked(id) => {
                self.chosen = self
                    .networks
                    .iter()
                    .flatten()
                    .find(|it| row_id(it) == id)
                    .cloned();
                cx.set(PASSWORD, "");
                cx.focus(PASSWORD);
            }
            SheetEvent::Pressed(CONNECT) if let Some(network) = self.chosen.clone() => {
                let password = DeviceSecret(cx.values().raw(PASSWORD).to_owned());
                let connect = Some((network, password));
                cx.request(CONNECT, Query::Wifi { connect });
            }
            SheetEvent::Reply(_, QueryReply::Wifi(Ok(networks))) => {
                self.networks = Some(networks);
                self.chosen = None;
            }
            SheetEvent::Reply(_, QueryReply::Wifi(Err(fault))) => match fault {
                WifiFault::Unmanaged => cx.show_fault(None, "wifi-unmanaged"),
                WifiFault::NoAdapter => cx.show_fault(None, "wifi-no-adapter"),
                WifiFault::Password => cx.show_fault(Some(PASSWORD), "wifi-wrong-password"),
                WifiFault::NotConnected => cx.show_fault(None, "wifi-not-connected"),
            },
            _ => {}
        }
    }
}
