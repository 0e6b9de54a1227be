//! Papers that wait for a printer which does not print, at another lane's.
//!
//! The other lane keeps them as its own, so they come out there also after a restart. Before a paper leaves it is
//! noted that it may come out elsewhere; where nobody can say whether it arrived, it comes out here, marked as a
//! reprint. The other lane knows the papers that it took, and takes none twice.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use catalog::{Language, Reference as _, Settings};
use devices::Document;
use i18n::{Text, unsent};
use ledger::{LaneRecord, StoreView};
use providers::{NetworkError, PeerId, StreamClass};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use tokio::sync::oneshot;
use wire::{HandedPaper, LaneRequest, LaneResponse};

use super::{Gone, Parting, PrintHandle, Waiting};
use crate::Core;
use crate::cluster::rpc_client::LinkError;

/// How long a lane may take to keep a paper.
const KEPT_WITHIN: Duration = Duration::from_secs(3);
/// Between two looks at whether papers have waited for too long.
const LOOK_EVERY: Duration = Duration::from_secs(5);

/// The papers that another lane prints now.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PapersSent {
    pub lane_number: u32,
    pub lane_name: String,
    pub papers: usize,
}

impl PapersSent {
    pub fn said(&self, language: Language) -> String {
        let (count, lane) = (self.papers, &self.lane_name);
        unsent::Papers { count, lane }.said(language)
    }
}

/// Why no paper was sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NotSent {
    Nothing,
    UnderWay,
    NoLane,
    /// In words.
    Refused(String),
    Unreadable(String),
}

/// The way of papers to other lanes. Clones share it.
#[derive(Clone)]
pub struct Elsewhere {
    pub core: Core,
    pub print: PrintHandle,
}

impl Elsewhere {
    /// Has what waits here printed at the lane with this number, or at the first one that can.
    pub async fn send(&self, to: Option<u32>) -> Result<PapersSent, NotSent> {
        if self.print.waiting().is_empty() {
            return Err(NotSent::Nothing);
        }
        let lanes = self.others(to)?;
        if lanes.is_empty() {
            return Err(NotSent::NoLane);
        }
        let (done, sent) = oneshot::channel();
        let way = self.clone();
        // Whoever asked may go: what is on its way arrives all the same.
        providers::spawn(async move { drop(done.send(way.carry(&lanes).await)) });
        sent.await.unwrap_or(Err(NotSent::UnderWay))
    }

    fn others(&self, to: Option<u32>) -> Result<Vec<LaneRecord>, NotSent> {
        let lanes = self
            .core
            .state
            .read(|tables| StoreView::new(tables).lanes())
            .map_err(|error| NotSent::Unreadable(error.to_string()))?
            .map_err(|error| NotSent::Unreadable(error.to_string()))?;
        let others = lanes
            .into_iter()
            .filter(|lane| lane.is_member() && lane.lane != self.core.identity.lane);
        let wanted = others.filter(|lane| to.is_none_or(|number| lane.number == number));
        Ok(wanted.collect())
    }

    /// Takes the papers from lane to lane until one has some of them.
    async fn carry(&self, lanes: &[LaneRecord]) -> Result<PapersSent, NotSent> {
        let parting = self.print.hand_over().await;
        let Parting { papers, back } = parting.ok_or(NotSent::UnderWay)?;
        if papers.is_empty() {
            // The last one came out here in the meantime.
            return Err(NotSent::Nothing);
        }
        let papers: Vec<HandedPaper> = papers
            .into_iter()
            .map(|(listed, document)| self.handed(listed, &document))
            .collect();
        let mut refusals = Vec::new();
        let mut gone: BTreeMap<u64, Option<Gone>> = BTreeMap::new();
        let mut sent = None;
        for lane in lanes {
            let refusal = self.to_lane(lane, &papers, &mut gone).await;
            let taken = gone.values().filter(|gone| **gone == Some(Gone::Yes));
            let taken = taken.count();
            if taken > 0 {
                sent = Some(PapersSent {
                    lane_number: lane.number,
                    lane_name: lane.name.clone(),
                    papers: taken,
                });
            }
            refusals.extend(refusal.map(|why| format!("{}: {why}", lane.name)));
            if !gone.is_empty() {
                break;
            }
        }
        let numbers = papers.iter().map(|paper| paper.number);
        let told = numbers.filter_map(|number| {
            let gone = gone.get(&number).copied();
            Some((number, gone.unwrap_or(Some(Gone::No))?))
        });
        // The desk ends with the lane.
        drop(back.send(told.collect()));
        sent.ok_or_else(|| NotSent::Refused(refusals.join("; ")))
    }

