//! The user's last moves in each cluster: `milena/moves/CLUSTER.json` in the state directory (`XDG_STATE_HOME`, else `~/.local/state`).

use std::io::{self, Write};
use std::path::PathBuf;

/// The note of a cluster.
pub(crate) fn read(cluster_id: &str) -> Option<String> {
    std::fs::read_to_string(path(cluster_id).ok()?).ok()
}

/// Replaces the note of a cluster.
pub(crate) fn write(cluster_id: &str, note: &str) -> io::Result<()> {
    let path = path(cluster_id)?;
    let directory = path.parent().unwrap_or(&path);
    std::fs::create_dir_all(directory)?;
    let mut file = tempfile::NamedTempFile::new_in(directory)?;
    file.write_all(note.as_bytes())?;
    file.persist(path).map(drop).map_err(|error| error.error)
}

fn path(cluster_id: &str) -> io::Result<PathBuf> {
    let set = |name| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let base = set("XDG_STATE_HOME").or_else(|| Some(set("HOME")?.join(".local/state")));
    let base = base.ok_or_else(|| io::Error::other("neither XDG_STATE_HOME nor HOME is set"))?;
    // The id is the text of a broker.
    let name = cluster_id.replace(|letter: char| !letter.is_ascii_alphanumeric() && letter != '-', "_");
    Ok(base.join("milena/moves").join(format!("{name}.json")))
}
