//! What a data directory says about its node. It is the same node of the same cluster whether the directory is named by `--data-dir`
//! or by `log.dirs`, and whether its settings are at hand or not.
//!
//! The settings that a join has saved there apply, or else what the metadata log tells. Both are below the other sources, except the
//! embedded defaults. Settings with `process.roles` describe a whole node, and need neither.

use std::path::{Path, PathBuf};

use config::Properties;
use io::Disk;
use terminal::settings_error::Origin;
use terminal::settings_error::SettingsError;

use super::{ROLES, WrittenSettings};
use crate::joined_directory::{default_directory, settings_in};
use crate::start_arguments::StartArguments;

const VOTERS: &str = "controller.quorum.voters";
const BOOTSTRAP_SERVERS: &str = "controller.quorum.bootstrap.servers";

/// The settings of the directory that a start with these settings uses; `upper` override `lower`.
///
/// # Errors
/// If its file cannot be read, or if the other settings would make its broker a second controller of its cluster.
pub(crate) fn find(
    arguments: &StartArguments,
    lower: &WrittenSettings,
    upper: &WrittenSettings,
) -> Result<WrittenSettings, SettingsError> {
    let mut own = WrittenSettings::default();
    if arguments.ephemeral || upper.is_whole {
        return Ok(own);
    }
    let named = named_directory(upper).or_else(|| named_directory(lower));
    let is_whole = upper.sets(ROLES) || lower.sets(ROLES);
    let is_named = arguments.data_dir.is_some() || named.is_some();
    let directory = match (&arguments.data_dir, named) {
        (Some(directory), _) => directory.clone(),
        (None, Some(_)) if is_whole => return Ok(own),
        (None, None) if lower.sets(ROLES) => return Ok(own),
        (None, named) => named.unwrap_or_else(default_directory),
    };
    if let Some(path) = settings_in(&directory) {
        own.read_file(path)?;
    } else if !is_whole && let Some(remembered) = node::remembered(&Disk::Real, &directory) {
        let is_set = |key: &str| upper.sets(key) || lower.sets(key);
        for (key, value) in needed(&remembered, is_set) {
            own.set(key.to_owned(), value.to_owned(), Origin::Directory(directory.clone()));
        }
        if own.sets(ROLES) && !is_named {
            // The embedded defaults, which name this directory, do not apply beneath `process.roles`.
            own.set(
                "log.dirs".to_owned(),
                directory.display().to_string(),
                Origin::Directory(directory.clone()),
            );
        }
    }
    for (key, other_name) in [("node.id", "broker.id"), ("log.dirs", "log.dir")] {
        if upper.sets(other_name) || lower.sets(other_name) {
            own.properties.remove(key);
        }
    }
    check_quorum(&own, upper, &directory)?;
    Ok(own)
}

/// Restores the controller listeners of the directory's node in lists that override them. The file that a node has joined with names
/// only the listeners of its broker, and is passed again at later starts.
pub(crate) fn keep_controller_listeners(of_directory: &Properties, written: &mut Properties) {
    if !written.get(ROLES).is_some_and(|roles| roles.contains("controller")) {
        return;
    }
    let names = written.get("controller.listener.names").unwrap_or_default().to_owned();
    for name in names.split(',').map(str::trim) {
        let is_of_name =
            |entry: &&str| entry.split_once("://").is_some_and(|(of, _)| of.eq_ignore_ascii_case(name));
        let entry = |properties: &Properties, key| {
            properties.get(key)?.split(',').map(str::trim).find(is_of_name).map(str::to_owned)
        };
        for key in ["listeners", "advertised.listeners"] {
            if let (Some(saved), Some(others), None) =
                (entry(of_directory, key), written.get(key), entry(written, key))
            {
                written.set(key, format!("{others},{saved}"));
            }
        }
    }
}

