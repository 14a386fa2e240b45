//! Rewrites the files of `milena security create` for a round. Comments and settings that somebody has added stay as they are.

use std::path::{Path, PathBuf};

use config::Properties;
use io::Clock;
use terminal::failure::Failure;
use terminal::properties_file;

use super::rounds::{CHAIN, Rotation, Round, TRUST};
use crate::security::authority::{self, Authority};
use crate::security::create::{AUTHORITY_CERTIFICATE, failed, read};

/// The files of a rotation.
pub(super) struct Files<'a> {
    pub(super) directory: &'a Path,
    /// Files of clients, outside the directory.
    pub(super) clients: &'a [PathBuf],
    pub(super) rotation: &'a Rotation,
}

impl Files<'_> {
    /// The file of the node that advertises `host`, and the certificate in it.
    pub(super) fn of_node(&self, host: &str) -> Result<(PathBuf, String), Failure> {
        let path = self.directory.join(format!("{}.properties", host.to_ascii_lowercase()));
        let missing =
            || failed(&path, &format!("not found, but a node advertises {host}: every node needs its file"));
        let file = read(&path)?.ok_or_else(missing)?;
        let chain = file.get(CHAIN).filter(|chain| self.rotation.has_authority(chain));
        let own = chain.and_then(authority::first_certificate);
        let own =
            own.ok_or_else(|| failed(&path, &format!("its {CHAIN} is not from the CA of this directory")))?;
        Ok((path, own.to_owned()))
    }

    /// Fails for a client's file that a round would not update.
    pub(super) fn check_clients(&self) -> Result<(), Failure> {
        for path in self.clients {
            let file = read(path)?.ok_or_else(|| failed(path, &"not found"))?;
            if !file.iter().any(|(key, value)| key.ends_with(TRUST) && self.rotation.has_authority(value)) {
                return Err(failed(path, &format!("its {TRUST} does not have the CA of this cluster")));
            }
        }
        Ok(())
    }

    /// Gives every file the credentials of the round, and every certificate a new key.
    pub(super) fn write(&self, round: Round, days: u32) -> Result<(), Failure> {
        let key = &self.rotation.presented(round).authority.key;
        let authority = Authority::from_key(key).map_err(|error| failed(self.directory, &error))?;
        let services = with_extension(self.directory, "services")?;
        let mut paths = self.clients.to_vec();
        for directory in services.iter().map(PathBuf::as_path).chain([self.directory]) {
            paths.extend(with_extension(directory, "properties")?);
        }
        for path in &paths {
            let renew = |chain: &str| {
                let names =
                    authority::names(chain).ok_or_else(|| failed(path, &"its certificate has no names"))?;
                authority.node(&names, Clock::System.now_ms(), days).map_err(|error| failed(path, &error))
            };
            update(path, &self.rotation.changes(round, &read(path)?.unwrap_or_default(), renew)?)?;
        }
        let path = self.directory.join(AUTHORITY_CERTIFICATE);
        properties_file::replace(&path, &self.rotation.trusted(round)).map_err(|error| failed(&path, &error))
    }
}

fn with_extension(directory: &Path, extension: &str) -> Result<Vec<PathBuf>, Failure> {
    let entries = std::fs::read_dir(directory).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    let paths = entries.map_err(|error| failed(directory, &error))?.into_iter().map(|entry| entry.path());
    Ok(paths.filter(|path| path.extension().is_some_and(|it| it == extension)).collect())
}

/// Sets these keys in a file, atomically. A file that is gone is created.
pub(super) fn update(path: &Path, changes: &Properties) -> Result<(), Failure> {
    if changes.iter().next().is_none() {
        return Ok(());
    }
    // A link stays one, and a bare name gets the directory that has to be synced.
    let path = &path.canonicalize().unwrap_or_else(|_| path.to_owned());
    let text = if path.exists() { std::fs::read_to_string(path) } else { Ok(String::new()) };
    let written = text.and_then(|text| properties_file::replace(path, &updated(&text, changes)));
    written.map_err(|error| failed(path, &error))
}

/// The text without the lines of the changed keys, and with the changes at its end.
fn updated(text: &str, changes: &Properties) -> String {
    let (mut kept, mut entry) = (String::new(), String::new());
    for line in text.lines() {
        let is_comment = entry.is_empty() && line.trim_start().starts_with(['#', '!']);
        entry.extend([line, "\n"]);
        let backslashes = line.len() - line.trim_end_matches('\\').len();
        if is_comment || backslashes.is_multiple_of(2) {
            let parsed = Properties::parse(entry.as_bytes()).unwrap_or_default();
            if parsed.iter().all(|(key, _)| changes.get(key).is_none()) {
                kept.push_str(&entry);
            }
            entry.clear();
        }
    }
    // An entry that the last line continues would swallow the first change.
    [kept, properties_file::text("", changes), entry].concat()
}

#[test]
fn only_the_lines_of_changed_keys_are_replaced() {
    let changes = Properties::parse(b"a=new\nd=4").expect("valid");
    let text = "# mine \\\n a = one \\\n  b=two\nb=c:\\\\\n\nc=3";
    assert_eq!(updated(text, &changes), "# mine \\\nb=c:\\\\\n\nc=3\na=new\nd=4\n");
}
