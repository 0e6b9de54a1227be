//! The cashier's work, and their slips.

use std::time::Duration;

use anyhow::{Result, bail, ensure};
use simulations::executor::spawn_in_world;
use simulations::scenario::Cents;
use simulations::store::CrashKind;
use simulations::{SimRng, fixtures};
use tokio::time::sleep;
use ui::commands::Action;
use ui::message::Message;

use super::goods::{BADGE, ITEMS, JUNK, LICENSE, PIN, PLU, barcode, check_secrets};
use super::screen::{Screen, is_searching, read_screen, shows_refusal};
use super::window::Window;
use super::world::{Article, World, article, label, take};

const SALES_PER_SHIFT: usize = 50;
const LOOKS_MAX: usize = 100 * SALES_PER_SHIFT;

pub struct Cashier {
    pub window: Window,
    pub rng: SimRng,
    pub world: World,
    pub uses_touch: bool,
    pub clumsiness: u64,
    /// Whether a secret has been entered since the screen was last idle.
    pub may_show_secret: bool,
    /// The last key or touch, unless something has been scanned or typed since.
    pub last_press: Option<Press>,
}

#[derive(Clone, Copy, Debug)]
pub enum Press {
    Key(Action),
    Touch(egui::Pos2),
}

impl Cashier {
    fn chance(&mut self, percent: u64) -> bool {
        self.rng.chance_permille(10 * percent)
    }

    fn slips(&mut self, percent: u64) -> bool {
        self.chance(percent * self.clumsiness)
    }

    /// Types a code as a scanner does. The lane's updates can arrive in the middle of it.
    async fn scan(&mut self, code: &str) {
        self.may_show_secret |= check_secrets("", code).is_err();
        self.last_press = None;
        for line in code.lines() {
            self.window.note(format!("scans {line}"));
            let (start, end) = line.split_at(line.len() / 2);
            let is_typed = code.ends_with(PIN);
            self.send_keys(start, is_typed);
            self.window.wait(self.rng.between(0, 8)).await;
            self.send_keys(end, is_typed);
            self.window.key(Message::Do(Action::Submit));
        }
    }

    /// Sends text key by key, as fast as a scanner. Text that a person types has no such timing.
    fn send_keys(&mut self, text: &str, is_typed: bool) {
        if is_typed {
            return self.window.key(Message::Typed(text.to_owned()));
        }
        for key in text.chars() {
            self.window.key(Message::Typed(key.into()));
        }
    }

    async fn ring(&mut self, mut article: Article) {
        self.window.note(format!("rings up {}", article.name));
        article.scanned_at_ms = self.window.now_ms();
        article.is_garbled = !self.window.model().entry.is_empty();

        let (name, code) = (article.name, article.code.clone());
        // Where a PIN is expected, nobody rings up an item without a barcode.
        article.was_refused = code == PLU && self.window.model().is_asking_for_pin();
        self.world.close_receipt();
        self.world.scanned.push(article);

        let tile = name.split('-').next().unwrap_or(name).to_lowercase();
        let is_plain = ITEMS[..3].contains(&name) || ITEMS[11..].contains(&name);
        if self.uses_touch && is_plain && self.window.has_tile(&tile) {
            self.press("", None, &tile).await;
        } else if code == PLU {
            self.type_produce_code().await;
        } else {
            self.scan(&code).await;
        }
    }

    /// Types the code without looking at the screen, and sometimes ends it with the wrong key.
    async fn type_produce_code(&mut self) {
        let key = *self.rng.pick(&[
            Action::Submit,
            Action::Submit,
            Action::Total,
            Action::Card,
            Action::Commit,
        ]);
        self.window.note(format!("types {PLU} {key:?}"));
        self.last_press = None;
        for digit in PLU.chars() {
            self.window.key(Message::Typed(digit.into()));
            self.window.wait(self.rng.between(70, 90)).await;
        }
        self.window.key(Message::Do(key));

        // A refusal or a question has a sound, which makes the cashier look up. A payment key also closes a receipt.
        self.window.wait(50).await;
        let model = self.window.model();
        let is_questioned = matches!(read_screen(model), Screen::Doubt(_));
        for article in &mut self.world.scanned {
            article.was_refused |= shows_refusal(model, article)
                || !ITEMS.contains(&article.name)
                || ((is_questioned || model.is_asking_for_pin()) && article.code == PLU);
        }
    }

