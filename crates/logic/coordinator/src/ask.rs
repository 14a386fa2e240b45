//! Requests with typed answers.
//!
//! A runtime holds requests and replies of all kinds in one queue, so a shard has one type for each. [`requests!`](crate::requests) makes
//! both from a table, and lets a caller get the answer that belongs to its request.

use crate::Shard;

/// A request to the shard `S`.
pub trait Ask<S: Shard> {
    /// What the shard answers.
    type Answer;

    /// The request as the runtime holds it.
    fn request(self) -> S::Request;

    /// The answer in the shard's reply.
    ///
    /// # Panics
    /// If the shard has replied to another request.
    fn answer(reply: S::Reply) -> Self::Answer;
}

/// Defines the requests and the replies of a shard, and [`Ask`] for each row `Name(Request) -> Answer;` of the table. The variants in
/// braces have no typed answer: notifications and jobs.
#[macro_export]
macro_rules! requests {
    (
        $(#[$requests_doc:meta])* pub enum $requests:ident { $($notifications:tt)* }
        $(#[$replies_doc:meta])* pub enum $replies:ident { $($other_replies:tt)* }
        for $shard:ty { $($(#[$doc:meta])* $name:ident($request:ty) -> $answer:ty;)* }
    ) => {
        $(#[$requests_doc])*
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub enum $requests {
            $($(#[$doc])* $name($request),)*
            $($notifications)*
        }

        $(#[$replies_doc])*
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub enum $replies {
            $($(#[$doc])* $name($answer),)*
            $($other_replies)*
        }

        $(impl $crate::Ask<$shard> for $request {
            type Answer = $answer;

            fn request(self) -> $requests {
                $requests::$name(self)
            }

            fn answer(reply: $replies) -> $answer {
                match reply {
                    $replies::$name(answer) => answer,
                    other => unreachable!("{other:?} is no reply to {}", stringify!($name)),
                }
            }
        })*
    };
}
