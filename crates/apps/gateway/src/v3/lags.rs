//! How far a group is behind, in each partition for which it has committed an offset.

use std::collections::BTreeMap;

use client::admin::{GroupDescription, GroupMember, OffsetSpec};
use client::consumer::IsolationLevel;
use types::{Offset, TopicPartition};

use super::groups::{assigned, described, is_named};
use super::resource::{Place, item_or_list};
use crate::call::{Answer, Call};
use crate::error::{Code, Result};
use crate::json::{Json, object};
use crate::lookup;

struct Lag<'a> {
    of: TopicPartition,
    committed: Offset,
    end: Offset,
    member: Option<&'a GroupMember>,
}

impl Lag<'_> {
    fn records(&self) -> i64 {
        types::measures::lag(self.committed, self.end).unwrap_or(0)
    }

    fn member_id(&self) -> &str {
        self.member.map_or("", |member| &member.member_id)
    }

    /// The ids of the member, in fields whose names have this prefix.
    fn member_fields(&self, prefix: &str) -> Json {
        Json::object(&[
            (&format!("{prefix}consumer_id"), &self.member_id()),
            (&format!("{prefix}instance_id"), &self.member.map(|member| &member.instance_id)),
            (&format!("{prefix}client_id"), &self.member.map_or("", |member| &member.client_id)),
        ])
    }
}

pub(crate) async fn get(call: Call) -> Answer {
    const KIND: &str = "KafkaConsumerLag";
    let group = described(&call).await?;
    let place = Place::of(&call).group(&group.group);
    let data = lags(&call, &group).await?.into_iter().map(|lag| {
        let fields =
            object! { "current_offset": lag.committed, "log_end_offset": lag.end, "lag": lag.records() };
        place
            .partition("lag", &lag.of.topic, lag.of.partition)
            .resource(KIND, &fields.and(&lag.member_fields("")))
    });
    item_or_list(&call, "partition", KIND, data.collect())
}

pub(crate) async fn summary(call: Call) -> Answer {
    let (cluster, group) = (Place::of(&call), described(&call).await?);
    let (place, lags) = (cluster.group(&group.group), lags(&call, &group).await?);
    let worst = lags.iter().max_by_key(|lag| lag.records());
    let worst = worst.ok_or_else(|| Code::NotFound.because("the group has no committed offsets"))?;
    let fields = worst.member_fields("max_lag_").and(&object! {
        "max_lag_topic_name": worst.of.topic,
        "max_lag_partition_id": worst.of.partition,
        "max_lag": worst.records(),
        "total_lag": lags.iter().map(Lag::records).fold(0, i64::saturating_add),
        "max_lag_consumer": place.consumer(worst.member_id()).link(""),
        "max_lag_partition": cluster.partition("topic", &worst.of.topic, worst.of.partition).link(""),
    });
    call.ok(&place.part("lag-summary").resource("KafkaConsumerGroupLagSummary", &fields))
}

async fn lags<'a>(call: &Call, group: &'a GroupDescription) -> Result<Vec<Lag<'a>>> {
    let committed = call.admin().list_group_offsets(&group.group).await?;
    let partitions: Vec<_> =
        committed.keys().filter(|partition| is_named(call, partition)).cloned().collect();
    let ends =
        lookup::offsets(call.admin(), &partitions, OffsetSpec::Latest, IsolationLevel::ReadCommitted).await?;
    let mut owners = BTreeMap::new();
    for member in &group.members {
        owners.extend(assigned(member).map(|partition| (partition, member)));
    }
    let lag =
        |(of, (end, _))| Lag { committed: committed[&of].offset, end, member: owners.get(&of).copied(), of };
    Ok(ends.into_iter().map(lag).collect())
}