    async fn ring_extra_item(&mut self) {
        let name = *self.rng.pick(&ITEMS[..3]);
        self.ring(article(name, barcode(name))).await;
    }

    /// Types text, and then presses a key or touches the button with this label, sometimes twice.
    async fn press(&mut self, text: &str, key: Option<Action>, label: &str) {
        if !text.is_empty() {
            self.window.key(Message::Typed(text.to_owned()));
        }
        let touches = key.is_none() || (self.uses_touch && !label.is_empty());
        let press = match key {
            Some(key) if !touches => Press::Key(key),
            _ => Press::Touch(self.window.find(label)),
        };
        self.window
            .note(format!("presses {text} {press:?} {label}"));
        self.window.press(press);
        self.last_press = Some(press);

        if self.chance(20) {
            self.window
                .wait(self.rng.between(30, ui::touch::READING_MS - 1))
                .await;
            self.press_again(press);
        }
    }

    /// Repeats a press, which may add or void an item if its key says so, but never pays.
    fn press_again(&mut self, press: Press) {
        let labels = match press {
            Press::Key(Action::VoidLine) => vec!["Void item".to_owned()],
            Press::Key(_) => Vec::new(),
            Press::Touch(place) => self.window.labels_at(place),
        };
        self.window
            .note(format!("presses {press:?} again, on {labels:?}"));

        for label in labels {
            self.world.voided_twice += usize::from(label == "Void item");
            self.world
                .added_twice
                .extend([label.to_uppercase(), format!("SWEATER-{label}")]);
        }
        self.window.press(press);
    }

    /// Scans or types something that the screen has not asked for.
    async fn stray(&mut self) {
        let world = &self.world;
        let is_awaited = |name| world.scanned.iter().any(|it| it.name == name);
        // A serial number or a new card's number can be any text, so there text is an answer and not a slip.
        let takes_text = is_awaited("PHONE") || is_awaited("GIFT");
        let is_paying_by_gift_card =
            matches!(&world.offer, Some(((kind, _), _)) if kind == "gift-card");
        let receipt = world
            .receipts
            .iter()
            .find(|it| it.lines.iter().all(|line| line.item.0 != "SHIRT"));

        let text = match (self.rng.between(0, 10), world.gift_cards.first(), receipt) {
            (0, ..) => BADGE.to_owned(),
            (1, ..) => LICENSE.to_owned(),
            (2, ..) if !takes_text => (*self.rng.pick(&JUNK)).to_owned(),
            (3, ..) if !takes_text => PIN.to_owned(),
            (4, Some((number, _)), _) if !takes_text && !is_paying_by_gift_card => number.clone(),
            (5, _, Some(receipt)) if !is_awaited("RETURN") => receipt.barcode(),
            (6, ..) => {
                // Locking clears the notice about a coupon or a receipt.
                for article in &mut self.world.scanned {
                    article.was_refused |= !ITEMS.contains(&article.name);
                }
                return self.press("", Some(Action::Lock), "").await;
            }
            (9 | 10, ..) => {
                self.uses_touch = false;
                return self.ring(article("AVOCADO", PLU.to_owned())).await;
            }
            _ => return self.ring_extra_item().await,
        };
        self.world.close_receipt();
        self.scan(&text).await;
    }

    /// Freezes the lane, or kills it at some point in its work, or does both.
    async fn break_lane(&mut self) {
        let store = self.window.store.clone();
        let slot = self.window.slot.clone();
        let pause = Duration::from_millis(*self.rng.pick(&[200, 700, 2_500, 7_000]));
        let kind = self.rng.between(0, 3);
        let polls = self.rng.between(1, 40);

        spawn_in_world(async move {
            let _turn = store.takeover_lock.lock().await;
            if kind < 3 {
                store.freeze_lane(&slot);
            } else {
                store.kill_after_polls(&slot, polls);
            }
            sleep(pause).await;

            if kind < 2 {
                return store.thaw_lane(&slot);
            }
            store.kill_lane(&slot, CrashKind::PowerCut);
            store.start_lane(&slot).await;
        });
        self.window.wait(1).await;
    }

