//! `kafka-storage`, over what `milena storage` does.

use std::collections::BTreeSet;
use std::path::PathBuf;

use kafka_commands::exception::{Outcome, Stop, failed};
use kafka_commands::print::joined;
use kafka_commands::syntax::verbs::{Verb, verb};
use kafka_commands::syntax::{Flag, Options, switch, value};
use kafka_commands::{load_properties, releases, say};
use metadata::MetadataVersion;
use operations::arguments::OutputArguments;
use quorum::format::NewQuorum;
use terminal::output::Format;

use crate::settings::NodeSettings;
use crate::storage::directory::{DirectoryState, FoundDirectory};
use crate::storage::format::{FormatArguments, format_directories};
use crate::storage::{NodeArguments, directories};

const CONFIG: Flag = value("config", "FILE", "The server.properties of the node.").alias("c").required();
const RELEASE: Flag = value(
    "release-version",
    "RELEASE",
    "The feature levels of a release, such as 4.1; the default is the newest.",
)
.alias("r");
const FEATURE: Flag = value("feature", "NAME=LEVEL", "The level of a feature; may be repeated.").alias("f");

const COMMAND: Verb = verb("kafka-storage", "Formats and describes the data directories of a node.", &[])
    .with_verbs(&[
        verb("info", "Print the directories, and to which node they belong.", &[CONFIG]),
        verb(
            "format",
            "Format empty directories.",
            &[
                CONFIG,
                value("cluster-id", "ID", "The id of the cluster.").alias("t").required(),
                value(
                    "add-scram",
                    "MECHANISM=[...]",
                    "A user, such as SCRAM-SHA-256=[name=alice,password=secret]; may be repeated.",
                )
                .alias("S"),
                switch("ignore-formatted", "Skip formatted directories.").alias("g"),
                RELEASE,
                FEATURE,
                switch("standalone", "This controller is the only voter.").alias("s"),
                switch("no-initial-controllers", "This controller joins the voters later.").alias("N"),
                value("initial-controllers", "ID@HOST:PORT:DIRECTORY-ID,...", "The first voters.").alias("I"),
            ],
        )
        .at_most_one_of(&["standalone", "no-initial-controllers", "initial-controllers"]),
        verb("version-mapping", "Print the feature levels of a release.", &[RELEASE]),
        verb("feature-dependencies", "Print what a level needs of other features.", &[FEATURE.required()]),
        verb("random-uuid", "Print a random id.", &[]),
    ]);

pub(super) fn run(words: &[String]) -> Outcome {
    let (verb, options) = COMMAND.parse(words)?;
    match verb {
        "info" => info(&node(&options)?.settings().map_err(failed)?),
        "format" => format(&options),
        "version-mapping" => releases::print_mapping(options.one(RELEASE.name)?),
        "feature-dependencies" => options.all(FEATURE.name).into_iter().try_for_each(dependencies),
        _ => connection::entropy().map(|entropy| say!("{}", entropy.new_id())).map_err(failed),
    }
}

fn node(options: &Options) -> Outcome<NodeArguments> {
    let file = options.text(CONFIG.name)?;
    load_properties(Some(file))?;
    Ok(NodeArguments { config: Some(file.into()), overrides: Vec::new(), data_dir: None })
}

/// The directories of a node, sorted by their paths.
fn found(settings: &NodeSettings) -> Vec<FoundDirectory> {
    directories(settings)
        .iter()
        .collect::<BTreeSet<&PathBuf>>()
        .into_iter()
        .map(|path| FoundDirectory::look(path))
        .collect()
}

fn dependencies(text: &str) -> Outcome {
    let malformed = || {
        failed(format!(
            "Invalid feature format: {text}. Expected format: 'feature=version' (e.g. 'group.version=1')"
        ))
    };
    let (feature, level) =
        text.split_once('=').map(|(feature, level)| (feature.trim(), level.trim())).ok_or_else(malformed)?;
    let number = level
        .parse()
        .map_err(|_| failed(format!("Invalid version format: {level} for feature {feature}")))?;
    releases::print_dependencies(
        feature,
        number,
        format!("Feature level {level} is not supported for feature {feature}"),
    )
}

