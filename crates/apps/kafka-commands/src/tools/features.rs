//! `kafka-features` (KIP-584, KIP-1022).

use std::collections::BTreeMap;

use client::admin::{Admin, Effect, FeatureDirection, FeatureUpdate};
use metadata::MetadataVersion;
use types::NodeId;

use crate::connect::{self, COMMAND_CONFIG, CONTROLLER, SERVER};
use crate::exception::{Exception, Outcome, Stop, failed};
use crate::print::{self, or};
use crate::syntax::verbs::{Refusal, Verb, verb};
use crate::syntax::{Flag, Options, switch, value};
use crate::{releases, say};

const METADATA: Flag = value("metadata", "RELEASE", "The earlier way to set metadata.version alone.");
const RELEASE: Flag = value("release-version", "RELEASE", "The levels of a release, such as 4.1 or 4.1-IV0.");
const FEATURE: Flag = value("feature", "NAME=LEVEL", "The level of a feature; may be repeated.");
const UNSAFE: Flag = switch("unsafe", "Also if metadata is lost by it.");
const DRY_RUN: Flag = switch("dry-run", "Only ask whether it is possible.");

const COMMAND: Verb = verb(
    "kafka-features",
    "Prints and changes the feature levels of a cluster.",
    &[SERVER, CONTROLLER, COMMAND_CONFIG],
)
.at_most_one_of(&[SERVER.name, CONTROLLER.name])
.with_verbs(&[
    verb("describe", "Print the levels.", &[value("node-id", "ID", "Ask this node.").integer(32)]),
    verb("upgrade", "Raise levels.", &[METADATA, RELEASE, FEATURE, DRY_RUN]),
    verb("downgrade", "Lower levels.", &[METADATA, RELEASE, FEATURE, UNSAFE, DRY_RUN]),
    verb(
        "disable",
        "Switch features off.",
        &[value("feature", "NAME", "A feature; may be repeated."), UNSAFE, DRY_RUN],
    ),
    verb("version-mapping", "Print the levels of a release; needs no cluster.", &[RELEASE]),
    verb(
        "feature-dependencies",
        "Print what a level needs of other features; needs no cluster.",
        &[FEATURE.required()],
    ),
]);

pub(crate) fn run(words: &[String]) -> Outcome {
    let (verb, options) = COMMAND.try_parse(words).map_err(|refusal| match refusal {
        Refusal::Mistake(mistake) => command_line_error(&mistake),
        Refusal::Help | Refusal::Version => Stop::Exit(0),
    })?;
    match verb {
        "version-mapping" => return releases::print_mapping(options.one(RELEASE.name)?),
        "feature-dependencies" => {
            return options.all(FEATURE.name).into_iter().try_for_each(|text| {
                let (feature, level) = releases::name_and_level(text)?;
                releases::print_dependencies(
                    feature,
                    level,
                    format!("No feature:{feature} with feature level {level}"),
                )
            });
        }
        _ => {}
    }
    if let Some(mistake) = connect::missing_cluster(&options) {
        return Err(command_line_error(mistake));
    }
    let admin = connect::admin(&options)?;
    connect::run(async {
        if verb == "describe" {
            describe(&admin, &options).await
        } else {
            update(&admin, verb, &options).await
        }
    })
}

fn command_line_error(mistake: &str) -> Stop {
    print::error(format_args!("Command line error: {mistake}. Type --help for help."));
    Stop::Exit(1)
}

async fn describe(admin: &Admin, options: &Options) -> Outcome {
    let node = options.number("node-id")?.map(NodeId);
    if let Some(node) = node.filter(|node| node.0 < 0) {
        return Err(failed(format!("Invalid node id {node}: must be non-negative.")));
    }
    connect::reach(admin, "describeFeatures").await?;
    let versions = admin.describe_versions(node).await?;
    for (feature, levels) in &versions.features {
        let Some((oldest, newest)) = levels.supported else { continue };
        let [oldest, newest, finalized] =
            [oldest, newest, levels.finalized.unwrap_or(0)].map(|level| match feature.as_str() {
                MetadataVersion::FEATURE => or(
                    MetadataVersion::from_level(level).map(MetadataVersion::name),
                    &format!("UNKNOWN {level}"),
                ),
                _ => level.to_string(),
            });
        say!(
            "Feature: {feature:40}  SupportedMinVersion: {oldest:15}  SupportedMaxVersion: {newest:15}  \
             FinalizedVersionLevel: {finalized:15}  Epoch: {}",
            or(versions.features_epoch, "-")
        );
    }
    Ok(())
}

/// The levels that the options ask for.
fn wanted<'a>(verb: &str, options: &'a Options) -> Outcome<BTreeMap<&'a str, i16>> {
    let mut levels = BTreeMap::new();
    if let Some(release) = options.one(RELEASE.name)? {
        if options.count(&[METADATA.name, FEATURE.name]) > 0 {
            return Err(failed("Can not specify `release-version` with other feature flags."));
        }
        let version = releases::version(release, MetadataVersion::LATEST_KNOWN)?;
        levels.extend(
            releases::levels(version).into_iter().filter(|(_, level)| verb != "upgrade" || *level > 0),
        );
        levels.insert(MetadataVersion::FEATURE, version.level());
    }
    if let Some(release) = options.one(METADATA.name)? {
        say!(" `metadata` flag is deprecated and may be removed in a future release.");
        levels.insert(
            MetadataVersion::FEATURE,
            releases::version(release, MetadataVersion::LATEST_KNOWN)?.level(),
        );
    }
    for text in options.all(FEATURE.name) {
        let (feature, level) = if verb == "disable" { (text, 0) } else { releases::name_and_level(text)? };
        if verb == "upgrade" && level == 0 {
            return Err(failed(
                "The upgradeType flag should be set to SAFE_DOWNGRADE or UNSAFE_DOWNGRADE when the provided maxVersionLevel:0 is < 1.",
            ));
        }
        if levels.insert(feature, level).is_some() {
            return Err(failed(format!("Feature {feature} was specified more than once.")));
        }
    }
    if levels.is_empty() {
        Err(failed(format!("You must specify at least one feature to {verb}")))
    } else {
        Ok(levels)
    }
}

async fn update(admin: &Admin, verb: &str, options: &Options) -> Outcome {
    let levels = wanted(verb, options)?;
    let direction = match verb {
        "upgrade" => FeatureDirection::Upgrade,
        _ if options.has(UNSAFE.name) => FeatureDirection::UnsafeDowngrade,
        _ => FeatureDirection::SafeDowngrade,
    };
    let (effect, is_done, is_refused) = if options.has(DRY_RUN.name) {
        (Effect::ValidateOnly, "can be", "Can not")
    } else {
        (Effect::Apply, "was", "Could not")
    };
    let updates = levels
        .iter()
        .map(|(feature, level)| ((*feature).to_owned(), FeatureUpdate { level: *level, direction }))
        .collect();
    connect::reach(admin, "updateFeatures").await?;
    let outcomes = admin.update_features(&updates, effect).await;
    let mut failures = 0;
    for (feature, level) in &levels {
        let to = if verb == "disable" { String::new() } else { format!(" to {level}") };
        match outcomes.as_ref().map_or_else(Some, |outcomes| outcomes.get(*feature)?.as_ref().err()) {
            None => say!("{feature} {is_done} {verb}d{to}."),
            Some(error) => {
                say!("{is_refused} {verb} {feature}{to}. {}", Exception::from(error).message);
                failures += 1;
            }
        }
    }
    if failures == 0 {
        Ok(())
    } else {
        Err(failed(format!("{failures} out of {} operation(s) failed.", levels.len())))
    }
}
