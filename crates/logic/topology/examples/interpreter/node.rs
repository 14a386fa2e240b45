//! The options of a node, and the arbitrary functions that its salt gives.

use std::time::Duration;

use serde_json::Value;
use topology::{Data, Session, Store, Windowed};

/// All keys and values are Java's strings, which can be null.
pub type Word = Option<String>;

/// An operator, a store, a step, or a whole case.
#[derive(Clone, Copy)]
pub struct Node<'a>(pub &'a Value);

impl<'a> Node<'a> {
    pub fn id(self) -> &'a str {
        self.text("id")
    }

    /// The second part of an operator's name, such as `filter` in `stream.filter`.
    pub fn verb(self) -> &'a str {
        self.text("op").split_once('.').unwrap_or_default().1
    }

    pub fn has(self, option: &str) -> bool {
        self.0.get(option).is_some()
    }

    pub fn text(self, option: &str) -> &'a str {
        self.0[option].as_str().unwrap_or_default()
    }

    pub fn number(self, option: &str) -> i64 {
        self.0[option].as_i64().unwrap_or_default()
    }

    pub fn duration(self, option: &str) -> Duration {
        Duration::from_millis(self.number(option) as u64)
    }

    pub fn list(self, option: &str) -> impl Iterator<Item = Self> + use<'a> {
        self.0[option].as_array().into_iter().flatten().map(Self)
    }

    pub fn inputs(self) -> impl Iterator<Item = &'a str> {
        self.list("from").filter_map(|input| input.0.as_str())
    }

    pub fn dice(self) -> Dice {
        Dice { salt: self.number("salt") as u32, has_nulls: self.has("nulls") }
    }

    pub fn store<K: 'static, V: Data>(self) -> Store<K, V> {
        let mut store = Store::new(self.id());
        let is_table = !self.text("op").starts_with("store.");
        if is_table && !self.has("stored") {
            return store.only_if_needed();
        }
        // Tables and processors have opposite defaults.
        store = match (is_table, self.has("cached")) {
            (true, false) => store.without_cache(),
            (false, true) => store.with_cache(),
            _ => store,
        };
        if is_table && self.has("history") {
            store = store.versioned(self.duration("history"));
        }
        if self.has("configured") {
            store = store.changelog_config("segment.ms", "1000");
        }
        if self.has("unlogged") { store.without_changelog() } else { store }
    }
}

/// Functions whose results look random, and are the same in Java.
#[derive(Clone, Copy)]
pub struct Dice {
    salt: u32,
    has_nulls: bool,
}

impl Dice {
    /// A number below `count`, by FNV-1a.
    pub fn pick(self, count: u32, parts: &[&dyn Shown]) -> i64 {
        let mix = |hash: u32, byte| (hash ^ u32::from(byte)).wrapping_mul(16_777_619);
        ((joined(parts).bytes().fold(self.salt, mix) >> 8) % count).into()
    }

    pub fn matches(self, parts: &[&dyn Shown]) -> bool {
        self.pick(3, parts) > 0
    }

    pub fn key(self, parts: &[&dyn Shown]) -> Word {
        let index = self.pick(if self.has_nulls { 8 } else { 7 }, parts) as usize;
        ["a", "b", "ab", "é", "a", "b", ""].get(index).map(|key| (*key).to_owned())
    }

    /// A short value that depends on all parts and on their order.
    pub fn value(self, parts: &[&dyn Shown]) -> Word {
        if self.has_nulls && self.pick(5, parts) == 0 {
            return None;
        }
        let text = joined(parts);
        Some(if text.len() <= 24 { text } else { format!("#{}", self.pick(1 << 24, parts)) })
    }

    pub fn values(self, value: &Word) -> Vec<Word> {
        (0..self.pick(4, &[value])).map(|index| self.value(&[&index, value])).collect()
    }
}

pub fn joined(parts: &[&dyn Shown]) -> String {
    format!("({})", parts.iter().map(|part| part.shown()).collect::<Vec<_>>().join(","))
}

/// Java's `String.valueOf`.
pub trait Shown {
    fn shown(&self) -> String;
}

macro_rules! shown {
    ($($kind:ty),* => |$value:ident| $text:expr) => {
        $(impl Shown for $kind {
            fn shown(&self) -> String {
                let $value = self;
                $text
            }
        })*
    };
}

shown!(i64, &str, String => |value| value.to_string());
shown!(Word, Option<&Word>, Option<Word> => |value| value.as_ref().map_or_else(|| "null".into(), |value| value.shown()));
shown!(Windowed<Word>, Session<Word> => |key| format!("[{}@{}/{}]", key.key.shown(), key.start, key.end));
