//! Turns documents into nodes. A schema that another one uses gets its number at once and is read later from a queue,
//! so neither nesting nor `$ref` uses the stack, and each schema is read once.

mod compile;
mod keywords;
mod places;
mod targets;
mod typed;
mod uri;

use std::collections::{BTreeSet, VecDeque};

use self::keywords::{Keyword, Keywords};
use self::places::{At, Places, in_reference};
use self::targets::{Target, Targets};
use self::uri::Draft;
use super::model::{Node, NodeId, Operator, Shape};
use super::text;
use crate::json::{Json, quoted};
use crate::{Referenced, SchemaError, Strictness};

pub use compile::constraints;

const OUTSIDE: &str = "is not among the references, and no schema is ever fetched: register that schema, and add a reference with this name";

/// The nodes of `root` and of all that it uses, and how many bytes were copied for addresses and constants.
pub fn nodes(
    root: Json,
    references: &[Referenced<'_>],
    strictness: Strictness,
) -> Result<(Vec<Node>, usize), SchemaError> {
    let documents = documents(root, references)?;
    let places = &Places::new(&documents);
    let (targets, ids) = (Targets::new(places)?, vec![None; places.count()]);
    let mut builder =
        Builder { places, targets, strictness, ids, unread: VecDeque::new(), nodes: Vec::new() };
    builder.id_of(0);
    while let Some((at, id)) = builder.unread.pop_front() {
        builder.nodes[id] = Node { fingerprint: Some(places[at].fingerprint), ..builder.schema(at)? };
    }
    shorten_references(&mut builder.nodes);
    Ok((builder.nodes, places.copied_bytes()))
}

/// The addresses of other documents in the references of `root`.
pub fn outside_names(root: Json) -> Result<BTreeSet<String>, SchemaError> {
    let documents = documents(root, &[])?;
    let places = &Places::new(&documents);
    let (targets, mut names) = (Targets::new(places)?, BTreeSet::new());
    for schema in targets.schemas() {
        for at in ["$ref", "$dynamicRef"].into_iter().filter_map(|keyword| places.child(schema, keyword)) {
            if let Some(reference) = places[at].json.as_str()
                && let Some(Target::Outside) = targets.search(at, reference)?
            {
                names.insert(uri::split_fragment(reference).0.to_owned());
            }
        }
    }
    Ok(names)
}

/// The root and its references, each with its name and with sorted members.
fn documents<'a>(root: Json, references: &[Referenced<'a>]) -> Result<Vec<(&'a str, Json)>, SchemaError> {
    let mut documents = vec![("", root)];
    for Referenced { name, text } in references {
        documents.push((name, text::parse(text).map_err(|error| in_reference(name, error))?));
    }
    documents.iter_mut().for_each(|(_, document)| document.sort_members(str::cmp));
    Ok(documents)
}

struct Builder<'a> {
    places: &'a Places<'a>,
    targets: Targets<'a>,
    strictness: Strictness,
    /// For each place, its node if it is used as a schema.
    ids: Vec<Option<NodeId>>,
    unread: VecDeque<(At, NodeId)>,
    nodes: Vec<Node>,
}

impl<'a> Builder<'a> {
    fn schema(&mut self, at: At) -> Result<Node, SchemaError> {
        let keywords = match (self.places[at].json, self.strictness) {
            (Json::Object(_), _) => Keywords::read(self.places, at, self.targets.draft(at), self.strictness)?,
            (Json::Bool(false), _) => return Ok(Shape::Nothing.into()),
            (Json::Bool(true), _) | (_, Strictness::Stored) => return Ok(Shape::Anything.into()),
            (_, Strictness::New) => return Err(self.places.error(at, text::NO_SCHEMA.to_owned())),
        };
        let mut parts = self.typed_parts(&keywords);
        for keyword in &keywords.all {
            parts.extend(self.shape_of(keyword)?.map(Node::from));
        }
        let (is_recent, has) = (keywords.draft >= Draft::V2019, |name| keywords.get(name).is_some());
        if has("if") || !is_recent && (has("then") || has("else")) {
            let schemas = ["if", "then", "else"].map(|name| self.schema_in(&keywords, name));
            parts.push(Shape::Conditional(schemas).into());
        }
        let mut node = if parts.len() > 1 {
            self.combine(Operator::All, parts)
        } else {
            parts.pop().unwrap_or_default()
        };
        // Confluent counts no default beside a lone `$ref`, and from draft 2019-09 on no default of null.
        node.has_default = !matches!(node.shape, Shape::Reference(_))
            && keywords.value("default").is_some_and(|value| !is_recent || *value != Json::Null);
        node.is_connect_bytes = keywords.value("connect.type").and_then(Json::as_str) == Some("bytes");
        let title = keywords.value("title").and_then(Json::as_str);
        node.connect_time =
            title.and_then(|it| Some(Box::new((it.to_owned(), crate::avro::TimeType::of_connect(it)?))));
        Ok(node)
    }

