//! The real and the simulated disk behave alike; the simulated one loses unsynced data.

use std::io::IoSlice;
use std::path::{Path, PathBuf};

use super::*;
use crate::Entropy;

fn on_both(check: impl Fn(&Disk, &Path)) {
    let real = tempfile::tempdir().expect("a temporary directory can be made");
    check(&Disk::Real, real.path());
    let simulated = Disk::Simulated(SimulatedDisk::default());
    simulated.create_directory(Path::new("/disk")).expect("a simulated directory can be made");
    check(&simulated, Path::new("/disk"));
}

#[test]
fn bytes_are_read_back_where_they_were_written() {
    on_both(|disk, root| {
        let file = disk.open(&root.join("a"), OpenMode::CreateNew).expect("a new file opens");
        file.append(&mut [IoSlice::new(b"hello "), IoSlice::new(b"world")], 0).expect("written");
        let mut buffer = [0; 16];
        assert_eq!(file.read_at(&mut buffer, 6).expect("read"), 5);
        assert_eq!(&buffer[..5], b"world");
        let again = disk.open(&root.join("a"), OpenMode::CreateNew).map(drop).map_err(|error| error.kind());
        assert_eq!(again, Err(io::ErrorKind::AlreadyExists));
    });
}

#[test]
fn atomic_replacement_leaves_one_name() {
    on_both(|disk, root| {
        disk.write_atomically(&root.join("c"), b"one").expect("written");
        disk.write_atomically(&root.join("c"), b"2").expect("replaced");
        assert_eq!(disk.read(&root.join("c")).expect("read"), b"2");
        let names: Vec<String> =
            disk.read_directory(root).expect("listed").into_iter().map(|e| e.name).collect();
        assert_eq!(names, ["c"]);
    });
}

#[test]
fn a_file_that_was_reached_by_a_link_is_not_only_there() {
    let root = tempfile::tempdir().expect("a temporary directory can be made");
    let [plain, soft, hard] = ["plain", "soft", "hard"].map(|name| root.path().join(name));
    let file = real::open(&plain, OpenMode::CreateNew, true).expect("a new file opens");
    std::os::unix::fs::symlink(&plain, &soft).expect("linked");
    assert!(file.is_only_at(&plain) && !file.is_only_at(&soft));
    std::fs::hard_link(&plain, &hard).expect("linked");
    assert!(!file.is_only_at(&hard));
}

#[test]
fn a_volume_has_room_and_a_missing_name_has_none() {
    on_both(|disk, root| {
        let space = disk.space(root).expect("it exists");
        assert!(0 < space.usable && space.usable <= space.total, "{space:?}");
        let missing = disk.space(&root.join("nothing")).map_err(|error| error.kind());
        assert_eq!(missing, Err(io::ErrorKind::NotFound));
    });
}

#[test]
fn a_range_is_in_memory_once_it_was_filled() {
    const LENGTH: usize = 300_000;
    on_both(|disk, root| {
        let path = root.join("g");
        let file = disk.open(&path, OpenMode::CreateNew).expect("opens");
        file.append(&mut [IoSlice::new(&vec![7; LENGTH])], 0).expect("written");
        file.sync().expect("synced");
        #[cfg(target_os = "linux")]
        if let Ok(real) = std::fs::File::open(&path) {
            rustix::fs::fadvise(&real, 0, None, rustix::fs::Advice::DontNeed).expect("taken");
        }
        file.fill(0, LENGTH).expect("read");
        assert!(file.holds(0, LENGTH));
        let mut read = vec![0; LENGTH];
        assert!(file.read_held(&mut read, 0).expect("read") && read.iter().all(|byte| *byte == 7));
        file.fill(0, 2 * LENGTH).expect("the end of the file is no error");
    });
}

#[test]
fn an_open_file_outlives_its_name() {
    on_both(|disk, root| {
        let path = root.join("d/e");
        disk.create_directory(&root.join("d")).expect("made");
        let file = disk.open(&path, OpenMode::CreateNew).expect("opens");
        file.append(&mut [IoSlice::new(b"x")], 0).expect("written");
        disk.rename(&root.join("d"), &root.join("f")).expect("renamed");
        assert!(disk.exists(&root.join("f/e")) && !disk.exists(&path));
        disk.remove_directory(&root.join("f")).expect("removed");
        assert_eq!(file.len().expect("still open"), 1);
    });
}

#[test]
fn a_crash_forgets_what_was_not_synced() {
    let simulated = SimulatedDisk::default();
    let disk = Disk::Simulated(simulated.clone());
    let root = PathBuf::from("/r");
    disk.create_directory(&root).expect("made");
    disk.sync_directory(Path::new("/")).expect("synced");
    let kept = disk.open(&root.join("kept"), OpenMode::CreateNew).expect("opens");
    kept.append(&mut [IoSlice::new(b"durable")], 0).expect("written");
    kept.sync().expect("synced");
    disk.sync_directory(&root).expect("synced");
    let lost = disk.open(&root.join("lost"), OpenMode::CreateNew).expect("opens");
    lost.sync().expect("synced, but its name is not");
    simulated.crash(&Entropy::from_seed(1));
    assert_eq!(disk.read(&root.join("kept")).expect("its name was synced"), b"durable");
    assert!(!disk.exists(&root.join("lost")));
}

