//! Passwords that are typed or come from a file. They are never on the command line, where every user of the machine can read them.

use std::ffi::c_int;
use std::fs::File;
use std::io::{self, BufRead, BufReader, IsTerminal, Write};
use std::path::Path;
use std::task::Poll;

use client::Secret;
use rustix::termios::{LocalModes, OptionalActions, Termios, tcgetattr, tcsetattr};
use terminal::failure::Failure;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::oneshot;

/// No password is longer.
const BYTES_MAX: u64 = 4096;

/// The first line of the file or of standard input. On a terminal, it is asked for and not shown.
pub fn read(file: Option<&Path>, user: &str) -> Result<Secret, Failure> {
    let line = match file {
        Some(path) => File::open(path).and_then(|file| first_line(BufReader::new(file))),
        None if io::stdin().is_terminal() => typed(user),
        None => first_line(io::stdin().lock()),
    };
    let source = file.map_or("standard input".to_owned(), |path| path.display().to_string());
    match line {
        Ok(line) if line.is_empty() => {
            Err(Failure::usage("password", format!("there is no password in {source}")))
        }
        Ok(line) => Ok(Secret::from(line)),
        Err(error) => {
            Err(Failure::usage("password", format!("cannot read the password from {source}: {error}")))
        }
    }
}

fn first_line(reader: impl BufRead) -> io::Result<String> {
    let mut line = String::new();
    reader.take(BYTES_MAX).read_line(&mut line)?;
    Ok(line.trim_end_matches(['\r', '\n']).to_owned())
}

/// Asks on the terminal. A signal that ends the program meanwhile does so after the terminal shows again what is typed.
fn typed(user: &str) -> io::Result<String> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
    let typed = runtime.block_on(async {
        let mut signals = EndingSignals::listen()?;
        let silent = SilentTerminal::open()?;
        write!(io::stderr(), "Password of {}: ", user.escape_debug())?;
        let (sender, line) = oneshot::channel();
        // Nothing can interrupt this read. Its thread ends with the process.
        std::thread::spawn(move || sender.send(first_line(io::stdin().lock())));
        let typed = tokio::select! {
            biased;
            signal = signals.next() => Err(signal),
            line = line => Ok(line.expect("the thread sends what it has read")),
        };
        drop(silent);
        writeln!(io::stderr())?;
        io::Result::Ok(typed)
    })?;
    match typed {
        Ok(line) => line,
        Err(signal) => {
            ::io::signals::end_by(signal)?;
            Err(io::ErrorKind::Interrupted.into())
        }
    }
}

/// A terminal that does not show what is typed, until this value is dropped.
struct SilentTerminal {
    before: Termios,
}

impl SilentTerminal {
    fn open() -> io::Result<Self> {
        let before = tcgetattr(io::stdin())?;
        let mut silent = before.clone();
        silent.local_modes.remove(LocalModes::ECHO);
        tcsetattr(io::stdin(), OptionalActions::Flush, &silent)?;
        Ok(Self { before })
    }
}

impl Drop for SilentTerminal {
    fn drop(&mut self) {
        // If the terminal is gone, there is nothing to restore.
        let _ = tcsetattr(io::stdin(), OptionalActions::Flush, &self.before);
    }
}

/// The signals that would end the process. They do so again after this value is dropped.
struct EndingSignals(Vec<(c_int, Signal)>);

impl EndingSignals {
    fn listen() -> io::Result<Self> {
        let mut signals = Self(Vec::new());
        for kind in
            [SignalKind::interrupt(), SignalKind::quit(), SignalKind::terminate(), SignalKind::hangup()]
        {
            let number = kind.as_raw_value();
            if !::io::signals::is_ignored(number)? {
                signals.0.push((number, signal(kind)?));
            }
        }
        Ok(signals)
    }

    /// The number of the next one.
    async fn next(&mut self) -> c_int {
        std::future::poll_fn(|context| {
            for (number, signal) in &mut self.0 {
                if signal.poll_recv(context).is_ready() {
                    return Poll::Ready(*number);
                }
            }
            Poll::Pending
        })
        .await
    }
}

impl Drop for EndingSignals {
    fn drop(&mut self) {
        for (number, _) in &self.0 {
            ::io::signals::restore_default(*number).expect("there is such a signal: it had a handler");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_is_the_first_line() {
        for (text, expected) in
            [("tiger\n", "tiger"), ("tiger", "tiger"), (" a b \r\nmore\n", " a b "), ("", "")]
        {
            assert_eq!(first_line(text.as_bytes()).expect("it can be read"), expected);
        }
    }
}
