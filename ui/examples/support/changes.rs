//! The situations that a script can bring about in the store.

use std::time::Duration;

use admin::{AdminCommand, AdminRequest, EmployeeEdit};
use api::{
    ApprovalStop, BackupReply, BackupRequest, FirstRun, LaneProblem, PrinterStatus, Query,
    QueryReply, Update,
};
use catalog::{
    ForeignRate, Item, ItemPhoto, Record, Role, SavedDiscount, Settings, TenderKind, TenderRule,
};
use lane::{AccessCall, AccessReply, BrowserForm, Origin};
use model::{CardResponse, Pin};
use money::Currency;

use super::{GIFT_CARD, TestLane, market};

/// A sale of seven items, for $18.64.
const SEVEN_ITEMS: &str =
    "in 201 2222; scan 10010; scan 10002 x 2; scan 10003 x 2; scan 10001; scan 10004";

impl TestLane {
    /// Applies a step of a script.
    pub fn change(&mut self, step: &str) {
        match step {
            // These only make the lane publish its view.
            "@nobody" | "@show" => {}
            "@setup" => {
                self.is_new = true;
                self.updates = vec![Update::FirstRun(FirstRun::NoLane)];
            }
            "@chain" => {
                assert!(self.open.is_none(), "this step comes first");
                self.has_head_office = true;
            }
            "@hold" => self.is_paused = true,
            "@release" => {
                self.is_paused = false;
                for (request_id, command) in std::mem::take(&mut self.deferred) {
                    self.submit(request_id, command);
                }
            }
            // The lane locks without the window asking, as it does when it is idle.
            "@locked" => self.store().play(1, "lock"),
            _ => self.change_lanes(step),
        }
    }

    fn change_lanes(&mut self, step: &str) {
        let store = self.store();
        match step {
            "@offline" => {
                store.grow_to(3);
                store.set_plugged_in(false);
            }
            "@online" => store.set_plugged_in(true),
            // The store waits for lane 2, while lane 3 is switched off.
            "@waiting" => {
                store.grow_to(3);
                store.shut_down(3);
                store.shut_down(1);
                self.restart();
                store.cut_power(2);
                store.wait_for_recovery();
            }
            // The store has opened without lane 2, which closed last.
            "@capped" => {
                store.grow_to(2);
                store.shut_down(1);
                store.shut_down(2);
                self.restart();
            }
            "@restart" => {
                store.cut_power(1);
                self.restart();
            }
            "@next-morning" => {
                store.shut_down(1);
                store.advance_clock(1, Duration::from_hours(22));
                self.restart();
            }
            // Lane 2 fails in the middle of a sale.
            "@failed-register" => {
                store.grow_to(3);
                store.play(2, SEVEN_ITEMS);
                store.cut_power(2);
                store.wait_for_recovery();
            }
            // Lane 2 fails before it has closed its day.
            "@missing-register" => {
                store.grow_to(3);
                store.play(2, &format!("{SEVEN_ITEMS}; cash"));
                store.cut_power(2);
                store.wait_for_recovery();
            }
            "@many-registers" => self.add_lanes_to_status(22),
            "@request" => self.add_peer_request(),
            _ => self.change_records(step),
        }
    }

