//! The options of a command, as a table of [`Flag`]s, and what a command line has of them.
//!
//! Kafka's commands use two parsers with different rules and errors: [`plain`] for commands with options only, and [`verbs`]
//! for those with a verb, such as `kafka-features describe`.

pub mod plain;
pub mod verbs;

use std::fmt::{Display, Write};
use std::str::FromStr;

use crate::complain;
use crate::exception::{Exception, OPTION, OPTION_VALUE, Outcome, Stop};
use crate::print::joined;

/// An option of a command.
#[derive(Clone, Copy, Debug)]
pub struct Flag {
    /// Without dashes.
    pub name: &'static str,
    /// A second name: a letter, or the name that releases before Kafka 4.0 had.
    alias: Option<&'static str>,
    takes: Takes,
    /// What the help calls the value.
    label: &'static str,
    is_required: bool,
    /// The values that [`verbs`] accepts; all if there is none.
    choices: &'static [&'static str],
    help: &'static str,
}

/// What follows an option.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Takes {
    Nothing,
    Text,
    /// A value, unless the next word is an option.
    TextOrNothing,
    /// A number of this many bits. Only [`verbs`] checks it before the command asks for it.
    Integer(u32),
    /// A number that may have a fraction; it is checked in the same way.
    Decimal,
    /// One value or more, up to the next option. Only in [`verbs`].
    Texts,
}

/// An option without a value.
pub const fn switch(name: &'static str, help: &'static str) -> Flag {
    Flag { name, alias: None, takes: Takes::Nothing, label: "", is_required: false, choices: &[], help }
}

/// An option with a value.
pub const fn value(name: &'static str, label: &'static str, help: &'static str) -> Flag {
    Flag { takes: Takes::Text, label, ..switch(name, help) }
}

impl Flag {
    /// With a second name.
    #[must_use]
    pub const fn alias(self, alias: &'static str) -> Self {
        Self { alias: Some(alias), ..self }
    }

    /// Its second name, if that is a letter.
    fn letter(&self) -> Option<&'static str> {
        self.alias.filter(|alias| alias.len() == 1)
    }

    /// The parser refuses a command line without it.
    #[must_use]
    pub const fn required(self) -> Self {
        Self { is_required: true, ..self }
    }

    /// The value may be omitted.
    #[must_use]
    pub const fn optional_value(self) -> Self {
        Self { takes: Takes::TextOrNothing, ..self }
    }

    /// The value is a whole number of this many bits.
    #[must_use]
    pub const fn integer(self, bits: u32) -> Self {
        Self { takes: Takes::Integer(bits), ..self }
    }

    /// The value is a number that may have a fraction.
    #[must_use]
    pub const fn decimal(self) -> Self {
        Self { takes: Takes::Decimal, ..self }
    }

    /// Several values may follow it.
    #[must_use]
    pub const fn several(self) -> Self {
        Self { takes: Takes::Texts, ..self }
    }

    /// The value is one of these.
    #[must_use]
    pub const fn one_of(self, choices: &'static [&'static str]) -> Self {
        Self { choices, ..self }
    }
}

/// The lines of a help text about these options.
fn described(flags: &[Flag]) -> String {
    let mut text = String::new();
    for flag in flags {
        let short = flag.letter().map(|letter| format!("-{letter}, "));
        let label = match flag.takes {
            Takes::Nothing => String::new(),
            Takes::TextOrNothing => format!(" [{}]", flag.label),
            Takes::Text | Takes::Integer(_) | Takes::Decimal => format!(" {}", flag.label),
            Takes::Texts => format!(" {} ...", flag.label),
        };
        let _ = writeln!(text, "  {}--{}{label}\n      {}", short.unwrap_or_default(), flag.name, flag.help);
    }
    text
}

/// The options of a command line.
#[derive(Debug)]
pub struct Options {
    command: &'static str,
    /// In their order, by name, each with its value.
    given: Vec<(&'static str, Option<String>)>,
    /// Whether a later value replaces an earlier one; otherwise two are an error.
    last_wins: bool,
}

impl Options {
    /// Whether the option is there.
    pub fn has(&self, name: &str) -> bool {
        self.given.iter().any(|(given, _)| *given == name)
    }

