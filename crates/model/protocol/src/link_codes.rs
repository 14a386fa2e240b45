//! The numbers in Milena's requests and records for links between clusters.

/// The feature without which a cluster has no links.
pub const LINKING_FEATURE: &str = "milena.linking";

macro_rules! codes {
    ($(#[$doc:meta])* $name:ident { $($(#[$meaning:meta])* $variant:ident = $code:literal,)+ }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum $name {
            $($(#[$meaning])* $variant = $code,)+
        }

        impl $name {
            /// The one with this number.
            pub const fn from_code(code: i8) -> Option<Self> {
                match code {
                    $($code => Some(Self::$variant),)+
                    _ => None,
                }
            }

            /// Its number on the wire and in the metadata log.
            pub const fn code(self) -> i8 {
                self as i8
            }
        }
    };
}

codes! {
    /// The state of a link or of a mirror, in the words of KIP-1279.
    LinkState {
        /// Records are copied.
        Mirroring = 0,
        /// An operator has paused the link.
        Paused = 1,
        /// The mirror cannot go on as a prefix of its source.
        Failed = 2,
        /// Nothing is copied any more, and the leaders abort the transactions that are open.
        Stopping = 3,
        /// The topic is writable; a link has only such topics, and takes no new ones.
        Stopped = 4,
        /// The replicas remove the records that only this cluster has, to become a mirror.
        Cutting = 5,
        /// The link is gone. Only its last record has this state.
        Deleted = 6,
    }
}

impl LinkState {
    /// The state with this number. An unknown one counts as failed, which copies nothing and takes no writes.
    pub fn of(code: i8) -> Self {
        Self::from_code(code).unwrap_or(Self::Failed)
    }

    /// Its name for people and programs.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Mirroring => "MIRRORING",
            Self::Paused => "PAUSED",
            Self::Failed => "FAILED",
            Self::Stopping => "STOPPING",
            Self::Stopped => "STOPPED",
            Self::Cutting => "CUTTING",
            Self::Deleted => "DELETED",
        }
    }
}

codes! {
    /// What an operator wants: the field `Action` of Link. Most are verbs of `milena link`.
    LinkAction {
        /// One link, or all if the name is empty.
        Describe = 0,
        /// As a dry run, this is `milena link check`.
        Create = 1,
        /// Changes settings; null removes one.
        Alter = 2,
        /// Stops copying for a while.
        Pause = 3,
        /// Copies again, also the failed mirrors, and the named topics, which were promoted and then deleted.
        Resume = 4,
        /// Makes mirrors writable once they have everything.
        Promote = 5,
        /// Makes mirrors writable without asking the source.
        Failover = 6,
        /// Removes a link that has no mirrors left.
        Delete = 7,
        /// Creates a link back from a cluster that has mirrored this one.
        Reverse = 8,
        /// What the metadata says about all links. Any broker answers, and asks no other. With `IncludesDeleted`, a last entry in the
        /// state `Deleted` has the promoted topics of deleted links.
        List = 9,
        /// A registry reports a round for the named link, if any, and learns the links whose schemas it copies, with their logins.
        Schemas = 10,
    }
}

codes! {
    /// What the controller does: the field `Step` of `LinkChange`. Each step can be repeated.
    LinkStep {
        /// Creates a link, or replaces its settings. It may later remove the `AdoptedAcls`.
        Put = 0,
        /// Pauses a link.
        Pause = 1,
        /// Resumes a link and its failed mirrors, and lets it copy the named topics again.
        Resume = 2,
        /// Deletes a link.
        Delete = 3,
        /// Creates one mirror, or gives it partitions and settings. `Epoch` is the source's leader epoch.
        Mirror = 4,
        /// Keeps leader epochs above those of the source, which are in `Epoch`.
        Raise = 5,
        /// Fails mirrors.
        Fail = 6,
        /// Ends the copying of mirrors. `IsPromotion` says that they were found complete.
        Stop = 7,
        /// Makes stopping mirrors writable. `Epoch` is the leader epoch in which a partition was ready.
        Open = 8,
        /// Adds ACLs, and removes some that the link has added.
        Acls = 9,
        /// Closes topics, so that their replicas can be cut at `CopiedEnd`. `Epoch` is the source's leader epoch.
        Cut = 10,
        /// Makes mirrors of topics that are cut. `Epoch` is the partition epoch at which all replicas were ready.
        Follow = 11,
        /// Stores the findings and the own groups of the link record in `Remembered`, so that they outlive the source and the coordinator.
        Remember = 12,
        /// Creates, replaces and deletes the link's copies of teams, as in `Teams`.
        Teams = 13,
    }
}
