//! Topics: lists, describes, creates and deletes them, and adds partitions.

mod authorized;
mod create;
mod create_partitions;
mod delete;
mod describe;
mod list;
mod pages;

pub use create::{CreatedTopic, NewTopic};
pub use create_partitions::NewPartitions;
pub use describe::{DescribedTopics, PartitionDescription, TopicDescription};
pub use list::TopicListing;
pub use pages::TopicPages;
