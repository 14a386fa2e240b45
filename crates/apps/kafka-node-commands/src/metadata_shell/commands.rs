//! The commands of the shell: their arguments, their mistakes and their help.

use kafka_commands::print::joined;

use super::words::is_option;

/// A command.
#[derive(Debug)]
pub(super) struct Command {
    pub(super) name: &'static str,
    /// How the help shows the arguments.
    label: &'static str,
    /// The fewest and the most arguments.
    counts: [usize; 2],
    about: &'static str,
}

const MANY: usize = usize::MAX;

const fn command(
    name: &'static str,
    label: &'static str,
    counts: [usize; 2],
    about: &'static str,
) -> Command {
    Command { name, label, counts, about }
}

static COMMANDS: [Command; 10] = [
    command("cat", " PATH...", [1, MANY], "Print files."),
    command("cd", " [PATH]", [0, 1], "Go to a directory; without a path, to the root."),
    command("exit", "", [0, 0], "End this program."),
    command("find", " [PATH...]", [0, MANY], "Print the paths of everything in and below directories."),
    command("help", "", [0, 0], "List the commands."),
    command("history", " [COUNT]", [0, 1], "Print the lines that were entered, or the last of them."),
    command("ls", " [PATH...]", [0, MANY], "Print the names in directories."),
    command("man", " COMMAND", [1, 1], "Describe a command."),
    command("pwd", "", [0, 0], "Print the path of the directory that cd has chosen."),
    command(
        "tree",
        " PATH...",
        [1, MANY],
        "Print everything in and below directories, with the texts of files.",
    ),
];

/// The commands that may follow the options of the program.
const WITHOUT_PROMPT: [&str; 4] = ["cat", "find", "ls", "tree"];

/// Where a command comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Source {
    CommandLine,
    Prompt,
}

/// The command that `first` names, and its arguments among the `rest`; or else the text to print, a mistake or the help.
pub(super) fn parse<'a>(
    first: &str,
    rest: &'a [String],
    source: Source,
) -> Result<(&'static Command, Vec<&'a str>), String> {
    let command = choose(first, source)?;
    let (mut arguments, mut takes_options) = (Vec::new(), true);
    for (at, word) in rest.iter().enumerate() {
        match word.as_str() {
            "--" if takes_options => takes_options = false,
            word if takes_options && is_option(word) => {
                let is_help = word == "-h" || "--help".starts_with(word);
                return Err(if is_help { described(command) } else { unrecognized(word) });
            }
            _ if arguments.len() == command.counts[1] => return Err(unrecognized(&rest[at..].join(" "))),
            word if command.name == "history" && word.parse::<i32>().is_err() => {
                return Err(format!(
                    "argument numEntriesToShow: could not convert '{word}' to Integer (For input string: \"{word}\")"
                ));
            }
            word => arguments.push(word),
        }
    }
    if arguments.len() < command.counts[0] {
        return Err("too few arguments".to_owned());
    }
    if command.name != first {
        return Err(format!("invalid choice: '{first}': did you mean '{}'?", command.name));
    }
    Ok((command, arguments))
}

/// The only command that begins with this word.
fn choose(word: &str, source: Source) -> Result<&'static Command, String> {
    if is_option(word) {
        return Err(unrecognized(word));
    }
    let offered =
        || COMMANDS.iter().filter(|it| source == Source::Prompt || WITHOUT_PROMPT.contains(&it.name));
    match offered().filter(|it| !word.is_empty() && it.name.starts_with(word)).collect::<Vec<_>>()[..] {
        [command] => Ok(command),
        [] => {
            let names = joined(offered().map(|it| format!("'{}'", it.name)), ", ");
            Err(format!("invalid choice: '{word}' (choose from {names})"))
        }
        ref several => Err(format!(
            "ambiguous command: {word} could match {}",
            joined(several.iter().map(|it| it.name), ", ")
        )),
    }
}

fn unrecognized(words: &str) -> String {
    format!("unrecognized arguments: '{words}'")
}

fn described(command: &Command) -> String {
    format!("{}{}\n    {}", command.name, command.label, command.about)
}

/// The answer to `help`.
pub(super) fn help() -> String {
    let commands = joined(COMMANDS.iter().map(described), "\n");
    format!("{commands}\n\nThe metadata is in /image. A name in a path may have *, ? and {{this,that}}.")
}

/// The answer to `man`.
pub(super) fn manual(name: &str) -> String {
    let unknown = || format!("man: unknown command {name}. Type help to get a list of commands.");
    COMMANDS.iter().find(|command| command.name == name).map_or_else(unknown, described)
}

#[test]
fn help_and_man_describe_every_command() {
    for command in &COMMANDS {
        assert!(manual(command.name).ends_with(command.about) && help().contains(&manual(command.name)));
        assert_eq!(
            parse(command.name, &["--he".to_owned()], Source::Prompt).unwrap_err(),
            manual(command.name)
        );
    }
}
