//! `milena storage format`: writes the same files as `kafka-storage format` of Apache Kafka, except for times and ids.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use clap::Args;
use io::{Clock, Disk, Entropy};
use metadata::{MetadataRecord, MetadataVersion};
use operations::arguments::{OutputArguments, key_value};
use quorum::format::{Bootstrap, FormatOptions, NewQuorum, format_fresh};
use storage::log_dirs::DataDirectory;
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};

use super::directory::{DirectoryState, FoundDirectory};
use super::{NodeArguments, add_scram, directories, initial_controllers};
use crate::settings::NodeSettings;

#[derive(Args, Clone, Debug)]
pub struct FormatArguments {
    /// The cluster's id, which must be the same for all of its nodes [default: CLUSTER_ID of the environment,
    /// else milena.cluster.id of the settings, else a random one].
    #[arg(short = 't', long, value_name = "ID")]
    pub cluster_id: Option<String>,

    /// Format a single node, which is the only voter. This is the default.
    #[arg(short = 's', long, conflicts_with = "no_initial_controllers")]
    pub standalone: bool,

    /// Format a node that joins the quorum of an existing cluster later.
    #[arg(short = 'N', long)]
    pub no_initial_controllers: bool,

    /// The first voters of the cluster, separated by commas, which must be the same for all of its nodes.
    #[arg(
        short = 'I',
        long,
        value_name = "ID@HOST:PORT:DIRECTORY-ID",
        conflicts_with_all = ["standalone", "no_initial_controllers"]
    )]
    pub initial_controllers: Option<String>,

    /// Create a user, such as SCRAM-SHA-256=[name=alice,password=secret]. Other fields are iterations, and
    /// salt and saltedpassword in base64. May be repeated.
    #[arg(short = 'S', long, value_name = "MECHANISM=[...]")]
    pub add_scram: Vec<String>,

    /// Use the feature levels of this release, such as 4.0 or 4.1-IV1 [default: the newest].
    #[arg(short = 'r', long, value_name = "RELEASE")]
    pub release_version: Option<String>,

    /// Set the level of a feature; 0 disables it; may be repeated.
    #[arg(short = 'f', long = "feature", value_name = "NAME=LEVEL", value_parser = key_value::parse)]
    pub features: Vec<(String, String)>,

    /// Skip formatted directories, and format the others.
    #[arg(short = 'g', long)]
    pub ignore_formatted: bool,

    /// Only show what the command would do.
    #[arg(long)]
    pub dry_run: bool,

    /// The node.
    #[command(flatten)]
    pub node: NodeArguments,

    /// The output format.
    #[command(flatten)]
    pub output: OutputArguments,
}

/// What formatting has done, or would do.
pub(crate) struct Formatted {
    pub(crate) options: FormatOptions,
    pub(crate) version: MetadataVersion,
    /// The directories that were not formatted before.
    pub(crate) fresh: Vec<PathBuf>,
}

pub(crate) fn format(arguments: &FormatArguments) -> Result<(), Failure> {
    let settings = arguments.node.settings()?;
    let Formatted { options, version, fresh } = format_directories(arguments, &settings)?;
    let outcome = |path: &Path| match (fresh.iter().any(|fresh| fresh == path), arguments.dry_run) {
        (false, _) => "is formatted already",
        (true, false) => "formatted",
        (true, true) => "would be formatted",
    };
    let item = |path: &Path| {
        Value::object([
            ("name", path.display().to_string().into()),
            ("outcome", outcome(path).into()),
            ("cluster_id", options.cluster_id.as_str().into()),
            ("node_id", options.node_id.into()),
            ("metadata_version", version.name().into()),
        ])
    };
    let items = directories(&settings).iter().map(|path| item(path)).collect();
    let sentence =
        "{name} {outcome}: node {node_id} of cluster {cluster_id}, metadata.version {metadata_version}";
    Report::many(items, View::Sentences(sentence)).print(&arguments.output.output)
}

