//! Commands with a verb, by the rules of argparse4j: options and verbs may be abbreviated, the command's own options stand
//! before the verb, and the help goes to standard output.

use std::iter::Peekable;

use super::{Flag, Options, Takes, described, replacement, switch};
use crate::exception::{Outcome, Stop};
use crate::print::joined;
use crate::{KAFKA_VERSION, complain, say};

const HELP: Flag = switch("help", "Print this text.").alias("h");

/// The option of the commands that tell their version.
pub(crate) const VERSION: Flag =
    switch("version", "Print the version of Kafka whose command this is.").alias("v");

/// A command, or one of its verbs.
pub struct Verb {
    name: &'static str,
    about: &'static str,
    flags: &'static [Flag],
    /// Options that exclude each other.
    exclusive: &'static [&'static str],
    is_one_required: bool,
    verbs: &'static [Verb],
}

/// A command or a verb with these options.
pub const fn verb(name: &'static str, about: &'static str, flags: &'static [Flag]) -> Verb {
    Verb { name, about, flags, exclusive: &[], is_one_required: false, verbs: &[] }
}

/// Why a command line is not carried out.
#[derive(Debug, PartialEq, Eq)]
pub enum Refusal {
    /// It asks for the help, which is printed.
    Help,
    /// It asks for the version, which is printed.
    Version,
    /// It has this mistake.
    Mistake(String),
}

impl Verb {
    /// One of these verbs follows its options.
    #[must_use]
    pub const fn with_verbs(self, verbs: &'static [Verb]) -> Self {
        Self { verbs, ..self }
    }

