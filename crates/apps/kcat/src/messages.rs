//! The lines on standard error, and the ways in which the program ends.

use std::fmt::{Arguments, Display};
use std::io::Write;
use std::process::ExitCode;
use std::sync::atomic::{AtomicU32, Ordering};

/// 0 after `-q`; each `-v` adds one.
static VERBOSITY: AtomicU32 = AtomicU32::new(1);

/// Prints a line with `%` before it, if the verbosity is at least the first argument.
macro_rules! tell {
    ($level:literal, $($text:tt)*) => { $crate::messages::tell_at($level, format_args!($($text)*)) };
}
pub(crate) use tell;

pub(crate) type Outcome<T = ()> = Result<T, Stop>;

/// Why the program ends early.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Stop {
    /// An option such as `-h` has done all there is to do.
    Done,
    /// It fails, and has said why.
    Failed,
    /// It fails with this message.
    Fatal(String),
    /// The command line is wrong: kcat's reason, and what Milena adds to it.
    Usage(&'static str, String),
}

impl Stop {
    /// Prints what there is to say, and returns the exit code.
    pub(crate) fn report(self) -> ExitCode {
        match self {
            Self::Done => return ExitCode::SUCCESS,
            Self::Failed => {}
            Self::Fatal(message) => tell!(0, "ERROR: {message}"),
            Self::Usage(reason, more) => {
                complain(&format!("Error: {reason}\n\nUsage: {more}kcat -h lists the options.\n"))
            }
        }
        ExitCode::FAILURE
    }
}

pub(crate) fn fatal(message: impl Display) -> Stop {
    Stop::Fatal(message.to_string())
}

pub(crate) fn be_quiet() {
    VERBOSITY.store(0, Ordering::Relaxed);
}

pub(crate) fn be_more_verbose() {
    VERBOSITY.fetch_add(1, Ordering::Relaxed);
}

pub(crate) fn is_quiet() -> bool {
    !is_told(1)
}

/// Whether lines of this level are printed.
pub(crate) fn is_told(level: u32) -> bool {
    VERBOSITY.load(Ordering::Relaxed) >= level
}

pub(crate) fn tell_at(level: u32, text: Arguments<'_>) {
    if is_told(level) {
        complain(&format!("% {text}\n"));
    }
}

fn complain(text: &str) {
    // There is no other place to say that this one is closed.
    drop(std::io::stderr().write_all(text.as_bytes()));
}

/// Writes to standard output at once.
pub(crate) fn write_out(bytes: &[u8]) -> std::io::Result<()> {
    let mut output = std::io::stdout().lock();
    output.write_all(bytes).and_then(|()| output.flush())
}

/// Prints the whole answer of a call. Its reader need not read all of it.
pub(crate) fn answer(bytes: &[u8]) -> Outcome {
    match write_out(bytes) {
        Err(error) if error.kind() != std::io::ErrorKind::BrokenPipe => {
            Err(fatal(format!("Output write error: {}", crate::error_texts::of_system(&error))))
        }
        _ => Ok(()),
    }
}
