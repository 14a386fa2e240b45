//! The command line. Options take effect in their order, so that the first mistake is the one that is reported.

use std::io::IsTerminal;
use std::time::Duration;

use record_formats::kcat::c_text::{self, BY_PREFIX, leading_number, number_or_zero, split, text};
use record_formats::kcat::format::{Decoding, Format};
use record_formats::kcat::pack::Pack;
use types::TopicPartition;

use crate::getopt::{self, Item};
use crate::messages::{self, Outcome, Stop, answer, fatal, tell};
use crate::settings::{self, BROKERS, Settings};

const WITH_VALUES: &[u8] = b"GtpbzoDKkHdFXcfsrm";

const HELP: &str = include_str!("help.txt");

/// Scripts look for the second line, and for the features in it.
const VERSION: &str = concat!(
    "kcat of Milena, which writes, reads and lists the topics of a cluster\nVersion 1.7.1 (JSON, Transactions, IncrementalAssign, milena ",
    env!("CARGO_PKG_VERSION"),
    " builtin.features=gzip,snappy,ssl,sasl,regex,lz4,sasl_plain,sasl_scram,zstd,sasl_oauthbearer)\n"
);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Mode {
    #[default]
    Consume,
    Group,
    Produce,
    List,
    Query,
}

/// Where partitions are read from: `-o`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Start {
    Beginning,
    End,
    /// At the offset that the group has committed.
    Stored,
    At(i64),
    BeforeEnd(i64),
}

/// What the command line says.
#[derive(Default)]
pub(crate) struct Options {
    pub(crate) mode: Mode,
    pub(crate) settings: Settings,
    pub(crate) topic: Option<String>,
    /// `None`: all, or that of the partitioner.
    pub(crate) partition: Option<i32>,
    /// `-t` after `-Q`: partitions with timestamps.
    pub(crate) queries: Vec<(TopicPartition, i64)>,
    /// Files for `-P`, topics for `-G`.
    pub(crate) operands: Vec<Vec<u8>>,
    pub(crate) delimiter: Vec<u8>,
    pub(crate) key_delimiter: Option<Vec<u8>>,
    /// `-c`; there is no limit unless it is positive.
    pub(crate) count_max: i64,
    /// `-m`.
    pub(crate) timeout: Duration,
    /// `-E`.
    tolerates_errors: bool,
    /// `-Z`.
    pub(crate) has_nulls: bool,
    pub(crate) is_json: bool,
    pub(crate) fixed_key: Option<Vec<u8>>,
    pub(crate) headers: Vec<(Vec<u8>, Option<Vec<u8>>)>,
    /// `-l`.
    pub(crate) splits_file: bool,
    /// `-T`.
    pub(crate) echoes: bool,
    pub(crate) start: Option<Start>,
    pub(crate) start_ms: Option<i64>,
    pub(crate) stop_ms: Option<i64>,
    /// `-e`.
    pub(crate) exits_at_end: bool,
    pub(crate) is_unbuffered: bool,
    pub(crate) format: Format,
    pub(crate) decoding: Decoding,
    /// Warnings for the log, about what kcat accepts and does not do.
    pub(crate) remarks: Vec<&'static str>,
}

/// The options that count only when all are read.
#[derive(Default)]
struct Deferred<'a> {
    mode: Option<Mode>,
    brokers: Option<&'a [u8]>,
    format: Option<&'a [u8]>,
    delimiter: Option<&'a [u8]>,
    key_delimiter: Option<&'a [u8]>,
    files: settings::file::Named,
    wants_dump: bool,
}

impl Options {
    pub(crate) fn parse(words: &[Vec<u8>]) -> Outcome<Self> {
        let mut options = Self { timeout: Duration::from_secs(5), ..Self::default() };
        let mut deferred = Deferred::default();
        for item in getopt::items(words, WITH_VALUES) {
            match item {
                Item::Option(letter, value) => options.take(letter, value, &mut deferred)?,
                Item::Operand(word) => options.operands.push(word.to_vec()),
                Item::WithoutValue(letter) => return Err(unknown(&[b'-', letter], "needs a value")),
                Item::Long(word) => return Err(unknown(word, "is not an option")),
            }
        }
        settings::file::read_unnamed(&mut options.settings, deferred.files)?;
        if deferred.wants_dump {
            return done(&options.settings.dump());
        }
        options.settle_mode(&deferred)?;
        options.settle_output(&deferred)?;
        match (options.mode, options.operands.len()) {
            (Mode::Consume | Mode::List | Mode::Query, 1..) => {
                Err(usage("file/topic list only allowed in producer(-P)/kafkaconsumer(-G) mode"))
            }
            (_, 2..) if options.splits_file => Err(fatal("Only one file allowed for line mode (-l)")),
            _ => Ok(options),
        }
    }

    /// The topic of `-P` and `-C`.
    pub(crate) fn topic(&self) -> &str {
        self.topic.as_deref().unwrap_or_default()
    }

