//! JSON pointers (RFC 6901) into values without a schema.

use connect_model::settings::FromSetting;
use connect_model::{Data, Value};

#[derive(Clone)]
pub(super) struct Pointer(Vec<String>);

impl FromSetting for Pointer {
    fn from_setting(text: &str) -> Result<Self, String> {
        if !text.is_empty() && !text.starts_with('/') {
            return Err("must be empty or begin with a slash".into());
        }
        Ok(Self(text.split('/').skip(1).map(|step| step.replace("~1", "/").replace("~0", "~")).collect()))
    }
}

impl Pointer {
    pub(super) fn find<'a>(&self, root: &'a Value) -> Option<&'a Value> {
        self.0.iter().try_fold(root, |value, step| match value {
            Value::Map(map) => map.get(step),
            Value::Array(items) => items.get(step.parse::<usize>().ok()?),
            _ => None,
        })
    }

    pub(super) fn is_root(&self) -> bool {
        self.0.is_empty()
    }

    /// An offset or a cursor. Services write null, false or an empty string for none.
    pub(super) fn text(&self, root: &Value) -> Option<String> {
        match self.find(root)? {
            Value::Null | Value::Boolean(false) => None,
            // Java's form has an exponent from ten million on, and so for any time in seconds.
            Value::Float64(number) if number.abs() >= 1e7 => Some(number.to_string()),
            found => Some(Data::schemaless(found.clone()).to_string()).filter(|text| !text.is_empty()),
        }
    }
}
