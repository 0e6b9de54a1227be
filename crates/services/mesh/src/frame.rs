//! Framing on a libp2p stream.
//!
//! Each frame is a big-endian `u32` length followed by that many bytes. The length `0xffff_ffff` is an end
//! marker with no payload, and means that the sender closed cleanly. A stream that ends without the marker
//! was interrupted, even between two frames. The marker is needed because Yamux reports a lost connection as
//! a normal end of stream.
//!
//! Invariant: frames arrive complete and in order, or the stream ends with an error. The length is validated
//! before any allocation, and memory grows only with the bytes actually received.
//!
//! Both halves are cancel-safe. If a `send` is canceled, the next `send` or the close finishes the frame. If
//! a `recv` is canceled, the bytes it read are kept for the next `recv`.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::{Duration, Instant};

use async_trait::async_trait;
use bytes::{Buf, BufMut, Bytes, BytesMut};
use futures::{AsyncRead, AsyncWrite, FutureExt};
use libp2p::Stream;
use parking_lot::Mutex;
use providers::{FRAME_BYTES_MAX, FrameSink, FrameSource, FrameStream, NetworkError};

/// When a connection last received data. On a bad link, a ping can be late while data keeps arriving.
pub(crate) type LastActivity = Mutex<Instant>;

const HEADER_BYTES: usize = 4;
/// The length value that marks a clean end of the stream.
const END_MARKER: u32 = u32::MAX;
/// A frame up to this size is written together with its header, in one write and one wakeup.
const SINGLE_WRITE_BYTES_MAX: usize = 16 * 1024;
/// The minimum and maximum number of bytes requested per read.
const READ_BYTES_MIN: usize = 4 * 1024;
const READ_BYTES_MAX: usize = 64 * 1024;
/// How long a dropped sink may keep flushing its remaining data in the background.
const CLOSE_TIME_MAX: Duration = Duration::from_secs(5);

const _: () = assert!(FRAME_BYTES_MAX < END_MARKER as usize);

/// Encodes a frame as two buffers to write. The second is empty for a small frame.
fn encode(frame: Bytes) -> Result<[Bytes; 2], NetworkError> {
    let bytes = frame.len();
    if bytes > FRAME_BYTES_MAX {
        return Err(NetworkError::FrameTooLarge { bytes });
    }
    let with_header = bytes.min(SINGLE_WRITE_BYTES_MAX);
    let mut first = BytesMut::with_capacity(HEADER_BYTES + with_header);
    // The cast cannot truncate, because the size limit is below `END_MARKER`.
    first.put_u32(bytes as u32);
    first.put_slice(&frame[..with_header]);
    Ok([first.freeze(), frame.slice(with_header..)])
}

fn end_marker() -> Bytes {
    Bytes::copy_from_slice(&END_MARKER.to_be_bytes())
}

#[derive(Debug, PartialEq, Eq)]
enum Decoded {
    Frame(Bytes),
    End,
}

/// Decodes a byte stream into frames.
struct Decoder {
    buffer: BytesMut,
    bytes_max: usize,
}

impl Decoder {
    fn new(bytes_max: usize) -> Decoder {
        Decoder {
            buffer: BytesMut::new(),
            bytes_max,
        }
    }

    /// Returns the next frame if it has been received completely.
    fn next(&mut self) -> Result<Option<Decoded>, NetworkError> {
        let Some(length) = self.length() else {
            return Ok(None);
        };
        if length == END_MARKER {
            return Ok(Some(Decoded::End));
        }
        let bytes = length as usize;
        if bytes > self.bytes_max {
            return Err(NetworkError::FrameTooLarge { bytes });
        }
        if self.buffer.len() < HEADER_BYTES + bytes {
            return Ok(None);
        }
        self.buffer.advance(HEADER_BYTES);
        Ok(Some(Decoded::Frame(self.buffer.split_to(bytes).freeze())))
    }