    /// Kills the lane and scans one more item, while a colleague takes over the sale.
    async fn lose_sale(&mut self) -> Result<()> {
        let store = self.window.store.clone();
        let _turn = store.takeover_lock.lock().await;
        self.window.wait(100).await;
        store.kill_lane(&self.window.slot, CrashKind::PowerCut);
        self.ring_extra_item().await;
        self.window.wait(15_000).await;

        let colleague = store.slot(1).unwrap().process().unwrap();
        let sign_in = format!("in {} {}", fixtures::MANAGER_ID, fixtures::PIN);
        for command in [&sign_in, "take over 2", "take back", "void sale"] {
            let command = testkit::syntax::command(command);
            let result = colleague.execute_command(command).await;
            self.window.note(format!(
                "a colleague gets {:?}",
                result.map(|it| it.map(drop))
            ));
        }
        self.world.bagged.clear();

        store.start_lane(&self.window.slot).await;
        self.window.wait(5_000).await;

        // The news of the takeover is not a refusal of this scan, which must not open the next sale either.
        let model = self.window.model();
        let late = &mut self.world.scanned[0];
        late.was_refused = model
            .refused_scans()
            .iter()
            .any(|scan| scan.code == late.code || scan.code == late.name);
        ensure!(
            late.was_refused && model.lines().is_empty(),
            "the scan that missed the takeover is not listed"
        );
        Ok(())
    }

    fn next_customer(&mut self) {
        self.uses_touch = self.chance(30);
        if self.chance(40)
            && let Some(receipt) = self.world.returnable.pop()
        {
            self.world.counter.push(article("RETURN", receipt));
        }
        if self.chance(10) {
            self.world
                .counter
                .push(article("COUPON", "SAVE-1".to_owned()));
        }

        for _ in 0..self.rng.between(1, 4) {
            let name = *self.rng.pick(&ITEMS);
            let mut next = article(name, barcode(name));
            let number = self.rng.between(100, 999);
            let unique = format!("{:05}-{number}", self.world.receipts.len());
            next.answer = match name {
                "BANANAS" => format!("0.{number}"),
                "FLOWERS" => Cents(number as i64).to_string(),
                "PHONE" => format!("SN{unique}"),
                "GIFT" => format!("GC{unique}"),
                _ => String::new(),
            };
            if ITEMS[..3].contains(&name) || self.world.counter.iter().all(|it| it.name != name) {
                self.world.counter.push(next);
            }
        }
    }

    /// Takes the next step of the sale: a scan, a void, a discount or a payment.
    async fn work(&mut self) {
        if let Some(article) = self.world.counter.pop() {
            return self.ring(article).await;
        }

        let model = self.window.model();
        let find = |name| {
            Some(
                model
                    .lines()
                    .iter()
                    .find(|line| label(line) == name)?
                    .number,
            )
        };
        let unwanted = find("SOAP").or(find("MISTAKE"));
        let is_discounted = model
            .cart()
            .is_some_and(|cart| !cart.terms.discounts.is_empty());
        let Some(line) = unwanted.or(find("VASE").filter(|_| !is_discounted)) else {
            return self.pay().await;
        };

        let is_newest = model.selected.is_none() && model.current_line().unwrap().number == line;
        if !is_newest {
            self.window.key(Message::SelectLine(line));
            self.window.wait(600).await;
        }
        if unwanted.is_none() {
            return self.press("10", Some(Action::Price), "Discount").await;
        }
        // The lane may be down, so the soap may stay in the sale for now.
        if take(&mut self.world.bagged, "SOAP") {
            self.world.scanned.push(Article {
                was_refused: true,
                ..article("SOAP", String::new())
            });
        }
        self.press("", Some(Action::VoidLine), "Void item").await;
    }

