//! Certificates that have expired, or will soon.

use client::admin::NodeDescription;
use io::Clock;
use terminal::output::words;
use waits::{FactValue, Report};

use super::{Finding, State};

const WARNING_MS: i64 = 30 * 86_400_000;

pub(super) fn of_node(node: &NodeDescription, answer: &Report) -> Vec<Finding> {
    let fact = answer.facts.iter().find(|fact| fact.name == "ends of certificates");
    let Some(FactValue::List(ends)) = fact.map(|fact| &fact.value) else { return Vec::new() };
    let finding = |line: &String| {
        let (end_ms, listener) = line.split_once(' ')?;
        Some(judge(
            &format!("node {}, listener {listener}", node.id),
            end_ms.parse().ok()?,
            Clock::System.now_ms(),
        ))
    };
    ends.iter().filter_map(finding).collect()
}

pub(super) fn judge(owner: &str, end_ms: i64, now_ms: i64) -> Finding {
    let (state, text) = match end_ms - now_ms {
        ..=0 => (State::Problem, "a certificate has expired, so new connections fail"),
        1..WARNING_MS => (State::Warning, "a certificate expires within 30 days"),
        _ => (State::Fine, "a certificate is valid for 30 days or more"),
    };
    let finding = Finding::new("certificates", state, text)
        .seen([format!("{owner}: until {}", words::time_ms(end_ms))]);
    if state == State::Fine { finding } else { finding.help("milena explain CertificateExpires") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_month_is_a_warning_and_the_end_a_problem() {
        let states = [WARNING_MS, WARNING_MS - 1, 1, 0].map(|end_ms| judge("node 1", end_ms, 0).state);
        assert_eq!(states, [State::Fine, State::Warning, State::Warning, State::Problem]);
    }
}
