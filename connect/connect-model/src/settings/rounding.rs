//! The setting `milena.rounding`, for targets whose types have fewer digits than a value.

use super::{FromSetting, Key};

/// The values that may lose digits. Integers and decimals never do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rounding {
    /// No value.
    None,
    /// Floats and times.
    Approximate,
}

impl Rounding {
    /// The name of the setting.
    pub const KEY: &str = "milena.rounding";

    /// The definition of the setting, with the default `none`.
    pub const fn key(doc: &'static str) -> Key {
        Key::string(Self::KEY, doc).one_of(&["none", "approximate"]).default("none")
    }
}

impl FromSetting for Rounding {
    fn from_setting(text: &str) -> Result<Self, String> {
        match text {
            "none" => Ok(Self::None),
            "approximate" => Ok(Self::Approximate),
            _ => Err("must be none or approximate".into()),
        }
    }
}
