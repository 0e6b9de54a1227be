//! All processes of the demo: head office and the lanes. What has died is started again.

use std::collections::VecDeque;
use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use tokio::time::Instant;

use super::folder::DemoFolder;
use super::process::ProcessPlan;
use super::terminal::DemoTerminal;
use crate::processes::ProcessExit;

/// How long a dead process stays dead, so that a person sees what the others do meanwhile.
const RESTART_AFTER: Duration = Duration::from_secs(10);
/// Starts that fail one after the other before the demo gives up on a process.
const FAILURES_MAX: u32 = 3;
/// How long a process may take to close in good order.
const CLOSE_LIMIT: Duration = Duration::from_secs(10);
/// Notes kept for the board.
const NOTES_MAX: usize = 3;

/// A process and what became of it.
pub struct FleetMember {
    pub process: ProcessPlan,
    /// Empty for head office.
    pub folder: PathBuf,
    /// Lane number by folder; 0 for head office.
    pub number: u32,
    /// Its card terminal, which outlives the lane's process as a real one does.
    _terminal: Option<DemoTerminal>,
    /// Its checkout window, while that is open or about to open.
    window: Option<ProcessPlan>,
    died: Option<Instant>,
    failures: u32,
}

/// Where a process stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProcessState {
    Running {
        pid: u32,
    },
    /// Started again in so long.
    Down {
        back_in: Duration,
    },
    GivenUp,
}

impl FleetMember {
    fn new(title: String, args: Vec<OsString>, log: PathBuf) -> FleetMember {
        FleetMember {
            process: ProcessPlan::new(title, args, log),
            folder: PathBuf::new(),
            number: 0,
            _terminal: None,
            window: None,
            died: None,
            failures: 0,
        }
    }

    pub fn standing(&self) -> ProcessState {
        match (self.process.pid(), self.died) {
            (Some(pid), _) => ProcessState::Running { pid },
            (None, Some(died)) if self.failures < FAILURES_MAX => ProcessState::Down {
                back_in: RESTART_AFTER.saturating_sub(died.elapsed()),
            },
            _ => ProcessState::GivenUp,
        }
    }

    /// Whether no window is open or about to open.
    pub fn is_unseen(&self) -> bool {
        self.window.is_none()
    }

    pub fn start(&mut self) -> anyhow::Result<()> {
        self.died = None;
        if let Some(window) = &mut self.window
            && window.pid().is_none()
        {
            window.start()?;
        }
        self.process.start()
    }

    /// Notices an end, and starts what has been dead for long enough; answers what to tell.
    fn tend(&mut self) -> Option<String> {
        if let Some((lived, end)) = self.process.look() {
            return Some(self.ended(lived, end));
        }
        match self.standing() {
            ProcessState::Down { back_in } if back_in.is_zero() => {
                let title = self.process.title.clone();
                Some(match self.start() {
                    Ok(()) => format!("{title} is started again."),
                    Err(error) => self.failed(&format!("{error:#}")),
                })
            }
            _ => None,
        }
    }

    fn ended(&mut self, lived: Duration, end: ProcessExit) -> String {
        let title = self.process.title.clone();
        let wait = RESTART_AFTER.as_secs();
        if lived >= RESTART_AFTER {
            self.failures = 0;
        }
        self.died = Some(Instant::now());
        match end {
            ProcessExit::Closed => format!("{title} was closed; it is started again in {wait} s."),
            ProcessExit::Killed(signal) => {
                format!("{title} was killed (signal {signal}); it is started again in {wait} s.")
            }
            ProcessExit::Failed(_) => {
                let words = self.process.last_words();
                self.failed(&words)
            }
        }
    }

    fn failed(&mut self, why: &str) -> String {
        self.failures += 1;
        self.died = Some(Instant::now());
        let title = &self.process.title;
        match self.failures < FAILURES_MAX {
            true => format!("{title} ended: {why}"),
            false => format!("{title} does not run: {why}"),
        }
    }

