//! Writes JSON directly into bytes. Fields keep their order, and the data of records keeps its digits.

use std::sync::Arc;

use types::{NodeId, Offset, PartitionIndex};

/// A value that has a JSON text.
pub(crate) trait ToJson: Sync {
    /// Appends the text.
    fn write(&self, out: &mut Vec<u8>);
}

/// A finished JSON text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Json(pub(crate) Vec<u8>);

/// An object with these fields: `object! { "name": value }`.
macro_rules! object {
    ($($name:literal: $value:expr),* $(,)?) => {
        $crate::json::Json::object(&[$(($name, &$value)),*])
    };
}
pub(crate) use object;

impl Json {
    pub(crate) fn of(value: &dyn ToJson) -> Self {
        let mut text = Vec::new();
        value.write(&mut text);
        Self(text)
    }

    /// An empty object with memory for `bytes`.
    pub(crate) fn with_capacity(bytes: usize) -> Self {
        let mut text = Vec::with_capacity(bytes);
        text.extend_from_slice(b"{}");
        Self(text)
    }

    pub(crate) fn object(fields: &[(&str, &dyn ToJson)]) -> Self {
        fields.iter().fold(Self::with_capacity(48 + 16 * fields.len()), |object, (name, value)| {
            object.with(name, *value)
        })
    }

    /// Adds a field to an object.
    pub(crate) fn with(mut self, name: &str, value: &dyn ToJson) -> Self {
        self.reopen();
        name.write(&mut self.0);
        self.0.push(b':');
        value.write(&mut self.0);
        self.0.push(b'}');
        self
    }

    /// Adds the fields of another object to an object.
    pub(crate) fn and(mut self, other: &Self) -> Self {
        if other.0 != b"{}" {
            self.reopen();
            self.0.extend_from_slice(&other.0[1..]);
        }
        self
    }

    fn reopen(&mut self) {
        self.0.pop();
        if self.0.len() > 1 {
            self.0.push(b',');
        }
    }
}

impl ToJson for Json {
    fn write(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.0);
    }
}

impl<T: ToJson + ?Sized> ToJson for &T {
    fn write(&self, out: &mut Vec<u8>) {
        (**self).write(out);
    }
}

impl<T: ToJson> ToJson for Option<T> {
    fn write(&self, out: &mut Vec<u8>) {
        match self {
            Some(value) => value.write(out),
            None => ().write(out),
        }
    }
}

impl<T: ToJson> ToJson for Vec<T> {
    fn write(&self, out: &mut Vec<u8>) {
        out.push(b'[');
        for (index, item) in self.iter().enumerate() {
            if index > 0 {
                out.push(b',');
            }
            item.write(out);
        }
        out.push(b']');
    }
}

macro_rules! scalars {
    ($it:ident => $value:expr; $($type:ty),+) => {$(
        impl ToJson for $type {
            fn write(&self, out: &mut Vec<u8>) {
                let $it = self;
                serde_json::to_writer(out, $value).expect("memory can be written");
            }
        }
    )+};
}

scalars!(it => it; (), bool, i16, i32, i64, usize);
scalars!(it => AsRef::<str>::as_ref(it); str, String, Arc<str>);
scalars!(it => &it.0; NodeId, Offset, PartitionIndex);