    fn change_records(&mut self, step: &str) {
        let store = self.store();
        match step {
            "@account" => store.edit(vec![market::customer(true)]),
            "@large-staff" => store.edit(market::large_staff()),
            "@many-tiles" => self.save_items(market::many_tiles()),
            "@gift-cards" => self.add_special_item("20160", |selling| selling.gift_card = true),
            "@gift-balance" => {
                let balances = vec![catalog::ImportedBalance {
                    row: 1,
                    of: catalog::BalanceOwner::GiftCard(GIFT_CARD.to_owned()),
                    amount: 2500,
                }];
                self.send_from_browser(Query::OpenBalances {
                    balances,
                    dry_run: false,
                });
            }
            "@stocked" => store.play(
                1,
                "stock count 10001 x 24; stock count 10002 x 24; stock count 4011 x 24",
            ),
            "@cardigan" => self.save_items(market::cardigan(&["L", "M"])),
            "@sizes" => self.add_stocked_cardigan(),
            // An item has a customer's number.
            "@clash" => self.add_special_item("900017", |_| {}),
            "@standalone" => {
                store.attach_terminal(None);
                self.edit_settings(|settings| settings.standalone_terminal = true);
            }
            "@fallback" => self.edit_settings(|settings| settings.standalone_terminal = true),
            "@country" => self.edit_settings(|settings| settings.country = "US".parse().ok()),
            "@points-and-ebt" => self.edit_settings(|settings| {
                let rule = TenderRule {
                    only: Some(catalog::ItemFilter {
                        items: ["10001".into()].into(),
                        ..Default::default()
                    }),
                    ..Default::default()
                };
                settings.tenders.insert(TenderKind::Ebt, rule);
                settings.points.value_minor = 500;
            }),
            "@venmo-for-checks" => self.edit_settings(|settings| {
                settings.disabled_tenders = [TenderKind::Check].into();
                settings.custom_tenders = vec!["Venmo".to_owned()];
            }),
            "@staff-discount" => self.edit_settings(|settings| {
                let name = "Staff".to_owned();
                settings.saved_discounts = vec![SavedDiscount { name, percent: 20 }];
            }),
            "@euros" => self.edit_settings(|settings| {
                let rate = "1.08".to_owned();
                settings.foreign_cash = vec![ForeignRate {
                    currency: Currency::EUR,
                    rate,
                }];
            }),
            _ => self.change_surroundings(step),
        }
    }

    fn change_surroundings(&mut self, step: &str) {
        let store = self.store();
        match step {
            "@printer" => {
                let printer = store.printer.clone();
                store.with_lane(1, async |lane| lane.checkout.attach_printer(Some(printer)));
            }
            "@print-jobs" => {
                self.change("@printer");
                self.show_printer(2, None);
            }
            "@approved" => self.approve_card("approves"),
            "@cash-back" => self.approve_card("gives 20"),
            "@approved-offline" => self.approve_card("stores"),
            "@declined" => self.answer_card(CardResponse::Declined {
                reason: "declined".to_owned(),
                cause: model::DeclineCause::Issuer,
            }),
            "@terminal-restarted" => self.answer_card(CardResponse::Declined {
                reason: "the terminal was restarted".to_owned(),
                cause: model::DeclineCause::Other,
            }),
            "@unreachable" => self.answer_card(CardResponse::Declined {
                reason: "the card terminal cannot be reached".to_owned(),
                cause: model::DeclineCause::Unreachable,
            }),
            "@in-doubt" => self.answer_card(CardResponse::Unknown {
                reason: "Connection refused (os error 111)".to_owned(),
            }),
            "@phone-access" => store.start_back_office(true),
            // These three set `$code`.
            "@pairing" => self.pair_phone(),
            "@browser-change" => self.add_employee_in_browser(),
            "@recovery-key" => {
                let request = BackupRequest::ShowKey;
                let QueryReply::Backup(BackupReply::Key(key)) =
                    store.answer_manager(Query::Backup { request })
                else {
                    panic!("the store has a recovery key");
                };
                self.code = key.0;
            }
            _ => panic!("there is no step {step}"),
        }
    }

    /// Starts the window's lane again, and unlocks it for whoever was signed in.
    fn restart(&mut self) {
        let store = self.store();
        store.switch_on(1);
        if !self.settings.standalone_terminal {
            store.attach_terminal(Some(store.terminal.clone()));
        }
        store.start_back_office(false);
        store.wait_for_recovery();
        self.open = Some((
            store.clone(),
            store.process(1).lane.store.subscribe_events(),
        ));

        let register = self.register();
        if let Some(cashier) = register.cashier.filter(|_| register.locked) {
            let pin = self.pin_of(&cashier.employee.0);
            store.play(1, &format!("in {} {pin}", cashier.employee));
        }
    }

