//! Programs may rely on these futures being `Sync`, which `#[io::boxed]` alone would take from them. The compiler is the test.

use milena_client::TopicPartition;
use milena_client::consumer::{Consumer, ConsumerGroupMetadata};
use milena_client::producer::{Producer, Transaction, TransactionalProducer};
use milena_client::share_consumer::ShareConsumer;

fn is_sync(_: impl Future + Send + Sync) {}

const _: fn(Consumer, TopicPartition) = |consumer, partition| {
    is_sync(consumer.commit_sync(Default::default()));
    is_sync(consumer.committed(&[]));
    is_sync(consumer.position(&partition));
};

const _: fn(Producer, Producer) = |producer, transactional| {
    is_sync(producer.flush());
    is_sync(producer.close());
    is_sync(transactional.init_transactions());
};

const _: fn(TransactionalProducer, Transaction<'_>, ConsumerGroupMetadata) =
    |mut producer, transaction, group| {
        is_sync(producer.begin());
        is_sync(producer.close());
        is_sync(transaction.send_offsets(Default::default(), &group));
        is_sync(transaction.flush());
    };

const _: fn(ShareConsumer) = |mut consumer| {
    is_sync(consumer.poll());
    is_sync(consumer.commit());
    is_sync(consumer.close());
};
