//! Logging in, with the token or as a user of a cluster, and logging out.

use std::net::IpAddr;
use std::sync::Arc;

use client::Secret;
use connection::audited::Audited;
use maud::html;
use terminal::failure::Failure;
use tokio::time::Instant;
use types::ColdCollect;

use web_api::{Response, StatusCode, header};

use crate::Console;
use crate::access::{Session, login_needed, refused};
use crate::cluster::{Cluster, Login};
use crate::html::{Frame, Page};
use crate::query::Query;
use crate::response;
use crate::visit::cluster_href;

/// Creates the logins that the console's token grants: one for each cluster that has no user logins.
pub(crate) fn with_token(console: &Console) -> impl Iterator<Item = (String, Arc<Login>)> {
    console
        .clusters
        .iter()
        .filter_map(|cluster| Some((cluster.name().to_owned(), Arc::new(cluster.with_token()?))))
}

/// Shows the login form. After the login, the browser goes to `back`, a path relative to the cluster's URL. `failed` holds the HTTP status
/// and the failure of the previous attempt.
pub(crate) fn ask(
    frame: &Frame<'_>,
    cluster: &Cluster,
    back: &str,
    failed: Option<(StatusCode, Failure)>,
) -> Response {
    let mut page = Page::titled(format!("Log in to {}", cluster.name()));
    page.status = failed.as_ref().map_or(StatusCode::UNAUTHORIZED, |(status, _)| *status);
    if let Some(failure) = failed.map(|(_, failure)| failure).or_else(|| frame.is_json.then(login_needed)) {
        page.failure(&failure);
    }
    page.html(html! {
        form.card.narrow method="post" action={ (frame.console.address.base()) "/login" } {
            input type="hidden" name="cluster" value=(cluster.name());
            input type="hidden" name="back" value=(back);
            @if cluster.has_users() {
                p { "Use your user and password of the cluster. Its ACLs decide what you can see and change." }
                div.field {
                    label for="user" { "User" }
                    input #user name="user" required autofocus autocomplete="username" autocapitalize="off";
                }
                div.field {
                    label for="password" { "Password" }
                    input #password name="password" type="password" required autocomplete="current-password";
                }
                @if !cluster.may_try_plain() {
                    div.field.flag {
                        label for="plain" { "My password is for PLAIN, and may reach the brokers without encryption" }
                        input #plain name="plain" type="checkbox";
                    }
                }
            } @else {
                p { "Open the link that Milena printed when it started, or enter the token from its end." }
                div.field {
                    label for="token" { "Token" }
                    input #token name="token" type="password" required autofocus autocomplete="off";
                }
            }
            button.primary { "Log in" }
        }
    });
    frame.page(page)
}

/// Logs in with the token or password in `form`. A successful login replaces the browser's session with a new one, under a new id. The new
/// session also keeps the logins of the old one (`frame.session`), so the user stays logged in at other clusters.
///
/// `ids` are the session ids in the request's cookies. After a successful login, none of these ids is valid any more.
pub(crate) fn log_in(
    frame: &Frame<'_>,
    ids: &[&str],
    form: &Query,
    peer: IpAddr,
    audited: &mut Audited,
) -> Response {
    let console = frame.console;
    let token = form.get("token").map(str::trim);
    let named = console.clusters.iter().find(|cluster| cluster.name() == form.text("cluster"));
    let fitting = console.clusters.iter().find(|cluster| cluster.has_users() == token.is_none());
    let cluster = named.or(fitting).unwrap_or(&console.clusters[0]);
    let back = form.get("back").filter(|path| path.starts_with(['/', '?'])).unwrap_or_default();
    let logins = match token {
        Some(token) if Secret::from(token) == console.token => Ok(with_token(console).collect()),
        Some(_) => Err(refused("this is not the token; each start prints a new one")),
        None => {
            let Some(attempt) = console.throttle.admit(peer, form.text("user"), Instant::now()) else {
                audited.login(Some(form.text("user")), Some("too many logins have failed"));
                let failure = refused("too many logins have failed; wait a minute");
                return ask(frame, cluster, back, Some((StatusCode::TOO_MANY_REQUESTS, failure)));
            };
            let user = form.text("user");
            let password = form.text("password").into();
            let login = cluster.log_in(user, &password, form.has("plain"), &console.runtime);
            match &login {
                Err(failure) if failure.is_denied() => {
                    tracing::info!(%peer, cluster = cluster.name(), "a login at the console was refused");
                }
                _ => console.throttle.forgive(attempt),
            }
            login.map(|login| vec![(cluster.name().to_owned(), Arc::new(login))])
        }
    };
    audited.login(token.is_none().then(|| form.text("user")), logins.as_ref().err().map(Failure::code));
    let (logins, id) = match logins.and_then(|logins| Ok((logins, connection::secret()?))) {
        Ok(begun) => begun,
        Err(failure) => {
            let status =
                if failure.is_denied() { StatusCode::UNAUTHORIZED } else { response::status_of(&failure) };
            return ask(frame, cluster, back, Some((status, failure)));
        }
    };
    ids.iter().for_each(|id| console.sessions.end(id));
    let session = Session::new(frame.session.logins.clone().into_iter().chain(logins).cold_collect());
    console.sessions.begin(id.clone(), session, Instant::now());
    let response = match named {
        _ if frame.is_json => frame.page(Page::default()),
        Some(cluster) => response::redirect(&format!("{}{back}", cluster_href(console, cluster))),
        None => response::redirect(&format!("{}/", console.address.base())),
    };
    response::with(response, header::SET_COOKIE, &console.address.cookie(Some(&id)))
}

pub(crate) fn log_out(console: &Console, ids: &[&str]) -> Response {
    ids.iter().for_each(|id| console.sessions.end(id));
    let response = response::redirect(&format!("{}/", console.address.base()));
    response::with(response, header::SET_COOKIE, &console.address.cookie(None))
}
