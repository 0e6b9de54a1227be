//! One table of changes, made through every front end of a store and of its head office, with equal results.

use admin::{AdminCommand, AdminRequest, ItemFields};
use api::{AdminReply, Query, QueryReply};
use catalog::{CustomerField, Record};
use model::{Command, CustomerCommand};

use self::Change::{Add, AddGiftCardCode, Customer, Price, Promotion, Setting};
use self::Outcome::{Asked, Refused, Saved};
use super::access::{origin, send, session_cookie};
use super::fixture::{expect_price, hq_link, lane_link};
use crate::common::*;
use crate::processes::segments::ask;

const GIFT_CARD: &str = "G-70452981";
const STORE_DETAILS: &str = "/settings/edit?group=store";

#[derive(Clone, Copy, Debug, PartialEq)]
enum FrontEnd {
    Window,
    Page,
    Api,
    Command,
    HqPage,
    HqCommand,
}

#[derive(Clone, Copy, Debug)]
enum Change {
    /// Adds an item with this price, and otherwise the defaults.
    Add(&'static str),
    /// Adds an item whose code is the number of a gift card that the store has sold.
    AddGiftCardCode,
    /// Changes the price of the front end's own item, which starts at 2.79.
    Price(&'static str),
    Promotion(&'static str),
    /// Adds a customer with this name.
    Customer(&'static str),
    /// Changes this setting to a word that is different for each front end.
    Setting(&'static str),
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Outcome {
    Saved,
    /// The change is saved only once a question with this text has been confirmed.
    Asked(&'static str),
    Refused,
}

const CHANGES: [(Change, Outcome); 15] = [
    (Add("3.49"), Saved),
    (Add("1700.00"), Asked("unusually high")),
    (Add("0.00"), Refused),
    (AddGiftCardCode, Refused),
    (Price("2.99"), Saved),
    (Price("349.00"), Asked("2.99 to 349.00")),
    (Price("-1.00"), Refused),
    (
        Promotion("percent_off = 10\ndepartments = ['Frozn']"),
        Asked("is not in the catalog"),
    ),
    (
        Promotion("total_amount_off = '50'\nneeds = [{ spend = '5' }]"),
        Asked("must spend"),
    ),
    (Promotion("percent_of = 10"), Refused),
    (Customer("Ada King"), Saved),
    (Customer(""), Refused),
    (Customer("4111111111111111"), Refused),
    (Setting("tax_number"), Saved),
    (Setting("time_zone"), Refused),
];

/// The message that the window sends for a change.
enum WindowInput {
    Admin(AdminCommand),
    Customer(CustomerCommand),
    /// The window leaves this change to the back office.
    Absent,
}

/// A change in the input format of each kind of front end.
struct Input {
    command: WindowInput,
    path: &'static str,
    form: Vec<(String, String)>,
    kind: &'static str,
    file: String,
}

fn form(fields: &[(&str, &str)]) -> Vec<(String, String)> {
    Vec::from_iter(fields.iter().map(|it| (it.0.to_owned(), it.1.to_owned())))
}

fn input(change: Change, code: &str) -> Input {
    let save_item = |item, price: &str, mut fields: ItemFields| {
        fields.price = Some(price.to_owned());
        WindowInput::Admin(AdminCommand::SaveItem {
            item,
            fields: Box::new(fields),
        })
    };

    match change {
        AddGiftCardCode => input(Add("1.00"), GIFT_CARD),
        Add(price) => {
            // Head office asks about a second item with the name of a store's.
            let name = format!("Jam {code}");
            let fields = ItemFields {
                description: Some(name.clone()),
                add_codes: vec![code.into()],
                ..ItemFields::default()
            };
            Input {
                command: save_item(None, price, fields),
                path: "/items/new",
                form: form(&[("description", &name), ("price", price), ("codes", code)]),
                kind: "items",
                file: format!("item_id,description,price,codes\nN{code},{name},{price},{code}\n"),
            }
        }
        Price(price) => Input {
            command: save_item(Some(code.into()), price, ItemFields::default()),
            path: "/items/price",
            form: form(&[("id", code), ("price", price)]),
            kind: "items",
            file: format!("item_id,price\n{code},{price}\n"),
        },
        Promotion(keys) => {
            let id = code.to_lowercase();
            let file = format!("schema = 1\n[[promotion]]\nid = '{id}'\nname = 'Offer'\n{keys}\n");
            Input {
                command: WindowInput::Admin(AdminCommand::SaveRecords(
                    Record::promotions(&file).unwrap(),
                )),
                path: "/promotions/file",
                form: form(&[("text", &file)]),
                kind: "promotions",
                file,
            }
        }
        Customer(name) => Input {
            command: WindowInput::Customer(CustomerCommand::CreateCustomer {
                customer: Some(code.into()),
                fields: [(CustomerField::Name, name.to_owned())].into(),
            }),
            path: "/customers/edit",
            form: form(&[("number", code), ("name", name)]),
            kind: "customers",
            file: format!("customer_id,name\n{code},{name}\n"),
        },
        Setting(name) => Input {
            command: WindowInput::Absent,
            path: STORE_DETAILS,
            form: form(&[(name, code), (&format!("seen-{name}"), "old")]),
            kind: "settings",
            file: format!("{name} = '{code}'\n"),
        },
    }
}

/// A signed-in browser.
struct Session {
    client: reqwest::Client,
    origin: String,
    cookie: String,
}

impl Session {
    fn open(link: &str) -> Session {
        Session {
            client: http_without_redirects(),
            origin: origin(link).to_owned(),
            cookie: block_on(session_cookie(link)),
        }
    }

    fn get(&self, path: &str) -> String {
        let request = self.client.get(format!("{}{path}", self.origin));
        let request = request.header("cookie", &self.cookie);
        block_on(async { request.send().await?.text().await }).unwrap()
    }

    /// Waits until a page contains `text`.
    fn expect(&self, path: &str, text: &str) {
        let found = poll_blocking(TIMEOUT, || self.get(path).find(text));
        let page = self.get(path);
        let main = page.rsplit("<main").next().unwrap();
        assert!(found.is_some(), "{path} lacks {text}: {main}");
    }

    fn send(&self, mut input: Input, is_confirmed: bool) -> Result<(), String> {
        if is_confirmed {
            input.form.push(("_confirmed".into(), "yes".into()));
        }
        if input.kind == "promotions" {
            let page = self.get(input.path);
            let (_, rest) = page.split_once("name=\"version\" value=\"").expect(&page);
            let version = rest.split('"').next().unwrap();
            input.form.push(("version".into(), version.into()));
        }
        self.post(input.path, input.form)
    }

    fn post(&self, path: &str, form: Vec<(String, String)>) -> Result<(), String> {
        let encoded = reqwest::Url::parse_with_params("http://form", form).unwrap();
        let request = self
            .client
            .post(format!("{}{path}", self.origin))
            .header("cookie", &self.cookie)
            .header("origin", &self.origin)
            .body(encoded.query().unwrap().to_owned());

        let response = block_on(send(request));
        let status = response.status();
        let page = block_on(response.text()).unwrap();
        if status == 303 {
            return Ok(());
        }
        Err(format!("{status} {}", page.rsplit("<main").next().unwrap()))
    }
}

struct Chain {
    store: Store,
    pages: Session,
    hq_pages: Session,
}

impl Chain {
    /// Makes a change. The error is the front end's answer if it did not save the change.
    fn send(&self, front_end: FrontEnd, input: Input, is_confirmed: bool) -> Result<(), String> {
        let lane = &self.store.lanes[0];
        let file = self.store.write("input", &input.file);
        let mut arguments = vec![file.as_str(), "--kind", input.kind];
        if is_confirmed {
            arguments.push("--yes");
        }

        let (code, report) = match front_end {
            FrontEnd::Page => return self.pages.send(input, is_confirmed),
            FrontEnd::HqPage => return self.hq_pages.send(input, is_confirmed),
            FrontEnd::Window => {
                let command = match input.command {
                    WindowInput::Admin(command) => command,
                    WindowInput::Absent => unreachable!("the row is skipped"),
                    WindowInput::Customer(command) => {
                        let answer = block_on(lane.try_execute(Command::Customer(command)));
                        return answer.map(drop).map_err(|problem| format!("{problem:?}"));
                    }
                };
                let request = AdminRequest {
                    is_confirmed,
                    ..AdminRequest::new(command)
                };
                return match ask(
                    &lane.dir,
                    Query::Admin {
                        request: Box::new(request),
                    },
                ) {
                    QueryReply::Admin(AdminReply::Saved(_)) => Ok(()),
                    QueryReply::Admin(AdminReply::Question(all)) => {
                        Err(all.iter().map(|it| it.0.to_string()).collect())
                    }
                    other => Err(format!("{other:?}")),
                };
            }
            FrontEnd::Api => {
                let confirm = is_confirmed.to_string();
                let options = [("kind", input.kind), ("confirm", confirm.as_str())];
                let report = block_on(lane.client.import_with_options(
                    &options,
                    input.file.into(),
                    &mut |_| (),
                ));
                let report = report.map_err(|error| error.to_string())?;
                (i32::from(report["problem_count"] != 0), report)
            }
            FrontEnd::Command => run_as_manager(lane, "import", &arguments),
            FrontEnd::HqCommand => {
                arguments.insert(0, "publish");
                run_hq_command(&self.store, &arguments)
            }
        };
        if code != 0 {
            return Err(report.to_string());
        }
        Ok(())
    }

    fn check(&self, front_end: FrontEnd, row: usize) -> Result<(), String> {
        let (change, expected) = CHANGES[row];
        let code = match change {
            Price(_) => own_item(front_end),
            _ => format!("{}-{row}", own_item(front_end)),
        };
        let is_absent = matches!(input(change, &code).command, WindowInput::Absent);
        if front_end == FrontEnd::Window && is_absent {
            return Ok(());
        }

        let send = |is_confirmed| self.send(front_end, input(change, &code), is_confirmed);

        match (expected, send(expected == Refused)) {
            (Saved, Ok(())) => {}
            (Asked(text), Err(answer)) if answer.contains(text) => send(true)?,
            (Refused, Err(_)) => return Ok(()),
            (_, other) => return Err(format!("{other:?}")),
        }

        if let Add(price) | Price(price) = change {
            let lane = &self.store.lanes[0];
            block_on(expect_price(
                lane,
                &code,
                price.replace('.', "").parse().ok(),
            ));
            let item = block_on(lane.get_json(&format!("/v1/items/{code}")));
            if item["tax"] != "vat" || item["department"] != "other" {
                return Err(item.to_string());
            }
        } else if let Customer(name) = change {
            self.pages
                .expect(&format!("/customers/view?id={code}"), name);
        } else if let Setting(_) = change {
            self.pages.expect(STORE_DETAILS, &format!("\"{code}\""));
        }
        Ok(())
    }

    /// Sells by a layout that was learned from one label, with a manual discount after a promotions import.
    fn sell_a_labeled_item(&self) {
        let lane = &self.store.lanes[0];
        let items = "item_id,gtin,description,price_per_lb\nham,201234000006,Ham,8.99\n";
        block_on(lane.import("items", items));
        let offer = input(
            Promotion("percent_off = 10\ndepartments = ['toys']"),
            "toys",
        );
        block_on(lane.import(offer.kind, &offer.file));

        let label = "201234928751";
        let learn = |price| {
            self.pages
                .post("/items/labels", form(&[("price", price), ("label", label)]))
        };
        assert_contains!(learn("28.76").unwrap_err(), "does not clearly contain");
        learn("28.75").unwrap();

        block_on(lane.run_commands(&format!("scan {label} / off 20% dented")));
        let totals = block_on(lane.view()).totals.expect("an open sale");
        assert_eq!(totals.discount.minor(), 575);
        block_on(lane.run_commands("cash"));
    }

    /// Checks the behavior that only the pages have, at one host. `rule` must differ from the current one.
    fn check_pages(&self, pages: &Session, rule: &str) {
        let found = pages.get("/items?q=cofee");
        assert_contains!(found, "Coffee");
        assert_lacks!(found, "Jam");

        // The store has no country.
        pages.expect("/reports", "$1,723.00");

        let path = "/settings/edit?group=chain";
        assert_contains!(
            pages.get(path),
            "conflicts.recalls",
            "A manager decides</option>"
        );
        let fields = form(&[("seen-conflicts", "old"), ("conflicts.recalls", rule)]);
        pages.post(path, fields).unwrap();
        self.pages
            .expect(path, &format!("value=\"{rule}\" selected"));

        // A file changes the customer who has a number, but a form for a new one must not pass for saved.
        let add = |phone| {
            let number = format!("TWICE-{rule}");
            pages.post(
                "/customers/edit",
                form(&[("number", &number), ("name", "Bo"), ("phone", phone)]),
            )
        };
        add("555-0123").unwrap();
        assert_contains!(add("").unwrap_err(), "There is already a customer");
    }
}

fn own_item(front_end: FrontEnd) -> String {
    format!("{front_end:?}").to_uppercase()
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn every_front_end_gives_the_same_results() {
    let items = |front_ends: &[FrontEnd]| {
        let rows = front_ends
            .iter()
            .map(|it| format!("{},Coffee,2.79,vat\n", own_item(*it)));
        format!("item_id,description,price,tax\n{}", String::from_iter(rows))
    };
    let in_store = [
        FrontEnd::Window,
        FrontEnd::Page,
        FrontEnd::Api,
        FrontEnd::Command,
    ];
    let at_head_office = [FrontEnd::HqPage, FrontEnd::HqCommand];
    let taxes = "tax_id,name,rate,included\nvat,VAT,8,no\n";

    let mut files = sample::small();
    files.retain(|(kind, _)| *kind == "employees");
    files.extend([
        ("settings", "lock_after_minutes = 0".to_owned()),
        ("taxes", taxes.to_owned()),
        ("items", items(&in_store)),
        (
            "items",
            "item_id,description,price,gift_card\nGIFT,Gift card,25.00,yes\nSOFA,Sofa,1700.00,no\n"
                .to_owned(),
        ),
    ]);
    let store = block_on(Store::start(launcher().office(true), files, 1, true));
    let lane = &store.lanes[0];
    block_on(lane.sign_in_as(Role::Manager));
    block_on(lane.run_commands(&format!("sell GIFT no {GIFT_CARD} / sell SOFA / cash")));
    block_on(store.wait_uploaded());

    let taxes = store.write("taxes.csv", taxes);
    let published = store.write("items.csv", &items(&at_head_office));
    success(run_hq_command(
        &store,
        &["publish", &taxes, &published, "--yes"],
    ));
    let chain = Chain {
        pages: Session::open(&lane_link(lane)),
        hq_pages: Session::open(&hq_link(&store)),
        store,
    };

    chain.sell_a_labeled_item();

    let mut failures = Vec::new();
    for front_end in in_store.into_iter().chain(at_head_office) {
        for (row, (change, expected)) in CHANGES.into_iter().enumerate() {
            if let Err(found) = chain.check(front_end, row) {
                failures.push(format!(
                    "{front_end:?}, {change:?}: not {expected:?}, but {found:.1500}"
                ));
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));

    chain.check_pages(&chain.pages, "newest");
    chain.check_pages(&chain.hq_pages, "ask");
}
