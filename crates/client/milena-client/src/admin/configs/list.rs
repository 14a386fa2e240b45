//! ListConfigResources (KIP-1142): the resources that have configs.

use protocol::Request;
use protocol::messages::list_config_resources_request::ListConfigResourcesRequest;

use super::{ConfigResource, ResourceType};
use crate::admin::ask::Target;
use crate::admin::{Admin, whole};
use crate::error::ClientError;

impl Admin {
    /// Lists the resources of these types; an empty slice means all types that the cluster supports.
    ///
    /// # Errors
    /// If no broker answers; UNSUPPORTED_VERSION if the cluster cannot list one of the types.
    #[io::boxed]
    pub async fn list_config_resources(
        &self,
        types: &[ResourceType],
    ) -> Result<Vec<ConfigResource>, ClientError> {
        let request = ListConfigResourcesRequest {
            resource_types: types.iter().map(|kind| kind.number()).collect(),
            ..ListConfigResourcesRequest::default()
        };
        let answer = self.ask(Target::Any, &request, |answer| answer.error_code).await?;
        whole(ListConfigResourcesRequest::API, answer.error_code)?;
        let mut resources: Vec<ConfigResource> = answer
            .config_resources
            .into_iter()
            .filter_map(|found| {
                Some(ConfigResource::new(ResourceType::of(found.resource_type)?, found.resource_name))
            })
            .collect();
        resources.sort();
        Ok(resources)
    }
}