/// Formats the directories of a node, unless this is a dry run.
pub(crate) fn format_directories(
    arguments: &FormatArguments,
    settings: &NodeSettings,
) -> Result<Formatted, Failure> {
    let entropy = connection::entropy()?;
    let (version, chosen) = features(arguments)?;
    let mut bootstrap_records =
        controller_node::records_at(version, &chosen).map_err(|error| Failure::usage("feature", error))?;
    bootstrap_records.extend(users(arguments, version, &entropy)?);
    let paths = directories(settings);
    let found: Vec<FoundDirectory> = paths.iter().map(|path| FoundDirectory::look(path)).collect();
    let owner = found.iter().find_map(|directory| match &directory.state {
        DirectoryState::Formatted(meta) => Some(meta.cluster_id.clone()),
        _ => None,
    });
    let named = arguments.cluster_id.clone().or(settings.config.cluster_id.clone()).or(owner);
    if named.is_none() && settings.config.roles.is_broker_only() {
        let message = "process.roles is broker: set its cluster with --cluster-id ID; milena cluster describe -o \
                       name shows it";
        return Err(Failure::usage("quorum", message));
    }
    let cluster_id = named.unwrap_or_else(|| entropy.new_id().to_string());
    let options = FormatOptions {
        node_id: settings.config.node_id,
        quorum: quorum(arguments, settings, &chosen)?,
        bootstrap: Bootstrap::of_release(version, settings.config.roles.controller, bootstrap_records),
        cluster_id,
    };
    let fresh = fresh(arguments, &found, &options)?;
    if !arguments.dry_run && !fresh.is_empty() {
        let disk = Disk::Real;
        let lock = |path| DataDirectory::lock(disk.clone(), path);
        let locked: Result<Vec<_>, _> = paths.iter().map(|path| lock(path)).collect();
        let mut locked = locked.map_err(|error| Failure::runtime("data-directory", error))?;
        format_fresh(&disk, &mut locked, &options, &entropy, Clock::System.now_ms())
            .map_err(|error| Failure::runtime("data-directory", error))?;
    }
    Ok(Formatted { options, version, fresh })
}

/// The metadata version of the new cluster, and the requested levels of other features.
fn features(arguments: &FormatArguments) -> Result<(MetadataVersion, BTreeMap<String, i16>), Failure> {
    let usage = |message: String| Failure::usage("feature", message);
    let mut chosen = BTreeMap::new();
    for (name, level) in &arguments.features {
        let level: i16 =
            level.trim().parse().map_err(|_| usage(format!("{name}={level}: a level is a number")))?;
        chosen.insert(name.clone(), level);
    }
    let by_level = chosen.remove(MetadataVersion::FEATURE);
    let asked = match (&arguments.release_version, by_level) {
        (Some(_), Some(_)) => {
            return Err(usage(
                "--release-version and --feature metadata.version exclude each other".to_owned(),
            ));
        }
        (Some(name), None) => (name.clone(), MetadataVersion::from_name(name)),
        (None, Some(level)) => (level.to_string(), MetadataVersion::from_level(level)),
        (None, None) => return Ok((MetadataVersion::LATEST_PRODUCTION, chosen)),
    };
    match asked {
        (_, Some(version)) if version <= MetadataVersion::LATEST_PRODUCTION => Ok((version, chosen)),
        (asked, _) => {
            let (oldest, newest) = (MetadataVersion::MIN, MetadataVersion::LATEST_PRODUCTION);
            Err(usage(format!("there is no metadata.version {asked}: it goes from {oldest} to {newest}")))
        }
    }
}

/// The users of the new cluster.
fn users(
    arguments: &FormatArguments,
    version: MetadataVersion,
    entropy: &Entropy,
) -> Result<Vec<MetadataRecord>, Failure> {
    if !arguments.add_scram.is_empty() && !version.has_scram() {
        return Err(Failure::usage(
            "scram",
            format!("metadata.version {version} does not support users: the oldest that does is 3.5"),
        ));
    }
    let record = |argument: &String| {
        add_scram::record(argument, entropy)
            .map_err(|reason| Failure::usage("scram", format!("--add-scram: {reason}")))
    };
    arguments.add_scram.iter().map(record).collect()
}

