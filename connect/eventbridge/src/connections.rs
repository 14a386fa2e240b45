//! The operations on connections, which are the logins of API destinations.

use bus::{Error, Outcome};
use serde_json::Value;

use crate::call::Call;
use crate::failure::{Answer, Failure};
use crate::json::{Json, object};
use crate::objects::{CONNECTION, Objects};
use crate::shape::Shape::{self, Choice, List, Object, Text};
use crate::shape::{DESCRIPTION, Member, NAME, URL};
use crate::uses::{self, Services};

const WORD: Shape = Text(1, 512);
/// Without `IsValueSecret`, because the own routes show the URL and the headers of a webhook.
const PARAMETERS: Shape = List(&Object(&[("Key!", WORD), ("Value", Text(0, 512))]), 0, 100);
const QUERY: Member = ("QueryStringParameters", PARAMETERS);
const HEADERS: Member = ("HeaderParameters", PARAMETERS);
const OAUTH: Shape = Object(&[
    ("ClientParameters", Object(&[("ClientID", WORD), ("ClientSecret", WORD)])),
    ("AuthorizationEndpoint", URL),
    ("HttpMethod", Choice("POST")),
    ("OAuthHttpParameters", Object(&[QUERY, HEADERS, ("BodyParameters", PARAMETERS)])),
]);
const LOGIN: Shape = Object(&[
    ("BasicAuthParameters", Object(&[("Username", WORD), ("Password", WORD)])),
    ("ApiKeyAuthParameters", Object(&[("ApiKeyName", WORD), ("ApiKeyValue", WORD)])),
    ("OAuthParameters", OAUTH),
    ("InvocationHttpParameters", Object(&[QUERY, HEADERS])),
]);
/// An update can leave out any part, so only the whole connection is checked for missing ones.
pub(crate) const MEMBERS: &[Member] = &[
    NAME,
    DESCRIPTION,
    ("AuthorizationType", Choice("BASIC API_KEY OAUTH_CLIENT_CREDENTIALS")),
    ("AuthParameters", LOGIN),
];
/// Each type, its member, and the parts of that which answers show as they are.
const TYPES: [(&str, &str, &str); 3] = [
    ("BASIC", "BasicAuthParameters", "Username"),
    ("API_KEY", "ApiKeyAuthParameters", "ApiKeyName"),
    ("OAUTH_CLIENT_CREDENTIALS", "OAuthParameters", "AuthorizationEndpoint HttpMethod OAuthHttpParameters"),
];
const RECEIPT: &str = "ConnectionArn ConnectionState CreationTime LastModifiedTime";

pub(crate) async fn create(call: &Call) -> Answer {
    let connections = Objects::read(call, CONNECTION).await?;
    let connection = checked(call, connections.created().await?)?;
    connections.store(Some(&connection)).await?;
    Ok(listed(&connection).only(RECEIPT))
}

pub(crate) async fn describe(call: &Call) -> Answer {
    let connections = Objects::read(call, CONNECTION).await?;
    let connection = connections.named()?;
    let (login, (member, public)) = (&connection["AuthParameters"], type_of(connection)?);
    let client = login[member].get("ClientParameters").map(|client| client.only("ClientID"));
    let shown = login[member].only(public).with("ClientParameters", client);
    Ok(listed(connection)
        .with("Description", connection.filled("Description"))
        .with("AuthParameters", login.only("InvocationHttpParameters").with(member, shown)))
}

pub(crate) async fn list(call: &Call) -> Answer {
    let connections = Objects::read(call, CONNECTION).await?;
    call.page("Connections", connections.visible().map(|(name, it)| (name.clone(), listed(it))).collect())
}

pub(crate) async fn update(call: &Call) -> Answer {
    let services = Services::read(call).await?;
    let connection = checked(call, services.connections.updated()?)?;
    services.destinations_of(&connection).iter().try_for_each(|it| uses::check(call, it, &connection))?;
    services.connections.store(Some(&connection)).await?;
    // A destination may have taken this connection in the meantime.
    let services = Services::read(call).await?;
    let arns =
        Vec::from_iter(services.destinations_of(&connection).iter().map(|it| it.text("ApiDestinationArn")));
    uses::spread(call, &arns).await?;
    Ok(listed(&connection).only(RECEIPT))
}

pub(crate) async fn delete(call: &Call) -> Answer {
    let services = Services::read(call).await?;
    let connection = services.connections.named()?;
    if let Some(name) = services.destinations_of(connection).first().map(|it| it.text("Name")) {
        return Err(Failure::invalid(format!(
            "the API destination {name} uses the connection: delete it first"
        )));
    }
    services.connections.store(None).await?;
    Ok(connection.only(RECEIPT).with("ConnectionState", "DELETING"))
}

/// Forgets the login of a former type.
fn checked(call: &Call, mut connection: Value) -> Outcome<Value> {
    let (member, _) = type_of(&connection)?;
    for (_, other, _) in TYPES.iter().filter(|it| it.1 != member) {
        if !call.input["AuthParameters"][other].is_null() {
            return Err(Error::Invalid(format!("AuthParameters.{other} does not fit the AuthorizationType")));
        }
    }
    connection["AuthParameters"] =
        connection["AuthParameters"].only(&format!("{member} InvocationHttpParameters"));
    // The check neither looks this name up nor calls it.
    let destination =
        object().with("InvocationEndpoint", "https://destination.example").with("HttpMethod", "POST");
    uses::check(call, &destination, &connection).map(|()| connection)
}

fn type_of(connection: &Value) -> Outcome<(&'static str, &'static str)> {
    let found = TYPES.into_iter().find(|it| connection["AuthorizationType"] == it.0);
    found.map(|(_, member, public)| (member, public)).ok_or(Error::invalid("AuthorizationType is required"))
}

fn listed(connection: &Value) -> Value {
    let shown = connection.only("Name ConnectionArn AuthorizationType CreationTime LastModifiedTime");
    shown.with("ConnectionState", "AUTHORIZED")
}
