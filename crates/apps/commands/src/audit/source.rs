//! Reads the lines of a trail, from its topic or from a file.

use std::fs::File;
use std::io::{BufRead, BufReader, Read};
use std::path::Path;
use std::time::Duration;

use audit::Entry;
use client::admin::{Admin, ConfigResource, FencedBrokers, ResourceType};
use operations::caller::Caller;
use operations::log_reader::{self, Reader};
use operations::refusals;
use terminal::failure::Failure;
use types::{PartitionIndex, TopicPartition};

use super::selection::Selection;
use super::{AuditArguments, report};

/// No trail has a line of this length. It counts as unreadable.
const LINE_BYTES_MAX: usize = 512 << 10;
const FOLLOW_EVERY: Duration = Duration::from_millis(500);

pub(super) fn read_file(path: &Path, each: &mut dyn FnMut(&[u8])) -> std::io::Result<()> {
    let (mut file, mut line) = (BufReader::new(File::open(path)?), Vec::new());
    if let [0x1f, 0x8b, ..] | [0xff, 0xfe, ..] | [0xfe, 0xff, ..] = file.fill_buf()? {
        return Err(std::io::Error::other(
            "it is compressed or UTF-16; pipe it through zcat or iconv, with --file /dev/stdin",
        ));
    }
    while file.by_ref().take(LINE_BYTES_MAX as u64).read_until(b'\n', &mut line)? > 0 {
        if line.len() == LINE_BYTES_MAX && !line.ends_with(b"\n") {
            file.skip_until(b'\n')?;
            each(&[]);
        } else if !line.trim_ascii().is_empty() {
            each(types::text::without_bom(&line));
        }
        line.clear();
    }
    Ok(())
}

pub(super) async fn show_topic(
    admin: &Admin,
    arguments: &AuditArguments,
    caller: &Caller<'_>,
) -> Result<(), Failure> {
    let topic = match &arguments.topic {
        Some(topic) => topic.clone(),
        None => topic_of_brokers(admin).await?,
    };
    if log_reader::find_topic(admin, &topic).await?.is_none() {
        let help = "set milena.audit.kinds on all nodes, or name the trail with --topic or --file";
        return Err(Failure::not_found("topic", format!("there is no audit topic {topic}: {help}")));
    }
    let partition = TopicPartition { topic: topic.as_str().into(), partition: PartitionIndex(0) };
    let mut offsets = log_reader::extent(admin, &partition).await?;
    if let Some(lines) = arguments.within.map(i64::from)
        && offsets.end - lines > offsets.start
    {
        offsets.start = offsets.end - lines;
        caller.warn(format!("only the last {lines} lines were searched"));
    }
    let (mut reader, mut selection) =
        (Reader::new(admin, arguments.ask.cluster.timeout), Selection::default());
    loop {
        while let Some(record) = reader.first(&partition, offsets.clone()).await? {
            offsets.start = record.offset + 1;
            let line = record.value.filter(|line| line.len() < LINE_BYTES_MAX).unwrap_or_default();
            if record.offset == 0 && Entry::parse(&line).is_some_and(|it| it.event.request != "started") {
                caller.warn(format!(
                    "{topic} is missing the start of the trail; if it was deleted, a node's log says by whom"
                ));
            }
            selection.add(&line, arguments);
            if selection.is_following {
                report::show(&mut selection, arguments, caller)?;
            }
        }
        report::show(&mut selection, arguments, caller)?;
        if !arguments.follow {
            reader.close().await;
            return Ok(());
        }
        selection.is_following = true;
        tokio::time::sleep(FOLLOW_EVERY).await;
        offsets = offsets.end..log_reader::extent(admin, &partition).await?.end;
    }
}

/// The default if this user may not read the settings.
async fn topic_of_brokers(admin: &Admin) -> Result<String, Failure> {
    let cluster = admin.describe_cluster(FencedBrokers::Excluded).await?;
    let broker = cluster.nodes.first().map(|broker| broker.id.to_string()).unwrap_or_default();
    let settings = refusals::settings(admin, ConfigResource::new(ResourceType::Broker, broker))
        .await
        .unwrap_or_default();
    let named = refusals::value(&settings, "milena.audit.topic").filter(|name| !name.is_empty());
    Ok(named.unwrap_or(audit::DEFAULT_TOPIC).to_owned())
}
