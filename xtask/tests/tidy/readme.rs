//! README.md repeats some facts of other pages, and has to agree with them.

use crate::tree;

#[test]
fn the_readme_names_every_client_of_the_conformance_results() {
    let readme = tree::text("README.md").expect("README.md exists").to_lowercase();
    let results = tree::text("docs/conformance.md").expect("the page of conformance exists");
    let table = results.lines().skip_while(|line| !line.starts_with("| client | version |")).skip(2);
    let clients: Vec<&str> =
        table.map_while(|line| line.strip_prefix("| ")?.split_once(" |")).map(|(client, _)| client).collect();
    assert!(clients.len() > 2, "the results have clients");
    let missing: Vec<&&str> = clients.iter().filter(|client| !readme.contains(**client)).collect();
    assert!(missing.is_empty(), "README.md does not name {missing:?}");
}
