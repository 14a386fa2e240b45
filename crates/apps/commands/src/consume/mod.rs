//! `milena consume TOPIC...`: prints the records of topics, one on each line.

mod decoding;
mod group;
mod member;
mod offset;
mod partitions;
mod reading;
mod share;

use std::sync::Arc;

use clap::{Args, ValueEnum};
use client::NetworkClient;
use client::consumer::ConsumerConfig;
use client::settings::ClientKind;
use operations::arguments::{ClusterArguments, key_value, separator};
use operations::caller::Caller;
use operations::registry::RegistryArguments;
use operations::{completion, connect};
use record_formats::datetime;
use record_formats::printer::{Layout, Printer, Selection, Stop, Table, Undecoded};
use record_formats::record_format::RecordFormat;
use terminal::failure::Failure;
use terminal::logging;
use terminal::logging::LogArguments;

use self::offset::OffsetArgument;
use crate::bus::definition::SelectionArguments;

/// Options of `milena consume`.
#[derive(Args, Clone, Debug)]
#[command(group(clap::ArgGroup::new("table").multiple(true)))]
pub struct ConsumeArguments {
    /// The topics; * matches any characters, and ? matches one.
    #[arg(value_name = "TOPIC", required_unless_present = "named_topics", add = completion::topics())]
    pub topics: Vec<String>,

    /// A topic, as an option like in kcat; may be repeated.
    #[arg(short = 't', long = "topic", value_name = "TOPIC", add = completion::topics(), help_heading = "Records")]
    pub named_topics: Vec<String>,

    /// How to reach the cluster.
    #[command(flatten)]
    pub cluster: ClusterArguments,

    /// Start at the first record; the same as --offset beginning.
    #[arg(long, conflicts_with = "offset", help_heading = "Records")]
    pub from_beginning: bool,

    /// Where to start: beginning, end, a number, -NUMBER from the end, or @TIME, such as
    /// @2026-11-21T15:00:00Z, or seconds or milliseconds since 1970 [default: end, or beginning with --exit-at-end or --until].
    #[arg(short, long, allow_hyphen_values = true, help_heading = "Records")]
    pub offset: Option<OffsetArgument>,

    /// Start at the first record of each partition at or after this time; the same as --offset @TIME.
    #[arg(long, value_name = "TIME", value_parser = datetime::parse_ms, conflicts_with_all = ["offset", "from_beginning", "group"], help_heading = "Records")]
    pub from: Option<i64>,

    /// Stop at the first record of each partition at or after this time, or at the current end.
    #[arg(long, value_name = "TIME", value_parser = datetime::parse_ms, conflicts_with = "group", help_heading = "Records")]
    pub until: Option<i64>,

    /// Print only the records with this key.
    #[arg(short = 'k', long, value_name = "TEXT", help_heading = "Records")]
    pub key: Option<String>,

    /// Read as a member of this group: the members share the partitions, and the offsets of printed records
    /// are committed. Starts at the committed offsets. Without committed offsets, it starts at the end, or at
    /// the first record with --from-beginning or --exit-at-end.
    #[arg(short, long, value_name = "GROUP", add = completion::groups(), conflicts_with_all = ["offset", "partitions"], help_heading = "Group")]
    pub group: Option<String>,

    /// Consume as a member of this share group (KIP-932): each record goes to one member, and is accepted when it is printed.
    /// The group's share.auto.offset.reset determines where a new group starts.
    #[arg(long, value_name = "GROUP", add = completion::groups(), conflicts_with_all = share::CONFLICTS, help_heading = "Group")]
    pub share: Option<String>,

