//! Standard output with a buffer, whose errors end a command as they end Kafka's.

use std::fmt::Arguments;
use std::io::Write;

use kafka_commands::exception::{Outcome, Stop, failed};
use record_loops::dump;
use terminal::logging::{self, LogArguments};

/// Written to with `write!` and `writeln!`.
pub(crate) struct Output(dump::Output);

impl Output {
    /// Also starts the log lines on standard error.
    pub(crate) fn start() -> Outcome<Self> {
        logging::start(&LogArguments::default(), "warn").map_err(failed)?;
        Ok(Self(dump::Output::lock()))
    }

    /// If nobody reads any more, the command ends: with 0, because Java ignores a failed write.
    pub(crate) fn write_fmt(&mut self, text: Arguments<'_>) -> Outcome {
        self.0.write_fmt(text).map_err(|_| Stop::Exit(0))
    }

    /// Due before a line on standard error, and before a question.
    pub(crate) fn flush(&mut self) {
        let _ = self.0.flush();
    }
}
