//! `milena link check` and `create`.

use linking::settings::Values;
use protocol::link_codes::{LinkState, LinkStep};
use protocol::private_messages::link_change::LinkChange;
use protocol::private_messages::link_record::{LinkRecord, LinkSetting};
use protocol::private_messages::link_request::LinkRequest;
use protocol::private_messages::link_response::{
    DescribedLink, DescribedMirror, LinkResponse, MirrorPartition,
};
use types::{ErrorCode, TopicPartition, Uuid};

use super::{changed_settings, describe, done, refused};
use crate::Links;
use crate::link::{Memory, values_of};
use crate::refusal::Refusal;
use crate::source::Source;
use crate::syncing::{Purpose, Round};

const NAME_LENGTH_MAX: usize = 100;

impl Links {
    pub(super) async fn create(&self, request: &LinkRequest) -> Result<LinkResponse, Refusal> {
        let (record, source) = self.propose(request, false).await?;
        if request.is_dry_run {
            let checked = self.check(&record, &source).await?;
            return Ok(refused(&checked).unwrap_or_else(|| done(vec![checked])));
        }
        self.put(&record, Vec::new()).await?;
        self.sync_now(&record).await
    }

    /// The record that a request asks for, and its source, which has answered. If the link exists with these settings, that is its record,
    /// so that a command can be repeated.
    pub(super) async fn propose(
        &self,
        request: &LinkRequest,
        is_reverse: bool,
    ) -> Result<(LinkRecord, Source), Refusal> {
        let (name, invalid) =
            (&request.name, |reason: String| Refusal::new(ErrorCode::InvalidRequest, reason));
        let is_plain = name.len() <= NAME_LENGTH_MAX
            && name.chars().all(|it| it.is_ascii_alphanumeric() || "-_.".contains(it));
        if !is_plain || name.starts_with('-') || name.is_empty() && !request.is_dry_run {
            return Err(invalid(format!(
                "the name of a link has 1 to {NAME_LENGTH_MAX} letters, digits, dots, hyphens and underscores"
            )));
        }
        let values: Values =
            request.settings.iter().filter_map(|it| Some((it.name.clone(), it.value.clone()?))).collect();
        let known = self.image().links.by_name(name).cloned();
        if known.as_ref().is_some_and(|it| it.state == LinkState::Stopped.code()) {
            return Err(invalid(format!(
                "the link {name} exists, and has stopped; run milena link delete {name}, or choose another name"
            )));
        }
        if known.as_ref().is_some_and(|it| values_of(it) != values || it.is_reverse != is_reverse) {
            return Err(invalid(format!(
                "the link {name} exists with other settings; milena link alter changes them"
            )));
        }
        let source =
            Source::new(self, values.clone(), known.as_ref().map(|it| it.source_cluster_id.clone())).await?;
        source.any_broker().await?;
        if source.cluster_id() == self.broker.metadata().cluster_id() {
            return Err(invalid(format!(
                "the source has the id of this cluster, {}; -b names the cluster that gets the copies",
                source.cluster_id()
            )));
        }
        let record = known.map(|it| LinkRecord::clone(&it)).unwrap_or_else(|| LinkRecord {
            id: self.surroundings.entropy.new_id(),
            name: if name.is_empty() { "NAME".to_owned() } else { name.clone() },
            source_cluster_id: source.cluster_id(),
            is_reverse,
            settings: values
                .into_iter()
                .map(|(name, value)| LinkSetting { name, value, ..Default::default() })
                .collect(),
            ..Default::default()
        });
        Ok((record, source))
    }

    pub(super) async fn put(&self, record: &LinkRecord, adopted_acls: Vec<Uuid>) -> Result<(), Refusal> {
        let change = LinkChange {
            name: record.name.clone(),
            source_cluster_id: record.source_cluster_id.clone(),
            is_reverse: record.is_reverse,
            settings: changed_settings(values_of(record)),
            adopted_acls,
            ..Default::default()
        };
        self.change(record.id, LinkStep::Put, change).await
    }

    /// Answers when the mirrors exist.
    pub(super) async fn sync_now(&self, record: &LinkRecord) -> Result<LinkResponse, Refusal> {
        let link = self.link(record);
        let (source, mut memory) = (link.source(self, record).await?, link.memory.lock().await);
        link.publish(
            Round::run(self, record, &source, &mut memory, Purpose::Regular).await.map(|it| it.found),
            record,
        );
        drop(memory);
        Ok(done(vec![self.describe(record).await]))
    }

    /// What a link would copy.
    pub(super) async fn check(&self, record: &LinkRecord, source: &Source) -> Result<DescribedLink, Refusal> {
        let mut memory = Memory::default();
        let round = Round::run(self, record, source, &mut memory, Purpose::Check).await?;
        let mirrors = round.chosen_names.iter().filter_map(|name| {
            let partitions = (0..round.topic(name)?.partitions.len() as i32).map(|index| {
                let name = TopicPartition::new(&**name, index);
                let [start, source_end] =
                    [&round.found.starts, &round.found.ends].map(|all| all.get(&name).map_or(-1, |it| it.0));
                MirrorPartition { start_offset: start, end_offset: start, source_end, ..Default::default() }
            });
            Some(DescribedMirror {
                topic: name.clone(),
                partitions: partitions.collect(),
                ..Default::default()
            })
        });
        let described =
            DescribedLink { mirrors: mirrors.collect(), ..describe::of_metadata(&self.image(), record) };
        Ok(describe::with_synced(described, record, &round.found))
    }
}
