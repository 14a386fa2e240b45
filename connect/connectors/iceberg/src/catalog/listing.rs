//! Finds the tables of a connector whose records name their tables.

use connector::Fault;
use http_service::escaped;
use serde_json::Value as Json;
use web::client::StatusCode;

use super::{Answer, Catalog};
use crate::name::Name;

impl Catalog {
    /// All tables with this property, which costs a request for each table of the catalog.
    pub(crate) async fn tables_with(&self, property: &str) -> Result<Vec<Name>, Fault> {
        let (mut found, mut parents) = (Vec::new(), vec![Vec::<String>::new()]);
        while let Some(parent) = parents.pop() {
            let mut children = format!("{}?", self.namespaces().await?);
            if !parent.is_empty() {
                children += &format!("parent={}&", self.joined(&parent).await?);
                for table in self.list(&format!("{}?", self.tables(&parent).await?), "identifiers").await? {
                    let name = Name::new(&parent, table["name"].as_str().unwrap_or_default());
                    let table = self.unless_foreign(self.describe(&name).await?)?;
                    found.extend(table["metadata"]["properties"].get(property).map(|_| name));
                }
            }
            let children = self.list(&children, "namespaces").await?.into_iter();
            // A catalog without nested namespaces can ignore `parent`.
            parents.extend(
                children
                    .filter_map(|it| serde_json::from_value::<Vec<String>>(it).ok())
                    .filter(|it| it.len() > parent.len()),
            );
        }
        Ok(found)
    }

    /// A listing that is forbidden is a fault, because it could hide a table of the connector.
    async fn list(&self, path: &str, member: &str) -> Result<Vec<Json>, Fault> {
        let (mut entries, mut next) = (Vec::new(), Some(path.trim_end_matches(['?', '&']).to_owned()));
        while let Some(page) = next {
            let page = self.accepted(self.send(&page, None).await?)?;
            entries.extend(page[member].as_array().into_iter().flatten().cloned());
            let token = page["next-page-token"].as_str().filter(|token| !token.is_empty());
            next = token.map(|token| format!("{path}pageToken={}", escaped(token)));
        }
        Ok(entries)
    }

    /// Null for a table that the connector cannot load, and therefore does not write.
    fn unless_foreign(&self, answer: Answer) -> Result<Json, Fault> {
        if matches!(answer.0.status(), StatusCode::FORBIDDEN | StatusCode::NOT_FOUND) {
            Ok(Json::Null)
        } else {
            self.accepted(answer)
        }
    }
}
