//! The programs of a release.

/// One of the two programs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Program {
    /// The node and the command line.
    Milena,
    /// The worker of Connect.
    Worker,
}

impl Program {
    /// Both programs.
    pub const ALL: [Self; 2] = [Self::Milena, Self::Worker];

    /// The name of its file, and of its package in cargo.
    pub fn name(self) -> &'static str {
        match self {
            Self::Milena => "milena",
            Self::Worker => "milena-connect",
        }
    }

    /// The options of cargo for its released features. The features of the worker are further connectors.
    pub fn cargo_options(self) -> &'static [&'static str] {
        match self {
            Self::Milena => &[],
            Self::Worker => &["--all-features"],
        }
    }

    /// The file in `packaging/` with the licences of its libraries.
    pub fn licences(self) -> &'static str {
        match self {
            Self::Milena => "licenses.txt",
            Self::Worker => "licenses-connect.txt",
        }
    }
}