    async fn pay(&mut self) {
        let model = self.window.model();
        let Some(due) = model.balance_due().filter(|_| !model.lines().is_empty()) else {
            return self.ring_extra_item().await;
        };
        let due = due.minor();

        let part = self.rng.between(1, due.max(1) as u64) as i64;
        let gift_card = self.world.gift_cards.last().cloned();
        let (kind, cents) = match (
            model.refund_options().first(),
            self.rng.between(0, 7),
            &gift_card,
        ) {
            (Some(refund), ..) => (refund.kind.id(), -refund.amount.minor()),
            _ if due <= 0 => ("cash", due),
            (_, 0 | 1, _) => ("card", due),
            (_, 2, _) => ("card", part),
            (_, 3, _) => ("cash", part),
            (_, 4, _) => ("cash", due),
            (_, 5, Some(_)) => ("gift-card", 0),
            _ => ("cash", (due / 2000 + 1) * 2000),
        };
        let kind = kind.to_owned();
        self.world.offer = Some(((kind.clone(), cents), due));

        // The labels are those of the balance before this scan, so the cashier goes on by keyboard.
        if self.slips(5) {
            self.uses_touch = false;
            self.ring_extra_item().await;
        }
        let typed = match cents {
            _ if cents <= 0 || cents == due => String::new(),
            _ if self.chance(50) => Cents(cents).to_string(),
            _ => format!("{cents:03}"),
        };
        let (key, label) = match kind.as_str() {
            "gift-card" => return self.scan(&gift_card.unwrap().0).await,
            "card" => (Action::Card, "Card".to_owned()),
            _ if due == 0 => (Action::ExactCash, "Finish".to_owned()),
            _ if due < 0 => (Action::ExactCash, "Cash refund".to_owned()),
            _ if cents == due => (Action::ExactCash, "Exact cash".to_owned()),
            _ if cents < due => (
                Action::Total,
                format!("Take ${}, ${} still due", Cents(cents), Cents(due - cents)),
            ),
            _ => (
                Action::Total,
                format!("Take ${}, change ${}", Cents(cents), Cents(cents - due)),
            ),
        };
        self.press(&typed, Some(key), &label).await;
    }

    /// Does what the screen asks for, or leaves a screen that the cashier did not want.
    async fn respond(&mut self, screen: Screen) -> Result<()> {
        let model = self.window.model();
        let world = &mut self.world;
        let awaited = |name: &str| {
            Some(
                world
                    .scanned
                    .iter()
                    .find(|it| it.name == name)?
                    .answer
                    .clone(),
            )
        };
        let has_line = |name| model.lines().iter().any(|line| label(line) == name);

        match screen {
            Screen::Busy => {}
            Screen::SignIn => self.scan(&format!("7\n{PIN}")).await,
            Screen::Question(name) if name == "WINE" && self.rng.chance_permille(300) => {
                self.scan(LICENSE).await
            }
            Screen::Question(name) if name == "WINE" => self.press("", None, "ID checked").await,
            Screen::Question(name) if let Some(answer) = awaited(&name) => {
                self.window.key(Message::Typed(answer));
                self.window
                    .wait(if self.uses_touch { 1_000 } else { 300 })
                    .await;
                match name.as_str() {
                    "PHONE" => self.press("", Some(Action::Submit), "Enter").await,
                    "GIFT" => self.press("", Some(Action::Commit), "Load").await,
                    _ => self.press("", Some(Action::Commit), "Sell").await,
                }
            }
            Screen::Question(title)
                if title == "Discount"
                    && world.offer.is_none()
                    && model.sheet().unwrap().values().text("percent") == "10" =>
            {
                self.press("", Some(Action::Commit), "10% off").await;
            }
            Screen::Question(title)
                if title == "Gift card"
                    && let Some(((kind, cents), due)) = &mut world.offer
                    && kind == "gift-card"
                    && !has_line("MISTAKE")
                    && model.sheet().unwrap().values().text("amount").is_empty() =>
            {
                *due = model.balance_due().unwrap().minor();
                *cents = world.gift_cards.last().unwrap().1.min(*due);
                self.press("", Some(Action::Commit), "Take").await;
            }
            Screen::Question(_)
                if model
                    .sheet_page()
                    .is_some_and(|page| page.find("discard").is_some()) =>
            {
                self.press("", None, "Discard").await
            }
            Screen::Doubt(true) if awaited("AVOCADO").is_some() => {
                self.press("", None, "Add avocado").await
            }
            Screen::Variants
                if let Some(size) = world
                    .scanned
                    .iter()
                    .find_map(|it| it.name.strip_prefix("SWEATER-")) =>
            {
                self.press("", None, size).await
            }
            Screen::Return if awaited("RETURN").is_some() => {
                if model.input_target() != ui::target::InputTarget::ReturnedItem {
                    self.press("", Some(Action::Returns), "Return items").await;
                } else if !has_line("RETURN") {
                    self.scan(&barcode("SHIRT")).await;
                } else if self.rng.chance_permille(700) {
                    self.press("", Some(Action::Submit), "Wrong item").await;
                } else {
                    world.check(model)?;
                    self.work().await;
                }
            }
            Screen::RefusedScans => self.press("", None, "Dismiss").await,
            Screen::Sale => {
                let sales = world.receipts.len();
                world.check(model)?;
                let terminal = self.window.store.accounts.terminal_log();
                terminal
                    .compare("the payments", world.card_total)
                    .map_err(anyhow::Error::msg)?;

                let is_unpaid = world.paid.is_empty() && !model.lines().is_empty();
                let has_finished = world.receipts.len() > sales;
                if has_finished {
                    self.next_customer();
                }

                // The keys for Exact cash and Card name their payment, so pressing one again is a decision.
                let is_slip =
                    |press: &Press| !matches!(press, Press::Key(Action::ExactCash | Action::Card));
                if let Some(press) = self.last_press.take().filter(is_slip)
                    && !self.window.asks_to_touch_again()
                    && self.slips(10)
                {
                    self.window
                        .wait(self.rng.between(0, 1) * self.rng.between(0, 10_000))
                        .await;
                    self.press_again(press);
                } else if self.window.slot.number() == 2 && is_unpaid && self.slips(2) {
                    self.lose_sale().await?;
                } else {
                    self.work().await;
                }
            }
            _ => self.press("", Some(Action::Back), "").await,
        }
        Ok(())
    }

