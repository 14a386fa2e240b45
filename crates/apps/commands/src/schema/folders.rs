//! Finds the file for an import, and names its subject as Confluent's serializers do.
//!
//! *Invariant:* a name in a schema leads to no path outside the folder of the first file and the folders of `--include`.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

use schemas::SchemaType;
use schemas::avro::Outline;
use schemas::json::{Comments, Json};

use super::file;

/// Limits the search for Avro files.
const ENTRIES_MAX: usize = 100_000;

/// A file that a schema needs.
#[derive(Clone)]
pub(super) struct Import {
    pub(super) path: PathBuf,
    /// The name in the reference.
    pub(super) name: String,
    pub(super) subject: String,
}

pub(super) struct Folders {
    /// Absolute: those of `--include`, and last that of the first file.
    roots: Vec<PathBuf>,
    /// The files that define each Avro type.
    avro_types: OnceCell<Result<BTreeMap<String, Vec<Import>>, String>>,
}

impl Folders {
    pub(super) fn new(first_file: &Path, included: &[PathBuf]) -> Self {
        let roots = included.iter().map(|folder| absolute(folder)).chain([absolute(&first_file.join(".."))]);
        Self { roots: roots.collect(), avro_types: OnceCell::new() }
    }

    /// The file that `name` means in the file `importer`. The error continues a sentence about `importer`.
    pub(super) fn find(
        &self,
        schema_type: &SchemaType,
        name: &str,
        importer: &Path,
    ) -> Result<Option<Import>, String> {
        if *schema_type == SchemaType::Avro {
            return self.avro_type(name);
        }
        // A URL is never fetched, but its last segment is usually the name of the file.
        let is_url = name.contains("://");
        let relative = name.rsplit('/').next().filter(|_| is_url).unwrap_or(name);
        let beside = (*schema_type == SchemaType::Json).then(|| importer.join(".."));
        // `shop/order.proto` imports its neighbour as `shop/money.proto`, by the path from the root of its project.
        let above =
            self.roots.last().filter(|_| beside.is_none()).into_iter().flat_map(|own| own.ancestors());
        Ok(beside.iter().chain(&self.roots).map(PathBuf::as_path).chain(above).find_map(|folder| {
            let path = absolute(&folder.join(relative));
            let inside = self.roots.iter().find_map(|root| path.strip_prefix(root).ok())?;
            let subject =
                if beside.is_some() && !is_url { inside.display().to_string() } else { name.to_owned() };
            path.is_file().then(|| Import { path, name: name.to_owned(), subject })
        }))
    }

    fn avro_type(&self, name: &str) -> Result<Option<Import>, String> {
        let types = self.avro_types.get_or_init(|| self.index()).as_ref()?;
        let Some(files) = types.get(name).or_else(|| types.get(name.rsplit_once('.')?.1)) else {
            return Ok(None);
        };
        // A file for the type alone comes before files that have a copy of the type inside another.
        let has_own_file = files.iter().any(|file| file.name == name);
        let mut files = files.iter().filter(|file| !has_own_file || file.name == name);
        match (files.next(), files.next()) {
            (Some(one), Some(other)) => Err(format!(
                "both {} and {} define {name}: register one of them, and add --reference {name}=SUBJECT",
                one.path.display(),
                other.path.display()
            )),
            (only, _) => Ok(only.cloned()),
        }
    }

    /// Reads the `.avsc` files in all roots, and below those of `--include`.
    fn index(&self) -> Result<BTreeMap<String, Vec<Import>>, String> {
        let (mut types, mut entries) = (BTreeMap::<_, Vec<Import>>::new(), 0..ENTRIES_MAX);
        let (mut folders, included) = (self.roots.clone(), &self.roots[..self.roots.len() - 1]);
        while let Some(folder) = folders.pop() {
            for entry in folder.read_dir().into_iter().flatten().flatten() {
                entries.next().ok_or("the folders for its imports have too many files")?;
                let path = entry.path();
                if entry.file_type().is_ok_and(|it| it.is_dir())
                    && included.iter().any(|root| path.starts_with(root))
                {
                    folders.push(path);
                } else if let Some((outermost, outline)) = avro_file(&path) {
                    for defined in outline.defined {
                        let files = types.entry(defined).or_default();
                        if files.iter().all(|file| file.path != path) {
                            files.push(Import {
                                path: path.clone(),
                                name: outermost.clone(),
                                subject: outermost.clone(),
                            });
                        }
                    }
                }
            }
        }
        Ok(types)
    }
}

/// The name of the outermost type, or of any type in a union; and all names.
fn avro_file(path: &Path) -> Option<(String, Outline)> {
    if !path.extension()?.eq_ignore_ascii_case("avsc") || !path.is_file() {
        return None;
    }
    let read = file::read(path, None)
        .and_then(|it| Ok((Outline::of(&it.text).map_err(|error| file::invalid(path, &error))?, it.text)));
    let (outline, text) =
        read.inspect_err(|failure| tracing::warn!(%failure, "a file is not searched for types")).ok()?;
    let json = Json::parse(&text, Comments::Refused).ok()?;
    let [namespace, name] =
        ["namespace", "name"].map(|key| json.get(key).and_then(Json::as_str).unwrap_or_default());
    let defined = &outline.defined;
    Some((
        defined.get(&format!("{namespace}.{name}")).or(defined.get(name)).or(defined.first())?.clone(),
        outline,
    ))
}

/// Without `.` and `..`. Links are not followed, because build tools fill folders with links.
pub(super) fn absolute(path: &Path) -> PathBuf {
    let mut absolute = PathBuf::new();
    for part in std::path::absolute(path).as_deref().unwrap_or(path).components() {
        match part {
            Component::ParentDir => drop(absolute.pop()),
            _ => absolute.push(part),
        }
    }
    absolute
}