    pub fn issue_badge(&mut self, employee: &str) -> String {
        let query = Query::IssueBadge {
            employee: employee.into(),
        };
        let QueryReply::IssueBadge(badge) = self.store().answer_manager(query) else {
            unreachable!("each query has its own reply");
        };
        badge.0
    }

    /// Returns an employee's PIN, which the simulator does not hash.
    pub fn pin_of(&mut self, id: &str) -> String {
        let lane = self.store().process(1).lane;
        let employees = lane
            .store
            .view_tentative(|store| store.employees())
            .unwrap();
        employees
            .into_iter()
            .find(|it| it.id.0 == id)
            .expect("an employee")
            .pin_hash
    }

    pub fn save_items(&mut self, items: Vec<Item>) {
        self.store()
            .edit(items.into_iter().map(Record::Item).collect());
    }

    pub fn add_special_item(&mut self, id: &'static str, edit: fn(&mut catalog::SellingOptions)) {
        self.save_items(vec![market::special_item(id, edit)]);
    }

    fn edit_settings(&mut self, edit: impl FnOnce(&mut Settings)) {
        edit(&mut self.settings);
        self.store()
            .edit(vec![Record::Settings(self.settings.clone())]);
    }

    /// Submits a form of the back office, and approves it at the register if the lane asks for that.
    fn send_from_browser(&mut self, query: Query) {
        let store = self.store();
        let session = store.open_browser();
        let submit = || {
            let form = BrowserForm {
                token: session.token.clone(),
                id: session.id.clone(),
                ..BrowserForm::default()
            };
            store.answer(1, Origin::Browser(form), query.clone())
        };

        let mut reply = submit();
        if let Err(LaneProblem::Unapproved {
            stop: ApprovalStop::Waiting { code, .. },
        }) = reply
        {
            let request = api::BackOfficeRequest::Confirm {
                code,
                new_pin: None,
            };
            store.answer_manager(Query::BackOffice { request });
            reply = submit();
        }
        reply.expect("a manager may do that");
    }

    /// Adds a product with a photo. The store has two of each variant, and in a chain another store has five.
    fn add_stocked_cardigan(&mut self) {
        let items = market::cardigan(&["XS", "S", "M", "L", "XL"]);
        let receive = |count| {
            String::from_iter(
                items
                    .iter()
                    .map(|it| format!("; stock receive {} x {count} D-1", it.id)),
            )
        };
        let store = self.store();

        let file = market::cardigan_photo();
        let photo = ItemPhoto {
            item: items[0].id.clone(),
            digest: Some(file.digest()),
        };
        self.send_from_browser(Query::KeepPhoto { file });
        self.save_items(items.clone());
        store.edit(vec![Record::Photo(photo)]);

        store.grow_to(2);
        store.play(2, &format!("in 401 4444{}", receive(2)));

        if self.has_head_office {
            let all = [self.items.clone(), items.clone()].concat();
            let other =
                store.open_sibling("Harbor Road", market::records(self.settings.clone(), all));
            other.play(101, &format!("in 401 4444{}", receive(5)));
            other.wait_for_recovery();
        }
    }

    /// Makes a cashier at one more lane ask for approval of a return of three lines.
    fn add_peer_request(&mut self) {
        let store = self.store();
        let number = store.view(1).status.lanes.len() + 1;
        store.edit(vec![market::employee(
            "301",
            "Nia Fairweather",
            Role::Cashier,
            "1234",
        )]);
        store.grow_to(number);
        store.play(
            number,
            "in 301 1234; scan 10002; scan 4225; scan 10010; cash",
        );

        let lines = (1..=3).map(|line| model::ReturnedLine {
            line,
            quantity: None,
        });
        let command = model::Command::Return(model::ReturnCommand::ReturnLines {
            receipt: format!("{number}-000001"),
            lines: lines.collect(),
            reason: "Damaged".to_owned(),
            restock: false,
            serials: Vec::new(),
        });
        let ask = Query::AskApproval {
            command: Box::new(command),
            reason: "Damaged".to_owned(),
        };
        store
            .answer(number, Origin::Window, ask)
            .expect("the return needs an approval");
        store.wait(Duration::from_secs(1));
    }

