//! What the commands of the shell do. Their mistakes are printed on standard output, and are no failures.

use kafka_commands::exception::{Outcome, Stop};

use super::columns;
use super::commands::{self, Source};
use super::glob::{self, Found};
use super::tree::Node;
use crate::dump_log::output::Output;

pub(super) struct Shell<'a> {
    root: Node,
    /// An absolute path.
    directory: String,
    /// `None` for a command that follows the options of the program.
    pub(super) prompt: Option<Prompt>,
    pub(super) output: &'a mut Output,
}

/// What only a shell with a prompt has.
#[derive(Default)]
pub(super) struct Prompt {
    history: Vec<String>,
    /// Of the terminal; 0 without one.
    pub(super) width: usize,
}

impl Prompt {
    /// Adds a line to the history, unless it begins with a space or repeats the last one.
    pub(super) fn remember(&mut self, line: &str) {
        let text = line.trim();
        if !text.is_empty() && !line.starts_with(' ') && self.history.last().is_none_or(|last| last != text) {
            self.history.push(text.to_owned());
        }
    }
}

impl<'a> Shell<'a> {
    pub(super) fn new(root: Node, output: &'a mut Output) -> Self {
        Self { root, directory: "/".to_owned(), prompt: None, output }
    }

    pub(super) fn perform(&mut self, words: &[String]) -> Outcome {
        let end = words.iter().rposition(|word| !word.is_empty()).map_or(0, |last| last + 1);
        let [first, rest @ ..] = &words[..end] else { return Ok(()) };
        let source = if self.prompt.is_some() { Source::Prompt } else { Source::CommandLine };
        let (command, arguments) = match commands::parse(first, rest, source) {
            Ok(parsed) => parsed,
            Err(text) => return writeln!(self.output, "{text}"),
        };
        let first = arguments.first().copied();
        match command.name {
            "cat" => arguments.iter().try_for_each(|path| self.cat(path)),
            "cd" => self.change_directory(first.unwrap_or("/")),
            "find" => or_here(arguments).iter().try_for_each(|path| {
                self.each(path, ["find", "no such file or directory."], |found, output| {
                    find(path, &found.node, output)
                })
            }),
            "help" => writeln!(self.output, "{}", commands::help()),
            "history" => self.history(first.and_then(|count| count.parse().ok()).unwrap_or(i32::MAX)),
            "ls" => self.list(&or_here(arguments)),
            "man" => writeln!(self.output, "{}", commands::manual(first.unwrap_or_default())),
            "pwd" => writeln!(self.output, "{}", self.directory),
            "tree" => arguments.iter().try_for_each(|path| {
                self.each(path, ["tree", "No such file or directory."], |found, output| {
                    tree(&found.node, 0, output)
                })
            }),
            _ => Err(Stop::Exit(0)),
        }
    }

    /// Visits the nodes of a path; if it has none, prints the name of the command and its words for that.
    fn each(
        &mut self,
        path: &str,
        [command, none]: [&str; 2],
        mut visit: impl FnMut(Found, &mut Output) -> Outcome,
    ) -> Outcome {
        let absolute =
            if path.starts_with('/') { path.to_owned() } else { format!("{}/{path}", self.directory) };
        match glob::each(&self.root, &absolute, &mut |found| visit(found, self.output))? {
            true => Ok(()),
            false => writeln!(self.output, "{command}: {path}: {none}"),
        }
    }

    fn cat(&mut self, path: &str) -> Outcome {
        self.each(path, ["cat", "No such file or directory."], |found, output| match found.node.content() {
            Some(text) => writeln!(output, "{text}"),
            None => writeln!(output, "cat: {path}: Is a directory"),
        })
    }

    fn change_directory(&mut self, path: &str) -> Outcome {
        let mut directory = self.directory.clone();
        self.each(path, ["cd", "no such directory."], |found, output| {
            if !found.node.is_directory() {
                return writeln!(output, "cd: {path}: not a directory.");
            }
            directory = format!("/{}", found.path.join("/"));
            Ok(())
        })?;
        self.directory = directory;
        Ok(())
    }

    fn history(&mut self, count: i32) -> Outcome {
        let lines = self.prompt.as_ref().map_or(&[][..], |prompt| &prompt.history);
        let skipped = lines.len().saturating_sub(usize::try_from(count).unwrap_or(0));
        lines
            .iter()
            .enumerate()
            .skip(skipped)
            .try_for_each(|(at, line)| writeln!(self.output, " {at:4}  {line}"))
    }

    /// Files first, then each directory that is not empty.
    fn list(&mut self, paths: &[&str]) -> Outcome {
        let (mut files, mut directories) = (Vec::new(), Vec::new());
        for path in paths {
            self.each(path, ["ls", "no such file or directory."], |Found { mut path, node }, _| {
                let name = path.pop().unwrap_or_else(|| "/".to_owned());
                match node.is_directory() {
                    true => directories.push((name, node)),
                    false => files.push(name),
                }
                Ok(())
            })?;
        }
        self.print_names("", &files)?;
        for (at, (name, node)) in directories.iter().enumerate() {
            let title = match (at, files.len(), directories.len()) {
                (0, 0, 1) => String::new(),
                (0, 0, _) => format!("{name}:\n"),
                _ => format!("\n{name}:\n"),
            };
            self.print_names(
                &title,
                &node.children().iter().map(|(name, _)| name.clone()).collect::<Vec<_>>(),
            )?;
        }
        Ok(())
    }

    fn print_names(&mut self, title: &str, names: &[String]) -> Outcome {
        if names.is_empty() {
            return Ok(());
        }
        let width = self.prompt.as_ref().map_or(0, |prompt| prompt.width);
        writeln!(self.output, "{title}{}", columns::lines(names, width).join("\n"))
    }
}

/// The paths that are not empty; the current directory if there is none.
fn or_here(mut paths: Vec<&str>) -> Vec<&str> {
    paths.retain(|path| !path.is_empty());
    if paths.is_empty() { vec!["."] } else { paths }
}

/// As in Kafka, the lines begin with the path as it was written, with its wildcards.
fn find(path: &str, node: &Node, output: &mut Output) -> Outcome {
    writeln!(output, "{path}")?;
    node.children().iter().try_for_each(|(name, child)| match child {
        Node::Unreachable => Err(glob::unreachable(name, path)),
        _ => find(&format!("{}/{name}", if path == "/" { "" } else { path }), child, output),
    })
}

fn tree(node: &Node, indent: usize, output: &mut Output) -> Outcome {
    if let Some(text) = node.content() {
        return writeln!(output, "{:indent$}{text}", "");
    }
    node.children().iter().try_for_each(|(name, child)| {
        writeln!(output, "{:indent$}{name}:", "")?;
        tree(child, indent + 2, output)
    })
}
