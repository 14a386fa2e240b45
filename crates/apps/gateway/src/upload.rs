//! A stream of records in, and a line for each of them out, in the same order. Reading continues while earlier records are on their way.

use std::mem::take;

use client::producer::Delivery;
use tokio::sync::mpsc;
use web_api::{Broken, Response, Sink};

use crate::error::{ApiError, Result};
use crate::json::Json;
use crate::user::User;

/// The number of records of one stream that can be without a report.
const UNREPORTED_MAX: usize = 4096;

/// Reports are sent in parts of about this size, or earlier if no more are ready.
const PART_BYTES: usize = 32 << 10;

/// A record that was given to the producer, or was refused before that.
pub(crate) struct Submitted {
    pub(crate) delivery: Result<Delivery>,
    /// The fields of the report that are known already.
    pub(crate) known: Json,
}

/// The body of a request, in one format.
pub(crate) trait Upload: Send + 'static {
    /// Reads and sends the next record; `None` at the end of the body. After an error, the rest of the body is not read.
    fn submit_next(&mut self) -> impl Future<Output = Result<Option<Submitted>>> + Send;

    /// Waits for the result of a record.
    fn report(submitted: Submitted) -> impl Future<Output = Json> + Send;
}

/// If the body is not read to its end, the last line has the reason, and the response breaks.
pub(crate) fn respond<U: Upload>(user: User, media_type: &'static str, mut upload: U) -> Response {
    Response::stream(media_type, |sink| async move {
        let (queue, queued) = mpsc::channel(UNREPORTED_MAX);
        let submitting = async move {
            // The place is reserved first, so that an interruption leaves no record without its report.
            while let Ok(place) = queue.reserve().await
                && let Some(submitted) = upload.submit_next().await?
            {
                place.send(submitted);
            }
            Ok::<(), ApiError>(())
        };
        let reading = async {
            tokio::select! {
                biased;
                reason = user.interruption(&sink) => Err(reason),
                read = submitting => read,
            }
        };
        let (read, reported) = tokio::join!(reading, report_all::<U>(queued, &sink));
        let Err(reason) = read else { return reported };
        sink.send([&reason.json().0[..], b"\n"].concat()).await.and(Err(Broken))
    })
}

async fn report_all<U: Upload>(mut queued: mpsc::Receiver<Submitted>, sink: &Sink) -> Result<(), Broken> {
    let (mut part, mut records) = (Vec::new(), Vec::new());
    while queued.recv_many(&mut records, UNREPORTED_MAX).await > 0 {
        for submitted in records.drain(..) {
            let will_wait = submitted.delivery.as_ref().is_ok_and(|delivery| !delivery.is_done());
            if part.len() >= PART_BYTES || (will_wait && !part.is_empty()) {
                sink.send(take(&mut part)).await?;
            }
            part.extend_from_slice(&U::report(submitted).await.0);
            part.push(b'\n');
        }
        sink.send(take(&mut part)).await?;
    }
    Ok(())
}
