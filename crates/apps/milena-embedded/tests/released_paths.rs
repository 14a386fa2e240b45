//! A program for version 0.1.0, with the packages `client`, `embedded`, `io` and `types` and their names at that time. It has
//! to build and work without changes; only new names are in `milena-client` and `milena-embedded`.

use std::ops::ControlFlow;
use std::time::Duration;

use client::admin::{Admin, Effect, NewTopic};
use client::consumer::{Consumer, ConsumerConfig, ConsumerRecord, OffsetReset};
use client::producer::{Acks, Codec, Compression, Producer, ProducerConfig, ProducerRecord, TypedRecord};
use client::serialization::Plain;
use client::{ClientConfig, ClientError, NetworkClient};
use milena_embedded::{Api, EphemeralDisk, Milena};
use types::{Offset, PartitionIndex, TopicPartition};

#[tokio::test]
async fn a_program_for_the_released_packages_still_works() -> Result<(), Box<dyn std::error::Error>> {
    let disk = EphemeralDisk::new();
    let node = Milena::builder().on(&disk).set("num.partitions", 1).start()?;
    let settings = ClientConfig::new(vec![node.bootstrap().to_owned()], "released");
    let client = NetworkClient::new(settings.request_timeout(Duration::from_secs(20)));
    let topic = NewTopic { name: "orders".to_owned(), ..NewTopic::default() };
    assert!(Admin::new(client.clone()).create_topics(&[topic], Effect::Apply).await?["orders"].is_ok());

    let config = ProducerConfig { compression: Compression::of(Codec::Lz4), ..ProducerConfig::default() };
    let config = config.acks(Acks::All).linger(Duration::ZERO);
    let lost = node.on(Api::Produce).lose_answer();
    let producer = Producer::new(client.clone(), config, io::Clock::System, io::Entropy::from_system()?);
    let partition = Some(PartitionIndex(0));
    let record = ProducerRecord { topic: "orders", partition, value: Some(b"paid"), ..Default::default() };
    let written = producer.send(record).await?.wait().await?;
    assert_eq!((written.offset, lost.strikes()), (Some(Offset(0)), 1));
    let producer = producer.typed(Plain, Plain);
    let record =
        TypedRecord { topic: "orders", key: Some(&7_i64), value: Some("sent"), ..Default::default() };
    producer.send(record).await?.wait().await?;
    producer.into_inner().close().await;

    let config = ConsumerConfig::of_group("readers").auto_offset_reset(OffsetReset::Earliest);
    let consumer = Consumer::new(&client, config);
    consumer.subscribe(["orders"])?;
    let mut values = Vec::new();
    while values.len() < 2 {
        let records = consumer.poll().await?;
        let read: Result<ControlFlow<()>, ClientError> = records.for_each(|record| {
            values.push(record.value.map(<[u8]>::to_vec));
            ControlFlow::Continue(())
        });
        assert_eq!(read, Ok(ControlFlow::Continue(())));
    }
    assert_eq!(values, [Some(b"paid".to_vec()), Some(b"sent".to_vec())]);
    consumer.seek(&TopicPartition::new("orders", 0), Offset(1))?;
    let records = consumer.poll().await?;
    let typed: Vec<ConsumerRecord<i64, String>> = consumer.deserialize(&records, &Plain, &Plain)?;
    assert_eq!((typed[0].key, typed[0].value.as_deref()), (Some(7), Some("sent")));
    consumer.close().await?;
    node.stop().await?;
    Ok(())
}
