//! A schema file with all files that it imports, in the order in which they can be registered.
//!
//! *Invariant:* for a program, such as the console, no file is read, whatever the arguments and the schema name.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use clap::{Args, ValueHint};
use operations::arguments::key_value;
use operations::caller::Caller;
use operations::registry::subject_and_version;
use record_formats::registry::failure;
use registry_client::{Deleted, Reference, ReferencedTexts, SchemaText, SchemaType, Version, in_context_of};
use terminal::failure::Failure;

use super::file::{self, invalid};
use super::folders::{Folders, Import, absolute};
use super::session::{Session, if_found};

const DEPTH_MAX: usize = 100;

/// How a schema file is read.
#[derive(Args, Clone, Debug)]
pub struct FileArguments {
    /// The schema type [default: by its extension, else by its content].
    #[arg(long = "type", value_name = "TYPE", value_parser = ["avro", "json", "protobuf"], ignore_case = true)]
    pub schema_type: Option<String>,

    /// A directory with imported files, in addition to the directory of the file; may be repeated.
    #[arg(short = 'I', long, value_name = "FOLDER", value_hint = ValueHint::DirPath)]
    pub include: Vec<PathBuf>,

    /// Take this import from the registry instead of a file, as in shop.Money=money or money.proto=money:2; may be repeated.
    #[arg(long, value_name = "NAME=SUBJECT", value_parser = key_value::parse)]
    pub reference: Vec<(String, String)>,
}

pub(super) struct Source {
    pub(super) path: PathBuf,
    pub(super) subject: String,
    /// The references to other files have no version yet.
    pub(super) schema: SchemaText,
    /// For each reference, the index of its file among the earlier sources; `None` if it is in the registry.
    pub(super) files: Vec<Option<usize>>,
}

struct Reader<'a> {
    /// `None` for a program.
    folders: Option<Folders>,
    subject: &'a str,
    /// From `--reference`.
    given: Vec<Reference>,
    /// Those of the subject's latest version, for imports without a file.
    former: Vec<Reference>,
    sources: Vec<Source>,
    by_name: BTreeMap<String, PathBuf>,
    /// The chain of files that are being read.
    open: Vec<PathBuf>,
    bytes: usize,
}

/// Reads the file for a subject, which comes last, and its imports.
#[io::boxed]
pub(super) async fn read(
    session: &Session<'_>,
    subject: &str,
    path: &Path,
    arguments: &FileArguments,
) -> Result<Vec<Source>, Failure> {
    let schema_type =
        arguments.schema_type.as_ref().map(|name| SchemaType::named(&name.to_ascii_uppercase()));
    let (path, schema, folders) = match session.caller {
        Caller::Shell => (path, file::read(path, schema_type)?, Some(Folders::new(path, &arguments.include))),
        Caller::Program(program) => {
            let name = Path::new("the schema");
            (name, file::of_text(program.input, name, schema_type)?, None)
        }
    };
    if let Some(folder) = arguments.include.iter().find(|folder| !folder.is_dir()) {
        return Err(Failure::not_found(
            "input",
            format!("--include {}: there is no such folder", folder.display()),
        ));
    }
    let mut given = Vec::new();
    for (name, target) in &arguments.reference {
        let (target, version) = subject_and_version(target);
        let found = session.version(&in_context_of(subject, target), version, Deleted::Hidden).await?;
        given.push(Reference {
            name: name.clone(),
            subject: target.to_owned(),
            version: found.version.unwrap_or(-1),
        });
    }
    let latest = if_found(session.client.version(subject, Version::Latest, Deleted::Hidden).await)?;
    let former = latest.map(|latest| latest.schema.references).unwrap_or_default();
    let (sources, by_name, open, bytes) = Default::default();
    let mut reader = Reader { folders, subject, given, former, sources, by_name, open, bytes };
    reader.add(path, subject.to_owned(), schema)?;
    Ok(reader.sources)
}

