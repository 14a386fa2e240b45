//! The three steps of every change. GET shows the form. POST shows a preview, with the equivalent commands of `milena`. Only a POST with
//! the field `confirm` makes the change. `steps` chooses the step for a request.

mod steps;

use client::Secret;
use maud::html;
use operations::arguments::value;
use operations::workers::without_secrets;
use terminal::failure::Failure;
use terminal::output::Value;

pub(crate) use self::steps::answer;
use super::{connector_form, list, record, rule_form, schema, settings, subjects, text, topic};
use crate::changes::schemas::REGISTER;
use crate::changes::send::{self, Draft};
use crate::changes::{Change, Field, Kind, Work, encoding, wording};
use crate::command::{Command, Role};
use crate::html::{Frame, Named, Page, Place, Table, form, parts};
use crate::query::Query;
use crate::response;
use crate::visit::{Visit, topic_path};

/// To send a record again, the console copies the record into the send form. This is the size limit for the copied value, in bytes.
const SENT_AGAIN_MAX: usize = 1 << 20;

/// Collects the values of a change's fields, except passwords. Browsers rewrite line ends in form fields, so values that must stay
/// unchanged do not come from their own fields in `form`:
///
/// - After the preview, all values come from the hidden field `previewed`, which holds them URL-encoded.
/// - Before the preview, a value that the user cannot edit comes from the URL's parameters (`address`).
fn values(change: &Change, address: &Query, form: &Query) -> Query {
    let previewed = form.get("previewed").map(|encoded| Query::parse(encoded.as_bytes()));
    let asked = change.fields.iter().filter(|field| !matches!(field.kind, Kind::Password));
    asked.fold(Query::default(), |values, field| match (&previewed, address.get(field.name)) {
        (Some(previewed), _) => values.with(field.name, previewed.text(field.name)),
        (None, Some(value)) if field.is_fixed(value) => values.with(field.name, value),
        (None, _) => values.with(field.name, form.text(field.name).replace("\r\n", "\n")),
    })
}

fn check(frame: &Frame<'_>, change: &Change, values: &Query) -> Result<(), Failure> {
    for field in change.fields.iter().filter(|field| !matches!(field.kind, Kind::Password)) {
        // A caller of the JSON API knows a field by its name, and does not see its label.
        let name = if frame.is_json { field.name } else { field.label };
        let is_blank = matches!(field.kind, Kind::Lines) && values.text(field.name).trim().is_empty();
        let key = setting_key(change, field, values);
        let sets_key = |line: &str| line.split_once('=').is_some_and(|(it, _)| it.trim() == key);
        match values.get(field.name).filter(|_| !is_blank) {
            None if field.is_required => return Err(Failure::unparsed(format!("{name} is missing"))),
            Some(value) if !field.allows(value) => {
                return Err(Failure::unparsed(format!("{name} cannot be {value:?}")));
            }
            Some(_) if values.text("settings").lines().any(sets_key) && key.contains('.') => {
                return Err(Failure::unparsed(format!(
                    "{name}: the settings also contain {key}; remove one of the two"
                )));
            }
            // A program knows the unit from the field's name.
            Some(typed) if !frame.is_json => {
                value::expect_unit(key, typed).map_err(|it| Failure::unparsed(it).about(name))?;
            }
            _ => {}
        }
    }
    Ok(())
}

/// The setting whose unit a field needs. The generic form for settings asks for a unit only where a mistake deletes records.
fn setting_key<'a>(change: &Change, field: &Field, values: &'a Query) -> &'a str {
    let key = values.text("key");
    let is_retention = key.contains("retention.") && !key.contains("interval");
    if (change.name, field.name) == ("set", "value") && is_retention { key } else { field.name }
}

