//! The manifests of the copy.
//!
//! Only packages are renamed. Dependencies and library targets keep their names, so that sources, features, generated code
//! and the targets of log lines stay as they are.

use toml::{Table, Value};

use super::workspace::{Workspace, for_each_list};
use super::{LIBRARIES, published_name};

/// The root manifest, from which the members inherit their dependencies.
pub fn of_root(workspace: &Workspace) -> Table {
    let mut shared = workspace.shared.clone();
    shared.remove("default-members");
    set(
        &mut shared,
        "members",
        workspace.members.keys().map(|name| published_name(name)).collect::<Vec<_>>(),
    );
    set(section(&mut shared, "package"), "publish", true);
    let version = workspace.shared["package"]["version"].as_str().expect("a version is a string");
    let dependencies = section(&mut shared, "dependencies");
    remove_unpublished(workspace, dependencies);
    for (name, dependency) in published(workspace, dependencies) {
        set(dependency, "package", published_name(name));
        set(dependency, "path", published_name(name));
        // Inner crates promise each other nothing from one release to the next.
        set(dependency, "version", format!("={version}"));
    }
    Table::from_iter([("workspace".to_owned(), shared.into())])
}

/// The manifest of the member that has this `name` in the repository.
pub fn of_member(workspace: &Workspace, name: &str) -> Table {
    let member = &workspace.members[name];
    let mut manifest = member.manifest.clone();
    let package = section(&mut manifest, "package");
    set(package, "name", published_name(name));
    set(package, "documentation", format!("https://docs.rs/{}", published_name(name)));
    if !LIBRARIES.contains(&name) {
        set(package, "description", format!("Internal to Milena, without a stable API: {}", member.summary));
    }
    section(&mut manifest, "lib").entry("name").or_insert(name.replace('-', "_").into());
    for_each_list(&mut manifest, "dev-dependencies", |list| {
        remove_unpublished(workspace, list);
        remove_versions(workspace, list);
    });
    manifest
}

/// Removes those of our crates that the copy does not have, such as `testkit`.
fn remove_unpublished(workspace: &Workspace, list: &mut Table) {
    list.retain(|key, _| {
        let name = workspace.package_of(key);
        workspace.members.contains_key(name) || workspace.directory_of(name).is_none()
    });
}

/// The tests of `client` need `embedded`, which needs `client`, so neither could be published first. Cargo leaves a
/// dev-dependency without a version out of the package, which ends all such circles.
fn remove_versions(workspace: &Workspace, list: &mut Table) {
    for (name, dependency) in published(workspace, list) {
        dependency.remove("workspace");
        set(dependency, "package", published_name(name));
        set(dependency, "path", format!("../{}", published_name(name)));
    }
}

/// The dependencies in `list` that are published, each with its package name in the repository.
fn published<'a>(
    workspace: &'a Workspace,
    list: &'a mut Table,
) -> impl Iterator<Item = (&'a str, &'a mut Table)> {
    list.iter_mut()
        .filter_map(|(key, entry)| Some((workspace.package_of(key), entry.as_table_mut()?)))
        .filter(|(name, _)| workspace.members.contains_key(*name))
}

/// The table at `key`, which is added if it is missing.
fn section<'a>(table: &'a mut Table, key: &str) -> &'a mut Table {
    table.entry(key).or_insert(Table::new().into()).as_table_mut().expect("Cargo has accepted the manifest")
}

fn set(table: &mut Table, key: &str, value: impl Into<Value>) {
    table.insert(key.to_owned(), value.into());
}
