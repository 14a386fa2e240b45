//! Tells at a start which files of the services every user of the machine can read. Copying often loses their modes.

use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use config::NodeConfig;

/// Logs one line for the files that have a password or a key.
pub(crate) fn warn(config: &NodeConfig) {
    let files = [&config.registry.file, &config.rest.file, &config.connect.file, &config.console.file];
    let open = files.into_iter().flatten().filter(|file| is_open_secret(file));
    let open = Vec::from_iter(open.map(|file| file.display().to_string()));
    if !open.is_empty() {
        tracing::warn!(
            files = open.join(", "),
            "every user of this machine can read these secrets: chmod 600 protects them"
        );
    }
}

fn is_open_secret(file: &Path) -> bool {
    let allows = |path: &Path, mode: u32| path.metadata().is_ok_and(|it| it.mode() & mode != 0);
    let is_reached = |file: PathBuf| file.ancestors().skip(1).all(|directory| allows(directory, 0o001));
    let has_secret = |text: String| {
        let mut lines = text.lines().filter(|line| !line.starts_with('#') && !line.contains("${"));
        lines.any(|line| ["password=", "PRIVATE KEY", "secret="].iter().any(|mark| line.contains(mark)))
    };
    // A pipe can be read only once.
    file.is_file()
        && allows(file, 0o004)
        && file.canonicalize().is_ok_and(is_reached)
        && std::fs::read_to_string(file).is_ok_and(has_secret)
}

#[cfg(test)]
mod tests {
    use std::fs::{Permissions, set_permissions, write};
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn a_secret_is_open_if_its_file_and_all_directories_are() {
        let directory = tempfile::tempdir_in("/tmp").unwrap();
        let file = directory.path().join("registry.properties");
        let is_open = |text: &str, of_directory: u32, of_file: u32| {
            write(&file, text).unwrap();
            set_permissions(directory.path(), Permissions::from_mode(of_directory)).unwrap();
            set_permissions(&file, Permissions::from_mode(of_file)).unwrap();
            is_open_secret(&file)
        };
        assert!(is_open("ssl.key.password=a", 0o755, 0o644));
        assert!(!is_open("ssl.key.password=a", 0o700, 0o644));
        assert!(!is_open("ssl.key.password=a", 0o755, 0o640));
        assert!(!is_open("ssl.key.password=${file:a:b}", 0o755, 0o644));
    }
}
