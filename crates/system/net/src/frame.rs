//! Frames in a stream of bytes: four bytes of length, big-endian, then so many bytes.
//!
//! *Invariant:* the buffer never holds more than twice the bytes that arrived, or [`FIRST_STEP`], or what the peer has
//! sent in one frame before (up to [`PROVEN_STEP`], or as a client says); a length that is only announced costs nothing.
//! Frames that are larger than that arrive in a [`LargeBuffer`], which takes the memory that is written to.

use std::mem::MaybeUninit;
use std::ops::Range;
use std::pin::{Pin, pin};
use std::task::{Context, Poll, ready};

use bytes::{BufMut, Bytes, BytesMut};
use io::LargeBuffer;
use tokio::io::{AsyncRead, AsyncReadExt, ReadBuf};

use crate::ForeignProtocol;

/// Bytes of the length in front of a frame.
pub(crate) const LENGTH_BYTES: usize = 4;

/// The minimum capacity for a frame that does not arrive in one read.
const FIRST_STEP: usize = 64 * 1024;

/// A peer that has sent a frame of this size gets the capacity for another one at once.
const PROVEN_STEP: usize = 1024 * 1024;

/// Responses of these sizes reuse one buffer. New ones of varying sizes cost page faults, and are not in the processor's cache.
const REUSED: Range<usize> = 32 * 1024..2 * 1024 * 1024;

/// The size of a buffer on the stack for reads between frames, so that an idle connection has no buffer.
const STACK_READ: usize = 16 * 1024;

/// The rest of such a frame is read together with the frames after it.
const SMALL_FRAME_MAX: usize = 4 * 1024;

/// Why bytes cannot be the beginning of a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FrameError {
    /// Negative.
    #[error("a frame announced the negative length {announced}")]
    Negative {
        /// As sent.
        announced: i32,
    },
    /// Above the limit.
    #[error("a frame announced {announced} bytes, the limit is {limit}")]
    TooLarge {
        /// As sent.
        announced: usize,
        /// The largest length allowed.
        limit: usize,
    },
    /// The beginning of another protocol.
    #[error("these bytes are {protocol}, not Kafka's protocol")]
    Foreign {
        /// What they are.
        protocol: ForeignProtocol,
    },
}

/// Collects the bytes of a stream and returns frames. The bytes may arrive in pieces of any size.
#[derive(Debug)]
pub struct FrameBuffer {
    bytes: BytesMut,
    /// The frame at the front, where it is large. It is alone then.
    large: Option<LargeBuffer>,
    largest_frame: usize,
    proven_max: usize,
    /// A client's buffer of the last frame, which the next one reuses if the last one is dropped by then.
    spare: Option<BytesMut>,
}

impl Default for FrameBuffer {
    fn default() -> Self {
        Self { bytes: BytesMut::new(), large: None, largest_frame: 0, proven_max: PROVEN_STEP, spare: None }
    }
}

impl FrameBuffer {
    /// An empty buffer, which takes no memory.
    pub fn new() -> Self {
        Self::default()
    }

    /// An empty buffer for responses that we requested: after a frame of up to `proven_max` bytes, the capacity for another
    /// one is allocated at once, so that it is not copied while it grows.
    pub(crate) fn with_proven_max(proven_max: usize) -> Self {
        Self { proven_max, spare: Some(BytesMut::new()), ..Self::default() }
    }

    /// Appends bytes that arrived.
    pub fn extend(&mut self, arrived: &[u8]) {
        if self.bytes.is_empty() {
            // Capacity for the frame that begins here, within the limits.
            let total = announced(arrived).map_or(0, |length| length.saturating_add(LENGTH_BYTES));
            let capacity = self.step(total, arrived.len()).max(arrived.len());
            // A small frame drops the spare buffer, so a follower of an idle leader holds none.
            let mut spare = self.spare.as_mut().map(std::mem::take).filter(|_| REUSED.contains(&capacity));
            self.bytes = match spare.as_mut().map(|spare| spare.try_reclaim(capacity)) {
                Some(true) => spare.unwrap_or_default(),
                Some(false) => BytesMut::with_capacity(capacity.next_power_of_two()),
                None => BytesMut::with_capacity(capacity),
            };
        }
        self.bytes.extend_from_slice(arrived);
    }

