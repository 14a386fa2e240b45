//! The differences between a file and a cluster, and the steps that remove them.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::Pin;

use client::admin::{ConfigChange, ConfigResource};
use teams::Teams;
use terminal::failure::Failure;

use super::node::Node;
use super::secret;

/// A future does nothing until it is awaited, so a step of a plan is just a future.
pub(super) type Task<'a, T> = Pin<Box<dyn Future<Output = Result<T, Failure>> + 'a>>;

/// How a file is applied.
#[derive(Default)]
pub(crate) struct Options {
    pub(crate) prune: Prune,
    /// Whether secrets that cannot be compared are written again.
    pub(crate) resets_secrets: bool,
    /// Whether records may be deleted, and clients locked out.
    pub(crate) accepts_risks: bool,
    /// Whether the valid entries are applied although others are not. A topic with too many partitions is then only a warning.
    pub(crate) skips_mistakes: bool,
    pub(crate) is_dry_run: bool,
}

/// Which resources are deleted if the file does not have them.
#[derive(Default)]
pub(crate) enum Prune {
    #[default]
    Nothing,
    /// All but those that the cluster needs.
    Everything,
    /// Those with these subjects, such as `user ann`.
    Named(BTreeSet<String>),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Action {
    Create,
    Change,
    Delete,
}

/// A line of the plan.
pub(super) struct Change {
    pub(super) section: &'static str,
    pub(super) action: Action,
    /// Such as `topic orders`.
    pub(super) subject: String,
    pub(super) details: Vec<String>,
}

/// When a step runs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Phase {
    /// Only prints warnings, after the plan is shown. It also runs in a dry run.
    Preview,
    /// In the order of the kinds.
    Change,
    /// In the reverse order of the kinds.
    Removal,
    /// What would make earlier steps fail, such as a new password of this very user.
    Last,
}

pub(super) struct Plan<'a> {
    pub(super) options: &'a Options,
    /// The whole file, for a kind that depends on another section.
    pub(super) document: &'a Node,
    /// The sections that are applied.
    pub(super) chosen: &'a Node,
    /// The position and the name of the kind that is being planned.
    pub(super) kind: (isize, &'static str),
    pub(super) changes: Vec<Change>,
    pub(super) steps: Vec<((Phase, isize), Task<'a, ()>)>,
    pub(super) mistakes: Vec<Failure>,
    /// What needs `--yes`, each as the end of the sentence "the plan …".
    pub(super) risks: BTreeSet<String>,
    /// All changes of existing topics and of brokers. Only together do they show whether records are lost.
    pub(super) config_changes: BTreeMap<ConfigResource, Vec<ConfigChange>>,
    /// What stays as it is although the file may differ, by the reason.
    pub(super) notes: BTreeMap<&'static str, Vec<String>>,
    /// The teams now, while the other sections are applied, and afterwards; `None` if they do not change.
    pub(super) teams: Option<[Teams; 3]>,
    lines: BTreeMap<String, usize>,
}

impl<'a> Plan<'a> {
    pub(super) fn new(chosen: &'a Node, document: &'a Node, options: &'a Options) -> Self {
        let (kind, changes, steps, mistakes, risks, config_changes, notes, lines) = Default::default();
        Self {
            options,
            document,
            chosen,
            kind,
            changes,
            steps,
            mistakes,
            risks,
            config_changes,
            notes,
            teams: None,
            lines,
        }
    }

    /// Adds a line. A change without details is none.
    pub(super) fn show(&mut self, action: Action, subject: String, details: Vec<String>) {
        if action != Action::Change || !details.is_empty() {
            self.changes.push(Change { section: self.kind.1, action, subject, details });
        }
    }

    /// Adds a step. The steps of one kind and phase run in the order in which they are added.
    pub(super) fn step(&mut self, phase: Phase, step: Task<'a, ()>) {
        let position = if phase == Phase::Removal { -self.kind.0 } else { self.kind.0 };
        self.steps.push(((phase, position), step));
    }

    pub(super) fn reject(&mut self, mistake: Failure) {
        self.mistakes.push(mistake);
    }

    /// The value of a check that has passed. A failure is a mistake in `entry`.
    pub(super) fn checked<T>(&mut self, entry: &Node, outcome: Result<T, Failure>) -> Option<T> {
        outcome.map_err(|failure| self.reject(entry.blame(failure))).ok()
    }

    /// Whether this is the first entry for `subject`. A second one is a mistake.
    pub(super) fn is_first(&mut self, entry: &Node, subject: &str) -> bool {
        let first = self.lines.insert(subject.to_owned(), entry.line);
        first
            .inspect(|line| self.reject(entry.mistake(format!("{subject} is already on line {line}"))))
            .is_none()
    }

    /// Whether the file has an entry for `subject`, as far as it has been planned.
    pub(super) fn has(&self, subject: &str) -> bool {
        self.lines.contains_key(subject)
    }

    pub(super) fn may_prune(&self) -> bool {
        !matches!(self.options.prune, Prune::Nothing)
    }

    /// Whether to delete something that the file does not have. `protection` says why `--prune` keeps it, if it does.
    pub(super) fn prunes(&mut self, subject: &str, protection: Option<&'static str>) -> bool {
        match (&self.options.prune, protection) {
            (Prune::Named(subjects), _) => return subjects.contains(subject),
            (Prune::Everything, None) => return true,
            (Prune::Everything, Some(reason)) => self.note(reason, subject),
            (Prune::Nothing, None) => self.note("not in the file, and kept without --prune", subject),
            (Prune::Nothing, Some(_)) => {}
        }
        false
    }

    /// The value of a setting or a secret. `None` after a mistake, or if the variable is not set but the cluster `has_value`.
    pub(super) fn resolve(&mut self, node: &Node, has_value: bool) -> Option<String> {
        let name = node.name("env");
        match secret::read(node) {
            Ok(Some(value)) => return Some(value),
            Ok(None) if has_value => {
                self.note("not set in the environment, so these secrets are unchanged", name)
            }
            Ok(None) => self.reject(node.mistake(format!("the environment variable {name} is not set"))),
            Err(failure) => self.reject(failure),
        }
        None
    }

    /// Whether to write a secret that the cluster has, but does not reveal.
    pub(super) fn resets(&mut self, secret: &str) -> bool {
        if !self.options.resets_secrets {
            self.note("cannot be compared, and unchanged without --reset-secrets", secret);
        }
        self.options.resets_secrets
    }

    pub(super) fn note(&mut self, reason: &'static str, subject: &str) {
        self.notes.entry(reason).or_default().push(subject.to_owned());
    }
}

/// A detail of a line: `retention.ms: 7d -> 1d`. `None` is no value.
pub(super) fn detail(name: &str, before: Option<&str>, after: Option<&str>) -> String {
    match (before, after) {
        (Some(before), Some(after)) => format!("{name}: {before} -> {after}"),
        (Some(before), None) => format!("{name}: {before} -> (removed)"),
        (None, after) => format!("{name}: {}", after.unwrap_or_default()),
    }
}
