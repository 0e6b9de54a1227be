//! What lanes ask each other to approve. They talk directly: no quorum is needed, and nothing of it is
//! on any disk but what was approved.
//!
//! A lane says what its cashier asks for to every sibling in reach, and again every [`TELL_EVERY`], so
//! that one that comes into reach shows it, too. What a lane does not say any more is over, whatever
//! became of that lane. Whoever approves something proves their PIN to the lane at which they stand; its
//! word goes to the lane that asked, whose register carries the command out once, or says that the sale
//! has gone on ([`sale::ApprovalOpen`]).

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use api::{Answer, Problem};
use catalog::{Employee, EmployeeId, Language, Reference, Role};
use futures::future::join_all;
use i18n::approval;
use ledger::{LaneId, StoreView};
use providers::{PeerId, StreamClass};
use sale::{ApprovalAsked, ApprovalOpen, Approver, Command, Event, Pin, Refusal};
use tokio::sync::watch;
use wire::LaneRequest;

use crate::register::inputs::{ApprovedBy, Input};
use crate::register::{RegisterHandle, RegisterState};
use crate::{Core, Lane, LaneError};

/// How long something is asked for; then the cashier has to ask anew.
const ASKED_FOR: Duration = Duration::from_secs(120);
/// How often the other lanes are told what is asked for.
const TELL_EVERY: Duration = Duration::from_secs(2);
/// What a lane was not heard to ask for in so long is over.
const OVER_AFTER: Duration = Duration::from_secs(7);
/// How long telling a lane may take.
const TELL_LIMIT: Duration = Duration::from_secs(1);
/// How long the lane that asked may take to carry out what was approved.
const CARRY_OUT_LIMIT: Duration = Duration::from_secs(5);

/// What this lane asks for.
#[derive(Clone)]
struct Own {
    open: Arc<ApprovalOpen>,
    /// By the lane's monotonic clock.
    until: Duration,
}

/// What another lane asks for.
struct Elsewhere {
    asked: ApprovalAsked,
    peer: PeerId,
    /// When it said so last, by this lane's monotonic clock.
    heard: Duration,
}

pub struct Approvals {
    core: Core,
    register: RegisterHandle,
    own: watch::Sender<Option<Own>>,
    elsewhere: Mutex<BTreeMap<LaneId, Elsewhere>>,
    shown: watch::Sender<Vec<ApprovalAsked>>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Approvals {
    pub fn new(core: Core, register: RegisterHandle) -> Arc<Approvals> {
        Arc::new(Approvals {
            core,
            register,
            own: watch::Sender::new(None),
            elsewhere: Mutex::default(),
            shown: watch::Sender::default(),
        })
    }

    /// What is asked for, of this lane first.
    pub fn shown(&self) -> watch::Receiver<Vec<ApprovalAsked>> {
        self.shown.subscribe()
    }

    /// Takes what another lane asks for now; `None` where it asks for nothing.
    pub fn hear(&self, lane: LaneId, peer: PeerId, asked: Option<ApprovalAsked>) {
        let heard = self.core.clock.monotonic();
        let mut elsewhere = lock(&self.elsewhere);
        match asked {
            Some(asked) => {
                elsewhere.insert(lane, Elsewhere { asked, peer, heard });
            }
            None => {
                elsewhere.remove(&lane);
            }
        }
        drop(elsewhere);
        self.show();
    }

    fn show(&self) {
        let own = self.own.borrow().as_ref().map(|own| own.open.asked.clone());
        let elsewhere = lock(&self.elsewhere);
        let others = elsewhere.values().map(|other| other.asked.clone());
        let mut asked: Vec<ApprovalAsked> = others.collect();
        drop(elsewhere);
        asked.sort_by_key(|asked| asked.lane_number);
        let asked: Vec<ApprovalAsked> = own.into_iter().chain(asked).collect();
        self.shown.send_if_modified(|shown| {
            let changed = *shown != asked;
            *shown = asked;
            changed
        });
    }

    /// Carries out what this lane asks for under an id, on the word of another one. `None` where it was
    /// done; or why not, in words for whoever approved it.
    pub async fn approved(
        &self,
        id: &str,
        by: Approver,
        lane_number: u32,
        language: Language,
    ) -> Option<String> {
        let by = ApprovedBy::There {
            approver: by,
            lane_number,
        };
        match self.approve_own(id, by).await {
            Some(Ok(_)) => None,
            Some(Err(
                Problem::Refused { message, .. }
                | Problem::Stopped { message }
                | Problem::Unavailable { message },
            )) => Some(message),
            None => Some(Refusal::ApprovalGone.said(language).0),
        }
    }

    async fn approve_own(&self, id: &str, by: ApprovedBy) -> Option<Answer> {
        let own = self.own.borrow().clone();
        let open = own.filter(|own| own.open.asked.id == id)?.open;
        Some(self.register.decided(Input::Approved { open, by }).await)
    }

    /// Sees to it that questions end, and that the other lanes know this lane's.
    pub async fn run(self: Arc<Self>) {
        let mut own = self.own.subscribe();
        let mut shown = self.shown();
        let mut register = self.register.state.clone();
        let mut told = false;
        loop {
            let asks = own.borrow_and_update().is_some();
            let is_quiet = shown.borrow_and_update().is_empty();
            let is_due = tokio::select! {
                biased;
                // The senders of both are this very value's.
                _ = own.changed() => true,
                _ = shown.changed() => false,
                changed = register.changed(), if asks => match changed {
                    Ok(()) => false,
                    Err(_) => return,
                },
                () = self.core.clock.sleep(TELL_EVERY), if !is_quiet => true,
            };
            self.end_what_is_over(&register.borrow_and_update().clone());
            let asked = self.own.borrow().as_ref().map(|own| own.open.asked.clone());
            if (asked.is_some() && is_due) || (asked.is_none() && told) {
                told = asked.is_some();
                self.tell(asked).await;
            }
        }
    }

    fn end_what_is_over(&self, state: &RegisterState) {
        let now = self.core.clock.monotonic();
        let is_over = |own: &Own| now >= own.until || !own.open.holds(&state.register);
        self.own
            .send_if_modified(|own| own.take_if(|own| is_over(own)).is_some());
        lock(&self.elsewhere).retain(|_, other| now.saturating_sub(other.heard) < OVER_AFTER);
        self.show();
    }

    /// Tells every lane in reach what is asked for here.
    async fn tell(&self, asked: Option<ApprovalAsked>) {
        let members = self.core.contacts.members();
        let connected = self.core.network.connected();
        let tells = connected.intersection(&members).map(|peer| {
            let ask = LaneRequest::AskApproval(asked.clone().map(Box::new));
            self.core
                .links
                .ask(peer, StreamClass::Control, ask, TELL_LIMIT)
        });
        for told in join_all(tells).await {
            // It is told again soon, or forgets what it is not told.
            if let Err(error) = told {
                tracing::debug!(%error, "a lane was not told what is asked for");
            }
        }
    }
}

impl Lane {
    /// What this lane and those in its reach ask others to approve.
    pub fn approvals(&self) -> Vec<ApprovalAsked> {
        self.shared.approvals.shown.borrow().clone()
    }

