//! `milena topic storage`. The command only changes settings and watches: the cluster carries a switch out by itself.

use std::iter::once;
use std::time::Duration;

use clap::{Args, ValueEnum};
use client::ClientError;
use client::admin::{Admin, ConfigResource, ResourceType};
use config::StorageMode;
use operations::arguments::{ChangeArguments, ClusterArguments};
use operations::caller::Caller;
use operations::connect::with_short_timeouts;
use operations::tiering::reports::{MODES, StorageReports, wait_item};
use operations::{completion, first_few, missing};
use terminal::failure::{Failure, FailureClass};
use terminal::output::{Report, Value, View};
use tokio::time::{Instant, sleep};
use types::ErrorCode;
use waits::Explanation;

use super::storage_plan::Storage;

const PAUSE: Duration = Duration::from_millis(200);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);
/// How long the cluster may give no answer, before the command leaves the switch to itself.
const OUTAGE_MAX: Duration = Duration::from_secs(300);

#[derive(Args, Clone, Debug)]
pub struct StorageArguments {
    /// The topic.
    #[arg(add = completion::topics())]
    pub topic: String,

    /// The new mode; clients keep running during the switch. Without it, the command shows the mode.
    pub mode: Option<Mode>,

    /// Do not wait for the end of the switch; the command without a mode shows the progress.
    #[arg(long, requires = "mode")]
    pub no_wait: bool,

    #[command(flatten)]
    pub change: ChangeArguments,
}

/// In the order of [`MODES`].
#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum Mode {
    /// All records are on the disks of the replicas
    Local,
    /// Closed segments are copied to remote storage
    Tiered,
    /// New records go to remote storage immediately
    Diskless,
}

pub(crate) fn storage(arguments: &StorageArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let StorageArguments { topic, change, .. } = arguments;
    let wanted = arguments.mode.map(|mode| MODES[mode as usize]);
    let (storage, waits) = caller.ask(&change.ask, async |admin| {
        missing::answered(
            admin,
            admin.describe_topics(std::slice::from_ref(topic)).await?.remove(topic).transpose(),
        )
        .await?;
        let mut storage = read(admin, topic).await?;
        if let Some(target) = wanted {
            begin(admin, arguments, caller, &storage, target).await?;
            if !change.dry_run {
                storage = follow(admin, arguments, caller, target).await?;
            }
        }
        let waits =
            if storage.mode().is_switching() { obstacles(admin, topic, caller).await } else { Vec::new() };
        Ok((storage, waits))
    })?;
    let (mode, target) = (storage.mode(), wanted.unwrap_or(storage.target()));
    let text = match target == storage.target() {
        true => progress(topic, &storage, &waits),
        false => format!("topic {topic} is {}, and would become {}", mode.name(), target.name()),
    };
    let item = Value::object([
        ("name", topic.as_str().into()),
        ("mode", mode.name().into()),
        ("target", target.name().into()),
        ("finished", (mode == target).into()),
        ("waits", Value::list(waits.iter().map(wait_item))),
    ]);
    caller.show(&change.ask, Report::one(item, View::Texts(vec![text])))
}

#[io::boxed]
async fn read(admin: &Admin, topic: &str) -> Result<Storage, ClientError> {
    let described = admin.describe_configs(&[ConfigResource::new(ResourceType::Topic, topic)]).await?;
    let lacking = || ClientError::malformed("DescribeConfigs", "it lacks the topic".to_owned());
    Ok(Storage::of(&described.into_values().next().ok_or_else(lacking)??))
}

async fn begin(
    admin: &Admin,
    arguments: &StorageArguments,
    caller: &Caller<'_>,
    storage: &Storage,
    target: StorageMode,
) -> Result<(), Failure> {
    let (topic, changes) = (&arguments.topic, storage.changes(target));
    if changes.is_empty() {
        return Ok(());
    }
    if config::INTERNAL_TOPICS.contains(&topic.as_str()) {
        let message = format!("topic {topic}: an internal topic is always local");
        return Err(Failure::new(FailureClass::Refused, ErrorCode::InvalidConfig.name(), message));
    }
    let request = once((ConfigResource::new(ResourceType::Topic, topic), changes)).collect();
    let altered = admin.incremental_alter_configs(&request, arguments.change.effect()).await?;
    let Some(error) = altered.into_values().find_map(Result::err) else {
        if target == StorageMode::Local {
            caller.advise(format_args!("each replica needs disk space for all records of {topic}; when they have them, the topic's objects in remote storage are deleted"));
        }
        return Ok(());
    };
    // No feature helps a cluster without remote storage, or one of Apache Kafka. Their errors do not name one.
    if let ClientError::Topic { code: ErrorCode::InvalidConfig, message: Some(message), .. } = &error
        && metadata::refusals::means_feature_off(message)
    {
        let (levels, mut off) = (admin.describe_features().await?, storage.features(target).to_vec());
        off.retain(|name| levels.get(*name).and_then(|it| it.finalized).unwrap_or(0) == 0);
        if !off.is_empty() {
            return Err(features_off(&off, &arguments.change.ask.cluster));
        }
    }
    Err(error.into())
}