    /// The shape that a keyword makes by itself.
    fn shape_of(&mut self, keyword: &Keyword<'a>) -> Result<Option<Shape>, SchemaError> {
        let (at, children) = (keyword.at, self.places[keyword.at].children.clone());
        Ok(match (keyword.name, keyword.value) {
            // Where a dynamic reference leads depends on the way to it. Its static target stands for all.
            ("$ref" | "$dynamicRef" | "$recursiveRef", Json::String(uri)) => {
                match self.targets.find(at, uri)? {
                    Target::Place(target) => Some(Shape::Reference(self.id_of(target))),
                    Target::MetaSchema(path) => Some(Shape::MetaSchema(path.to_owned())),
                    Target::Outside => {
                        return Err(self.places.error(at, format!("the $ref {} {OUTSIDE}", quoted(uri))));
                    }
                }
            }
            ("const", _) => Some(Shape::Const(self.constant(at)?)),
            ("enum", _) => {
                Some(Shape::Enum(children.map(|value| self.constant(value)).collect::<Result<_, _>>()?))
            }
            ("not", _) => Some(Shape::Not(self.id_of(at))),
            ("allOf", _) => Some(self.branches(Operator::All, at)),
            ("anyOf", _) => Some(self.branches(Operator::Any, at)),
            ("oneOf", _) => Some(self.branches(Operator::One, at)),
            // The following schemas are queued only to be checked.
            ("then" | "else", _) => {
                self.id_of(at);
                None
            }
            ("$defs", _) if self.strictness == Strictness::New => {
                self.ids_in(at);
                None
            }
            _ => None,
        })
    }

    fn constant(&self, at: At) -> Result<String, SchemaError> {
        let text = self.places[at].json.to_string();
        self.places.count_copy(at, text.len()).map(|()| text)
    }

    fn branches(&mut self, operator: Operator, list: At) -> Shape {
        let (places, mut seen) = (self.places, BTreeSet::new());
        let distinct = places[list].children.clone().filter(|at| seen.insert(places[*at].fingerprint));
        Shape::Combined(operator, distinct.map(|at| self.id_of(at)).collect())
    }

    fn combine(&mut self, operator: Operator, parts: Vec<Node>) -> Node {
        let first = self.nodes.len();
        self.nodes.extend(parts);
        Shape::Combined(operator, (first..self.nodes.len()).collect()).into()
    }

    /// The node of the schema in this keyword.
    fn schema_in(&mut self, keywords: &Keywords<'_>, name: &str) -> Option<NodeId> {
        keywords.get(name).map(|keyword| self.id_of(keyword.at))
    }

    /// The nodes of the schemas in an array or object.
    fn ids_in(&mut self, at: At) -> Vec<NodeId> {
        self.places[at].children.clone().map(|child| self.id_of(child)).collect()
    }

    /// The node of the schema at `at`. The first call queues the schema.
    fn id_of(&mut self, at: At) -> NodeId {
        *self.ids[at].get_or_insert_with(|| {
            self.unread.push_back((at, self.nodes.len()));
            self.nodes.push(Node::default());
            self.nodes.len() - 1
        })
    }
}

/// Points each reference at the end of its chain. A circle of references constrains nothing.
fn shorten_references(nodes: &mut [Node]) {
    for start in 0..nodes.len() {
        let (mut chain, mut end) = (Vec::new(), start);
        while let Shape::Reference(next) = nodes[end].shape {
            // If the chain is a circle, it ends when it returns here.
            nodes[end].shape = Shape::Anything;
            chain.push(end);
            end = next;
        }
        for link in chain.into_iter().filter(|link| *link != end) {
            nodes[link].shape = Shape::Reference(end);
        }
    }
}
