//! `kafka-server-stop`: a signal for the nodes on this machine, those of Apache Kafka included.

use std::path::{Path, PathBuf};
use std::process::Command;

use kafka_commands::exception::{Outcome, Stop, failed};
use kafka_commands::{complain, say};
use rustix::process::{Pid, Signal, kill_process};

const USAGE: &str = "Usage: kafka-server-stop [--node-id=ID | --process-role=ROLES]";

/// The values of the variable `SIGNAL`.
const SIGNALS: [(&str, Signal); 7] = [
    ("TERM", Signal::TERM),
    ("INT", Signal::INT),
    ("KILL", Signal::KILL),
    ("HUP", Signal::HUP),
    ("QUIT", Signal::QUIT),
    ("STOP", Signal::STOP),
    ("CONT", Signal::CONT),
];

/// A process, with its command line.
struct Process {
    id: Pid,
    words: Vec<String>,
}

/// Runs the command with the words after its name.
pub fn run(words: &[String]) -> Outcome {
    let (mut id, mut roles) = (None, None);
    for word in words {
        match word.split_once('=') {
            Some(("--node-id", value)) if !value.is_empty() => id = Some(("node.id", value)),
            Some(("--process-role", value)) if !value.is_empty() => roles = Some(("process.roles", value)),
            // Scripts often name the file that started the node.
            _ if !word.starts_with('-') => {}
            // Kafka's script would stop all nodes.
            _ => return Err(failed(format!("{word} is not expected here.\n{USAGE}"))),
        }
    }
    if id.is_some() && roles.is_some() {
        say!("When both node-id and process-role are provided, the value for node-id will take precedence");
    }
    let signal = signal()?;
    let processes =
        processes().map_err(|error| failed(format!("The processes cannot be listed: {error}")))?;
    let nodes: Vec<_> =
        processes.iter().filter(|process| arguments_of_node(&process.words).is_some()).collect();
    if nodes.is_empty() {
        say!("No kafka server to stop");
        return Err(Stop::Exit(1));
    }
    let is_meant =
        |node: &&Process| id.or(roles).is_none_or(|(key, value)| node.setting(key).as_deref() == Some(value));
    let mut outcome = Ok(());
    for node in nodes.into_iter().filter(is_meant) {
        if let Err(error) = kill_process(node.id, signal) {
            complain!("kill: ({}) - {error}", node.id);
            outcome = Err(Stop::Exit(1));
        }
    }
    outcome
}

fn signal() -> Outcome<Signal> {
    let Some(text) = std::env::var("SIGNAL").ok().filter(|text| !text.is_empty()) else {
        return Ok(Signal::TERM);
    };
    let wanted = text.to_uppercase();
    let is_it = |(name, signal): &&(&str, Signal)| {
        *name == wanted.trim_start_matches("SIG") || text.parse() == Ok(signal.as_raw())
    };
    SIGNALS
        .iter()
        .find(is_it)
        .map(|(_, signal)| *signal)
        .ok_or_else(|| failed(format!("kill: {text}: invalid signal specification")))
}

/// From `/proc`, because images have no `ps`; from `ps` where there is no `/proc`.
fn processes() -> std::io::Result<Vec<Process>> {
    let process = |id: &str, words: &mut dyn Iterator<Item = &str>| {
        let id = Pid::from_raw(id.parse().ok().filter(|id| *id > 0)?)?;
        Some(Process { id, words: words.filter(|word| !word.is_empty()).map(str::to_owned).collect() })
    };
    let Ok(entries) = std::fs::read_dir("/proc") else {
        let listed = Command::new("ps").args(["axww", "-o", "pid=,args="]).output()?.stdout;
        let of_line = |line: &str| {
            line.trim().split_once(' ').and_then(|(id, words)| process(id, &mut words.split(' ')))
        };
        return Ok(String::from_utf8_lossy(&listed).lines().filter_map(of_line).collect());
    };
    let of_entry = |entry: std::fs::DirEntry| {
        let words = std::fs::read(entry.path().join("cmdline")).ok()?;
        process(entry.file_name().to_str()?, &mut String::from_utf8_lossy(&words).split('\0'))
    };
    Ok(entries.flatten().filter_map(of_entry).collect())
}

/// If a command line is that of a node: its words after the command.
fn arguments_of_node(words: &[String]) -> Option<&[String]> {
    let (program, arguments) = words.split_first()?;
    let bare = |name: &str| name.trim_end_matches(".sh").trim_start_matches("kafka-").to_owned();
    let after_class =
        |words: &'_ [String]| words.iter().position(|word| word == "kafka.Kafka").map(|at| at + 1);
    let (command, arguments) = match (Path::new(program).file_name()?.to_str()?, arguments) {
        ("milena", [verb, arguments @ ..]) if verb == "start" => return Some(arguments),
        ("milena", [verb, command, arguments @ ..]) if verb == "kafka" => (bare(command), arguments),
        (program, _) => (bare(program), arguments),
    };
    match command.as_str() {
        "server-start" => Some(arguments),
        "java" | "run-class" => after_class(arguments).map(|at| &arguments[at..]),
        _ => None,
    }
}

impl Process {
    /// A setting of a node, by its command line or its file.
    fn setting(&self, key: &str) -> Option<String> {
        let arguments = arguments_of_node(&self.words)?;
        let values_of = |option: &'static str| {
            let apart =
                arguments.windows(2).filter(move |pair| pair[0] == option).map(|pair| pair[1].as_str());
            apart.chain(arguments.iter().filter_map(move |word| word.strip_prefix(option)?.strip_prefix('=')))
        };
        if let Some(value) =
            values_of("--override").filter_map(|it| it.strip_prefix(key)?.strip_prefix('=')).next_back()
        {
            return Some(value.to_owned());
        }
        let file = values_of("--config").last().or(arguments.first().map(String::as_str))?;
        let directory =
            std::fs::read_link(format!("/proc/{}/cwd", self.id)).unwrap_or_else(|_| PathBuf::new());
        let path = Some(directory.join(file)).filter(|path| path.is_file())?;
        Some(kafka_commands::load_properties(path.to_str()).ok()?.get(key)?.trim().to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_are_known_by_their_command_lines() {
        let arguments = |line: &str| {
            let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
            arguments_of_node(&words).map(|words| words.join(" "))
        };
        for command in [
            "/opt/kafka/bin/kafka-server-start.sh",
            "milena start",
            "/usr/bin/milena kafka server-start",
            "kafka-run-class -name kafkaServer kafka.Kafka",
            "/usr/bin/java -Xmx1G kafka.Kafka",
        ] {
            assert_eq!(
                arguments(&format!("{command} a.properties")).as_deref(),
                Some("a.properties"),
                "{command}"
            );
        }
        for other in [
            "milena consume start",
            "vim kafka-server-start.sh",
            "grep kafka.Kafka",
            "java Shop",
            "kafka-server-stop",
        ] {
            assert_eq!(arguments(other), None, "{other}");
        }
    }
}
