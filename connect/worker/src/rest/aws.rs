//! The API of Amazon EventBridge. It has the sessions of the event bus, and its own forms of logins and errors.

use eventbridge::{Failure, Operation};
use serde_json::Value;
use web_api::{Request, Response};

use super::Api;
use super::record::Record;
use crate::error::Error;

impl Api {
    pub(super) async fn serve_eventbridge(
        &self,
        request: &mut Request,
        record: &mut Record,
    ) -> Result<Response, Failure> {
        let operation = Operation::of(request)?;
        let session = self.session(Some(eventbridge::credentials(request)), record).await?;
        let body = request.whole_body().await?;
        let action = request.header("x-amz-target").and_then(|it| it.rsplit('.').next()).unwrap_or_default();
        let is_change = !operation.publishes()
            && !["Describe", "List", "Test"].iter().any(|verb| action.starts_with(verb));
        let told = if is_change { serde_json::from_slice(&body).unwrap_or_default() } else { Value::Null };
        let names = ["EventBusName", "Rule", "Name"].into_iter().filter_map(|key| told[key].as_str());
        record.describe(("POST", action), ("bus", &Vec::from_iter(names).join("/")), is_change);
        let headers = std::mem::take(&mut request.headers);
        self.carry_out(!operation.publishes(), async move { operation.answer(session, headers, &body).await })
            .await?
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        match error {
            Error::Http(refusal) => refusal.into(),
            error => Self::internal(error.message()),
        }
    }
}
