//! What a plug-in prints goes into the log, without passwords and at a limited rate.

use std::cmp::Reverse;
use std::time::Duration;

use connect_model::settings::HIDDEN;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, BufReader};
use tokio::time::{Instant, sleep};

const LINE_BYTES_MAX: usize = 64 << 10;
/// The most lines in each [`PERIOD`].
const LINES_MAX: u32 = 200;
const PERIOD: Duration = Duration::from_secs(10);
/// The pause after output that is discarded, so that a flood slows the plug-in down and not the worker.
const PAUSE: Duration = Duration::from_millis(10);

/// The lines of a connector's passwords, the longest first.
#[derive(Clone, Default)]
pub(crate) struct Passwords(Vec<String>);

impl Passwords {
    pub(crate) fn new<'a>(values: impl Iterator<Item = &'a str>) -> Self {
        let lines = values.flat_map(str::lines).filter(|line| !line.is_empty());
        let mut lines = Vec::from_iter(lines.map(str::to_owned));
        lines.sort_by_key(|line| Reverse(line.len()));
        Self(lines)
    }

    pub(crate) fn with(&self, further: &[String]) -> Self {
        Self::new(self.0.iter().chain(further).map(String::as_str))
    }

    /// The first 1,000 characters of a plug-in's text, without passwords and control characters.
    pub(crate) fn shown(&self, mut text: &str) -> String {
        let mut shown = String::new();
        for _ in 0..1000 {
            let Some(letter) = text.chars().next() else { break };
            let password = self.0.iter().find(|password| text.starts_with(*password));
            match password {
                Some(_) => shown += HIDDEN,
                None => shown.push(if letter.is_control() { ' ' } else { letter }),
            }
            text = &text[password.map_or(letter.len_utf8(), String::len)..];
        }
        shown
    }
}

/// Returns when all writers have ended.
pub(crate) async fn log(output: impl AsyncRead + Unpin, program: String, passwords: Passwords) {
    let mut output = BufReader::with_capacity(LINE_BYTES_MAX, output);
    let (mut period_end, mut count, mut begins_line) = (Instant::now(), 0, true);
    while let Ok(available @ [_, ..]) = output.fill_buf().await {
        if period_end <= Instant::now() {
            (period_end, count) = (Instant::now() + PERIOD, 0);
        }
        if count == LINES_MAX {
            let size_bytes = available.len();
            begins_line = available.ends_with(b"\n");
            output.consume(size_bytes);
            sleep(PAUSE).await;
            continue;
        }
        let mut part = Vec::new();
        _ = (&mut output).take(LINE_BYTES_MAX as u64).read_until(b'\n', &mut part).await;
        // The rest of a line can begin within a password.
        if std::mem::replace(&mut begins_line, part.ends_with(b"\n")) {
            let line = passwords.shown(String::from_utf8_lossy(&part).trim_end());
            tracing::info!(program, line, "a plugin has printed");
        }
        count += 1;
        if count == LINES_MAX {
            tracing::warn!(program, "a plugin prints too much, and lines are left out");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_part_of_a_password_is_shown() {
        let passwords = Passwords::new(["ab", "", "abc\nxy"].into_iter());
        assert_eq!(passwords.shown("é abc\u{1b}xy"), "é [hidden] [hidden]");
        assert_eq!(passwords.shown(&format!("{}abc and more", " ".repeat(999))).trim(), "[hidden]");
    }
}
