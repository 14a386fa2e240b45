//! TLS of listeners and clients, on rustls: key stores and trust stores, Kafka's `ssl.*` settings, certificates that are renewed
//! while a node runs.
//!
//! [`TlsSettings::read`] checks the settings, [`ServerTls::new`] and [`ClientTls::new`] read the files that they name.
//!
//! *Invariant:* passwords and private keys are in no message and no debug output.
//! *Boundary:* rules that make a principal from a certificate come from outside ([`PrincipalMapper`]).

mod bulk_reader;
pub(crate) mod certificate;
mod cipher_suites;
mod client;
mod error;
mod handshake_error;
mod host_name;
mod inlined;
mod key_manager;
mod material;
mod renewal;
mod server;
mod session;
mod settings;
mod store;
mod store_settings;
#[cfg(test)]
pub(crate) mod tests;
mod time;
mod token_signatures;
mod token_signer;
mod trust;

use std::sync::{Arc, OnceLock};

use rustls::crypto::CryptoProvider;

pub(crate) use self::bulk_reader::BulkReader;
pub use self::client::ClientTls;
pub use self::error::TlsError;
pub use self::handshake_error::TlsHandshakeError;
pub use self::inlined::inline_stores;
pub use self::renewal::Certificates;
pub use self::server::{PrincipalMapper, ServerTls};
pub use self::session::TlsSession;
pub use self::settings::{ClientAuth, EndpointIdentification, TlsSettings, TlsVersion};
pub use self::store::{KeyEntry, Store, StoreError};
pub use self::store_settings::StoreSettings;
pub use self::token_signatures::TokenSignatures;
pub use self::token_signer::TokenSigner;

/// The cryptography behind rustls.
fn provider() -> Arc<CryptoProvider> {
    static PROVIDER: OnceLock<Arc<CryptoProvider>> = OnceLock::new();
    PROVIDER.get_or_init(|| Arc::new(rustls::crypto::aws_lc_rs::default_provider())).clone()
}
