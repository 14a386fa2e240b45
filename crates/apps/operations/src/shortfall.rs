//! The list of what a copy lacks. `milena backup`, `restore`, `link promote` and `link failover` all report it in the same two fields, and
//! call a copy complete only if the list is empty.

use terminal::output::Value;

/// Sentences about what is missing, or could not be checked.
#[derive(Clone, Debug, Default)]
pub struct Shortfall(Vec<String>);

impl FromIterator<String> for Shortfall {
    fn from_iter<T: IntoIterator<Item = String>>(sentences: T) -> Self {
        Self(Vec::from_iter(sentences))
    }
}

impl Shortfall {
    /// One for each gap.
    pub fn sentences(&self) -> &[String] {
        &self.0
    }

    /// All of it for an error message; `None` if nothing is missing.
    pub fn summary(&self) -> Option<String> {
        (!self.0.is_empty()).then(|| self.0.join(". Also, "))
    }

    /// A command's report with the fields `complete` and `shortfall`.
    pub fn added_to(&self, mut report: Value) -> Value {
        if let Value::Object(fields) = &mut report {
            fields.push(("complete".to_owned(), self.0.is_empty().into()));
            fields.push(("shortfall".to_owned(), Value::list(self.0.clone())));
        }
        report
    }
}
