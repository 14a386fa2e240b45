//! `rotation.conf`: the rotation in progress. It is saved before anything else changes, so a later run can always continue.

use std::path::Path;

use config::Properties;
use io::Clock;
use terminal::failure::Failure;
use terminal::properties_file;

use super::Secrets;
use super::rounds::{Credentials, Rotation};
use crate::security::authority::{Authority, Identity};
use crate::security::create::{self, AUTHORITY_KEY, ROTATION, failed, read};
use crate::security::settings::Passwords;

const WRITTEN: &str = "rounds.written";

pub(super) struct State {
    pub(super) rotation: Rotation,
    /// The number of rounds whose files have been written. Only the last of them may not have reached every node.
    pub(super) written: usize,
}

impl State {
    /// The rotation that an earlier run has started, or a new one that is not saved yet.
    pub(super) fn of(directory: &Path, secrets: &[Secrets]) -> Result<Self, Failure> {
        let wanted = [Secrets::Passwords, Secrets::Ca].map(|it| secrets.contains(&it));
        let path = directory.join(ROTATION);
        let Some(file) = read(&path)? else { return Self::new(directory, wanted) };
        let state = Self::from_file(&file).ok_or_else(|| failed(&path, &"it is corrupt"))?;
        let Rotation { old, new } = &state.rotation;
        let words = match [old.passwords != new.passwords, old.authority != new.authority] {
            started if started == wanted => return Ok(state),
            [true, true] => "passwords ca",
            [true, false] => "passwords",
            [false, true] => "ca",
            [false, false] => "certificates",
        };
        Err(failed(&path, &format!("another rotation is not finished: milena security rotate {words}")))
    }

    fn new(directory: &Path, [has_passwords, has_authority]: [bool; 2]) -> Result<Self, Failure> {
        let missing = || {
            failed(
                &directory.join(AUTHORITY_KEY),
                &"not found; pass the --directory of milena security create",
            )
        };
        let (authority, certificate, passwords) = create::known(directory)?.ok_or_else(missing)?;
        let old = Credentials { passwords, authority: Identity { key: authority.key(), certificate } };
        let mut new = old.clone();
        if has_passwords {
            new.passwords = Passwords::rotated()?;
        }
        if has_authority {
            (_, new.authority) =
                Authority::new(Clock::System.now_ms()).map_err(|it| failed(directory, &it))?;
        }
        Ok(Self { rotation: Rotation { old, new }, written: 0 })
    }

    fn from_file(file: &Properties) -> Option<Self> {
        let credentials = |prefix: &str| {
            let mut own = Properties::default();
            for (key, value) in
                file.iter().filter_map(|(key, value)| Some((key.strip_prefix(prefix)?, value)))
            {
                own.set(key, value);
            }
            let [key, certificate] = ["key", "certificate"].map(|name| own.get(name).map(str::to_owned));
            let authority = Identity { key: key?, certificate: certificate? };
            Some(Credentials { passwords: Passwords::from_file(&own)?, authority })
        };
        let rotation = Rotation { old: credentials("old.")?, new: credentials("new.")? };
        let written = file.get(WRITTEN)?.parse().ok().filter(|count| *count <= rotation.rounds().len())?;
        Some(Self { rotation, written })
    }

    pub(super) fn save(&self, directory: &Path) -> Result<(), Failure> {
        let mut file = Properties::default();
        file.set(WRITTEN, self.written.to_string());
        for (prefix, Credentials { passwords, authority }) in
            [("old.", &self.rotation.old), ("new.", &self.rotation.new)]
        {
            let mut own = passwords.file();
            own.set("key", &authority.key);
            own.set("certificate", &authority.certificate);
            own.iter().for_each(|(key, value)| file.set(format!("{prefix}{key}"), value));
        }
        let comment =
            "A rotation that is not finished. Do not delete this file: run milena security rotate again.";
        let path = directory.join(ROTATION);
        properties_file::replace(&path, &properties_file::text(comment, &file))
            .map_err(|it| failed(&path, &it))
    }

    /// Keeps the new credentials for nodes that are added later, and deletes the old ones.
    pub(super) fn finish(&self, directory: &Path) -> Result<(), Failure> {
        let Credentials { passwords, authority } = &self.rotation.new;
        for (name, text) in [(create::PASSWORDS, &passwords.text()), (AUTHORITY_KEY, &authority.key)] {
            let path = directory.join(name);
            properties_file::replace(&path, text).map_err(|error| failed(&path, &error))?;
        }
        let path = directory.join(ROTATION);
        std::fs::remove_file(&path).map_err(|error| failed(&path, &error))
    }
}
