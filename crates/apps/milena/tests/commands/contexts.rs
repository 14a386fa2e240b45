//! `milena ctx`, and which cluster is used if several are named.

use std::path::Path;
use std::process::Command;

use crate::commands::node::{Node, Told, milena, run};
use crate::commands::ports;

fn of(home: &Path, words: &[&str]) -> Command {
    let mut command = milena();
    command.env("XDG_CONFIG_HOME", home).args(words);
    command
}

fn ctx(home: &Path, words: &[&str]) -> Told {
    run(of(home, &["ctx"]).args(words))
}

fn done(home: &Path, words: &[&str], expected: &str) {
    let told = ctx(home, words);
    assert_eq!((told.code, told.out.as_str()), (Some(0), expected), "{words:?}: {}", told.err);
}

#[test]
fn contexts_are_set_used_listed_and_deleted() {
    let home = tempfile::tempdir().expect("a temporary directory");
    let home = home.path();
    done(home, &["list"], "");
    done(home, &["set", "alpha", "-b", "h:1", "--dry-run"], "context alpha would be set\n");
    done(home, &["list"], "");
    done(home, &["set", "alpha", "-b", "h:1,h:2"], "context alpha set\n");
    done(home, &["set", "b", "-b", "i:1"], "context b set\n");
    let list = ["list", "-o", "template={name} {current} {bootstrap_server}"];
    done(home, &list, "alpha false h:1,h:2\nb false i:1\n");
    done(home, &["use", "b", "--dry-run"], "context b would be used from now on\n");
    done(home, &["use", "b"], "context b used from now on\n");
    done(home, &list, "alpha false h:1,h:2\nb true i:1\n");
    assert_eq!(
        run(of(home, &["ctx"]).env("MILENA_CONTEXT", "alpha").args(list)).out,
        "alpha true h:1,h:2\nb false i:1\n"
    );
    done(home, &["delete", "b"], "context b deleted\n");
    done(home, &list, "alpha false h:1,h:2\n");
    for [verb, slip] in [["use", "alpa"], ["delete", "alpa"], ["use", "aplha"]] {
        let told = ctx(home, &[verb, slip]);
        assert_eq!(told.code, Some(3));
        let expected = format!("there is no context {slip}; did you mean alpha?");
        assert!(told.err.contains(&expected), "{}", told.err);
    }
}

#[test]
fn commands_that_run_at_once_lose_no_context() {
    let home = tempfile::tempdir().expect("a temporary directory");
    let home = home.path();
    let names: Vec<String> = (0..8).map(|number| format!("c{number}")).collect();
    let set = |name: &String| {
        of(home, &["ctx", "set", name, "-b", "h:1"])
            .stdout(std::process::Stdio::null())
            .spawn()
            .expect("the binary runs")
    };
    let running: Vec<_> = names.iter().map(set).collect();
    for mut child in running {
        assert!(child.wait().expect("it ends").success());
    }
    done(home, &["list", "-o", "name"], &names.iter().map(|name| format!("{name}\n")).collect::<String>());
}

#[test]
fn a_command_asks_the_cluster_that_is_named_nearest() {
    let node = Node::start();
    node.done(&["topic", "create", "orders"]);
    let home = tempfile::tempdir().expect("a temporary directory");
    let home = home.path();
    let nobody = &ports::reserve().to_string();
    done(home, &["set", "nobody", "-b", nobody], "context nobody set\n");
    done(home, &["set", "here", "-b", &node.bootstrap], "context here set\n");
    done(home, &["use", "nobody"], "context nobody used from now on\n");
    let list = ["topic", "list", "-o", "name", "--timeout", "300ms"];
    let ask =
        |variable: &str, words: &[&str]| run(of(home, &list).env("MILENA_CONTEXT", variable).args(words));
    let nothing_reached = ask("", &[]);
    assert!(
        nothing_reached.code == Some(6) && nothing_reached.err.contains(nobody),
        "the current one: {nothing_reached:?}"
    );
    assert_eq!(ask("here", &[]).out, "orders\n");
    assert_eq!(ask("nobody", &["--context", "here"]).out, "orders\n");
    assert_eq!(ask("nobody", &["-b", &node.bootstrap]).out, "orders\n");
    assert_eq!(ask("heer", &[]).code, Some(3), "a slip does not ask somebody else");
    assert_eq!(ask("", &["--context", "here", "-b", nobody]).code, Some(2));
    let no_port = ask("", &["-b", "localhost:"]);
    assert!(no_port.code == Some(2) && no_port.err.contains("expected HOST:PORT"), "{no_port:?}");
}

/// An application's file names its cluster. A command that is given the file must not go to another one.
#[test]
fn the_file_of_an_application_names_the_cluster_whatever_the_current_context_is() {
    let home = tempfile::tempdir().expect("a temporary directory");
    let home = home.path();
    let node = Node::start();
    node.done(&["topic", "create", "here"]);
    let file = home.join("client.properties");
    let list = ["topic", "list", "-o", "name", "--command-config", file.to_str().expect("UTF-8")];
    for key in ["bootstrap.servers", "metadata.broker.list"] {
        std::fs::write(&file, format!("{key}=PLAINTEXT://{}\n", node.bootstrap)).expect("written");
        let told = run(&mut of(home, &list));
        assert_eq!((told.code, told.out.as_str()), (Some(0), "here\n"), "{key}: {}", told.err);
    }
    done(home, &["set", "a", "-b", &ports::reserve().to_string()], "context a set\n");
    done(home, &["use", "a"], "context a used from now on\n");
    for of_shell in ["", "a"] {
        assert_eq!(run(of(home, &list).env("MILENA_CONTEXT", of_shell)).out, "here\n");
    }
    let both = run(of(home, &list).args(["--context", "a"]));
    assert!(both.code == Some(2) && both.err.contains("leave out one of the two"), "{both:?}");
    done(home, &["set", "same", "-b", &node.bootstrap], "context same set\n");
    assert_eq!(run(of(home, &list).args(["--context", "same"])).out, "here\n");
}
