//! Makes a webhook of an API destination, its connection, and the `HttpParameters` of a target.

use std::collections::BTreeMap;

use bus::{Error, Login, Outcome, Target};
use connect_model::settings::HIDDEN;
use http_service::escaped;
use serde_json::Value;

use crate::json::{Json, note, set_note};

/// The beginning of the variables for parameters that are JSON paths.
pub(crate) const VARIABLE: &str = "http-parameter-";
/// The note with the URL that was made. A webhook with another URL has no [`Target::arn`], and no longer follows its destination.
const URL: &str = "Url";

type Texts = BTreeMap<String, String>;

/// Sets the URL, the method, the headers, the login and the rate. Parameters of the connection win over those of the target.
pub(crate) fn aim(target: &mut Target, destination: &Value, connection: &Value) -> Outcome {
    let (own, shared) =
        (&note(&target.notes)["HttpParameters"], &connection["AuthParameters"]["InvocationHttpParameters"]);
    let variables = &mut target.variables;
    variables.retain(|name, _| !name.starts_with(VARIABLE));
    let endpoint = destination.text("InvocationEndpoint");
    let values = own.items("PathParameterValues");
    if values.len() != stars(endpoint) {
        return Err(Error::invalid(
            "PathParameterValues needs one value for each * in the path of InvocationEndpoint",
        ));
    }
    let mut parts = endpoint.splitn(values.len() + 1, '*');
    let mut url = parts.next().unwrap_or_default().to_owned();
    for (value, rest) in values.iter().map(|value| value.as_str().unwrap_or_default()).zip(parts) {
        if matches!(value, "" | "." | "..") {
            return Err(Error::invalid("PathParameterValues cannot have . or .."));
        }
        url.extend([&variable(variables, value).unwrap_or_else(|| escaped(value)), rest]);
    }
    let (mut query, mut headers) = (Texts::new(), Texts::new());
    for (name, value) in own.pairs("QueryStringParameters") {
        query.insert(name.into(), variable(variables, value).unwrap_or_else(|| escaped(value)));
    }
    for (name, value) in own.pairs("HeaderParameters") {
        let text = variable(variables, value).map_or_else(|| literal(variables, name, value), Ok)?;
        headers.insert(name.to_ascii_lowercase(), text);
    }
    for (name, value) in parameters(shared, "HeaderParameters") {
        headers.insert(name.to_ascii_lowercase(), literal(variables, name, value)?);
    }
    let webhook = target.webhook.get_or_insert_default();
    (webhook.url, webhook.headers) = (with_query(url, query, shared), headers);
    (webhook.method, webhook.login) = (destination.text("HttpMethod").into(), Some(login(connection)?));
    webhook.rate = destination["InvocationRateLimitPerSecond"].as_f64();
    set_note(&mut target.notes, URL, webhook.url.clone().into());
    Ok(())
}

/// The places for `PathParameterValues`.
pub(crate) fn stars(endpoint: &str) -> usize {
    endpoint.bytes().take_while(|sign| *sign != b'?').filter(|sign| *sign == b'*').count()
}

fn login(connection: &Value) -> Outcome<Login> {
    let required = |path: &str| {
        let text = path.split('.').fold(&connection["AuthParameters"], |value, name| &value[name]).as_str();
        // In a rule, that text would stand for the secret which its target had before.
        let text = text.filter(|text| *text != HIDDEN).map(String::from);
        text.ok_or_else(|| Error::Invalid(format!("AuthParameters.{path} is required")))
    };
    Ok(match connection.text("AuthorizationType") {
        "BASIC" => Login::Basic {
            user: required("BasicAuthParameters.Username")?,
            password: required("BasicAuthParameters.Password")?,
        },
        "API_KEY" => Login::Header {
            name: required("ApiKeyAuthParameters.ApiKeyName")?,
            value: required("ApiKeyAuthParameters.ApiKeyValue")?,
        },
        _ => {
            let (http, mut form) =
                (&connection["AuthParameters"]["OAuthParameters"]["OAuthHttpParameters"], Texts::new());
            form.extend(parameters(http, "BodyParameters").map(|(name, value)| (name.into(), value.into())));
            Login::OAuth {
                url: with_query(required("OAuthParameters.AuthorizationEndpoint")?, Texts::new(), http),
                client_id: required("OAuthParameters.ClientParameters.ClientID")?,
                client_secret: required("OAuthParameters.ClientParameters.ClientSecret")?,
                parameters: form,
                headers: parameters(http, "HeaderParameters")
                    .map(|(name, value)| (name.into(), value.into()))
                    .collect(),
            }
        }
    })
}

/// `<NAME>` of a new variable, if the value is a JSON path.
fn variable(variables: &mut Texts, value: &str) -> Option<String> {
    value.starts_with("$.").then(|| {
        let name = format!("{VARIABLE}{}", variables.len());
        variables.insert(name.clone(), value.into());
        format!("<{name}>")
    })
}

/// A header has no way to escape what looks like a variable.
fn literal(variables: &Texts, header: &str, value: &str) -> Outcome<String> {
    let mut names = value.split('<').skip(1).filter_map(|part| Some(part.split_once('>')?.0));
    match names.find(|name| name.starts_with(VARIABLE) || variables.contains_key(*name)) {
        Some(name) => Err(Error::Invalid(format!("the header {header:.64} cannot name the variable {name}"))),
        None => Ok(value.into()),
    }
}

fn parameters<'a>(http: &'a Value, kind: &str) -> impl Iterator<Item = (&'a str, &'a str)> {
    http.items(kind).iter().map(|parameter| (parameter.text("Key"), parameter.text("Value")))
}

/// The values of `query` are escaped; `http` has the parameters of a connection.
fn with_query(mut url: String, mut query: Texts, http: &Value) -> String {
    query
        .extend(parameters(http, "QueryStringParameters").map(|(name, value)| (name.into(), escaped(value))));
    for (name, value) in query {
        url.extend([if url.contains('?') { "&" } else { "?" }, &escaped(&name), "=", &value]);
    }
    url
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn paths_become_variables_and_other_values_stay_text() {
        let destination = json!({ "InvocationEndpoint": "https://a.example/*/*?s=*", "HttpMethod": "PUT" });
        let connection = json!({ "AuthorizationType": "BASIC", "AuthParameters": {
            "BasicAuthParameters": { "Username": "u", "Password": bus::new_event_id() },
            "InvocationHttpParameters": { "QueryStringParameters": [{ "Key": "q", "Value": "a&b" }] },
        } });
        let own =
            json!({ "PathParameterValues": ["<x>/", "$.id"], "QueryStringParameters": { "q": "lost" } });
        let mut target = Target::default();
        set_note(&mut target.notes, "HttpParameters", own);
        aim(&mut target, &destination, &connection).unwrap();
        let first = target.clone();
        aim(&mut target, &destination, &connection).unwrap();
        assert!(target == first, "an update that changes nothing saves no rule");
        assert_eq!(
            target.webhook.unwrap().url,
            "https://a.example/%3Cx%3E%2F/<http-parameter-0>?s=*&q=a%26b"
        );
    }
}
