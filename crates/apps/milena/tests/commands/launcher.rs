//! `milena connect` and Kafka's scripts for workers become the program `milena-connect`. Here, that program is `echo`.

use crate::commands::node::{piped, run};

#[test]
fn the_worker_is_found_beside_the_program_or_in_the_path_and_gets_the_arguments() {
    // A hard link needs the file system of the program, and hides a real worker beside it.
    let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let (program, other) = (folder.path().join("milena"), tempfile::tempdir().unwrap());
    std::fs::hard_link(env!("CARGO_BIN_EXE_milena"), &program).unwrap();
    let ask = |line: &str| run(piped(&program).env("PATH", other.path()).args(line.split(' ')));
    assert!(ask("connect").err.contains("cargo build"));
    assert!(ask("kafka connect-distributed -daemon w").err.contains("cargo build"));
    for place in [&other, &folder].map(|it| it.path().join("milena-connect")) {
        std::os::unix::fs::symlink("/bin/echo", &place).unwrap();
        assert_eq!(ask("connect a.json --listener l -b b").out, "-b b --listener l a.json\n");
        assert_eq!(ask("kafka connect-standalone w a b").out, "--config w a b\n");
        std::fs::remove_file(place).unwrap();
    }
}