fn format(options: &Options) -> Outcome {
    let release = options
        .one(RELEASE.name)?
        .map(|release| releases::version(release, MetadataVersion::LATEST_PRODUCTION));
    let features = options.all(FEATURE.name).into_iter().map(releases::name_and_level);
    let arguments = FormatArguments {
        cluster_id: options.one("cluster-id")?.map(str::to_owned),
        standalone: options.has("standalone"),
        no_initial_controllers: options.has("no-initial-controllers"),
        initial_controllers: options.one("initial-controllers")?.map(str::to_owned),
        add_scram: options.all("add-scram").into_iter().map(str::to_owned).collect(),
        release_version: release.transpose()?.map(|version| version.name().to_owned()),
        features: features
            .map(|it| it.map(|(name, level)| (name.to_owned(), level.to_string())))
            .collect::<Outcome<_>>()?,
        ignore_formatted: options.has("ignore-formatted"),
        dry_run: false,
        node: node(options)?,
        output: OutputArguments { output: Format::Table },
    };
    let settings = arguments.node.settings().map_err(failed)?;
    let is_done = |directory: &FoundDirectory| matches!(directory.state, DirectoryState::Formatted(_));
    if let Some(done) = found(&settings).into_iter().find(is_done).filter(|_| !arguments.ignore_formatted) {
        return Err(failed(format!(
            "Log directory {} is already formatted. Use --ignore-formatted to ignore this directory and format the others.",
            done.path.display()
        )));
    }
    let formatted = format_directories(&arguments, &settings).map_err(failed)?;
    if formatted.fresh.is_empty() {
        say!("All of the log directories are already formatted.");
    }
    for path in &formatted.fresh {
        let kind = match &formatted.options.quorum {
            _ if *path != settings.config.metadata_log_dir => "data",
            NewQuorum::Static | NewQuorum::Joined => "metadata",
            NewQuorum::Voters(voters) if !voters.keys().any(|voter| voter.id == settings.config.node_id) => {
                "dynamic metadata"
            }
            NewQuorum::Standalone(_) | NewQuorum::Voters(_) => "dynamic metadata voter",
        };
        say!(
            "Formatting {kind} directory {} with metadata.version {}.",
            path.display(),
            formatted.version.name()
        );
    }
    Ok(())
}

fn info(settings: &NodeSettings) -> Outcome {
    let (mut present, mut problems, mut first) = (Vec::new(), Vec::new(), None);
    for FoundDirectory { path, state, .. } in found(settings) {
        let path = path.display().to_string();
        if !matches!(state, DirectoryState::Missing | DirectoryState::NotADirectory) {
            present.push(path.clone());
        }
        problems.extend(match state {
            DirectoryState::Missing => Some(format!("{path} does not exist")),
            DirectoryState::NotADirectory => Some(format!("{path} is not a directory")),
            DirectoryState::NotFormatted => Some(format!("{path} is not formatted.")),
            DirectoryState::Unreadable(reason) => {
                Some(format!("Error loading {path}/meta.properties: {reason}"))
            }
            DirectoryState::Formatted(meta) => match first.get_or_insert_with(|| meta.clone()) {
                first if first.cluster_id != meta.cluster_id => {
                    Some("Mismatched cluster IDs between storage directories.".to_owned())
                }
                first if first.node_id != meta.node_id => {
                    Some("Mismatched node IDs between storage directories.".to_owned())
                }
                _ => None,
            },
        });
    }
    print_list(["log directory", "log directories"], &present);
    if let Some(meta) = first {
        let directory = meta.directory_id.map(|id| format!("directory.id={id}, ")).unwrap_or_default();
        say!(
            "Found metadata: {{cluster.id={}, {directory}node.id={}, version=1}}\n",
            meta.cluster_id,
            meta.node_id
        );
    }
    print_list(["problem", "problems"], &problems);
    if problems.is_empty() { Ok(()) } else { Err(Stop::Exit(1)) }
}

fn print_list([one, several]: [&str; 2], items: &[String]) {
    if !items.is_empty() {
        say!("Found {}:\n  {}\n", if items.len() == 1 { one } else { several }, joined(items, "\n  "));
    }
}