    pub async fn work_shift(&mut self) -> Result<()> {
        for _ in 0..LOOKS_MAX {
            if self.world.receipts.len() == SALES_PER_SHIFT {
                return self.check_journal().await;
            }
            self.window.wait(self.rng.between(500, 700)).await;

            let model = self.window.model();
            let screen = read_screen(model);
            let notice = model.notice.as_ref().map_or("", |it| &it.message);
            self.window.note(format!("sees {screen:?} {notice}"));
            for article in &mut self.world.scanned {
                let is_open = match &screen {
                    Screen::Return => article.name == "RETURN",
                    Screen::Doubt(_) => article.code == PLU,
                    _ => false,
                };
                article.was_refused |= is_open || shows_refusal(model, article);
            }
            // Text is in the input line for as long as it is being searched for.
            if self.may_show_secret && !is_searching(model) {
                self.may_show_secret = screen == Screen::Busy;
                check_secrets("screen", &self.window.text())?;
            }

            if self.slips(1) {
                self.break_lane().await;
            }
            if self.slips(5) {
                self.stray().await;
                continue;
            }
            self.respond(screen).await?;
            if self.slips(8) {
                self.window
                    .wait(self.rng.between(0, 1) * self.rng.between(0, 200))
                    .await;
                self.stray().await;
            }
        }
        bail!("the cashier is stuck")
    }

    async fn check_journal(&self) -> Result<()> {
        let _turn = self.window.store.takeover_lock.lock().await;
        let lane = self.window.slot.process().unwrap().lane;

        let mut receipts = Vec::new();
        for entry in
            lane.store
                .journal()
                .read(lane.store.identity().lane, 1, usize::MAX, usize::MAX)?
        {
            let text = String::from_utf8_lossy(&entry.bytes);
            // The simulator does not hash the PINs in employees' records.
            if !text.contains("pin_hash") {
                check_secrets("journal", &text)?;
            }
            if let Some(receipt) = entry.receipt() {
                receipts.push(*receipt);
            }
        }
        ensure!(
            receipts == self.world.receipts,
            "the journal has other receipts"
        );
        Ok(())
    }
}