    /// Removes and returns the first frame, without its length; `None` while it is incomplete. The frame is a slice of the
    /// buffer, not a copy.
    ///
    /// # Errors
    /// If the length is negative or above `limit`, as soon as it has arrived, or if the bytes belong to another protocol.
    pub fn next_frame(&mut self, limit: usize) -> Result<Option<Bytes>, FrameError> {
        let received = self.received();
        let Some(length) = received.first_chunk::<LENGTH_BYTES>() else { return Ok(None) };
        let length = i32::from_be_bytes(*length);
        let length = usize::try_from(length).map_err(|_| FrameError::Negative { announced: length })?;
        let foreign = |protocol| FrameError::Foreign { protocol };
        if length > limit {
            let too_large = FrameError::TooLarge { announced: length, limit };
            return Err(ForeignProtocol::of_refused(received).map_or(too_large, foreign));
        }
        let total = LENGTH_BYTES + length;
        if received.len() < total {
            return ForeignProtocol::of_accepted(received).map_or(Ok(None), |found| Err(foreign(found)));
        }
        self.largest_frame = self.largest_frame.max(total);
        if let Some(large) = self.large.take() {
            return Ok(Some(large.into_bytes().slice(LENGTH_BYTES..)));
        }
        // Taking the whole buffer releases its memory together with the frame.
        let frame = if self.bytes.len() == total {
            let mut frame = std::mem::take(&mut self.bytes);
            if let Some(spare) = self.spare.as_mut().filter(|_| REUSED.contains(&total)) {
                *spare = frame.split_off(total);
            }
            frame
        } else {
            self.bytes.split_to(total)
        };
        Ok(Some(frame.freeze().slice(LENGTH_BYTES..)))
    }

    /// The first frame without its length, if all of it has arrived.
    pub(crate) fn whole(&self) -> Option<&[u8]> {
        self.received().get(LENGTH_BYTES..)?.get(..self.announced()?)
    }

    /// Whether the buffer is empty.
    pub fn is_empty(&self) -> bool {
        self.received().is_empty()
    }

    /// The number of bytes that have arrived and were not returned in a frame.
    pub fn len(&self) -> usize {
        self.received().len()
    }

    /// Memory held for bytes that arrived or may arrive.
    pub fn capacity(&self) -> usize {
        self.bytes.capacity() + self.large.as_ref().map_or(0, |large| large.len())
    }

    /// The length announced for the frame at the front; `None` while that is incomplete.
    pub fn announced(&self) -> Option<usize> {
        announced(self.received())
    }

    /// The bytes that the frame at the front still lacks; 0 while its length is unknown.
    pub(crate) fn missing(&self) -> usize {
        self.announced().map_or(0, |length| length.saturating_add(LENGTH_BYTES).saturating_sub(self.len()))
    }

    fn received(&self) -> &[u8] {
        self.large.as_deref().unwrap_or(&self.bytes)
    }

    /// The capacity that the next read needs; 0 between frames.
    pub(crate) fn capacity_wanted(&self) -> usize {
        match self.announced() {
            Some(length) => self.step(length.saturating_add(LENGTH_BYTES), self.len()),
            None => 0,
        }
    }

    /// Reads from the stream once. Returns the number of bytes; 0 at the end of the stream.
    pub(crate) fn poll_read<S: AsyncRead + Unpin>(
        &mut self,
        stream: &mut S,
        context: &mut Context<'_>,
    ) -> Poll<std::io::Result<usize>> {
        let missing = self.missing();
        let total = self.len() + missing;
        if missing == 0 || total <= SMALL_FRAME_MAX {
            let mut array = [const { MaybeUninit::<u8>::uninit() }; STACK_READ];
            let mut buffer = ReadBuf::uninit(&mut array);
            ready!(Pin::new(stream).poll_read(context, &mut buffer))?;
            self.extend(buffer.filled());
            return Poll::Ready(Ok(buffer.filled().len()));
        }
        if total > self.proven_max {
            return self.poll_read_large(total, stream, context);
        }
        if self.bytes.capacity() == self.bytes.len() {
            self.bytes.reserve(self.step(total, self.bytes.len()) - self.bytes.len());
        }
        // Not beyond the end of this frame, so that it has its buffer for itself.
        let mut room = (&mut self.bytes).limit(missing);
        pin!(stream.read_buf(&mut room)).poll(context)
    }

    /// Continues to read a frame that is too large to get its capacity at once.
    fn poll_read_large<S: AsyncRead + Unpin>(
        &mut self,
        total: usize,
        stream: &mut S,
        context: &mut Context<'_>,
    ) -> Poll<std::io::Result<usize>> {
        let step = self.step(total, self.len());
        let large = match &mut self.large {
            Some(large) => large,
            none => {
                let mut large = LargeBuffer::new(total)?;
                large.put_slice(&std::mem::take(&mut self.bytes));
                none.insert(large)
            }
        };
        // No more memory than the step allows.
        let received = large.len();
        let mut room = large.limit(step - received);
        pin!(stream.read_buf(&mut room)).poll(context)
    }

    /// The capacity to hold for a frame of `total` bytes of which `received` are there.
    fn step(&self, total: usize, received: usize) -> usize {
        let proven = self.largest_frame.min(self.proven_max);
        total.min((received * 2).max(FIRST_STEP).max(proven))
    }
}

fn announced(bytes: &[u8]) -> Option<usize> {
    let length = i32::from_be_bytes(*bytes.first_chunk::<LENGTH_BYTES>()?);
    Some(usize::try_from(length).unwrap_or(0))
}
