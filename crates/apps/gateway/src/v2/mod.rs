//! Version 2 of Confluent's REST Proxy.
//!
//! | file | content |
//! |---|---|
//! | `metadata` | topics, partitions and brokers |
//! | `produce` | writes a list of records |
//! | `instance` | creates, finds and deletes consumer instances |
//! | `subscription`, `offsets`, `records`, `auto_commit` | the calls of an instance |

mod auto_commit;
pub(crate) mod instance;
pub(crate) mod metadata;
pub(crate) mod offsets;
pub(crate) mod produce;
pub(crate) mod records;
pub(crate) mod subscription;