    fn length(&self) -> Option<u32> {
        let header = self.buffer.first_chunk::<HEADER_BYTES>()?;
        Some(u32::from_be_bytes(*header))
    }

    /// Returns how many bytes to read next. This is the number of bytes missing from the frame, clamped to
    /// the read limits.
    fn next_read_size(&self) -> usize {
        let frame = self
            .length()
            .map_or(0, |length| HEADER_BYTES + length as usize);
        let missing = frame.saturating_sub(self.buffer.len());
        missing.clamp(READ_BYTES_MIN, READ_BYTES_MAX)
    }

    /// Returns the error for a stream that ends at the current position.
    fn eof_error(&self) -> NetworkError {
        let reason = if self.buffer.is_empty() {
            "the connection was lost"
        } else {
            "it was interrupted in the middle of a frame"
        };
        closed(reason)
    }
}

#[derive(Debug)]
struct StreamState {
    stream: Option<Stream>,
    reader: Option<Waker>,
    writer: Option<Waker>,
    close_reason: String,
}

/// A libp2p stream shared by its sink, its source and the gate. The gate closes the stream when the peer
/// loses access or stops responding.
#[derive(Debug)]
pub(crate) struct SharedStream {
    state: Mutex<StreamState>,
    activity: Arc<LastActivity>,
}

impl SharedStream {
    pub fn new(stream: Stream, activity: Arc<LastActivity>) -> Arc<SharedStream> {
        Arc::new(SharedStream {
            activity,
            state: Mutex::new(StreamState {
                stream: Some(stream),
                reader: None,
                writer: None,
                close_reason: String::new(),
            }),
        })
    }

    /// Ends the stream immediately in both directions. All later reads and writes fail with `reason`.
    pub fn end(&self, reason: &str) {
        let (stream, wakers) = {
            let mut state = self.state.lock();
            if state.stream.is_some() {
                state.close_reason = reason.to_owned();
            }
            let wakers = [state.reader.take(), state.writer.take()];
            (state.stream.take(), wakers)
        };
        // Do this outside the lock, because dropping the stream resets it and may wake other tasks.
        drop(stream);
        wakers.into_iter().flatten().for_each(Waker::wake);
    }

    /// Appends up to `wanted` bytes to `arrived` and returns the count, which is 0 at the end of the stream.
    fn poll_read(
        &self,
        context: &mut Context<'_>,
        arrived: &mut BytesMut,
        wanted: usize,
    ) -> Poll<Result<usize, NetworkError>> {
        let mut state = self.state.lock();
        let Some(stream) = &mut state.stream else {
            return Poll::Ready(Err(closed(&state.close_reason)));
        };
        let start = arrived.len();
        arrived.resize(start + wanted, 0);
        let outcome = Pin::new(stream).poll_read(context, &mut arrived[start..]);
        let read = match &outcome {
            Poll::Ready(Ok(read)) => *read,
            Poll::Ready(Err(_)) | Poll::Pending => 0,
        };
        if read > 0 {
            *self.activity.lock() = Instant::now();
        }
        arrived.truncate(start + read);
        update_waker(&mut state.reader, context, outcome.is_pending());
        outcome.map_err(closed)
    }

