//! How the load of a broker is asked for: a tagged field in the requests and responses of DescribeLogDirs (KIP-482).
//!
//! Apache Kafka skips fields that it does not know, and answers with sizes alone (`docs/decisions/0013-a-private-api-for-why.md`).

use types::TopicPartition;
use types::load::{BrokerLoad, DirectoryLoad, Rates, ReplicaLoad};

use crate::TaggedFields;
use crate::messages::describe_log_dirs_request::DescribeLogDirsRequest;
use crate::messages::describe_log_dirs_response::{DescribeLogDirsResponse, DescribeLogDirsTopic};

/// The number of the field. Those of Kafka begin at 0.
const TAG: u32 = 22_001;

/// Asks for all replicas, with their rates.
pub fn question() -> DescribeLogDirsRequest {
    DescribeLogDirsRequest { topics: None, unknown_tagged_fields: field(&[]) }
}

/// Whether a request asks for rates.
pub fn is_asked(request: &DescribeLogDirsRequest) -> bool {
    numbers::<0>(&request.unknown_tagged_fields).is_some()
}

/// The field of a partition in the response.
pub fn of_replica(rates: Rates) -> TaggedFields {
    field(&[rates.bytes_in, rates.bytes_out])
}

/// The field of the whole response: seconds of CPU time for each second.
pub fn of_broker(cpu: f64) -> TaggedFields {
    field(&[(cpu * 1e6) as u64])
}

/// What a response says. Directories that have failed are omitted.
pub fn answered(response: DescribeLogDirsResponse) -> BrokerLoad {
    let online = response.results.into_iter().filter(|directory| directory.error_code == 0);
    let directories = online.map(|directory| DirectoryLoad {
        path: directory.log_dir,
        is_cordoned: directory.is_cordoned,
        usable_bytes: u64::try_from(directory.usable_bytes).ok(),
        replicas: directory.topics.into_iter().flat_map(replicas).collect(),
    });
    let cpu = numbers(&response.unknown_tagged_fields).map(|[micros]| micros as f64 / 1e6);
    BrokerLoad { directories: directories.collect(), cpu }
}

fn replicas(topic: DescribeLogDirsTopic) -> impl Iterator<Item = ReplicaLoad> {
    let name: types::TopicName = topic.name.into();
    topic.partitions.into_iter().map(move |replica| {
        let [bytes_in, bytes_out] = numbers(&replica.unknown_tagged_fields).unwrap_or_default();
        ReplicaLoad {
            partition: TopicPartition::new(name.clone(), replica.partition_index),
            bytes: u64::try_from(replica.partition_size).unwrap_or(0),
            is_future: replica.is_future_key,
            rates: Rates { bytes_in, bytes_out },
        }
    })
}

fn field(numbers: &[u64]) -> TaggedFields {
    TaggedFields::of(TAG, &numbers.iter().flat_map(|number| number.to_be_bytes()).collect::<Vec<_>>())
}

/// The first numbers in the field: a later version may add some.
fn numbers<const N: usize>(fields: &TaggedFields) -> Option<[u64; N]> {
    let (_, value) = fields.iter().find(|(tag, _)| *tag == TAG)?;
    Some(value.as_chunks().0.first_chunk::<N>()?.map(u64::from_be_bytes))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::messages::describe_log_dirs_response::{DescribeLogDirsPartition, DescribeLogDirsResult};

    #[test]
    fn rates_arrive_and_a_response_of_kafka_has_none() {
        assert!(is_asked(&question()) && !is_asked(&DescribeLogDirsRequest::default()));
        let load = |of_replica: TaggedFields, of_broker: TaggedFields| {
            let replica =
                DescribeLogDirsPartition { unknown_tagged_fields: of_replica, ..Default::default() };
            let topics = vec![DescribeLogDirsTopic { partitions: vec![replica], ..Default::default() }];
            let results = vec![DescribeLogDirsResult { topics, ..Default::default() }];
            let load = answered(DescribeLogDirsResponse {
                results,
                unknown_tagged_fields: of_broker,
                ..Default::default()
            });
            (load.cpu, load.directories[0].replicas[0].rates)
        };
        let rates = Rates { bytes_in: 7, bytes_out: 9 };
        assert_eq!(load(of_replica(rates), of_broker(0.25)), (Some(0.25), rates));
        assert_eq!(load(TaggedFields::of(TAG, &[1; 9]), TaggedFields::default()), (None, Rates::default()));
    }
}
