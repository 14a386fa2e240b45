//! The style sheet, the script and the icon, which are compiled into the program.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::LazyLock;

use web_api::{Response, StatusCode, header};

use crate::response;

const ASSETS: [(&str, &str, &str); 3] = [
    ("console.css", "text/css; charset=utf-8", include_str!("../../assets/console.css")),
    ("console.js", "text/javascript; charset=utf-8", include_str!("../../assets/console.js")),
    ("icon.svg", "image/svg+xml", include_str!("../../assets/icon.svg")),
];

/// A hash of the assets, for their URLs. The hash changes with the content, so browsers may cache the assets.
static VERSION: LazyLock<u64> = LazyLock::new(|| {
    let mut hasher = DefaultHasher::new();
    ASSETS.hash(&mut hasher);
    hasher.finish()
});

pub(super) fn href(base: &str, name: &str) -> String {
    format!("{base}/assets/{name}?{:x}", *VERSION)
}

pub(crate) fn find(path: &str) -> Option<Response> {
    let name = path.strip_prefix("/assets/")?;
    let (_, content_type, text) = ASSETS.into_iter().find(|(known, ..)| *known == name)?;
    let response = response::whole(StatusCode::OK, content_type, text);
    Some(response::with(response, header::CACHE_CONTROL, "max-age=31536000, immutable"))
}
