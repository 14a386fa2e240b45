//! Creates the topics of buses and targets.

use std::collections::BTreeSet;

use client::ErrorCode;
use client::admin::{Admin, Effect, NewTopic};

use super::Session;
use crate::error::{Error, Outcome};
use crate::model::{NewBus, Rule};
use crate::names::DEFAULT_BUS;
use crate::topics;

impl Session {
    /// The topics to create for a rule. Fails if the brokers would refuse one of them to the user.
    pub(super) async fn missing_targets(&self, bus: &str, rule: &Rule) -> Outcome<Vec<NewTopic>> {
        let names = BTreeSet::from_iter(rule.topics().filter(|topic| rule.enabled && *topic != bus));
        let topic = |name: &str| match name {
            DEFAULT_BUS => of_bus(&NewBus { name: name.into(), ..NewBus::default() }),
            _ => NewTopic { name: name.into(), ..NewTopic::default() },
        };
        let missing = self.missing(names.into_iter().map(topic).collect()).await?;
        request(self.admin(), &missing, Effect::ValidateOnly).await?;
        Ok(missing)
    }

    /// A topic that exists needs no right to create it.
    pub(super) async fn missing(&self, mut wanted: Vec<NewTopic>) -> Outcome<Vec<NewTopic>> {
        let present = topics::identities(&self.buses.admin, &names(&wanted)).await?;
        wanted.retain(|topic| !present.contains_key(&topic.name));
        Ok(wanted)
    }

    /// Returns when the topics have leaders.
    pub(super) async fn create_topics(&self, admin: &Admin, missing: &[NewTopic]) -> Outcome {
        request(admin, missing, Effect::Apply).await?;
        Ok(topics::await_extents(&self.buses.admin, &names(missing)).await.map(drop)?)
    }
}

pub(super) fn of_bus(bus: &NewBus) -> NewTopic {
    let mut configs = vec![("message.timestamp.type".to_owned(), "LogAppendTime".to_owned())];
    configs.extend(bus.retention_ms.map(|ms| ("retention.ms".into(), ms.to_string())));
    NewTopic { name: bus.name.clone(), partitions: bus.partitions, configs, ..NewTopic::default() }
}

async fn request(admin: &Admin, topics: &[NewTopic], effect: Effect) -> Outcome {
    if topics.is_empty() {
        return Ok(());
    }
    let mut errors = admin.create_topics(topics, effect).await?.into_values().filter_map(Result::err);
    let refusal = errors.find(|error| error.code() != Some(ErrorCode::TopicAlreadyExists));
    refusal.map_or(Ok(()), |error| Err(Error::of_user(error)))
}

fn names(topics: &[NewTopic]) -> Vec<String> {
    topics.iter().map(|topic| topic.name.clone()).collect()
}
