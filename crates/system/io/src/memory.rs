//! How much memory this process may use: that of the machine, or less if a control group has a limit; and in which pages.
//!
//! Containers and systemd units are control groups. A process that exceeds their limit is killed without a message, so
//! it has to be known before.

use std::fs;
use std::path::Path;

use crate::system;

/// Bytes of memory that all processes in this process's control group may use together; `None` if the system does not
/// report it.
pub fn memory_max() -> Option<u64> {
    let limits = control_group_max(Path::new("/")).into_iter().chain(system::machine_memory());
    limits.filter(|bytes| *bytes > 0).min()
}

/// Has the system give this process small pages of memory from here on, unless it asks for others. A huge page takes two megabytes as soon as one byte is
/// used: with them, a node with thousands of idle partitions takes twice the memory that it needs.
pub fn use_small_pages() {
    system::use_small_pages();
}

/// Unmaps the unchanged pages of the program; each is mapped again when it is next used. For the end of a start, which reads
/// relocation tables and runs megabytes of code only once.
///
/// The pages stay in the page cache, where the system takes them first if it needs memory.
pub fn release_program_pages() {
    system::release_program_pages();
}

/// The lowest limit of the control groups that this process is in, of version 1 or 2. `root` contains `proc` and `sys`.
fn control_group_max(root: &Path) -> Option<u64> {
    let groups = fs::read_to_string(root.join("proc/self/cgroup")).ok()?;
    groups.lines().filter_map(|line| group_max(&root.join("sys/fs/cgroup"), line)).min()
}

/// The lowest limit of a group and those around it; `line` is `number:controllers:/path`.
fn group_max(mount: &Path, line: &str) -> Option<u64> {
    let (controllers, path) = line.split_once(':')?.1.split_once(':')?;
    let (mount, file) = match controllers {
        "" => (mount.to_owned(), "memory.max"),
        _ if controllers.split(',').any(|name| name == "memory") => {
            (mount.join("memory"), "memory.limit_in_bytes")
        }
        _ => return None,
    };
    // In a container the path may be that of the machine, which does not exist here: the mount is the group itself.
    let within = Path::new(path.trim_start_matches('/'));
    let limits = within.ancestors().filter_map(|group| fs::read_to_string(mount.join(group).join(file)).ok());
    // "max" is not a number: there is no limit.
    limits.filter_map(|limit| limit.trim().parse().ok()).min()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(files: &[(&str, &str)], expected: Option<u64>) {
        let root = tempfile::tempdir().expect("a directory");
        for (path, content) in files {
            let path = root.path().join(path);
            fs::create_dir_all(path.parent().expect("has one")).expect("made");
            fs::write(path, content).expect("written");
        }
        assert_eq!(control_group_max(root.path()), expected, "{files:?}");
    }

    #[test]
    fn the_lowest_limit_of_the_groups_around_the_process_counts() {
        let of_version_2 = ("proc/self/cgroup", "0::/system.slice/milena.service\n");
        let service = "sys/fs/cgroup/system.slice/milena.service/memory.max";
        check(&[], None);
        check(&[of_version_2], None);
        check(&[of_version_2, (service, "max\n")], None);
        check(&[of_version_2, (service, "268435456\n")], Some(268_435_456));
        check(
            &[of_version_2, (service, "268435456\n"), ("sys/fs/cgroup/system.slice/memory.max", "1000000\n")],
            Some(1_000_000),
        );
        let of_version_1 = ("proc/self/cgroup", "9:cpu:/a\n4:cpuset,memory:/docker/abc\n0::/\n");
        check(
            &[of_version_1, ("sys/fs/cgroup/memory/docker/abc/memory.limit_in_bytes", "5000\n")],
            Some(5000),
        );
        check(&[of_version_1, ("sys/fs/cgroup/memory/memory.limit_in_bytes", "6000\n")], Some(6000));
    }

    #[test]
    fn this_machine_has_memory() {
        assert!(memory_max().is_some_and(|bytes| bytes > 1 << 20));
    }
}
