//! Keys as data. One list of [`Key`]s gives validation, typed reading, the form of a console, and the reference.
//!
//! ```
//! use connect_model::settings::{Config, Key, Settings};
//!
//! const KEYS: &[Key] = &[Key::int("port", "The port of the server.").default("5432").range(1, 65_535)];
//!
//! let port: u16 = Settings::read(KEYS, &Config::new())?.get("port")?;
//! assert_eq!(port, 5432);
//! let refused = Settings::read(KEYS, &Config::from([("prot".into(), "1".into())])).unwrap_err();
//! assert_eq!(refused.to_string(), "prot: this key is not supported; did you mean port?");
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod drivers;
mod form;
mod key;
mod leniency;
mod original;
mod placeholder;
mod plugin;
mod problems;
mod reading;
mod reference;
mod rounding;
mod typed;

pub use drivers::DriverParameter;
pub use form::Form;
pub use key::{Key, KeyType};
pub use leniency::{Remark, leniently};
pub use placeholder::Placeholder;
pub use plugin::{Plugin, names_class};
pub use problems::{Fix, Level, Problem, Problems};
pub use reading::Settings;
pub use reference::reference;
pub use rounding::Rounding;
pub use security::Secret;
pub use typed::FromSetting;

/// Settings as a user wrote them. They can contain passwords: do not log them.
pub type Config = std::collections::BTreeMap<String, String>;

/// What is shown in the place of a password.
pub const HIDDEN: &str = "[hidden]";

/// The settings whose keys begin with `prefix`, without the prefix.
pub fn below(config: &Config, prefix: &str) -> Config {
    let from_prefix = config.range(prefix.to_owned()..);
    from_prefix
        .map_while(|(key, value)| Some((key.strip_prefix(prefix)?.to_owned(), value.clone())))
        .collect()
}

pub(crate) const NULLS: Key =
    Key::boolean("replace.null.with.default", "Whether null becomes the default of its schema.")
        .default("false");
