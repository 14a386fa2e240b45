//! `kafka-metadata-shell`: the metadata of a snapshot or of a segment of the metadata log, as a tree of files.

mod columns;
mod commands;
mod glob;
mod leaves;
mod load;
mod shell;
mod tree;
mod words;

use std::io::{BufRead, IsTerminal};

use kafka_commands::complain;
use kafka_commands::exception::{Outcome, Stop};
use kafka_commands::syntax::value;
use kafka_commands::syntax::verbs::{Refusal, Verb, verb};

use self::shell::{Prompt, Shell};
use super::dump_log::named_file::NamedFile;
use super::dump_log::output::Output;

const COMMAND: Verb = verb(
    "kafka-metadata-shell",
    "Shows the metadata in a file as a tree, with its secrets. A command may follow the options: cat, find, ls or tree, with \
     paths. Without one, commands are read from standard input; help lists them.",
    &[value("snapshot", "FILE", "A .checkpoint file of the metadata log, or its first .log file.")
        .alias("s")
        .required()],
);

/// Runs the command with the words after its name.
pub fn run(words: &[String]) -> Outcome {
    let (flags, command) = apart(words);
    let (_, options) = COMMAND.try_parse(&flags).map_err(|refusal| match refusal {
        Refusal::Help => Stop::Exit(1),
        other => COMMAND.refuse(other),
    })?;
    let mut output = Output::start()?;
    let ended = load::image(&NamedFile::new(options.text("snapshot")?)).and_then(|image| {
        let mut shell = Shell::new(tree::of(&image), &mut output);
        if command.is_empty() { ask(&mut shell) } else { shell.perform(&command) }
    });
    output.flush();
    ended.map_err(|stop| {
        stop.caught(|exception| {
            complain!("Unexpected error: {}", exception.message);
            Stop::Exit(1)
        })
    })
}

/// The options, and the command: the words that belong to no option.
fn apart(words: &[String]) -> (Vec<String>, Vec<String>) {
    let (mut flags, mut command) = (Vec::new(), Vec::new());
    let mut words = words.iter().cloned().peekable();
    while let Some(word) = words.next() {
        if word == "--" {
            command.extend(&mut words);
        } else if words::is_option(&word) {
            let takes_value = word == "-s" || word.len() > 2 && "--snapshot".starts_with(&word);
            flags.push(word);
            flags.extend(words.next_if(|next| takes_value && !words::is_option(next)));
        } else {
            command.push(word);
        }
    }
    (flags, command)
}

/// Performs the lines of standard input.
fn ask(shell: &mut Shell<'_>) -> Outcome {
    let (input, output) = (std::io::stdin(), std::io::stdout());
    shell.prompt = Some(Prompt::default());
    writeln!(shell.output, "Loading...\nStarting...\n[ Kafka Metadata Shell ]")?;
    loop {
        write!(shell.output, ">> ")?;
        shell.output.flush();
        let mut line = Vec::new();
        // As in Kafka, a last line without a line break is dropped.
        if input.lock().read_until(b'\n', &mut line).is_err() || !line.ends_with(b"\n") {
            return Ok(());
        }
        let line = String::from_utf8_lossy(&line);
        let size = rustix::termios::tcgetwinsize(&output).ok().filter(|_| input.is_terminal());
        if let Some(prompt) = &mut shell.prompt {
            prompt.width = size.map_or(0, |size| size.ws_col.into());
            prompt.remember(&line);
        }
        shell.perform(&words::of_line(line.trim_end_matches(['\n', '\r'])))?;
    }
}

#[test]
fn the_command_is_before_or_after_the_options() {
    let check = |line: &str, flags: &str, command: &str| {
        let found = apart(&line.split(' ').map(str::to_owned).collect::<Vec<_>>());
        assert_eq!([found.0.join(" "), found.1.join(" ")], [flags, command]);
    };
    check("--snap a ls /", "--snap a", "ls /");
    check("ls -sa /", "-sa", "ls /");
    check("-s a ls -- -l", "-s a", "ls -l");
}
