//! Consumer instances. An instance is in the memory of one server, and only its login can find it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use client::ClientError;
use client::consumer::{Consumer, OffsetReset};
use io::BoxFuture;
use serde::Deserialize;

use super::auto_commit::AutoCommit;
use crate::call::{Answer, Call, escaped, no_content};
use crate::error::{ApiError, Code, Result};
use crate::format::Format;
use crate::json::object;
use crate::lease::{Held, Lease, Leased, Opened};

/// A poll keeps its instance from being closed, so its time has a limit.
const WAIT_MAX: Duration = Duration::from_secs(60);

const NAME_BYTES_MAX: usize = 1000;

pub(super) struct Instance {
    pub(super) consumer: Consumer,
    pub(super) format: Format,
    /// The longest time of a poll.
    pub(super) wait: Duration,
    /// A poll returns early when its keys and values have more bytes.
    pub(super) enough_bytes: usize,
    auto_commit: Option<AutoCommit>,
}

impl Instance {
    /// Commits the records of earlier answers, if commits are automatic. Each request that can lose partitions begins with this.
    pub(super) async fn commit_answered(&mut self) {
        if let Some(auto_commit) = &mut self.auto_commit {
            auto_commit.commit(&self.consumer).await;
        }
    }
}

impl Leased for Instance {
    fn close(self) -> BoxFuture<'static, Result<(), ClientError>> {
        Box::pin(async move {
            let answered = self.auto_commit.map(|_| self.consumer.positions()).unwrap_or_default();
            let committed = self.consumer.commit_sync(answered).await;
            committed.and(self.consumer.close().await)
        })
    }
}

#[derive(Deserialize)]
struct Setting(#[serde(deserialize_with = "crate::fields::scalar")] Option<String>);

pub(crate) async fn create(mut call: Call) -> Answer {
    let given: BTreeMap<String, Setting> = call.optional_body().await?.unwrap_or_default();
    let (user, group) = (&call.user, call.path.text("group"));
    let settings = user.settings();
    let mut config = settings.consumer.clone();
    config.group_id = Some(group.to_owned());
    let (mut name, mut format) = (None, Format::Binary);
    let (mut wait, mut enough_bytes) = (settings.poll_wait, settings.poll_enough_bytes);
    for (key, value) in given.into_iter().filter_map(|(key, value)| Some((key, value.0?))) {
        let word = value.to_ascii_lowercase();
        let applied = match key.as_str() {
            // `id` comes first in the map, and wins.
            "id" | "name" => {
                (1..=NAME_BYTES_MAX).contains(&value.len()).then(|| _ = name.get_or_insert(value.clone()))
            }
            "format" => Format::named(&word).filter(|it| *it != Format::Text).map(|it| format = it),
            "auto.offset.reset" => offset_reset(&word).map(|it| config.offset_reset = it),
            "auto.commit.enable" | "enable.auto.commit" => {
                word.parse().ok().map(|it| config.enable_auto_commit = it)
            }
            "fetch.min.bytes" | "responseMinBytes" => {
                crate::settings::bytes_or_never(&word).map(|it| enough_bytes = it)
            }
            "consumer.request.timeout.ms" | "requestWaitMs" => {
                word.parse().ok().map(|ms| wait = Duration::from_millis(ms))
            }
            _ => return Err(Code::InvalidConsumer.because(format!("an instance has no setting {key}"))),
        };
        applied.ok_or_else(|| Code::InvalidConsumer.because(format!("{key} cannot be {value:?}")))?;
    }
    let name =
        name.unwrap_or_else(|| format!("{}{}", settings.instance_prefix, user.common.entropy.new_id()));
    let wait = wait.min(WAIT_MAX);
    let auto_commit = std::mem::take(&mut config.enable_auto_commit).then(AutoCommit::default);
    let create = || Instance {
        consumer: Consumer::new(user.login.client(), config),
        format,
        wait,
        enough_bytes,
        auto_commit,
    };
    if let Opened::Existing(_) =
        Lease::open(user, (group.to_owned(), name.clone()), settings.instance_idle_time, create)?
    {
        return Err(Code::InstanceExists.because(format!("the group has an instance {name} already")));
    }
    let url = format!("{}/consumers/{}/instances/{}", call.base_url(), escaped(group), escaped(&name));
    call.ok(&object! { "instance_id": name, "base_uri": url })
}

fn offset_reset(word: &str) -> Option<OffsetReset> {
    match word {
        "earliest" | "smallest" => Some(OffsetReset::Earliest),
        "latest" | "largest" => Some(OffsetReset::Latest),
        "none" => Some(OffsetReset::Fail),
        _ => client::settings::iso_duration(&word.strip_prefix("by_duration:")?.to_ascii_uppercase())
            .map(OffsetReset::ByDuration),
    }
}

pub(crate) async fn delete(call: Call) -> Answer {
    let closed = lease(&call)?.close(&call.user).await;
    closed.map_err(|error| error.about("the instance is deleted, but its last commit has failed"))?;
    no_content()
}

/// The instance in the path, after its earlier requests.
#[io::boxed]
pub(super) async fn held(call: &Call) -> Result<Held<Instance>> {
    lease(call)?.hold().await.ok_or_else(unknown)
}

fn lease(call: &Call) -> Result<Arc<Lease<Instance>>> {
    let key = (call.path.text("group").to_owned(), call.path.text("instance").to_owned());
    Lease::find(&call.user, &key).ok_or_else(unknown)
}

fn unknown() -> ApiError {
    Code::UnknownResource
        .because("no such consumer instance: it has expired, or belongs to another server or login")
}
