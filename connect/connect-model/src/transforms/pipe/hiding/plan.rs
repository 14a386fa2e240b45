//! Where a schema has the fields to hide, and the schema without them.

use cel_filter::Root;

use super::{Action, Rule, UNMATCHED, outer_paths};
use crate::error::Outcome;
use crate::transforms::hidden::{Place, Places, without};
use crate::transforms::pipe::parts::{ROWS, paths, replaced};
use crate::transforms::pipe::{Stop, is_within};
use crate::transforms::{Mask, spelling};
use crate::{Field, Schema, Type};

pub(super) struct Plan {
    pub(super) schema: Schema,
    /// Each with the index of its rule.
    pub(super) steps: Vec<(Place, usize)>,
    /// The same for [`Places::opaque`], in branches of unions that are not records.
    pub(super) opaque: Vec<(Place, usize)>,
}

pub(super) fn plan(rules: &[Rule], root: Root, is_change: bool, input: &Schema) -> Result<Plan, Stop> {
    let (mut schema, mut steps, mut drops) = (input.clone(), Vec::new(), Vec::new());
    let mut opaque = Vec::new();
    for (index, rule) in rules.iter().enumerate() {
        let places = rule.places(root, is_change, input);
        if root == Root::Value && places.found.is_empty() {
            check_missing(rules, rule, is_change, input)?;
        } else if root == Root::Value && places.has_union {
            check_spellings(rules, rule, is_change, input)?;
            opaque.extend(places.opaque.into_iter().map(|place| (place, index)));
        }
        for place in places.found {
            rule.check_key(root)?;
            match &rule.action {
                Action::Drop => drops.push((place, index)),
                Action::Mask(Mask::Hash(_)) => {
                    schema = replaced(&schema, &place, &|old| match old.kind() {
                        Type::String if old.name().is_none() => Ok(old.clone()),
                        _ => Ok(Schema::from(Type::String).optional_if(old.is_optional())),
                    })?;
                    steps.push((place, index));
                }
                Action::Mask(_) if has_meaning(schema_at(input, &place)) => {
                    schema = replaced(&schema, &place, &without_meaning)?;
                    steps.push((place, index));
                }
                Action::Mask(_) => steps.push((place, index)),
            }
        }
    }
    // The last field goes first, so that removing one does not move the next.
    drops.sort_by(|left, right| right.0.cmp(&left.0));
    drops.dedup_by(|left, right| left.0 == right.0);
    let schema = drops.iter().try_fold(schema, |rest, (place, _)| without(&rest, place))?;
    // What a rule hides as a whole needs no check.
    let steps = [steps, drops].concat();
    opaque.retain(|(place, _)| !steps.iter().any(|(outer, _)| place.starts_with(outer)));
    Ok(Plan { schema: if schema == *input { input.clone() } else { schema }, steps, opaque })
}

/// Whether it is or has strings or bytes such as enums, UUIDs and timestamps, which a mask would make invalid.
fn has_meaning(schema: &Schema) -> bool {
    matches!((schema.kind(), schema.name(), schema.logical()), (Type::String | Type::Bytes, Some(_), None))
        || schema.fields().iter().any(|field| has_meaning(field.schema()))
}

fn without_meaning(old: &Schema) -> Outcome<Schema> {
    let field = |it: &Field| Ok(Field::new(it.name(), without_meaning(it.schema())?));
    let new = match old.kind() {
        _ if !has_meaning(old) => return Ok(old.clone()),
        Type::Struct => old.with_fields(old.fields().iter().map(field).collect::<Outcome<Vec<_>>>()?)?,
        kind => kind.into(),
    };
    Ok(new.optional_if(old.is_optional()))
}

/// Fails unless the field may be missing from a schema.
fn check_missing(rules: &[Rule], rule: &Rule, is_change: bool, schema: &Schema) -> Result<(), Stop> {
    for outer in outer_paths(rule.paths(Root::Value, is_change)) {
        let is_plain = |place: &Place| {
            let inner = elements(schema_at(schema, place));
            inner.kind() == Type::Struct
                && !inner.is_json_union()
                && !inner.name().is_some_and(|it| it.starts_with("io.confluent.connect."))
        };
        if !Places::of(schema, [outer]).found.iter().all(is_plain) {
            let cause = format!("{} cannot be hidden, because {outer} is not a plain record", rule.path());
            return Err(Stop::Unsafe {
                cause,
                remedy: "hide all of that field, or name the branch of a union",
            });
        }
    }
    check_spellings(rules, rule, is_change, schema)?;
    if rule.is_optional || rule.evidence.excuses(schema) {
        return Ok(());
    }
    Err(Stop::Unsafe { cause: format!("the schema has no field {}", rule.path()), remedy: UNMATCHED })
}

/// Fails if the schema has the field in another spelling, or below other fields.
fn check_spellings(rules: &[Rule], rule: &Rule, is_change: bool, schema: &Schema) -> Result<(), Stop> {
    let in_row = if is_change { Rule::column } else { Rule::path };
    let (wanted, all) = (in_row(rule), paths(schema));
    let others = Vec::from_iter(all.iter().filter_map(|path| match is_change {
        true => ROWS.iter().find_map(|row| path.strip_prefix(row)?.strip_prefix('.')),
        false => Some(path.as_str()),
    }));
    // A path that has never matched can be wrong after its last step that exists.
    let outer = others.iter().filter(|it| is_within(wanted, it)).max_by_key(|it| it.len()).unwrap_or(&"");
    let is_like = |path: &str| {
        spelling::ends_like(path, wanted)
            || !rule.evidence.is_found && is_within(path, outer) && spelling::ends_like(path, rule.name())
    };
    let is_hidden = |path: &str| rules.iter().any(|rule| is_within(path, in_row(rule)));
    others.iter().find(|path| is_like(path) && !is_hidden(path)).map_or(Ok(()), |other| {
        let cause = format!("the path {} misses the field {other:.200} of the schema", rule.path());
        Err(Stop::Unsafe { cause, remedy: "hide that field" })
    })
}

fn schema_at<'a>(schema: &'a Schema, place: &[usize]) -> &'a Schema {
    place.iter().fold(schema, |outer, at| elements(outer).fields()[*at].schema())
}

fn elements(schema: &Schema) -> &Schema {
    schema.items().filter(|_| schema.kind() == Type::Array).map_or(schema, elements)
}