/// The texts that the last of `sources` uses, directly or not.
#[io::boxed]
pub(super) async fn texts(session: &Session<'_>, sources: &[Source]) -> Result<ReferencedTexts, Failure> {
    let (last, mut registered) = (sources.len() - 1, Vec::new());
    let mut names = vec![BTreeSet::new(); sources.len()];
    for (at, source) in sources.iter().enumerate().rev() {
        let is_used = at == last || !names[at].is_empty();
        for (reference, file) in source.schema.references.iter().zip(&source.files).filter(|_| is_used) {
            match file {
                Some(file) => drop(names[*file].insert(&reference.name)),
                None => registered.push(reference.clone()),
            }
        }
    }
    let mut texts = session.client.referenced(&sources[last].subject, &registered).await.map_err(failure)?;
    for (names, source) in names.into_iter().zip(sources) {
        for name in names {
            match texts.0.iter_mut().find(|(known, _)| known == name) {
                Some((_, text)) => text.clone_from(&source.schema.text),
                None => texts.0.push((name.clone(), source.schema.text.clone())),
            }
        }
    }
    Ok(texts)
}

impl Reader<'_> {
    /// Returns the index of the new source.
    fn add(&mut self, path: &Path, subject: String, schema: SchemaText) -> Result<usize, Failure> {
        self.open.push(absolute(path));
        let mut links = Vec::new();
        for name in file::needed_names(&schema).map_err(|error| invalid(path, &error))? {
            links.extend(self.link(&schema.schema_type, &name, path)?);
        }
        self.open.pop();
        if self.open.is_empty() {
            links.extend(self.given.iter().map(|reference| (reference.clone(), None)));
        }
        let mut seen = BTreeSet::new();
        let (references, files) = links.into_iter().filter(|(it, _)| seen.insert(it.name.clone())).unzip();
        if let Some(other) = self.sources.iter().find(|other| other.subject == subject) {
            return Err(invalid(
                path,
                &format_args!("it would share the subject {subject} with {}", other.path.display()),
            ));
        }
        self.sources.push(Source {
            path: path.to_owned(),
            subject,
            schema: SchemaText { references, ..schema },
            files,
        });
        Ok(self.sources.len() - 1)
    }

    fn link(
        &mut self,
        schema_type: &SchemaType,
        name: &str,
        importer: &Path,
    ) -> Result<Option<(Reference, Option<usize>)>, Failure> {
        let among =
            |known: &[Reference]| known.iter().find(|it| it.name == name).map(|it| (it.clone(), None));
        if let Some(given) = among(&self.given) {
            return Ok(Some(given));
        }
        let found =
            self.folders.as_ref().map_or(Ok(None), |folders| folders.find(schema_type, name, importer));
        match found.map_err(|reason| invalid(importer, &reason))? {
            Some(import) => {
                let file = self.import(schema_type, &import, importer)?;
                Ok(Some((Reference { name: import.name, subject: import.subject, version: -1 }, Some(file))))
            }
            None if let Some(former) = among(&self.former) => Ok(Some(former)),
            // A given reference may define the name inside. The parser decides that.
            None if !self.given.is_empty() => Ok(None),
            None => Err(file::undefined(importer, schema_type, name)),
        }
    }

    fn import(
        &mut self,
        schema_type: &SchemaType,
        Import { path, name, subject }: &Import,
        importer: &Path,
    ) -> Result<usize, Failure> {
        if self.open.contains(path) {
            return Err(invalid(
                importer,
                &format_args!("its import {name} closes a circle, which a registry cannot store"),
            ));
        }
        let earlier = self.by_name.insert(name.clone(), path.clone());
        if let Some(other) = earlier.as_ref().filter(|other| *other != path) {
            return Err(invalid(
                importer,
                &format_args!(
                    "its import {name} means {} elsewhere, and a registry needs one file for a name",
                    other.display()
                ),
            ));
        }
        if earlier.is_none() {
            self.bytes += path.metadata().map_or(0, |facts| facts.len() as usize);
        }
        if self.open.len() > DEPTH_MAX
            || self.by_name.len() > ReferencedTexts::SCHEMAS_MAX
            || self.bytes > ReferencedTexts::BYTES_MAX
        {
            return Err(invalid(importer, &"the imports exceed 1,000 files, 100 levels or 16 MiB"));
        }
        let subject = in_context_of(self.subject, subject);
        match self.sources.iter().position(|source| source.subject == subject && source.path == *path) {
            Some(known) => Ok(known),
            None => self.add(path, subject, file::read(path, Some(schema_type.clone()))?),
        }
    }
}
