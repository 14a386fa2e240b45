//! Fetches that do not wait for a stopped clock. A waiting fetch blocks the later requests of its connection, such as a seek or a close.

use std::thread;
use std::time::Duration;

use handlers::exchange::decode;
use net::{CloseReason, Request};
use protocol::messages::fetch_request::FetchRequest;
use protocol::messages::share_fetch_request::ShareFetchRequest;
use protocol::{Message, Writer, api};
use tokio::sync::oneshot;

/// Keeps an idle consumer from using a whole core.
const PAUSE: Duration = Duration::from_millis(10);

/// Delays a fetch briefly in real time, and removes its wait. Other requests are returned as they are.
pub(super) async fn without_wait(request: Request) -> Result<Request, CloseReason> {
    let request = match request.header.api_key {
        api::FETCH => changed(request, |fetch: &mut FetchRequest| fetch.max_wait_ms = 0)?,
        api::SHARE_FETCH => changed(request, |fetch: &mut ShareFetchRequest| fetch.max_wait_ms = 0)?,
        _ => return Ok(request),
    };
    let (passed, has_passed) = oneshot::channel::<()>();
    // The clock cannot advance while one of the runtime's own threads is busy.
    drop(thread::Builder::new().spawn(move || {
        #[expect(clippy::disallowed_methods, reason = "the timers of the runtime stand still")]
        thread::sleep(PAUSE);
        drop(passed);
    }));
    let _ = has_passed.await;
    Ok(request)
}

fn changed<M: Message>(request: Request, change: impl FnOnce(&mut M)) -> Result<Request, CloseReason> {
    let (mut message, mut writer) = (decode(&request)?, Writer::new());
    change(&mut message);
    message
        .encode(&mut writer, request.header.api_version)
        .map_err(|error| CloseReason::refused(error.to_string()))?;
    Ok(Request { body: writer.into_bytes(), ..request })
}
