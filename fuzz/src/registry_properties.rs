//! What must hold of the schema registry for any records and any requests.

use registry::leader::{Assignment, Election, Identity};
use registry::{
    Checks, ConfigUpdate, Deleted, Deletion, Fallback, Fields, Mode, Normalize, Presentation, Reach, Record,
    Registry, RegistryError, SchemaRequest, Subject, TagRequest, ToJson, Verbosity, VersionId, View,
    parse_json,
};
use schemas::json::Json;

/// Whatever the topic has, a new leader can show it, repair it and decide on a schema. Each key is also tried as a message of the election.
pub fn hold_for_records(input: &[u8]) {
    let mut registry = Registry::default();
    for line in input.split(|byte| *byte == b'\n') {
        let mut parts = line.splitn(2, |byte| *byte == b'\t');
        let key = parts.next().unwrap_or_default();
        let _ = registry.replay(key, parts.next(), 0);
        let Ok(json) = parse_json(key) else { continue };
        let _ = Assignment::from_json(&json);
        if let Ok(identity) = Identity::from_json(&json) {
            let elected = Assignment::elect(&[("member".to_owned(), identity)], Election::Sticky);
            assert!(Assignment::from_json(&elected.to_json()).is_ok());
        }
    }
    show_all(&registry);
    for decide in [Registry::decide_end_marker, Registry::decide_repair] {
        for record in decide(&registry).records {
            let _ = registry.replay(&record.key, record.value.as_deref(), 0);
        }
    }
    let _ = decide(&registry, ["register", "a", "1", r#"{"schema":"\"double\""}"#]);
}

/// The registry reads its own records without an anomaly. Returns these records.
pub fn hold_for_requests(input: &[u8]) -> Vec<Record> {
    let (mut registry, mut log) = (Registry::default(), Vec::new());
    for line in String::from_utf8_lossy(input).lines() {
        let mut parts = line.splitn(4, '\t');
        let decided = decide(&registry, [(); 4].map(|()| parts.next().unwrap_or_default()));
        for record in decided.inspect_err(|error| is_json(&error.to_json())).unwrap_or_default() {
            assert_eq!(registry.replay(&record.key, record.value.as_deref(), 0), None, "{line}");
            log.push(record);
        }
    }
    show_all(&registry);
    log
}

fn decide(registry: &Registry, [verb, name, version, body]: [&str; 4]) -> Result<Vec<Record>, RegistryError> {
    let (subject, version) = (&Subject::new(name), VersionId::parse(version)?);
    let deletion = if body == "true" { Deletion::Permanent } else { Deletion::Soft };
    let body = &if verb.starts_with('-') { Json::Null } else { parse_json(body.as_bytes())? };
    Ok(match verb {
        "register" => {
            let request = &SchemaRequest::from_json(body)?;
            let _ = registry.look_up(subject, request, Normalize::Always, Deleted::Included);
            let _ =
                Verbosity::Verbose.response(registry.check_compatibility(subject, Some(version), request));
            registry.decide_register(subject, request, Normalize::IfConfigured, Checks::All)?.records
        }
        "tags" => registry.decide_tags(subject, version, &TagRequest::from_json(body)?)?.records,
        "config" => registry.decide_set_config(subject, &ConfigUpdate::from_json(body)?)?.records,
        "mode" => registry.decide_set_mode(subject, Mode::from_json(body)?, Checks::All)?.records,
        "-version" => registry.decide_delete_version(subject, version, deletion)?.records,
        "-subject" => registry.decide_delete_subject(subject, deletion)?.records,
        "-config" => registry.decide_delete_config(subject)?.records,
        "-mode" => registry.decide_delete_mode(subject, Reach::Recursive)?.records,
        "-context" => registry.decide_delete_context(&Subject::of_context(name)?)?.records,
        _ => {
            registry.schema_by_guid(name)?;
            Vec::new()
        }
    })
}

fn show_all(registry: &Registry) {
    for subject in registry.subjects(&Subject::new(":*:"), Deleted::Included) {
        let _ = (registry.config(subject, Fallback::Inherited), registry.mode(subject, Fallback::Inherited));
        for number in registry.versions(subject, Deleted::Included).unwrap_or_default() {
            let found = VersionId::parse(&number.to_string())
                .and_then(|number| registry.version(subject, number, Deleted::Included));
            let Ok(version) = found else { continue };
            for format in ["resolved", "serialized"] {
                let presentation = Presentation { format, reference_format: "qualified", find_tags: &["*"] };
                let shown = registry.present(version, View::InSubject, Fields::All, presentation);
                is_json(&shown.unwrap_or_else(|error| error.to_json()));
            }
        }
    }
}

fn is_json(answer: &Json) {
    assert!(parse_json(answer.to_string().as_bytes()).is_ok(), "{answer}");
}
