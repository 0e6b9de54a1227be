//! The stylesheet, scripts and fonts. They are part of the binary, so the pages need no internet.

use std::sync::LazyLock;

use crate::PageReply;

/// Each file's name, content type and content.
static FILES: &[(&str, &str, &[u8])] = &[
    (
        "scan.js",
        "text/javascript",
        include_bytes!("../assets/scan.js"),
    ),
    (
        "office.css",
        "text/css",
        include_bytes!("../assets/office.css"),
    ),
    (
        "office.js",
        "text/javascript",
        include_bytes!("../assets/office.js"),
    ),
    (
        "htmx.js",
        "text/javascript",
        include_bytes!("../assets/htmx.min.js"),
    ),
    (
        "icon.svg",
        "image/svg+xml",
        include_bytes!("../assets/icon.svg"),
    ),
    (
        "regular.ttf",
        "font/ttf",
        include_bytes!("../../../../ui/assets/fonts/Roboto-Regular.ttf"),
    ),
    (
        "medium.ttf",
        "font/ttf",
        include_bytes!("../../../../ui/assets/fonts/Roboto-Medium.ttf"),
    ),
    ("icons.ttf", "font/ttf", lucide_icons::LUCIDE_FONT_BYTES),
];

/// A hash of all files. It is part of their URLs, so browsers can keep them until the next release.
static VERSION: LazyLock<String> = LazyLock::new(|| {
    let mut hasher = blake3::Hasher::new();
    for (_, _, content) in FILES {
        hasher.update(content);
    }
    hex::encode(&hasher.finalize().as_bytes()[..6])
});

pub(crate) fn url(name: &str) -> String {
    format!("/assets/{}/{name}", *VERSION)
}

pub(crate) fn find(path: &str) -> Option<PageReply> {
    let (version, name) = path.strip_prefix("/assets/")?.split_once('/')?;
    let (_, content_type, content) = FILES.iter().find(|file| file.0 == name)?;
    let reply = PageReply::bytes(content_type, *content);
    Some(if version == *VERSION {
        reply.cached()
    } else {
        reply
    })
}
