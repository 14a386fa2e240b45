//! `milena explain`: prints the entry of a code in docs/errors.md or docs/why.md, what to do about an alert, or the meaning of one of
//! Kafka's codes.

use std::io::Write;

use clap::Args;
use regex::{Captures, Regex};
use terminal::failure::Failure;
use terminal::meaning::meaning;
use terminal::output::suggest::{nearest, or_nearest};
use types::ErrorCode;

use super::remedy::remedy;
use crate::{error_names, librdkafka_errors};

const PAGES: [&str; 2] =
    [include_str!("../../../../docs/errors.md"), include_str!("../../../../docs/why.md")];

/// The page with a table of the alerts, and the heading of its section.
const ALERTS: (&str, &str) = (include_str!("../../../../docs/alerts.md"), "\n## When an alert fires\n");

#[derive(Args, Clone, Debug)]
pub struct ExplainArguments {
    /// The code in brackets of a message or in the log, such as port-taken or disk-error, or the whole message; a Kafka error, by name or
    /// number; a Java client exception; a librdkafka error; or the name of an alert.
    #[arg(allow_negative_numbers = true)]
    pub code: String,
}

pub(crate) fn explain(arguments: &ExplainArguments) -> Result<(), Failure> {
    let text = text_of(&arguments.code)?;
    writeln!(std::io::stdout().lock(), "{text}").map_err(|error| Failure::output(&error))
}

fn text_of(shown: &str) -> Result<String, Failure> {
    // `error[port-taken]: …` of Milena, or `[Error 3] UnknownTopicOrPartitionError: …` of a client in Python.
    let (before, in_brackets, after) =
        match shown.split_once('[').map(|(before, rest)| (before, rest.split_once(']'))) {
            Some((before, Some((inside, after)))) => (before, inside, after),
            _ => return text_of_code(shown),
        };
    let parts = [shown, in_brackets, after, before].map(str::trim);
    let found = parts.into_iter().filter(|part| !part.is_empty()).find_map(|part| text_of_code(part).ok());
    found.map_or_else(|| text_of_code(shown), Ok)
}

fn text_of_code(code: &str) -> Result<String, Failure> {
    let texts: Vec<&str> = entries().filter(|(known, _)| *known == code).map(|(_, text)| text).collect();
    if !texts.is_empty() {
        return Ok(texts.into_iter().map(|text| plain(&in_lines(text))).collect::<Vec<_>>().join("\n\n"));
    }
    if let Some(text) = error_names::of_clients(code).or_else(|| librdkafka_errors::meaning(code)) {
        return Ok(text);
    }
    let number = || code.parse().ok().and_then(ErrorCode::from_code);
    if let Some(error) = error_names::code(code).or_else(number) {
        let retried = if error.is_retriable() { "Clients retry." } else { "Clients do not retry." };
        let (number, meaning, remedy) = (error.code(), meaning(error), remedy(error));
        return Ok(format!("{error} ({number}): {meaning}. {retried}\nhelps: {remedy}"));
    }
    let nearest = nearest(code, entries().map(|(known, _)| known).chain(error_names::names()));
    Err(Failure::not_found("code", format!("there is no explanation of {code}{}", or_nearest(nearest))))
}

/// The text of Markdown: a link is its text, and its page if the text does not name it.
fn plain(markdown: &str) -> String {
    let link = Regex::new(r"\[([^\]]+)\]\(([^)#]*)(?:#[^)]*)?\)").expect("a valid pattern");
    let text = link.replace_all(markdown, |link: &Captures<'_>| match &link[2] {
        "" => link[1].to_owned(),
        page if link[1].contains(page) => link[1].to_owned(),
        page => format!("{} ({page})", &link[1]),
    });
    text.replace("**", "").replace("\\|", "|")
}

/// A row of docs/why.md has three cells.
fn in_lines(text: &str) -> String {
    match text.split(" | ").collect::<Vec<_>>()[..] {
        [stuck, awaited, help] => format!("waits:  {stuck}\nfor:    {awaited}\nhelps:  {help}"),
        _ => text.to_owned(),
    }
}