fn features_off(features: &[&str], cluster: &ClusterArguments) -> Failure {
    let mut command = format!("milena feature set {}=1", features.join("=1 "));
    let servers = Some(cluster.bootstrap_server.join(",")).filter(|it| !it.is_empty());
    let file = cluster.command_config.as_ref().map(|path| path.display().to_string());
    for (option, value) in
        [("-b", servers), ("--context", cluster.context.clone()), ("--command-config", file)]
    {
        command.extend(value.map(|value| format!(" {option} {}", types::shell::quoted(&value))));
    }
    let message = format!(
        "nothing was changed, because this switch needs a feature that is off. To enable it:\n  {command}\n\
         Then no Apache Kafka node can join the cluster, or start on its directories. For the way back, make diskless topics tiered and \
         compacted ones local, and lower the features; `milena doctor --all` lists these steps"
    );
    Failure::new(FailureClass::Refused, "feature", message)
}

/// Waits until the topic has the mode `target`; with `--no-wait`, until a broker knows that it is on its way.
async fn follow(
    admin: &Admin,
    arguments: &StorageArguments,
    caller: &Caller<'_>,
    target: StorageMode,
) -> Result<Storage, Failure> {
    let (topic, waits) = (&arguments.topic, !arguments.no_wait && matches!(caller, Caller::Shell));
    let (mut answered_at, mut differs_since, mut told) =
        (Instant::now(), None, None::<(StorageMode, Instant)>);
    loop {
        match read(admin, topic).await {
            // The broker may be behind the controller.
            Ok(storage) if storage.target() != target => {
                let patience =
                    if told.is_some() { PROGRESS_INTERVAL } else { arguments.change.ask.cluster.timeout };
                if differs_since.get_or_insert_with(Instant::now).elapsed() > patience {
                    let message = format!(
                        "topic {topic} does not become {}: its settings now ask for {}",
                        target.name(),
                        storage.target().name()
                    );
                    return Err(Failure::runtime("switch-ended", message));
                }
            }
            Ok(storage) if storage.mode() == target || !waits => return Ok(storage),
            Ok(storage) => {
                (answered_at, differs_since) = (Instant::now(), None);
                if told.is_none() {
                    caller.advise("the switch continues if this command is interrupted");
                }
                if told.is_none_or(|(mode, at)| mode != storage.mode() || at.elapsed() >= PROGRESS_INTERVAL) {
                    caller.advise(progress(topic, &storage, &obstacles(admin, topic, caller).await));
                    told = Some((storage.mode(), Instant::now()));
                }
            }
            Err(error) if error.code() == Some(ErrorCode::UnknownTopicOrPartition) => {
                return Err(error.into());
            }
            Err(error)
                if (error.is_retriable() || error.is_about_connection())
                    && answered_at.elapsed() < OUTAGE_MAX => {}
            Err(error) => {
                return Err(Failure::from(error)
                    .with(format_args!("the switch continues: milena topic storage {topic}")));
            }
        }
        sleep(PAUSE).await;
    }
}

/// What a switch waits for.
async fn obstacles(admin: &Admin, topic: &str, caller: &Caller<'_>) -> Vec<Explanation> {
    let asked = StorageReports::ask(&with_short_timeouts(admin), Some(topic), None).await;
    let mut reports = asked
        .inspect_err(|error| caller.warn(format!("the progress is not known: {error}")))
        .unwrap_or_default();
    reports.gaps().for_each(|gap| caller.warn(gap));
    reports.waits.retain(|it| {
        !it.code.starts_with("partition.diskless-") || it.code == "partition.diskless-fill-fails"
    });
    reports.waits
}

fn progress(topic: &str, storage: &Storage, waits: &[Explanation]) -> String {
    let mut text = format!("topic {topic} is {}", storage.mode().name());
    if storage.mode().is_switching() {
        text += &format!(", and becomes {}", storage.target().name());
        if waits.is_empty() {
            text += " when all replicas have confirmed that they are ready";
        }
    }
    for wait in waits {
        text += &format!(
            "\n{}",
            Explanation { evidence: first_few::named(&wait.evidence).collect(), ..wait.clone() }
        );
    }
    text
}
