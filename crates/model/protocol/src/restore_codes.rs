//! The numbers in Milena's requests Restore and RestoreMetadata.

/// What a job does: the field `Action` of Restore.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Restores topics.
    Restore = 0,
    /// A dry run of the cluster's own backup.
    Check = 1,
    /// A check that also reads every object.
    Verify = 2,
    /// Deletes the packs of a topic.
    Erase = 3,
    /// Makes the cluster the owner of its objects.
    TakeOver = 4,
}

impl Action {
    /// `None` for a code of a later release.
    pub fn from_code(code: i8) -> Option<Self> {
        [Self::Restore, Self::Check, Self::Verify, Self::Erase, Self::TakeOver]
            .into_iter()
            .find(|it| *it as i8 == code)
    }
}

/// What the controller does: the field `Step` of RestoreMetadata.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Creates a closed topic.
    Create = 0,
    /// Adds records.
    Add = 1,
    /// Opens a topic.
    Open = 2,
    /// Raises the leader epochs of a topic.
    RaiseEpochs = 3,
}

impl Step {
    /// `None` for a code of a later release.
    pub fn from_code(code: i8) -> Option<Self> {
        [Self::Create, Self::Add, Self::Open, Self::RaiseEpochs].into_iter().find(|it| *it as i8 == code)
    }
}
