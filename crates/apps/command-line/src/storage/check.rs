//! `milena storage check`.

use clap::Args;
use io::{Blocking, Clock, Disk};
use operations::arguments::OutputArguments;
use remote_storage::check::{self, Findings, Step};
use remote_storage::settings::Place;
use remote_storage::{Cause, SettingError, StoreError, StoreSettings};
use terminal::failure::{Failure, FailureClass};
use terminal::output::{Column, Report, Value, View, column, words};

use super::NodeArguments;

const FACTS: &[Column] =
    &[column("store", "name"), column("prefix", "prefix"), column("credentials", "credentials")];

const STEPS: &[Column] = &[column("STEP", "name"), column("OUTCOME", "outcome"), column("TIME", "time_ms")];

const WARNINGS: &[Column] = &[column("WARNING", "warning")];

/// S3 refuses requests at three times this difference of clocks.
const CLOCK_TOLERANCE_MS: i64 = 5 * 60_000;

#[derive(Args, Clone, Debug)]
pub struct CheckArguments {
    /// The node.
    #[command(flatten)]
    pub node: NodeArguments,

    /// The output format.
    #[command(flatten)]
    pub output: OutputArguments,
}

pub(crate) fn check(arguments: &CheckArguments) -> Result<(), Failure> {
    let wrong = |error: SettingError| Failure::usage("remote-storage", error);
    let settings =
        StoreSettings::read(&arguments.node.written()?, &|name| std::env::var(name).ok()).map_err(wrong)?;
    let store = cloud_storage::open_store(&settings, &Disk::Real, Blocking::Threads, &Clock::System)
        .map_err(wrong)?;
    cloud_storage::open_segments(&settings, store.clone(), &Disk::Real, Blocking::Threads).map_err(wrong)?;
    let (runtime, entropy) = (connection::runtime()?, connection::entropy()?);
    let findings = connection::block_on(&runtime, check::check(&*store, &settings, &Clock::System, &entropy));
    let item = Value::object([
        ("name", settings.address().into()),
        ("prefix", Some(settings.written_prefix()).filter(|it| !it.is_empty()).into()),
        ("credentials", settings.origin_of_credentials().into()),
        ("clock_ahead_ms", findings.clock_ahead_ms.into()),
        ("steps", Value::list(Step::ALL.map(|step| row(step, &findings)))),
        (
            "warnings",
            Value::list(warnings(&settings, &findings).map(|text| Value::object([("warning", text.into())]))),
        ),
    ]);
    let view = View::Pages { facts: FACTS, tables: &[("steps", STEPS), ("warnings", WARNINGS)] };
    Report::one(item, view).print(&arguments.output.output)?;
    let failed = findings.steps.iter().filter_map(|(step, outcome)| Some((*step, outcome.as_ref().err()?)));
    Failure::of_all(failed.map(|(step, error)| failure(step, error, &settings)))
}

fn row(step: Step, findings: &Findings) -> Value {
    let outcome = findings.steps.iter().find(|(tried, _)| *tried == step).map(|(_, outcome)| outcome);
    let time = outcome.and_then(|it| i64::try_from(it.as_ref().ok()?.as_millis()).ok());
    Value::object([
        ("name", step.name().into()),
        ("outcome", outcome.map_or("not tried", |it| if it.is_ok() { "works" } else { "fails" }).into()),
        ("time_ms", time.map(Value::duration_ms).into()),
    ])
}

fn warnings(settings: &StoreSettings, findings: &Findings) -> impl Iterator<Item = String> {
    let unknown = settings.unknown.iter().map(|key| format!("{key} has no effect"));
    let clock = findings.clock_ahead_ms.map(i64::saturating_abs).filter(|ms| *ms > CLOCK_TOLERANCE_MS);
    let clock = clock.map(|ms| {
        format!("the clocks of this machine and of object storage differ by {}", words::duration_ms(ms))
    });
    unknown.chain(clock).chain(findings.left.iter().map(|key| format!("the object {key} is left: delete it")))
}

fn failure(step: Step, error: &StoreError, settings: &StoreSettings) -> Failure {
    let name = step.name();
    let (class, advice) = match error.cause {
        Cause::Denied => match &settings.place {
            Place::Bucket(bucket) => (FailureClass::Denied, format!("allow {}", step.permissions(&bucket.cloud))),
            Place::Directory(_) => (FailureClass::Denied, "run this as the user of the node, who has to read and write there".to_owned()),
        },
        Cause::Credentials => (FailureClass::Denied, "see above where they come from".to_owned()),
        Cause::NoBucket => (FailureClass::NotFound, "create it".to_owned()),
        Cause::WrongRegion => (FailureClass::Refused, "correct storage.s3.region".to_owned()),
        Cause::Clock => (FailureClass::Refused, "set the clock of this machine".to_owned()),
        Cause::Away if settings.is_s3() => (
            FailureClass::Unreachable,
            "check storage.s3.endpoint.url; most servers of your own need storage.s3.path.style.access.enabled=true".to_owned(),
        ),
        Cause::Away if settings.is_bucket() => (FailureClass::Unreachable, "check its address above".to_owned()),
        _ => return Failure::runtime("remote-storage", error).about(name),
    };
    Failure::new(class, "remote-storage", error).about(name).with(advice)
}
