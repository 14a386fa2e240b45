//! The types of a file and of its imports, with all names resolved. Data and verdicts depend on nothing else.

use std::collections::{BTreeMap, BTreeSet};
use std::iter;
use std::ops::Index;
use std::sync::OnceLock;

use super::scalar::Scalar;
use super::setting::extension_name;
use super::tree::Label;
use super::wire::{Item, WireType};

/// An index into [`Pool::symbols`].
pub(super) type Id = usize;
/// The package without a name.
pub(super) const ROOT: Id = 0;

#[derive(Debug, Default)]
pub(super) struct Pool {
    pub symbols: Vec<Symbol>,
    /// The symbols by their parent and their name.
    pub children: BTreeMap<(Id, String), Id>,
    /// The fields and extensions by their message and their number.
    pub slots: BTreeMap<(Id, i32), Slot>,
    /// The first name of each number of an enum.
    pub constants: BTreeMap<(Id, i32), String>,
    /// The numbers of constants by their name, and of fields by their name and their name in JSON.
    pub numbers: BTreeMap<(Id, String), i32>,
}

#[derive(Debug, Default)]
pub(super) struct Symbol {
    pub name: String,
    pub parent: Id,
    pub kind: Kind,
    /// The length of the full name with a dot in front.
    pub full_name_bytes: usize,
    /// The messages that are declared in a message, in the order of the indexes of payloads.
    pub nested: Vec<Id>,
    /// The number of the maps and groups of a message, which `nested` lacks.
    pub implied: usize,
    pub oneofs: Vec<String>,
    /// The numbers of the required fields.
    pub required: Vec<i32>,
    /// The numbers of the fields that have a value without any bytes: lists, maps, and the fields without presence.
    pub never_absent: BTreeSet<i32>,
    /// For an extension, its key in [`Pool::slots`].
    pub extends: Option<(Id, i32)>,
    /// The result of [`Pool::plan`], from the first record on.
    pub plan: OnceLock<Vec<(Slot, bool)>>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Kind {
    #[default]
    Package,
    Message,
    /// A message with the fields 1 and 2.
    MapEntry,
    /// An enum whose fields take any number.
    OpenEnum,
    ClosedEnum,
    Extension,
}

/// A field or an extension.
#[derive(Clone, Debug)]
pub(super) struct Slot {
    pub name: String,
    pub json_name: String,
    pub number: i32,
    /// The label as it is written, or as a feature sets it.
    pub label: Option<Label>,
    pub holds: Type,
    /// An index into [`Symbol::oneofs`].
    pub oneof: Option<usize>,
    /// The symbol of an extension.
    pub extension: Option<Id>,
    /// Whether the default value differs from no value.
    pub has_presence: bool,
    pub is_packed: bool,
    /// Grows in the order of declaration.
    pub position: usize,
}

impl Slot {
    #[inline]
    pub fn is_repeated(&self) -> bool {
        self.label == Some(Label::Repeated)
    }

    pub fn can_be_packed(&self) -> bool {
        self.is_repeated() && self.holds.scalar().is_some_and(|scalar| scalar.wire_type() != WireType::Sized)
    }

    /// The default value.
    #[inline]
    pub fn empty(&self) -> Item<'static> {
        let wire_type = match self.holds {
            Type::Scalar(scalar) => scalar.wire_type(),
            Type::Enum(_) => WireType::Varint,
            Type::Message(_) => WireType::Sized,
            Type::Group(_) => WireType::Group,
        };
        Item::empty(self.number, wire_type)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Type {
    Scalar(Scalar),
    Enum(Id),
    Message(Id),
    Group(Id),
}

impl Type {
    /// The scalar type on the wire, which an enum has too.
    pub fn scalar(self) -> Option<Scalar> {
        match self {
            Self::Scalar(scalar) => Some(scalar),
            Self::Enum(_) => Some(Scalar::Int32),
            Self::Message(_) | Self::Group(_) => None,
        }
    }

    pub fn message(self) -> Option<Id> {
        if let Self::Message(id) | Self::Group(id) = self { Some(id) } else { None }
    }
}

impl Index<Id> for Pool {
    type Output = Symbol;

    fn index(&self, id: Id) -> &Symbol {
        &self.symbols[id]
    }
}

impl Pool {
    /// The symbol with this dotted name below `scope`. An empty name means the scope itself.
    pub fn child(&self, scope: Id, name: &str) -> Option<Id> {
        name.split_terminator('.')
            .try_fold(scope, |id, part| self.children.get(&(id, part.to_owned())).copied())
    }

