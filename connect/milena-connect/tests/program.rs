//! The program itself. Because of this test, `cargo test --workspace` builds the worker, which the suites of CI then use.

use std::process::Command;

#[test]
fn a_missing_file_of_settings_is_named() {
    let mut program = Command::new(env!("CARGO_BIN_EXE_milena-connect"));
    let output = program.args(["--config", "missing.properties"]).output().expect("it starts");
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && said.contains("missing.properties"), "{said}");
}
