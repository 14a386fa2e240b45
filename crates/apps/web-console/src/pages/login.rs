//! Logging in, with the token, with a password or by single sign-on, and logging out.

use std::net::IpAddr;
use std::sync::Arc;

use client::Secret;
use connection::audited::Audited;
use connection::block_in;
use maud::html;
use terminal::failure::Failure;
use tokio::time::Instant;

use web_api::{Request, Response, StatusCode, header};

use crate::Console;
use crate::access::{Session, SignOn, login_needed, refused};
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
            @if cluster.has_users() && cluster.settings.has_sign_on {
                p { a.button.primary href={ (frame.console.address.base()) "/login/provider" (Query::of("cluster", cluster.name()).with("back", back)) } { "Log in with single sign-on" } }
            }
            @if cluster.has_users() && !cluster.settings.takes_passwords() {
            } @else if cluster.has_users() {
                p { "Use your user name and password for the cluster. Its ACLs decide what you can see and change." }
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
                button.primary { "Log in" }
            } @else {
                p { "Open the link that Milena printed when it started, or enter the token from its end." }
                div.field {
                    label for="token" { "Token" }
                    input #token name="token" type="password" required autofocus autocomplete="off";
                }
                button.primary { "Log in" }
            }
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
                    tracing::info!(%peer, cluster = cluster.name(), "a login at the console was rejected");
                }
                _ => console.throttle.forgive(attempt),
            }
            login.map(|login| vec![(cluster.name().to_owned(), Arc::new(login))])
        }
    };
    audited.login(token.is_none().then(|| form.text("user")), logins.as_ref().err().map(Failure::code));
    begin_session(frame, ids, logins, (cluster, named.is_some()), back)
}

/// Sends the browser to the provider of single sign-on.
pub(crate) fn to_provider(frame: &Frame<'_>, query: &Query, request: &Request) -> Response {
    let (console, cluster) = (frame.console, cluster_of_sign_on(frame.console, query));
    let redirect = || {
        let verifier = connection::secret()? + &connection::secret()?;
        let entrance = block_in(
            &console.runtime,
            provider(console, cluster)?.entrance(&verifier, &callback(console, request)),
        )?;
        let kept = Query::of("verifier", verifier)
            .with("cluster", cluster.name())
            .with("back", format!("{:.1000}", query.text("back")));
        Ok(response::with(
            response::redirect(&entrance),
            header::SET_COOKIE,
            &console.address.sign_on_cookie(&kept.encoded()),
        ))
    };
    redirect().unwrap_or_else(|failure: Failure| {
        ask(frame, cluster, "", Some((response::status_of(&failure), failure)))
    })
}

/// Logs in a browser that returns from the provider.
pub(crate) fn from_provider(
    frame: &Frame<'_>,
    ids: &[&str],
    answer: &Query,
    request: &Request,
    audited: &mut Audited,
) -> Response {
    let console = frame.console;
    let kept = request
        .headers
        .get_all(header::COOKIE)
        .into_iter()
        .find_map(|it| console.address.sign_on_in(it.as_bytes()));
    let kept = Query::parse(kept.unwrap_or_default().as_bytes());
    let cluster = cluster_of_sign_on(console, &kept);
    let log_in = || {
        let verifier = kept
            .get("verifier")
            .ok_or_else(|| refused("this browser has started no login in the last ten minutes; try again"))?;
        let grant = block_in(
            &console.runtime,
            provider(console, cluster)?.redeem(answer, verifier, &callback(console, request)),
        )?;
        cluster.sign_on(&grant, &console.runtime)
    };
    let login = log_in();
    audited.login(
        login.as_ref().ok().and_then(|it| it.user.as_deref()),
        login.as_ref().err().map(Failure::code),
    );
    let back = kept.get("back").filter(|path| path.starts_with(['/', '?'])).unwrap_or_default();
    begin_session(
        frame,
        ids,
        login.map(|login| vec![(cluster.name().to_owned(), Arc::new(login))]),
        (cluster, true),
        back,
    )
}

fn cluster_of_sign_on<'a>(console: &'a Console, query: &Query) -> &'a Cluster {
    console
        .clusters
        .iter()
        .find(|cluster| cluster.name() == query.text("cluster"))
        .unwrap_or(&console.clusters[0])
}

fn provider<'a>(console: &'a Console, cluster: &Cluster) -> Result<&'a Arc<SignOn>, Failure> {
    console
        .sign_on
        .as_ref()
        .filter(|_| cluster.has_users())
        .ok_or_else(|| refused("this cluster has no single sign-on"))
}

fn callback(console: &Console, request: &Request) -> String {
    format!(
        "{}{}/login/callback",
        console.address.origin(request.header("host").unwrap_or_default()),
        console.address.base()
    )
}

/// Replaces the browser's session, or shows the form again. If the cluster was not named, the browser goes to the list of clusters.
fn begin_session(
    frame: &Frame<'_>,
    ids: &[&str],
    logins: Result<Vec<(String, Arc<Login>)>, Failure>,
    (cluster, is_named): (&Cluster, bool),
    back: &str,
) -> Response {
    let console = frame.console;
    let (logins, id) = match logins.and_then(|logins| Ok((logins, connection::secret()?))) {
        Ok(begun) => begun,
        Err(failure) => {
            let status =
                if failure.is_denied() { StatusCode::UNAUTHORIZED } else { response::status_of(&failure) };
            return ask(frame, cluster, back, Some((status, failure)));
        }
    };
    ids.iter().for_each(|id| console.sessions.end(id));
    let session = Session::new(frame.session.logins.clone().into_iter().chain(logins).collect());
    console.sessions.begin(id.clone(), session, Instant::now());
    let response = match is_named {
        _ if frame.is_json => frame.page(Page::default()),
        true => response::redirect(&format!("{}{back}", cluster_href(console, cluster))),
        false => response::redirect(&format!("{}/", console.address.base())),
    };
    response::with(response, header::SET_COOKIE, &console.address.cookie(Some(&id)))
}

pub(crate) fn log_out(console: &Console, ids: &[&str]) -> Response {
    ids.iter().for_each(|id| console.sessions.end(id));
    let response = response::redirect(&format!("{}/", console.address.base()));
    response::with(response, header::SET_COOKIE, &console.address.cookie(None))
}