    /// How many of these options are there.
    pub fn count(&self, names: &[&str]) -> usize {
        names.iter().filter(|name| self.has(name)).count()
    }

    /// Gives an option the name of another one, which means the same.
    pub(crate) fn rename(&mut self, old: &str, new: &'static str) {
        self.given.iter_mut().filter(|(name, _)| *name == old).for_each(|(name, _)| *name = new);
    }

    /// All options with their values, in their order.
    pub fn in_order(&self) -> impl Iterator<Item = (&'static str, Option<&str>)> {
        self.given.iter().map(|(name, value)| (*name, value.as_deref()))
    }

    /// The values of an option that may be repeated.
    pub fn all(&self, name: &str) -> Vec<&str> {
        self.in_order().filter(|(given, _)| *given == name).filter_map(|(_, value)| value).collect()
    }

    /// The value of an option.
    ///
    /// # Errors
    /// If it is repeated, and the parser of the command does not allow that.
    pub fn one(&self, name: &str) -> Outcome<Option<&str>> {
        match self.all(name)[..] {
            [_, _, ..] if !self.last_wins => {
                Err(wrong(format!("Found multiple arguments for option {name}, but you asked for only one")))
            }
            ref values => Ok(values.last().copied()),
        }
    }

    /// The value of an option that the command has checked for; empty if there is none.
    ///
    /// # Errors
    /// Those of [`Self::one`].
    pub fn text(&self, name: &str) -> Outcome<&str> {
        Ok(self.one(name)?.unwrap_or_default())
    }

    /// The value of an option as a number.
    ///
    /// # Errors
    /// Those of [`Self::one`], and if it is no such number.
    pub fn number<T: FromStr>(&self, name: &str) -> Outcome<Option<T>> {
        let parsed = |text: &str| text.parse().map_err(|_| unparsed(name, text));
        self.one(name)?.map(parsed).transpose()
    }

    /// Prints what is wrong with the command line.
    pub fn usage(&self, message: impl Display) -> Stop {
        complain!("{message}\nUsage: {} --help lists the options.", self.command);
        Stop::Exit(1)
    }

    /// Refuses a command line that lacks one of these options.
    pub fn require(&self, names: &[&str]) -> Outcome {
        match names.iter().find(|name| !self.has(name)) {
            Some(missing) => Err(self.usage(format!("Missing required argument \"[{missing}]\""))),
            None => Ok(()),
        }
    }

    /// Refuses a command line that has not exactly one of these options.
    pub(crate) fn require_one_of(&self, names: &[&str]) -> Outcome {
        match self.count(names) {
            1 => Ok(()),
            _ => Err(self
                .usage(format!("Exactly one of the following arguments is required: {}", bracketed(names)))),
        }
    }

    /// Refuses a command line that has this option and one of the others.
    pub(crate) fn exclude(&self, name: &str, others: &[&str]) -> Outcome {
        match others.iter().find(|other| **other != name && self.has(name) && self.has(other)) {
            Some(other) => {
                Err(self.usage(format!("Option \"[{name}]\" can't be used with option \"[{other}]\"")))
            }
            None => Ok(()),
        }
    }

    /// The one of these options that says what the command does.
    pub(crate) fn action(&self, actions: &[&'static str], listed: &str) -> Outcome<&'static str> {
        let action = actions.iter().find(|action| self.has(action)).filter(|_| self.count(actions) == 1);
        action
            .copied()
            .ok_or_else(|| self.usage(format!("Command must include exactly one action: {listed}")))
    }
}

/// Options as messages list them.
pub(crate) fn bracketed(names: &[&str]) -> String {
    joined(names.iter().map(|name| format!("[{name}]")), ", ")
}

/// The value is not one of those that the option takes.
pub(crate) fn unparsed(name: &str, text: &str) -> Stop {
    Exception::new(OPTION_VALUE, format!("Cannot parse argument '{text}' of option {name}")).into()
}

/// An error of the parser.
pub(crate) fn wrong(message: String) -> Stop {
    Exception::new(OPTION, message).into()
}

/// What to do in place of an option that Kafka has dropped.
fn replacement(name: &str) -> &'static str {
    match name.trim_start_matches('-').split('=').next() {
        Some("zookeeper") => "\nThere is no ZooKeeper: name a broker with --bootstrap-server HOST:PORT.",
        _ => "",
    }
}
