//! The output of the log: standard error.
//!
//! Problems of this output must not affect the node. If a pipe is closed, a terminal is paused or a disk is full, log lines are
//! lost, but no task fails, and no thread waits for long.

use std::fmt::Display;
use std::io::{self, Stderr, Write};
use std::os::fd::AsFd;

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use tracing::Level;

use crate::journal;
use crate::log_format::{JsonLine, LogFormat};

/// How long a write waits for a slow reader. While the reader is slow, later lines do not wait.
const WRITE_TIMEOUT: Timespec = Timespec { tv_sec: 1, tv_nsec: 0 };
const NO_WAIT: Timespec = Timespec { tv_sec: 0, tv_nsec: 0 };

/// A pipe that `poll` reports as writable accepts this many bytes without blocking.
const WRITE_BYTES_MAX: usize = rustix::pipe::PIPE_BUF;

/// Writes whole lines to `output`, or drops them, and reports their number when the output works again.
#[derive(Debug)]
pub struct LogOutput<W = Stderr> {
    output: W,
    format: LogFormat,
    /// Lines dropped since the last one that was written.
    dropped_lines: u64,
    /// Whether the last line was written only partly.
    is_torn: bool,
    /// Whether the last write timed out.
    is_behind: bool,
}

/// Writes a message for people to standard error, under the same rules as a log line.
pub fn print(message: impl Display) {
    LogOutput::stderr(LogFormat::Text).write_line(format!("{message}\n").as_bytes());
}

/// As [`print`], for the error with which the process ends.
pub fn print_error(message: impl Display) {
    match journal::has_standard_error() {
        true => print(journal::with_priority(Level::ERROR, &message.to_string())),
        false => print(message),
    }
}

impl LogOutput {
    /// Writes to standard error.
    pub fn stderr(format: LogFormat) -> Self {
        Self::new(io::stderr(), format)
    }
}

impl<W: Write + AsFd> LogOutput<W> {
    fn new(output: W, format: LogFormat) -> Self {
        Self { output, format, dropped_lines: 0, is_torn: false, is_behind: false }
    }

    fn write_line(&mut self, line: &[u8]) {
        let mut bytes = Vec::new();
        if self.is_torn {
            bytes.push(b'\n');
        }
        if self.dropped_lines > 0 {
            let text = format!("{} log lines were dropped: standard error accepted none", self.dropped_lines);
            let line = match self.format {
                LogFormat::Text => text,
                LogFormat::Json => JsonLine::new(Level::WARN, &text).finish(),
            };
            bytes.extend_from_slice(line.as_bytes());
            bytes.push(b'\n');
        }
        bytes.extend_from_slice(line);
        let mut rest = &bytes[..];
        while !rest.is_empty() {
            match self.write_some(rest) {
                Some(count) => rest = &rest[count..],
                None => break,
            }
        }
        let written = bytes.len() - rest.len();
        if rest.is_empty() {
            (self.dropped_lines, self.is_torn) = (0, false);
        } else {
            self.dropped_lines += 1;
            self.is_torn |= written > 0;
        }
    }

    /// Writes the first bytes, and returns their number; `None` if the output accepts none.
    fn write_some(&mut self, bytes: &[u8]) -> Option<usize> {
        let timeout = if self.is_behind { NO_WAIT } else { WRITE_TIMEOUT };
        loop {
            let mut polled = [PollFd::new(&self.output, PollFlags::OUT)];
            match poll(&mut polled, Some(&timeout)) {
                Ok(0) => {
                    self.is_behind = true;
                    return None;
                }
                Ok(_) => {}
                Err(rustix::io::Errno::INTR) => continue,
                Err(_) => return None,
            }
            match self.output.write(&bytes[..bytes.len().min(WRITE_BYTES_MAX)]) {
                Ok(0) => return None,
                Ok(count) => {
                    self.is_behind = false;
                    return Some(count);
                }
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(_) => return None,
            }
        }
    }
}

/// For the log's subscriber, which writes each line at once. Never fails.
impl<W: Write + AsFd> Write for LogOutput<W> {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        self.write_line(line);
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::io::{PipeReader, PipeWriter, Read, pipe};

    use super::*;

    /// A log that never waits for its reader, and this reader.
    fn without_waiting() -> (LogOutput<PipeWriter>, PipeReader) {
        let (reader, writer) = pipe().expect("a pipe");
        let mut log = LogOutput::new(writer, LogFormat::Text);
        log.is_behind = true;
        (log, reader)
    }

    #[test]
    fn a_closed_pipe_only_costs_lines() {
        let (mut log, reader) = without_waiting();
        drop(reader);
        log.write_all(b"nobody reads this\n").expect("never fails");
        assert_eq!(log.dropped_lines, 1);
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn a_full_disk_only_costs_lines() {
        let full = std::fs::OpenOptions::new().write(true).open("/dev/full").expect("Linux has it");
        let mut log = LogOutput::new(full, LogFormat::Text);
        log.write_all(b"there is no room for this\n").expect("never fails");
        assert_eq!(log.dropped_lines, 1);
    }

    #[test]
    fn a_slow_reader_gets_the_number_of_dropped_lines() {
        let (mut log, mut reader) = without_waiting();
        let line = format!("{}\n", "x".repeat(99));
        let mut count = 0;
        while log.dropped_lines < 3 {
            log.write_all(line.as_bytes()).expect("never fails");
            log.is_behind = true;
            count += 1;
        }
        let mut taken = vec![0; 100 * (count - 3)];
        reader.read_exact(&mut taken).expect("that much was written");
        assert!(taken.chunks(100).all(|taken| taken == line.as_bytes()), "lines are written whole");
        log.write_all(b"next\n").expect("never fails");
        drop(log);
        let mut rest = String::new();
        reader.read_to_string(&mut rest).expect("text");
        assert_eq!(rest, "3 log lines were dropped: standard error accepted none\nnext\n");
    }

    #[test]
    fn a_line_longer_than_a_pipe_takes_at_once_arrives_whole() {
        let (mut log, mut reader) = without_waiting();
        let line = format!("{}\n", "x".repeat(3 * WRITE_BYTES_MAX));
        log.write_all(line.as_bytes()).expect("never fails");
        drop(log);
        let mut read = String::new();
        reader.read_to_string(&mut read).expect("text");
        assert!(read == line);
    }
}
