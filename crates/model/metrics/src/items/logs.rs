//! Logs and data directories: Kafka's `kafka.log:type=Log` and `kafka.log:type=LogManager`.

use crate::Unit::{Bytes, Count, Flag, Offset};

const PARTITION: &[&str] = &["topic", "partition"];

items! {
    SIZE = gauge("kafka_log_log_size", PARTITION, Bytes, "size of the log");
    START_OFFSET = gauge("kafka_log_log_LogStartOffset", PARTITION, Offset, "first offset of the log");
    END_OFFSET = gauge("kafka_log_log_LogEndOffset", PARTITION, Offset, "offset of the next record");
    SEGMENTS = gauge("kafka_log_log_NumLogSegments", PARTITION, Count, "segments of the log");
    OFFLINE_DIRECTORIES = gauge("kafka_log_LogManager_OfflineLogDirectoryCount", &[], Count, "data directories that cannot be used");
    DIRECTORY_OFFLINE = gauge("kafka_log_LogManager_LogDirectoryOffline", &["logDirectory"], Flag, "the data directory cannot be used");
    JOURNAL_STALLED = gauge("milena_log_directory_journal_stalled", &["logDirectory"], Flag, "the journal has to keep its entries, so each log is synced alone; absent without a journal");
    DIRECTORY_TOTAL = gauge("milena_log_directory_total_bytes", &["logDirectory"], Bytes, "size of the volume of a data directory");
    DIRECTORY_FREE = gauge("milena_log_directory_usable_bytes", &["logDirectory"], Bytes, "bytes that are free on the volume of a data directory");
}
