//! `milena feature set`.

use std::collections::BTreeMap;

use clap::Args;
use client::admin::{FeatureDirection, FeatureUpdate};
use metadata::MetadataVersion;
use operations::arguments::{ChangeArguments, key_value};
use operations::caller::Caller;
use operations::{completion, missing};
use terminal::failure::Failure;
use terminal::output::suggest::{nearest, or_nearest};
use terminal::output::{Report, Value, View};

#[derive(Args, Clone, Debug)]
pub struct SetArguments {
    /// Features and their levels; 0 disables a feature. The level of metadata.version may be a release, such as
    /// 4.2.
    #[arg(
        required_unless_present = "release_version",
        value_name = "NAME=LEVEL",
        value_parser = one_level,
        add = completion::features()
    )]
    pub levels: Vec<(String, i16)>,

    /// Set all features except kraft.version to the levels of this release, such as 4.2.
    #[arg(short = 'r', long, value_name = "RELEASE", value_parser = release, conflicts_with = "levels")]
    pub release_version: Option<MetadataVersion>,

    /// Allow a lower level if no metadata is lost.
    #[arg(long)]
    pub downgrade: bool,

    /// Allow a lower level, even if metadata is lost.
    #[arg(long = "unsafe", requires = "downgrade")]
    pub is_unsafe: bool,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn set(arguments: &SetArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let direction = match (arguments.downgrade, arguments.is_unsafe) {
        (false, _) => FeatureDirection::Upgrade,
        (true, false) => FeatureDirection::SafeDowngrade,
        (true, true) => FeatureDirection::UnsafeDowngrade,
    };
    let update = |level: &i16| FeatureUpdate { level: *level, direction };
    let mut levels: BTreeMap<String, i16> = match arguments.release_version {
        Some(version) => metadata::release_levels(version).into_iter().collect(),
        None => arguments.levels.iter().cloned().collect(),
    };
    if arguments.release_version.is_some() && !arguments.downgrade {
        // An upgrade disables nothing.
        levels.retain(|_, level| *level > 0);
    }
    let updates: BTreeMap<String, FeatureUpdate> =
        levels.iter().map(|(name, level)| (name.clone(), update(level))).collect();
    caller.ask(&arguments.change.ask, async |admin| {
        let known = admin.describe_features().await?;
        // Nodes list Milena's own features only while they are on.
        let known = || known.keys().map(String::as_str).chain(metadata::OWN_FEATURES);
        if let Some(name) = updates.keys().find(|name| known().all(|it| it != *name)) {
            let nearest = nearest(name, known());
            let message = format!("the cluster does not have the feature {name}{}", or_nearest(nearest));
            return Err(Failure::not_found("feature", message));
        }
        let updated = admin.update_features(&updates, arguments.change.effect()).await?;
        Failure::of_all(missing::settle(admin, updated).await.1)
    })?;
    let outcome = arguments.change.done("set");
    let items = updates.iter().map(|(name, update)| {
        let level = i32::from(update.level).into();
        Value::object([
            ("name", name.as_str().into()),
            ("level", level),
            ("outcome", outcome.as_str().into()),
        ])
    });
    let view = View::Sentences("feature {name} {outcome} to {level}");
    caller.show(&arguments.change.ask, Report::many(items.collect(), view))
}

fn one_level(text: &str) -> Result<(String, i16), String> {
    let (name, level) = key_value::parse(text)?;
    match level.trim().parse() {
        Ok(level) => Ok((name, level)),
        Err(_) if name == MetadataVersion::FEATURE => Ok((name, release(level.trim())?.level())),
        Err(_) => Err("a level is a number".to_owned()),
    }
}

fn release(text: &str) -> Result<MetadataVersion, String> {
    let version = MetadataVersion::from_name(text).filter(|it| *it <= MetadataVersion::LATEST_PRODUCTION);
    version.ok_or_else(|| {
        let (oldest, newest) = (MetadataVersion::MIN, MetadataVersion::LATEST_PRODUCTION);
        format!("the release does not exist: metadata.version goes from {oldest} to {newest}")
    })
}
