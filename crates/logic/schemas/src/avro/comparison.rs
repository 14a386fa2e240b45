//! Walks a reader's and a writer's types together, by Avro's rules of schema resolution.
//!
//! Each pair of types is compared once, and its findings keep the path of that first visit. Java repeats them for each further
//! use of the pair; here they are listed once.

use std::collections::BTreeMap;
use std::iter::once;
use std::rc::Rc;

use super::branches::Branches;
use super::budget::Budget;
use super::codec::{Logical, TimeType};
use super::finding::{Finding, Problem, Site, Step};
use super::model::{Enum, Kind, Record, Type, TypeId};

const FINDINGS_MAX: usize = 100;

/// A pair costs more than the look-up of a name, because its result stays in memory.
const STEPS_PER_PAIR: usize = 6;

pub(super) type Findings<'a> = Vec<Rc<Finding<'a>>>;

/// The error is a finding that ends the comparison.
type Compared<'a, T = Findings<'a>> = Result<T, Rc<Finding<'a>>>;

/// Which branches of a reader's union are tried.
pub(super) enum Search {
    /// Those whose names can match. This search decides the verdict.
    ByName,
    /// All, as in Java. This search is quadratic, but Java's paths depend on its order of first visits.
    InOrder,
}

pub(super) struct Comparison<'a> {
    readers: &'a [Type],
    writers: &'a [Type],
    results: BTreeMap<(TypeId, TypeId), Findings<'a>>,
    unions: BTreeMap<TypeId, Rc<Branches<'a>>>,
    search: Search,
    pub budget: Budget,
}

impl<'a> Comparison<'a> {
    pub fn new(readers: &'a [Type], writers: &'a [Type], search: Search, budget: Budget) -> Self {
        Self { readers, writers, search, budget, results: BTreeMap::new(), unions: BTreeMap::new() }
    }

    /// Why `reader` does not read `writer`. The path and the field are those of `from`.
    pub fn pair(&mut self, reader: TypeId, writer: TypeId, from: Site<'a>) -> Compared<'a> {
        let site = Site {
            reader: &self.readers[reader],
            writer: &self.writers[writer],
            depth: from.depth + 1,
            ..from
        };
        self.spend(STEPS_PER_PAIR, &site)?;
        let findings = if let Some(known) = self.results.get(&(reader, writer)) {
            known.clone()
        } else {
            // A recursive use of the pair adds nothing to what this visit finds.
            self.results.insert((reader, writer), Vec::new());
            let findings = self.first_visit(reader, writer, &site)?;
            self.results.insert((reader, writer), findings.clone());
            findings
        };
        self.spend(findings.len() * STEPS_PER_PAIR, &site)?;
        Ok(findings)
    }

    fn first_visit(&mut self, reader: TypeId, writer: TypeId, site: &Site<'a>) -> Compared<'a> {
        match (&site.reader.kind, &site.writer.kind) {
            (_, Kind::Union(written)) => self.every_branch(reader, written, site),
            (Kind::Union(branches), _) => self.any_branch(reader, branches, writer, site),
            (Kind::Array(read), Kind::Array(written)) => {
                self.pair(*read, *written, site.below(Step::Member("items")))
            }
            (Kind::Map(read), Kind::Map(written)) => {
                self.pair(*read, *written, site.below(Step::Member("values")))
            }
            (Kind::Record(read), Kind::Record(written)) => self.records(read, written, site),
            (Kind::Enum(read), Kind::Enum(written)) => self.enums(read, written, site),
            (&Kind::Fixed(read), &Kind::Fixed(written)) => {
                let mut findings = self.names(site)?;
                findings
                    .extend((read != written).then(|| site.finding(Problem::OtherSize { read, written })));
                findings.extend(other_meaning(site));
                Ok(findings)
            }
            (read, written) if read.changes(written) => Ok(vec![site.finding(Problem::LossyPromotion)]),
            (read, written) if read.word() == written.word() || read.promotes(written) => {
                Ok(Vec::from_iter(other_meaning(site)))
            }
            _ => Ok(vec![site.finding(Problem::OtherType)]),
        }
    }

    fn every_branch(&mut self, reader: TypeId, written: &[TypeId], site: &Site<'a>) -> Compared<'a> {
        let mut findings = Vec::new();
        for (position, &branch) in written.iter().enumerate() {
            let site = Site { writer: &self.writers[branch], ..site.below(Step::Branch(position)) };
            let more = if matches!(site.reader.kind, Kind::Union(_)) {
                let inner = self.pair(reader, branch, site.trial())?;
                inner
                    .iter()
                    .map(|it| site.finding(Problem::MissingBranch(Some(Rc::clone(it.cause())))))
                    .collect()
            } else {
                self.pair(reader, branch, site)?
            };
            merge(&mut findings, more);
        }
        Ok(findings)
    }

    fn any_branch(
        &mut self,
        reader: TypeId,
        branches: &[TypeId],
        writer: TypeId,
        site: &Site<'a>,
    ) -> Compared<'a> {
        if !self.unions.contains_key(&reader) {
            let index = Branches::new(self.readers, branches);
            self.spend(index.size() * 2, site)?;
            self.unions.insert(reader, Rc::new(index));
        }
        let mut cause = None;
        let index = Rc::clone(&self.unions[&reader]);
        let candidates: &mut dyn Iterator<Item = TypeId> = match self.search {
            Search::ByName => &mut index.candidates(site.writer),
            Search::InOrder => &mut branches.iter().copied(),
        };
        for branch in candidates {
            if self.readers[branch].kind.promotes(&site.writer.kind) {
                return self.promoted(branch, branches, writer, site);
            }
            let findings = self.pair(branch, writer, site.trial())?;
            let Some(first) = findings.first() else { return Ok(Vec::new()) };
            let is_other_name =
                matches!(first.problem, Problem::OtherName) && std::ptr::eq(first.site.writer, site.writer);
            if self.readers[branch].kind.word() == site.writer.kind.word() && !is_other_name {
                cause.get_or_insert_with(|| Rc::clone(first.cause()));
            }
        }
        Ok(vec![site.finding(Problem::MissingBranch(cause))])
    }

    /// Readers decode a primitive with the branch of its own kind, or else with the first that converts it, whatever the others could hold.
    fn promoted(
        &mut self,
        found: TypeId,
        branches: &[TypeId],
        writer: TypeId,
        site: &Site<'a>,
    ) -> Compared<'a> {
        self.spend(branches.len(), site)?;
        let (readers, written) = (self.readers, &site.writer.kind);
        let own = branches.iter().find(|it| readers[**it].kind.word() == written.word());
        let used = own.or_else(|| branches.iter().find(|it| readers[**it].kind.promotes(written)));
        let findings = self.pair(*used.unwrap_or(&found), writer, site.trial())?;
        Ok(Vec::from_iter(
            findings.first().map(|it| site.finding(Problem::MissingBranch(Some(Rc::clone(it))))),
        ))
    }

    fn records(&mut self, read: &'a Record, written: &Record, site: &Site<'a>) -> Compared<'a> {
        let mut findings = self.names(site)?;
        for (position, field) in read.fields.iter().enumerate() {
            let site = Site { field: Some((site.reader, field)), ..site.below(Step::Field(position)) };
            self.spend(1 + field.aliases.len(), &site)?;
            let mut sources = once(&field.name).chain(&field.aliases).filter_map(|name| written.field(name));
            let more = match (sources.next(), sources.next()) {
                (Some(_), Some(_)) => return Err(site.finding(Problem::AmbiguousAlias)),
                (Some(source), None) => {
                    self.pair(field.type_id, source.type_id, site.below(Step::Member("type")))?
                }
                (None, _) if field.default.is_some() => continue,
                (None, _) => vec![site.finding(Problem::MissingDefault(&self.readers[field.type_id]))],
            };
            merge(&mut findings, more);
        }
        Ok(findings)
    }

