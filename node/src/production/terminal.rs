//! A card terminal's setup, as it is stored or given on the command line.

use std::sync::Arc;

use cards::{CardProvider, CardTerminal, TerminalSite, TerminalValues};
use i18n::{Text, device};
use lane::Identity;
use serde::{Deserialize, Serialize};

use super::{LaneOptions, RELEASE_VERSION};

#[derive(Clone, Serialize, Deserialize)]
pub struct TerminalConfig {
    pub provider: String,
    pub values: TerminalValues,
}

impl TerminalConfig {
    /// Returns the terminal on the command line, if there is one. Its credentials tell which provider it belongs to.
    pub fn from_options(options: &LaneOptions) -> Option<TerminalConfig> {
        let address = options.terminal.as_ref()?;
        let mut values = options.terminal_key.clone().unwrap_or_default();
        let provider = card_providers::for_credentials(&values)?.id().to_owned();

        values.extend((**address).clone());
        Some(TerminalConfig { provider, values })
    }

    pub fn provider(&self) -> Result<&'static dyn CardProvider, Text> {
        card_providers::find(&self.provider).ok_or(device::NOT_SET_UP)
    }

    pub fn connect(&self, lane: &Identity) -> Result<Arc<dyn CardTerminal>, Text> {
        let site = TerminalSite {
            lane: lane.lane,
            lane_number: lane.number,
            release: RELEASE_VERSION,
        };
        self.provider()?.connect(&self.values, &site)
    }

    /// Returns the setup without its secrets.
    pub fn to_setup(&self, has_fallback: bool) -> api::TerminalSetup {
        let fields = self
            .provider()
            .map_or(&[][..], |provider| provider.fields());
        let mut values = self.values.clone();
        for field in fields.iter().filter(|field| field.kind.is_hidden()) {
            values.remove(field.id);
        }

        api::TerminalSetup::Integrated {
            provider: self.provider.clone(),
            values,
            has_fallback,
        }
    }

    /// Returns `NAME@ADDRESS`.
    pub fn describe(&self) -> String {
        let [name, address] =
            [TerminalValues::NAME, TerminalValues::ADDRESS].map(|id| self.values.text(id));
        format!("{name}@{address}")
    }
}

/// Parses `--terminal`.
pub fn parse_address(text: &str) -> Result<TerminalValues, String> {
    let (name, address) = text
        .rsplit_once('@')
        .ok_or("write it as POI-1@192.168.1.20:10000")?;

    let mut values = TerminalValues::default();
    values.set(TerminalValues::NAME, name);
    values.set(TerminalValues::ADDRESS, address);
    Ok(values)
}

/// Reads the `--terminal-key` file. Errors never quote the file, because it contains secrets.
pub fn read_key(file: &str) -> Result<TerminalValues, String> {
    let text = std::fs::read_to_string(file).map_err(|error| error.to_string())?;
    let table: toml::Table = toml::from_str(&text).map_err(|error| error.message().to_owned())?;

    let mut values = TerminalValues::default();
    for (id, value) in table {
        match value {
            toml::Value::String(text) => values.set(&id, text),
            other => values.set(&id, other.to_string()),
        }
    }

    if card_providers::for_credentials(&values).is_none() {
        return Err(
            "no card provider has these keys: see the manual's page on card terminals".to_owned(),
        );
    }
    Ok(values)
}