    /// Runs a write, flush or close operation on the stream.
    async fn write_with<T>(
        &self,
        work: impl Fn(Pin<&mut Stream>, &mut Context<'_>) -> Poll<std::io::Result<T>>,
    ) -> Result<T, NetworkError> {
        poll_fn(|context| {
            let mut state = self.state.lock();
            let Some(stream) = &mut state.stream else {
                return Poll::Ready(Err(closed(&state.close_reason)));
            };
            let outcome = work(Pin::new(stream), context);
            update_waker(&mut state.writer, context, outcome.is_pending());
            outcome.map_err(closed)
        })
        .await
    }
}

/// Stores the waker of a pending read or write, so that `SharedStream::end` can wake its task.
fn update_waker(place: &mut Option<Waker>, context: &Context<'_>, waits: bool) {
    match place {
        _ if !waits => *place = None,
        Some(waker) => waker.clone_from(context.waker()),
        None => *place = Some(context.waker().clone()),
    }
}

fn closed(error: impl ToString) -> NetworkError {
    NetworkError::Closed(error.to_string())
}

/// Splits a stream into a frame sink and a frame source.
pub(crate) fn into_frame_stream(shared: Arc<SharedStream>, bytes_max: usize) -> FrameStream {
    FrameStream {
        sink: Box::new(Sink(Outbox {
            shared: Arc::clone(&shared),
            unsent: Default::default(),
        })),
        source: Box::new(Source {
            shared,
            decoder: Decoder::new(bytes_max),
        }),
    }
}

/// Data waiting to be written: at most one frame or the end marker.
struct Outbox {
    shared: Arc<SharedStream>,
    unsent: [Bytes; 2],
}

impl Outbox {
    /// Writes and flushes all pending data. Batching happens below this layer: Yamux and QUIC combine all
    /// ready frames on a connection into one write.
    async fn drain(&mut self) -> Result<(), NetworkError> {
        for piece in &mut self.unsent {
            while !piece.is_empty() {
                let written = self
                    .shared
                    .write_with(|stream, context| stream.poll_write(context, piece))
                    .await?;
                if written == 0 {
                    return Err(closed("it accepts no more data"));
                }
                piece.advance(written);
            }
        }

        self.shared.write_with(Stream::poll_flush).await
    }

