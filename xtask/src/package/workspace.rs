//! Reads which crates the libraries need, and what each of them contains.
//!
//! Cargo has accepted the manifests before this task runs, so their tables have the usual shape.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::Context;
use toml::{Table, Value};

use super::{LIBRARIES, read};

/// The part of the repository's workspace that is published.
pub struct Workspace {
    /// The table `[workspace]` of the root manifest.
    pub shared: Table,
    /// The libraries and all that they need with any feature on any platform, by their names in the repository.
    pub members: BTreeMap<String, Member>,
}

/// A crate that is published.
pub struct Member {
    /// Its place, from the repository's root.
    pub directory: PathBuf,
    /// Its manifest in the repository.
    pub manifest: Table,
    /// What it contains, in one line.
    pub summary: String,
}

impl Workspace {
    /// Reads the repository at `root`.
    ///
    /// # Errors
    /// When a manifest cannot be read, or neither `crates/README.md` nor its `lib.rs` describes a crate.
    pub fn read(root: &Path) -> anyhow::Result<Self> {
        let shared = manifest_in(root)?.remove("workspace").context("Cargo.toml has no [workspace]")?;
        let mut workspace = Self { shared: shared.try_into()?, members: BTreeMap::new() };
        let overview = read(&root.join("crates/README.md"))?;
        let mut needed = Vec::from(LIBRARIES.map(str::to_owned));
        while let Some(key) = needed.pop() {
            let name = workspace.package_of(&key).to_owned();
            let Some(directory) = workspace.directory_of(&name) else { continue };
            if workspace.members.contains_key(&name) {
                continue;
            }
            let mut manifest = manifest_in(&root.join(&directory))?;
            for kind in ["dependencies", "build-dependencies"] {
                for_each_list(&mut manifest, kind, |list| needed.extend(list.keys().cloned()));
            }
            let source = read(&root.join(&directory).join("src/lib.rs"))?;
            let summary = summary(&name, &overview, &source)
                .with_context(|| format!("`{name}` needs a row in crates/README.md"))?;
            workspace.members.insert(name, Member { directory, manifest, summary });
        }
        Ok(workspace)
    }

    /// The package that a dependency `key` stands for, such as `milena-client` for `client`.
    pub fn package_of<'a>(&'a self, key: &'a str) -> &'a str {
        let renamed = self.shared["dependencies"].get(key).and_then(|entry| entry.get("package")?.as_str());
        renamed.unwrap_or(key)
    }

    /// The place of a package from the repository's root; `None` for other people's.
    pub fn directory_of(&self, name: &str) -> Option<PathBuf> {
        let mut entries = self.shared["dependencies"].as_table()?.iter();
        let (_, entry) = entries.find(|(key, _)| self.package_of(key) == name)?;
        entry.get("path")?.as_str().map(PathBuf::from)
    }
}

/// Visits a manifest's lists of one `kind`, such as `dev-dependencies`: the general one, and those of single platforms.
pub fn for_each_list(manifest: &mut Table, kind: &str, mut visit: impl FnMut(&mut Table)) {
    if let Some(Value::Table(list)) = manifest.get_mut(kind) {
        visit(list);
    }
    if let Some(Value::Table(platforms)) = manifest.get_mut("target") {
        platforms.iter_mut().filter_map(|(_, lists)| lists.get_mut(kind)?.as_table_mut()).for_each(visit);
    }
}

fn manifest_in(directory: &Path) -> anyhow::Result<Table> {
    let path = directory.join("Cargo.toml");
    read(&path)?.parse().with_context(|| path.display().to_string())
}

/// The crate's row in the `overview`, or else the first line of its `source`.
fn summary(name: &str, overview: &str, source: &str) -> Option<String> {
    let start = format!("| [`{name}`]");
    let text = match overview.lines().find(|row| row.starts_with(&start)) {
        Some(row) => row.split('|').nth(2)?,
        None => source.lines().next()?.strip_prefix("//!")?,
    };
    Some(text.trim().to_owned())
}
