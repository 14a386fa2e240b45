//! The schema registry, as the user who asks can see it.

use std::sync::Arc;

use registry_client::{RegistryClient, RegistryError};

use crate::call::Call;
use crate::error::{ApiError, Code, Result};

/// The client of this login. If the registry gets the logins of users, each has its own cache, so nobody gets the schemas of another.
pub(crate) fn of(call: &Call) -> Result<Arc<RegistryClient>> {
    const MISSING: &str =
        "this server has no schema registry: start it with --registry, or set schema.registry.url";
    let common = &call.user.common;
    let registry = common.registry.as_ref().ok_or_else(|| Code::SchemaUnavailable.because(MISSING))?;
    let credentials =
        (common.has_logins && registry.gets_logins).then(|| call.request.credentials()).transpose()?;
    Ok(call.user.own(|| {
        credentials.map_or_else(|| registry.client.clone(), |own| registry.client.with_credentials(own))
    }))
}

impl From<RegistryError> for ApiError {
    fn from(error: RegistryError) -> Self {
        let code = match &error {
            RegistryError::Refused { status: 401 | 403, .. } => Code::Denied,
            RegistryError::Refused { status: 422, .. } | RegistryError::Schema(_) => Code::InvalidSchema,
            RegistryError::Refused { status: 400 | 404 | 409 | 413, .. } => Code::SchemaUnavailable,
            _ if error.is_about_record() => Code::SchemaUnavailable,
            _ => Code::Retriable,
        };
        code.because(error)
    }
}
