//! Polls the lanes and head office once a second and keeps the data that the board needs.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use anyhow::Result;
use api::LaneStatus;
use lane_http::LaneClient;
use money::{Currency, Money};
use tokio::time::{Instant, timeout};

use super::board::{Board, HqRow, LaneRow, LaneState, format_amount};
use super::demo_dir::DemoDir;
use super::fleet::{Fleet, FleetMember};

/// How long to wait for a status response.
const RESPONSE_TIMEOUT: Duration = Duration::from_millis(800);
/// The window over which sales per minute are measured.
const RATE_WINDOW: Duration = Duration::from_secs(60);

/// A client for head office's API.
pub struct HqClient(pub hq_http::OperatorClient);

/// Sales totals reported by head office or a lane.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DemoTotals {
    pub receipts: u64,
    pub lines: u64,
    pub gross_minor: i64,
    pub currency: Option<Currency>,
}

impl DemoTotals {
    /// Formats the gross total with its currency's decimal places.
    pub fn format_gross(&self) -> String {
        let currency = self.currency.unwrap_or(Currency::USD);
        Money::from_minor(self.gross_minor, currency).to_string()
    }

    /// Formats the gross total with thousands separators.
    pub fn format_gross_grouped(&self) -> String {
        format_amount(&self.format_gross())
    }

    pub fn add_day_total(&mut self, total: &ledger::DayFigures) {
        let sales = total.sales;
        self.receipts += sales.receipts;
        self.lines += total.lines;
        // The robots count everything that they ring up, including gift cards, less what they refund.
        self.gross_minor += sales.net + sales.discounts + sales.gift_cards + sales.accounts_paid;
        // A file's price takes the place of the catalog's, even if it is lower.
        self.gross_minor -= total.lowered_prices;
        self.currency = Some(total.currency);
    }

    pub fn sum<'a>(parts: impl Iterator<Item = &'a DemoTotals>) -> DemoTotals {
        let mut sum = DemoTotals::default();
        for part in parts {
            sum.receipts += part.receipts;
            sum.lines += part.lines;
            sum.gross_minor += part.gross_minor;
            sum.currency = sum.currency.or(part.currency);
        }
        sum
    }
}

impl HqClient {
    /// Creates a client for the demo's head office, which must have been started at least once. The
    /// client bypasses the relay, so it also works while the internet is cut.
    pub fn new(demo_root: &DemoDir) -> Result<HqClient> {
        Ok(HqClient(hq_http::OperatorClient::local(
            &demo_root.hq_dir(),
        )?))
    }

    pub async fn fetch_totals(&self) -> Result<DemoTotals> {
        let mut counted = DemoTotals::default();
        for row in self.0.list::<hq::TotalRow>("/v1/totals").await? {
            counted.add_day_total(&row.total);
        }
        Ok(counted)
    }

    async fn send_webhook(&self, webhook: &adyen::AdyenWebhook) -> Result<()> {
        let request = self.0.request("POST".parse()?, "/v1/webhooks/adyen");
        self.0.send(request.json(webhook)).await?;
        Ok(())
    }
}

/// The latest information about one lane.
#[derive(Default)]
struct LaneMonitor {
    client: Option<(u32, LaneClient)>,
    /// The last status that was read, kept while the lane is down.
    status: Option<LaneStatus>,
    is_responding: bool,
    /// Samples of the receipt count over the last minute, oldest first.
    receipts: VecDeque<(Instant, u64)>,
}

/// Monitors the status of a fleet.
pub struct FleetMonitor {
    store: String,
    lanes: Vec<LaneMonitor>,
    pub hq: HqClient,
    totals: DemoTotals,
    hq_is_responding: bool,
    /// The simulated acquirer's webhooks that head office has not accepted yet.
    webhooks: VecDeque<adyen::AdyenWebhook>,
}

impl FleetMonitor {
    pub fn new(store: String, lanes: usize, hq: HqClient) -> FleetMonitor {
        FleetMonitor {
            store,
            lanes: (0..lanes).map(|_| LaneMonitor::default()).collect(),
            hq,
            totals: DemoTotals::default(),
            hq_is_responding: false,
            webhooks: VecDeque::new(),
        }
    }

    /// Plays the acquirer, which reports each payment that a terminal has forwarded until head office accepts it.
    async fn deliver_webhooks(&mut self, fleet: &Fleet) {
        let terminals = fleet.lanes.iter().flat_map(|lane| &lane.terminal);
        let results = terminals.flat_map(|terminal| terminal.take_results());
        for result in results {
            let declined = result.declined.as_deref();
            let webhook = fleet.webhook_key.simulate(
                &result.reference,
                &result.psp_reference,
                result.amount,
                declined,
            );
            self.webhooks.push_back(webhook);
        }

        while let Some(webhook) = self.webhooks.front()
            && let Ok(Ok(())) = timeout(RESPONSE_TIMEOUT, self.hq.send_webhook(webhook)).await
        {
            self.webhooks.pop_front();
        }
    }

    /// Returns the total of the offline card payments that have no result, according to the most up-to-date lane.
    pub fn offline_cards(&self) -> Option<Money> {
        let ahead = self.statuses().max_by_key(|status| status.applied_index)?;
        let currency = self.totals.currency.unwrap_or(Currency::USD);
        Some(Money::from_minor(ahead.offline_cards_minor, currency))
    }