    /// Finishes any partly written frame, writes the end marker and closes this direction.
    async fn close(mut self) -> Result<(), NetworkError> {
        self.drain().await?;
        self.unsent[0] = end_marker();
        self.drain().await?;
        self.shared.write_with(Stream::poll_close).await
    }
}

/// The sending half. It closes the stream cleanly when dropped.
struct Sink(Outbox);

#[async_trait]
impl FrameSink for Sink {
    async fn send(&mut self, frame: Bytes) -> Result<(), NetworkError> {
        let pieces = encode(frame)?;
        let outbox = &mut self.0;
        // First write whatever a canceled `send` left behind.
        outbox.drain().await?;
        outbox.unsent = pieces;
        outbox.drain().await
    }
}

impl Drop for Sink {
    fn drop(&mut self) {
        let rest = Outbox {
            shared: Arc::clone(&self.0.shared),
            unsent: std::mem::take(&mut self.0.unsent),
        };
        let mut closing = Box::pin(rest.close());
        // The end marker almost always fits in the send buffer, so this usually completes immediately.
        if closing.as_mut().now_or_never().is_none()
            && let Ok(runtime) = tokio::runtime::Handle::try_current()
        {
            runtime.spawn(tokio::time::timeout(CLOSE_TIME_MAX, closing));
        }
    }
}

struct Source {
    shared: Arc<SharedStream>,
    decoder: Decoder,
}

impl Source {
    async fn next(&mut self) -> Result<Option<Bytes>, NetworkError> {
        loop {
            match self.decoder.next()? {
                Some(Decoded::Frame(frame)) => return Ok(Some(frame)),
                Some(Decoded::End) => return Ok(None),
                None => {}
            }
            let wanted = self.decoder.next_read_size();
            let arrived = &mut self.decoder.buffer;
            let read = poll_fn(|context| self.shared.poll_read(context, arrived, wanted)).await?;
            if read == 0 {
                return Err(self.decoder.eof_error());
            }
        }
    }
}

#[async_trait]
impl FrameSource for Source {
    async fn recv(&mut self) -> Result<Option<Bytes>, NetworkError> {
        let outcome = self.next().await;
        if let Err(error) = &outcome {
            // The peer violated the framing and should get no response, so close the sending direction too.
            self.shared.end(&error.to_string());
        }
        outcome
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn encoded(frame: &[u8]) -> Vec<u8> {
        let pieces = encode(Bytes::copy_from_slice(frame)).expect("within the limit");
        pieces.concat()
    }

    /// Decodes `bytes`, feeding the decoder `at_once` bytes at a time.
    fn decoded(bytes: &[u8], at_once: usize) -> Result<Vec<Decoded>, NetworkError> {
        let mut decoder = Decoder::new(FRAME_BYTES_MAX);
        let mut all = Vec::new();
        for part in bytes.chunks(at_once) {
            decoder.buffer.put_slice(part);
            while let Some(next) = decoder.next()? {
                let last = next == Decoded::End;
                all.push(next);
                if last {
                    return Ok(all);
                }
            }
        }
        Ok(all)
    }

    #[test]
    fn the_layout_is_fixed() {
        let check = |frame: &[u8], expected: &[u8]| assert_eq!(encoded(frame), expected);
        check(b"", &[0, 0, 0, 0]);
        check(b"lane", &[0, 0, 0, 4, b'l', b'a', b'n', b'e']);
        let frame = [7; 0x0102];
        check(&frame, &[&[0, 0, 1, 2][..], &frame].concat());
        assert_eq!(end_marker()[..], [0xff; 4]);
    }

    #[test]
    fn frames_round_trip_with_any_chunk_size() {
        let frames: [&[u8]; 4] = [b"", b"a", &[1; 300], &[2; 3 * SINGLE_WRITE_BYTES_MAX]];
        let mut bytes: Vec<u8> = frames.iter().flat_map(|frame| encoded(frame)).collect();
        bytes.extend_from_slice(&end_marker());
        let mut expected: Vec<Decoded> = frames
            .iter()
            .map(|frame| Decoded::Frame(Bytes::copy_from_slice(frame)))
            .collect();
        expected.push(Decoded::End);
        for at_once in [1, 3, 4, 5, 1000, bytes.len()] {
            assert_eq!(
                decoded(&bytes, at_once).as_ref(),
                Ok(&expected),
                "{at_once}"
            );
        }
    }

    #[test]
    fn a_frame_over_the_limit_is_refused_on_both_sides() {
        let bytes = FRAME_BYTES_MAX + 1;
        let too_large = NetworkError::FrameTooLarge { bytes };
        assert_eq!(encode(Bytes::from(vec![0; bytes])), Err(too_large.clone()));
        assert_eq!(decoded(&(bytes as u32).to_be_bytes(), 4), Err(too_large));
        let largest = Bytes::from(vec![0; FRAME_BYTES_MAX]);
        assert_eq!(
            decoded(&encoded(&largest), READ_BYTES_MAX),
            Ok(vec![Decoded::Frame(largest)])
        );
    }

    #[test]
    fn a_header_alone_does_not_allocate_the_whole_frame() {
        let mut decoder = Decoder::new(FRAME_BYTES_MAX);
        assert_eq!(decoder.next_read_size(), READ_BYTES_MIN);
        decoder.buffer.put_u32(FRAME_BYTES_MAX as u32);
        assert_eq!(decoder.next(), Ok(None));
        assert_eq!(decoder.next_read_size(), READ_BYTES_MAX);
        assert!(decoder.buffer.capacity() <= READ_BYTES_MAX);
    }

    #[test]
    fn eof_without_the_end_marker_is_an_error() {
        let check = |bytes: &[u8], expected: &str| {
            let mut decoder = Decoder::new(FRAME_BYTES_MAX);
            decoder.buffer.put_slice(bytes);
            assert_eq!(decoder.next(), Ok(None));
            assert_eq!(decoder.eof_error().to_string(), expected);
        };
        check(b"", "the stream ended: the connection was lost");
        check(
            &[0, 0],
            "the stream ended: it was interrupted in the middle of a frame",
        );
        check(
            &[0, 0, 0, 4, b'l'],
            "the stream ended: it was interrupted in the middle of a frame",
        );
    }
}