    /// An error after which the program goes on only with `-E`.
    pub(crate) fn tolerate(&self, message: &str) -> Outcome {
        if !self.tolerates_errors {
            return Err(Stop::Fatal(format!("{message}: terminating")));
        }
        tell!(0, "ERROR: {message}");
        Ok(())
    }

    fn take<'a>(&mut self, letter: u8, value: &'a [u8], deferred: &mut Deferred<'a>) -> Outcome {
        let mut set = |name| self.settings.set(name, &text(value)).map_err(Stop::Fatal);
        match letter {
            b'C' => deferred.mode = Some(Mode::Consume),
            b'P' => deferred.mode = Some(Mode::Produce),
            b'L' => deferred.mode = Some(Mode::List),
            b'Q' => deferred.mode = Some(Mode::Query),
            b'G' => deferred.mode = set("group.id").map(|()| Some(Mode::Group))?,
            b'z' => set("compression.codec")?,
            b'd' => set("debug")?,
            b'b' => deferred.brokers = Some(value),
            b'D' => deferred.delimiter = Some(value),
            b'K' => deferred.key_delimiter = Some(value),
            b'f' => deferred.format = Some(value),
            b't' if deferred.mode == Some(Mode::Query) => self.queries.push(query(value)?),
            b't' => self.topic = Some(text(value)),
            b'p' => self.partition = Some(number_or_zero(value) as i32).filter(|index| *index != -1),
            b'c' => self.count_max = number_or_zero(value),
            b'm' => {
                self.timeout = Duration::from_secs(number_or_zero(value).clamp(0, i32::MAX.into()) as u64)
            }
            b'o' => self.take_offset(value),
            b'k' => self.fixed_key = Some(value.to_vec()),
            b'H' => self.headers.push(header(value)?),
            b's' => self.take_pack(value)?,
            b'r' => self.settings.set(registry_client::Settings::URL, &text(value)).map_err(Stop::Fatal)?,
            b'F' => deferred.files = settings::file::read_named(&mut self.settings, value, deferred.files)?,
            b'X' => self.take_setting(&text(value), deferred)?,
            b'e' => self.exits_at_end = true,
            b'E' => self.tolerates_errors = true,
            b'J' => self.is_json = true,
            b'l' => self.splits_file = true,
            b'T' => self.echoes = true,
            b'u' => self.is_unbuffered = true,
            b'Z' => (self.has_nulls, self.decoding.shows_nulls) = (true, true),
            b'O' => self.remarks.push("-O has no effect, as in kcat 1.7.1; -f prints offsets with %o"),
            b'q' => messages::be_quiet(),
            b'v' => messages::be_more_verbose(),
            b'V' => return done(VERSION),
            b'h' => return done(HELP),
            b'U' => return Err(test_itself()),
            _ => return Err(unknown(&[b'-', letter], "is not an option")),
        }
        Ok(())
    }

    fn take_offset(&mut self, value: &[u8]) {
        let time = |digits| Some(number_or_zero(digits)).filter(|ms| *ms != 0);
        match (value, number_or_zero(value)) {
            (b"beginning", _) => self.start = Some(Start::Beginning),
            (b"end", _) => self.start = Some(Start::End),
            (b"stored", _) => self.start = Some(Start::Stored),
            ([b's', b'@', digits @ ..], _) => self.start_ms = time(digits),
            ([b'e', b'@', digits @ ..], _) => self.stop_ms = time(digits),
            (_, offset @ 0..) => self.start = Some(Start::At(offset)),
            (_, back) => self.start = Some(Start::BeforeEnd(back.saturating_neg())),
        }
    }

    fn take_pack(&mut self, value: &[u8]) -> Outcome {
        let (of_key, of_value) = (value.strip_prefix(b"key="), value.strip_prefix(b"value="));
        let letters = of_key.or(of_value).unwrap_or(value);
        if letters == b"avro" {
            self.decoding.avro.has_key |= of_value.is_none();
            self.decoding.avro.has_value |= of_key.is_none();
            return Ok(());
        }
        if letters.contains(&b'<') {
            self.remarks.push("< in -s has no effect, as in kcat 1.7.1: numbers are read as big-endian");
        }
        if of_value.is_none() {
            self.decoding.avro.has_key = false;
            self.decoding.key = Some(Pack::parse("key", letters).map_err(fatal)?);
        }
        if of_key.is_none() {
            self.decoding.avro.has_value = false;
            self.decoding.value = Some(Pack::parse("value", letters).map_err(fatal)?);
        }
        Ok(())
    }

    fn take_setting(&mut self, word: &str, deferred: &mut Deferred<'_>) -> Outcome {
        match (word, word.split_once('=')) {
            ("list" | "help", _) => return done(&settings::list()),
            ("dump", _) => deferred.wants_dump = true,
            (_, Some((name, value))) => self.settings.set(name, value).map_err(Stop::Fatal)?,
            (_, None) => {
                tell!(
                    0,
                    "Expected -X property=value, not {word}, use -X list to display available properties"
                );
                return Err(Stop::Failed);
            }
        }
        Ok(())
    }

    fn settle_mode(&mut self, deferred: &Deferred<'_>) -> Outcome {
        match deferred.brokers {
            Some(brokers) => self.settings.set(BROKERS, &text(brokers)).map_err(Stop::Fatal)?,
            None if self.settings.is_set(BROKERS) => {}
            None => return Err(usage("-b <broker,..> missing")),
        }
        self.mode = deferred.mode.unwrap_or_else(|| {
            let is_typed = std::io::stdin().is_terminal();
            let (mode, name) =
                if is_typed { (Mode::Consume, "Consumer") } else { (Mode::Produce, "Producer") };
            tell!(1, "Auto-selecting {name} mode (use -P or -C to override)");
            mode
        });
        match self.mode {
            Mode::Consume | Mode::Produce if self.topic.is_none() => Err(usage("-t <topic> missing")),
            Mode::Query if self.queries.is_empty() => {
                Err(usage("-t <topic>:<partition>:<offset_or_timestamp> missing"))
            }
            _ => Ok(()),
        }
    }

    fn settle_output(&mut self, deferred: &Deferred<'_>) -> Outcome {
        let consumes = matches!(self.mode, Mode::Consume | Mode::Group);
        let unpacks = self.decoding.key.is_some() || self.decoding.value.is_some();
        let wants_avro = self.decoding.avro.has_key || self.decoding.avro.has_value;
        if (unpacks || wants_avro) && !consumes {
            return Err(fatal("-s serdes only available in the consumer"));
        }
        if wants_avro {
            self.decoding.avro.registry = Some(self.settings.registry().map_err(fatal)?);
        }
        if unpacks && self.is_json {
            self.remarks.push("-s has no effect with -J, as in kcat 1.7.1");
        }
        self.key_delimiter = deferred.key_delimiter.map(c_text::delimiter).transpose().map_err(fatal)?;
        self.delimiter = c_text::delimiter(deferred.delimiter.unwrap_or(b"\n")).map_err(fatal)?;
        if self.mode == Mode::Produce && self.delimiter.is_empty() {
            return Err(fatal("Message delimiter -D must not be empty when producing"));
        }
        if consumes {
            // As in kcat, the delimiters become a part of a format: % and \ in them are read once more.
            self.format = Format::parse(&match (deferred.format, &self.key_delimiter) {
                (Some(format), _) => format.to_vec(),
                (None, _) if self.is_json => self.delimiter.clone(),
                (None, Some(between)) => [b"%k", &between[..], b"%s", &self.delimiter].concat(),
                (None, None) => [b"%s", &self.delimiter[..]].concat(),
            })
            .map_err(fatal)?;
        }
        // librdkafka once needed this for timestamps and headers.
        let has_token = |format: &[u8]| consumes && format.windows(2).any(|it| matches!(it, b"%T" | b"%h"));
        let is_timed = self.start_ms.or(self.stop_ms).is_some() || !self.queries.is_empty();
        if (is_timed || deferred.format.is_some_and(has_token))
            && !self.settings.is_set("api.version.request")
        {
            tell!(2, "Automatically enabling api.version.request=true");
        }
        Ok(())
    }
}