    /// These options exclude each other.
    #[must_use]
    pub const fn at_most_one_of(self, exclusive: &'static [&'static str]) -> Self {
        Self { exclusive, ..self }
    }

    /// It needs exactly one of these options.
    #[must_use]
    pub const fn exactly_one_of(self, exclusive: &'static [&'static str]) -> Self {
        Self { exclusive, is_one_required: true, ..self }
    }

    /// Reads a command line: the verb, and the options before and after it.
    ///
    /// # Errors
    /// After it has printed a mistake, the help or the version.
    pub fn parse(&self, words: &[String]) -> Outcome<(&'static str, Options)> {
        self.try_parse(words).map_err(|refusal| self.refuse(refusal))
    }

    /// Reads the command line of a command without verbs. An empty one asks for the help; `--help` ends with 1.
    pub(crate) fn options(&self, words: &[String]) -> Outcome<Options> {
        match words {
            [] => Err(self.refuse(self.print_help(self.name))),
            _ => match self.try_parse(words) {
                Ok((_, options)) => Ok(options),
                Err(Refusal::Help) => Err(Stop::Exit(1)),
                Err(refusal) => Err(self.refuse(refusal)),
            },
        }
    }

    /// Ends the command because of a mistake that the parser cannot see.
    pub(crate) fn mistake(&self, mistake: impl Into<String>) -> Stop {
        self.refuse(Refusal::Mistake(mistake.into()))
    }

    /// Ends the command as most of them do.
    pub fn refuse(&self, refusal: Refusal) -> Stop {
        let Refusal::Mistake(mistake) = refusal else { return Stop::Exit(0) };
        complain!("{0}: error: {mistake}\nUsage: {0} --help lists the options.", self.name);
        Stop::Exit(1)
    }

    /// Same as [`Self::parse`], for commands that tell mistakes in their own way.
    ///
    /// # Errors
    /// See [`Refusal`].
    pub fn try_parse(&self, words: &[String]) -> Result<(&'static str, Options), Refusal> {
        let mut options = Options { command: self.name, given: Vec::new(), last_wins: true };
        let verb = self.read(self.name, &mut words.iter().map(String::as_str).peekable(), &mut options)?;
        Ok((verb, options))
    }

    fn read<'a>(
        &self,
        title: &str,
        words: &mut Peekable<impl Iterator<Item = &'a str>>,
        options: &mut Options,
    ) -> Result<&'static str, Refusal> {
        while let Some(word) = words.next_if(|word| is_option(word)) {
            let (flag, attached) = self.flag(word)?;
            match flag.name {
                "help" => return Err(self.print_help(title)),
                "version" => {
                    say!("{KAFKA_VERSION} (Commit:unknown)");
                    return Err(Refusal::Version);
                }
                _ => {}
            }
            let value = value_of(flag, attached, words)?;
            let mut rivals =
                self.exclusive_flags().filter(|rival| rival.name != flag.name && options.has(rival.name));
            if let Some(rival) = rivals.next().filter(|_| self.exclusive.contains(&flag.name)) {
                return Err(mistake_of(flag, &format!("not allowed with argument {}", spelled(rival))));
            }
            if flag.takes == Takes::Texts {
                options.given.retain(|(name, _)| *name != flag.name);
            }
            options.given.push((flag.name, value.map(str::to_owned)));
            while flag.takes == Takes::Texts
                && let Some(further) = words.next_if(|next| !is_option(next))
            {
                options.given.push((flag.name, Some(further.to_owned())));
            }
        }
        let Some(word) = words.next() else {
            self.check_required(options)?;
            return if self.verbs.is_empty() {
                Ok(self.name)
            } else {
                Err(Refusal::Mistake("too few arguments".to_owned()))
            };
        };
        if self.verbs.is_empty() {
            let rest = joined(std::iter::once(word).chain(words), " ");
            return Err(Refusal::Mistake(format!("unrecognized arguments: '{rest}'")));
        }
        let verb = self.verb(word)?;
        let name = verb.read(&format!("{title} [OPTIONS] {}", verb.name), words, options)?;
        self.check_required(options).map(|()| name)
    }

    fn exclusive_flags(&self) -> impl Iterator<Item = &Flag> {
        self.flags.iter().filter(|flag| self.exclusive.contains(&flag.name))
    }

    fn check_required(&self, options: &Options) -> Result<(), Refusal> {
        if let Some(missing) = self.flags.iter().find(|flag| flag.is_required && !options.has(flag.name)) {
            return Err(Refusal::Mistake(format!("argument {} is required", spelled(missing))));
        }
        if self.is_one_required && options.count(self.exclusive) == 0 {
            let names = joined(self.exclusive_flags().map(spelled), " ");
            return Err(Refusal::Mistake(format!("one of the arguments {names} is required")));
        }
        Ok(())
    }

    /// The option that a word names, and the value that is part of the word.
    fn flag<'a>(&self, word: &'a str) -> Result<(&Flag, Option<&'a str>), Refusal> {
        let (name, attached) = word.split_once('=').map_or((word, None), |(name, value)| (name, Some(value)));
        let flags = || self.flags.iter().chain([&HELP]);
        let unknown = || Refusal::Mistake(format!("unrecognized arguments: '{name}'{}", replacement(name)));
        let Some(long) = name.strip_prefix("--") else {
            let flag = flags().find(|flag| flag.letter().is_some_and(|letter| name[1..].starts_with(letter)));
            return Ok((flag.ok_or_else(unknown)?, if name.len() > 2 { word.get(2..) } else { attached }));
        };
        match abbreviated(flags(), long, |flag| flag.name)[..] {
            [] => Ok((
                flags().find(|flag| flag.alias == Some(long) && long.len() > 1).ok_or_else(unknown)?,
                attached,
            )),
            [flag] => Ok((flag, attached)),
            ref several => {
                let names = joined(several.iter().map(|flag| format!("--{}", flag.name)), ", ");
                Err(Refusal::Mistake(format!("ambiguous option: {name} could match {names}")))
            }
        }
    }

    fn verb(&self, word: &str) -> Result<&Verb, Refusal> {
        match abbreviated(self.verbs.iter(), word, |verb| verb.name)[..] {
            [verb] => Ok(verb),
            [] => {
                let names = joined(self.verbs.iter().map(|verb| format!("'{}'", verb.name)), ", ");
                Err(Refusal::Mistake(format!("invalid choice: '{word}' (choose from {names})")))
            }
            ref several => {
                let names = joined(several.iter().map(|verb| verb.name), ", ");
                Err(Refusal::Mistake(format!("ambiguous command: {word} could match {names}")))
            }
        }
    }

    fn print_help(&self, title: &str) -> Refusal {
        let verb = if self.verbs.is_empty() { "" } else { " VERB ..." };
        let flags = described(self.flags) + &described(&[HELP]);
        say!("Usage: {title} [OPTIONS]{verb}\n\n{}\n\nOptions:\n{}", self.about, flags.trim_end());
        if !self.verbs.is_empty() {
            let verbs = self.verbs.iter().map(|verb| format!("  {}\n      {}", verb.name, verb.about));
            say!("\nVerbs:\n{}", joined(verbs, "\n"));
        }
        Refusal::Help
    }
}