#[test]
fn a_full_disk_says_so() {
    let simulated = SimulatedDisk::default();
    let disk = Disk::Simulated(simulated.clone());
    let file = disk.open(Path::new("f"), OpenMode::CreateNew).expect("opens");
    simulated.set_bytes_left(Some(3));
    let error = file.append(&mut [IoSlice::new(b"12345")], 0).expect_err("there is no room");
    assert!(is_no_space(&error), "{error}");
    simulated.set_syncs_left(Some(0));
    let error = file.sync().expect_err("the disk is broken");
    assert!(!is_no_space(&error), "{error}");
}

#[test]
fn a_directory_is_made_only_in_one_that_exists() {
    on_both(|disk, root| {
        let missing = disk.make_directory(&root.join("a/b")).map_err(|error| error.kind());
        assert_eq!(missing, Err(io::ErrorKind::NotFound));
        assert!(!disk.exists(&root.join("a")), "the parent is not made");
        disk.make_directory(&root.join("a")).expect("made");
        disk.make_directory(&root.join("a")).expect("it is there already");
        disk.open(&root.join("file"), OpenMode::CreateNew).expect("made");
        let taken = disk.make_directory(&root.join("file")).map_err(|error| error.kind());
        assert_eq!(taken, Err(io::ErrorKind::AlreadyExists));
        assert!(disk.is_directory(&root.join("a")) && !disk.is_directory(&root.join("file")));
    });
}

#[test]
fn a_name_leads_to_the_file_that_was_opened_by_it_until_another_one_has_it() {
    on_both(|disk, root| {
        let path = root.join("lock");
        let file = disk.open(&path, OpenMode::CreateNew).expect("made");
        assert!(disk.leads_to(&path, &file));
        disk.remove_file(&path).expect("removed");
        assert!(!disk.leads_to(&path, &file));
        disk.open(&path, OpenMode::CreateNew).expect("made anew");
        assert!(!disk.leads_to(&path, &file));
    });
}

#[test]
fn a_symbolic_link_is_what_it_leads_to() {
    let directory = tempfile::tempdir().expect("a temporary directory can be made");
    let root = directory.path();
    std::fs::create_dir(root.join("there")).expect("made");
    for (to, from) in [("there", "link"), ("nowhere", "dangling")] {
        std::os::unix::fs::symlink(root.join(to), root.join(from)).expect("made");
    }
    let entries = Disk::Real.read_directory(root).expect("listed");
    let directories: Vec<String> =
        entries.into_iter().filter(|entry| entry.is_directory).map(|entry| entry.name).collect();
    assert_eq!(directories, ["link", "there"]);
}

#[test]
fn what_lies_on_a_lost_device_cannot_be_reached_until_it_is_back() {
    let simulated = SimulatedDisk::default();
    let disk = Disk::Simulated(simulated.clone());
    disk.create_directory(Path::new("/a/b")).expect("made");
    let file = disk.open(Path::new("/a/b/c"), OpenMode::CreateNew).expect("made");
    file.append(&mut [IoSlice::new(b"x")], 0).expect("written");
    simulated.lose(Path::new("/a"));
    assert!(file.append(&mut [IoSlice::new(b"y")], 1).is_err() && file.sync().is_err());
    assert!(disk.read(Path::new("/a/b/c")).is_err() && disk.read_directory(Path::new("/a")).is_err());
    assert!(!disk.exists(Path::new("/a/b/c")));
    simulated.bring_back(Path::new("/a"));
    assert_eq!(disk.read(Path::new("/a/b/c")).expect("read"), b"x");
}

#[test]
fn a_disk_that_was_handed_over_hears_nothing_of_its_former_process() {
    let former = SimulatedDisk::default();
    let (disk, path) = (Disk::Simulated(former.clone()), Path::new("/data/file"));
    disk.create_directory(Path::new("/data")).expect("made");
    let file = disk.open(path, OpenMode::CreateNew).expect("opens");
    file.append(&mut [IoSlice::new(b"one")], 0).expect("written");
    assert!(file.try_lock().expect("asked"));
    let next = Disk::Simulated(former.hand_over());
    file.append(&mut [IoSlice::new(b"two")], 3).expect_err("its process is dead");
    file.set_len(0).expect_err("its process is dead");
    assert!(disk.read(path).is_err());
    assert_eq!(next.read(path).expect("it is there"), b"one");
    assert!(next.open(path, OpenMode::ReadWrite).expect("opens").try_lock().expect("asked"), "it is free");
}
