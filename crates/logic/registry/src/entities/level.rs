//! The seven levels of compatibility.

use schemas::Direction;

use super::shape::position_of;
use crate::error::RegistryError;

/// With which earlier versions a new schema is compared, and how.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Level {
    /// Every schema is accepted.
    None,
    /// The new schema reads data of the latest version.
    #[default]
    Backward,
    /// The latest version reads data of the new schema.
    Forward,
    /// Backward and forward.
    Full,
    /// Backward, for all versions.
    BackwardTransitive,
    /// Forward, for all versions.
    ForwardTransitive,
    /// Backward and forward, for all versions.
    FullTransitive,
}

impl Level {
    const ALL: [Self; 7] = [
        Self::None,
        Self::Backward,
        Self::Forward,
        Self::Full,
        Self::BackwardTransitive,
        Self::ForwardTransitive,
        Self::FullTransitive,
    ];
    pub(super) const NAMES: [&str; 7] = [
        "NONE",
        "BACKWARD",
        "FORWARD",
        "FULL",
        "BACKWARD_TRANSITIVE",
        "FORWARD_TRANSITIVE",
        "FULL_TRANSITIVE",
    ];

    /// The level with this name, in upper or lower case.
    ///
    /// # Errors
    /// 42203 if there is none.
    pub fn named(name: &str) -> Result<Self, RegistryError> {
        let position = position_of(name, &Self::NAMES, "compatibility");
        Ok(Self::ALL[position.map_err(RegistryError::InvalidCompatibility)?])
    }

    /// The name in the API.
    pub fn name(self) -> &'static str {
        Self::NAMES[self as usize]
    }

    pub(crate) fn directions(self) -> &'static [Direction] {
        match self {
            Self::None => &[],
            Self::Backward | Self::BackwardTransitive => &[Direction::Backward],
            Self::Forward | Self::ForwardTransitive => &[Direction::Forward],
            Self::Full | Self::FullTransitive => &[Direction::Backward, Direction::Forward],
        }
    }

    pub(crate) fn compared_versions_max(self) -> usize {
        match self {
            Self::None => 0,
            Self::Backward | Self::Forward | Self::Full => 1,
            Self::BackwardTransitive | Self::ForwardTransitive | Self::FullTransitive => usize::MAX,
        }
    }
}
