//! The keywords that set an upper or a lower limit, and Confluent's names for their incompatible changes.

/// A keyword such as `maxLength`.
#[derive(Debug)]
pub struct Limit {
    pub keyword: &'static str,
    /// The kind of incompatibility if only the reader has the keyword.
    pub added: &'static str,
    /// The kind if the reader's limit allows less than the writer's.
    pub tightened: &'static str,
    is_upper: bool,
}

/// A limit with its value in one schema.
#[derive(Debug)]
pub struct Bound {
    pub limit: &'static Limit,
    /// Confluent compares limits with this precision.
    pub value: f64,
    /// The value as in the canonical text.
    pub text: String,
}

pub static OF_STRINGS: [Limit; 2] = [
    Limit::upper("maxLength", "MAX_LENGTH_ADDED", "MAX_LENGTH_DECREASED"),
    Limit::lower("minLength", "MIN_LENGTH_ADDED", "MIN_LENGTH_INCREASED"),
];

pub static OF_NUMBERS: [Limit; 2] = [
    Limit::upper("maximum", "MAXIMUM_ADDED", "MAXIMUM_DECREASED"),
    Limit::lower("minimum", "MINIMUM_ADDED", "MINIMUM_INCREASED"),
];

pub static OF_NUMBERS_EXCLUSIVE: [Limit; 2] = [
    Limit::upper("exclusiveMaximum", "EXCLUSIVE_MAXIMUM_ADDED", "EXCLUSIVE_MAXIMUM_DECREASED"),
    Limit::lower("exclusiveMinimum", "EXCLUSIVE_MINIMUM_ADDED", "EXCLUSIVE_MINIMUM_INCREASED"),
];

pub static OF_OBJECTS: [Limit; 2] = [
    Limit::upper("maxProperties", "MAX_PROPERTIES_ADDED", "MAX_PROPERTIES_DECREASED"),
    Limit::lower("minProperties", "MIN_PROPERTIES_ADDED", "MIN_PROPERTIES_INCREASED"),
];

pub static OF_ARRAYS: [Limit; 2] = [
    Limit::upper("maxItems", "MAX_ITEMS_ADDED", "MAX_ITEMS_DECREASED"),
    Limit::lower("minItems", "MIN_ITEMS_ADDED", "MIN_ITEMS_INCREASED"),
];

pub static OF_CONTAINS: [Limit; 2] = [
    Limit::upper("maxContains", "MAX_CONTAINS_ADDED", "MAX_CONTAINS_DECREASED"),
    Limit::lower("minContains", "MIN_CONTAINS_ADDED", "MIN_CONTAINS_INCREASED"),
];

impl Limit {
    const fn upper(keyword: &'static str, added: &'static str, tightened: &'static str) -> Self {
        Self { keyword, added, tightened, is_upper: true }
    }

    const fn lower(keyword: &'static str, added: &'static str, tightened: &'static str) -> Self {
        Self { keyword, added, tightened, is_upper: false }
    }
}

impl Bound {
    /// Whether it allows less than another value of the same keyword.
    pub fn is_tighter_than(&self, other: &Self) -> bool {
        if self.limit.is_upper { self.value < other.value } else { self.value > other.value }
    }
}
