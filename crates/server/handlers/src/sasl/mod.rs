//! Who a client is: the authentication by SASL, before a listener that asks for it serves anything else.
//!
//! `sasl_handshake` begins it, and `sasl_authenticate` takes the messages of its mechanism.

mod listeners;

use net::{CloseReason, Request};
use protocol::api::{self, Api};
use security::Proof;
use security::sasl::{Exchange, Mechanism};

pub(crate) use listeners::Listeners;
pub use listeners::{CheckedBy, EnabledMechanism, SaslListener, SaslListeners};

/// What is remembered of a connection between two requests of its authentication.
pub(crate) enum Progress {
    /// The mechanism was agreed on, and its messages follow.
    UnderWay(Box<Exchange>),
    /// The client has authenticated. It uses the same mechanism if it does so again.
    Over(Mechanism),
}

/// Lets a request through whose client has authenticated, or need not, or is about to. A session ends with its delegation token.
pub(crate) fn check(sasl: &SaslListeners, request: &Request) -> Result<(), CloseReason> {
    let (key, connection) = (request.header.api_key, &request.connection);
    let Some(authentication) = connection.authentication() else { return Ok(()) };
    if [api::SASL_HANDSHAKE, api::SASL_AUTHENTICATE].contains(&key) {
        return Ok(());
    }
    if connection.plain_user().is_none()
        && let Proof::Token(id) = &connection.identity().proof
        && !sasl.is_token_valid(connection, id)
    {
        let reason = format!(
            "the delegation token {id} of the session has expired or was removed, or has other groups"
        );
        return Err(CloseReason::NotAuthenticated { reason });
    }
    if authentication.is_authenticated() || key == api::API_VERSIONS {
        return Ok(());
    }
    let name = Api::by_key(key).map_or("a request", |api| api.name);
    Err(CloseReason::refused(format!("{name} from a client that has not authenticated")))
}
