//! Offsets recur in a topic that is created again, and with them ids and versions. So an index keeps the id of each of its topics, in
//! `_meta` of its mapping, and takes no records of another topic with the same name.

use std::collections::BTreeMap;
use std::time::Duration;

use connector::Fault;
use http_service::escaped;
use serde_json::{Map, Value, json};
use tokio::time::Instant;
use types::{TopicName, Uuid};
use web::client::Method;

use crate::cluster::Cluster;

pub(crate) const KEY: &str = "milena.check.topic.ids";
const MEMBER: &str = "milena_topic_ids";
/// With its id, an index is in the answer even if it has neither of the other parts.
const PARTS: &str = "*.mappings._meta,*.aliases,*.settings.index.uuid";
/// A rollover begins an index without the ids, and two tasks that write `_meta` at the same moment keep only one entry.
const CHECK_INTERVAL: Duration = Duration::from_secs(60);

#[derive(Clone, Default)]
pub(crate) struct Provenance {
    pub(crate) topic_ids: BTreeMap<TopicName, Uuid>,
    /// When each index was checked for each topic.
    checked: BTreeMap<(String, TopicName), Instant>,
}

impl Provenance {
    /// Precedes each write whose id or version is made of an offset.
    pub(crate) async fn check(
        &mut self,
        cluster: &Cluster,
        index: &str,
        topic: &TopicName,
    ) -> Result<(), Fault> {
        let Some(id) = self.topic_ids.get(topic).filter(|id| !id.is_zero()) else { return Ok(()) };
        let pair = (index.to_owned(), topic.clone());
        if self.checked.get(&pair).is_some_and(|at| at.elapsed() < CHECK_INTERVAL) {
            return Ok(());
        }
        let path = format!("/{}", escaped(index));
        let indexes = call(cluster, Method::GET, &format!("{path}?filter_path={PARTS}"), Vec::new()).await?;
        if let Some(meta) = new_meta(&indexes, index, topic, &id.to_string())? {
            let body = json!({"_meta": meta}).to_string().into();
            call(cluster, Method::PUT, &format!("{path}/_mapping?write_index_only=true"), body).await?;
        }
        self.checked.retain(|_, at| at.elapsed() < CHECK_INTERVAL);
        self.checked.insert(pair, Instant::now());
        Ok(())
    }
}

/// What `_meta` of the write index has to become, if no index behind `target` has the topic yet. The members of other people stay.
fn new_meta(
    indexes: &Map<String, Value>,
    target: &str,
    topic: &str,
    id: &str,
) -> Result<Option<Map<String, Value>>, Fault> {
    let metas = BTreeMap::from_iter(indexes.iter().map(|(name, index)| (name, &index["mappings"]["_meta"])));
    let noted =
        Vec::from_iter(metas.iter().filter_map(|(name, meta)| Some((name, meta[MEMBER].get(topic)?))));
    if let Some((index, _)) = noted.iter().find(|(_, noted)| *noted != id) {
        return Err(Fault::lasting(
            format!(
                "the index {index} has records of an earlier topic {topic}, whose offsets recur as ids or versions"
            ),
            format!(
                "write to a new index, or delete this one; if the new topic continues the offsets, set {KEY}=false"
            ),
        ));
    }
    // A data stream writes to its last index.
    let written =
        metas.iter().max_by_key(|(name, _)| indexes[**name]["aliases"][target]["is_write_index"] == true);
    let mut meta = written.and_then(|(_, meta)| meta.as_object()).cloned().unwrap_or_default();
    let mut ids = meta.get(MEMBER).and_then(Value::as_object).cloned().unwrap_or_default();
    ids.insert(topic.into(), id.into());
    meta.insert(MEMBER.into(), ids.into());
    Ok(noted.is_empty().then_some(meta))
}

async fn call(
    cluster: &Cluster,
    method: Method,
    path: &str,
    body: Vec<u8>,
) -> Result<Map<String, Value>, Fault> {
    let answer = cluster.send(method, path, body).await?;
    // A write creates a deleted index again, and the next check finds it.
    if answer.status() == 404 {
        return Ok(Map::new());
    }
    if answer.status().is_success() {
        return Ok(serde_json::from_slice(answer.body()).unwrap_or_default());
    }
    let refusal = cluster.node().refusal_of(&answer);
    let remedy = refusal
        .remedy
        .map(|_| format!("let the user read and change the mapping of the index, or set {KEY}=false"));
    Err(Fault { remedy, ..refusal })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_index_takes_further_topics_but_no_second_one_with_a_name() {
        let indexes = json!({
            "v10": {"mappings": {"_meta": {"owner": "shop", MEMBER: {"a": "1"}}}, "aliases": {"alias": {"is_write_index": true}}},
            "v9": {"mappings": {"_meta": {"owner": "former"}}},
        });
        let meta = |topic, id| {
            new_meta(indexes.as_object().unwrap(), "alias", topic, id).map(|meta| meta.map(Value::from))
        };
        assert_eq!(meta("a", "1"), Ok(None));
        assert_eq!(meta("b", "2"), Ok(Some(json!({"owner": "shop", MEMBER: {"a": "1", "b": "2"}}))));
        assert!(!meta("a", "2").unwrap_err().is_temporary());
    }
}
