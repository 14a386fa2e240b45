//! One file per Kafka API, and for our own: translation between wire and domain.
//!
//! A handler decodes its request, checks the authorization, calls the one or two services that it takes as arguments, and encodes
//! the response. It has no state. Differences between the versions of the protocol do not go beyond it.
//!
//! | listeners of | served by | rooms |
//! |---|---|---|
//! | brokers | [`Handlers`]; what the controller decides is passed on to it | `broker` |
//! | controllers | [`ControllerHandlers`], which know no broker | `controller` |
//!
//! Handlers for both kinds of listeners are beside these modules. Each `common` has what several of its handlers share, and each
//! `routes` the way to them.
//!
//! *Boundary:* handlers see services (`broker`, `controller-node`) and words, never `storage` or `raft`.

mod api_versions;
mod authorizer;
mod broker;
mod common;
mod controller;
mod describe_acls;
mod describe_configs;
mod describe_delegation_token;
mod describe_user_scram_credentials;
pub mod exchange;
mod routes;
mod sasl;
mod sasl_authenticate;
mod sasl_handshake;
mod service_directory;

pub use self::broker::Handlers;
pub use authorizer::{AccessPolicy, AclPolicy, Audited, Authorizer, Operation, Resource};
pub use controller::ControllerHandlers;
pub use sasl::{CheckedBy, EnabledMechanism, SaslListener, SaslListeners};
pub use service_directory::ServiceDirectory;
