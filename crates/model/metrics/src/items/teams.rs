//! Teams, and what users have used. The label `team` is empty for what belongs to no team. A cluster without teams has no team series.

use crate::Unit::{Bytes, BytesPerSecond, Count, Seconds};

items! {
    STORED = gauge("milena_team_stored_bytes", &["team"], Bytes, "size of the team's partitions that this broker leads, local and remote; the sum counts toward the storage limit");
    LOCAL = gauge("milena_team_local_bytes", &["team"], Bytes, "size of all the team's replicas on this broker's disks");
    REMOTE = gauge("milena_team_remote_bytes", &["team"], Bytes, "size in object storage of the team's partitions that this broker leads");
    PARTITIONS = gauge("milena_team_partitions", &["team"], Count, "the team's partitions that this broker leads");
    STORAGE_LIMIT = gauge("milena_team_storage_limit_bytes", &["team"], Bytes, "the team's storage limit for the whole cluster, if it has one");
    PARTITION_LIMIT = gauge("milena_team_partition_limit", &["team"], Count, "the team's partition limit, if it has one");
    RATE_LIMIT = gauge("milena_team_limit_bytes_per_second", &["team", "limit"], BytesPerSecond, "the team's write or read limit for the whole cluster");
    WRITTEN = counter("milena_team_written_bytes_total", &["team"], Bytes, "batches that the team has written to this broker");
    READ = counter("milena_team_read_bytes_total", &["team"], Bytes, "batches that the team has read from this broker");
    DELAYED = counter("milena_team_delayed_seconds_total", &["team", "limit"], Seconds, "time that requests have waited because of the team's write or read limit");
    REJECTED = counter("milena_team_rejected_batches_total", &["team"], Count, "batches rejected because of the team's storage limit");
    USER_WRITTEN = counter("milena_user_written_bytes_total", &["user"], Bytes, "batches that a user has written to this broker; users after the first 1,000 share the empty name");
    USER_READ = counter("milena_user_read_bytes_total", &["user"], Bytes, "batches that a user has read from this broker");
}
