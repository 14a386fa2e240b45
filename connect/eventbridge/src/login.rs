//! The login of AWS's clients. Brokers keep no passwords, so a signature cannot be checked; but the session token arrives unchanged.

use web_api::{Credentials, Refusal, Request};

/// The access key id as the user and the session token as the password, or else those of [`Request::credentials`].
///
/// # Errors
/// As [`Request::credentials`].
pub fn credentials(request: &Request) -> Result<Credentials, Refusal> {
    match request.credentials() {
        Err(Refusal::LoginNeeded) => {
            let user = request.header("authorization").and_then(key_id);
            let (user, token) =
                user.zip(request.header("x-amz-security-token")).ok_or(Refusal::LoginNeeded)?;
            Ok(Credentials::Password { user: user.into(), password: token.into() })
        }
        other => other,
    }
}

/// A date, a region, a service and a constant follow the id, which can have slashes and commas itself.
fn key_id(authorization: &str) -> Option<&str> {
    let (_, credential) = authorization.strip_prefix("AWS4-HMAC-SHA256 ")?.split_once("Credential=")?;
    credential.rsplit_once("/aws4_request")?.0.rsplitn(4, '/').nth(3).filter(|id| !id.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_user_is_all_that_precedes_the_scope() {
        for (id, user) in [("ann/", Some("ann")), ("a/b,c/", Some("a/b,c")), ("/", None), ("", None)] {
            let header = format!(
                "AWS4-HMAC-SHA256 Credential={id}20260101/eu-west-1/events/aws4_request, Signature=0"
            );
            assert_eq!(key_id(&header), user);
        }
    }
}
