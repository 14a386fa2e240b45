//! The counterpart of `conformance/clients/event-ruler/src/main/java/Judge.java`, for the suite `event-patterns`.
//!
//! `judge` reads lines. `P PATTERN` adds a pattern, and is answered with `ok` or `refused`. `E EVENT` is answered with the numbers
//! of the accepted patterns that match. `C` removes all patterns and events. `T PASSES` matches all events so many times, and is
//! answered with the number of matches. With an argument, each event is also judged by each pattern alone, without the index.

use std::error::Error;
use std::io::{BufWriter, Write};

use event_rules::{Matcher, Pattern, Verdict};

fn main() -> Result<(), Box<dyn Error>> {
    let (mut patterns, mut events, mut matcher) = (Vec::new(), Vec::<String>::new(), None);
    let (mut output, checks_verdicts) =
        (BufWriter::new(std::io::stdout().lock()), std::env::args().len() > 1);
    for line in std::io::stdin().lines() {
        let line = line?;
        match line.split_once(' ').unwrap_or((&line, "")) {
            ("P", text) => {
                let accepted = Pattern::parse(text).map(|pattern| patterns.push(pattern));
                writeln!(output, "{}", if accepted.is_ok() { "ok" } else { "refused" })?;
                matcher = None;
            }
            ("E", event) => {
                let found = matcher.get_or_insert_with(|| Matcher::new(&patterns)).find(event)?;
                for (number, pattern) in patterns.iter().enumerate().filter(|_| checks_verdicts) {
                    let verdict = pattern.judge(event)?;
                    assert_eq!(verdict == Verdict::Matches, found.matched.contains(&number), "{event}");
                    assert_ne!(verdict, Verdict::Differs(Vec::new()), "{event}");
                }
                writeln!(output, "{:?}", found.matched)?;
                events.push(event.into());
            }
            ("T", passes) => {
                let (matcher, mut matches) = (matcher.get_or_insert_with(|| Matcher::new(&patterns)), 0);
                for event in std::iter::repeat_n(&events, passes.parse()?).flatten() {
                    matches += matcher.find(event)?.matched.len();
                }
                writeln!(output, "{matches}")?;
                output.flush()?;
            }
            _ => (patterns, events, matcher) = (Vec::new(), Vec::new(), None),
        }
    }
    Ok(output.flush()?)
}
