//! First-time setup: creates a store or joins one. It cannot be closed until the register can sell.
//!
//! Nothing is sent to the lane before the last step of input, so every step can be revisited until then.

mod pages;

use api::{FirstRun, NewStore, Query, QueryReply, SetupFault};
use catalog::{Country, Locale};
use model::{Command, Pin, SessionCommand};

use super::employees::checked_new_pin;
use super::store_fields::{
    self as fields, CODE, COUNTRY, LANGUAGE, NAME, OWNER, PIN, REGISTER_NAME, TAX_NUMBER,
    TIME_ZONE, rate_id,
};
use crate::commands::Action;
use crate::sheet::{FieldValues, Page, Sheet, SheetContext, SheetEvent};
use crate::state::Model;

const TAX_INCLUDED: &str = "tax-included";
const ROUNDS_CASH: &str = "rounds-cash";
const PIN_AGAIN: &str = "pin-again";
const NEXT: &str = "next";
const BACK: &str = "back";
const NEW_STORE: &str = "new-store";
const JOIN_STORE: &str = "join-store";
const RESTORE_STORE: &str = "restore-store";
const DEVICES: &str = "devices";
const CALIBRATE: &str = "calibrate";
const WIFI: &str = "wifi";
const SHUT_DOWN: &str = "shut-down";

/// The number of rate fields where the rates are unknown: the standard rate and a reduced one.
const ASKED_RATES: usize = 2;

#[derive(Clone, Copy, Default, PartialEq)]
enum Step {
    #[default]
    Welcome,
    Country,
    Store,
    Owner,
    Items,
    /// The store exists from here on. Devices come first, so that the recovery key can be printed.
    Devices,
    RecoveryKey,
    Join,
}

/// Where the first items come from. The names are the ids of the tiles.
#[derive(Clone, Copy, Default, PartialEq, strum::EnumString, strum::AsRefStr)]
enum ItemSource {
    #[default]
    #[strum(serialize = "items-none")]
    None,
    #[strum(serialize = "items-sample")]
    Sample,
    #[strum(serialize = "items-file")]
    File,
}

#[derive(Clone, Default)]
pub struct SetupSheet {
    can_join: bool,
    step: Step,
    items: ItemSource,
    machine_time_zone: Option<String>,
    is_waiting: bool,
    recovery_key: Option<api::RecoveryKeyText>,
}

fn country(values: &FieldValues) -> Option<Country> {
    Country::find(values.text(COUNTRY))
}

fn rate_count(country: Country) -> usize {
    let known = country.vat().map_or(0, |vat| vat.rates.len());
    known.max(ASKED_RATES)
}

/// Shows the window in the chosen language, with the formats of the chosen country.
fn update_locale(cx: &mut SheetContext<'_>) {
    let values = cx.values();
    let locale = Locale::new(fields::language(values), values.text(COUNTRY).parse().ok());
    cx.model.setup_locale = Some(locale);
}

impl SetupSheet {
    pub fn new(kind: FirstRun) -> SetupSheet {
        SetupSheet {
            can_join: kind == FirstRun::NoLane,
            ..SetupSheet::default()
        }
    }

    /// Suggests the time zone and the taxes of the chosen country.
    fn apply_country(&self, cx: &mut SheetContext<'_>) {
        update_locale(cx);
        let Some(country) = country(cx.values()) else {
            return;
        };
        let mut zones = country.time_zones();
        let local = zones.find(|zone| Some(*zone) == self.machine_time_zone.as_deref());
        let zone = local.or_else(|| country.time_zones().next());
        cx.set(TIME_ZONE, zone.unwrap_or_default());
        cx.set_on(TAX_INCLUDED, !country.adds_sales_tax());
        cx.set_on(ROUNDS_CASH, false);
        let rates = country.vat().map(|vat| vat.rates).unwrap_or_default();
        for index in 0..rate_count(country) {
            let text = rates
                .get(index)
                .map(|rate| fields::rate_text(*rate, cx.model.locale()));
            cx.set(rate_id(index), text.unwrap_or_default());
        }
    }

    fn new_store(&self, cx: &mut SheetContext<'_>) -> Option<NewStore> {
        let country = country(cx.values())?;
        let tax_rates = fields::read_rates(cx, rate_count(country))?;
        let values = cx.values();
        Some(NewStore {
            name: values.string(NAME),
            address: fields::address(values),
            tax_number: values.string(TAX_NUMBER),
            country: country.code.to_owned(),
            time_zone: values.string(TIME_ZONE),
            language: fields::language(values),
            tax_rates,
            tax_included: values.is_on(TAX_INCLUDED),
            rounds_cash: values.is_on(ROUNDS_CASH),
            owner_name: values.string(OWNER),
            pin: Pin(values.string(PIN)),
            with_sample_data: self.items == ItemSource::Sample,
        })
    }

    /// Moves to a step. If it starts with a text field, focusing that field opens the on-screen keyboard.
    fn go_to(&mut self, step: Step, cx: &mut SheetContext<'_>) {
        self.step = step;
        match step {
            Step::Store => cx.focus(NAME),
            Step::Owner => cx.focus(OWNER),
            Step::Join => cx.focus(CODE),
            _ => {}
        }
    }

