//! Commands with options only, by the rules of JOpt Simple: one dash is as good as two, names are not abbreviated, and words
//! that belong to no option are ignored.

use super::{Flag, Options, Takes, described, replacement, switch, wrong};
use crate::exception::{Outcome, Stop};
use crate::print::joined;
use crate::{KAFKA_VERSION, complain, say};

const OF_ALL: [Flag; 2] = [
    switch("help", "Print this text."),
    switch("version", "Print the version of Kafka whose command this is."),
];

/// The command line of a command.
pub struct Syntax {
    /// The name of the command.
    pub name: &'static str,
    /// What it does.
    pub about: &'static str,
    /// Its options, besides `--help` and `--version`.
    pub flags: &'static [Flag],
}

impl Syntax {
    /// Reads a command line. Prints the help or the version if it asks for them; an empty one asks for the help.
    ///
    /// # Errors
    /// If an option is unknown, lacks its value, or is required and missing; and after the help or the version.
    pub fn parse(&self, words: &[String]) -> Outcome<Options> {
        let options = self.read(words)?;
        if options.has("help") || words.is_empty() {
            let flags = described(self.flags) + &described(&OF_ALL);
            complain!("Usage: {} [OPTIONS]\n\n{}\n\nOptions:\n{}", self.name, self.about, flags.trim_end());
            return Err(Stop::Exit(1));
        }
        if options.has("version") {
            say!("{KAFKA_VERSION}");
            return Err(Stop::Exit(0));
        }
        let missing = self.flags.iter().filter(|flag| flag.is_required && !options.has(flag.name));
        match joined(missing.map(|flag| flag.name), ", ") {
            names if names.is_empty() => Ok(options),
            names => Err(wrong(format!("Missing required option(s) [{names}]"))),
        }
    }

    /// Same as [`Self::parse`], for commands that print the help after a mistake.
    pub(crate) fn parse_with_usage(&self, words: &[String]) -> Outcome<Options> {
        let none = Options { command: self.name, given: Vec::new(), last_wins: false };
        self.parse(words).map_err(|stop| stop.caught(|exception| none.usage(exception.message)))
    }

    fn read(&self, words: &[String]) -> Outcome<Options> {
        let is_option = |word: &str| word.starts_with('-') && word != "-";
        let mut given = Vec::new();
        let mut words = words.iter().map(String::as_str).peekable();
        while let Some(word) = words.next().filter(|word| *word != "--") {
            if !is_option(word) {
                continue;
            }
            let bare = word.strip_prefix("--").unwrap_or(&word[1..]);
            let (name, attached) =
                bare.split_once('=').map_or((bare, None), |(name, value)| (name, Some(value)));
            let mut flags = self.flags.iter().chain(&OF_ALL);
            let Some(flag) = flags.find(|flag| flag.name == name || flag.alias == Some(name)) else {
                // After one dash, an unknown word is read as letters.
                let unknown: String =
                    name.chars().take(if word.starts_with("--") { usize::MAX } else { 1 }).collect();
                return Err(wrong(format!("{unknown} is not a recognized option{}", replacement(name))));
            };
            let value = match flag.takes {
                Takes::Nothing => None,
                Takes::TextOrNothing => {
                    attached.or_else(|| words.next_if(|next| !is_option(next) || next.parse::<i64>().is_ok()))
                }
                Takes::Text | Takes::Integer(_) | Takes::Decimal | Takes::Texts => {
                    let missing = || wrong(format!("Option {} requires an argument", flag.name));
                    Some(attached.or_else(|| words.next()).ok_or_else(missing)?)
                }
            };
            given.push((flag.name, value.map(str::to_owned)));
        }
        Ok(Options { command: self.name, given, last_wins: false })
    }
}

#[cfg(test)]
mod tests {
    use super::super::value;
    use super::*;

    const SYNTAX: Syntax = Syntax {
        name: "test",
        about: "",
        flags: &[
            switch("list", ""),
            value("include", "", "").alias("whitelist"),
            value("state", "", "").optional_value(),
        ],
    };

    fn check(line: &str, expected: &str) {
        let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
        let found = match SYNTAX.parse(&words) {
            Ok(options) => joined(
                options.in_order().map(|(name, value)| format!("{name}:{}", value.unwrap_or("-"))),
                " ",
            ),
            Err(Stop::Thrown(exception)) => exception.message,
            Err(Stop::Exit(code)) => format!("exit {code}"),
        };
        assert_eq!(found, expected, "{line}");
    }

    #[test]
    fn values_follow_their_option_in_every_spelling() {
        check("-list stray --include=a=b --whitelist --list", "list:- include:a=b include:--list");
        check("--state --list --state empty -- --unknown", "state:- list:- state:empty");
    }

    #[test]
    fn mistakes_are_named() {
        check("--lis", "lis is not a recognized option");
        check("-äb", "ä is not a recognized option");
        check("--include", "Option include requires an argument");
        check(
            "--zookeeper=a:2181",
            "zookeeper is not a recognized option\nThere is no ZooKeeper: name a broker with --bootstrap-server HOST:PORT.",
        );
    }
}
