//! One framed stream between two processes.

use std::future::poll_fn;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::Poll;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use futures::task::AtomicWaker;
use providers::{
    FRAME_BYTES_MAX, FrameSink, FrameSource, FrameStream, NetworkError, PeerId, StreamClass,
};
use tokio::sync::mpsc;
use tokio::sync::mpsc::error::TrySendError;
use tokio::time::{Instant, sleep, sleep_until};

use super::{Fabric, SimEndpoint};
use crate::executor::spawn_in_world;
use crate::trace::{self, TraceKind};

/// The maximum number of frames in flight in one direction. The sender waits when the limit is reached.
const IN_FLIGHT_MAX: usize = 256;

pub struct Stream {
    pub class: StreamClass,
    /// The opening side and the accepting side.
    sides: [Side; 2],
}

struct Side {
    end: Arc<SimEndpoint>,
    /// Whether frames sent by this side are dropped.
    lost: AtomicBool,
    broken: BrokenFlag,
}

/// A flag that is set when a side notices that its stream is broken. Setting it wakes that side's reader and
/// writer.
#[derive(Default)]
struct BrokenFlag {
    is_set: AtomicBool,
    writer: AtomicWaker,
    reader: AtomicWaker,
}

impl BrokenFlag {
    fn set(&self) {
        self.is_set.store(true, Ordering::Relaxed);
        self.writer.wake();
        self.reader.wake();
    }

    fn is_set(&self) -> bool {
        self.is_set.load(Ordering::Relaxed)
    }

    async fn wait(&self, half: &AtomicWaker) {
        poll_fn(|cx| {
            half.register(cx.waker());
            if self.is_set() {
                Poll::Ready(())
            } else {
                Poll::Pending
            }
        })
        .await;
    }
}

impl Stream {
    pub fn new(
        opener: Arc<SimEndpoint>,
        acceptor: Arc<SimEndpoint>,
        class: StreamClass,
    ) -> Arc<Stream> {
        let sides = [opener, acceptor].map(|end| Side {
            end,
            lost: AtomicBool::new(false),
            broken: BrokenFlag::default(),
        });
        Arc::new(Stream { class, sides })
    }

    pub fn has_endpoint(&self, end: &Arc<SimEndpoint>) -> bool {
        self.sides.iter().any(|side| Arc::ptr_eq(&side.end, end))
    }

    /// Returns the peer on the opposite side from `end`.
    pub fn other_peer(&self, end: &Arc<SimEndpoint>) -> &PeerId {
        let other = usize::from(Arc::ptr_eq(&self.sides[0].end, end));
        &self.sides[other].end.peer
    }

    /// Drops all frames in one direction. Returns whether the stream uses that direction.
    pub fn drop_frames_between(&self, from: &PeerId, to: &PeerId) -> bool {
        for (side, other) in [(0, 1), (1, 0)] {
            if &self.sides[side].end.location == from && &self.sides[other].end.location == to {
                self.sides[side].lost.store(true, Ordering::Relaxed);
                return true;
            }
        }
        false
    }

    pub fn drop_all_frames(&self) {
        for side in &self.sides {
            side.lost.store(true, Ordering::Relaxed);
        }
    }

    /// Makes each side notice the broken stream after its own delay.
    pub fn break_both_sides(self: &Arc<Self>, opener_after: Duration, acceptor_after: Duration) {
        self.break_side_after(0, opener_after);
        self.break_side_after(1, acceptor_after);
    }

    /// Drops all frames and breaks the stream at `end`. The other side notices it later.
    pub fn close_at(self: &Arc<Self>, end: &Arc<SimEndpoint>, noticed_after: Duration) {
        let other = usize::from(Arc::ptr_eq(&self.sides[0].end, end));
        self.drop_all_frames();
        self.break_side_after(1 - other, Duration::ZERO);
        self.break_side_after(other, noticed_after);
    }

    fn break_side_after(self: &Arc<Self>, side: usize, after: Duration) {
        if after.is_zero() {
            self.sides[side].broken.set();
            return;
        }
        let stream = self.clone();
        spawn_in_world(async move {
            sleep(after).await;
            stream.drop_all_frames();
            stream.sides[side].broken.set();
        });
    }

