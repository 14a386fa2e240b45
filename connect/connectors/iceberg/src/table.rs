//! A table as the catalog has described it.

use std::str::FromStr;

use connect_model::settings::Config;
use connector::Fault;
use iceberg::spec::{MAIN_BRANCH, PartitionSpecRef, SchemaRef, SnapshotRef, TableMetadata};
use serde_json::{Value as Json, json};

use crate::library::unsupported;
use crate::name::Name;
use crate::offsets::{Input, PROPERTY_PREFIX, TableOffsets};

pub(crate) struct Table {
    pub(crate) name: Name,
    /// It has only the current schema.
    pub(crate) metadata: TableMetadata,
    pub(crate) last_schema_id: i64,
    pub(crate) offsets: TableOffsets,
    /// It differs after each change of the table.
    pub(crate) version: Json,
    /// For changes of this table, in place of the connector's login.
    pub(crate) token: Option<String>,
    /// The branches and tags, whose retention the library does not tell.
    references: Json,
    /// The settings for stores.
    config: Config,
    /// Further settings for the locations with a prefix.
    credentials: Vec<(String, Config)>,
}

/// The schema and the partitions to which the entries of a manifest refer.
#[derive(Clone, PartialEq)]
pub(crate) struct Layout {
    pub(crate) schema: SchemaRef,
    pub(crate) spec: PartitionSpecRef,
}

impl Table {
    /// `config` is that of the catalog, and `property` has the offsets.
    pub(crate) fn parse(
        name: Name,
        mut answer: Json,
        mut config: Config,
        property: &str,
    ) -> Result<Self, Fault> {
        let mut members = answer["metadata"].take();
        let references = members["refs"].clone();
        // These two grow with each commit, and are not needed.
        if let Json::Object(members) = &mut members {
            members.retain(|name, _| !matches!(name.as_str(), "snapshot-log" | "metadata-log"));
        }
        let (current, mut last_schema_id) = (members["current-schema-id"].clone(), 0);
        if let Some(Json::Array(schemas)) = members.get_mut("schemas") {
            last_schema_id = schemas.iter().filter_map(|it| it["schema-id"].as_i64()).max().unwrap_or(0);
            // Older schemas are not needed, and can have types that the library does not know.
            schemas.retain(|it| it["schema-id"] == current);
        }
        let metadata: TableMetadata = serde_json::from_value(members)
            .map_err(|error| unsupported(format!("its metadata is not supported: {error}")))?;
        config.extend(strings(&answer["config"]));
        let credentials = answer["storage-credentials"].as_array().into_iter().flatten();
        Ok(Self {
            name,
            offsets: TableOffsets::parse(property, metadata.properties().get(property).map(String::as_str))?,
            version: json!([answer["metadata-location"], metadata.last_updated_ms()]),
            token: token_of(&answer).map(str::to_owned),
            references,
            metadata,
            last_schema_id,
            config,
            credentials: credentials
                .filter_map(|it| Some((it["prefix"].as_str()?.to_owned(), strings(&it["config"]))))
                .collect(),
        })
    }

    /// `None` also for a value that is not a `T`.
    pub(crate) fn property<T: FromStr>(&self, name: &str) -> Option<T> {
        self.metadata.properties().get(name)?.to_ascii_lowercase().parse().ok()
    }

    /// Whether no other partition and no other connector has offsets in the table.
    pub(crate) fn has_only(&self, input: &Input) -> bool {
        let is_writer = |(name, text): &(&String, &String)| {
            name.starts_with(PROPERTY_PREFIX)
                && !TableOffsets::parse(name, Some(text)).is_ok_and(|it| it.is_empty())
        };
        self.offsets.inputs().all(|other| other.is_same_partition(input))
            && self.metadata.properties().iter().filter(is_writer).count()
                <= usize::from(!self.offsets.is_empty())
    }

    /// Of new files.
    pub(crate) fn layout(&self) -> Layout {
        Layout {
            schema: self.metadata.current_schema().clone(),
            spec: self.metadata.default_partition_spec().clone(),
        }
    }

    /// Whether a file is in one of the table's directories. Others may have been imported.
    pub(crate) fn owns(&self, location: &str) -> bool {
        let others =
            ["write.data.path", "write.metadata.path"].map(|name| self.metadata.properties().get(name));
        let mut directories =
            others.into_iter().flatten().map(String::as_str).chain([self.metadata.location()]);
        directories.any(|it| {
            location.strip_prefix(it.trim_end_matches('/')).is_some_and(|rest| rest.starts_with('/'))
        })
    }

    /// The name, the snapshot and the description of each branch and tag.
    pub(crate) fn references(&self) -> impl Iterator<Item = (&str, i64, &Json)> {
        let others = self.references.as_object().into_iter().flatten().map(|(name, _)| name.as_str());
        let names = others.filter(|name| *name != MAIN_BRANCH).chain([MAIN_BRANCH]);
        names.filter_map(|name| Some((name, self.head(name)?, &self.references[name])))
    }

    /// The settings for the store of a location.
    pub(crate) fn config_at(&self, location: &str) -> Config {
        let matching = self.credentials.iter().filter(|(prefix, _)| location.starts_with(prefix));
        let nearest = matching.max_by_key(|(prefix, _)| prefix.len()).map(|(_, config)| config.clone());
        self.config.clone().into_iter().chain(nearest.unwrap_or_default()).collect()
    }

    /// The parent of the next snapshot in a branch. A new branch begins at `main`.
    pub(crate) fn parent(&self, branch: &str) -> Result<Option<&SnapshotRef>, Fault> {
        let Some(id) = self.head(branch) else { return Ok(self.metadata.current_snapshot()) };
        let snapshot = self.metadata.snapshot_by_id(id).filter(|_| self.references[branch]["type"] != "tag");
        snapshot.map(Some).ok_or_else(|| unsupported(format!("{branch} is not a branch with a snapshot")))
    }

    /// The requirement that nothing was committed to a branch since the table was loaded.
    pub(crate) fn unmoved(&self, branch: &str) -> Json {
        json!({ "type": "assert-ref-snapshot-id", "ref": branch, "snapshot-id": self.head(branch) })
    }

    /// The update that moves a branch, and keeps its retention.
    pub(crate) fn moved(&self, branch: &str, snapshot_id: i64) -> Json {
        let mut update = json!({ "action": "set-snapshot-ref", "ref-name": branch, "type": "branch" });
        for (name, value) in self.references[branch].as_object().into_iter().flatten() {
            update[name] = value.clone();
        }
        update["snapshot-id"] = snapshot_id.into();
        update
    }

    fn head(&self, branch: &str) -> Option<i64> {
        if branch == MAIN_BRANCH {
            self.metadata.current_snapshot_id()
        } else {
            self.references[branch]["snapshot-id"].as_i64()
        }
    }
}

/// The token in the description of a table.
pub(crate) fn token_of(answer: &Json) -> Option<&str> {
    answer["config"]["token"].as_str().filter(|token| !token.is_empty())
}

/// The members of an object that are strings.
pub(crate) fn strings(object: &Json) -> Config {
    let members = object.as_object().into_iter().flatten();
    members.filter_map(|(name, value)| Some((name.clone(), value.as_str()?.to_owned()))).collect()
}
