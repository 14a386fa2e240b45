//! The routes for offsets (KIP-875): those of a source are in the offset topic, and those of a sink in its consumer group.

use std::collections::{BTreeMap, BTreeSet};

use client::admin::{Admin, OffsetToCommit};
use client::{ErrorCode, NetworkClient, Offset, TopicPartition};
use connect_model::converters::JsonFormat;
use connect_model::topics::{State, TargetState, offsets};
use connect_model::{Map, Value};
use connector::{Fault, Offsets};
use serde_json::json;
use web_api::{Response, StatusCode};

use super::call::{Answer, Call, JSON, ok};
use crate::changes::redirect_for_class;
use crate::definition::{Definition, Direction};
use crate::error::Error;
use crate::topics::commit_prefix;

pub(super) async fn list(call: &Call) -> Answer {
    let definition = define(call).await?;
    let read = match &definition.direction {
        Direction::Source(source) => {
            call.worker.offset_store(&definition, source).await.and_then(|store| store.read())
        }
        Direction::Sink(_) => Group::of(&definition).read().await,
    };
    // The offsets of a source can have URLs. Who may change them needs their exact values.
    let config = call.known(call.name())?.config;
    let secrets = call.secrets(call.name(), &config).filter(|_| !call.manages(call.name()));
    let shown = |members: &Map| {
        Map::from_iter(members.iter().map(|(name, value)| match secrets.as_ref().zip(value.as_str()) {
            Some((secrets, text)) => (name.clone(), Value::from(secrets.in_text(text).as_str())),
            None => (name.clone(), value.clone()),
        }))
    };
    let entry = |(partition, offset): &(Map, Option<Map>)| {
        Some(Map::from_iter([("partition", shown(partition)), ("offset", shown(offset.as_ref()?))]).into())
    };
    let entries = read.map_err(|fault| hidden(&definition, fault.into()))?.iter().filter_map(entry).collect();
    // Java's workers make the key of an offset in the order of a request, so an answer keeps the order of members.
    let mut body = Vec::new();
    JsonFormat::default()
        .write(None, &Map::from_iter([("offsets", Value::Array(entries))]).into(), &mut body)
        .map_err(Error::invalid)?;
    Ok(Response::new(StatusCode::OK, JSON, body))
}

pub(super) async fn alter(call: &Call) -> Answer {
    let expected = r#"expected {"offsets":[{"partition":{…},"offset":{…}}]} with flat objects; the offset null removes one"#;
    change(call, Some(parse(&call.body).ok_or_else(|| Error::invalid(expected))?)).await?;
    ok(json!({ "message": "The offsets for this connector have been altered successfully" }))
}

pub(super) async fn reset(call: &Call) -> Answer {
    change(call, None).await?;
    ok(json!({ "message": "The offsets for this connector have been reset successfully" }))
}

fn parse(body: &[u8]) -> Option<Offsets> {
    let flat = |value: &Value| match value {
        Value::Map(map) => offsets::encode_value(map).ok().map(|_| map.clone()),
        _ => None,
    };
    let Value::Map(body) = JsonFormat::default().read(None, body).ok()? else { return None };
    let Value::Array(entries) = body.get("offsets")? else { return None };
    let mut changes = Offsets::default();
    for entry in entries {
        let Value::Map(entry) = entry else { return None };
        let offset = entry.get("offset")?;
        changes
            .set(flat(entry.get("partition")?)?, if offset.is_null() { None } else { Some(flat(offset)?) });
    }
    (!entries.is_empty()).then_some(changes)
}

async fn define(call: &Call) -> Result<Definition, Error> {
    let config = call.connector().await?.config;
    redirect_for_class(&call.worker, &config)?;
    Ok(call.worker.define(&config).await?.0)
}

/// `None` removes all offsets.
async fn change(call: &Call, changes: Option<Offsets>) -> Result<(), Error> {
    let definition = define(call).await?;
    await_standstill(call).await?;
    let refused = |fault: Fault| if fault.is_temporary() { fault.into() } else { Error::invalid(fault) };
    let changing = async {
        if let Direction::Source(source) = &definition.direction {
            let store = call.worker.offset_store(&definition, source).await?;
            let changes = changes.map_or_else(|| store.removals(), Ok)?;
            definition.connector.alter_offsets(&changes).await.map_err(refused)?;
            return Ok(store.alter(&changes).await?);
        }
        let (group, mut removals) = (Group::of(&definition), Offsets::default());
        group.read().await?.iter().for_each(|(partition, _)| removals.set(partition.clone(), None));
        let (is_partial, changes) = (changes.is_some(), changes.unwrap_or(removals));
        let positions = positions(&changes).map_err(refused)?;
        group.check_empty().await?;
        definition.connector.alter_offsets(&changes).await.map_err(refused)?;
        let in_target = is_partial.then_some(&positions);
        definition.connector.alter_target(&definition.context, in_target).await.map_err(refused)?;
        let removed =
            positions.iter().filter(|(_, offset)| offset.is_none()).map(|(partition, _)| Some(partition));
        let prefixes =
            if is_partial { removed.map(commit_prefix).collect() } else { vec![commit_prefix(None)] };
        group.alter(positions).await?;
        // The next task must not take the removal for an expiry.
        let forgetting =
            |prefix: &String| call.worker.statuses.table.borrow().forgetting_facts(call.name(), prefix);
        let records = Vec::from_iter(prefixes.iter().flat_map(forgetting));
        Ok::<_, Error>(call.worker.publish(&records).await?)
    };
    changing.await.map_err(|error| hidden(&definition, error))
}