    /// Leaves a step of input, unless one of its own fields is at fault.
    fn advance(&mut self, cx: &mut SheetContext<'_>, next: Step) {
        let Some(new) = self.new_store(cx) else {
            return;
        };
        if self.step == Step::Owner && checked_new_pin(cx).is_none() {
            return;
        }
        match new.validate() {
            Err(fault) if step_of(fault) == Some(self.step) => fields::show_fault(cx, fault),
            _ => self.go_to(next, cx),
        }
    }

    fn go_forward(&mut self, cx: &mut SheetContext<'_>) {
        match self.step {
            Step::Welcome => self.step = Step::Country,
            Step::Country => self.advance(cx, Step::Store),
            Step::Store => self.advance(cx, Step::Owner),
            Step::Owner => self.advance(cx, Step::Items),
            Step::Items => {
                if let Some(new) = self.new_store(cx) {
                    self.request(
                        cx,
                        Query::SetUp {
                            store: Box::new(new),
                        },
                    );
                }
            }

            Step::Devices => self.step = Step::RecoveryKey,
            Step::RecoveryKey => {
                cx.close();
                if self.items == ItemSource::File {
                    cx.open(super::back_office::BackOfficeSheet::for_import());
                }
            }

            Step::Join => {
                let values = cx.values();
                let query = Query::Join {
                    code: values.string(CODE),
                    lane_name: values.string(REGISTER_NAME),
                    language: fields::language(values),
                };
                self.request(cx, query);
            }
        }
    }

    fn request(&mut self, cx: &mut SheetContext<'_>, query: Query) {
        self.is_waiting = true;
        cx.clear_banner();
        cx.request("setup", query);
    }

    fn previous_step(&self) -> Option<Step> {
        match self.step {
            Step::Welcome | Step::Devices => None,
            Step::Country | Step::Join => Some(Step::Welcome),
            Step::Store => Some(Step::Country),
            Step::Owner => Some(Step::Store),
            Step::Items => Some(Step::Owner),
            Step::RecoveryKey => Some(Step::Devices),
        }
    }

    fn handle_press(&mut self, id: &str, cx: &mut SheetContext<'_>) {
        match id {
            NEXT | NEW_STORE => self.go_forward(cx),
            BACK => self.step = self.previous_step().unwrap_or(self.step),
            JOIN_STORE => self.go_to(Step::Join, cx),
            RESTORE_STORE => cx.open(super::restore::RestoreSheet::default()),
            WIFI => cx.open(super::wifi::WifiSheet::default()),
            SHUT_DOWN => cx.perform(Action::ShutDown),
            CALIBRATE => cx.perform(Action::Calibrate),
            DEVICES => cx.perform(Action::Devices),
            _ => {
                self.items = id.parse().unwrap_or(self.items);
                cx.focus(NEXT);
            }
        }
    }

    fn handle_reply(&mut self, reply: QueryReply, cx: &mut SheetContext<'_>) {
        match reply {
            QueryReply::MachineTimeZone(zone) => {
                let local = zone.as_deref().and_then(Country::of_time_zone);
                self.machine_time_zone = zone;
                if country(cx.values()).is_none()
                    && let Some(local) = local
                {
                    cx.set(COUNTRY, local.code);
                    self.apply_country(cx);
                }
            }
            QueryReply::SetUp(Ok(Some(owner))) => {
                self.recovery_key = owner.recovery_key;
                self.step = Step::Devices;
                self.is_waiting = false;
                cx.model.setup_locale = None;

                let employee = owner.employee;
                let pin = Pin(cx.text(PIN).to_owned());
                cx.set(PIN, "");
                cx.set(PIN_AGAIN, "");
                cx.submit(
                    "sign-in",
                    Command::Session(SessionCommand::SignIn { employee, pin }),
                );
            }
            QueryReply::SetUp(Ok(None)) | QueryReply::Join(Ok(())) => {
                cx.model.setup_locale = None;
                cx.close();
            }
            QueryReply::SetUp(Err(fault)) | QueryReply::Join(Err(fault)) => {
                self.is_waiting = false;
                self.step = step_of(fault).unwrap_or(self.step);
                fields::show_fault(cx, fault);
            }
            _ => {}
        }
    }
}

/// Returns the step with the field that caused a fault.
fn step_of(fault: SetupFault) -> Option<Step> {
    match fault {
        SetupFault::Country
        | SetupFault::Currency
        | SetupFault::TimeZone
        | SetupFault::TaxRates => Some(Step::Country),
        SetupFault::StoreName | SetupFault::Address | SetupFault::TaxNumber => Some(Step::Store),
        SetupFault::OwnerName | SetupFault::Pin => Some(Step::Owner),
        SetupFault::RegisterName | SetupFault::JoinCode | SetupFault::StoreNotFound => {
            Some(Step::Join)
        }
        SetupFault::AlreadySetUp | SetupFault::NotSaved => None,
    }
}

impl Sheet for SetupSheet {
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        pages::page(self, model, values)
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        if super::backup::print_key(&event, cx) {
            return;
        }

        match event {
            SheetEvent::Opened => {
                cx.set(LANGUAGE, cx.model.language().code());
                cx.query("time-zone", Query::MachineTimeZone);
            }
            SheetEvent::Changed(LANGUAGE) => update_locale(cx),
            SheetEvent::Changed(COUNTRY) => self.apply_country(cx),
            SheetEvent::Pressed(id) => self.handle_press(id, cx),
            SheetEvent::Reply(_, reply) => self.handle_reply(reply, cx),
            SheetEvent::Failed(..) => self.is_waiting = false,
            _ => {}
        }
    }
}