/// The initial values of a form: the parameters of the form's URL. Three URL parameters fill in further values. `like=TOPIC` copies that
/// topic's partition count, replication factor and settings. `again=PARTITION.OFFSET` copies that record. `group=ID` copies that group's
/// committed offsets, if the form has a field for offsets.
fn suggested(visit: &Visit, change: &Change) -> Result<Query, Failure> {
    if change.name == REGISTER {
        return schema::suggested(visit);
    }
    if change.place == Place::Schemas {
        return subjects::suggested(visit, change.name);
    }
    if change.place == Place::Connectors {
        return connector_form::suggested(visit, change);
    }
    if change.place == Place::Buses {
        return rule_form::suggested(visit, change);
    }
    let mut values = visit.query.clone();
    if let Some(like) = visit.query.get("like") {
        let described = topic::describe(visit, like)?;
        // The `?` below fails the request if the user may not see the settings of the topic being copied. That is intended, because the new
        // topic would otherwise silently lack these settings.
        described.failure.clone().map_or(Ok(()), Err)?;
        let [topic] = described.items() else { return Ok(values) };
        let Some(Value::Object(settings)) = topic.at("configs") else { return Ok(values) };
        let mut lines = Vec::new();
        for (key, setting) in settings {
            let typed = value::with_unit(key, &setting.plain());
            match change.fields.iter().any(|field| field.name == key && field.allows(&typed)) {
                true => values = values.with(key, typed),
                false => lines.push(format!("{key}={}", setting.plain())),
            }
        }
        values = (values.with("partitions", list(topic, "partitions").len()))
            .with("replicas", text(topic, "replication_factor"))
            .with("settings", lines.join("\n"));
    }
    if let Some(group) =
        visit.query.get("group").filter(|_| change.fields.iter().any(|it| it.name == "offsets"))
    {
        let described = visit.run(&Command::new("group describe").argument(group)).found()?;
        let offsets = described.items().iter().flat_map(|group| list(group, "offsets"));
        let line = |it: &Value| {
            let offset: i64 = text(it, "committed").parse().ok()?;
            Some(format!("{}-{}={offset}", text(it, "topic"), text(it, "partition")))
        };
        values = values.with("offsets", offsets.filter_map(line).collect::<Vec<_>>().join("\n"));
    }
    if let Some((partition, offset)) = visit.query.text("again").split_once('.') {
        let parts =
            Query::of("topic", values.text("topic")).with("partition", partition).with("offset", offset);
        let mut found = record::unchanged(&Visit { parts, ..visit.clone() }, SENT_AGAIN_MAX)?;
        if visit.query.has("tombstone") {
            found.value = None;
            found.headers = Vec::new();
            found.header_count = 0;
        }
        if !found.is_whole() {
            return Err(Failure::unparsed(
                "this record is too large for a form: use milena consume and milena produce",
            ));
        }
        if let (Some(key), Some(value)) = (&found.key, &found.value)
            && without_secrets(&key.bytes, &value.bytes).is_some()
        {
            return Err(Failure::unparsed("this record has Connect secrets, which a form would show"));
        }
        values = send::with_partition_of(visit, &found, send::fields_of(&found, values))?;
    }
    Ok(if matches!(change.work, Work::Send) { encoding::suggested(visit, values) } else { values })
}

fn page(change: &Change, values: &Query) -> Page {
    Page::new(if values.text("resource") == "broker" { Place::Nodes } else { change.place }, change.title)
}

/// The page with the form of a change. `failure` is the reason why the form is shown again.
fn ask(visit: &Visit, change: &Change, values: &Query, failure: Option<&Failure>) -> Page {
    let mut page = page(change, values);
    if let Some(failure) = failure {
        page.status = response::status_of(failure);
        page.failure(&wording::for_form(change, values, failure));
    }
    let fixed = change.fields.iter().filter(|field| field.is_fixed(values.text(field.name)));
    let fixed = fixed.fold(Query::default(), |fixed, field| fixed.with(field.name, values.text(field.name)));
    page.html(html! {
        form.card.narrow method="post" action=(visit.here(&fixed)) {
            (asking_for_redirect(visit))
            @for field in change.fields.iter().filter(|field| !matches!(field.kind, Kind::Password)) {
                @if matches!(change.place, Place::Connectors | Place::Buses) { (connector_form::field(visit, field, values)) }
                @else { (form::field(&encoding::offered(visit, field), values)) }
            }
            @if let Some(known) = values.get("key").and_then(|key| settings::known(values.text("resource"), key)) {
                p.quiet { (parts::with_code(known.doc)) }
                datalist #choices-value { @for choice in settings::choices(&known) { option value=(choice); } }
            }
            div.bar { button.primary { "Preview" } span.quiet { "Nothing is changed yet." } }
        }
    });
    page
}

/// `id` identifies the preview, so that it is confirmed only once.
fn preview(visit: &Visit, change: &Change, values: &Query, id: u64) -> Result<Page, Failure> {
    let mut page = page(change, values);
    let registry = visit.services.registry_option.iter().filter(|_| change.place == Place::Schemas);
    let cluster = &Vec::from_iter(visit.cluster.settings.options.iter().chain(registry).cloned());
    let mut warnings = Vec::new();
    let commands: Vec<String> = match change.work {
        Work::Send => vec![preview_record(&mut page, visit, values, &mut warnings)?],
        Work::Commands(commands) => {
            let commands = commands(values);
            for (number, command) in
                commands.iter().filter(|command| command.role != Role::Dependent).enumerate()
            {
                let told = if command.role == Role::Check { &mut Page::default() } else { &mut page };
                warnings.extend(run(
                    told,
                    visit,
                    &numbered("preview", number),
                    &command.dry(),
                    Some("not asked for yet".into()),
                )?);
            }
            commands
                .iter()
                .filter(|command| command.role != Role::Check)
                .map(|command| command.text(cluster))
                .collect()
        }
    };
    if matches!(change.name, "set" | "unset") {
        compare_setting(&mut page, visit, change, values);
    }
    if change.name == REGISTER {
        schema::add_verdict(&mut page, visit, values);
    }
    let buttons = html! {
        input type="hidden" name="preview" value=(id);
        @for field in change.fields.iter().filter(|field| matches!(field.kind, Kind::Password)) { (form::field(field, values)) }
        div.bar {
            button.primary.harmful[!change.loss.is_empty() || !warnings.is_empty()] name="confirm" value="on" { (change.title) }
            button name="edit" value="on" formnovalidate { "Back to the form" }
        }
    };
    page.html(html! {
        @for warning in &warnings { p.finding.bad { strong { "Warning: " } (warning) "." } }
        @if !change.loss.is_empty() { p.finding { (change.loss) } }
        h2 { "Equivalent command" }
        pre #command data-copy { (commands.join("\n")) }
        (carrying(visit, values, buttons))
    });
    rule_form::add_trials(&mut page, visit, change, values);
    page.data("commands", Value::list(commands));
    page.data("warnings", Value::list(warnings));
    Ok(page)
}

