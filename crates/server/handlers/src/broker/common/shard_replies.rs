//! From the reply of a coordinator's shard to an answer: now where the shard has replied, later where the request is
//! parked.

use broker::coordinators::{Asked, Unavailable};
use net::{Answer, RequestHeader};
use protocol::Message;

use crate::exchange::{self, Handled};

/// Answers with the message that `respond` makes of the shard's reply.
pub(crate) fn answer<T: Send + 'static, M: Message + 'static>(
    header: &RequestHeader,
    asked: impl Into<Asked<T>>,
    respond: impl FnOnce(Result<T, Unavailable>) -> M + Send + 'static,
) -> Handled {
    match asked.into() {
        Asked::Now(reply) => exchange::answer(header, &respond(reply)),
        Asked::Later(parked) => answer_later(header, async move { respond(parked.await) }),
    }
}

/// Answers with the message that `respond` makes of the replies of several shards, in the order of the calls.
pub(crate) fn answer_all<T: Send + 'static, M: Message + 'static>(
    header: &RequestHeader,
    asked: Vec<impl Into<Asked<T>>>,
    respond: impl FnOnce(Vec<Result<T, Unavailable>>) -> M + Send + 'static,
) -> Handled {
    let asked: Vec<Asked<T>> = asked.into_iter().map(Into::into).collect();
    if asked.iter().all(|asked| matches!(asked, Asked::Now(_))) {
        let now = |asked| match asked {
            Asked::Now(reply) => Some(reply),
            Asked::Later(_) => None,
        };
        return exchange::answer(header, &respond(asked.into_iter().filter_map(now).collect()));
    }
    answer_later(header, async move {
        let mut replies = Vec::with_capacity(asked.len());
        for asked in asked {
            replies.push(asked.answer().await);
        }
        respond(replies)
    })
}

/// Answers with the message when it is there. Later requests of the connection do not wait for it.
pub(crate) fn answer_later<M: Message + 'static>(
    header: &RequestHeader,
    response: impl Future<Output = M> + Send + 'static,
) -> Handled {
    let header = header.clone();
    Ok(Answer::Later(Box::pin(async move { respond_later(&header, &response.await) })))
}

/// If a response cannot be encoded, the error is logged, and the client's request times out.
pub(crate) fn respond_later<M: Message>(header: &RequestHeader, response: &M) -> net::Response {
    exchange::respond(header, response, Vec::new()).unwrap_or_else(|error| {
        tracing::error!(code = "program-error", message = M::NAME, %error, "a response could not be encoded");
        net::Response::default()
    })
}
