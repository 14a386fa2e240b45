//! The operations that this user may perform on topics (KIP-430).

use std::collections::BTreeMap;

use protocol::Request;
use protocol::messages::metadata_request::{MetadataRequest, MetadataRequestTopic};
use protocol::messages::metadata_response::MetadataResponseTopic;

use crate::admin::ask::Target;
use crate::admin::{Admin, whole};
use crate::error::ClientError;

impl Admin {
    /// Returns the operations that this user may perform on each topic (KIP-430). Bit `n` is set if the ACL
    /// operation with Kafka's code `n` is allowed. Topics that do not exist, or that this user may not
    /// describe, are omitted.
    ///
    /// # Errors
    /// If no broker answers, or the brokers are too old for the request.
    #[io::boxed]
    pub async fn authorized_topic_operations(
        &self,
        names: &[String],
    ) -> Result<BTreeMap<String, u32>, ClientError> {
        let found =
            self.topics_with_operations(names).await?.into_iter().filter(|topic| topic.error_code == 0);
        Ok(found
            .filter_map(|it| Some((it.name?, u32::try_from(it.topic_authorized_operations).ok()?)))
            .collect())
    }

    /// Same as [`Self::authorized_topic_operations`], with a result for every name, whether a topic has this
    /// name or not. No bit is set for a name that this user may not describe.
    ///
    /// # Errors
    /// If no broker answers, or the brokers are too old for the request.
    #[io::boxed]
    pub async fn authorized_operations_on_names(
        &self,
        names: &[String],
    ) -> Result<BTreeMap<String, u32>, ClientError> {
        let topics = self.topics_with_operations(names).await?.into_iter();
        Ok(topics
            .filter_map(|it| Some((it.name?, u32::try_from(it.topic_authorized_operations).unwrap_or(0))))
            .collect())
    }

    async fn topics_with_operations(
        &self,
        names: &[String],
    ) -> Result<Vec<MetadataResponseTopic>, ClientError> {
        let topic = |name: &String| MetadataRequestTopic { name: Some(name.clone()), ..Default::default() };
        let request = MetadataRequest {
            topics: Some(names.iter().map(topic).collect()),
            allow_auto_topic_creation: false,
            include_topic_authorized_operations: true,
            ..MetadataRequest::default()
        };
        let answer = self.ask(Target::Any, &request, |answer| answer.error_code).await?;
        whole(MetadataRequest::API, answer.error_code)?;
        Ok(answer.topics)
    }
}
