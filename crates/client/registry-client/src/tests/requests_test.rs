//! Several nodes, logins, settings, and the forms of answers.

use super::{Script, Scripted, client_of};
use crate::{Credentials, Deleted, Deletion, RegistryError, SchemaText, Settings};

#[tokio::test]
async fn the_next_node_gets_a_request_unless_it_is_a_deletion_that_may_have_happened() {
    let (broken, sound) =
        (Scripted::start(|_| (502, "<html>".into())), Scripted::start(|_| (200, "[1]".into())));
    let client = client_of(&format!("{}, {}/base/", broken.url, sound.url), &[]);
    assert!(matches!(
        client.delete("s", None, Deletion::Soft).await,
        Err(RegistryError::Refused { code: 502, .. })
    ));
    for _ in 0..2 {
        assert_eq!(client.versions("../é", Deleted::Hidden).await, Ok(vec![1]));
    }
    assert_eq!((broken.count(), sound.count()), (2, 2));
    assert_eq!(sound.requests.lock()[0].0, "GET /base/subjects/%2E%2E%2F%C3%A9/versions");
    assert!(matches!(client.subjects(Deleted::Hidden).await, Err(RegistryError::Malformed(_))));

    let patient = client_of(&broken.url, &[("max.retries", "2"), ("retries.wait.ms", "0")]);
    assert!(patient.subjects(Deleted::Hidden).await.is_err() && broken.count() == 5);
}

#[tokio::test]
async fn each_source_of_credentials_reaches_the_header() {
    fn token() -> String {
        let claims = format!(r#"{{"sub":"{}","exp":99999999999}}"#, std::process::id());
        format!("eyJhbGciOiJub25lIn0.{}.", types::base64::encode(claims.as_bytes()).trim_end_matches('='))
    }
    let registry = Scripted::start(|_| (200, "[]".into()));
    let issuer = Scripted::start(|_| (200, format!(r#"{{"access_token":"{}"}}"#, token())));
    let sent = async |url: &str, more: &[(&str, &str)]| {
        client_of(url, more).subjects(Deleted::Hidden).await.unwrap();
        registry.requests.lock().pop()?.1.as_deref().and_then(Credentials::parse)
    };
    let (url, password) = (&registry.url, format!("{}:@", std::process::id()));
    let basic = Some(Credentials::Password { user: "ann".to_owned(), password: password.clone().into() });
    let jaas = format!(
        "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"ann\" password=\"{password}\";"
    );
    assert_eq!(sent(url, &[("basic.auth.user.info", &format!("ann:{password}"))]).await, basic);
    assert_eq!(
        sent(&url.replace("//", &format!("//ann:{}@", password.replace('@', "%40"))), &[]).await,
        basic
    );
    assert_eq!(sent(url, &[("sasl.jaas.config", &jaas)]).await, None);
    assert_eq!(
        sent(url, &[("sasl.jaas.config", &jaas), ("basic.auth.credentials.source", "SASL_INHERIT")]).await,
        basic
    );
    let bearer = Some(Credentials::Token(token().into()));
    assert_eq!(sent(url, &[("schema.registry.bearer.auth.token", &token())]).await, bearer);
    let issued = [
        ("bearer.auth.credentials.source", "OAUTHBEARER"),
        ("bearer.auth.issuer.endpoint.url", &issuer.url),
        ("bearer.auth.client.id", "ann"),
        ("bearer.auth.client.secret", &password),
    ];
    assert_eq!(sent(url, &issued).await, bearer);
}

#[test]
fn a_wrong_setting_is_named_without_its_value() {
    for (key, value, expected) in [
        (Settings::URL, " , ", "it is not set"),
        (Settings::URL, "ftp://a:hidden@b", "https://"),
        (Settings::URL, "a:hidden@b:80811", "schema.registry.url"),
        ("basic.auth.user.info", "hidden", "USER:PASSWORD"),
        ("basic.auth.credentials.source", "SASL_INHERIT", "clear text"),
        ("bearer.auth.credentials.source", "OAUTHBEARER", "bearer.auth.issuer.endpoint.url"),
        ("max.retries", "hidden", "max.retries"),
    ] {
        let error = Settings::read(&[(Settings::URL, "a.invalid"), (key, value)]).unwrap_err().to_string();
        assert!(error.contains(expected) && !error.contains("hidden"), "{error}");
    }
}

#[tokio::test]
async fn no_reason_of_a_verdict_is_lost() {
    let registry = Scripted::start(|_| {
        let messages = r#""{errorType:'A', description:'the 'b'', additionalInfo:'c'}", "{errorType:\"D\", description:\"e'}",
            "{errorType:odd}", "{oldSchemaVersion: 3}", "{oldSchema: '{}'}""#;
        (200, format!(r#"{{"is_compatible":false,"messages":[{messages}]}}"#))
    });
    let verdict = client_of(&registry.url, &[]).check("s", None, &SchemaText::default()).await.unwrap();
    let problems = Vec::from_iter(
        verdict.problems.iter().map(|it| (it.kind.as_deref(), &*it.reason, it.hint.as_deref())),
    );
    assert_eq!(
        problems,
        [(Some("A"), "the 'b'", Some("c")), (Some("D"), "e", None), (None, "{errorType:odd}", None)]
    );
    assert_eq!((verdict.is_compatible, verdict.old_version), (false, Some(3)));
}

#[tokio::test]
async fn a_request_is_repeated_if_it_can_succeed_and_never_before_the_registry_allows() {
    let cases: [(Script, _); 6] = [
        (|_| (425, String::new()), (2, true, None)),
        (|_| (501, String::new()), (1, false, None)),
        (|_| (403, String::new()), (1, false, None)),
        (|_| (403, "Retry-After: 0".into()), (2, true, None)),
        (|_| (429, "Retry-After: 900".into()), (1, true, Some(900))),
        (|_| (503, "Retry-After: Fri, 31 Dec 9999 23:59:59 GMT".into()), (1, true, Some(3600))),
    ];
    for (script, expected) in cases {
        let registry = Scripted::start(script);
        let client = client_of(
            &registry.url,
            &[("max.retries", "1"), ("retries.wait.ms", "0"), ("http.read.timeout.ms", "600000")],
        );
        let mut error = client.subjects(Deleted::Hidden).await.unwrap_err();
        let RegistryError::Refused { message, .. } = &mut error else { panic!("{error}") };
        *message = "the message does not count; it asks for a pause of 1 ms".into();
        let pause_seconds = error.retry_after().map(|pause| pause.as_secs());
        assert_eq!((registry.count(), error.is_passing(), pause_seconds), expected, "{error}");
    }
}
