//! The rules for unions and for repeated definitions. Both can be checked only after all names are resolved.

use std::collections::BTreeSet;

use super::fault::{Checked, Fault, items};
use super::model::{Field, Kind, Type, TypeId};
use super::values::{sorted, sorted_members};
use crate::json::Json;

/// Checks that each branch has its own name, by which Avro's JSON encoding selects it.
pub(super) fn check_union<'j>(types: &[Type], branches: &[TypeId], json: &'j Json) -> Checked<'j, ()> {
    let mut seen = BTreeSet::new();
    for (&id, json) in branches.iter().zip(items(json)?) {
        let branch = &types[id];
        if matches!(branch.kind, Kind::Union(_)) {
            return Err(Fault::new(json, "a union cannot be a branch of a union"));
        }
        if !seen.insert(branch.name().map_or((branch.kind.word(), ""), |name| (&name.short, &name.namespace)))
        {
            return Err(Fault::new(json, format!("the union has {branch} twice")));
        }
    }
    Ok(())
}

/// Checks that a definition agrees with the `first` one of its name. Java ignores docs, aliases and the default of an enum.
pub(super) fn check_repetition<'j>(
    types: &[Type],
    first: TypeId,
    id: TypeId,
    json: &'j Json,
) -> Checked<'j, ()> {
    if first == id || same_definition(types, &types[first], &types[id]) {
        return Ok(());
    }
    Err(Fault::new(json, format!("the name of {} already has a different definition", types[id])))
}

fn same_definition(types: &[Type], first: &Type, second: &Type) -> bool {
    let same_kind = match (&first.kind, &second.kind) {
        (Kind::Array(first), Kind::Array(second)) | (Kind::Map(first), Kind::Map(second)) => {
            same_use(types, *first, *second)
        }
        (Kind::Union(first), Kind::Union(second)) => {
            first.len() == second.len()
                && first.iter().zip(second).all(|(first, second)| same_use(types, *first, *second))
        }
        (Kind::Record(first), Kind::Record(second)) => {
            first.positions == second.positions
                && first
                    .fields
                    .iter()
                    .zip(&second.fields)
                    .all(|(first, second)| same_field(types, first, second))
        }
        (Kind::Enum(first), Kind::Enum(second)) => first.symbols == second.symbols,
        (Kind::Fixed(first), Kind::Fixed(second)) => first == second,
        (first, second) => first.word() == second.word(),
    };
    same_kind && sorted_members(&first.properties) == sorted_members(&second.properties)
}

/// Inner named types are compared by name only, because each of their definitions gets its own check.
fn same_use(types: &[Type], first: TypeId, second: TypeId) -> bool {
    let (first, second) = (&types[first], &types[second]);
    first.name() == second.name() && (first.name().is_some() || same_definition(types, first, second))
}

fn same_field(types: &[Type], first: &Field, second: &Field) -> bool {
    let attributes =
        |field: &Field| (field.order, field.default.as_ref().map(sorted), sorted_members(&field.properties));
    attributes(first) == attributes(second) && same_use(types, first.type_id, second.type_id)
}
