//! What is worked out once for each type, so that a record does not pay for it.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::logical::Logical;
use crate::avro::model::{Kind, Type, TypeId};
use crate::json::{Json, Quoted};

#[derive(Debug)]
pub struct Plan {
    /// The name in a wrapper: the full name, or the word for the kind.
    pub label: Arc<str>,
    pub logical: Option<Logical>,
    /// How values usually look in the plain style.
    pub form: Form,
    /// Of a record, the text before each field's value, such as `,"id":`.
    pub openings: Vec<String>,
    /// Empty for other kinds.
    pub union: Union,
}

/// The classes of JSON values that tell the branches of a union apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    Null,
    Boolean,
    Integer,
    Fraction,
    Text,
    Array,
    Object,
}

#[derive(Debug, Default)]
pub struct Union {
    /// The index of each branch by its label, and by its short name. `None` for a short name that several branches have.
    indexes: BTreeMap<Arc<str>, Option<usize>>,
    /// The indexes and forms of the branches, in the order in which plain input tries them.
    order: Vec<(usize, Form)>,
    /// The indexes of the branches `bytes` and `fixed`, which also take an array of numbers.
    binary: Vec<usize>,
    /// The number of branches of each form.
    counts: [u32; Form::Object as usize + 1],
    /// The index of the branch `null`.
    pub null: Option<usize>,
    /// The index of the other branch, if there is only one.
    pub only: Option<usize>,
}

/// The plan of each type.
pub fn plans(types: &[Type]) -> Vec<Plan> {
    let mut plans: Vec<_> = types.iter().map(Plan::new).collect();
    for (id, it) in types.iter().enumerate() {
        if let Kind::Union(branches) = &it.kind {
            plans[id].union = Union::new(branches, types, &plans);
        }
    }
    plans
}

impl Plan {
    fn new(of: &Type) -> Self {
        let logical = Logical::of(of);
        let form = match (logical, &of.kind) {
            (Some(Logical::Decimal(decimal)), _) if decimal.scale == 0 => Form::Integer,
            (Some(Logical::Decimal(_)), _) | (_, Kind::Float | Kind::Double) => Form::Fraction,
            (Some(_), _) | (_, Kind::Bytes | Kind::String | Kind::Enum(_) | Kind::Fixed(_)) => Form::Text,
            (_, Kind::Null) => Form::Null,
            (_, Kind::Boolean) => Form::Boolean,
            (_, Kind::Int | Kind::Long) => Form::Integer,
            (_, Kind::Array(_)) => Form::Array,
            (_, Kind::Map(_) | Kind::Record(_) | Kind::Union(_)) => Form::Object,
        };
        let mut openings = Vec::new();
        if let Kind::Record(record) = &of.kind {
            for field in &record.fields {
                openings.push(format!(
                    "{}{}:",
                    if openings.is_empty() { "" } else { "," },
                    Quoted(&field.name)
                ));
            }
        }
        let label = of.name().map_or_else(|| of.kind.word().into(), |name| name.to_string().into());
        Self { label, logical, form, openings, union: Union::default() }
    }
}

impl Form {
    fn of(value: &Json) -> Self {
        match value {
            Json::Null => Self::Null,
            Json::Bool(_) => Self::Boolean,
            Json::Number(digits) if digits.contains(['.', 'e', 'E']) => Self::Fraction,
            Json::Number(_) => Self::Integer,
            Json::String(_) => Self::Text,
            Json::Array(_) => Self::Array,
            Json::Object(_) => Self::Object,
        }
    }

    /// Types of these forms may accept each other's values: 1 for a double, "NaN", a timestamp as a number.
    fn is_number_or_text(self) -> bool {
        matches!(self, Self::Integer | Self::Fraction | Self::Text)
    }
}

impl Union {
    fn new(branches: &[TypeId], types: &[Type], plans: &[Plan]) -> Self {
        let mut union = Self::default();
        for (index, &id) in branches.iter().enumerate() {
            union.order.push((index, plans[id].form));
            union.counts[plans[id].form as usize] += 1;
            if matches!(types[id].kind, Kind::Bytes | Kind::Fixed(_)) {
                union.binary.push(index);
            }
            if let Some(name) = types[id].name() {
                union
                    .indexes
                    .entry(name.short.as_str().into())
                    .and_modify(|it| *it = None)
                    .or_insert(Some(index));
            }
        }
        for (index, &id) in branches.iter().enumerate() {
            union.indexes.insert(Arc::clone(&plans[id].label), Some(index));
        }
        union.null = union.order.iter().position(|it| it.1 == Form::Null);
        union.only = union
            .order
            .iter()
            .position(|it| it.1 != Form::Null)
            .filter(|_| !union.has_several_besides_null());
        // A float would drop digits that a double keeps, a text is seldom meant as bytes, and a map takes any names.
        union.order.sort_by_key(|&(index, _)| {
            let id = branches[index];
            plans[id].logical.is_none()
                && matches!(types[id].kind, Kind::Float | Kind::Bytes | Kind::Fixed(_) | Kind::Map(_))
        });
        union
    }

    /// The branch that a wrapper with this name selects.
    pub fn labelled(&self, name: &str) -> Option<usize> {
        *self.indexes.get(name)?
    }

    /// The branches to try for a value without a wrapper. Those of its own form come first, which the decoder relies on.
    pub fn candidates(&self, value: &Json) -> impl Iterator<Item = usize> {
        let form = Form::of(value);
        let own = self.order.iter().filter(move |it| it.1 == form);
        let others = self
            .order
            .iter()
            .filter(move |it| it.1 != form && it.1.is_number_or_text() && form.is_number_or_text());
        let binary = if form == Form::Array { &self.binary[..] } else { &[] };
        own.chain(others).map(|it| it.0).chain(binary.iter().copied())
    }

    pub fn has_several_besides_null(&self) -> bool {
        self.order.len() - self.counts[Form::Null as usize] as usize > 1
    }

    pub fn has_several(&self, form: Form) -> bool {
        self.counts[form as usize] > 1
    }

    pub fn has_several_numbers_or_texts(&self) -> bool {
        self.counts[Form::Integer as usize..=Form::Text as usize].iter().sum::<u32>() > 1
    }
}