    /// Polls every lane and head office once.
    pub async fn poll(&mut self, fleet: &Fleet) {
        self.deliver_webhooks(fleet).await;

        let pairs = self.lanes.iter_mut().zip(&fleet.lanes);
        let lanes = futures::future::join_all(pairs.map(|(seen, lane)| seen.poll(lane)));
        let totals = timeout(RESPONSE_TIMEOUT, self.hq.fetch_totals());
        let (_, totals) = tokio::join!(lanes, totals);
        self.hq_is_responding = matches!(&totals, Ok(Ok(_)));
        if let Ok(Ok(totals)) = totals {
            self.totals = totals;
        }
    }

    /// Returns the status of the lane at this index, if it responded to the last poll.
    pub fn lane_status(&self, index: usize) -> Option<&LaneStatus> {
        self.lanes.get(index)?.current_status()
    }

    /// Returns the index of the lane that is the leader in the latest term, if it responded to the last poll.
    pub fn leader_index(&self) -> Option<usize> {
        let term = self.statuses().map(|status| status.term).max()?;
        let leads = |status: &LaneStatus| status.is_leader && status.term == term;
        self.lanes
            .iter()
            .position(|lane| lane.current_status().is_some_and(leads))
    }

    fn statuses(&self) -> impl Iterator<Item = &LaneStatus> {
        self.lanes.iter().filter_map(LaneMonitor::current_status)
    }

    /// Returns the distinct warnings that the lanes report.
    pub fn warnings(&self) -> BTreeSet<&str> {
        let all = self.statuses().flat_map(|status| &status.warnings);
        all.map(String::as_str).collect()
    }

    /// Returns the number of entries that head office lacks, according to the most up-to-date lane.
    pub fn lag(&self) -> Option<u64> {
        let ahead = self.statuses().max_by_key(|status| status.applied_index)?;
        ahead.hq.configured.then_some(ahead.hq.lag_entries)
    }

    /// Returns whether every lane is responding and has replicated all of its entries, and head office has
    /// received them.
    pub fn is_settled(&self) -> bool {
        let mut all = self.lanes.iter().map(LaneMonitor::current_status);
        self.hq_is_responding
            && self.webhooks.is_empty()
            && all.all(|status| status.is_some_and(|status| status.unreplicated_entries == 0))
            && self.lag() == Some(0)
    }

    /// Builds the board. `robots` lists the numbers of the lanes that have a robot.
    pub fn build_board(&self, fleet: &Fleet, robots: &[u32], work: Option<String>) -> Board {
        let lanes = self.lanes.iter().zip(&fleet.lanes);
        Board {
            store: self.store.clone(),
            elapsed: fleet.elapsed(),
            lanes: lanes
                .map(|(seen, lane)| seen.row(lane, robots.contains(&lane.number)))
                .collect(),
            hq: self.hq_row(fleet),
            offline_cards: self.offline_cards().filter(|total| !total.is_zero()),
            keys: None,
            work,
            notes: fleet.notes.clone().into(),
        }
    }

    fn hq_row(&self, fleet: &Fleet) -> HqRow {
        let totals = self.totals;
        HqRow {
            pid: fleet.hq.process.pid(),
            is_cut_off: fleet.wan.is_disconnected(),
            up: self.hq_is_responding,
            lag: self.lag(),
            receipts: totals.receipts,
            gross: totals
                .currency
                .map(|currency| format!("{} {currency}", totals.format_gross_grouped())),
        }
    }
}

impl LaneMonitor {
    fn current_status(&self) -> Option<&LaneStatus> {
        if self.is_responding {
            self.status.as_ref()
        } else {
            None
        }
    }

    async fn poll(&mut self, lane: &FleetMember) {
        self.is_responding = false;
        let Some(pid) = lane.process.pid() else {
            self.client = None;
            return;
        };
        if self.client.as_ref().is_none_or(|(of, _)| *of != pid) {
            self.client = lane.client().map(|client| (pid, client));
        }
        let Some((_, client)) = &self.client else {
            return;
        };
        if let Ok(Ok(status)) = timeout(RESPONSE_TIMEOUT, client.status()).await {
            self.record(status);
        }
    }

    fn record(&mut self, status: LaneStatus) {
        let now = Instant::now();
        self.receipts.push_back((now, status.receipts));
        while self.receipts.len() > 2 && now - self.receipts[1].0 >= RATE_WINDOW {
            self.receipts.pop_front();
        }
        self.status = Some(status);
        self.is_responding = true;
    }

    fn sales_per_minute(&self) -> u64 {
        let (Some((from, before)), Some((to, now))) = (self.receipts.front(), self.receipts.back())
        else {
            return 0;
        };
        let over_ms = (*to - *from).as_millis() as u64;
        let sold = now.saturating_sub(*before);
        (sold * 60_000 + over_ms / 2)
            .checked_div(over_ms)
            .unwrap_or(0)
    }

    fn row(&self, lane: &FleetMember, robot: bool) -> LaneRow {
        let status = self.status.as_ref();
        let up = self.current_status();
        LaneRow {
            name: lane.process.title.clone(),
            pid: lane.process.pid(),
            state: match (lane.state(), up) {
                (LaneState::Starting, Some(status)) => LaneState::Up(status.mode.clone()),
                (state, _) => state,
            },
            leader: up.is_some_and(|status| status.is_leader),
            robot,
            applied: up.map(|status| ledger::Epoch::offset_of(status.applied_index)),
            unreplicated: status.map_or(0, |status| status.unreplicated_sales),
            receipts: status.map_or(0, |status| status.receipts),
            sales_per_minute: if up.is_some() {
                self.sales_per_minute()
            } else {
                0
            },
        }
    }
}
