//! One table of changes, made through every front end of a store and of its head office, with equal results.

use admin::{AdminCommand, AdminRequest, ItemFields};
use api::{AdminReply, Query, QueryReply};
use catalog::Record;

use super::access::{first_cookie, http_client, origin};
use super::fixture::{expect_price, hq_link, lane_link};
use crate::common::*;
use crate::processes::segments::ask;

const GIFT_CARD: &str = "G-70452981";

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
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Outcome {
    Saved,
    /// The change is saved only once a question with this text has been confirmed.
    Asked(&'static str),
    Refused,
}

const CHANGES: [(Change, Outcome); 10] = [
    (Change::Add("3.49"), Outcome::Saved),
    (Change::Add("1700.00"), Outcome::Asked("unusually high")),
    (Change::Add("0.00"), Outcome::Refused),
    (Change::AddGiftCardCode, Outcome::Refused),
    (Change::Price("2.99"), Outcome::Saved),
    (Change::Price("349.00"), Outcome::Asked("2.99 to 349.00")),
    (Change::Price("-1.00"), Outcome::Refused),
    (
        Change::Promotion("percent_off = 10\ndepartments = ['Frozn']"),
        Outcome::Asked("is not in the catalog"),
    ),
    (
        Change::Promotion("total_amount_off = '50'\nneeds = [{ spend = '5' }]"),
        Outcome::Asked("must spend"),
    ),
    (Change::Promotion("percent_of = 10"), Outcome::Refused),
];

/// A change in the input format of each kind of front end.
struct Input {
    command: AdminCommand,
    path: &'static str,
    form: Vec<(&'static str, String)>,
    kind: &'static str,
    file: String,
}

fn input(change: Change, code: &str) -> Input {
    let save_item = |item, price: &str, mut fields: ItemFields| {
        fields.price = Some(price.to_owned());
        AdminCommand::SaveItem {
            item,
            fields: Box::new(fields),
        }
    };

    match change {
        Change::AddGiftCardCode => input(Change::Add("1.00"), GIFT_CARD),
        Change::Add(price) => {
            let fields = ItemFields {
                description: Some("Jam".into()),
                add_codes: vec![code.into()],
                ..ItemFields::default()
            };
            Input {
                command: save_item(None, price, fields),
                path: "/items/new",
                form: vec![
                    ("description", "Jam".into()),
                    ("price", price.into()),
                    ("codes", code.into()),
                ],
                kind: "items",
                file: format!("item_id,description,price,codes\nN{code},Jam,{price},{code}\n"),
            }
        }
        Change::Price(price) => Input {
            command: save_item(Some(code.into()), price, ItemFields::default()),
            path: "/items/price",
            form: vec![("id", code.into()), ("price", price.into())],
            kind: "items",
            file: format!("item_id,price\n{code},{price}\n"),
        },
        Change::Promotion(keys) => {
            let id = code.to_lowercase();
            let file = format!("schema = 1\n[[promotion]]\nid = '{id}'\nname = 'Offer'\n{keys}\n");
            Input {
                command: AdminCommand::SaveRecords(vec![Record::Promotions(file.clone())]),
                path: "/promotions/file",
                form: vec![("text", file.clone())],
                kind: "promotions",
                file,
            }
        }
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
        let client = http_client().tls_certs_only([]).build().unwrap();
        let cookie = block_on(async { first_cookie(&client.get(link).send().await.unwrap()) });
        Session {
            client,
            origin: origin(link).to_owned(),
            cookie,
        }
    }

    fn post(&self, mut input: Input, is_confirmed: bool) -> Result<(), String> {
        if is_confirmed {
            input.form.push(("_confirmed", "yes".into()));
        }
        let url = format!("{}{}", self.origin, input.path);
        if input.kind == "promotions" {
            let request = self.client.get(&url).header("cookie", &self.cookie);
            let page = block_on(async { request.send().await?.text().await }).unwrap();
            let (_, rest) = page.split_once("name=\"version\" value=\"").expect(&page);
            input
                .form
                .push(("version", rest.split('"').next().unwrap().into()));
        }

        let encoded = reqwest::Url::parse_with_params("http://form", input.form).unwrap();
        let request = self
            .client
            .post(url)
            .header("cookie", &self.cookie)
            .header("origin", &self.origin)
            .body(encoded.query().unwrap().to_owned());

        block_on(async {
            let response = request.send().await.unwrap();
            let status = response.status();
            let page = response.text().await.unwrap();
            if status == 303 {
                return Ok(());
            }
            Err(format!("{status} {}", page.rsplit("<main").next().unwrap()))
        })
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
            FrontEnd::Page => return self.pages.post(input, is_confirmed),
            FrontEnd::HqPage => return self.hq_pages.post(input, is_confirmed),
            FrontEnd::Window => {
                let request = AdminRequest {
                    is_confirmed,
                    ..AdminRequest::new(input.command)
                };
                return match ask(&lane.dir, Query::Admin(Box::new(request))) {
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
            Change::Price(_) => own_item(front_end),
            _ => format!("{}-{row}", own_item(front_end)),
        };
        let send = |is_confirmed| self.send(front_end, input(change, &code), is_confirmed);

        match (expected, send(expected == Outcome::Refused)) {
            (Outcome::Saved, Ok(())) => {}
            (Outcome::Asked(text), Err(answer)) if answer.contains(text) => send(true)?,
            (Outcome::Refused, Err(_)) => return Ok(()),
            (_, other) => return Err(format!("{other:?}")),
        }

        if let Change::Add(price) | Change::Price(price) = change {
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
        }
        Ok(())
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
            .map(|it| format!("{},Tea,2.79,vat\n", own_item(*it)));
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
            "item_id,description,price,gift_card\nGIFT,Gift card,25.00,yes\n".to_owned(),
        ),
    ]);
    let store = block_on(Store::start(launcher().office(true), files, 1, true));
    let lane = &store.lanes[0];
    block_on(lane.sign_in_as(Role::Manager));
    block_on(lane.run_commands(&format!("sell GIFT no {GIFT_CARD} / cash")));
    block_on(store.wait_uploaded());

    let taxes = store.write("taxes.csv", taxes);
    let published = store.write("items.csv", &items(&at_head_office));
    let (code, report) = run_hq_command(&store, &["publish", &taxes, &published, "--yes"]);
    assert_eq!(code, 0, "{report}");
    let chain = Chain {
        pages: Session::open(&lane_link(lane)),
        hq_pages: Session::open(&hq_link(&store)),
        store,
    };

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
}