    /// Returns the opener's half and the acceptor's half.
    pub fn create_halves(self: &Arc<Self>, fabric: &Arc<Fabric>) -> (FrameStream, FrameStream) {
        let (to_acceptor, from_opener) = mpsc::channel(IN_FLIGHT_MAX);
        let (to_opener, from_acceptor) = mpsc::channel(IN_FLIGHT_MAX);
        let half = |side: usize, frames, arriving| FrameStream {
            sink: Box::new(Sink {
                fabric: fabric.clone(),
                stream: self.clone(),
                side,
                frames,
                last_arrival: Instant::now(),
            }),
            source: Box::new(Source {
                stream: self.clone(),
                side,
                arriving,
                pending: None,
            }),
        };
        (
            half(0, to_acceptor, from_acceptor),
            half(1, to_opener, from_opener),
        )
    }
}

struct InFlight {
    arrives_at: Instant,
    frame: Bytes,
}

fn closed() -> NetworkError {
    NetworkError::Closed("the connection is lost".to_owned())
}

struct Sink {
    fabric: Arc<Fabric>,
    stream: Arc<Stream>,
    side: usize,
    frames: mpsc::Sender<InFlight>,
    /// The arrival time of this side's latest frame. Later frames never arrive before it.
    last_arrival: Instant,
}

#[async_trait]
impl FrameSink for Sink {
    async fn send(&mut self, frame: Bytes) -> Result<(), NetworkError> {
        if frame.len() > FRAME_BYTES_MAX {
            return Err(NetworkError::FrameTooLarge { bytes: frame.len() });
        }
        let broken = &self.stream.sides[self.side].broken;
        if broken.is_set() {
            return Err(closed());
        }
        let [from, to] = self.direction();
        let passage = self.fabric.lock().delivery(from, to, frame.len());
        let Some(arrives_at) = passage else {
            self.stream.drop_all_frames();
            self.stream.break_both_sides(Duration::ZERO, Duration::ZERO);
            return Err(closed());
        };
        let arrives_at = arrives_at.max(self.last_arrival);
        self.last_arrival = arrives_at;
        self.trace(&frame);
        let in_flight = match self.frames.try_send(InFlight { arrives_at, frame }) {
            Ok(()) => return Ok(()),
            Err(TrySendError::Closed(_)) => return Err(closed()),
            Err(TrySendError::Full(in_flight)) => in_flight,
        };
        tokio::select! {
            biased;
            () = broken.wait(&broken.writer) => Err(closed()),
            sent = self.frames.send(in_flight) => sent.map_err(|_| closed()),
        }
    }
}

impl Sink {
    /// Returns the sender's and the receiver's locations.
    fn direction(&self) -> [&PeerId; 2] {
        [self.side, 1 - self.side].map(|side| &self.stream.sides[side].end.location)
    }

    fn trace(&self, frame: &Bytes) {
        let [from, to] = self.direction();
        let class = self.stream.class;
        let len = frame.len();
        crate::live::record_message([Some(from), Some(to)], &class, len);
        let hash = trace::hash_bytes(frame);
        let fields = [class as u64, len as u64, hash];
        trace::record(TraceKind::Frame, &fields, || {
            format!("{from} to {to} {class:?} {len} bytes {hash:016x}")
        });
    }
}

struct Source {
    stream: Arc<Stream>,
    side: usize,
    arriving: mpsc::Receiver<InFlight>,
    pending: Option<InFlight>,
}

impl Source {
    /// Waits for the next frame, or returns `None` at the end of the stream.
    async fn next_frame(&mut self) -> Option<Bytes> {
        loop {
            if self.pending.is_none() {
                self.pending = self.arriving.recv().await;
            }
            if let Some(frame) = &self.pending {
                sleep_until(frame.arrives_at).await;
            }
            if self.stream.sides[1 - self.side]
                .lost
                .load(Ordering::Relaxed)
            {
                // The frame is dropped, and so is any notice of a clean close.
                if self.pending.take().is_none() {
                    std::future::pending::<()>().await;
                }
                continue;
            }
            return self.pending.take().map(|in_flight| in_flight.frame);
        }
    }
}

#[async_trait]
impl FrameSource for Source {
    async fn recv(&mut self) -> Result<Option<Bytes>, NetworkError> {
        let stream = self.stream.clone();
        let broken = &stream.sides[self.side].broken;
        tokio::select! {
            biased;
            () = broken.wait(&broken.reader) => Err(closed()),
            frame = self.next_frame() => Ok(frame),
        }
    }
}
