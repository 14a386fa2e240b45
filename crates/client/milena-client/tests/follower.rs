//! A followed partition of a real node.

use embedded::Milena;
use milena_client::admin::Admin;
use milena_client::follower::Follower;
use milena_client::producer::{Producer, ProducerRecord};
use milena_client::{ClientError, Offset, TopicPartition};

async fn write(producer: &Producer) {
    let record = ProducerRecord { topic: "state", ..ProducerRecord::default() };
    producer.send(record).await.expect("sent").wait().await.expect("written");
}

#[tokio::test]
async fn the_end_is_reached_when_its_records_are_applied_or_deleted() {
    let node = Milena::builder().start().unwrap();
    let (client, partition) = (node.client("test"), TopicPartition::new("state", 0));
    let producer = Producer::builder(node.bootstrap()).build().unwrap();
    write(&producer).await;
    Admin::new(client.clone()).delete_records(&[(partition.clone(), None)].into()).await.unwrap();

    let mut follower = Follower::new(&client, partition).unwrap();
    let progress = follower.progress();
    for end in [1, 2, 3].map(Offset) {
        tokio::select! {
            records = follower.next() => panic!("there are no records: {records:?}"),
            ends = async { tokio::join!(progress.reached_end(), progress.reached_end()) } => {
                assert_eq!(ends, (Ok(end), Ok(end)));
            }
        }
        write(&producer).await;
        assert_eq!(follower.next().await.unwrap().position, end);
        assert_eq!(progress.position(), end, "returned records are not applied yet");
    }
    drop(follower);
    assert_eq!(progress.reached_end().await, Err(ClientError::Closed));
}
