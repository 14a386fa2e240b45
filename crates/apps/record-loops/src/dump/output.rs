//! Standard output with a buffer, for commands that print millions of lines.

use std::fmt::Arguments;
use std::io::{self, BufWriter, StdoutLock, Write};

/// A `BufWriter` without a type parameter, so that its code is compiled in this crate.
pub struct Output(BufWriter<StdoutLock<'static>>);

impl Output {
    /// Locks standard output until the result is dropped.
    pub fn lock() -> Self {
        Self(BufWriter::new(io::stdout().lock()))
    }
}

impl Write for Output {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.write(bytes)
    }

    fn write_all(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.0.write_all(bytes)
    }

    fn write_fmt(&mut self, text: Arguments<'_>) -> io::Result<()> {
        self.0.write_fmt(text)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}
