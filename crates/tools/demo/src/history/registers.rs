//! A register that runs in memory, on a clock that is set by hand. It follows the same rules as a lane, and
//! produces the same journal entries.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context as _, Result, anyhow, ensure};
use catalog::{CustomerField, Reference, Role};
use harness::history::{EntryChain, copy_tables, lane_started, to_fact};
use harness::wait::{POLL_INTERVAL, TIMEOUT, poll};
use jiff::tz::TimeZone;
use lane::Identity;
use ledger::{CustomerRecord, Entry, Fact, Head, MemoryTables, Proposal, StoreView, Table, Tables};
use model::{
    CardApproval, CardResponse, CardTransaction, Command, Event, LocalTime, Refusal, Register,
};
use promotions::{CompiledBook, PromotionFile};
use sale::Context;
use storage::{FileDisk, Journal, OfflineState};

use harness::sample::{self, SampleEmployee};

/// The time that each command takes.
const STEP_MS: u64 = 2_000;
const APPEND_ENTRIES: usize = 500;

/// A copy of the store's state, and the lane that works on it.
pub(super) struct PastStore {
    identity: Identity,
    pub register: Register,
    chain: EntryChain,
    entries: Vec<Entry>,
    tables: MemoryTables,
    index: u64,
    book: CompiledBook,
    manager: SampleEmployee,
    /// The number of `entries` that have been applied to `tables`.
    applied: usize,
    pub zone: TimeZone,
    pub now_ms: u64,
}

impl PastStore {
    /// Copies the state of the lane in `founder`. The lane in `dir` must have joined, but never started.
    pub fn open(founder: &Path, dir: &Path) -> Result<PastStore> {
        let state = OfflineState::open(founder)?;
        let mut tables = MemoryTables::default();
        copy_tables(state.tables(), &mut tables)?;
        let identity = Identity::parse(std::fs::read(dir.join(lane::LANE_FILE))?)?;

        // Customers are kept outside the replicated state.
        for customer in sample::customers() {
            let mut record = CustomerRecord::new(identity.store.tag().id(&customer.id.0), None);
            for field in [CustomerField::Name, CustomerField::Tier] {
                record.write(field, &customer.field_text(field), LocalTime::EARLIEST_MS);
            }
            let key = record.id.0.as_bytes();
            tables.set(Table::Customer, key, Some(&record.to_bytes()))?;
        }

        let store = StoreView::new(&tables);
        let promotions = store
            .promotions_at(store.version())?
            .context("the store has no promotions")?;
        let book = PromotionFile::parse(&promotions)
            .and_then(|file| CompiledBook::compile(&file, sample::CURRENCY));
        let zone = TimeZone::get(&store.settings().time_zone);
        Ok(PastStore {
            tables,
            index: state.applied_index()?,
            book: book.map_err(|problems| anyhow!("invalid promotions: {problems:?}"))?,
            manager: sample::employee(Role::Manager),
            applied: 0,
            zone: zone.unwrap_or(TimeZone::UTC),
            now_ms: 0,
            chain: EntryChain::new(identity.store, identity.lane),
            identity,
            register: Register::default(),
            entries: Vec::new(),
        })
    }

    /// Adds a fact to the lane's journal.
    pub fn record(&mut self, fact: Fact) {
        self.entries.push(self.chain.append(self.now_ms, fact));
    }

    pub fn start_lane(&mut self) {
        self.record(lane_started(self.identity.lane_name.clone()));
    }

    /// Makes the entries so far visible to later commands.
    pub fn commit(&mut self) -> Result<()> {
        let entries = self.entries[self.applied..].to_vec();
        self.applied = self.entries.len();
        self.index += 1;
        ledger::apply(&mut self.tables, self.index, &Proposal::Ingest { entries })?;
        Ok(())
    }

    /// Executes a command, with the manager's approval if the cashier alone is refused.
    pub fn run(&mut self, command: impl Into<Command>) -> Result<()> {
        let command = command.into();
        if self
            .decide(|register, ctx| sale::decide_without_fetching(register, &command, ctx))
            .is_ok()
        {
            return Ok(());
        }
        let approved = self.manager.approve(command, "Routine");
        self.decide(|register, ctx| sale::decide_without_fetching(register, &approved, ctx))
            .with_context(|| format!("{approved:?} was refused"))
    }

    /// Answers the lane's card request, if it has one.
    pub fn approve_card(&mut self, digits: u64) -> Result<()> {
        let Some(pending) = &self.register.cards.in_flight else {
            return Ok(());
        };
        let number = pending.request.number;
        let brand = if digits < 6_000 { "VISA" } else { "Mastercard" };
        let approval = Box::new(CardApproval {
            brand: Some(brand.to_owned()),
            last_four: Some(format!("{digits:04}")),
            approval_code: Some(format!("A{number:05}")),
            ..CardApproval::new(
                pending.request.operation.amount(),
                CardTransaction {
                    id: format!("sample-{number}"),
                    time: pending.request.at.to_iso_string(),
                },
            )
        });
        let response = CardResponse::Approved { approval };
        self.decide(|register, ctx| sale::handle_card_response(register, number, &response, ctx))
    }

    fn decide(
        &mut self,
        rule: impl FnOnce(&Register, &Context<'_>) -> Result<Vec<Event>, Refusal>,
    ) -> Result<()> {
        self.now_ms += STEP_MS;
        let timestamp = jiff::Timestamp::from_millisecond(self.now_ms.try_into()?)?;
        let identity = &self.identity;
        let store = StoreView::new(&self.tables);
        let now = LocalTime {
            unix_ms: self.now_ms,
            offset_minutes: self.zone.to_offset(timestamp).seconds() / 60,
        };
        let context = Context {
            lane_name: &identity.lane_name,
            terminal: Some("sample"),
            keyed_hash: &|text| {
                ledger::short_digest(&[&self.chain.head.hash.0, text.as_bytes()].concat())
            },
            pin_matches: &|_, _| true,
            ..Context::new(
                &store,
                &store,
                &self.book,
                now,
                identity.store,
                identity.lane,
                identity.number,
            )
        };
        for event in rule(&self.register, &context).map_err(|refusal| anyhow!("{refusal:?}"))? {
            sale::evolve(&mut self.register, &event);
            self.record(to_fact(event));
        }
        Ok(())
    }

    /// Writes the journal to the lane's directory, and waits until the directory is unlocked again.
    pub async fn save(self, dir: &Path) -> Result<()> {
        let (journal, _) = Journal::open(Arc::new(FileDisk::new(dir)?), self.identity.store)?;
        ensure!(
            journal.head(self.identity.lane) == Head::default(),
            "the lane has already started"
        );
        for entries in self.entries.chunks(APPEND_ENTRIES) {
            journal.append(entries.to_vec()).await?;
        }
        drop(journal);

        let lock = async || FileDisk::new(dir);
        let locked = poll(TIMEOUT, POLL_INTERVAL, lock, Result::is_ok).await;
        ensure!(locked.is_ok(), "the journal did not close");
        Ok(())
    }
}