    /// Notices the end of the window, and opens one that was killed again.
    fn tend_window(&mut self) -> Option<String> {
        let window = self.window.as_mut()?;
        let title = &self.process.title;
        let note = match window.look()?.1 {
            ProcessExit::Killed(_) if window.start().is_ok() => {
                return Some("The window was killed and is opening again.".to_owned());
            }
            ProcessExit::Closed => format!("The window was closed. {title} goes on without one."),
            _ => format!(
                "{title} goes on without its window: {}",
                window.last_words()
            ),
        };
        self.window = None;
        Some(note)
    }
}

/// The processes, head office first.
pub struct Fleet {
    pub hq: FleetMember,
    /// By number, from 1.
    pub lanes: Vec<FleetMember>,
    /// What happened last, with the seconds since the demo began; newest last.
    notes: VecDeque<(u64, String)>,
    began: Instant,
}

impl Fleet {
    /// A fleet of which nothing is started yet. `window` is for lane 1.
    pub fn new(folder: &DemoFolder, lanes: u32, window: bool) -> Fleet {
        let lanes = (1..=lanes).map(|number| {
            let dir = folder.lane(number);
            let terminal = DemoTerminal::start(number);
            let mut args = vec!["lane".into(), dir.clone().into(), UNTIL_STDIN_CLOSES.into()];
            args.extend(terminal.iter().flat_map(DemoTerminal::args));
            let log = folder.logs().join(format!("lane-{number}.log"));
            FleetMember {
                folder: dir,
                number,
                _terminal: terminal,
                window: (window && number == 1).then(|| {
                    let args = vec![
                        "window".into(),
                        folder.lane(number).into(),
                        UNTIL_STDIN_CLOSES.into(),
                    ];
                    ProcessPlan::new(
                        "The window".to_owned(),
                        args,
                        folder.logs().join("window.log"),
                    )
                }),
                ..FleetMember::new(format!("Lane {number}"), args, log)
            }
        });
        Fleet {
            hq: Fleet::head_office(folder),
            lanes: lanes.collect(),
            notes: VecDeque::new(),
            began: Instant::now(),
        }
    }

    /// Head office on the folder's port.
    pub fn head_office(folder: &DemoFolder) -> FleetMember {
        let args = vec![
            "hq".into(),
            folder.hq().into(),
            "--listen".into(),
            format!("127.0.0.1:{}", folder.hq_port()).into(),
            UNTIL_STDIN_CLOSES.into(),
        ];
        let log = folder.logs().join("hq.log");
        FleetMember::new("Head office".to_owned(), args, log)
    }

    fn members(&mut self) -> impl Iterator<Item = &mut FleetMember> {
        std::iter::once(&mut self.hq).chain(&mut self.lanes)
    }

    /// Looks after every process once; answers what happened, which the board has, too.
    pub fn tend(&mut self) -> Vec<String> {
        let news: Vec<String> = self
            .members()
            .flat_map(|member| [member.tend(), member.tend_window()])
            .flatten()
            .collect();
        for note in &news {
            self.note(note.clone());
        }
        news
    }

    pub fn note(&mut self, text: String) {
        if self.notes.len() >= NOTES_MAX {
            self.notes.pop_front();
        }
        let at = self.began.elapsed().as_secs();
        self.notes.push_back((at, text));
    }

    pub fn notes(&self) -> impl Iterator<Item = (u64, &str)> {
        self.notes.iter().map(|(at, text)| (*at, text.as_str()))
    }

    pub fn elapsed(&self) -> Duration {
        self.began.elapsed()
    }

    /// Closes everything in good order: the lanes together, so that they share each other's last
    /// entries, then head office.
    pub async fn close(&mut self) {
        self.members().for_each(|member| member.window = None);
        let lanes = self.lanes.iter_mut();
        futures::future::join_all(lanes.map(|lane| lane.process.close(CLOSE_LIMIT))).await;
        self.hq.process.close(CLOSE_LIMIT).await;
    }

    /// Ends everything at once.
    pub fn kill(&mut self) {
        for member in self.members() {
            member.window = None;
            member.process.kill();
        }
    }
}

/// The flag with which a child ends when the demo does.
const UNTIL_STDIN_CLOSES: &str = "--until-stdin-closes";