    /// What assigns the partitions: the leader of the group (classic), or its coordinator (consumer,
    /// KIP-848).
    #[arg(
        long,
        value_name = "PROTOCOL",
        default_value = "classic",
        requires = "group",
        help_heading = "Group"
    )]
    pub group_protocol: GroupProtocolArgument,

    /// Read only these partitions of each topic, separated by commas; may be repeated.
    #[arg(short, long = "partition", value_name = "NUMBER", value_delimiter = ',', help_heading = "Records")]
    pub partitions: Vec<i32>,

    /// Stop at the current end, or at an open transaction, instead of waiting for more records.
    #[arg(short, long, help_heading = "Records")]
    pub exit_at_end: bool,

    /// Stop after this many records.
    // Kafka's console consumer calls it max-messages.
    #[arg(short, long, alias = "max-messages", value_name = "NUMBER", help_heading = "Records")]
    pub count: Option<u64>,

    /// Print each record's key and the separator before its value; a missing key is empty.
    #[arg(long, help_heading = "Output")]
    pub print_key: bool,

    /// The separator between key and value; \t is a tab.
    #[arg(short = 'K', long, value_name = "TEXT", default_value = "\\t", help_heading = "Output")]
    pub key_separator: String,

    /// Print each record in this format: %s value, %k key, %t topic, %p partition, %o offset, %T timestamp,
    /// %h headers, %S and %K length of value and key in bytes; %s{hex} and %s{base64} for binary values; \n
    /// line break, \t tab. docs/commands.md lists the other format specifiers of kcat and rpk.
    #[arg(short, long, conflicts_with_all = ["print_key", "key_separator"], value_parser = RecordFormat::parse, help_heading = "Output")]
    pub format: Option<RecordFormat>,

    /// Print each record as a JSON object on one line, which milena produce --json can read.
    #[arg(short = 'J', long, conflicts_with_all = ["format", "print_key", "key_separator"], help_heading = "Output")]
    pub json: bool,

    /// Print CSV for spreadsheets, with a header and one row for each record. If the values are JSON objects,
    /// their fields are the columns; otherwise the columns are key and value. A string that a spreadsheet would run as a formula or
    /// alter (such as 007) is prefixed with an apostrophe.
    #[arg(long, group = "table", conflicts_with_all = ["format", "print_key", "key_separator", "json"], help_heading = "Output")]
    pub csv: bool,

    /// The same as --csv, for applications: every cell has its exact bytes.
    #[arg(long, group = "table", conflicts_with_all = ["format", "print_key", "key_separator", "json"], help_heading = "Output")]
    pub csv_exact: bool,

    /// With --csv: the columns, separated by commas [default: the fields of the first record].
    #[arg(long, value_name = "COLUMN", value_delimiter = ',', requires = "table", help_heading = "Output")]
    pub columns: Vec<String>,

    /// With --csv: the separator between cells; \t is a tab.
    #[arg(long, value_name = "SIGN", default_value = ",", value_parser = separator::parse_cells, requires = "table", help_heading = "Output")]
    pub csv_separator: u8,

    /// Print keys and values that have a registered schema as JSON [default: with --csv, and at a terminal without --format, --json
    /// or --csv-exact].
    #[arg(long, help_heading = "Output")]
    pub decode: bool,

    /// With --decode: print Avro's JSON encoding, in which decimals are bytes and unions name their branch.
    #[arg(long, requires = "decode", help_heading = "Output")]
    pub avro_json: bool,

    /// Decode nothing, also at a terminal or for --pattern and --condition.
    #[arg(long, conflicts_with = "decode", help_heading = "Output")]
    pub raw: bool,

    /// Which records are printed, judged as events.
    #[command(flatten)]
    pub selection: SelectionArguments,

    /// How to reach the schema registry.
    #[command(flatten)]
    pub registry: RegistryArguments,

    /// The same as --isolation-level read_committed, which is the default.
    #[arg(long, conflicts_with = "isolation_level", help_heading = "Records")]
    pub read_committed: bool,

    /// With read_uncommitted, also print the records of open and aborted transactions.
    #[arg(long, default_value = "read_committed", help_heading = "Records")]
    pub isolation_level: IsolationArgument,

    /// Set a Kafka consumer property, such as max.poll.records=10; may be repeated.
    #[arg(short = 'X', long = "setting", value_name = "KEY=VALUE", value_parser = key_value::parse, help_heading = "Cluster")]
    pub settings: Vec<(String, String)>,

    /// The log level.
    #[command(flatten)]
    pub log: LogArguments,
}