/// Adds the record as the user has typed it, and the schemas that encode it. Returns the equivalent command.
fn preview_record(
    page: &mut Page,
    visit: &Visit,
    values: &Query,
    warnings: &mut Vec<String>,
) -> Result<String, Failure> {
    let draft = Draft::of(values)?;
    let typed = draft.found();
    let draft = draft.encoded(visit)?;
    warnings.extend(draft.check(visit)?);
    page.html(html! {
        p.sentence { "This record would be sent to " strong { (values.text("topic")) } "." }
        @for (part, schema) in ["key", "value"].into_iter().zip(&draft.schemas) {
            @if let Some(schema) = schema { p.quiet { "The " (part) " is encoded with schema " (schema.id) "." } }
        }
    });
    page.html(record::content(&typed));
    Ok(draft.command(visit))
}

/// Adds the present value of a setting to a preview, and the new value with the unit in which the brokers will read it.
fn compare_setting(page: &mut Page, visit: &Visit, change: &Change, values: &Query) {
    let key = values.text("key");
    let described = settings::describe(visit, values.text("resource"), values.text("name"));
    let setting = described.items().iter().find(|it| text(it, "name") == key);
    // Brokers return no value for a secret.
    let Some(old) = setting.and_then(|it| it.at("value")).filter(|it| **it != Value::Null) else { return };
    let new = match change.name {
        "set" => value::for_people(key, values.text("value")),
        _ => "its default".to_owned(),
    };
    page.html(html! {
        p.sentence { "The value changes from " strong { (value::for_people(key, &old.plain())) } " to " strong { (new) } "." }
    });
    page.data("old_value", old.plain());
}

/// A form that passes `values` on to the next step of the change, in the hidden field `previewed`.
fn carrying(visit: &Visit, values: &Query, content: maud::Html) -> maud::Html {
    html! {
        form.narrow method="post" action=(visit.href(&visit.path)) {
            input type="hidden" name="previewed" value={ (values.encoded()) "&" };
            (asking_for_redirect(visit))
            (content)
        }
    }
}

/// The hidden field with which a form asks for a redirect to its next step, in place of a page that the browser could not load again.
fn asking_for_redirect(visit: &Visit) -> maud::Html {
    html! { @if visit.session.is_stored { input type="hidden" name="redirect" value="on"; } }
}

/// Makes the change, and returns the path of the page that shows the result.
fn perform(
    page: &mut Page,
    visit: &Visit,
    change: &Change,
    values: &Query,
    password: Option<Secret>,
) -> Result<String, Failure> {
    let Work::Commands(commands) = change.work else {
        let sent = Draft::of(values)?.encoded(visit)?.send(visit)?;
        let partition = sent.partition.partition.0;
        let offset = sent.offset.map_or(0, |offset| offset.0);
        let href = visit.href(format!("{}/records/{partition}/{offset}", topic_path(values.text("topic"))));
        let like = Query::of("topic", values.text("topic")).with("again", format!("{partition}.{offset}"));
        let like = like.with("partition", values.text("partition"));
        page.html(html! {
            p.sentence {
                a href=(href) { "Record " (offset) " of " (sent.partition) } " was sent. "
                @if let Some(link) = visit.change("Send another", "send", &like) { a href=(link.href) { (link.text) } }
            }
        });
        page.data("sent", Value::object([("partition", partition.into()), ("offset", offset.into())]));
        return Ok((change.then)(values));
    };
    for (number, command) in commands(values).iter().filter(|command| command.role != Role::Check).enumerate()
    {
        run(page, visit, &numbered("done", number), command, password.clone())?;
    }
    Ok((change.then)(values))
}

/// A change can run several commands. Returns the JSON field for the result of command `number`: with the key `done`, command 0 gets
/// `done`, and command 1 gets `done_2`.
fn numbered(key: &str, number: usize) -> String {
    if number == 0 { key.to_owned() } else { format!("{key}_{}", number + 1) }
}

/// Runs a command, adds the command's result to the page, and returns the command's warnings.
fn run(
    page: &mut Page,
    visit: &Visit,
    key: &str,
    command: &Command,
    password: Option<Secret>,
) -> Result<Vec<String>, Failure> {
    let mut result = command.run(visit.admin(), &visit.services, &visit.session, &visit.console, password);
    let failure = result.failure.take();
    if result.items().is_empty() && failure.is_none() {
        page.html(html! { p.sentence { "There is nothing to change." } });
    }
    page.result(visit, &result, Table::new(key, Named::Nothing, "").fixed());
    failure.map_or(Ok(result.warnings), Err)
}