    fn enums(&mut self, read: &Enum, written: &'a Enum, site: &Site<'a>) -> Compared<'a> {
        let mut findings = self.names(site)?;
        if read.default.is_none() {
            self.spend(written.symbols.len(), site)?;
            let symbols = written.symbols.iter().map(String::as_str);
            let missing: Vec<_> = symbols.filter(|symbol| !read.positions.contains_key(*symbol)).collect();
            findings.extend((!missing.is_empty()).then(|| site.finding(Problem::MissingSymbols(missing))));
        }
        Ok(findings)
    }

    fn names(&mut self, site: &Site<'a>) -> Compared<'a> {
        self.spend(site.reader.aliases().len(), site)?;
        let same_short_name =
            site.reader.name().map(|it| &it.short) == site.writer.name().map(|it| &it.short);
        let has_alias = site.useful_alias().is_some_and(|alias| site.reader.aliases().contains(alias));
        Ok(if same_short_name || has_alias { Vec::new() } else { vec![site.finding(Problem::OtherName)] })
    }

    fn spend(&mut self, steps: usize, site: &Site<'a>) -> Compared<'a, ()> {
        self.budget.spend(steps, site.depth).map_err(|_| site.finding(Problem::TooComplex))
    }
}

/// The finding if the reader's logical type gives the writer's bytes another value.
fn other_meaning<'a>(site: &Site<'a>) -> Option<Rc<Finding<'a>>> {
    let meaning = |it: &Type| {
        Logical::of(it).or_else(|| {
            let (_, name) = it.properties.iter().find(|(key, _)| key == "connect.name")?;
            TimeType::of_connect(name.as_str()?).map(Logical::Time)
        })
    };
    let read = meaning(site.reader)?;
    if matches!(site.writer.kind, Kind::String) {
        // The characters of a string would be read as the bytes of a number.
        return matches!(read, Logical::Decimal(_)).then(|| site.finding(Problem::LossyPromotion));
    }
    let written = meaning(site.writer)?;
    (!read.reads(written)).then(|| site.finding(Problem::OtherLogicalType { read, written }))
}

fn merge<'a>(findings: &mut Findings<'a>, more: Findings<'a>) {
    for finding in more {
        if findings.len() < FINDINGS_MAX && !findings.iter().any(|known| Rc::ptr_eq(known, &finding)) {
            findings.push(finding);
        }
    }
}
