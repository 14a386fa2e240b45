//! What is wrong with settings.

use std::fmt::{self, Display};

/// A mistake in one setting.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// The whole key.
    pub key: String,
    /// What is wrong. It does not repeat the value, which can be a secret from a config provider.
    pub message: String,
    /// How a lenient reading goes on.
    pub fix: Option<Fix>,
}

/// How settings with a [`Problem`] can be read anyway: without its key, and with the successors.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fix {
    pub(super) level: Level,
    pub(super) remark: String,
    /// None is added if the first one is set already.
    pub(super) successors: Vec<(String, String)>,
}

/// How much attention a remark deserves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    /// The settings do what they did in Java's worker.
    Note,
    /// Java's worker ignores the key, too, but its author may have expected an effect.
    Warning,
}

impl Level {
    /// `note` or `warning`.
    pub fn name(self) -> &'static str {
        ["note", "warning"][self as usize]
    }
}

/// All mistakes that were found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Problems(pub Vec<Problem>);

impl Problems {
    /// One mistake.
    pub fn of(key: &str, message: impl Display) -> Self {
        Self(vec![Problem { key: key.to_owned(), message: message.to_string(), fix: None }])
    }

    /// Adds a mistake.
    pub fn add(&mut self, key: &str, message: impl Display) {
        self.0.extend(Self::of(key, message).0);
    }

    /// Adds other mistakes.
    pub fn join(&mut self, others: Self) {
        self.0.extend(others.0);
    }

    /// Returns the value of a result, or adds its mistakes.
    pub fn gather<T>(&mut self, result: Result<T, Self>) -> Option<T> {
        result.map_err(|found| self.0.extend(found.0)).ok()
    }

    /// Puts `prefix` before each key.
    pub fn prefixed(mut self, prefix: &str) -> Self {
        for Problem { key, fix, .. } in &mut self.0 {
            let successors = fix.iter_mut().flat_map(|fix| &mut fix.successors).map(|(key, _)| key);
            successors.chain([key]).for_each(|key| key.insert_str(0, prefix));
        }
        self
    }

    /// `value`, if there are no mistakes.
    ///
    /// # Errors
    /// The mistakes.
    pub fn or<T>(self, value: T) -> Result<T, Self> {
        if self.0.is_empty() { Ok(value) } else { Err(self) }
    }
}

/// A line for each mistake.
impl Display for Problems {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lines: Vec<_> =
            self.0.iter().map(|Problem { key, message, .. }| format!("{key}: {message}")).collect();
        out.write_str(&lines.join("\n"))
    }
}

impl std::error::Error for Problems {}