    /// Makes the supervisor answer the cashier's request at another lane. Returns whether there was a request.
    pub fn answer_remotely(&mut self, approves: bool) -> bool {
        let store = self.store();
        store.grow_to(2);
        store.wait_for_recovery();

        let Some(request) = store.view(2).approvals.first().cloned() else {
            return false;
        };

        let (id, employee, pin) = (request.id, "201".into(), Pin("2222".to_owned()));
        let answer = if approves {
            Query::Approve { id, employee, pin }
        } else {
            Query::Decline { id, employee, pin }
        };
        store.answer(2, Origin::Window, answer).is_ok()
    }

    /// Cuts the lane off, and makes lane 2 take over its sale. The lane learns of that once it is `@online`.
    pub fn lose_sale(&mut self) {
        self.change("@offline");
        self.store().play(2, "in 201 2222; take over 1");
    }

    fn pair_phone(&mut self) {
        let reply = self.store().call_as_back_office(AccessCall::Pair {
            secret: "secret".to_owned(),
            device: "iPhone, Safari".to_owned(),
            address: "192.168.1.57".to_owned(),
        });
        let AccessReply::Stopped(ApprovalStop::Waiting { code, .. }) = reply else {
            panic!("a phone waits for its code");
        };
        self.code = code;
    }

    fn add_employee_in_browser(&mut self) {
        let store = self.store();
        let form = BrowserForm {
            asks_pin: true,
            summary: "Add Sam Okafor as a cashier".to_owned(),
            ..store.open_browser()
        };
        let request = Box::new(AdminRequest::new(AdminCommand::SaveEmployee(
            EmployeeEdit {
                id: None,
                name: "Sam Okafor".to_owned(),
                role: Role::Cashier,
                is_active: true,
                pin: None,
            },
        )));

        match store.answer(1, Origin::Browser(form), Query::SubmitChange { request }) {
            Err(LaneProblem::Unapproved {
                stop: ApprovalStop::Waiting { code, .. },
            }) => self.code = code,
            other => panic!("the change does not wait for a manager: {other:?}"),
        }
    }

    /// Lists more lanes in the status than are worth starting.
    pub fn add_lanes_to_status(&mut self, count: u32) {
        self.edit_status(move |status| {
            let own = status.lanes[0].clone();
            for number in status.lanes.len() as u32 + 1..=count {
                status.lanes.push(api::PeerStatus {
                    lane: model::LaneId([number as u8; 16]),
                    number,
                    name: format!("Register {number}"),
                    this_lane: false,
                    leader: false,
                    ..own.clone()
                });
            }
        });
    }

    pub fn show_printer(&mut self, waiting: u64, error: Option<&'static str>) {
        self.edit_status(move |status| {
            status.printer = Some(PrinterStatus {
                name: Some("192.168.1.50:9100".to_owned()),
                waiting,
                error: error.map(str::to_owned),
            });
        });
    }

    fn approve_card(&mut self, verb: &str) {
        let (_, approval) = testkit::syntax::parse_terminal_response(&self.register(), verb);
        self.answer_card(approval);
    }

    fn answer_card(&mut self, response: CardResponse) {
        let store = self.store();
        let terminal = store.terminal.clone();
        store.with_lane(1, async move |_| terminal.respond(response));
    }

    /// Returns a shipment of twelve cartons of milk from another store.
    pub fn incoming_transfer(&mut self) -> model::StockTransfer {
        let store = |store, name: &str| model::ChainStore {
            store,
            name: name.to_owned(),
        };
        let from = store(model::StoreId([8; 16]), "Harbor Road");
        let to = store(self.store().id(), market::STORE_NAME);

        let lines = vec![model::StockTransferLine {
            item: "10002".into(),
            lot: None,
            quantity: money::Quantity::each(12),
            cost: None,
            age_min: None,
            barcodes: Vec::new(),
            description: None,
        }];
        model::StockTransfer {
            shipped: Some(model::StockTransferStep { at_ms: 0, lines }),
            ..model::StockTransfer::new("T-K7QF-1-0007".to_owned(), from, to)
        }
    }
}