    /// The scope of a package, message or enum that a linked file declares in `scope`.
    pub fn inside(&self, scope: Id, name: &str) -> Id {
        self.child(scope, name).expect("the linker declares every name")
    }

    /// What the name of a type means in `scope`.
    pub fn resolve(&self, scope: Id, name: &str) -> Option<Type> {
        Scalar::named(name).map(Type::Scalar).or_else(|| {
            self.candidates(scope, name).find_map(|id| match self[id].kind {
                Kind::Message | Kind::MapEntry => Some(Type::Message(id)),
                Kind::OpenEnum | Kind::ClosedEnum => Some(Type::Enum(id)),
                Kind::Package | Kind::Extension => None,
            })
        })
    }

    /// What a name in parentheses or brackets means in `scope`: the extended message, and the extension.
    pub fn extension(&self, scope: Id, name: &str) -> Option<(Id, &Slot)> {
        let key = self.candidates(scope, extension_name(name)?).find_map(|id| self[id].extends)?;
        Some((key.0, self.slots.get(&key)?))
    }

    /// A field by its name, or an extension by the name in brackets that it has in `scope`.
    pub fn member(&self, message: Id, scope: Id, name: &str) -> Option<&Slot> {
        match self.number(message, name) {
            Some(number) => self.slots.get(&(message, number)),
            None => {
                self.extension(scope, name).filter(|(extendee, _)| *extendee == message).map(|(_, slot)| slot)
            }
        }
    }

    pub fn number(&self, owner: Id, name: &str) -> Option<i32> {
        self.numbers.get(&(owner, name.to_owned())).copied()
    }

    /// The fields and extensions of a message, by number.
    pub fn slots_of(&self, message: Id) -> impl Iterator<Item = &Slot> {
        self.slots.range((message, 0)..=(message, i32::MAX)).map(|(_, slot)| slot)
    }

    /// [`Self::slots_of`] for data, each with whether [`Self::member`] finds it by both of its names. The pool must be complete.
    #[inline]
    pub fn plan(&self, message: Id) -> &[(Slot, bool)] {
        self[message].plan.get_or_init(|| {
            let planned = |slot: &Slot| {
                let owns = |name| self.number(message, name) == Some(slot.number);
                (slot.clone(), owns(&slot.name) && owns(&slot.json_name))
            };
            self.slots_of(message).map(planned).collect()
        })
    }

    /// A field or an extension in the [`Self::plan`] of a message. Most messages count their fields from 1.
    #[inline]
    pub fn slot(&self, message: Id, number: i32) -> Option<&Slot> {
        let plan = self.plan(message);
        let usual = plan.get((number as usize).wrapping_sub(1)).filter(|(slot, _)| slot.number == number);
        let found =
            usual.or_else(|| plan.get(plan.binary_search_by_key(&number, |(slot, _)| slot.number).ok()?));
        found.map(|(slot, _)| slot)
    }

    /// The entry, the key and the value, if the field is a map.
    pub fn map(&self, slot: &Slot) -> Option<(Id, &Slot, &Slot)> {
        let entry =
            slot.holds.message().filter(|id| slot.is_repeated() && self[*id].kind == Kind::MapEntry)?;
        let key = self.slots.get(&(entry, 1)).filter(|key| key.holds.scalar().is_some())?;
        Some((entry, key, self.slots.get(&(entry, 2))?))
    }

    pub fn full_name(&self, id: Id) -> String {
        self.name_within(id, &|id| id != ROOT)
    }

    /// The full name without the package.
    pub fn local_name(&self, id: Id) -> String {
        self.name_within(id, &|id| self[id].kind != Kind::Package)
    }

    pub fn type_name(&self, named: Type) -> String {
        match named {
            Type::Scalar(scalar) => scalar.name().to_owned(),
            Type::Enum(id) | Type::Message(id) | Type::Group(id) => self.full_name(id),
        }
    }

    /// The symbol and the scopes around it.
    pub fn outwards(&self, id: Id) -> impl Iterator<Item = Id> {
        iter::successors(Some(id), |id| (*id != ROOT).then(|| self[*id].parent))
    }

    fn name_within(&self, id: Id, counts: &dyn Fn(Id) -> bool) -> String {
        let mut parts: Vec<_> =
            self.outwards(id).take_while(|id| counts(*id)).map(|id| self[id].name.as_str()).collect();
        parts.reverse();
        parts.join(".")
    }

    fn candidates(&self, scope: Id, name: &str) -> impl Iterator<Item = Id> {
        let (scope, name) = name.strip_prefix('.').map_or((scope, name), |name| (ROOT, name));
        self.outwards(scope).filter_map(move |scope| self.child(scope, name))
    }
}
