//! Share groups, from the leaders of partitions. Their lag is among that of other groups.

use crate::Unit::Count;

items! {
    IN_FLIGHT = gauge("milena_share_group_records_in_flight", &["consumergroup", "topic", "partition", "state"], Count, "records that were delivered and are still open, while the group has members: locked, released for another delivery, or given_up until their dead letters are written");
    DEAD_LETTERS = counter("milena_dead_letters_total", &["topic", "partition"], Count, "records that were ever written to a topic with errors.deadletterqueue.group.enable");
}
