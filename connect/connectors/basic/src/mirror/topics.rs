//! Gives each copy the partitions and the settings of its topic. A refusal holds up only its own topic. It becomes a warning, and
//! the connector's state is FAILED if it keeps records from being copied.

use std::collections::{BTreeMap, BTreeSet};
use std::slice;
use std::time::Duration;

use client::admin::{Admin, ConfigChange, ConfigResource, Effect, NewTopic, ResourceType, TopicListing};
use connector::clients::{cluster_id, create_missing};
use connector::{Context, Fault};
use tokio::time::{Instant, sleep};

use super::acls::{self, Acls};
use super::configs::{self, Configs, OF_RETENTION};
use super::{Mirror, clusters};

/// How long the brokers get to learn of a new copy, and the time between the requests for its settings.
const NEW_COPY_TIME: Duration = Duration::from_secs(5);
const NEW_COPY_INTERVAL: Duration = Duration::from_millis(50);

/// Returns the partitions to copy, as `TOPIC-PARTITION`.
pub(super) async fn prepare(mirror: &Mirror, context: &Context) -> Result<Vec<String>, Fault> {
    let (source, (target, target_id)) =
        (clusters::connect(&mirror.source), mirror.target.connect(context).await?);
    let is_same_cluster = cluster_id(&source).await? == target_id;
    if is_same_cluster && mirror.naming.keeps_names {
        return Err(Fault::lasting(
            "each topic would be copied into itself",
            "name another cluster in source.cluster.bootstrap.servers",
        ));
    }
    let acls = if mirror.syncs_acls { Some(Acls::read(&source, &target).await) } else { None };
    let existing = BTreeMap::from_iter(
        target.list_topics().await?.into_iter().map(|topic| (topic.name, topic.partitions)),
    );
    let topics = source.list_topics().await?;
    // Within one cluster, copies would be copied again without end.
    let copies = BTreeSet::from_iter(
        topics.iter().filter(|_| is_same_cluster).map(|topic| mirror.naming.copy_of(&topic.name)),
    );
    let mut partitions = Vec::new();
    let mut warned = BTreeSet::new();
    for topic in topics {
        let name = mirror.naming.copy_of(&topic.name);
        if copies.contains(&topic.name)
            || context.worker_topics.contains(&name)
            || !mirror.naming.is_copied(&topic.name)?
        {
            continue;
        }
        let protected = match &acls {
            Some(Ok(acls)) => acls.copy(&target, &topic.name, &name).await,
            Some(Err(fault)) => Err(fault.clone()),
            None => Ok(()),
        };
        if let Err(fault) = protected {
            if fault.is_temporary() {
                return Err(fault);
            }
            let cause = format!("it is not copied, because its ACLs cannot be copied: {}", fault.cause);
            context.notices.fail(&topic.name, Fault::lasting(cause, acls::REMEDY));
            warned.insert(topic.name);
            continue;
        }
        let mut copy =
            TopicCopy { mirror, source: &source, target: &target, topic: &topic, name, warnings: Vec::new() };
        let count = copy.prepare(existing.get(&copy.name).copied()).await?;
        partitions.extend((0..count).map(|index| format!("{}-{index}", topic.name)));
        if copy.warnings.is_empty() {
            context.notices.clear(&topic.name);
        } else if count < topic.partitions {
            let remedy = "remove the cause in the target cluster, or exclude the topic with topics.exclude";
            context.notices.fail(&topic.name, Fault::lasting(copy.warnings.join("; "), remedy));
            warned.insert(topic.name);
        } else {
            context.notices.warn(&topic.name, copy.warnings.join("; "));
            warned.insert(topic.name);
        }
    }
    if partitions.is_empty() && warned.is_empty() {
        let subject = "nothing is copied";
        context.notices.warn(subject, "no topic that the user may see fits topics and topics.exclude");
        warned.insert(subject.into());
    }
    let mut earlier = mirror.warned.lock();
    earlier.difference(&warned).for_each(|deleted| context.notices.clear(deleted));
    *earlier = warned;
    Ok(partitions)
}

struct TopicCopy<'a> {
    mirror: &'a Mirror,
    source: &'a Admin,
    target: &'a Admin,
    topic: &'a TopicListing,
    name: String,
    warnings: Vec<String>,
}

