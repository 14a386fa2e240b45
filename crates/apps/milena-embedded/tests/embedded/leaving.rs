//! Consumers that leave their group while their application does something else.

use std::time::Duration;

use milena_client::consumer::{Callback, Consumer, RebalanceListener};
use milena_embedded::Milena;
use tokio::sync::mpsc;
use tokio::time::timeout;
use types::TopicPartition;

use crate::embedded::clients::{create, member, producer, read, send};

/// Tells when partitions are revoked, and never ends giving them up.
struct Stuck(mpsc::UnboundedSender<()>);

impl RebalanceListener for Stuck {
    fn revoked<'a>(&'a mut self, _: &'a Consumer, _: &'a [TopicPartition]) -> Callback<'a> {
        let _ = self.0.send(());
        Box::pin(std::future::pending())
    }
}

#[tokio::test]
async fn who_no_longer_waits_to_unsubscribe_can_subscribe_again() {
    let node = Milena::builder().ephemeral().start().expect("started");
    create(&node, "t", &[]).await;
    let producer = producer(&node, 1);
    send(&producer, "v").await.expect("acknowledged");
    let consumer = member(&node, "c");
    let (told, mut revoked) = mpsc::unbounded_channel();
    consumer.set_rebalance_listener(Stuck(told)).await;
    assert_eq!(read(&consumer).await, ["v"]);
    tokio::select! {
        () = consumer.unsubscribe() => panic!("the application does not give up its partitions"),
        _ = revoked.recv() => {}
    }
    assert_eq!(consumer.assignment(), []);
    consumer.subscribe(["t"]).expect("nothing is assigned by hand");
    let again = timeout(Duration::from_secs(30), read(&consumer)).await.expect("it is in the group again");
    assert_eq!(again, ["v"]);
    producer.close().await;
    node.stop().await.expect("it had not failed");
}
