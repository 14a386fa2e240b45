//! Copies the partitions of a link that this broker leads. The driver here finds their leaders in the source, and talks to the controller.
//! Each of those leaders has a `fetcher` with a connection and a fetch session; `entry` is one partition in it.

mod entry;
mod fetcher;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use io::TaskSet;
use linking::{PARTITIONS_MAX, epochs};
use metadata::MetadataImage;
use protocol::link_codes::{LinkState, LinkStep};
use protocol::private_messages::link_change::{ChangedPartition, ChangedTopic, LinkChange};
use protocol::private_messages::link_record::LinkRecord;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use types::{ErrorCode, Mutex, NodeId, TopicIdPartition};

use crate::Links;
use crate::link::{Copy, Link};
use crate::mirror::mirrors;
use crate::refusal::Refusal;
use crate::source::{Source, SourceTopics};
use entry::Assigned;
use fetcher::Fetcher;

/// While something is unfinished. Logs are opened without an event that reaches this driver.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// While every partition is with its fetcher, which reports any trouble.
const LOOK_INTERVAL: Duration = Duration::from_secs(15);
/// The least time between two rounds, each of which may ask the source for metadata.
const PAUSE: Duration = Duration::from_millis(100);
const METADATA_AGE_MAX: Duration = Duration::from_secs(60);

struct Driver {
    links: Arc<Links>,
    link: Arc<Link>,
    /// The source for which the fetchers were started, and the time until which they are throttled.
    source: Option<(Arc<Source>, Arc<Mutex<Instant>>)>,
    topics: SourceTopics,
    /// `None` if the source has to be asked again.
    topics_at: Option<Instant>,
    /// A fetcher ends when its sender is dropped.
    fetchers: BTreeMap<NodeId, watch::Sender<Vec<Assigned>>>,
    tasks: TaskSet<()>,
    /// Whether this round has left something for the next one.
    is_unfinished: bool,
}

/// Copies until the link is deleted.
pub(crate) async fn run(links: Arc<Links>, link: Arc<Link>) {
    let (topics, fetchers, tasks) = (SourceTopics::new(), BTreeMap::new(), TaskSet::new());
    let mut driver = Driver {
        links: links.clone(),
        link: link.clone(),
        source: None,
        topics,
        topics_at: None,
        fetchers,
        tasks,
        is_unfinished: false,
    };
    loop {
        let image = links.image();
        let Some(record) = image.links.by_id(link.id) else { return };
        let led = driver.led(&image, record);
        match driver.assign(&image, record, &led).await {
            Ok(()) => driver.report(&image, &led).await,
            Err(refusal) => {
                driver.is_unfinished = true;
                led.iter().for_each(|copy| copy.state.lock().wait.clone_from(&refusal.reason));
            }
        }
        drop(led);
        let interval = if std::mem::take(&mut driver.is_unfinished) { RETRY_INTERVAL } else { LOOK_INTERVAL };
        sleep(PAUSE).await;
        tokio::select! {
            biased;
            Some(ended) = driver.tasks.join_next() => ended.expect("a fetcher does not panic"),
            () = link.is_stale.notified() => driver.topics_at = None,
            () = links.broker.metadata().until(|| concerns_copies(&image, &links.image())) => {}
            () = sleep(interval) => {}
        }
    }
}

/// A round costs time for each partition, and an idle cluster writes two empty records of metadata a second.
fn concerns_copies(seen: &MetadataImage, image: &MetadataImage) -> bool {
    seen.topics != image.topics || seen.links != image.links || !seen.cluster.is_same(&image.cluster)
}