/// Codes and their texts: sections for errors of a start, rows of a table for errors of commands. Some codes have both.
fn entries() -> impl Iterator<Item = (&'static str, &'static str)> {
    let sections = PAGES[0].split("\n## ").skip(1).filter_map(|section| section.split_once('\n'));
    let of_alerts = ALERTS.0.split_once(ALERTS.1).map_or("", |(_, text)| text);
    let of_alerts = of_alerts.split("\n## ").next().unwrap_or_default();
    let rows = PAGES
        .into_iter()
        .chain([of_alerts])
        .flat_map(str::lines)
        .filter_map(|line| line.strip_prefix("| `")?.strip_suffix(" |")?.split_once("` | "));
    sections.chain(rows).map(|(code, text)| (code, text.trim()))
}

#[test]
fn codes_of_starts_and_of_commands_are_explained() {
    for code in crate::start::codes().chain(["usage", "other-record"]) {
        let text = entries().find_map(|(known, text)| (known == code).then_some(text)).unwrap_or_default();
        assert!(text.len() > 40 && !text.contains("\n## ") && !text.contains('|'), "{code}: {text}");
    }
}

#[test]
fn every_alert_is_explained() {
    let rules = include_str!("../../../../packaging/prometheus/milena-alerts.yml");
    let alerts: Vec<&str> = rules.lines().filter_map(|line| line.trim().strip_prefix("- alert: ")).collect();
    assert!(alerts.len() >= 10, "{alerts:?}");
    for alert in alerts {
        let text = text_of(alert).expect(alert);
        assert!(text.len() > 80 && !text.contains('|'), "{alert}: {text}");
    }
}

#[test]
fn kafkas_codes_are_explained_by_name_and_by_number() {
    let text = |code: &str| text_of(code).expect(code);
    let expected = "NOT_CONTROLLER (41): another node is the active controller. Clients retry.\nhelps: ";
    assert!(text("NOT_CONTROLLER").starts_with(expected));
    for name in ["not_controller", "41", "org.apache.kafka.common.errors.NotControllerException"] {
        assert_eq!(text(name), text("NOT_CONTROLLER"), "{name}");
    }
    assert!(text("CommitFailedException").contains("max.poll.interval.ms"));
    assert!(text("-1").starts_with("UNKNOWN_SERVER_ERROR (-1): "));
    assert!(text("partition.no-leader").contains("in sync"));
    let slip = text_of("NOT_CONTROLER").expect_err("a slip").to_string();
    assert!(slip.ends_with("did you mean NOT_CONTROLLER?"), "{slip}");
}

#[test]
fn a_message_is_explained_as_it_was_copied() {
    let text = |shown: &str| text_of(shown).expect(shown);
    for shown in [
        "error[unreachable]: broker a:1 cannot be reached: Connection refused (os error 111)",
        "error[unreachable]",
    ] {
        assert_eq!(text(shown), text("unreachable"), "{shown}");
    }
    let shown = "[Error 3] UnknownTopicOrPartitionError: This server does not host this topic-partition.";
    assert_eq!(text(shown), text("UNKNOWN_TOPIC_OR_PARTITION"));
    assert!(text("Local: All broker connections are down").starts_with("_ALL_BROKERS_DOWN (-187)"));
}

#[test]
fn texts_have_no_links_of_markdown() {
    for (code, _) in entries() {
        let text = text_of(code).expect(code);
        assert!(!text.contains("]("), "{code}: {text}");
    }
    assert_eq!(
        plain("see [the parts](logs.md#x), [logs.md](logs.md#y), [below](#z)"),
        "see the parts (logs.md), logs.md, below"
    );
}

#[test]
fn commands_that_help_exist() {
    use clap::CommandFactory;
    let mut program = crate::command_line::CommandLine::command();
    program.build();
    for error in error_names::codes() {
        for named in remedy(error).split("milena ").skip(1) {
            let mut words = named.split(|letter: char| !letter.is_ascii_lowercase() && letter != '-');
            let mut command = &program;
            while command.has_subcommands() {
                let word = words.next().unwrap_or_default();
                command =
                    command.find_subcommand(word).unwrap_or_else(|| panic!("{error}: no milena {word}"));
            }
        }
    }
}
