//! The situations that a script can bring about in the fake lane.

use api::{FirstRun, Mode, PrinterStatus, Update};
use catalog::{ForeignRate, SavedDiscount, TenderKind, TenderRule};
use model::{CardEvent, CardResponse, Event};
use money::Currency;

use super::{FakeLaneState, NOW};

impl FakeLaneState {
    /// Applies a step of a script.
    pub fn change(&mut self, step: &str) {
        let settings = &mut self.store.settings;
        match step {
            // These only make the lane publish its view.
            "@nobody" | "@show" => {}
            "@setup" => {
                self.is_new = true;
                self.updates = vec![Update::FirstRun(FirstRun::NoLane)];
            }
            "@hold" => self.is_paused = true,
            "@release" => {
                self.is_paused = false;
                for (ticket, command) in std::mem::take(&mut self.deferred) {
                    self.submit(ticket, command);
                }
            }
            // The lane is cut off from the quorum.
            "@cut" => {
                self.trouble = Some(Mode::Partial {
                    reachable: 2,
                    lanes: 5,
                })
            }
            "@offline" => {
                self.trouble = Some(Mode::Offline {
                    unreplicated: 3,
                    since: Some(NOW),
                })
            }
            // The store waits for lane 2, while lane 3 is switched off.
            "@waiting" => {
                let names = "Lane 2".to_owned();
                self.warnings =
                    vec![i18n::membership::SwitchOn { names }.localize(settings.language)];
                self.waiting_for = vec![2];
                self.change("@offline");
            }
            // The store has opened without lane 3.
            "@capped" => {
                let names = "Lane 3".to_owned();
                self.warnings =
                    vec![i18n::membership::Unheard { names }.localize(settings.language)];
                self.down_lanes = vec![3];
                self.unheard_lane = Some(3);
            }
            // Lane 2 is on, but commits nothing.
            "@stalled" => {
                let names = "Lane 2".to_owned();
                self.warnings =
                    vec![i18n::membership::NotResponding { names }.localize(settings.language)];
                self.waiting_for = vec![2];
                self.change("@cut");
            }
            "@failed-register" => self.fail_lane_2(),
            "@missing-register" => self.day.second_lane = Some(model::LaneDayStatus::Missing),
            "@many-registers" => self.lane_count = 22,
            "@request" => self.add_peer_request(),
            "@large-staff" => self.staff().hire_cashiers(),
            "@many-tiles" => self.add_many_tiles(),
            "@gift-cards" => self.add_special_item("20160", |selling| selling.gift_card = true),
            "@cardigan" => self.add_cardigan(&["L", "M"]),
            "@sizes" => self.add_cardigan(&["XS", "S", "M", "L", "XL"]),
            // An item has a customer's number.
            "@clash" => self.add_special_item("900017", |_| {}),
            "@printer" => self.attach_printer(0, None),
            "@print-jobs" => self.attach_printer(2, None),
            "@standalone" => {
                self.has_terminal = false;
                settings.standalone_terminal = true;
            }
            "@points-and-ebt" => {
                let only = Some(catalog::ItemFilter::default());
                let rule = TenderRule {
                    only,
                    ..Default::default()
                };
                settings.tenders.insert(TenderKind::Ebt, rule);
                settings.points.value_minor = 500;
            }
            "@venmo-for-checks" => {
                settings.disabled_tenders = [TenderKind::Check].into();
                settings.custom_tenders = vec!["Venmo".to_owned()];
            }
            "@staff-discount" => {
                let name = "Staff".to_owned();
                settings.saved_discounts = vec![SavedDiscount { name, percent: 20 }];
            }
            "@euros" => {
                let rate = "1.08".to_owned();
                settings.foreign_cash = vec![ForeignRate {
                    currency: Currency::EUR,
                    rate,
                }];
            }
            "@approved" | "@approved-offline" => {
                let verb = if step == "@approved" {
                    "approves"
                } else {
                    "stores"
                };
                let (_, approval) = testkit::syntax::parse_terminal_response(&self.register, verb);
                self.answer_card(&approval);
            }
            "@declined" => self.answer_card(&CardResponse::Declined {
                reason: "declined".to_owned(),
                by_issuer: true,
            }),
            "@terminal-restarted" => self.answer_card(&CardResponse::Declined {
                reason: "the terminal was restarted".to_owned(),
                by_issuer: false,
            }),
            "@in-doubt" => self.answer_card(&CardResponse::Unknown {
                reason: "Connection refused (os error 111)".to_owned(),
            }),
            _ => panic!("there is no step {step}"),
        }
    }

    pub fn attach_printer(&mut self, waiting: u64, error: Option<&str>) {
        self.printer = Some(PrinterStatus {
            name: Some("192.168.1.50:9100".to_owned()),
            waiting,
            error: error.map(str::to_owned),
        });
    }

    /// Simulates the card terminal's response to the pending request.
    fn answer_card(&mut self, response: &CardResponse) {
        let number = self.register.cards.last_number;
        let events = sale::handle_card_response(&self.register, number, response, &self.context());
        let mut events = events.expect("a card request is pending");
        self.apply(&events);

        events.retain(|event| matches!(event, Event::Card(CardEvent::CardResponded { .. })));
        let responses = events.into_iter().map(Box::new);
        self.updates.extend(responses.map(Update::TerminalEvent));
    }
}