/// See [`ConsumeArguments::isolation_level`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
#[allow(missing_docs, reason = "the names are Kafka's own")]
pub enum IsolationArgument {
    #[value(name = "read_uncommitted")]
    ReadUncommitted,
    #[value(name = "read_committed")]
    ReadCommitted,
}

/// See [`ConsumeArguments::group_protocol`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
#[allow(missing_docs, reason = "the names are Kafka's own")]
pub enum GroupProtocolArgument {
    Classic,
    Consumer,
}

impl ConsumeArguments {
    /// Whether to start at the first record by default. If the reading ends at the current end, a start there would read nothing.
    fn begins_at_first(&self) -> bool {
        self.from_beginning || self.exit_at_end || self.until.is_some()
    }

    /// A client, and the settings of a consumer, which is a member of the group if there is one. Settings of `-X` override the
    /// other options.
    fn consumer(&self) -> Result<(NetworkClient, ConsumerConfig), Failure> {
        let is_committed = self.isolation_level == IsolationArgument::ReadCommitted;
        let mut settings = vec![
            ("isolation.level", if is_committed { "read_committed" } else { "read_uncommitted" }),
            ("auto.offset.reset", if self.begins_at_first() { "earliest" } else { "latest" }),
        ];
        if let Some(group) = &self.group {
            let protocol = match self.group_protocol {
                GroupProtocolArgument::Classic => "classic",
                GroupProtocolArgument::Consumer => "consumer",
            };
            settings.extend([("group.id", group.as_str()), ("group.protocol", protocol)]);
        }
        settings.extend(self.settings.iter().map(|(key, value)| (key.as_str(), value.as_str())));
        connect::client_with(&self.cluster, ClientKind::Consumer, "milena-consume", &settings, |settings| {
            ConsumerConfig::from_settings(settings.iter().copied())
        })
    }

    fn layout(&self) -> Layout {
        match &self.format {
            Some(format) => Layout::Format(format.clone()),
            None if self.json => Layout::Json,
            None if self.csv_exact => Layout::Table(Table::new(&self.columns, self.csv_separator).exact()),
            None if self.csv => Layout::Table(Table::new(&self.columns, self.csv_separator)),
            None => Layout::Value {
                key_separator: self.print_key.then(|| separator::unescape(&self.key_separator)),
            },
        }
    }
}

/// Runs the command.
pub fn consume(arguments: &ConsumeArguments) -> Result<(), Failure> {
    logging::start(&arguments.log, "warn")?;
    let (pattern, condition) = arguments.selection.read(&Caller::Shell)?;
    let (runtime, undecoded) = (connection::runtime()?, Arc::<Undecoded>::default());
    let decoder = decoding::decoder(arguments, runtime.handle().clone(), undecoded.clone())?;
    let mut printer = Printer::new(arguments.layout(), arguments.key.clone(), arguments.count)
        .with_decoder(decoder)
        .with_selection(
            Selection::of(pattern, condition)
                .map(|it| decoding::for_selection(it, arguments, runtime.handle())),
        );
    let ended = connection::block_on(&runtime, async {
        if let Some(group) = &arguments.share {
            return share::print_records(arguments, group, printer).await;
        }
        let (client, config) = arguments.consumer().map_err(Stop::Failed)?;
        match config.group_id {
            Some(_) => group::print_records(arguments, config, &client, printer).await,
            None => partitions::print_records(arguments, config, &client, &mut printer).await,
        }
    });
    // A thread may still be blocked while it writes the output.
    runtime.shutdown_background();
    match ended {
        Ok(()) => undecoded.check(),
        Err(Stop::Failed(failure)) => Err(failure),
        Err(Stop::Interrupted) => {
            let words = "interrupted before the member could leave the group, which keeps its partitions until its session ends";
            Err(Failure::runtime("interrupted", words))
        }
        Err(Stop::Output(error)) => Err(Failure::output(&error)),
    }
}
