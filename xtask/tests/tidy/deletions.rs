//! A broker deletes objects in one file, which asks the rule for deletions and the owner marker first.

use crate::tree;

const FOLDERS: [&str; 2] = ["crates/server/broker/src/", "crates/server/backup-service/src/"];

#[test]
fn objects_are_deleted_in_one_file() {
    let deletes = |path: &String| {
        let code: String = tree::text(path).unwrap_or_default().split_whitespace().collect();
        ["segments.delete", "store.delete", ".delete_below(", ".abort_uploads("]
            .iter()
            .any(|call| code.contains(call))
    };
    let is_checked = |path: &String| FOLDERS.iter().any(|folder| path.starts_with(folder));
    let mut files: Vec<_> = tree::files().into_iter().filter(is_checked).filter(deletes).collect();
    files.sort();
    // The first removes its own claim, and the answer to it.
    assert_eq!(
        files,
        [
            "crates/server/backup-service/src/restore/adoption.rs",
            "crates/server/broker/src/tiered_storage/deletion.rs"
        ]
    );
}
