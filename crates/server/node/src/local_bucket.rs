//! A store in a local directory: earlier releases let every account read their objects.

use std::path::Path;

use io::Disk;
use types::Uuid;

/// Characters of a topic id.
const ID_LENGTH: usize = 22;

/// Closes the directories that brokers have created below `root` for keys with this `prefix`. The root itself and foreign entries keep their
/// modes: it may have other uses.
pub(crate) fn close_to_others(disk: &Disk, root: &Path, prefix: &str) {
    let (parents, start) = prefix.rsplit_once('/').unwrap_or(("", prefix));
    let directory = root.join(parents);
    let entries = disk.read_directory(&directory).into_iter().flatten();
    for entry in entries.filter(|it| it.is_directory && it.name.strip_prefix(start).is_some_and(is_own)) {
        let path = directory.join(entry.name);
        if let Err(error) = disk.close_to_others(&path) {
            tracing::warn!(path = %path.display(), %error, "other accounts may be able to read this");
        }
    }
}

/// Segments are in directories that end with a hyphen and a topic id, and all other objects in `milena`.
fn is_own(name: &str) -> bool {
    let parts = name.split_at_checked(name.len().saturating_sub(ID_LENGTH));
    name == "milena" || parts.is_some_and(|(topic, id)| topic.ends_with('-') && id.parse::<Uuid>().is_ok())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn only_the_directories_of_this_store_are_closed() {
        let root = tempfile::tempdir().expect("made");
        let segments = format!("eu/west-t-0-{}", Uuid::from_halves(1, 2));
        let paths = [segments.as_str(), "eu/west-milena", "eu/east-milena", "eu/west-photos", "eu"];
        let paths = paths.map(|it| root.path().join(it));
        for path in &paths {
            std::fs::create_dir_all(path).expect("made");
            std::fs::set_permissions(path, PermissionsExt::from_mode(0o755)).expect("set");
        }
        close_to_others(&Disk::Real, root.path(), "eu/west-");
        let modes = paths.map(|it| it.metadata().expect("exists").permissions().mode() & 0o777);
        assert_eq!(modes, [0o750, 0o750, 0o755, 0o755, 0o755]);
    }
}
