//! `milena completions` and `milena man`.

use std::path::Path;

use crate::commands::node::{Node, milena, piped, run};
use crate::commands::ports;

/// The completions of bash for the last of these words.
fn offered(words: &[&str]) -> Vec<String> {
    let mut command = milena();
    command.env("COMPLETE", "bash").env("_CLAP_COMPLETE_INDEX", (words.len() - 1).to_string());
    command.env("_CLAP_COMPLETE_COMP_TYPE", "9").env("_CLAP_IFS", "\n").arg("--").args(words);
    let told = run(&mut command);
    assert_eq!(told.code, Some(0), "{}", told.err);
    told.out.lines().map(str::to_owned).collect()
}

#[test]
fn words_topics_and_groups_are_completed() {
    let node = Node::start();
    node.done(&["topic", "create", "orders", "other", "stock"]);
    let told =
        node.done(&["group", "reset", "readers", "-t", "orders", "--to-earliest", "--execute", "-o", "name"]);
    assert_ne!(told, "");
    assert_eq!(offered(&["milena", "topic", "des"]), ["describe"]);
    let server = ["-b", node.bootstrap.as_str()];
    let topics = [&["milena", "topic", "describe"], &server[..], &["o"]].concat();
    assert_eq!(offered(&topics), ["orders", "other"]);
    let groups = [&["milena", "group", "describe"], &server[..], &["r"]].concat();
    assert_eq!(offered(&groups), ["readers"]);
    let nobody = ["milena", "topic", "describe", "-b", &ports::reserve().to_string(), "o"];
    assert_eq!(offered(&nobody), [""; 0], "nobody answers, and nothing is said");
}

#[test]
fn what_the_cluster_has_is_completed_wherever_it_is_asked_for() {
    let node = Node::start();
    node.done(&["topic", "create", "orders", "other", "--partitions", "2"]);
    for (words, last, expected) in [
        (&["config", "describe"][..], "t", &["topic"][..]),
        (&["config", "describe", "topic"], "o", &["orders", "other"]),
        (&["config", "diff", "topic", "orders"], "ot", &["other"]),
        (&["config", "set", "broker"], "1", &["1"]),
        (&["config", "set", "broker"], "a", &["all"]),
        (&["config", "set", "broker-logger"], "a", &[]),
        (&["node", "describe"], "1", &["1"]),
        (&["node", "unregister"], "1", &["1"]),
        (&["why", "partition"], "ord", &["orders-0", "orders-1"]),
        (&["partition", "reassign"], "orders-1", &["orders-1="]),
        (&["group", "reset", "readers", "-t"], "o", &["orders", "other"]),
        (&["group", "reset", "readers", "-t"], "other:", &["other:0", "other:1"]),
        (&["feature", "set"], "metadata", &["metadata.version="]),
    ] {
        let (verb, rest) = words.split_at(2);
        let line = [&["milena"][..], verb, &["-b", node.bootstrap.as_str()], rest, &[last]].concat();
        assert_eq!(offered(&line), expected, "{line:?}");
    }
}

/// By default, bash splits words at colons.
#[test]
fn bash_completes_behind_an_address() {
    const SCRIPT: &str = r#"
        source <(milena completions bash)
        COMP_LINE="milena consume -b $1:$2 ord"
        COMP_WORDS=(milena consume -b "$1" : "$2" ord) COMP_CWORD=6
        _milena milena ord "$2"
        echo "${COMPREPLY[@]}"
        COMP_LINE="milena group reset readers -b $1:$2 -t orders:"
        COMP_WORDS=(milena group reset readers -b "$1" : "$2" -t orders :) COMP_CWORD=10
        _milena milena "" orders
        echo "${COMPREPLY[@]}"
        COMP_WORDS=(milena group reset readers -b "$1:$2" -t orders:) COMP_CWORD=7
        _milena milena orders: -t
        echo "${COMPREPLY[@]}"
        COMP_LINE="milena partition reassign -b $1:$2 orders-0= orders-1"
        COMP_WORDS=(milena partition reassign -b "$1" : "$2" orders-0 = orders-1) COMP_CWORD=9
        _milena milena orders-1 =
        echo "${COMPREPLY[@]}"
    "#;
    let node = Node::start();
    node.done(&["topic", "create", "orders", "--partitions", "2"]);
    let (host, port) = node.bootstrap.rsplit_once(':').expect("host:port");
    let binaries = Path::new(env!("CARGO_BIN_EXE_milena")).parent().expect("a directory");
    let path = format!("{}:{}", binaries.display(), std::env::var("PATH").unwrap_or_default());
    let told = run(piped("bash").args(["-c", SCRIPT, "bash", host, port]).env("PATH", path));
    assert_eq!(told.out, "orders\n0 1\norders:0 orders:1\norders-1=\n", "{}", told.err);
}

