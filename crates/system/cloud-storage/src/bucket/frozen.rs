//! The storage classes in a listing, which the library does not read. Extensions of its request and its answer carry them past it.

use types::SortedSet;

use super::refusal::elements;

/// As stores write them; the ampersand is last.
const ENTITIES: [(&str, &str); 7] = [
    ("&lt;", "<"),
    ("&gt;", ">"),
    ("&quot;", "\""),
    ("&#34;", "\""),
    ("&apos;", "'"),
    ("&#39;", "'"),
    ("&amp;", "&"),
];

/// Marks the request for a listing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Listing {
    Plain,
    /// S3 also says which objects are thawed. Not every store knows this header.
    WithRestoreStatus,
}

/// The keys of the objects in a listing that cannot be read at once.
#[derive(Clone, Debug, Default)]
pub(super) struct Frozen(pub(super) SortedSet<String>);

impl Frozen {
    pub(super) fn of_listing(xml: &str) -> Self {
        let first = |entry, name| elements(entry, name).next();
        // The class ARCHIVE of GCS is read at once.
        let of_s3 = xml.split("<Contents>").skip(1).filter(|entry| {
            matches!(first(*entry, "StorageClass"), Some("GLACIER" | "DEEP_ARCHIVE"))
                && first(*entry, "RestoreExpiryDate").is_none()
        });
        let of_azure =
            xml.split("<Blob>").skip(1).filter(|entry| first(*entry, "AccessTier") == Some("Archive"));
        let names =
            of_s3.filter_map(|it| first(it, "Key")).chain(of_azure.filter_map(|it| first(it, "Name")));
        Self(names.map(key_of).collect())
    }
}

fn key_of(name: &str) -> String {
    let name = name.trim_start_matches('/').to_owned();
    ENTITIES.iter().fold(name, |name, (entity, text)| name.replace(entity, text))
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
        assert_eq!(Vec::from_iter(Frozen::of_listing(&s3.concat()).0), ["r&d/DEEP_ARCHIVE", "r&d/GLACIER"]);
        let azure = ["Cold", "Archive"]
            .map(|it| format!("<Blob><Name>{it}</Name><AccessTier>{it}</AccessTier></Blob>"));
        assert_eq!(Vec::from_iter(Frozen::of_listing(&azure.concat()).0), ["Archive"]);
    }
}
