//! Objects as files below a directory, which several brokers may share.

use std::io::{ErrorKind, IoSlice};
use std::ops::Range;
use std::path::{Path, PathBuf};

use async_trait::async_trait;
use bytes::Bytes;
use io::disk::OpenMode;
use io::{Blocking, Disk, DiskFile};

use crate::store::READ_BYTES_MAX;
use crate::{Cause, Key, Object, ObjectStore, Page, StoreError, Upload};

/// Of a file that is still being written: `<key>.unfinished`, or `<key>~<number>.unfinished` if that name is taken.
const UNFINISHED: &str = ".unfinished";
const OBJECTS_OF_PAGE: usize = 1000;

/// A store that has a file for each object.
#[derive(Clone, Debug)]
pub struct Directory {
    disk: Disk,
    blocking: Blocking,
    root: PathBuf,
}

struct NewFile {
    directory: Directory,
    key: Key,
    draft: Draft,
    length: u64,
}

/// An unfinished file, which has one writer.
#[derive(Clone)]
struct Draft {
    file: DiskFile,
    path: PathBuf,
}

impl Directory {
    /// The store in the directory `root`.
    pub fn new(disk: Disk, blocking: Blocking, root: PathBuf) -> Self {
        Self { disk, blocking, root }
    }

    /// Does work with the path of `name`. The root is never created: it may be a volume that is not mounted.
    async fn at<T: Send + 'static>(
        &self,
        name: &str,
        work: impl FnOnce(&Self, &Path) -> std::io::Result<T> + Send + 'static,
    ) -> Result<T, StoreError> {
        let (this, path) = (self.clone(), self.root.join(name));
        let work = move || {
            if !this.disk.is_directory(&this.root) {
                return Err(Cause::NoBucket.because(this.root.display()));
            }
            work(&this, &path)
                .map_err(|error| Cause::of_file(&error).because(format!("{}: {error}", path.display())))
        };
        self.blocking.run(work).await
    }

    /// The directories above a file, from its own up to the root.
    fn above<'a>(&self, path: &'a Path) -> impl Iterator<Item = &'a Path> {
        path.ancestors().skip(1).take_while(|it| it.starts_with(&self.root))
    }

    /// Begins the object at `target`.
    fn create(&self, target: &Path) -> std::io::Result<Draft> {
        let create = || {
            self.disk.create_directory(target.parent().unwrap_or(&self.root))?;
            let mut number = 0_u64;
            loop {
                let mut path = target.to_owned();
                if number > 0 {
                    path.as_mut_os_string().push(format!("~{number}"));
                }
                path.as_mut_os_string().push(UNFINISHED);
                match self.disk.open(&path, OpenMode::CreateNew) {
                    Err(error) if error.kind() == ErrorKind::AlreadyExists => number += 1,
                    opened => return opened.map(|file| Draft { file, path }),
                }
            }
        };
        // Somebody has just deleted the last object of its directory.
        create().or_else(|error| if error.kind() == ErrorKind::NotFound { create() } else { Err(error) })
    }

    fn publish(&self, draft: &Draft, target: &Path) -> std::io::Result<()> {
        draft.file.sync()?;
        self.disk.rename(&draft.path, target)?;
        self.above(target).try_for_each(|it| self.disk.sync_directory(it))
    }

    fn discard(&self, draft: &Draft) -> std::io::Result<()> {
        // After the rename, another writer may have the name.
        if self.disk.leads_to(&draft.path, &draft.file) { self.remove(&draft.path) } else { Ok(()) }
    }

    /// Removes the drafts of all writers of the object at `target`.
    fn discard_all(&self, target: &Path) -> std::io::Result<()> {
        let directory = target.parent().unwrap_or(&self.root);
        let name = target.file_name().unwrap_or_default().to_string_lossy();
        let numbered = format!("{name}~");
        for entry in unless_deleted(self.disk.read_directory(directory))?.unwrap_or_default() {
            if entry.name.starts_with(&numbered) && entry.name.ends_with(UNFINISHED) {
                self.remove(&directory.join(&entry.name))?;
            }
        }
        self.remove(&directory.join(format!("{name}{UNFINISHED}")))
    }

    fn remove(&self, path: &Path) -> std::io::Result<()> {
        match self.disk.remove_file(path) {
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
            _ => {}
        }
        let kept =
            self.above(path).find(|it| *it == self.root || self.disk.remove_empty_directory(it).is_err());
        kept.filter(|it| self.disk.is_directory(it)).map_or(Ok(()), |it| self.disk.sync_directory(it))
    }

    /// Adds the objects in `directory`, which is empty or ends with a slash, until the page is full.
    fn collect(
        &self,
        directory: &str,
        prefix: &str,
        after: &str,
        objects: &mut Vec<Object>,
    ) -> std::io::Result<()> {
        let entries =
            unless_deleted(self.disk.read_directory(&self.root.join(directory)))?.unwrap_or_default();
        let slash = |is_directory| if is_directory { "/" } else { "" };
        let mut names: Vec<_> =
            entries.iter().map(|it| format!("{directory}{}{}", it.name, slash(it.is_directory))).collect();
        names.sort();
        for name in names {
            let is_wanted = name.starts_with(prefix) && name.as_str() > after;
            if objects.len() == OBJECTS_OF_PAGE {
                break;
            } else if name.ends_with('/') {
                if is_wanted || prefix.starts_with(&name) || after.starts_with(&name) {
                    self.collect(&name, prefix, after, objects)?;
                }
            } else if let Some(key) =
                Key::new(name).filter(|key| is_wanted && !key.as_str().ends_with(UNFINISHED))
            {
                objects.extend(unless_deleted(self.describe(key))?);
            }
        }
        Ok(())
    }

    fn describe(&self, key: Key) -> std::io::Result<Object> {
        let path = self.root.join(key.as_str());
        Ok(Object {
            key,
            bytes: self.disk.open(&path, OpenMode::Read)?.len()?,
            modified_ms: self.disk.modified_ms(&path)?,
            is_frozen: false,
        })
    }
}

