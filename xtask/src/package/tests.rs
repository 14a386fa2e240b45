//! The manifests that this repository's crates get.

use super::*;

fn workspace() -> Workspace {
    Workspace::read(&root()).unwrap()
}

#[test]
fn optional_and_build_dependencies_are_published_and_those_of_tests_are_not() {
    let members = workspace().members;
    assert!(members.contains_key("streams-registry"));
    assert!(members.contains_key("protocol-generator"));
    assert!(!members.contains_key("testkit"));
}

#[test]
fn an_inner_crate_gets_a_prefix_and_an_exact_version_and_keeps_its_name_in_code() {
    let workspace = workspace();
    let manifest = manifests::of_member(&workspace, "state-store");
    assert_eq!(manifest["package"]["name"].as_str(), Some("milena-internal-state-store"));
    assert_eq!(manifest["lib"]["name"].as_str(), Some("state_store"));
    let dependency = &manifests::of_root(&workspace)["workspace"]["dependencies"]["state-store"];
    assert_eq!(dependency["package"], manifest["package"]["name"]);
    assert_eq!(dependency["version"].as_str(), Some(concat!("=", env!("CARGO_PKG_VERSION"))));
}

#[test]
fn a_library_has_the_name_of_the_project_once_and_keeps_its_name_in_code() {
    let manifest = manifests::of_member(&workspace(), "registry-client");
    assert_eq!(manifest["package"]["name"].as_str(), Some("milena-registry-client"));
    assert_eq!(manifest["lib"]["name"].as_str(), Some("registry_client"));
    assert_eq!(published_name("milena-client"), "milena-client");
}

#[test]
fn a_library_with_a_short_key_is_published_once() {
    let workspace = workspace();
    assert!(workspace.members.contains_key("milena-embedded") && !workspace.members.contains_key("client"));
    let dependencies = &manifests::of_root(&workspace)["workspace"]["dependencies"];
    assert_eq!(dependencies["client"]["path"].as_str(), Some("milena-client"));
    assert_eq!(dependencies["client"], dependencies["milena-client"]);
}

#[test]
fn tests_depend_on_our_crates_by_path_alone() {
    let list = &manifests::of_member(&workspace(), "milena-streams")["dev-dependencies"];
    let by_path = toml::toml! {
        package = "milena-embedded"
        path = "../milena-embedded"
    };
    assert_eq!(list["embedded"].as_table(), Some(&by_path));
    assert_eq!(list.get("registry-service"), None);
    assert_eq!(list["tokio"]["workspace"].as_bool(), Some(true));
}