/// `TOPIC:PARTITION:TIMESTAMP`.
fn query(value: &[u8]) -> Outcome<(TopicPartition, i64)> {
    let parsed = || {
        let (topic, rest) = split(value, b":")?;
        let (index, time) = split(rest, b":")?;
        let (index, time) = (leading_number(index, BY_PREFIX)?.0, leading_number(time, BY_PREFIX)?.0);
        Some((TopicPartition::new(text(topic), index as i32), time))
    };
    parsed().ok_or_else(|| fatal("-t: expected \"topic:partition:offset_or_timestamp\""))
}

/// `NAME=VALUE`, or `NAME` for a null value.
fn header(value: &[u8]) -> Outcome<(Vec<u8>, Option<Vec<u8>>)> {
    match split(value, b"=").map_or((value, None), |(name, value)| (name, Some(value))) {
        ([], _) => Err(fatal("Expected -H \"name=value..\" or -H \"name\"")),
        (name, value) => Ok((name.to_vec(), value.map(Vec::from))),
    }
}

/// `-U`, with which packagers of kcat check its delimiters.
fn test_itself() -> Stop {
    match c_text::delimiter(br"\x3b\t") {
        Ok(delimiter) if split(b"a;;\tb", &delimiter) == Some((b"a;", b"b")) => Stop::Done,
        _ => fatal("delimiters are not found"),
    }
}

fn done<T>(output: &str) -> Outcome<T> {
    answer(output.as_bytes())?;
    Err(Stop::Done)
}

fn usage(reason: &'static str) -> Stop {
    Stop::Usage(reason, String::new())
}

fn unknown(word: &[u8], fault: &str) -> Stop {
    Stop::Usage("unknown argument", format!("{} {fault}. ", text(word)))
}
