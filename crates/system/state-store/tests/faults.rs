//! Damaged files, other formats and full disks.

use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

use state_store::Database;
use tempfile::TempDir;
use topology::StateError;
use topology::runtime::Write;

use crate::{LARGE, MEMORY_BYTES, all, batch, task};

/// A database with these batches. The first is in a table, and small later ones are in the journal.
fn written(batches: &[Vec<Write>]) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    let keyspace = Database::open(folder.path(), MEMORY_BYTES).unwrap().keyspace(task(0)).unwrap();
    batches.iter().for_each(|batch| keyspace.write(batch.clone()).unwrap());
    folder
}

fn content(folder: &TempDir) -> Result<Vec<Write>, StateError> {
    all(&*Database::open(folder.path(), MEMORY_BYTES)?.keyspace(task(0))?)
}

fn files(path: &Path) -> Vec<PathBuf> {
    match fs::read_dir(path) {
        Ok(entries) => entries.flat_map(|entry| files(&entry.unwrap().path())).collect(),
        Err(_) => vec![path.into()],
    }
}

#[test]
fn a_damaged_file_leaves_an_earlier_state_or_none() {
    let states = [batch(50, 1), batch(50, 2)];
    let original = written(&states);
    // This also cuts the unused end of the journal.
    assert_eq!(content(&original).unwrap(), states[1]);
    type Damage = fn(Vec<u8>) -> Option<Vec<u8>>;
    let damages: [Damage; 3] =
        [|_| None, |bytes| Some(bytes[..bytes.len() / 2].into()), |bytes| Some(vec![0x55; bytes.len()])];
    for victim in files(&original.path().join("database")) {
        for damage in damages {
            let copy = tempfile::tempdir().unwrap();
            for file in files(original.path()) {
                let (bytes, to) =
                    (fs::read(&file).unwrap(), copy.path().join(file.strip_prefix(&original).unwrap()));
                fs::create_dir_all(to.parent().unwrap()).unwrap();
                if let Some(bytes) = if file == victim { damage(bytes) } else { Some(bytes) } {
                    fs::write(to, bytes).unwrap();
                }
            }
            let rows = content(&copy).unwrap_or_else(|error| panic!("{victim:?}: {error}"));
            assert!(rows.is_empty() || states.contains(&rows), "{victim:?}");
        }
    }
}

#[test]
fn damage_that_a_read_finds_is_an_error_and_the_next_start_is_empty() {
    let folder = written(&[batch(5000, 1)]);
    let table = &files(&folder.path().join("database/keyspaces/1/tables"))[0];
    let mut bytes = fs::read(table).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    fs::write(table, bytes).unwrap();
    let error = content(&folder).unwrap_err().to_string();
    assert!(error.contains("is corrupt") && error.contains("from the changelogs"), "{error}");
    assert_eq!(content(&folder).unwrap(), []);
}

#[test]
fn a_batch_that_is_missing_before_others_is_noticed() {
    let folder = written(&[batch(9, 1), batch(9, 2), batch(9, 3)]);
    assert_eq!(content(&folder).unwrap(), batch(9, 3));
    let journal = folder.path().join("database/0.jnl");
    let bytes = fs::read(&journal).unwrap();
    fs::write(journal, &bytes[bytes.len() / 2..]).unwrap();
    assert_eq!(content(&folder).unwrap(), []);
}

#[test]
fn another_format_is_emptied_and_other_files_stay() {
    let folder = written(&[batch(9, 1)]);
    fs::write(folder.path().join("format"), "milena-streams: database 0, stores 0\n").unwrap();
    fs::write(folder.path().join("process"), "7").unwrap();
    assert_eq!(content(&folder).unwrap(), []);
    assert!(folder.path().join("process").exists());
}

#[test]
fn a_cleaner_of_old_files_leaves_an_empty_state() {
    for lost in [&["format"][..], &["format", "database/version", "database/keyspaces/0/current"]] {
        let folder = written(&[batch(9, 1)]);
        lost.iter().for_each(|file| fs::remove_file(folder.path().join(file)).unwrap());
        assert_eq!(content(&folder).unwrap(), []);
    }
}

#[test]
fn the_database_of_another_program_is_not_deleted() {
    let folder = tempfile::tempdir().unwrap();
    fs::create_dir_all(folder.path().join("database/customers")).unwrap();
    assert!(content(&folder).unwrap_err().to_string().contains("choose another state.dir"));
    assert!(folder.path().join("database/customers").exists());
}

#[test]
#[cfg(target_os = "linux")]
fn a_full_disk_is_named_and_earlier_batches_stay() {
    let folder = tempfile::tempdir().unwrap();
    let database = Database::open(folder.path(), MEMORY_BYTES).unwrap();
    database.keyspace(task(0)).unwrap().write(batch(9, 1)).unwrap();
    let keyspace = database.keyspace(task(1)).unwrap();
    let next_manifest = folder.path().join("database/keyspaces/2/v1");
    std::os::unix::fs::symlink("/dev/full", &next_manifest).unwrap();
    for rows in [LARGE, 1] {
        let error = keyspace.write(batch(rows, 2)).unwrap_err().to_string();
        assert!(error.contains(&format!("{} is on a full disk", folder.path().display())), "{error}");
    }
    assert!(!database.is_damaged());
    drop((database, keyspace));
    fs::remove_file(next_manifest).unwrap();
    assert_eq!(content(&folder).unwrap(), batch(9, 1));
}

#[test]
fn only_its_owner_can_open_a_state_directory() {
    let place = tempfile::tempdir().unwrap();
    let [new, old] = ["parent/new", "old"].map(|name| place.path().join(name));
    fs::create_dir(&old).unwrap();
    fs::set_permissions(&old, PermissionsExt::from_mode(0o755)).unwrap();
    for path in [new, old] {
        drop(Database::open(&path, MEMORY_BYTES).unwrap());
        assert_eq!(path.metadata().unwrap().mode() & 0o777, 0o700);
    }
    let name = format!("milena-streams-{}-app", place.path().metadata().unwrap().uid());
    assert_eq!(state_store::default_directory("app"), std::env::temp_dir().join(name));
}
