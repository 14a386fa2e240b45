//! The task: one request `_bulk` at a time. A record is taken only when the server has answered for it.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use connect_model::DataError;
use connect_model::settings::{Problems, Settings};
use connector::{
    Connector, Fault, Feedback, Flush, Origin, Positions, Sink, SinkRecord, Step, Task, TaskContext,
};
use http_service::retry_after;
use web::client::Method;

use crate::action::Action;
use crate::cluster::Cluster;
use crate::indexes::Indexes;
use crate::outcome::{Answer, BULK, Outcome};
use crate::rules::Rules;

const COMMIT_INTERVAL: Duration = Duration::from_secs(1);
/// The default limit of both servers.
const REQUEST_BYTES_MAX: usize = 100 << 20;

#[derive(Clone)]
pub(crate) struct SearchSink {
    cluster: Cluster,
    rules: Arc<Rules>,
    indexes: Indexes,
    records_max: usize,
    bytes_max: usize,
    /// The limit of the next request. It is halved when a whole request fails, and then grows again.
    window_bytes: usize,
    backoff: Duration,
    on_invalid: Treatment,
    on_malformed: Treatment,
    on_outdated: Treatment,
    /// The records so far whose positions were in use as ids.
    repeated: u64,
}

/// What becomes of a record that is not written.
#[derive(Clone, Copy)]
enum Treatment {
    Reject,
    Ignore,
    /// With the number of records so far.
    Warn(u64),
}

impl SearchSink {
    pub(crate) fn new(cluster: Cluster, rules: Rules, settings: &Settings) -> Result<Self, Problems> {
        let treatment = |key| match settings.text(key) {
            Some("ignore") => Treatment::Ignore,
            Some("warn" | "true") => Treatment::Warn(0),
            _ => Treatment::Reject,
        };
        // A worker that tolerates bad records goes on, too, and also counts them and writes the dead letters.
        let of_bad = |key| {
            if settings.text("errors.tolerance") == Some("all") { Treatment::Reject } else { treatment(key) }
        };
        let bytes_max = settings.get::<i32>("bulk.size.bytes")?.try_into().unwrap_or(REQUEST_BYTES_MAX);
        Ok(Self {
            cluster,
            rules: rules.into(),
            indexes: Indexes::default(),
            records_max: settings.get("batch.size")?,
            bytes_max,
            window_bytes: bytes_max,
            backoff: Duration::from_millis(settings.get("retry.backoff.ms")?),
            on_invalid: of_bad("drop.invalid.message"),
            on_malformed: of_bad("behavior.on.malformed.documents"),
            on_outdated: treatment("behavior.on.version.conflict"),
            repeated: 0,
        })
    }

    /// An action for each of the first records. Records that give no action are removed, up to one that is rejected.
    fn next_actions(&mut self, records: &mut VecDeque<SinkRecord>, feedback: &mut Feedback) -> Vec<Action> {
        let (mut actions, mut size_bytes) = (Vec::new(), 0);
        while let Some(record) = records.get(actions.len())
            && actions.len() < self.records_max
            && feedback.rejected.is_empty()
        {
            match Action::of(&self.rules, record) {
                Ok(Some(action))
                    if !actions.is_empty() && size_bytes + action.lines.len() > self.window_bytes =>
                {
                    break;
                }
                Ok(Some(action)) => {
                    size_bytes += action.lines.len();
                    actions.push(action);
                    continue;
                }
                Ok(None) => {}
                Err(error) => self.on_invalid.apply_to_bad(record, error, feedback),
            }
            records.remove(actions.len());
        }
        actions
    }

