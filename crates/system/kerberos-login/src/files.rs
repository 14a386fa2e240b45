//! Reads regular files of a bounded size. Everything here blocks.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Read;
use std::os::unix::fs::MetadataExt;

use kerberos::{Cause, Error, Include, Keytab, Result, TicketCache};
use rustix::fs::{Mode, OFlags};

const BYTES_MAX: u64 = 8 << 20;

/// Changes with the file.
pub(crate) type Stamp = Option<(u64, u64, i64, i64)>;

pub(crate) fn stamp(path: &str) -> Stamp {
    std::fs::metadata(path).ok().map(|file| (file.ino(), file.len(), file.ctime(), file.ctime_nsec()))
}

fn unreadable(path: &str, error: &std::io::Error) -> Error {
    Cause::Configuration.error(&format!("cannot read {path}: {error}"))
}

fn bytes(path: &str) -> Result<Vec<u8>> {
    let read = || {
        // A pipe would make `open` wait.
        let file = File::from(rustix::fs::open(
            path,
            OFlags::RDONLY | OFlags::NONBLOCK | OFlags::CLOEXEC,
            Mode::empty(),
        )?);
        let (metadata, mut bytes) = (file.metadata()?, Vec::new());
        if !metadata.is_file() || metadata.len() > BYTES_MAX {
            return Err(std::io::Error::other("it is not a regular file of at most 8 MiB"));
        }
        file.take(BYTES_MAX).read_to_end(&mut bytes).map(|_| bytes)
    };
    read().map_err(|error| unreadable(path, &error))
}

pub(crate) fn text(path: &str) -> Result<String> {
    Ok(types::text::decode_lossy(&bytes(path)?).into_owned())
}

pub(crate) fn keytab(path: &str) -> Result<Keytab> {
    Keytab::parse(&bytes(path)?).map_err(|error| error.about(path))
}

pub(crate) fn ticket_cache(name: &str) -> Result<TicketCache> {
    let path = match name.split_once(':') {
        Some(("FILE" | "file", path)) => path.to_owned(),
        Some(("DIR", path)) => match path.strip_prefix(':') {
            Some(file) => file.to_owned(),
            None => format!("{path}/{}", text(&format!("{path}/primary")).as_deref().unwrap_or("tkt").trim()),
        },
        Some((kind, _)) if !kind.contains('/') => {
            let told = format!(
                "a ticket cache of the type {kind} cannot be read; set KRB5CCNAME=FILE:PATH and run kinit"
            );
            return Err(Cause::Configuration.error(&told));
        }
        _ => name.to_owned(),
    };
    TicketCache::parse(&bytes(&path).map_err(|error| error.about(&format!("run kinit -c FILE:{path}")))?)
        .map_err(|error| error.about(&path))
}

pub(crate) fn included(include: Include<'_>) -> Result<Vec<String>> {
    let folder = match include {
        Include::File(path) => return Ok(vec![text(path)?]),
        Include::Directory(folder) => folder,
    };
    let mut paths = BTreeSet::new();
    for entry in std::fs::read_dir(folder).map_err(|error| unreadable(folder, &error))? {
        let entry = entry.map_err(|error| unreadable(folder, &error))?;
        let name = entry.file_name().to_string_lossy().into_owned();
        let is_plain = name.bytes().all(|letter| letter.is_ascii_alphanumeric() || b"-_".contains(&letter));
        if (is_plain || name.ends_with(".conf") && !name.starts_with('.')) && entry.path().is_file() {
            paths.insert(format!("{folder}/{name}"));
        }
    }
    paths.iter().map(|path| text(path)).collect()
}
