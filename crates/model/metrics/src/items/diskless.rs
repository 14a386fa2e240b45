//! What a broker does for diskless topics, while the feature `milena.diskless` is on.

use crate::Unit::{Bytes, Count};

const TOPIC: &[&str] = &["topic"];

items! {
    PUTS = counter("milena_diskless_puts_total", &[], Count, "attempts to write a shared object with batches");
    DOUBLED_PUTS = counter("milena_diskless_doubled_puts_total", &[], Count, "attempts to write a shared object that were begun because another attempt was slow");
    FAILED_PUTS = counter("milena_diskless_failed_puts_total", &[], Count, "attempts to write a shared object that have ended with an error");
    GETS = counter("milena_diskless_gets_total", &[], Count, "requests that read a shared object from object storage");
    UPLOADED_BYTES = counter("milena_diskless_uploaded_bytes_total", &[], Bytes, "bytes of shared objects that were sent to object storage");
    DOWNLOADED_BYTES = counter("milena_diskless_downloaded_bytes_total", &[], Bytes, "bytes of shared objects that object storage has returned");
    BUFFERED_BYTES = gauge("milena_diskless_buffered_bytes", &[], Bytes, "memory of the batches that wait for their upload or for their leader");
    BUFFER_BYTES = gauge("milena_diskless_buffer_limit_bytes", &[], Bytes, "the most memory for batches of diskless topics; at this limit, producers wait");
    STORE_AWAY = gauge("milena_diskless_store_away", &[], Count, "1 while object storage accepts no shared objects from this broker");
    FALLBACK_BYTES = counter("milena_diskless_fallback_bytes_total", TOPIC, Bytes, "bytes of the batches that this broker has taken, and that were replicated whole");
    CROSS_ZONE_BYTES = counter("milena_diskless_cross_zone_bytes_total", TOPIC, Bytes, "bytes of batches and pointers that this broker has taken from producers in other zones, or sent to consumers and replicas there; without share groups");
    UNKNOWN_ZONE_BYTES = counter("milena_diskless_unknown_zone_bytes_total", TOPIC, Bytes, "bytes of batches that this broker has taken from clients whose zone is not known, or sent to them, if the cluster has several zones; without share groups");
    SCRATCH_BYTES = gauge("milena_diskless_scratch_bytes", TOPIC, Bytes, "what the batches of pointers take of the local disks");
    GENERATION = gauge("milena_diskless_generation", &[], Count, "the generation of the shared objects that this broker writes");
    FLOOR = gauge("milena_diskless_floor", &[], Count, "the oldest generation of shared objects that is kept; only at the broker that deletes them");
    COLLECTION_STOPPED = gauge("milena_diskless_collection_stopped", &[], Count, "1 while a missing replica or an error stops the deletion of shared objects; only at the broker that deletes them");
}
