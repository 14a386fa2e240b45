//! One file opens all outgoing connections. `TcpStream::connect` tries the addresses of a name in turn, so that a silent address takes
//! the whole timeout and hides the others.

use crate::tree;

#[test]
fn one_file_opens_all_connections() {
    let is_program = |path: &str| {
        let is_test = ["_test.rs", "/test"].iter().any(|mark| path.contains(mark));
        path.starts_with("crates/") && path.contains("/src/") && path.ends_with(".rs") && !is_test
    };
    let connects = |path: &str| {
        let text = tree::text(path).unwrap_or_default();
        text.split("#[cfg(test)]\nmod tests {").next().is_some_and(|code| code.contains("TcpStream::connect"))
    };
    let found: Vec<_> = tree::files().into_iter().filter(|path| is_program(path) && connects(path)).collect();
    assert_eq!(found, ["crates/system/net/src/client/addresses.rs"], "use net::client::connect_tcp");
}
