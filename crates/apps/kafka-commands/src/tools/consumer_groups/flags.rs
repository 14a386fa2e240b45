//! The options that the commands for consumer groups, share groups and streams groups have in common, and their rules.

use crate::exception::Outcome;
use crate::syntax::{Flag, Options, bracketed, switch, value};

pub(super) const TIMEOUT: Flag = value("timeout", "MS", "How long a request may take; the default is 30000.");
pub(super) const DELETE: Flag = switch("delete", "Delete groups that have no members.");
pub(super) const DELETE_OFFSETS: Flag = switch("delete-offsets", "Delete the offsets of a group in topics.");
pub(super) const GROUP: Flag = value("group", "ID", "A group; may be repeated.");
pub(super) const OFFSETS: Flag =
    switch("offsets", "With --describe: a line for each partition. This is the default.");
pub(super) const MEMBERS: Flag = switch("members", "With --describe: a line for each member.");
pub(super) const STATE: Flag =
    value("state", "STATES", "Print the states of groups; with --list, only the groups in these.")
        .optional_value();
pub(super) const TO_EARLIEST: Flag = switch("to-earliest", "Reset to the first record.");
pub(super) const TO_LATEST: Flag = switch("to-latest", "Reset to the end.");
pub(super) const TO_CURRENT: Flag =
    switch("to-current", "Reset to the committed offset, or else to the end.");
pub(super) const TO_OFFSET: Flag = value("to-offset", "OFFSET", "Reset to this offset.");
pub(super) const SHIFT_BY: Flag =
    value("shift-by", "COUNT", "Move the committed offset forward, or back with a negative number.");
pub(super) const TO_DATETIME: Flag =
    value("to-datetime", "TIME", "Reset to the first record since a time such as 2026-11-21T15:04:05.000.");
pub(super) const BY_DURATION: Flag =
    value("by-duration", "DURATION", "Reset to the first record within a duration such as PT1H.");
pub(super) const FROM_FILE: Flag =
    value("from-file", "FILE", "Reset to the offsets in a file that --export has printed.");
pub(super) const EXPORT: Flag = switch("export", "Print the new offsets as CSV.");

/// The options that choose groups.
pub(super) const GROUPS: [&str; 2] = ["all-groups", "group"];

/// What an option demands of the others. Each check passes if the command line does not have the option.
pub(super) struct Demands<'a>(pub(super) &'a Options, pub(super) &'static str);

impl Demands<'_> {
    /// `otherwise` continues the sentence that begins with the option.
    pub(super) fn that(&self, holds: bool, otherwise: &str) -> Outcome<&Self> {
        let Self(options, name) = self;
        match holds || !options.has(name) {
            true => Ok(self),
            false => Err(options.usage(format!("Option [{name}] {otherwise}"))),
        }
    }

    pub(super) fn one_of(&self, names: &[&str]) -> Outcome<&Self> {
        self.that(self.0.count(names) > 0, &format!("takes one of these options: {}", bracketed(names)))
    }

    /// Of `--describe`.
    pub(super) fn single_view(&self, views: &[&str]) -> Outcome<&Self> {
        self.that(
            self.0.count(views) < 2,
            &format!("takes at most one of these options: {}", bracketed(views)),
        )?
        .that(self.0.all("state").is_empty(), "does not take a value for [state]")
    }

    /// Of `--reset-offsets`.
    pub(super) fn single_mode(&self) -> Outcome<&Self> {
        let modes = self.0.count(&["dry-run", "execute"]);
        self.that(modes < 2, "only accepts one of [execute] and [dry-run]")?
            .that(modes > 0, "takes the option: [execute] or [dry-run]")
    }
}