impl TopicCopy<'_> {
    /// Returns how many partitions can be copied. `present` is the number that the copy has, if it exists.
    async fn prepare(&mut self, present: Option<usize>) -> Result<usize, Fault> {
        let wanted = self.topic.partitions;
        let Some(present) = present else {
            let created = self.create().await;
            return Ok(if self.succeeds("it is not copied", created)? { wanted } else { 0 });
        };
        if self.mirror.syncs_configs {
            let synced = self.sync().await;
            self.succeeds("its settings are not copied", synced)?;
        }
        let grown = if present < wanted { self.grow().await } else { Ok(()) };
        Ok(if self.succeeds("its new partitions are not copied", grown)? { wanted } else { present })
    }

    /// Turns a lasting fault into a warning. A temporary one, as of a cluster that is away, would recur with each topic.
    fn succeeds(&mut self, loss: &str, outcome: Result<(), Fault>) -> Result<bool, Fault> {
        match outcome {
            Err(fault) if !fault.is_temporary() => {
                self.warnings.push(format!("{loss}: {}", fault.cause));
                Ok(false)
            }
            outcome => outcome.map(|()| true),
        }
    }

    async fn create(&mut self) -> Result<(), Fault> {
        let mut wanted = self.configs(self.source, &self.topic.name).await?;
        let own = wanted.iter().filter(|(_, (_, source))| configs::is_dynamic(*source));
        let copy = NewTopic {
            name: self.name.clone(),
            partitions: Some(self.topic.partitions as i32),
            replication_factor: self.mirror.replicas,
            configs: own.map(|(name, (value, _))| (name.clone(), value.clone())).collect(),
            ..NewTopic::default()
        };
        match create_missing(self.target, &copy).await {
            Err(fault) if !fault.is_temporary() => {
                create_missing(self.target, &self.acceptable(copy).await?).await?
            }
            created => created?,
        }
        // The defaults of the target could delete old records as soon as they are copied.
        wanted.retain(|name, _| OF_RETENTION.contains(&name.as_str()));
        let deadline = Instant::now() + NEW_COPY_TIME;
        loop {
            match self.follow(&wanted).await {
                Err(fault) if fault.is_temporary() && Instant::now() < deadline => {
                    sleep(NEW_COPY_INTERVAL).await
                }
                followed => return self.succeeds("its retention is not copied", followed).map(drop),
            }
        }
    }

    /// The copy without the settings that the target refuses. Without those of its retention, it could lose records.
    async fn acceptable(&mut self, mut copy: NewTopic) -> Result<NewTopic, Fault> {
        let optional =
            Vec::from_iter(copy.configs.extract_if(.., |(name, _)| !OF_RETENTION.contains(&name.as_str())));
        self.validate(&copy).await?;
        for config in optional {
            let loss = format!("{} is not copied", config.0);
            copy.configs.push(config);
            if !self.succeeds(&loss, self.validate(&copy).await)? {
                copy.configs.pop();
            }
        }
        Ok(copy)
    }

    async fn validate(&self, copy: &NewTopic) -> Result<(), Fault> {
        let outcomes = self.target.create_topics(slice::from_ref(copy), Effect::ValidateOnly).await?;
        Ok(outcomes.into_values().try_for_each(|outcome| outcome.map(drop))?)
    }

    async fn grow(&self) -> Result<(), Fault> {
        let counts = [(self.name.clone(), self.topic.partitions as i32)].into();
        let outcomes = self.target.create_partitions(&counts, Effect::Apply).await?;
        Ok(outcomes.into_values().collect::<Result<(), _>>()?)
    }

    async fn sync(&mut self) -> Result<(), Fault> {
        let wanted = self.configs(self.source, &self.topic.name).await?;
        self.follow(&wanted).await
    }

    async fn follow(&mut self, wanted: &Configs) -> Result<(), Fault> {
        let (changes, warnings) = configs::compare(wanted, &self.configs(self.target, &self.name).await?);
        self.warnings.extend(warnings);
        // Some settings are valid only together, but a refused one must not hold up the others.
        if changes.len() > 1 && self.alter(changes.clone()).await.is_ok() {
            return Ok(());
        }
        for change in changes {
            self.succeeds(&format!("{} is not copied", change.name), self.alter(vec![change]).await)?;
        }
        Ok(())
    }

    async fn alter(&self, changes: Vec<ConfigChange>) -> Result<(), Fault> {
        let changes = [(ConfigResource::new(ResourceType::Topic, &*self.name), changes)].into();
        let outcomes = self.target.incremental_alter_configs(&changes, Effect::Apply).await?;
        Ok(outcomes.into_values().collect::<Result<(), _>>()?)
    }

    /// The settings of a topic, without the excluded ones.
    async fn configs(&self, admin: &Admin, topic: &str) -> Result<Configs, Fault> {
        let described = admin.describe_configs(&[ConfigResource::new(ResourceType::Topic, topic)]).await?;
        let mut configs = Configs::new();
        for entry in described.into_values().next().transpose()?.unwrap_or_default() {
            if !self.mirror.excluded_configs.contain(&entry.name)? {
                configs.extend(entry.value.map(|value| (entry.name, (value, entry.source))));
            }
        }
        Ok(configs)
    }
}