fn quorum(
    arguments: &FormatArguments,
    settings: &NodeSettings,
    chosen: &BTreeMap<String, i16>,
) -> Result<NewQuorum, Failure> {
    let is_static = !settings.config.quorum_voters.is_empty();
    let is_broker = settings.config.roles.is_broker_only();
    if is_broker && arguments.standalone {
        let message = "--standalone is for controllers, and process.roles is broker: remove it";
        return Err(Failure::usage("quorum", message));
    }
    let initial = arguments.initial_controllers.as_deref();
    if is_static && (arguments.standalone || arguments.no_initial_controllers || initial.is_some()) {
        let message = "controller.quorum.voters names the voters: remove it for a quorum that can change, or omit \
                       --standalone, --initial-controllers and --no-initial-controllers";
        return Err(Failure::usage("quorum", message));
    }
    let wanted = chosen.get("kraft.version").copied();
    if wanted.is_some_and(|level| (level == 0) != is_static) {
        let message = "kraft.version is 0 where controller.quorum.voters is set, and 1 where it is not";
        return Err(Failure::usage("quorum", message));
    }
    if let Some(initial) = initial {
        let voters = initial_controllers::parse(initial, node::controller_listener(&settings.config));
        let refused = |reason| Failure::usage("quorum", format!("--initial-controllers: {reason}"));
        return voters.map(NewQuorum::Voters).map_err(refused);
    }
    let is_chosen = arguments.standalone || arguments.no_initial_controllers;
    if !is_static && !is_broker && !is_chosen && node::has_other_controllers(&settings.config) {
        let message = "controller.quorum.bootstrap.servers names other controllers: add --no-initial-controllers to copy the \
                       metadata from them, or for a new cluster --initial-controllers with all voters, or --standalone";
        return Err(Failure::usage("quorum", message));
    }
    Ok(match is_static || is_broker {
        true => NewQuorum::Static,
        false if arguments.no_initial_controllers => NewQuorum::Joined,
        false => NewQuorum::Standalone(node::controller_endpoints(&settings.config)),
    })
}

/// The directories to format. Refuses if formatting may be a mistake.
fn fresh(
    arguments: &FormatArguments,
    found: &[FoundDirectory],
    options: &FormatOptions,
) -> Result<Vec<PathBuf>, Failure> {
    let mut fresh = Vec::new();
    for directory in found {
        let path = directory.path.display();
        if let Some(process) = &directory.used_by {
            return Err(Failure::runtime("data-directory", format!("{path} is in use by {process}")));
        }
        match &directory.state {
            DirectoryState::NotFormatted if directory.content.is_in_use => {
                let reason = "contains data but no meta.properties: milena explain meta-properties-missing";
                return Err(Failure::runtime("data-directory", format!("{path} {reason}")));
            }
            DirectoryState::Missing | DirectoryState::NotFormatted => fresh.push(directory.path.clone()),
            DirectoryState::NotADirectory => {
                return Err(Failure::runtime("data-directory", format!("{path} is not a directory")));
            }
            DirectoryState::Unreadable(reason) => {
                return Err(Failure::runtime("data-directory", format!("{path}: {reason}")));
            }
            DirectoryState::Formatted(meta) => {
                if meta.cluster_id != options.cluster_id || meta.node_id != options.node_id {
                    return Err(Failure::runtime(
                        "data-directory",
                        format!("{path} belongs to node {} of cluster {}", meta.node_id, meta.cluster_id),
                    ));
                }
                if !arguments.ignore_formatted {
                    return Err(Failure::runtime(
                        "data-directory",
                        format!(
                            "{path} is formatted already; --ignore-formatted leaves it as it is and formats the others"
                        ),
                    ));
                }
            }
        }
    }
    Ok(fresh)
}
