//! Starts with inconsistent directories: refused, with a solution, and without any change.

use std::io::IoSlice;
use std::path::{Path, PathBuf};

use io::disk::{OpenMode, SimulatedDisk};

use crate::assembly::Silent;
use crate::node_test::{config, create_with, environment, start_with};
use crate::{BoundListener, Node, NodeError};

/// A node that was used in `/one` and `/two`, and has stopped.
pub(super) async fn used() -> SimulatedDisk {
    used_with(&[("log.dirs", "/one,/two")]).await
}

pub(super) async fn used_with(settings: &[(&str, &str)]) -> SimulatedDisk {
    let disk = SimulatedDisk::default();
    let mut node = start_with(&disk, settings).await.0;
    node.open(Silent).await.expect("opened");
    create_with(&node, "t", 4, &[]).await;
    node.stop().await.expect("it stops cleanly");
    disk.release_locks();
    disk
}

/// Every name on the disk below `/`.
fn names(disk: &SimulatedDisk) -> Vec<String> {
    let disk = environment(disk).disk;
    let mut names = Vec::new();
    let mut left = vec![PathBuf::from("/")];
    while let Some(directory) = left.pop() {
        for entry in disk.read_directory(&directory).unwrap_or_default() {
            let path = directory.join(&entry.name);
            names.push(path.display().to_string());
            if entry.is_directory {
                left.push(path);
            }
        }
    }
    names.sort_unstable();
    names
}

/// Starts a node that must be refused, and checks that nothing has changed.
async fn refused(disk: &SimulatedDisk, settings: &[(&str, &str)]) -> NodeError {
    let before = names(disk);
    let listener = BoundListener { name: "PLAINTEXT".to_owned(), host: "localhost".to_owned(), port: 9092 };
    let refused = Node::start(config(settings), environment(disk), &[listener]).await.expect_err("refused");
    assert_eq!(names(disk), before, "nothing is changed");
    disk.release_locks();
    refused
}

fn check(error: &NodeError, code: &str, help: &str) {
    assert_eq!(error.code(), code, "{error}");
    assert!(error.help().contains(help), "{}", error.help());
}

#[tokio::test]
async fn data_directories_in_another_order_are_refused_with_the_line_that_helps() {
    let disk = used().await;
    let error = refused(&disk, &[("log.dirs", "/two,/one")]).await;
    check(&error, "metadata-log-elsewhere", "metadata.log.dir=/one");
    let with_the_line = [("log.dirs", "/two,/one"), ("metadata.log.dir", "/one")];
    let mut node = start_with(&disk, &with_the_line).await.0;
    let report = node.open(Silent).await.expect("opened");
    assert_eq!((report.opened, report.stray), (4, 0));
}

#[tokio::test]
async fn a_new_disk_that_is_named_first_is_refused_with_the_line_that_helps() {
    let disk = used().await;
    let error = refused(&disk, &[("log.dirs", "/new,/one,/two")]).await;
    check(&error, "metadata-log-elsewhere", "metadata.log.dir=/one");
}

#[tokio::test]
async fn no_new_cluster_starts_beside_data_whose_directory_was_named_in_another_encoding() {
    for (garbled, configured) in
        [("/donnÃ©es", "/données"), ("/grÃ¶ÃŸe", "/größe"), ("/grÃ¶Ã\u{9f}e", "/größe")]
    {
        let disk = used_with(&[("log.dirs", garbled)]).await;
        let error = refused(&disk, &[("log.dirs", configured)]).await;
        check(&error, "directory-name-garbled", &format!("rename {garbled} to {configured}"));
    }
}

#[tokio::test]
async fn logs_without_their_metadata_log_are_not_set_aside() {
    let disk = used_with(&[("log.dirs", "/one"), ("metadata.log.dir", "/meta")]).await;
    // The line with metadata.log.dir was lost.
    let error = refused(&disk, &[("log.dirs", "/one")]).await;
    check(&error, "metadata-log-missing", "metadata.log.dir=DIR");
    let error = refused(&disk, &[("log.dirs", "/one"), ("metadata.log.dir", "/not-mounted")]).await;
    check(&error, "metadata-log-missing", "findmnt --target /not-mounted");
    // A metadata log that lost its records has no topic, either.
    let environment = environment(&disk);
    let log = environment
        .disk
        .open(Path::new("/meta/__cluster_metadata-0/00000000000000000000.log"), OpenMode::ReadWrite);
    log.expect("there").set_len(0).expect("cut");
    let error = refused(&disk, &[("log.dirs", "/one"), ("metadata.log.dir", "/meta")]).await;
    check(&error, "metadata-log-missing", "metadata.log.dir=DIR");
}

#[tokio::test]
async fn two_logs_of_a_partition_are_refused_with_both_their_names() {
    let disk = used().await;
    let environment = environment(&disk);
    let (from, to) = match environment.disk.exists(Path::new("/one/t-0")) {
        true => ("/one/t-0", "/two/t-0"),
        false => ("/two/t-0", "/one/t-0"),
    };
    environment.disk.create_directory(Path::new(to)).expect("made");
    let batches = environment.disk.read(&Path::new(from).join("00000000000000000000.log")).expect("read");
    let copy = environment.disk.open(&Path::new(to).join("00000000000000000000.log"), OpenMode::CreateNew);
    copy.expect("made").append(&mut [IoSlice::new(&batches)], 0).expect("written");
    let error = refused(&disk, &[("log.dirs", "/one,/two")]).await;
    check(&error, "two-logs", "ls -lt /one/t-0 /two/t-0");
    assert_eq!(error.to_string(), "t-0 has a log in /one and one in /two");
}

#[tokio::test]
async fn a_directory_with_logs_gets_no_new_identity() {
    let disk = used().await;
    let remove = |name: &str| environment(&disk).disk.remove_file(Path::new(name)).expect("there");
    remove("/two/meta.properties");
    let error = refused(&disk, &[("log.dirs", "/one,/two")]).await;
    let help = "grep -v directory.id /one/meta.properties > /two/meta.properties";
    check(&error, "meta-properties-missing", help);
    remove("/one/meta.properties");
    let error = refused(&disk, &[("log.dirs", "/one,/two")]).await;
    check(&error, "meta-properties-missing", "/one/meta.properties back from a backup");
}

#[tokio::test]
async fn logs_are_made_in_log_dirs_alone_and_served_from_where_they_lie() {
    let apart = [("log.dirs", "/one"), ("metadata.log.dir", "/meta")];
    let disk = used_with(&apart).await;
    let lies = |name: &str| environment(&disk).disk.exists(Path::new(name));
    assert!((0..4).all(|index| lies(&format!("/one/t-{index}"))), "{:?}", names(&disk));
    // As created by a node with this setting.
    environment(&disk).disk.rename(Path::new("/one/t-0"), Path::new("/meta/t-0")).expect("moved");
    let mut node = start_with(&disk, &apart).await.0;
    assert_eq!(node.open(Silent).await.expect("opened").opened, 4);
    create_with(&node, "u", 6, &[]).await;
    assert!((0..6).all(|index| lies(&format!("/one/u-{index}"))), "{:?}", names(&disk));
}
