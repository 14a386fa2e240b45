//! Remembers what a restore has lacked, and the retention that it has turned off, in a marker of this cluster. A repeated command finds
//! nothing left to do, and may be the first to print a report.

use broker::tiered_storage::markers;
use metadata::ConfigResource;
use protocol::private_messages::marker::{Marker, SuspendedRetention};
use protocol::private_messages::restore_response::{RestoreResponse, RestoredPartition};
use remote_storage::ParcelId;
use types::murmur2;

use super::plan::PlannedTopic;
use super::{Failed, Restore, omit, retried};

const SENTENCES_MAX: usize = 20;
const CHARACTERS_MAX: usize = 500;

impl Restore<'_> {
    /// Has to come before the `topics` open, after which a repeated command skips them.
    #[io::boxed]
    pub(super) async fn remember_shortfall(&self, topics: &[PlannedTopic]) -> Result<(), Failed> {
        let mut shortfall = sentences(&self.report.lock());
        // Markers are never encrypted.
        if self.tier.segments.encrypts() && !shortfall.is_empty() {
            shortfall = vec!["the brokers' log has its warnings".to_owned()];
        }
        let id = self.shortfall_id().ok_or("this cluster has no source id")?;
        let earlier = retried(|| markers::read(&self.tier.segments, id.clone())).await?;
        let mut retentions = earlier.unwrap_or_default().retentions;
        retentions.retain(|it| topics.iter().all(|topic| topic.name != it.topic));
        for topic in topics.iter().filter(|it| !it.settings.retention_options.is_empty()) {
            let options = topic.settings.retention_options.join(" ");
            retentions.push(SuspendedRetention { topic: topic.name.clone(), options, ..Default::default() });
        }
        let marker = Marker { shortfall, retentions, ..Default::default() };
        retried(|| markers::write(&self.tier.segments, id.clone(), &marker)).await?;
        Ok(())
    }

    /// For a command that has nothing to restore, for this `reason`. It succeeds only as the repetition of a complete restore.
    #[io::boxed]
    pub(super) async fn recall_shortfall(&self, reason: &str) -> Result<(), Failed> {
        let marker = match self.shortfall_id() {
            Some(id) => retried(|| markers::read(&self.tier.segments, id.clone())).await?,
            None => None,
        };
        let Some(Marker { shortfall, retentions, .. }) = marker else {
            omit(&mut self.report.lock(), format!("nothing is restored, because {reason}"));
            return Ok(());
        };
        let image = self.image();
        for SuspendedRetention { topic, options, .. } in retentions {
            let settings = image.configs.of(&ConfigResource::topic(&topic));
            if ["retention.ms", "retention.bytes"]
                .iter()
                .all(|key| settings.get(*key).is_some_and(|it| it == "-1"))
            {
                self.note_retention(&topic, &options);
            }
        }
        match shortfall.is_empty() {
            true => self.note(format!(
                "an earlier restore was complete, and nothing more is restored, because {reason}"
            )),
            false => omit(
                &mut self.report.lock(),
                format!("the earlier restore was incomplete: {}", shortfall.join("; ")),
            ),
        }
        Ok(())
    }

    /// The same for each repetition of a command. The time of `--until` is left out, because it may be relative.
    fn shortfall_id(&self) -> Option<ParcelId> {
        let target =
            self.request.new_name.as_ref().or(self.request.topic.as_ref()).map_or("", String::as_str);
        let command = format!("{} {target} {}", self.store.settings().url(), self.until_ms().is_some());
        let name = format!("{}-{:08x}", markers::RESTORE, murmur2(command.as_bytes()));
        Some(markers::id(self.tier.source_id()?, &name))
    }
}

fn sentences(report: &RestoreResponse) -> Vec<String> {
    let of_partition = |it: &RestoredPartition| {
        let is_short = it.start_offset > it.source_start || it.end_offset < it.source_end;
        let verb = if is_short { "lacks" } else { "may lack" };
        (is_short || it.is_source_end_unknown)
            .then(|| format!("{}-{} {verb} records", it.topic, it.partition))
    };
    let mut all = (report.partitions.iter().filter_map(of_partition))
        .chain(report.left_out.iter().map(|topic| format!("{topic} was left out")))
        .chain(
            report.losses.iter().chain(&report.omissions).map(|it| it.chars().take(CHARACTERS_MAX).collect()),
        );
    let mut sentences = Vec::from_iter(all.by_ref().take(SENTENCES_MAX));
    if let more @ 1.. = all.count() {
        sentences.push(format!("and {more} more"));
    }
    sentences
}
