//! What the library cannot do with a listing: skip the objects of other programs, and read storage classes. Extensions of its request and
//! its answer carry these past it.

use std::collections::BTreeSet;

use quick_xml::escape::unescape;
use remote_storage::Key;

use super::refusal::elements;

/// Marks the request for a listing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Listing {
    Plain,
    /// S3 also says which objects are thawed. Not every store knows this header.
    WithRestoreStatus,
}

/// The keys of the objects in a listing that cannot be read at once.
#[derive(Clone, Debug, Default)]
pub(super) struct Frozen(pub(super) BTreeSet<String>);

/// Removes the objects whose names, after `root`, are not keys. The library would fail the whole page for `a//b`, and would report `a/` and
/// `/a` as the object `a`. An entry that cannot be read stays, so that the library reports it.
pub(super) fn sift(xml: &str, root: &str) -> (String, Frozen) {
    let (start, end, name) = match xml.contains("<Blob>") {
        true => ("<Blob>", "</Blob>", "Name"),
        false => ("<Contents>", "</Contents>", "Key"),
    };
    let mut parts = xml.split(start);
    let (mut sifted, mut frozen) = (parts.next().unwrap_or_default().to_owned(), Frozen::default());
    for part in parts {
        let name = elements(part, name).next().and_then(|name| unescape(name).ok());
        // Some stores drop the root from the names.
        match (name.map(|name| Key::new(name.strip_prefix(root).unwrap_or(&name))), part.split_once(end)) {
            (Some(None), Some((_, after))) => sifted.push_str(after),
            (key, _) => {
                frozen.0.extend(key.flatten().filter(|_| is_frozen(part)).map(|key| key.to_string()));
                sifted.extend([start, part]);
            }
        }
    }
    (sifted, frozen)
}

/// The class ARCHIVE of GCS is read at once.
fn is_frozen(entry: &str) -> bool {
    let first = |name| elements(entry, name).next();
    matches!(first("StorageClass"), Some("GLACIER" | "DEEP_ARCHIVE")) && first("RestoreExpiryDate").is_none()
        || first("AccessTier") == Some("Archive")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_classes_that_need_thawing_are_frozen() {
        let classes = ["STANDARD", "GLACIER_IR", "GLACIER", "ARCHIVE", "DEEP_ARCHIVE"];
        let s3 = classes.map(|it| {
            format!("<Contents><Key>/r&amp;d/{it}</Key><StorageClass>{it}</StorageClass></Contents>")
        });
        assert_eq!(Vec::from_iter(sift(&s3.concat(), "/").1.0), ["r&d/DEEP_ARCHIVE", "r&d/GLACIER"]);
        let azure = ["Cold", "Archive"]
            .map(|it| format!("<Blob><Name>{it}</Name><AccessTier>{it}</AccessTier></Blob>"));
        assert_eq!(Vec::from_iter(sift(&azure.concat(), "").1.0), ["Archive"]);
    }

    #[test]
    fn a_store_may_list_a_name_without_its_root() {
        let xml = "<Contents><Key>/a</Key></Contents><Contents><Key>b</Key></Contents>";
        assert_eq!(sift(xml, "/").0, xml);
    }

    #[test]
    fn an_entry_that_cannot_be_read_is_not_skipped() {
        for xml in ["<Contents><Key>a&b</Key></Contents>", "<Contents></Contents>", "<Blob><Name>a//b</Name>"]
        {
            assert_eq!(sift(xml, "").0, xml);
        }
    }
}
