//! The intended differences between the users of patterns.

/// How a pattern is translated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Options {
    /// What runs the translation.
    pub engine: Engine,
    /// What `.` does not match.
    pub line_ends: LineEnds,
}

impl Options {
    /// As close to Java as linear time allows.
    pub const LINEAR: Self = Self { engine: Engine::Linear, line_ends: LineEnds::Java };
    /// As close to Java as possible.
    pub const BACKTRACKING: Self = Self { engine: Engine::Backtracking, line_ends: LineEnds::Java };
}

/// A library of regular expressions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Engine {
    /// `regex`, for patterns or texts from the network. It refuses look-around, back references and atomic groups.
    /// A possessive repetition such as `a*+` is only greedy.
    Linear,
    /// `fancy-regex`, which has all of those, and gives up a match after a million steps back.
    Backtracking,
}

/// The characters that end a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LineEnds {
    /// `\n`, `\r`, U+0085, U+2028 and U+2029.
    Java,
    /// Only `\n`, as with Java's `(?d)`. A compiled `.` then needs less memory.
    Unix,
}
