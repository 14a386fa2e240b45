//! Describes all topics of a cluster one page at a time (KIP-966), so that neither the client nor a broker holds them all.

use protocol::messages::describe_topic_partitions_request::{Cursor, DescribeTopicPartitionsRequest};
use protocol::messages::describe_topic_partitions_response::DescribeTopicPartitionsResponse;

use super::{PartitionDescription, TopicDescription};
use crate::admin::Admin;
use crate::admin::ask::Target;
use crate::error::ClientError;

/// A position in the list of all topics that the user may describe.
///
/// Example: [`Admin::next_topics`].
#[derive(Clone, Debug)]
pub struct TopicPages {
    request: DescribeTopicPartitionsRequest,
    /// The topic whose remaining partitions are in the next response.
    begun: Option<TopicDescription>,
    has_ended: bool,
}

impl TopicPages {
    /// The position before the first topic. A response has at most `partitions_max` partitions.
    pub fn new(partitions_max: i32) -> Self {
        let request =
            DescribeTopicPartitionsRequest { response_partition_limit: partitions_max, ..Default::default() };
        Self { request, begun: None, has_ended: false }
    }

    /// Advances past a response, and returns the topics that the response completes.
    fn advance(
        &mut self,
        answer: DescribeTopicPartitionsResponse,
    ) -> Result<Vec<TopicDescription>, ClientError> {
        let mut begun = self.begun.take();
        let mut topics = Vec::with_capacity(answer.topics.len());
        for topic in answer.topics.into_iter().filter(|topic| topic.error_code == 0) {
            let (id, is_internal) = (topic.topic_id, topic.is_internal);
            let mut partitions = begun.take_if(|it| it.id == id).map(|it| it.partitions).unwrap_or_default();
            partitions.reserve_exact(topic.partitions.len());
            partitions.extend(topic.partitions.into_iter().map(PartitionDescription::from));
            // The first partitions are missing if the topic was deleted and created again between two responses.
            if partitions.first().is_some_and(|first| first.index.0 == 0) {
                topics.push(TopicDescription {
                    name: topic.name.unwrap_or_default(),
                    id,
                    is_internal,
                    partitions,
                });
            }
        }
        let Some(next) = answer.next_cursor else {
            self.has_ended = true;
            return Ok(topics);
        };
        let (topic_name, partition_index) = (next.topic_name, next.partition_index);
        let last = self.request.cursor.as_ref().map(|last| (&last.topic_name, last.partition_index));
        if last >= Some((&topic_name, partition_index)) {
            let reason = "its pages do not advance".to_owned();
            return Err(ClientError::malformed("DescribeTopicPartitions", reason));
        }
        self.begun = topics.pop_if(|topic| topic.name == topic_name);
        self.request.cursor = Some(Box::new(Cursor { topic_name, partition_index, ..Cursor::default() }));
        Ok(topics)
    }
}

impl Admin {
    /// Describes the next topics in the order of their names, each with all its partitions; `None` after the last page. A page may be
    /// empty. Brokers without DescribeTopicPartitions return all topics on one page.
    ///
    /// ```
    /// use milena_client::admin::{Admin, TopicPages};
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     let admin = Admin::builder(servers).build()?;
    ///     let mut pages = TopicPages::new(500);
    ///     while let Some(topics) = admin.next_topics(&mut pages).await? {
    ///         topics.iter().for_each(|topic| println!("{}", topic.name));
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers.
    #[io::boxed]
    pub async fn next_topics(
        &self,
        pages: &mut TopicPages,
    ) -> Result<Option<Vec<TopicDescription>>, ClientError> {
        if pages.has_ended {
            return Ok(None);
        }
        match self.ask(Target::Any, &pages.request, |_| 0).await {
            Err(ClientError::UnsupportedApi { .. }) => {
                let first = pages.request.cursor.as_ref().map_or("", |cursor| cursor.topic_name.as_str());
                let mut names: Vec<String> =
                    self.list_topics().await?.into_iter().map(|it| it.name).collect();
                names.retain(|name| name.as_str() >= first);
                let described = self.describe_by_metadata(&names).await?;
                pages.has_ended = true;
                Ok(Some(described.into_values().flatten().collect()))
            }
            answer => pages.advance(answer?).map(Some),
        }
    }
}
