//! The names of Kafka's commands and of kcat, which the images and the package `milena-kafka-commands` have as links to the program.

use std::path::Path;

use super::share::said_by;
use super::tar::Entry;

/// Where the links lead.
const PROGRAM: &str = "/usr/bin/milena";

/// kcat is not one of Kafka's scripts, so `milena kafka` does not list it.
const OF_KCAT: [&str; 2] = ["kafkacat", "kcat"];

/// The names that `program` answers to, Kafka's with and without `.sh`. `emulator` runs it if this machine cannot.
///
/// # Errors
/// When the program does not run.
pub fn names(program: &Path, emulator: Option<&str>) -> anyhow::Result<Vec<String>> {
    let listed =
        String::from_utf8(said_by(program, emulator, &["kafka", "--output", "name"].map(AsRef::as_ref))?)?;
    let of_kafka = listed.lines().flat_map(|name| [name.to_owned(), format!("{name}.sh")]);
    Ok(of_kafka.chain(OF_KCAT.map(str::to_owned)).collect())
}

/// The paths of the links in a directory, whose path ends with a slash.
pub fn paths(directory: &str, names: &[String]) -> Vec<String> {
    names.iter().map(|name| format!("{directory}{name}")).collect()
}

/// The links at these paths.
pub fn links(paths: &[String]) -> impl Iterator<Item = Entry<'_>> {
    paths.iter().map(|path| Entry::link(path, PROGRAM))
}