/// What is needed of the settings that the metadata log tells, beside the written ones.
fn needed(remembered: &Properties, is_set: impl Fn(&str) -> bool) -> impl Iterator<Item = (&str, &str)> {
    // Settings that name the controllers also say to which cluster the node belongs.
    let names_controllers = is_set(VOTERS) || is_set(BOOTSTRAP_SERVERS);
    // The metadata log of a voter has the others. Listeners in a file may lack one for controllers, which then gets its own port.
    let finds_others = remembered.get(ROLES).is_some_and(|roles| roles.contains("controller"))
        && remembered.get(VOTERS).is_none();
    let is_told = names_controllers || finds_others && is_set("listeners");
    remembered.iter().filter(move |(key, _)| !is_told || *key == "node.id")
}

/// The directory with the metadata log, as the settings name it.
fn named_directory(written: &WrittenSettings) -> Option<PathBuf> {
    let first = |key| {
        let directories = written.properties.get(key)?;
        directories.split(',').map(str::trim).find(|directory| !directory.is_empty()).map(PathBuf::from)
    };
    first("metadata.log.dir").or_else(|| first("log.dirs")).or_else(|| first("log.dir"))
}

/// A broker whose controllers are on other nodes does not become one of its own by naming itself.
fn check_quorum(
    own: &WrittenSettings,
    upper: &WrittenSettings,
    directory: &Path,
) -> Result<(), SettingsError> {
    let is_broker = own.properties.get(ROLES) == Some("broker") && !upper.sets(ROLES);
    let id = upper.properties.get("node.id").or_else(|| own.properties.get("node.id")).unwrap_or_default();
    let names_itself =
        |voters: &str| voters.split(',').any(|voter| voter.trim().starts_with(&format!("{id}@")));
    match upper.properties.get(VOTERS).filter(|voters| is_broker && names_itself(voters)) {
        None => Ok(()),
        Some(_) => Err(SettingsError::SecondController { path: directory.to_owned() }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks whether everything that the log tells applies, or only the id.
    fn check(remembered: &[(&str, &str)], written: &[&str], applies: bool) {
        let mut properties = Properties::default();
        let always = [("node.id", "2"), ("listeners", "PLAINTEXT://:9092")];
        for (key, value) in remembered.iter().chain(&always) {
            properties.set(*key, *value);
        }
        let needed: Vec<_> = needed(&properties, |key| written.contains(&key)).collect();
        match applies {
            true => assert_eq!(needed, properties.iter().collect::<Vec<_>>(), "{written:?}"),
            false => assert_eq!(needed, [("node.id", "2")], "{written:?}"),
        }
    }

    #[test]
    fn a_file_with_the_listeners_of_a_broker_does_not_remove_that_of_the_controller() {
        let listeners = |roles: &str, listeners: &str| {
            let parse = |text: &str| Properties::parse(text.as_bytes()).expect("valid");
            let mut written =
                parse(&format!("{ROLES}={roles}\ncontroller.listener.names=C\nlisteners={listeners}"));
            keep_controller_listeners(&parse("listeners=A://:1,C://:2"), &mut written);
            written.get("listeners").expect("set").to_owned()
        };
        assert_eq!(listeners("broker,controller", "B://:3"), "B://:3,C://:2");
        assert_eq!(listeners("broker,controller", "B://:3,c://:4"), "B://:3,c://:4");
        assert_eq!(listeners("broker", "B://:3"), "B://:3");
    }

    #[test]
    fn what_the_log_tells_applies_unless_the_settings_say_it() {
        let broker = [(ROLES, "broker"), (BOOTSTRAP_SERVERS, "a:9093")];
        check(&broker, &[], true);
        check(&broker, &["listeners"], true);
        for key in [VOTERS, BOOTSTRAP_SERVERS] {
            check(&broker, &["listeners", key], false);
        }
    }

    #[test]
    fn a_controller_that_finds_the_others_in_its_log_keeps_the_listeners_of_its_file() {
        let added = [(ROLES, "broker,controller"), (BOOTSTRAP_SERVERS, "a:9093,b:9093")];
        check(&added, &[], true);
        check(&added, &["listeners"], false);
        // A static voter does not find them there.
        check(&[(ROLES, "broker,controller"), (VOTERS, "1@a:9093,2@b:9093")], &["listeners"], true);
    }
}