#[test]
fn keys_and_formats_are_completed_without_a_cluster() {
    for (line, expected) in [
        ("config set topic orders retention.m", &["retention.ms="][..]),
        ("config describe broker 1 log.retention.mi", &["log.retention.minutes"]),
        // This shell needs another beginning.
        ("config unset broker 1 log.retention.m", &["log.retention.ms"]),
        // A key of brokers and of topics.
        ("config explain compression.t", &["compression.type"]),
        ("topic create orders -c retention.b", &["retention.bytes="]),
        ("topic alter orders --unset retention.b", &["retention.bytes"]),
        ("--override log.retention.h", &["log.retention.hours="]),
        ("quota set prod", &["producer_byte_rate="]),
        ("topic list -o t", &["table", "template="]),
    ] {
        let words: Vec<&str> = std::iter::once("milena").chain(line.split(' ')).collect();
        assert_eq!(offered(&words), expected, "{line}");
    }
}

#[test]
fn every_shell_has_its_script() {
    for shell in ["bash", "elvish", "fish", "powershell", "zsh"] {
        let told = run(milena().args(["completions", shell]));
        assert!(told.code == Some(0) && told.out.contains("COMPLETE"), "{shell}: {told:?}");
    }
    let told = run(milena().args(["completions", "bassh"]));
    assert!(told.code == Some(2) && told.err.contains("did you mean bash?"), "{told:?}");
}

#[test]
fn every_command_has_its_page() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let told = run(milena().args(["man", "--dir"]).arg(directory.path()));
    assert_eq!(told.code, Some(0), "{}", told.err);
    let page = |name: &str| std::fs::read_to_string(directory.path().join(name)).expect("a page");
    assert!(page("milena.1").contains(".TH milena 1"));
    assert!(page("milena-topic-create.1").contains("replication\\-factor"));
    let told = run(milena().args(["man", "topic", "create"]));
    assert!(told.out.contains("replication\\-factor"), "{told:?}");
    let told = run(milena().args(["man", "topic", "creat"]));
    assert!(told.code == Some(2) && told.err.contains("did you mean create?"), "{told:?}");
}

#[test]
fn nothing_is_coloured_without_a_terminal() {
    let mut said = String::new();
    for words in [&["--help"][..], &["topic", "lsit"], &["topic", "--help"]] {
        let told = run(milena().args(words));
        said = said + &told.out + &told.err;
    }
    // Warns of the key, then fails.
    let start =
        run(milena().args(["--port", "0", "--override", "no.such.key=1", "--data-dir", "/dev/null/data"]));
    assert!(start.err.contains("WARN") && start.err.contains("error["), "{}", start.err);
    said += &start.err;
    assert!(said.contains("similar subcommands exist: 'ls', 'list'"), "{said}");
    assert!(!said.contains('\x1b'), "{said}");
}

#[test]
fn what_is_no_command_is_refused_with_a_code() {
    for words in [&["topic", "lsit"][..], &["topic", "list", "--no-such"], &["--port", "x"]] {
        let told = run(milena().args(words));
        assert!(told.code == Some(2) && told.err.starts_with("error[usage]: "), "{words:?}: {told:?}");
    }
    for words in [&["--version"][..], &["topic", "--help"]] {
        let told = run(milena().args(words));
        assert!(told.code == Some(0) && told.err.is_empty() && !told.out.is_empty(), "{words:?}: {told:?}");
    }
}