    /// Asks whoever may approve a command to do so, here or at any lane in reach, in place of what was
    /// asked for before.
    pub fn ask_approval(
        &self,
        command: &Command,
        reason: &str,
    ) -> Result<Result<ApprovalAsked, Refusal>, LaneError> {
        let mut id = [0; 8];
        self.shared.providers.random.fill(&mut id);
        let id = format!("{:016x}", u64::from_be_bytes(id));
        let asked = self.consult(|register, context| {
            ApprovalOpen::ask(register, id, command, reason, context)
        })?;
        let approvals = &self.shared.approvals;
        Ok(asked.map(|open| {
            let asked = open.asked.clone();
            approvals.own.send_replace(Some(Own {
                open: Arc::new(open),
                until: approvals.core.clock.monotonic() + ASKED_FOR,
            }));
            approvals.show();
            asked
        }))
    }

    /// Approves what is asked for under an id, here or at another lane; returns once it was carried out
    /// there.
    pub async fn approve(&self, id: &str, employee: EmployeeId, pin: Pin) -> Answer {
        let approvals = &self.shared.approvals;
        let elsewhere = lock(&approvals.elsewhere)
            .values()
            .find(|other| other.asked.id == id)
            .map(|other| (other.asked.clone(), other.peer.clone()));
        let Some((asked, peer)) = elsewhere else {
            let by = ApprovedBy::Here { employee, pin };
            let answer = approvals.approve_own(id, by).await;
            return answer.unwrap_or_else(|| Err(self.gone()));
        };
        let vouch = Input::Vouch {
            asked: asked.clone(),
            employee,
            pin,
        };
        let done = approvals.register.decided(vouch).await?;
        let by = done.events.iter().find_map(|event| match event {
            Event::Vouched { by, name, role, .. } => Some(Approver {
                employee: by.clone(),
                name: name.clone(),
                role: *role,
            }),
            _ => None,
        });
        let by = by.ok_or_else(|| self.gone())?;
        let ask = LaneRequest::Approve { id: asked.id, by };
        let links = &approvals.core.links;
        let answer = links.ask(&peer, StreamClass::Control, ask, CARRY_OUT_LIMIT);
        match answer.await {
            Ok(wire::LaneResponse::Approved { refused: None }) => Ok(done),
            Ok(wire::LaneResponse::Approved {
                refused: Some(message),
            }) => Err(Problem::Unavailable { message }),
            other => {
                tracing::debug!(?other, "the lane that asked did not say what it did");
                let language = self.shared.view.borrow().language;
                let lane = asked.lane_name;
                let message = approval::Unanswered { lane }.said(language);
                Err(Problem::Unavailable { message })
            }
        }
    }

    /// Proves who somebody is, and that they have a role. A wrong PIN is noted, and makes the next try
    /// wait.
    pub async fn prove(
        &self,
        employee: &EmployeeId,
        pin: &Pin,
        least: Role,
    ) -> Result<Employee, Problem> {
        let proof = Input::Prove {
            employee: employee.clone(),
            pin: pin.clone(),
            least,
        };
        self.shared.register.decided(proof).await?;
        let found = self.read(|tables| {
            let store = StoreView::new(tables);
            Ok(store
                .badge_holder(&pin.0)
                .or_else(|| store.employee(employee)))
        });
        let found = found.map_err(|error| Problem::Unavailable {
            message: error.to_string(),
        })?;
        let language = self.shared.view.borrow().language;
        found.ok_or_else(|| Problem::refused(Refusal::WrongPin, language))
    }

    fn gone(&self) -> Problem {
        let language = self.shared.view.borrow().language;
        Problem::refused(Refusal::ApprovalGone, language)
    }
}
