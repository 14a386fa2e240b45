//! `kafka-dump-log`. It only reads: Kafka's creates an index that is missing, and cuts one that ends within an entry.

pub(crate) mod batches;
mod decoder;
mod findings;
mod indexes;
mod log;
pub(crate) mod named_file;
pub(crate) mod output;
mod producers;

use kafka_commands::exception::{Outcome, Stop};
use kafka_commands::syntax::plain::Syntax;
use kafka_commands::syntax::{Options, switch, value};
use kafka_commands::{complain, java};

use self::decoder::Decoder;
use self::findings::Findings;
use self::indexes::Check;
use self::log::Detail;
use self::named_file::NamedFile;
use self::output::Output;

const SYNTAX: Syntax = Syntax {
    name: "kafka-dump-log",
    about: "Prints the files of a partition or of the metadata log, and checks them.",
    flags: &[
        value(
            "files",
            "FILE,...",
            "The files: .log, .checkpoint, .index, .timeindex, .txnindex, .snapshot. This option is required.",
        ),
        switch("deep-iteration", "Print a line for each record, too."),
        switch("print-data-log", "Print records with their keys and values, as every decoder does."),
        switch("skip-record-metadata", "Omit offsets, times and sizes of records, and control records."),
        value("max-bytes", "BYTES", "Print only the batches within so many bytes of each file."),
        switch("offsets-decoder", "Decode the records of __consumer_offsets."),
        switch("transaction-log-decoder", "Decode the records of __transaction_state."),
        switch("cluster-metadata-decoder", "Decode the records of the metadata log, with their secrets."),
        value(
            "key-decoder-class",
            "CLASS",
            "StringDecoder (the default), IntegerDecoder or LongDecoder of org.apache.kafka.tools.api.",
        )
        .optional_value(),
        value("value-decoder-class", "CLASS", "The same for values.").optional_value(),
        switch("verify-index-only", "Compare indexes with their log, and print only what differs."),
        switch("index-sanity-check", "Check only the size of indexes, and their first and last entry."),
        value(
            "max-message-size",
            "BYTES",
            "The largest batch that an index may point to; the default is 5 MiB.",
        ),
        switch("share-group-state-decoder", "Decode the records of __share_group_state."),
        switch("remote-log-metadata-decoder", "Decode the records of __remote_log_metadata."),
    ],
};

/// The options that print keys and values.
const CONTENTS: [&str; 8] = [
    "print-data-log",
    "offsets-decoder",
    "transaction-log-decoder",
    "cluster-metadata-decoder",
    "remote-log-metadata-decoder",
    "share-group-state-decoder",
    "key-decoder-class",
    "value-decoder-class",
];

/// Runs the command with the words after its name.
pub fn run(words: &[String]) -> Outcome {
    let options = SYNTAX.parse(words)?;
    options.require(&["files"])?;
    let decoder = Decoder::of(&options)?;
    let (mut output, mut findings) = (Output::start()?, Findings::default());
    let dumped = java::split(options.text("files")?, ',')
        .into_iter()
        .try_for_each(|path| dump(&NamedFile::new(path), &options, decoder, &mut output, &mut findings));
    output.flush();
    // Many of these messages say nothing without their class.
    dumped.map(|()| findings.print()).map_err(|stop| {
        stop.caught(|exception| {
            complain!("{}", exception.to_string().trim_end_matches(": "));
            Stop::Exit(1)
        })
    })
}

fn dump(
    file: &NamedFile,
    options: &Options,
    decoder: Decoder,
    output: &mut Output,
    findings: &mut Findings,
) -> Outcome {
    writeln!(output, "Dumping {file}")?;
    let check = match (options.has("index-sanity-check"), options.has("verify-index-only")) {
        (true, _) => Check::Sanity,
        (false, true) => Check::Entries,
        (false, false) => Check::PrintedEntries,
    };
    match file.name().rsplit_once('.').map(|(_, suffix)| suffix) {
        Some("log" | "checkpoint") => {
            let contents = (options.count(&CONTENTS) > 0).then_some(decoder);
            let detail = Detail {
                has_records: contents.is_some() || options.has("deep-iteration"),
                has_metadata: !options.has("skip-record-metadata"),
                contents,
                bytes_max: options.number("max-bytes")?.unwrap_or(i32::MAX),
            };
            log::dump(file, &detail, output, findings)
        }
        Some("index") => {
            let batch_bytes_max = options.number("max-message-size")?.unwrap_or(5 << 20);
            indexes::dump_offsets(file, check, batch_bytes_max, output, findings)
        }
        Some("timeindex") => indexes::dump_times(file, check, output, findings),
        Some("snapshot") => producers::dump_snapshot(file, output),
        Some("txnindex") => producers::dump_aborted(file, output),
        _ => {
            output.flush();
            complain!("Ignoring unknown file {file}");
            Ok(())
        }
    }
}
