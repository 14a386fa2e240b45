//! A broker deletes objects in one file, which asks the rule for deletions and the owner marker first.

use crate::tree;

const FOLDER: &str = "crates/server/broker/src/";

#[test]
fn objects_are_deleted_in_one_file() {
    let deletes = |path: &String| {
        let code: String = tree::text(path).unwrap_or_default().split_whitespace().collect();
        ["segments.delete", "store.delete", ".delete_below(", ".abort_uploads("]
            .iter()
            .any(|call| code.contains(call))
    };
    let mut files: Vec<_> =
        tree::files().into_iter().filter(|path| path.starts_with(FOLDER)).filter(deletes).collect();
    files.sort();
    // The second removes its own claim, and the answer to it.
    assert_eq!(
        files,
        ["deletion.rs", "restore/adoption.rs"].map(|it| format!("{FOLDER}tiered_storage/{it}"))
    );
}
