//! Transactions: lists and describes transactional ids, fences their producers, and aborts hanging transactions
//! in a partition (KIP-664).

mod abort;
mod describe;
mod fence;
mod list;

pub use describe::TransactionDescription;
pub use list::{TransactionListing, TransactionsFilter};