    /// An outcome for each action, or none if they have to be sent in smaller requests.
    async fn send(&mut self, actions: &[Action], feedback: &mut Feedback) -> Result<Vec<Outcome>, Fault> {
        let mut body = Vec::new();
        for action in actions {
            self.indexes.prepare(&self.cluster, &self.rules, action).await?;
            body.extend_from_slice(&action.lines);
        }
        let window_bytes = std::mem::replace(&mut self.window_bytes, body.len() / 2);
        let response = self.cluster.send(Method::POST, BULK, body).await?;
        let (status, answer) = (response.status(), Answer::read(response.body()));
        let refusal = self.cluster.node().refusal(status);
        if status == 413 || status == 400 && answer.blames_a_document() {
            return Ok(Vec::from_iter(
                (actions.len() == 1).then(|| Outcome::Malformed(DataError::new(refusal.cause))),
            ));
        }
        if !status.is_success() {
            feedback.retry_after = feedback.retry_after.max(retry_after(&response));
            return Err(refusal);
        }
        self.window_bytes = self.bytes_max.min(window_bytes + window_bytes / 4 + 1024);
        answer.outcomes(actions).ok_or_else(|| {
            Fault::lasting(
                refusal.cause + ", but not for each document",
                "name OpenSearch or Elasticsearch in connection.url",
            )
        })
    }

    async fn write(
        &mut self,
        records: &mut VecDeque<SinkRecord>,
        feedback: &mut Feedback,
    ) -> Result<(), Fault> {
        let actions = self.next_actions(records, feedback);
        if actions.is_empty() {
            return Ok(());
        }
        let (mut outcomes, mut first_fault) = (self.send(&actions, feedback).await?.into_iter(), None);
        records.retain(|record| {
            match outcomes.next() {
                None => return true,
                Some(Outcome::Failed(fault)) => {
                    first_fault.get_or_insert(fault);
                    return true;
                }
                Some(Outcome::Written) => {}
                Some(Outcome::Malformed(error)) => self.on_malformed.apply_to_bad(record, error, feedback),
                Some(Outcome::Outdated(error)) => self.on_outdated.apply(record, error, feedback),
                Some(Outcome::Repeated) => self.warn_of_repetition(&record.origin),
            }
            false
        });
        first_fault.map_or(Ok(()), |fault| Err(fault.about(self.cluster.node().name())))
    }

    fn warn_of_repetition(&mut self, Origin { partition, offset, .. }: &Origin) {
        self.repeated += 1;
        if self.repeated.is_power_of_two() {
            let help = "harmless after a crash or a retry; if the topic was created again, documents are lost: write to a new index";
            tracing::warn!(%partition, %offset, count = self.repeated, help, "the id of a record is already in use");
        }
    }
}

impl Treatment {
    /// Dedupe has to let the correction of a bad record pass, but not the copy of an outdated one.
    fn apply_to_bad(&mut self, record: &SinkRecord, error: DataError, feedback: &mut Feedback) {
        if !matches!(self, Self::Reject) {
            feedback.dropped.push(record.origin.clone());
        }
        self.apply(record, error, feedback);
    }

    fn apply(&mut self, SinkRecord { origin, .. }: &SinkRecord, error: DataError, feedback: &mut Feedback) {
        match self {
            Self::Reject => feedback.rejected.push((origin.clone(), error)),
            Self::Ignore => {}
            Self::Warn(count) => {
                *count += 1;
                if count.is_power_of_two() {
                    tracing::warn!(partition = %origin.partition, offset = %origin.offset, %error, count, "a record is not indexed");
                }
            }
        }
    }
}

impl Connector for SearchSink {
    fn open<'a>(&'a self, task: &'a TaskContext<'a>) -> Step<'a, Task> {
        let mut sink = self.clone();
        sink.cluster.advance(task.number as usize);
        Box::pin(async { Ok(Task::Sink(Box::new(sink))) })
    }
}

impl Sink for SearchSink {
    fn put<'a>(&'a mut self, records: &'a mut VecDeque<SinkRecord>, feedback: &'a mut Feedback) -> Step<'a> {
        (feedback.flush_within, feedback.retry_after) = (Some(COMMIT_INTERVAL), Some(self.backoff));
        Box::pin(async { self.write(records, feedback).await.inspect_err(|_| self.cluster.advance(1)) })
    }

    fn flush<'a>(&'a mut self, _: Flush, _: &'a mut Positions, _: &'a mut Feedback) -> Step<'a> {
        Box::pin(async { Ok(()) })
    }
}
