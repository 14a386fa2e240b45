//! The types into which the text of a setting can be read.

use security::Secret;

use crate::java::{self, DateFormat, Pattern};
use crate::{Nulls, Text};

/// A type that a setting can have.
pub trait FromSetting: Sized {
    /// Reads a trimmed text.
    ///
    /// # Errors
    /// What the value has to be. The message does not repeat the value.
    fn from_setting(text: &str) -> Result<Self, String>;
}

macro_rules! readers {
    ($($($target:ty),+ => |$text:ident| $body:expr;)*) => {$($(
        impl FromSetting for $target {
            fn from_setting($text: &str) -> Result<Self, String> {
                $body
            }
        }
    )+)*};
}

readers! {
    String, Text, Secret => |text| Ok(text.into());
    i16, i32, i64, u16, u32, u64, usize => |text| {
        text.parse().map_err(|_| format!("must be an integer from {} to {}", Self::MIN, Self::MAX))
    };
    f64 => |text| java::parse_float(text).ok_or_else(|| "must be a number".into());
    bool => |text| text.to_ascii_lowercase().parse().map_err(|_| "must be true or false".into());
    Nulls => |text| Ok(if bool::from_setting(text)? { Self::Replace } else { Self::Keep });
    Pattern, DateFormat => |text| Self::new(text).map_err(|error| error.to_string());
}

/// Some transforms search a map for each entry of a list.
const ENTRIES_MAX: usize = 10_000;

/// Up to 10,000 entries between commas. An empty text has none.
impl<T: FromSetting> FromSetting for Vec<T> {
    fn from_setting(text: &str) -> Result<Self, String> {
        if text.split(',').count() > ENTRIES_MAX {
            return Err(format!("has more than {ENTRIES_MAX} entries"));
        }
        let entry = |entry| match java::trim(entry) {
            "" => Err("has an empty entry".into()),
            entry => T::from_setting(entry),
        };
        if text.is_empty() { Ok(Self::new()) } else { text.split(',').map(entry).collect() }
    }
}
