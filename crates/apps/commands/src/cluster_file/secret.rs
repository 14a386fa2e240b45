//! References to secrets: `{env: NAME}` and `{file: PATH}`.
//!
//! They are mappings, and not `${env:NAME}`, because that string belongs to Connect's workers, which resolve it on their own machines.

use std::collections::BTreeSet;

use record_formats::input;
use terminal::failure::Failure;
use terminal::output::Value;

use super::node::Node;

/// Enough for a chain of certificates.
const FILE_BYTES_MAX: usize = 1 << 20;

pub(super) fn is_reference(node: &Node) -> bool {
    node.as_text().is_none()
}

/// The error for a secret that is written in the file.
pub(super) fn written(key: &str, node: &Node) -> Failure {
    node.mistake(format!(
        "{key} is a secret: write {{env: VARIABLE}} or {{file: PATH}} in place of its value"
    ))
}

/// A text itself, or what a reference refers to. `None` for a variable that is not set or empty: CI systems pass missing secrets as
/// empty variables.
pub(super) fn read(node: &Node) -> Result<Option<String>, Failure> {
    if let Some(name) = node.text("env") {
        let value = std::env::var_os(name).filter(|value| !value.is_empty());
        let not_text = |_| node.mistake(format!("the environment variable {name} is not UTF-8"));
        return value.map(|value| value.into_string().map_err(not_text)).transpose();
    }
    let Some(path) = node.text("file") else { return Ok(node.as_text().map(str::to_owned)) };
    let text = input::whole_text(&node.path(path), FILE_BYTES_MAX).map_err(|it| node.blame(it))?;
    match text.trim_end_matches(['\r', '\n']) {
        "" => Err(node.mistake(format!("the file {path} is empty"))),
        secret => Ok(Some(secret.to_owned())),
    }
}

/// The variables that an export has named.
#[derive(Default)]
pub(super) struct Variables(BTreeSet<String>);

impl Variables {
    /// A reference to a new variable for `what`: `user ann password` gets `USER_ANN_PASSWORD`.
    pub(super) fn reference(&mut self, what: &str) -> Value {
        let stem = what.to_ascii_uppercase().replace(|it: char| !it.is_ascii_alphanumeric(), "_");
        // The users a.b and a-b must not share a password.
        let mut name = stem.clone();
        for number in 2.. {
            if self.0.insert(name.clone()) {
                break;
            }
            name = format!("{stem}_{number}");
        }
        Value::object([("env", name.into())])
    }
}