/// A negative number is a value.
fn is_option(word: &str) -> bool {
    word.starts_with('-') && word != "-" && word.parse::<f64>().is_err()
}

/// The one with this name, or else all whose names begin so, sorted.
fn abbreviated<'a, T>(
    all: impl Iterator<Item = &'a T>,
    word: &str,
    name: fn(&T) -> &'static str,
) -> Vec<&'a T> {
    let mut found: Vec<&T> = all.filter(|each| name(each).starts_with(word)).collect();
    found.sort_by_key(|each| name(each));
    if found.first().is_some_and(|first| name(first) == word) {
        found.truncate(1);
    }
    found
}

fn value_of<'a>(
    flag: &Flag,
    attached: Option<&'a str>,
    words: &mut Peekable<impl Iterator<Item = &'a str>>,
) -> Result<Option<&'a str>, Refusal> {
    if flag.takes == Takes::Nothing {
        return attached
            .map_or(Ok(None), |value| Err(mistake_of(flag, &format!("ignore implicit argument '{value}'"))));
    }
    let value = attached.or_else(|| words.next_if(|next| !is_option(next)));
    let expected =
        if flag.takes == Takes::Texts { "expected 1 argument(s)" } else { "expected one argument" };
    let value = value.ok_or_else(|| mistake_of(flag, expected))?;
    let fits = |bits: u32| value.parse::<i64>().is_ok_and(|number| matches!(number >> (bits - 1), 0 | -1));
    match flag.takes {
        Takes::Integer(bits) if !fits(bits) => {
            let class = match bits {
                16 => "Short",
                32 => "Integer",
                _ => "Long",
            };
            let reason = match value.parse::<i32>() {
                Ok(_) => format!("Value out of range. Value:\"{value}\" Radix:10"),
                Err(_) => format!("For input string: \"{value}\""),
            };
            Err(mistake_of(flag, &format!("could not convert '{value}' to {class} ({reason})")))
        }
        Takes::Decimal if !value.parse().is_ok_and(f64::is_finite) => Err(mistake_of(
            flag,
            &format!("could not convert '{value}' to Double (For input string: \"{value}\")"),
        )),
        _ if !flag.choices.is_empty() && !flag.choices.contains(&value) => Err(mistake_of(
            flag,
            &format!("invalid choice: '{value}' (choose from {{{}}})", flag.choices.join(",")),
        )),
        _ => Ok(Some(value)),
    }
}

fn mistake_of(flag: &Flag, what: &str) -> Refusal {
    Refusal::Mistake(format!("argument {}: {what}", spelled(flag)))
}

fn spelled(flag: &Flag) -> String {
    format!("--{}{}", flag.name, flag.letter().map(|letter| format!("/-{letter}")).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::super::value;
    use super::*;

    const COMMAND: Verb =
        verb("test", "", &[value("bootstrap-server", "", ""), value("bootstrap-controller", "", "")])
            .exactly_one_of(&["bootstrap-server", "bootstrap-controller"])
            .with_verbs(&[
                verb("describe", "", &[value("id", "", "").alias("i").integer(16).required()]),
                verb("describe-all", "", &[]),
            ]);

    fn check(line: &str, expected: &str) {
        let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
        let found = match COMMAND.try_parse(&words) {
            Ok((verb, options)) => format!("{verb} {:?}", options.one("id").unwrap()),
            Err(Refusal::Mistake(mistake)) => mistake,
            Err(other) => format!("{other:?}"),
        };
        assert_eq!(found, expected, "{line}");
    }

    #[test]
    fn options_and_verbs_may_be_abbreviated() {
        check("--bootstrap-s a describe -i1 --i=2 -i -3", "describe Some(\"-3\")");
        check("--bootstrap-c=a describe-", "describe-all None");
    }

    #[test]
    fn mistakes_are_named() {
        check("--boot a", "ambiguous option: --boot could match --bootstrap-controller, --bootstrap-server");
        check("describe-all", "one of the arguments --bootstrap-server --bootstrap-controller is required");
        check("--bootstrap-s a", "too few arguments");
        check("--bootstrap-s a describe", "argument --id/-i is required");
        check("--bootstrap-s a describe -i --i", "argument --id/-i: expected one argument");
        check("--bootstrap-s a describe-all -ü", "unrecognized arguments: '-ü'");
    }
}
