//! The API of Amazon EventBridge. It has the sessions of the event bus, and its own forms of logins and errors.

use eventbridge::{Failure, Operation};
use web_api::{Request, Response};

use super::Api;
use crate::error::Error;

impl Api {
    pub(super) async fn serve_eventbridge(&self, request: &mut Request) -> Result<Response, Failure> {
        let operation = Operation::of(request)?;
        let session = self.session(Some(eventbridge::credentials(request)), request.client).await?;
        let body = request.whole_body().await?;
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