    fn handed(&self, listed: Waiting, document: &Document) -> HandedPaper {
        let document = serde_json::to_vec(document).expect("plain data always encodes");
        HandedPaper {
            from: self.core.identity.lane,
            number: listed.number,
            made_at_ms: listed.made_at_ms,
            title: listed.title,
            document: ByteBuf::from(document),
        }
    }

    fn settings(&self) -> Arc<Settings> {
        let state = &self.core.state;
        let settings = state.read(|tables| StoreView::new(tables).settings());
        settings.unwrap_or_default()
    }

    /// Hands papers to a lane until it takes no more, and notes in `gone` which it has, or may have; answers why it
    /// takes no more.
    async fn to_lane(
        &self,
        lane: &LaneRecord,
        papers: &[HandedPaper],
        gone: &mut BTreeMap<u64, Option<Gone>>,
    ) -> Option<String> {
        let language = self.settings().language;
        let why = |text: Text| Some(text.said(language).to_owned());
        let peer = PeerId(lane.peer.clone());
        if !self.core.network.connected().contains(&peer) {
            return why(unsent::UNREACHABLE);
        }
        for paper in papers {
            let ask = LaneRequest::Print(paper.clone());
            let asked = self
                .core
                .links
                .ask(&peer, StreamClass::Control, ask, KEPT_WITHIN);
            match asked.await {
                Ok(LaneResponse::PaperKept) => {
                    gone.insert(paper.number, Some(Gone::Yes));
                }
                Ok(LaneResponse::Refused { reason }) => return Some(reason),
                Ok(_) => return why(unsent::OTHER_RELEASE),
                Err(LinkError::NotSeated(_)) => return why(unsent::JUST_STARTED),
                Err(error) => {
                    if may_have_arrived(&error) {
                        gone.insert(paper.number, None);
                    }
                    tracing::warn!(%error, lane = lane.name, "it may not have a paper");
                    return why(unsent::UNANSWERED);
                }
            }
        }
        None
    }

    /// Sends papers by itself where the store's settings say so, for as long as the lane runs.
    pub async fn follow(self) {
        let mut since = None;
        loop {
            self.core.clock.sleep(LOOK_EVERY).await;
            let now = self.core.clock.monotonic();
            if !self.is_stuck() {
                since = None;
                continue;
            }
            let stuck_for = now.saturating_sub(*since.get_or_insert(now));
            let after_s = self.settings().papers_elsewhere_after_s;
            if after_s == 0 || stuck_for < Duration::from_secs(u64::from(after_s)) {
                continue;
            }
            since = None;
            match self.send(None).await {
                Ok(sent) => tracing::info!(?sent, "another lane prints what waited"),
                Err(why) => tracing::warn!(%why, "papers wait"),
            }
        }
    }

    /// Whether papers wait for a printer that does not print.
    fn is_stuck(&self) -> bool {
        let status = self.print.status.borrow();
        let printer = status.as_ref();
        printer.is_some_and(|printer| printer.waiting > 0 && printer.trouble.is_some())
    }
}

fn may_have_arrived(error: &LinkError) -> bool {
    match error {
        LinkError::Timeout(..) | LinkError::Network(NetworkError::Closed(_)) => true,
        LinkError::Network(_)
        | LinkError::Busy(_)
        | LinkError::NotSeated(_)
        | LinkError::Wire(_) => false,
    }
}
