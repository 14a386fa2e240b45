//! Copies the files of a crate, and the files outside of it that its sources include, such as pages of the manual.
//!
//! A package has only its own directory. An outside file therefore goes to `included/` and its path in the repository, and
//! the source gets the new path. Only paths in one literal that starts with `../` are found.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};

use super::{copy, read, write};

const INCLUDED: &str = "included";
/// What stands before a path that starts at the directory of its source file.
const FROM_SOURCE: [&str; 4] = ["include!(", "include_str!(", "include_bytes!(", "#[path ="];
/// What stands before a path that starts at the directory of its crate.
const FROM_CRATE: &str = r#"env!("CARGO_MANIFEST_DIR")).join("#;

/// Copies the crate in `directory`, a path from the repository's `root`, to `package`.
///
/// # Errors
/// When a file cannot be read or written, or a source includes a file from outside the repository.
pub fn copy_crate(root: &Path, directory: &Path, package: &Path) -> anyhow::Result<()> {
    let mut waiting = vec![PathBuf::new()];
    while let Some(path) = waiting.pop() {
        let original = root.join(directory).join(&path);
        if original.is_dir() {
            for entry in
                fs::read_dir(&original).with_context(|| format!("cannot list {}", original.display()))?
            {
                waiting.push(path.join(entry?.file_name()));
            }
        } else if is_source(&path) {
            let bring = |file: &Path| copy_included(root, file, package);
            let source = redirect(&read(&original)?, directory, &path, bring)
                .with_context(|| format!("in {}", original.display()))?;
            write(&package.join(&path), source)?;
        } else {
            copy(&original, &package.join(&path))?;
        }
    }
    Ok(())
}

/// Copies an outside `file`, and what it includes in turn. These keep their places to each other, so their paths stay.
fn copy_included(root: &Path, file: &Path, package: &Path) -> anyhow::Result<()> {
    let copied = package.join(INCLUDED).join(file);
    if copied.exists() {
        return Ok(());
    }
    copy(&root.join(file), &copied)?;
    if is_source(file) {
        for (_, base, literal) in includes(&read(&copied)?, file) {
            copy_included(root, &resolve(base.to_owned(), literal)?, package)?;
        }
    }
    Ok(())
}

fn is_source(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "rs")
}

/// The `source` at `path` in the crate in `directory`, with new paths for outside files. Calls `bring` for each such file.
fn redirect(
    source: &str,
    directory: &Path,
    path: &Path,
    bring: impl Fn(&Path) -> anyhow::Result<()>,
) -> anyhow::Result<String> {
    let mut redirected = source.to_owned();
    for (start, base, literal) in includes(source, path) {
        // A path that leaves the crate and returns by its name breaks, too: the copy's directory has another name.
        if resolve(base.to_owned(), literal).is_err() {
            let file = resolve(directory.join(base), literal)?;
            bring(&file)?;
            let new = format!("{}{INCLUDED}/{}", "../".repeat(base.components().count()), file.display());
            redirected.replace_range(start..start + literal.len(), &new);
        }
    }
    Ok(redirected)
}

/// The position, base directory and text of each path that the `source` at `path` includes. The last comes first, so that
/// a replacement does not move those still to come.
fn includes<'a>(source: &'a str, path: &'a Path) -> impl Iterator<Item = (usize, &'a Path, &'a str)> {
    source.rmatch_indices("\"../").filter_map(move |(quote, _)| {
        let base = base_after(source[..quote].trim_end(), path)?;
        Some((quote + 1, base, source[quote + 1..].split_once('"')?.0))
    })
}

/// Where a path starts that follows `code` in the source at `path`; `None` if the code includes no file.
fn base_after<'a>(code: &str, path: &'a Path) -> Option<&'a Path> {
    if code.ends_with(FROM_CRATE) {
        return Some(Path::new(""));
    }
    path.parent().filter(|_| FROM_SOURCE.iter().any(|opening| code.ends_with(opening)))
}

/// Follows `steps` from the relative `path`; an error if they lead above its start.
fn resolve(mut path: PathBuf, steps: &str) -> anyhow::Result<PathBuf> {
    for step in steps.split('/') {
        match step {
            ".." => ensure!(path.pop(), "{steps} leads out of the sources"),
            name => path.push(name),
        }
    }
    Ok(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn redirected(source: &str) -> anyhow::Result<String> {
        redirect(source, Path::new("crates/a"), Path::new("src/lib.rs"), |_| Ok(()))
    }

    #[test]
    fn paths_that_leave_the_crate_lead_to_copies() {
        for (source, expected) in [
            (r#"#[path = "../../b/c.rs"]"#, r#"#[path = "../included/crates/b/c.rs"]"#),
            (r#"include!( "../../a/c.rs")"#, r#"include!( "../included/crates/a/c.rs")"#),
            (
                r#"include_str!("../../../x"), include_bytes!("../../../y")"#,
                r#"include_str!("../included/x"), include_bytes!("../included/y")"#,
            ),
            (
                r#"env!("CARGO_MANIFEST_DIR")).join("../../x")"#,
                r#"env!("CARGO_MANIFEST_DIR")).join("included/x")"#,
            ),
        ] {
            assert_eq!(redirected(source).unwrap(), expected);
        }
    }

    #[test]
    fn other_paths_stay() {
        let source = r#"include_str!("../testdata/x"); open("../../../../x")"#;
        assert_eq!(redirected(source).unwrap(), source);
    }

    #[test]
    fn a_file_outside_the_repository_is_refused() {
        assert!(redirected(r#"include_str!("../../../../x")"#).is_err());
    }
}
