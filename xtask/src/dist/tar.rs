//! Archives in tar's format (POSIX ustar): the same entries give the same bytes.

use tar::{Builder, EntryType, Header};

/// An entry of an archive.
pub struct Entry<'a> {
    /// Its path, of at most 100 bytes; that of a directory ends in a slash.
    pub path: &'a str,
    /// Its permissions.
    pub mode: u32,
    /// Its user id and group id.
    pub owner: u32,
    /// Its content; that of a directory or link is empty.
    pub content: &'a [u8],
    /// Where a symbolic link leads; empty for everything else.
    pub target: &'a str,
}

impl<'a> Entry<'a> {
    /// A directory of root; `path` ends in a slash.
    pub fn directory(path: &'a str) -> Self {
        Self { path, mode: 0o755, owner: 0, content: b"", target: "" }
    }

    /// A file of root.
    pub fn file(path: &'a str, mode: u32, content: &'a [u8]) -> Self {
        Self { path, mode, owner: 0, content, target: "" }
    }

    /// A symbolic link.
    pub fn link(path: &'a str, target: &'a str) -> Self {
        Self { path, mode: 0o777, owner: 0, content: b"", target }
    }
}

/// The archive of `entries`, all with the same time.
pub fn archive<'a>(entries: impl IntoIterator<Item = Entry<'a>>, epoch: u64) -> Vec<u8> {
    let mut archive = Builder::new(Vec::new());
    for entry in entries {
        archive.append(&header(&entry, epoch), entry.content).expect("memory takes all");
    }
    archive.into_inner().expect("memory takes all")
}

/// The archive of `files` (path, mode, content) and their parent directories, each once.
pub fn tree(files: &[(impl AsRef<str>, u32, &[u8])], epoch: u64) -> Vec<u8> {
    let mut entries: Vec<Entry<'_>> = Vec::new();
    for (path, mode, content) in files {
        let path = path.as_ref();
        for (at, _) in path.match_indices('/') {
            let directory = &path[..=at];
            if !entries.iter().any(|entry| entry.path == directory) {
                entries.push(Entry::directory(directory));
            }
        }
        entries.push(Entry::file(path, *mode, content));
    }
    archive(entries, epoch)
}

fn header(entry: &Entry<'_>, epoch: u64) -> Header {
    let mut header = Header::new_ustar();
    // `set_path` would remove the `./` with which the paths in Debian's packages start.
    let name = &mut header.as_old_mut().name;
    assert!(entry.path.len() <= name.len(), "{}: our paths are short", entry.path);
    name[..entry.path.len()].copy_from_slice(entry.path.as_bytes());
    header.set_entry_type(match entry {
        Entry { path, .. } if path.ends_with('/') => EntryType::Directory,
        Entry { target: "", .. } => EntryType::Regular,
        _ => EntryType::Symlink,
    });
    header.set_link_name_literal(entry.target).expect("our paths are short");
    header.set_mode(entry.mode);
    header.set_uid(entry.owner.into());
    header.set_gid(entry.owner.into());
    header.set_size(entry.content.len() as u64);
    header.set_mtime(epoch);
    if entry.owner == 0 {
        header.set_username("root").expect("the name is short");
        header.set_groupname("root").expect("the name is short");
    }
    header.set_cksum();
    header
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write;
    use std::process::{Command, Stdio};

    #[test]
    fn tar_lists_what_was_archived() {
        let entries = [
            Entry::directory("./"),
            Entry { owner: 1000, ..Entry::file("./a/b", 0o640, b"hello") },
            Entry::link("./a/c", "b"),
        ];
        let archive = archive(entries, 86_400);
        let mut tar = Command::new("tar")
            .args(["--list", "--verbose", "--numeric-owner", "--utc", "--full-time"])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("there is a tar");
        tar.stdin.take().expect("piped").write_all(&archive).expect("taken");
        let listed = tar.wait_with_output().expect("it ends");
        assert!(listed.status.success());
        let listed = String::from_utf8(listed.stdout).expect("text");
        let words: Vec<Vec<&str>> = listed.lines().map(|line| line.split_whitespace().collect()).collect();
        assert_eq!(words[0], ["drwxr-xr-x", "0/0", "0", "1970-01-02", "00:00:00", "./"]);
        assert_eq!(words[1], ["-rw-r-----", "1000/1000", "5", "1970-01-02", "00:00:00", "./a/b"]);
        assert_eq!(words[2], ["lrwxrwxrwx", "0/0", "0", "1970-01-02", "00:00:00", "./a/c", "->", "b"]);
    }
}