impl Driver {
    /// Updates the link's copies, and returns those that are to be fetched.
    fn led(&mut self, image: &MetadataImage, record: &LinkRecord) -> Vec<Arc<Copy>> {
        let (mut copies, mut fetched) = (self.link.copies.lock(), Vec::new());
        let mut before = std::mem::take(&mut *copies);
        for mirror in mirrors(image, record.id).filter(|it| it.state != LinkState::Stopped) {
            for (index, state) in &mirror.topic.partitions {
                let id = TopicIdPartition { topic_id: mirror.topic.id, partition: *index };
                let Some(partition) =
                    self.links.broker.partitions().get(&id).filter(|it| it.led_epoch().is_some())
                else {
                    self.is_unfinished |= state.leader == Some(self.links.broker.metadata().node_id());
                    continue;
                };
                let known = before.remove(&id).filter(|it| Arc::ptr_eq(&it.partition, &partition));
                let copy = known.unwrap_or_else(|| Arc::new(Copy { partition, state: Mutex::default() }));
                if mirror.state == LinkState::Mirroring && record.state == LinkState::Mirroring.code() {
                    fetched.push(copy.clone());
                } else {
                    let mut state = copy.state.lock();
                    (state.fault, state.wait) = (None, String::new());
                }
                copies.insert(id, copy);
            }
        }
        fetched
    }

    /// Gives each copy to the fetcher of its leader in the source.
    async fn assign(
        &mut self,
        image: &MetadataImage,
        record: &LinkRecord,
        led: &[Arc<Copy>],
    ) -> Result<(), Refusal> {
        if led.is_empty() {
            self.fetchers.clear();
            return Ok(());
        }
        let source = self.link.source(&self.links, record).await?;
        if !self.source.as_ref().is_some_and(|(known, _)| Arc::ptr_eq(known, &source)) {
            (self.source, self.topics_at) =
                (Some((source.clone(), Arc::new(Mutex::new(Instant::now())))), None);
            self.fetchers.clear();
        }
        // A topic that was created anew looks like a fault of its log, so a fault counts only if the source still has the same topic.
        let is_known = |copy: &Arc<Copy>| {
            copy.state.lock().fault.is_none() && self.topics.contains_key(&*copy.partition.name().topic)
        };
        if self.topics_at.is_none_or(|at| at.elapsed() > METADATA_AGE_MAX) || !led.iter().all(is_known) {
            let mut names: Vec<_> = led.iter().map(|copy| copy.partition.name().topic.to_string()).collect();
            names.dedup();
            self.topics = source.topics(Some(names)).await?;
            self.topics_at = Some(Instant::now());
        }
        let mut wanted: BTreeMap<NodeId, Vec<Assigned>> = BTreeMap::new();
        for copy in led {
            match self.place(image, copy) {
                Ok((leader, assigned)) => wanted.entry(leader).or_default().push(assigned),
                Err(wait) => {
                    let mut state = copy.state.lock();
                    (state.wait, state.fault, self.topics_at) = (wait, None, None);
                    self.is_unfinished = true;
                }
            }
        }
        self.fetchers.retain(|leader, _| wanted.contains_key(leader));
        for (leader, assigned) in wanted {
            if let Some(fetcher) = self.fetchers.get(&leader) {
                fetcher.send_if_modified(|known| std::mem::replace(known, assigned) != *known);
                continue;
            }
            let (sender, receiver) = watch::channel(assigned);
            let source = self.source.clone().expect("it was set above");
            self.tasks
                .spawn(Fetcher::new(self.links.clone(), self.link.clone(), source, leader).run(receiver));
            self.fetchers.insert(leader, sender);
        }
        Ok(())
    }

    /// The leader of a copy in the source, or what the copy waits for. Only the coordinator decides that a topic is gone.
    fn place(&self, image: &MetadataImage, copy: &Arc<Copy>) -> Result<(NodeId, Assigned), String> {
        let (id, name) = (copy.partition.id(), copy.partition.name());
        let mirror = image.links.mirror(id.topic_id).expect("the copies are those of this image");
        let topic = match self.topics.get(&*name.topic) {
            Some(Ok(topic)) if !topic.is_other_than(mirror.source_topic_id, 0) => topic,
            Some(Err(refusal)) if refusal.code != ErrorCode::UnknownTopicOrPartition => {
                return Err(format!("the source answers {refusal}"));
            }
            _ => return Err("the source does not have the topic".to_owned()),
        };
        let Some((Some(leader), source_epoch)) = topic.partitions.get(name.partition.0 as usize).copied()
        else {
            return Err("the partition has no leader in the source".to_owned());
        };
        let leader_epoch = copy.partition.led_epoch().ok_or("this broker no longer leads")?;
        let mut state = copy.state.lock();
        state.source_epoch = state.source_epoch.max(Some(source_epoch));
        Ok((
            leader,
            Assigned {
                copy: copy.clone(),
                leader_epoch,
                source_epoch,
                source_id: topic.id,
                since_ms: mirror.since_ms,
            },
        ))
    }

