//! What is hidden, and what stays readable. The cases are model-labelled; `§` stands for a secret.

use super::{Config, Secrets, without_secrets};

fn both(text: &str) -> [String; 2] {
    [text.replace('§', &format!("é{}", std::process::id())), text.replace('§', "[hidden]")]
}

#[test]
fn secrets_in_settings_are_hidden_and_the_rest_is_not() {
    for (key, value) in [
        ("database.password", "§"),
        ("aws.secret.access.key", "§"),
        ("producer.override.sasl.jaas.config", "§"),
        ("value.converter.basic.auth.user.info", "§"),
        ("apiKey", "§"),
        ("connection.uri", "mongodb://ann:§@a:1,b:2/shop"),
        ("connection.url", "jdbc:postgresql://db:5432/shop?user=ann@shop&password=§&ssl=true"),
        ("connection.url", "jdbc:sqlserver://db;Password=§;encrypt=true"),
        ("connection.url", "jdbc:oracle:thin:ann/§@db"),
        ("headers", "Accept: */*, Authorization: §"),
        ("account", r#"{"private_key": "§", "id": "7"}"#),
        ("database.password", "${file:/run/secrets:password}"),
        ("connection.uri", "redis://${env:USER}:${secrets:redis}@cache"),
        ("token.endpoint.url", "https://tokens:8443/new"),
        ("key.converter", "StringConverter"),
        ("database.password", ""),
    ] {
        let [real, shown] = both(value);
        assert_eq!(Secrets::default().in_setting(key, &real), shown);
    }
}

#[test]
fn a_trace_does_not_repeat_a_secret_of_the_settings() {
    let [real, shown] = both("a.TokenException: § is wrong\n\tat a.Token.read(Token.java:7)");
    for (key, value) in
        [("password", "§"), ("url", "a://b:§@c"), ("user.info", "a:§"), ("jaas", "M password='§';")]
    {
        let config = Config::from([(key.to_owned(), both(value)[0].clone())]);
        assert_eq!(Secrets::default().with_values(&config).in_text(&format!("\x1b{real}")), shown);
    }
}

#[test]
fn only_records_of_connect_with_secrets_are_changed() {
    for (key, value) in [
        ("task-shop-0", r#"{"properties":{"user":"ann","password":"§"}}"#),
        ("session-key", r#"{"key":"§","algorithm":"HmacSHA256"}"#),
        ("status-task-shop-0", r#"{"trace":"no driver for a://b?password=§","worker_id":"a"}"#),
    ] {
        let [real, shown] = both(value);
        assert_eq!(without_secrets(key.as_bytes(), real.as_bytes()), Some(shown));
        assert_eq!(without_secrets(b"order-7", real.as_bytes()), None);
    }
    let rule = br#"{"queues":{"1":{"topic":"t","secret":"s","former":["f",7]}},"webhook":{"url":"u","login":{"header":{"value":"v"}}}}"#;
    let shown = without_secrets(br#"{"rule":["bus","name"]}"#, rule).unwrap();
    assert_eq!(
        ["t", "s", "f", "u", "v"].map(|text| shown.contains(&format!("{text:?}"))),
        [true, false, false, false, false]
    );
    assert_eq!(without_secrets(b"task-7", br#"{"properties": {"colour": "red"}}"#), None);
}

#[test]
fn no_sequence_of_delimiters_causes_a_panic() {
    let parts = ["://", "pwd=", "${a:", "}", "\"", "\\", "@", "é", " "];
    for number in 0..9_usize.pow(4) {
        let text = String::from_iter((0..4).map(|digit| parts[number / 9_usize.pow(digit) % 9]));
        Secrets::default().in_text(&text.repeat(2));
    }
}