fn unless_deleted<T>(found: std::io::Result<T>) -> std::io::Result<Option<T>> {
    found.map(Some).or_else(|error| if error.kind() == ErrorKind::NotFound { Ok(None) } else { Err(error) })
}

#[async_trait]
impl ObjectStore for Directory {
    async fn put(&self, key: &Key, content: Bytes) -> Result<(), StoreError> {
        // This is one piece of work, so that a caller who gives up leaves no draft.
        let write = move |this: &Self, target: &Path| {
            let draft = this.create(target)?;
            let written = draft.file.append(&mut [IoSlice::new(&content)], 0);
            written.and_then(|()| this.publish(&draft, target)).inspect_err(|_| _ = this.discard(&draft))
        };
        self.at(key.as_str(), write).await
    }

    async fn upload(&self, key: &Key) -> Result<Box<dyn Upload>, StoreError> {
        let draft = self.at(key.as_str(), Self::create).await?;
        Ok(Box::new(NewFile { directory: self.clone(), key: key.clone(), draft, length: 0 }))
    }

    async fn get(&self, key: &Key, range: Option<Range<u64>>) -> Result<Bytes, StoreError> {
        let read = |this: &Self, path: &Path| {
            let file = this.disk.open(path, OpenMode::Read)?;
            let range = range.unwrap_or(0..file.len()?);
            let length = range.end.saturating_sub(range.start);
            if length > READ_BYTES_MAX {
                return Err(std::io::Error::other(format!("{length} bytes are too many for one read")));
            }
            let mut content = vec![0; length as usize];
            file.read_exact_at(&mut content, range.start).map(|()| content.into())
        };
        self.at(key.as_str(), read).await
    }

    async fn delete(&self, keys: &[Key]) -> Result<(), StoreError> {
        for key in keys {
            self.at(key.as_str(), Self::remove).await?;
        }
        Ok(())
    }

    async fn abort_uploads(&self, key: &Key) -> Result<(), StoreError> {
        self.at(key.as_str(), Self::discard_all).await
    }

    async fn list(&self, prefix: &str, after: Option<String>) -> Result<Page, StoreError> {
        let prefix = prefix.to_owned();
        let list = move |this: &Self, _: &Path| {
            let mut objects = Vec::new();
            this.collect("", &prefix, after.as_deref().unwrap_or_default(), &mut objects)?;
            Ok(Page { next: objects.get(OBJECTS_OF_PAGE - 1).map(|last| last.key.to_string()), objects })
        };
        self.at("", list).await
    }
}

#[async_trait]
impl Upload for NewFile {
    async fn add(&mut self, part: Bytes) -> Result<(), StoreError> {
        let (file, position, length) = (self.draft.file.clone(), self.length, part.len() as u64);
        self.directory
            .at(self.key.as_str(), move |_, _| file.append(&mut [IoSlice::new(&part)], position))
            .await?;
        self.length += length;
        Ok(())
    }

    async fn finish(&mut self) -> Result<(), StoreError> {
        let draft = self.draft.clone();
        self.directory.at(self.key.as_str(), move |directory, target| directory.publish(&draft, target)).await
    }

    async fn abort(&mut self) -> Result<(), StoreError> {
        let draft = self.draft.clone();
        self.directory.at(self.key.as_str(), move |directory, _| directory.discard(&draft)).await
    }
}
