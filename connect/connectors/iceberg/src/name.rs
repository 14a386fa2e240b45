//! The name of a table.

use std::fmt;
use std::sync::Arc;

use connect_model::settings::FromSetting;

/// The levels of the namespace, and then the table.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Name(Arc<[String]>);

impl Name {
    pub(crate) fn new(namespace: &[String], table: &str) -> Self {
        Self([namespace, &[table.to_owned()]].concat().into())
    }

    pub(crate) fn namespace(&self) -> &[String] {
        &self.0[..self.0.len() - 1]
    }

    pub(crate) fn table(&self) -> &str {
        &self.0[self.0.len() - 1]
    }
}

/// A name can come from a record, and catalogs make paths of names.
impl FromSetting for Name {
    fn from_setting(text: &str) -> Result<Self, String> {
        let is_plain =
            |part: &str| !part.is_empty() && part.chars().all(|it| it.is_alphanumeric() || "_-".contains(it));
        if text.len() > 255 || !text.contains('.') || !text.split('.').all(is_plain) {
            return Err("must be NAMESPACE.TABLE, with at most 255 bytes of letters, digits, _ and -".into());
        }
        Ok(Self(text.split('.').map(str::to_owned).collect()))
    }
}

impl fmt::Display for Name {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.0.join("."))
    }
}
