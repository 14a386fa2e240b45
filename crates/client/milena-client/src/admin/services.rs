//! The services of a cluster, in a field of DescribeCluster that only Milena's brokers know.

use std::time::Duration;

use protocol::messages::describe_cluster_request::DescribeClusterRequest;
use protocol::service_tags;
pub use protocol::service_tags::{INTERVAL, ListedService, ServiceList, is_alive};

use super::Admin;
use crate::error::ClientError;

impl Admin {
    /// Sends a list to every broker. Returns the cluster's id and the lists of those that know services and have answered.
    ///
    /// # Errors
    /// If no broker answers.
    #[doc(hidden)]
    #[io::boxed]
    pub async fn exchange_services(
        &self,
        told: &ServiceList,
    ) -> Result<(String, Vec<ServiceList>), ClientError> {
        let request =
            DescribeClusterRequest { unknown_tagged_fields: service_tags::field(told), ..Default::default() };
        let (mut cluster_id, mut lists) = (Err(ClientError::NoBootstrapServer), Vec::new());
        for answer in self.ask_every_broker(&request, Duration::ZERO, |it| it.error_code).await?.into_values()
        {
            lists.extend(answer.as_ref().ok().and_then(|it| service_tags::list(&it.unknown_tagged_fields)));
            cluster_id = cluster_id.or(answer.map(|it| it.cluster_id));
        }
        Ok((cluster_id?, lists))
    }
}
