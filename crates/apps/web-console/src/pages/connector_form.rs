//! The forms for connectors. The plug-in tells which settings get a field; all others share one text area.
//!
//! *Invariant:* after [`gather`], the values of a change have all settings in `settings`, as JSON and without secrets.

use maud::{Html, html};
use operations::workers::{CLASS, Config, Definition, Secrets, has_placeholder};
use terminal::failure::Failure;
use terminal::output::{Format, Report, Value, View};

use super::text;
use crate::changes::connectors::{CREATE, SET, SET_OFFSETS, command, identity};
use crate::changes::{Change, Field, Kind};
use crate::html::form;
use crate::query::Query;
use crate::visit::Visit;

/// The beginning of the name of a setting's own field.
const PREFIX: &str = "setting:";

/// With the other fields, this stays below the number of parameters that a [`Query`] reads.
const FIELDS_MAX: usize = 40;

/// The first values of a form.
pub(super) fn suggested(visit: &Visit, change: &Change) -> Result<Query, Failure> {
    let values = visit.query.clone();
    let json = |value: Value| Report::one(value, View::Texts(Vec::new())).render(&Format::Json);
    Ok(match (change.name, visit.query.get("class")) {
        (CREATE, Some(class)) => values.with("settings", json(Value::object([(CLASS, class.into())]))?),
        (SET, _) => {
            let described = visit.run(&command("connector describe", &values)).found()?;
            values.with(
                "settings",
                json(described.items().first().and_then(|it| it.at("config")).cloned().into())?,
            )
        }
        (SET_OFFSETS, _) => {
            let offsets = visit.run(&command("connector offsets", &values)).found()?;
            let pair = |it: &Value| {
                Value::object(["partition", "offset"].map(|key| (key, it.at(key).cloned().into())))
            };
            values.with("offsets", json(Value::list(offsets.items().iter().map(pair)))?)
        }
        _ => values,
    })
}

/// Adds the settings that have their own fields to `values`, and replaces secrets by placeholders.
///
/// # Errors
/// If the text area is malformed. `values` then has what the user has typed, without the secrets that can be recognised.
pub(super) fn gather(
    visit: &Visit,
    change: &Change,
    form: &Query,
    values: &mut Query,
) -> Result<(), Failure> {
    if ![CREATE, SET].contains(&change.name) {
        return Ok(());
    }
    let parsed = Definition::parse(values.text("settings"));
    let mut config = parsed.as_ref().map(|it| it.config.clone()).unwrap_or_default();
    config.extend(
        form.pairs()
            .filter_map(|(name, value)| Some((name.strip_prefix(PREFIX)?.to_owned(), value.to_owned()))),
    );
    let secrets = Secrets::default().with_keys(&keys(visit, &config, values));
    for (key, value) in &mut config {
        if !has_placeholder(value) && secrets.in_setting(key, value) != *value {
            *value = visit.session.secrets.keep(value)?;
        }
    }
    let typed = values.clone();
    let mut set = |name: &str, value: &str| *values = std::mem::take(values).with(name, value);
    let definition = parsed.map_err(|failure| {
        set("settings", &secrets.in_text(typed.text("settings")));
        config.iter().for_each(|(key, value)| set(&format!("{PREFIX}{key}"), value));
        failure.with("type new secrets in this text again, because they are not sent back")
    })?;
    if change.name == CREATE {
        config.extend(typed.get("name").map(|name| ("name".to_owned(), name.to_owned())));
        set("name", config.get("name").map_or("", |name| name.trim()));
        set("state", &typed.get("state").or(definition.initial_state()).unwrap_or_default().to_lowercase());
    }
    set("settings", &json_of(&config));
    Ok(())
}

/// The HTML of a field in a form for connectors.
pub(super) fn field(visit: &Visit, field: &Field, values: &Query) -> Html {
    let (name, id) = (field.name, format!("field-{}", field.name));
    match (name, field.kind) {
        ("settings", _) => settings(visit, field, values),
        ("connect" | "worker", Kind::Text) => html! {
            div.field {
                label for=(id) { (field.label) }
                select id=(id) name=(name) {
                    @for url in visit.services.workers.iter().map(|it| it.url()) {
                        @if name == "connect" || url != values.text("connect") { option selected[url == values.text(name)] { (url) } }
                    }
                }
            }
        },
        _ => form::field(field, values),
    }
}

fn settings(visit: &Visit, area: &Field, values: &Query) -> Html {
    let parsed = Definition::parse(values.text("settings"));
    let mut config = parsed.as_ref().map(|it| it.config.clone()).unwrap_or_default();
    config.extend(
        values
            .pairs()
            .filter_map(|(name, value)| Some((name.strip_prefix(PREFIX)?.to_owned(), value.to_owned()))),
    );
    config.remove("name");
    let mut keys = keys(visit, &config, values);
    let plugin =
        config.get(CLASS).filter(|_| !keys.is_empty()).map(|class| identity(values).with("name", class));
    keys.retain(|key| {
        let name = text(key, "name");
        // A field of one line would change a value with line ends, and cannot tell an empty value from none.
        let fits =
            config.get(&name).is_none_or(|value| !value.is_empty() && !value.contains(char::is_control));
        // A sink needs either `topics` or `topics.regex`, so neither is marked as required.
        let is_needed =
            name == "topics" || text(key, "required") == "true" || text(key, "importance") == "high";
        fits && name != "name" && is_needed
    });
    let mut inputs = Vec::new();
    for (number, key) in keys.iter().take(FIELDS_MAX).enumerate() {
        inputs.push(input(number, key, &config.remove(&text(key, "name")).unwrap_or_default()));
    }
    let rest = if parsed.is_ok() { json_of(&config) } else { values.text("settings").to_owned() };
    let area = if inputs.is_empty() {
        *area
    } else {
        Field { label: "Other settings", is_required: false, ..*area }
    };
    html! {
        @for input in inputs { (input) }
        (form::field(&area, &Query::of("settings", rest)))
        @if let Some(plugin) = plugin {
            p { a href=(visit.href(format!("/connector-plugin{plugin}"))) target="_blank" { "All settings of the plugin" } }
        } @else {
            p { a href=(visit.href("/connector-plugins")) { "Or start with the form of a plugin" } }
        }
    }
}

fn input(number: usize, key: &Value, value: &str) -> Html {
    let (name, id, hint) = (text(key, "name"), format!("setting-{number}"), format!("meaning-{number}"));
    let is_password = text(key, "type") == "password" && !value.starts_with("${");
    html! {
        div.field {
            label for=(id) { (name) }
            input id=(id) name={ (PREFIX) (name) } type=(if is_password { "password" } else { "text" }) value=(value)
                placeholder=(text(key, "default")) aria-describedby=(hint) spellcheck="false" autocapitalize="off"
                autocomplete=(if is_password { "new-password" } else { "off" });
            small id=(hint) { @if text(key, "required") == "true" { "Required. " } (text(key, "meaning")) }
        }
    }
}

/// The keys of the plug-in; none if the worker does not tell them, which the preview then reports.
fn keys(visit: &Visit, config: &Config, values: &Query) -> Vec<Value> {
    let Some(class) = config.get(CLASS) else { return Vec::new() };
    visit.run(&command("connector plugins", &identity(values).with("name", class.trim()))).items().to_vec()
}

fn json_of(config: &Config) -> String {
    let members = config.iter().map(|(key, value)| (key.clone(), value.as_str().into()));
    if config.is_empty() {
        String::new()
    } else {
        format!("{:#}", serde_json::Value::Object(members.collect()))
    }
}
