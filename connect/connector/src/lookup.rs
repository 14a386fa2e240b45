//! Single records of Kafka, with which a sink checks the offsets that it finds in its target.

use std::collections::BTreeSet;

use connect_model::Record;
use types::{Offset, TopicPartition};

use crate::fault::Step;
use crate::sink::Origin;

/// Gets a record as Kafka has it, and after the converters and transforms, unless it is bad or filtered out.
pub type Visit<'a> = &'a mut (dyn FnMut(Origin, Option<Record>) + Send);

/// Reads beside the consumer of a sink, and changes none of its positions. Each call opens its own connections.
pub trait Lookup: Send + Sync {
    /// Visits the records that the partition has at these offsets, also aborted ones. Returns the end of the partition.
    fn read<'a>(
        &'a self,
        partition: &'a TopicPartition,
        offsets: BTreeSet<Offset>,
        visit: Visit<'a>,
    ) -> Step<'a, Offset>;
}
