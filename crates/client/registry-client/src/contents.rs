//! All that a registry has, for a link between clusters. This module is no part of the library's API.

use std::collections::{BTreeMap, BTreeSet};

use schemas::json::Json;

use crate::RegistryClient;
use crate::calls::Setting;
use crate::entities::{lacks, number, text};
use crate::error::{Outcome, RegistryError};

const PAGE_VERSIONS: usize = 200;
const BYTES_MAX: usize = 512 << 20;

/// The items of `GET /schemas` by subject and number.
type Listing = BTreeMap<(String, i32), Json>;

impl RegistryClient {
    /// Every version of every context as `GET /schemas` lists it, and whether it is soft deleted; by ascending id.
    ///
    /// # Errors
    /// As other calls, and if the list lacks a subject, or has more than 512 MiB of schemas.
    #[doc(hidden)]
    #[io::boxed]
    pub async fn all_versions(&self) -> Outcome<Vec<(Json, bool)>> {
        // A registry without contexts would take the wildcard for a name.
        let has_contexts = match self.get_route("/contexts").await {
            Err(RegistryError::Refused { status: 404, .. }) => false,
            contexts => {
                contexts?.as_array().is_some_and(|names| names.iter().any(|it| it.as_str() != Some(".")))
            }
        };
        let prefix = if has_contexts { "&subjectPrefix=%3A*%3A" } else { "" };
        let subjects = self.subjects(crate::Deleted::Included).await?;
        // In this order, a version that is registered meanwhile does not look deleted.
        let all = self.listing(&format!("deleted=true{prefix}")).await?;
        let visible = self.listing(&format!("deleted=false{prefix}")).await?;
        let listed = BTreeSet::from_iter(all.keys().map(|(subject, _)| subject));
        if let Some(missing) = subjects.iter().find(|it| !listed.contains(it)) {
            return Err(RegistryError::Malformed(format!("/schemas lacks the subject {missing}")));
        }
        let by_id = all.into_iter().map(|(place, item)| {
            let is_deleted = !visible.contains_key(&place);
            Ok(((number(&item, "id")?, place), (item, is_deleted)))
        });
        Ok(by_id.collect::<Outcome<BTreeMap<_, _>>>()?.into_values().collect())
    }

    /// The config of a subject without what it inherits, or that of the registry.
    ///
    /// # Errors
    /// As other calls.
    #[doc(hidden)]
    #[io::boxed]
    pub async fn own_config(&self, subject: Option<&str>) -> Outcome<Option<Json>> {
        match self.get_route(&Setting::Compatibility.path(subject)).await {
            Err(RegistryError::Refused { status: 404, .. }) => Ok(None),
            config => config.map(Some),
        }
    }

    /// Registries shorten pages, or ignore the paging. So the list ends with a page that has nothing new.
    async fn listing(&self, query: &str) -> Outcome<Listing> {
        let (mut listing, mut offset, mut bytes) = (Listing::new(), 0, 0);
        loop {
            let page =
                self.get_route(&format!("/schemas?{query}&offset={offset}&limit={PAGE_VERSIONS}")).await?;
            let (items, before) = (page.as_array().ok_or_else(|| lacks("list"))?, listing.len());
            for item in items {
                let place = (text(item, "subject")?, number(item, "version")?);
                bytes += listing.insert(place, item.clone()).map_or_else(|| item.to_string().len(), |_| 0);
            }
            if bytes > BYTES_MAX {
                return Err(RegistryError::Malformed("its schemas have more than 512 MiB".to_owned()));
            }
            if listing.len() == before {
                return Ok(listing);
            }
            offset += items.len();
        }
    }
}
