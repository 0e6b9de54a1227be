//! The Promotions, Customers and Settings pages of both hosts, checked against sales at a register.

use testkit::browser::Browser;

use super::fixture::{approve, hq_link, lane_link, start_full_office};
use crate::common::*;

/// A jar of jam costs 4.39 plus 2% tax, and no sample promotion applies to it.
const JAM: &str = "0410000168288";

struct Visit<'a> {
    browser: Browser,
    lane: &'a Lane,
    at_head_office: bool,
    store_link: String,
}

impl Visit<'_> {
    /// Sells two jars, and returns their total in cents.
    fn sell_jam(&self) -> i64 {
        block_on(async {
            self.lane.scan(JAM).await;
            self.lane.scan(JAM).await;
            let view = self.lane.view().await;
            self.lane.pay_cash().await;
            view.totals.expect("an open sale").total.minor()
        })
    }

    /// Waits until the store's own page shows a change.
    fn expect_in_store(&self, path: &str, text: &str) {
        let here = self.browser.url();
        self.browser.open(&self.store_link);
        self.browser.expect_at(path, text);
        self.browser.open(&here);
    }

    fn approve(&self) {
        if !self.at_head_office {
            approve(&self.browser, self.lane, &[]);
        }
    }

    fn create_two_for_five(&self) {
        let browser = &self.browser;
        assert!(self.sell_jam() > 878);
        browser.expect_at("/receipts", "1-000001");
        browser.expect_at("/promotions", "Soup, 4 for 7.00");
        browser.click("New promotion");
        browser.fill("Reward", "Multi-buy");
        browser.fill("How many", "2");
        browser.fill("For a total of", "five");
        browser.fill("find", JAM);
        browser.click("Strawberry Jam");
        browser.click("Save").expect("Enter an amount");
        assert_eq!(browser.value("For a total of"), "five");
        browser.fill("For a total of", "5");
        browser.expect(": 2 for $5.00.");
        browser.expect("Discount -$3.78 Total $5.00");
        browser
            .click("Try on last month")
            .expect("Extra discounts $3.78");
        browser.click("Save").expect("Soup, 4 for 7.00");
        self.expect_in_store("/items?q=16239", "2 for $5.00");
        assert_eq!(self.sell_jam(), 510);
        browser.expect_at("/promotions?q=jam", "1 50.0% 5.00 3.78");

        browser.click("2 for $5.00");
        assert_eq!(browser.value("For a total of"), "5.00");
        browser.click("Edit as text");
        browser.fill("text", &browser.value("text").replace("n_for", "n_four"));
        browser.click("Save").expect("Line 4:");
        browser.click("End now").expect("2 for $5.00 Through");
        browser.click("Undo");
        browser.expect_at("/promotions?q=jam", "2 for $5.00 No end date");
    }

    fn add_and_edit_customers(&self) {
        let browser = &self.browser;
        for (number, name) in [("Z-1", "Zelda Quist"), ("Z-2", "Zelda M Quist")] {
            browser.open("/customers/edit");
            browser.fill("Name", name);
            browser.fill("Customer number", number);
            browser.click("May buy on account");
            browser.click("Save").expect("Customer saved");
        }
        browser.click("Edit");
        browser.fill("Email", "nowhere");
        browser.click("Save");
        browser.wait_until("document.querySelector('[name=email][aria-invalid]') !== null");
        browser.fill("Email", "zelda@example.org");
        browser.click("Save").expect("zelda@example.org");
        browser.click("Undo").expect("The change was undone");
        assert_lacks!(browser.text(), "zelda@");
        self.expect_in_store("/customers?q=quist", "Z-2");
    }

    fn merge_export_and_erase(&self) {
        let browser = &self.browser;
        block_on(
            self.lane
                .run_commands(&format!("scan {JAM} / customer Z-2 / with account")),
        );
        browser.open("/customers/merge?id=Z-1");
        browser.click("Zelda M Quist");
        browser.click("Merge a duplicate");
        browser.expect_at("/customers/view?id=Z-1", "Owed on account $4.48");
        browser.expect_at("/customers/statement?id=Z-1", "Balance due $4.48");

        let export = || browser.post("/customers/export?id=Z-1", &[("_form", "export")]);
        if !self.at_head_office {
            let (status, page) = export();
            assert_eq!((status, page.contains("Zelda")), (202, false));
            let (_, rest) = page.split_once("approval-code").expect("a code");
            let code = String::from_iter(rest.chars().filter(char::is_ascii_digit).take(6));
            super::fixture::office_command(self.lane, "code", &[&code]);
        }
        let data: Value = serde_json::from_str(&export().1).expect("JSON");
        assert_eq!(data["receipts"][0]["total"], "4.48");

        browser.open("/customers/erase?id=Z-1");
        browser.click("Erase customer").expect("4.48 on account");
        browser.expect_at("/customers/erase?id=500002", "Amir Hollis");
        browser.click("Erase customer");
        self.approve();
        self.expect_in_store("/customers?q=500002", "No customers found");
    }

    fn check_a_gift_card(&self) {
        let number = "G-70452981";
        block_on(
            self.lane
                .complete_sale(&format!("sell 20160 no {number} / cash")),
        );
        self.browser.expect_at("/receipts", "25.00");
        let fields = [("_form", "card"), ("card-password", number)];
        let (_, page) = self.browser.post("/customers/gift-card", &fields);
        assert!(page.contains("2981 has $25.00") && !page.contains(number));
    }

    fn change_settings(&self) {
        let browser = &self.browser;
        // A form that is saved untouched changes nothing, so there is nothing to undo.
        for group in "store taxes payments loyalty returns selling offline mail chain".split(' ') {
            browser.open(&format!("/settings/edit?group={group}"));
            browser.click("Save").expect("Settings saved");
            assert_lacks!(browser.text(), "Undo");
        }
        browser.open("/settings/edit?group=receipts");
        browser.fill("Message at the bottom", "See you soon");
        browser.wait_until("document.getElementById('preview').innerText.includes('See you soon')");
        browser.click("Save");
        self.expect_in_store("/settings/edit?group=receipts", "See you soon");

        browser.open("/settings/edit?group=loyalty");
        browser.fill("Customers reach Silver", "4");
        browser.fill("Customers reach Gold", "5");
        browser.click("Save");
        self.expect_in_store("/customers/view?id=Z-1", "Tier Silver");

        browser.open("/settings/edit?group=security");
        browser.fill("Unverified value over", "12.5");
        browser.click("Save");
        self.approve();
        assert_eq!(browser.value("Unverified value over"), "12.50");
        browser.click("Undo");
        if self.at_head_office {
            browser.expect("Settings go back to their earlier values");
            browser.click("Save anyway");
        }
        self.approve();
        assert_eq!(browser.value("Unverified value over"), "200.00");

        browser.open("/settings/tax?id=reduced");
        browser.fill("Harrow County", "10");
        browser.click("Save");
        self.expect_in_store(
            "/settings/edit?group=taxes",
            "Reduced sales tax Added at checkout 10 ",
        );
        assert_eq!(self.sell_jam(), 550);
    }
}

fn manage_offers(at_head_office: bool) {
    let Some(browser) = Browser::start() else {
        return;
    };
    let store = block_on(start_full_office(1, at_head_office));
    let lane = &store.lanes[0];
    block_on(lane.sign_in());
    let store_link = lane_link(lane);
    browser.open(&if at_head_office {
        hq_link(&store)
    } else {
        store_link.clone()
    });
    let visit = Visit {
        browser,
        lane,
        at_head_office,
        store_link,
    };
    visit.create_two_for_five();
    visit.add_and_edit_customers();
    visit.merge_export_and_erase();
    visit.check_a_gift_card();
    visit.change_settings();
}

#[test]
#[ignore = "needs Chromium; run with --include-ignored"]
fn an_owner_manages_offers_customers_and_settings_in_the_store() {
    manage_offers(false);
}

#[test]
#[ignore = "needs Chromium; run with --include-ignored"]
fn an_owner_manages_offers_customers_and_settings_from_head_office() {
    manage_offers(true);
}
