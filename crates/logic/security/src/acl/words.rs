//! The words of ACLs with their numbers on the wire and in the metadata log (KIP-11, KIP-140, KIP-290, KIP-373, KIP-939).
//!
//! As in Kafka, one type serves ACLs and the filters that look for them: `Any` and `Match` occur only in filters, and
//! `Unknown` is a number that a newer program wrote.

use std::fmt;

macro_rules! words {
    ($(#[$about:meta])* $name:ident { $($(#[$doc:meta])* $word:ident = $code:literal, $text:literal;)+ }) => {
        $(#[$about])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
        #[allow(missing_docs, reason = "the names are Kafka's own")]
        #[repr(i8)]
        pub enum $name {
            /// A number that is newer than this program.
            Unknown = 0,
            /// In filters: every word.
            Any = 1,
            $($(#[$doc])* $word = $code,)+
        }

        impl $name {
            /// Every word except `Unknown` and `Any`, in the order of the numbers.
            pub const ALL: &'static [Self] = &[$(Self::$word),+];

            /// The word with this number; `Unknown` if there is none.
            pub const fn from_code(code: i8) -> Self {
                match code {
                    1 => Self::Any,
                    $($code => Self::$word,)+
                    _ => Self::Unknown,
                }
            }

            /// Its number on the wire and in the log.
            pub const fn code(self) -> i8 {
                self as i8
            }

            /// Its name in Kafka, such as `TRANSACTIONAL_ID`.
            pub const fn name(self) -> &'static str {
                match self {
                    Self::Unknown => "UNKNOWN",
                    Self::Any => "ANY",
                    $(Self::$word => $text,)+
                }
            }

            /// The word of this name. Case, `_` and `-` make no difference: Kafka's tools print `TransactionalId`, too.
            pub fn from_name(name: &str) -> Option<Self> {
                let mut words = Self::ALL.iter().copied().chain([Self::Any]);
                words.find(|word| letters(word.name()).eq(letters(name)))
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.pad(self.name())
            }
        }
    };
}

words! {
    /// What an ACL protects.
    ResourceType {
        Topic = 2, "TOPIC";
        Group = 3, "GROUP";
        /// The cluster, always with the name [`CLUSTER_NAME`].
        Cluster = 4, "CLUSTER";
        TransactionalId = 5, "TRANSACTIONAL_ID";
        DelegationToken = 6, "DELEGATION_TOKEN";
        User = 7, "USER";
    }
}

words! {
    /// How the name of an ACL's resource is compared (KIP-290).
    PatternType {
        /// In filters: every pattern that applies to the resource of this name.
        Match = 2, "MATCH";
        /// The whole name; the name `*` is every resource.
        Literal = 3, "LITERAL";
        /// The beginning of the name.
        Prefixed = 4, "PREFIXED";
    }
}

words! {
    /// What a client does to a resource.
    AclOperation {
        /// In ACLs: every operation.
        All = 2, "ALL";
        Read = 3, "READ";
        Write = 4, "WRITE";
        Create = 5, "CREATE";
        Delete = 6, "DELETE";
        Alter = 7, "ALTER";
        Describe = 8, "DESCRIBE";
        ClusterAction = 9, "CLUSTER_ACTION";
        DescribeConfigs = 10, "DESCRIBE_CONFIGS";
        AlterConfigs = 11, "ALTER_CONFIGS";
        IdempotentWrite = 12, "IDEMPOTENT_WRITE";
        CreateTokens = 13, "CREATE_TOKENS";
        DescribeTokens = 14, "DESCRIBE_TOKENS";
        TwoPhaseCommit = 15, "TWO_PHASE_COMMIT";
    }
}

impl AclOperation {
    /// Whether the authorized operations of an answer have this one. They have a bit for each number (KIP-430).
    pub const fn is_in(self, operations: u32) -> bool {
        operations >> self.code() & 1 == 1
    }
}

words! {
    /// What an ACL does with those to whom it applies.
    PermissionType {
        Deny = 2, "DENY";
        Allow = 3, "ALLOW";
    }
}

/// The only name of a resource of the type [`ResourceType::Cluster`].
pub const CLUSTER_NAME: &str = "kafka-cluster";

/// In ACLs: every resource, host or user.
pub const WILDCARD: &str = "*";

fn letters(name: &str) -> impl Iterator<Item = char> {
    name.chars().filter(|letter| !matches!(letter, '_' | '-')).map(|letter| letter.to_ascii_uppercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_keep_their_numbers_and_names() {
        for word in AclOperation::ALL {
            assert_eq!(AclOperation::from_code(word.code()), *word);
            assert_eq!(AclOperation::from_name(word.name()), Some(*word));
        }
        assert_eq!(AclOperation::from_code(99), AclOperation::Unknown);
        assert_eq!(AclOperation::from_code(-1), AclOperation::Unknown);
        for name in ["TransactionalId", "transactional-id", "TRANSACTIONAL_ID"] {
            assert_eq!(ResourceType::from_name(name), Some(ResourceType::TransactionalId), "{name}");
        }
        assert_eq!(ResourceType::from_name("unknown"), None);
        assert_eq!(PatternType::from_name("any"), Some(PatternType::Any));
        assert_eq!(PermissionType::Allow.code(), 3);
    }
}
