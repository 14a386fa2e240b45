//! The dead letters of a share group (KIP-1191) or of a sink connector (KIP-298), and their way back. Only Kafka's requests are used.
//!
//! | module | |
//! |---|---|
//! | `list`, `send_back` | the verbs |
//! | `letter` | what the headers of a letter say |
//! | `letter_set` | sets of letters, as people and receipts name them |
//! | `letters` | the letters of one group, one after the other |
//! | `receipts` | the topic that says which were sent back |
//! | `journal` | what the receipts say, and what follows after an interruption: pure rules |
//! | `batches` | the records to send, by partition and batch: pure rules |
//! | `originals` | looks for the record that a letter names |
//! | `verdict` | what is sent for a letter, or why nothing is: pure rules |
//! | `outcomes` | the report of `send_back` |

mod batches;
mod journal;
mod letter;
mod letter_set;
mod letters;
pub(crate) mod list;
mod originals;
mod outcomes;
mod receipts;
pub(crate) mod send_back;
mod verdict;

pub(crate) use letter_set::LetterRange;
pub(crate) use letters::{LetterArguments, Sink};
