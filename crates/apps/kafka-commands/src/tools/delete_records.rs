//! `kafka-delete-records`.

use std::collections::BTreeMap;

use types::{Offset, TopicPartition};

use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::exception::{Exception, Outcome, failed};
use crate::json_file::{self, Json};
use crate::print::joined;
use crate::syntax::plain::Syntax;
use crate::syntax::value;
use crate::{java, say};

const SYNTAX: Syntax = Syntax {
    name: "kafka-delete-records",
    about: "Deletes the records of partitions before an offset.",
    flags: &[
        SERVER,
        COMMAND_CONFIG,
        value(
            "offset-json-file",
            "FILE",
            r#"The offsets, as {"partitions": [{"topic": "a", "partition": 0, "offset": 7}]}; -1 is the end."#,
        ),
    ],
};

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = SYNTAX.parse(words)?;
    options.require(&[SERVER.name, "offset-json-file"])?;
    let admin = connect::admin(&options)?;
    let before = offsets(&connect::read_text(options.text("offset-json-file")?)?)?;
    say!("Executing records delete operation\nRecords delete operation completed:");
    connect::run(async {
        connect::reach(&admin, "deleteRecords(api=METADATA)").await?;
        for (partition, outcome) in admin.delete_records(&before).await? {
            match outcome {
                Ok(start) => say!("partition: {partition}\tlow_watermark: {start}"),
                Err(error) => say!("partition: {partition}\terror: {}", Exception::from(&error)),
            }
        }
        Ok(())
    })
}

fn offsets(text: &str) -> Outcome<BTreeMap<TopicPartition, Option<Offset>>> {
    let document = json_file::versioned(text)?;
    let entries =
        Json(&document).get("partitions")?.ok_or_else(|| failed("Missing partitions field"))?.items()?;
    let offsets = entries.map(|entry| Ok((entry.partition()?, Some(Offset(entry.field("offset")?.long()?)))));
    let offsets: Vec<_> = offsets.collect::<Outcome<_>>()?;
    match joined(java::duplicates(offsets.iter().map(|(partition, _)| partition)), ",") {
        repeated if repeated.is_empty() => Ok(offsets.into_iter().collect()),
        repeated => Err(failed(format!("Offset json file contains duplicate topic partitions: {repeated}"))),
    }
}
