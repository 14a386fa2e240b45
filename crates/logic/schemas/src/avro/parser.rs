//! Turns one JSON document into types. Names that are used before their definition ends are left for the linker.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::attributes::{aliases, default, fixed, optional_text, order, properties};
use super::fault::{Checked, Fault, add_position, items, member, word};
use super::model::{Enum, Field, Heading, Kind, Record, Type, TypeId, Types};
use super::name::{Name, is_identifier};
use crate::Strictness;
use crate::json::{Json, Quoted};

/// Members that are never properties. Java drops those that mean nothing for the type, such as the `doc` of an array.
const TYPE_MEMBERS: &[&str] =
    &["type", "name", "namespace", "doc", "aliases", "fields", "items", "values", "symbols", "size"];
const FIELD_MEMBERS: &[&str] = &["name", "type", "doc", "default", "order", "aliases"];

pub(super) struct Parser<'a, 'j> {
    pub strictness: Strictness,
    pub types: &'a mut Types,
    /// The first complete definition of each name.
    pub defined: &'a mut BTreeMap<Name, TypeId>,
    /// Each added type with its text.
    pub added: Vec<(TypeId, &'j Json)>,
    /// Each placeholder with the name that it stands for, and its text.
    pub unresolved: Vec<(TypeId, Name, &'j Json)>,
}

impl<'j> Parser<'_, 'j> {
    /// Adds the type that `json` describes inside `namespace`.
    pub fn parse(&mut self, json: &'j Json, namespace: &Arc<str>) -> Checked<'j, TypeId> {
        match json {
            Json::String(_) => self.by_name(json, namespace),
            Json::Object(_) => self.object(json, namespace),
            Json::Array(branches) => {
                let mut ids = Vec::new();
                for branch in branches {
                    ids.push(self.parse(branch, namespace)?);
                }
                Ok(self.add(Type::plain(Kind::Union(ids)), json))
            }
            _ => Err(Fault::new(json, "expected a type: a name in quotes, an object or an array")),
        }
    }

    fn by_name(&mut self, json: &'j Json, namespace: &Arc<str>) -> Checked<'j, TypeId> {
        let text = word(json)?;
        if let Some(kind) = Kind::primitive(text) {
            return Ok(self.add(Type::plain(kind), json));
        }
        let name = Name::new(text, namespace);
        if name.namespace.is_empty() && text.starts_with('.') {
            return Err(Fault::new(json, "a type is used without a dot before its name"));
        }
        let without_namespace = || self.defined.get(&Name::new(text, &Arc::default()));
        if let Some(&id) = self.defined.get(&name).or_else(without_namespace) {
            return Ok(id);
        }
        let placeholder = self.add(Type::plain(Kind::Null), json);
        self.unresolved.push((placeholder, name, json));
        Ok(placeholder)
    }

    fn object(&mut self, json: &'j Json, outer: &Arc<str>) -> Checked<'j, TypeId> {
        let tag = member(json, "type")?;
        let tag_word = word(tag)?;
        let is_named = matches!(tag_word, "record" | "error" | "enum" | "fixed");
        let heading = is_named.then(|| self.heading(json, outer)).transpose()?;
        let namespace = heading.as_ref().map_or(outer, |heading| &heading.name.namespace);
        let kind = match tag_word {
            "record" | "error" => self.record(json, namespace)?,
            "enum" => self.enumeration(json)?,
            "fixed" => fixed(member(json, "size")?)?,
            "array" => Kind::Array(self.parse(member(json, "items")?, namespace)?),
            "map" => Kind::Map(self.parse(member(json, "values")?, namespace)?),
            other => match Kind::primitive(other) {
                Some(kind) => kind,
                // {"type":"Order"} means "Order".
                None => return self.by_name(tag, namespace),
            },
        };
        let mut properties = properties(json, TYPE_MEMBERS);
        properties.retain(|(key, _)| tag_word != "enum" || key != "default");
        Ok(self.add(Type { kind, heading, properties }, json))
    }

    fn heading(&self, json: &'j Json, outer: &Arc<str>) -> Checked<'j, Box<Heading>> {
        let own = json.get("namespace").filter(|it| it.as_str().is_some()).map(word).transpose()?;
        let name = Name::new(word(member(json, "name")?)?, own.map(Arc::from).as_ref().unwrap_or(outer));
        self.check_identifier(&name.short, json)?;
        if name.namespace.is_empty() {
            if Kind::primitive(&name.short).is_some() {
                return Err(Fault::new(json, format!("{name} is the name of a primitive type")));
            }
        } else if name.namespace != *outer {
            name.namespace.split('.').try_for_each(|part| self.check_identifier(part, json))?;
        }
        let aliases = aliases(json, |alias| Name::new(alias, &name.namespace))?;
        aliases.iter().try_for_each(|alias| self.check_identifier(&alias.short, json))?;
        Ok(Box::new(Heading { name, doc: optional_text(json, "doc"), aliases }))
    }

    fn record(&mut self, json: &'j Json, namespace: &Arc<str>) -> Checked<'j, Kind> {
        let (mut fields, mut positions) = (Vec::new(), BTreeMap::new());
        for field in items(member(json, "fields")?)? {
            let name = word(member(field, "name")?)?;
            self.check_identifier(name, field)?;
            add_position(&mut positions, name, field)?;
            let type_id = self.parse(member(field, "type")?, namespace)?;
            fields.push(Field {
                name: name.to_owned(),
                type_id,
                doc: optional_text(field, "doc"),
                default: field.get("default").map(|it| default(it, &self.types[type_id].kind)).transpose()?,
                order: field.get("order").map_or(Ok(None), order)?,
                aliases: aliases(field, str::to_owned)?,
                properties: properties(field, FIELD_MEMBERS),
            });
        }
        let is_error = json.get("type").and_then(Json::as_str) == Some("error");
        Ok(Kind::Record(Box::new(Record { fields, positions, is_error })))
    }

    fn enumeration(&self, json: &'j Json) -> Checked<'j, Kind> {
        let (mut symbols, mut positions) = (Vec::new(), BTreeMap::new());
        for item in items(member(json, "symbols")?)? {
            let symbol = word(item)?;
            self.check_identifier(symbol, item)?;
            add_position(&mut positions, symbol, item)?;
            symbols.push(symbol.to_owned());
        }
        let default = optional_text(json, "default");
        if default.as_ref().is_some_and(|symbol| !positions.contains_key(symbol)) {
            return Err(Fault::new(json, "the default of the enum is not one of its symbols"));
        }
        Ok(Kind::Enum(Box::new(Enum { symbols, positions, default })))
    }

    fn check_identifier(&self, text: &str, at: &'j Json) -> Checked<'j, ()> {
        if self.strictness == Strictness::Stored || is_identifier(text) {
            return Ok(());
        }
        let rule = "use ASCII letters, digits and _, and begin with a letter or _";
        Err(Fault::new(at, format!("{} is not a valid name: {rule}", Quoted(text))))
    }

    fn add(&mut self, parsed: Type, json: &'j Json) -> TypeId {
        let id = self.types.len();
        if let Some(name) = parsed.name() {
            self.defined.entry(name.clone()).or_insert(id);
        }
        self.types.push(parsed);
        self.added.push((id, json));
        id
    }
}
