//! Teams and usage, for `milena team` and `milena usage`. Only Milena's brokers have them, and this module is no part of the library's API.

use protocol::messages::describe_cluster_request::DescribeClusterRequest;
use protocol::private_messages::alter_teams_request::AlterTeamsRequest;
use protocol::private_messages::describe_usage_request::DescribeUsageRequest;
pub use protocol::private_messages::describe_usage_response::{
    AccountUsage, DescribeUsageResponse as Usage, TopicUsage,
};
use teams::{Change, Teams};
use types::ErrorCode;

use super::ask::Target;
use super::{Admin, Effect, FencedBrokers};
use crate::call::Call;
use crate::error::{ClientError, error_code};

impl Admin {
    /// The teams that the user may see, and whether these are all; `None` if the broker does not support teams.
    ///
    /// # Errors
    /// If no broker answers.
    #[io::boxed]
    pub async fn describe_teams(&self) -> Result<Option<(Teams, bool)>, ClientError> {
        let request =
            DescribeClusterRequest { unknown_tagged_fields: teams::wire::question(), ..Default::default() };
        match self.ask(Target::Any, &request, |answer| answer.error_code).await {
            Err(ClientError::UnsupportedApi { .. }) => Ok(None),
            answer => Ok(teams::wire::teams(&answer?.unknown_tagged_fields)),
        }
    }

    /// Makes all of these changes or none. Returns what is outside the new limits.
    ///
    /// # Errors
    /// [`ClientError::NotMilena`] for a broker without this request, and what the controller rejects.
    #[io::boxed]
    pub async fn alter_teams(&self, changes: &[Change], effect: Effect) -> Result<Vec<String>, ClientError> {
        let request = AlterTeamsRequest {
            changes: teams::wire::encode(changes).into(),
            validate_only: effect.is_validate_only(),
            ..Default::default()
        };
        let answer = self.call_any_private(&request).await?;
        match error_code(answer.error_code) {
            ErrorCode::None => Ok(answer.violations),
            code => Err(ClientError::topic("teams".to_owned(), code, answer.error_message)
                .with_missing_operation("ALTER")),
        }
    }

    /// The sizes of the topics that the user may see and, with `since_ms`, the bytes written and read from then on.
    ///
    /// # Errors
    /// [`ClientError::NotMilena`] for a broker without this request, and if the history cannot be read.
    #[io::boxed]
    pub async fn describe_usage(&self, since_ms: Option<i64>) -> Result<Usage, ClientError> {
        let request =
            DescribeUsageRequest { since_ms: since_ms.map_or(-1, |ms| ms.max(0)), ..Default::default() };
        let answer = self.call_any_private(&request).await?;
        match error_code(answer.error_code) {
            ErrorCode::None => Ok(answer),
            code => Err(ClientError::topic("usage".to_owned(), code, answer.error_message)),
        }
    }

    /// Sends a private request to the first broker that accepts a connection.
    async fn call_any_private<R: Call>(&self, request: &R) -> Result<R::Response, ClientError> {
        let mut answer = Err(ClientError::NoBootstrapServer);
        for node in self.describe_cluster(FencedBrokers::Excluded).await?.nodes {
            let address = node.address();
            answer = super::why::call_private(|| self.client().connection(&address), request).await;
            if !matches!(answer, Err(ClientError::Unreachable { .. })) {
                break;
            }
        }
        answer
    }
}