    /// Has the controller fail mirrors and raise epochs. What it has not taken is sent again in the next round.
    async fn report(&mut self, image: &MetadataImage, led: &[Arc<Copy>]) {
        let (mut failed, mut raised, mut count) = (Vec::new(), Vec::new(), 0);
        for of_topic in led.chunk_by(|a, b| a.partition.id().topic_id == b.partition.id().topic_id) {
            let Some(topic) = image.topics.by_id(of_topic[0].partition.id().topic_id) else { continue };
            let mut partitions = Vec::new();
            for copy in of_topic {
                let (mut state, index) = (copy.state.lock(), copy.partition.id().partition);
                if let Some(fault) = state.fault.take() {
                    let (cause, remedy) =
                        (format!("partition {index}: {fault}"), fault.remedy(&self.link.name, &topic.name));
                    failed.push(ChangedTopic {
                        id: topic.id,
                        name: topic.name.to_string(),
                        cause,
                        remedy,
                        ..Default::default()
                    });
                }
                let own = topic.partition(index).map(|it| it.leader_epoch).unwrap_or_default();
                if let Some(epoch) = state
                    .source_epoch
                    .filter(|epoch| count < PARTITIONS_MAX && epochs::raised(own, *epoch).is_some())
                {
                    partitions.resize(index.0 as usize, ChangedPartition::default());
                    partitions.push(ChangedPartition { epoch: epoch.0, ..Default::default() });
                    count += 1;
                }
            }
            raised.extend((!partitions.is_empty()).then(|| ChangedTopic {
                id: topic.id,
                partitions,
                ..Default::default()
            }));
        }
        self.is_unfinished |= !raised.is_empty() || !failed.is_empty();
        if !raised.is_empty() {
            let change = LinkChange { topics: raised, ..Default::default() };
            if let Err(error) = self.links.change(self.link.id, LinkStep::Raise, change).await {
                tracing::warn!(link = self.link.name, %error, "the leader epochs of mirrors are not raised yet");
            }
        }
        self.links.fail(self.link.id, &self.link.name, failed).await;
    }
}

impl Links {
    /// Fails mirrors. If the controller does not take that, their faults are found again.
    pub(crate) async fn fail(&self, link_id: types::Uuid, link: &str, mut topics: Vec<ChangedTopic>) {
        topics.dedup_by_key(|it| it.id);
        topics.truncate(PARTITIONS_MAX);
        for ChangedTopic { name, cause, remedy, .. } in &topics {
            tracing::error!(
                code = "mirror-failed",
                link,
                topic = name,
                cause,
                help = remedy,
                "a mirror has failed, and keeps its records"
            );
        }
        if !topics.is_empty()
            && let Err(error) =
                self.change(link_id, LinkStep::Fail, LinkChange { topics, ..Default::default() }).await
        {
            tracing::warn!(link, %error, "the failure of mirrors is not recorded yet");
        }
    }
}

#[test]
fn only_metadata_about_topics_links_or_brokers_starts_a_round() {
    use protocol::records::topic_record::TopicRecord;

    let seen = MetadataImage::default();
    let starts_round = |record: metadata::MetadataRecord| {
        let mut loader = metadata::ImageLoader::new(seen.clone());
        loader.replay(&record, types::Offset(0)).unwrap();
        concerns_copies(&seen, loader.latest())
    };
    assert!(!starts_round(metadata::MetadataRecord::NoOp(Default::default())));
    assert!(starts_round(TopicRecord::default().into()));
    assert!(starts_round(LinkRecord { state: LinkState::Mirroring.code(), ..Default::default() }.into()));
}
