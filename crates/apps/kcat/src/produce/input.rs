//! Splits an input into records at a delimiter.

use std::io::{ErrorKind, Read};

use record_formats::kcat::c_text::split;
use tokio::sync::mpsc;

use crate::error_texts::of_system;
use crate::messages::{Outcome, fatal};

const CHUNK_SIZE: usize = 64 << 10;

/// Chunks that are read before the producer has taken the earlier ones.
const CHUNKS_AHEAD: usize = 4;

/// Holds at most one record and a chunk.
pub(super) struct Input<'a> {
    chunks: mpsc::Receiver<std::io::Result<Vec<u8>>>,
    delimiter: &'a [u8],
    /// The limit in bytes for a record with its delimiter.
    size_max: usize,
    buffer: Vec<u8>,
    /// Where the next record begins in `buffer`.
    start: usize,
    /// No delimiter begins between `start` and here.
    searched: usize,
}

impl<'a> Input<'a> {
    /// Reads on a thread that ends with the process, because a read cannot be interrupted.
    pub(super) fn new(
        mut source: Box<dyn Read + Send>,
        delimiter: &'a [u8],
        record_size_max: usize,
    ) -> Outcome<Self> {
        let (sender, chunks) = mpsc::channel(CHUNKS_AHEAD);
        let read = move || {
            let mut chunk = vec![0; CHUNK_SIZE];
            loop {
                let read = match source.read(&mut chunk) {
                    Ok(0) => return,
                    Err(error) if error.kind() == ErrorKind::Interrupted => continue,
                    read => read.map(|size| chunk[..size].to_vec()),
                };
                if sender.blocking_send(read).is_err() {
                    return;
                }
            }
        };
        std::thread::Builder::new().name("input".to_owned()).spawn(read).map_err(fatal)?;
        let size_max = record_size_max + delimiter.len();
        Ok(Self { chunks, delimiter, size_max, buffer: Vec::new(), start: 0, searched: 0 })
    }

    /// The next record, which may be empty; `None` at the end. The last one needs no delimiter.
    pub(super) async fn next(&mut self) -> Outcome<Option<&[u8]>> {
        let (end, next) = loop {
            let found = split(&self.buffer[self.searched..], self.delimiter)
                .map(|(before, _)| self.searched + before.len());
            let next = found.map_or(self.buffer.len(), |end| end + self.delimiter.len());
            if next - self.start > self.size_max {
                return Err(fatal(format!("Input is too large, maximum size is {}", self.size_max)));
            }
            if let Some(end) = found {
                break (end, next);
            }
            self.buffer.drain(..std::mem::take(&mut self.start));
            self.searched = (self.buffer.len() + 1).saturating_sub(self.delimiter.len());
            match self.chunks.recv().await {
                Some(Ok(chunk)) => self.buffer.extend_from_slice(&chunk),
                Some(Err(error)) => {
                    return Err(fatal(format!("Unable to read message: {}", of_system(&error))));
                }
                None if self.buffer.is_empty() => return Ok(None),
                None => break (self.buffer.len(), self.buffer.len()),
            }
        };
        self.searched = next;
        Ok(Some(&self.buffer[std::mem::replace(&mut self.start, next)..end]))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_delimiter_is_found_across_reads() {
        let source = b"a-".chain(&b"-"[..]).chain(&b">-->b--"[..]);
        let mut input = Input::new(Box::new(source), b"-->", 10).expect("a thread");
        for expected in [Some("a"), Some(""), Some("b--"), None] {
            assert_eq!(input.next().await, Ok(expected.map(str::as_bytes)));
        }
    }

    #[tokio::test]
    async fn an_endless_record_is_refused() {
        let mut input = Input::new(Box::new(std::io::repeat(b'a')), b"\n", 1000).expect("a thread");
        assert_eq!(input.next().await, Err(fatal("Input is too large, maximum size is 1001")));
    }
}