/// A task that is still stopping would overwrite the new offsets with its last commit.
async fn await_standstill(call: &Call) -> Result<(), Error> {
    let (name, mut configs, mut statuses) =
        (call.name(), call.worker.configs.watch(), call.worker.statuses.table.clone());
    loop {
        if configs.borrow_and_update().target_state(name) != TargetState::Stopped {
            return Err(Error::invalid(format!(
                "offsets can be changed only in the STOPPED state: first PUT /connectors/{name}/stop"
            )));
        }
        let states = Vec::from_iter(statuses.borrow_and_update().of(name).map(|(_, status)| status.state));
        if states == [State::Stopped] {
            return Ok(());
        }
        let changed = tokio::select! {
            biased;
            changed = configs.changed() => changed,
            changed = statuses.changed() => changed,
        };
        changed.map_err(|_| Fault::temporary("the worker stops"))?;
    }
}

fn hidden(definition: &Definition, error: Error) -> Error {
    if let Error::Status(code, message) = error {
        Error::Status(code, definition.secrets.hide_in(&message))
    } else {
        error
    }
}

fn positions(changes: &Offsets) -> Result<BTreeMap<TopicPartition, Option<i64>>, Fault> {
    let named = |map: &Map| {
        let index = i32::try_from(map.get("kafka_partition")?.as_i64()?).ok().filter(|index| *index >= 0)?;
        Some(TopicPartition::new(map.get("kafka_topic")?.as_str()?, index))
    };
    let invalid =
        || Fault::lasting("a partition is invalid", "give it the members kafka_topic and kafka_partition");
    changes
        .iter()
        .map(|(partition, _)| {
            Ok((named(partition).ok_or_else(invalid)?, changes.number(partition, "kafka_offset")?))
        })
        .collect()
}

/// The consumer group of a sink.
struct Group {
    admin: Admin,
    id: String,
}

impl Group {
    /// The consumer's settings lead to the right cluster, with a login that may read the group.
    fn of(definition: &Definition) -> Self {
        let (client, consumer) = &definition.clients.consumer;
        Self {
            admin: Admin::new(NetworkClient::new(client.clone())),
            id: consumer.group_id.clone().unwrap_or_default(),
        }
    }

    async fn read(&self) -> Result<Offsets, Fault> {
        let mut offsets = Offsets::default();
        for (TopicPartition { topic, partition }, committed) in
            self.admin.list_group_offsets(&self.id).await?
        {
            let partition = Map::from_iter([
                ("kafka_partition", Value::from(partition.0)),
                ("kafka_topic", Value::from(&*topic)),
            ]);
            offsets.set(partition, Some(Map::from_iter([("kafka_offset", committed.offset.0)])));
        }
        Ok(offsets)
    }

    async fn alter(&self, positions: BTreeMap<TopicPartition, Option<i64>>) -> Result<(), Error> {
        let at =
            |offset| OffsetToCommit { offset: Offset(offset), leader_epoch: None, metadata: String::new() };
        let set = BTreeMap::from_iter(
            positions.iter().filter_map(|(partition, offset)| Some((partition.clone(), at((*offset)?)))),
        );
        let removed =
            BTreeSet::from_iter(positions.into_keys().filter(|partition| !set.contains_key(partition)));
        let mut outcomes = BTreeMap::new();
        if !set.is_empty() {
            outcomes = self.admin.alter_group_offsets(&self.id, &set).await?;
        }
        if !removed.is_empty() {
            outcomes.extend(self.admin.delete_group_offsets(&self.id, &removed).await?);
        }
        outcomes.into_values().collect::<Result<(), _>>().map_err(|error| match error.code() {
            Some(ErrorCode::UnknownMemberId | ErrorCode::GroupSubscribedToTopic) => self.busy(),
            _ => error.into(),
        })
    }

    /// A change that the group will refuse must not reach the offsets in a sink's target.
    async fn check_empty(&self) -> Result<(), Error> {
        match self.admin.describe_groups(std::slice::from_ref(&self.id)).await?.into_values().next() {
            Some(Ok(group)) if !group.members.is_empty() => Err(self.busy()),
            Some(Err(error)) if error.code() != Some(ErrorCode::GroupIdNotFound) => Err(error.into()),
            _ => Ok(()),
        }
    }

    fn busy(&self) -> Error {
        Error::Status(
            409,
            format!("the group {} still has members: retry when their sessions have ended", self.id),
        )
    }
}
