//! The requests that several steps send.

use std::ops::Range;
use std::time::Duration;

use protocol::Records;
use protocol::messages::delete_topics_request::{DeleteTopicState, DeleteTopicsRequest};
use protocol::messages::offset_fetch_request::{OffsetFetchRequest, OffsetFetchRequestGroup};
use protocol::private_messages::backup_request::BackupRequest;
use protocol::private_messages::backup_response::BackupResponse;
use protocol::private_messages::restore_request::RestoreRequest;
use protocol::private_messages::restore_response::RestoreResponse;
use protocol::restore_codes::Action;
use record::{AnyBatch, Batches};
use tokio::time::{Instant, sleep};
use types::Uuid;

use super::plan::TOPICS;
use crate::actors::reading::{content, records_from};
use crate::actors::transaction_audit::committed;
use crate::cluster::calls::Isolation;
use crate::cluster::client::Client;
use crate::cluster::ledger::PartitionId;
use crate::cluster::network::Place;
use crate::cluster::waiting::insist;
use crate::cluster::whole;
use crate::invariants::Seen;

/// The broker that writes catalogs and runs jobs.
pub(super) const LOWEST: Place = 1;
pub(super) const GROUP: &str = "group";
/// Longer than a broker asks for a twin after its start.
pub(super) const PATIENCE: Duration = Duration::from_secs(12);
const BACKOFF: Duration = Duration::from_millis(500);

/// The request for a job other than a restore.
pub(super) fn job(action: Action) -> RestoreRequest {
    let is_dry_run = matches!(action, Action::Check | Action::Verify);
    RestoreRequest { action: action as i8, is_dry_run, ..Default::default() }
}

/// Repeats an attempt that may also fail for good.
pub(super) async fn patiently<T>(mut attempt: impl AsyncFnMut() -> Result<T, String>) -> Result<T, String> {
    let began = Instant::now();
    loop {
        match attempt().await {
            Err(_) if began.elapsed() < PATIENCE => sleep(BACKOFF).await,
            outcome => return outcome,
        }
    }
}

/// The id of a topic, which the cluster's clients can use from now on.
pub(super) fn find_topic(client: &Client, name: &str) -> Option<Uuid> {
    let id = whole::image(&client.cluster)?.topics.id_of(name)?;
    client.cluster.ledger.borrow_mut().single.insert(name.to_owned(), id);
    Some(id)
}

/// The partitions of the planned topics that exist.
pub(super) fn partitions(client: &Client) -> Vec<(&'static str, PartitionId)> {
    let of_topic = |name| {
        let id = find_topic(client, name)?;
        let count = whole::image(&client.cluster)?.topics.by_id(id)?.partitions.len() as i32;
        Some((0..count).map(move |index| (name, (id, index))))
    };
    TOPICS.into_iter().filter_map(of_topic).flatten().collect()
}

pub(super) async fn delete_topic(client: &mut Client, name: &str) {
    let topic = DeleteTopicState { name: Some(name.to_owned()), ..Default::default() };
    let request = DeleteTopicsRequest { topics: vec![topic], timeout_ms: 1_000, ..Default::default() };
    insist(&client.cluster.clone(), "deleted_topics_stay_away", async || {
        let response = client.call(LOWEST, &request).await?;
        find_topic(client, name).map_or(Ok(()), |_| Err(format!("{response:?}")))
    })
    .await;
    client.tell(&format!("has deleted {name}"));
}

pub(super) async fn ask(
    client: &mut Client,
    node: Place,
    request: &BackupRequest,
) -> Result<BackupResponse, String> {
    let response = client.call(node, request).await?;
    if response.error_code == 0 { Ok(response) } else { Err(format!("{:?}", response.error_message)) }
}

/// The partitions, faults and problems of all brokers.
pub(super) async fn ask_all(client: &mut Client, request: &BackupRequest) -> Result<BackupResponse, String> {
    let mut all = ask(client, LOWEST, request).await?;
    for node in LOWEST + 1..=client.cluster.plan.brokers {
        let response = ask(client, node, request).await?;
        all.partitions.extend(response.partitions);
        all.faults.extend(response.faults);
        all.problems.extend(response.problems);
    }
    Ok(all)
}

/// Runs a job to its end.
pub(super) async fn run_job(
    client: &mut Client,
    request: &RestoreRequest,
) -> Result<RestoreResponse, String> {
    let mut asked = request.clone();
    for _ in 0..120 {
        let response = client.call(LOWEST, &asked).await?;
        if response.error_code != 0 {
            return Err(format!("{:?}", response.error_message));
        }
        if response.is_done {
            let offsets = Vec::from_iter(response.partitions.iter().map(|it| {
                (&it.topic, it.partition, it.start_offset..it.end_offset, it.source_start..it.source_end)
            }));
            client.tell(&format!("job {}: {offsets:?} {:?}", request.action, response.notes));
            return Ok(response);
        }
        asked.job_id = response.job_id;
    }
    Err("it takes two minutes".to_owned())
}

/// The bounds of a log, and the records from an offset on that a consumer sees.
pub(super) async fn read(
    client: &mut Client,
    id: PartitionId,
    mut from: i64,
    isolation: Isolation,
) -> Result<(Range<i64>, Vec<Seen>), String> {
    let (place, mut records) = (client.cluster.ledger.borrow().place(id), Vec::new());
    loop {
        let fetch = async || {
            client.fetch(id, from, isolation).await.or(Err(format!("{place} is not served at {from}")))
        };
        let (mut data, mut visible) = (patiently(fetch).await?, Vec::new());
        let next = committed(&data, &mut visible)?;
        for batch in Batches::new(content(&data)).map_while(Result::ok) {
            if matches!(&batch, AnyBatch::Batch(it) if !it.header().attributes.is_control()) {
                data.records = Some(Records::Bytes(batch.bytes().clone()));
                let read = records_from(&place, &data, from).map_err(|violation| violation.to_string())?;
                records.extend(read.records.into_iter().filter(|it| visible.contains(&it.value)));
            }
        }
        from = from.max(next);
        if from >= isolation.end(&data) {
            return Ok((data.log_start_offset..data.high_watermark, records));
        }
    }
}

/// The group's offset; −1 if it has none.
pub(super) async fn group_offset(client: &mut Client, id: PartitionId) -> Result<i64, String> {
    if find_topic(client, "__consumer_offsets").is_none() {
        return Ok(-1);
    }
    let group = OffsetFetchRequestGroup {
        group_id: GROUP.to_owned(),
        member_epoch: -1,
        topics: None,
        ..Default::default()
    };
    let request = OffsetFetchRequest { groups: vec![group], ..Default::default() };
    let response =
        patiently(async || Ok(client.ask_group(GROUP, &request, |it| it.groups[0].error_code).await?))
            .await?;
    let topics = response.groups[0].topics.iter().filter(|it| it.topic_id == id.0);
    let found = topics.flat_map(|it| &it.partitions).find(|it| it.partition_index == id.1);
    Ok(found.map_or(-1, |it| it.committed_offset))
}
