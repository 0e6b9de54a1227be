//! An item's picture: its photo, or else the image or initials that the checkout window shows.

use api::images::{image_for_item, image_named, initials};
use catalog::{Item, ItemPhoto, PhotoDigest, PhotoFile, Record};
use maud::{Html, html};

use super::{requested, view_url};
use crate::{Cx, Icon, OfficeError, OfficeResult, PageReply, PageResult, form, t, widgets};

/// Renders an item's picture, which screen readers skip.
pub fn picture(cx: &Cx, item: &Item) -> Html {
    // A photo that cannot be read is no reason to fail a page.
    let digest = cx.photo(&item.id).unwrap_or_default();
    html! {
        @if let Some(digest) = digest {
            img.picture.photo alt="" src=(cx.url("/items/photo", &[("v", &digest.to_string()), ("scope", "")]));
        } @else if let Some(image) = image_for_item(&item.description, cx.site.settings.language) {
            img.picture alt="" src=(cx.url("/items/image", &[("name", image.name), ("scope", "")]));
        } @else {
            span.picture aria-hidden="true" data-initials=(initials(&item.description)) {}
        }
    }
}

pub(super) fn image(cx: &Cx) -> PageResult {
    let image = image_named(cx.param("name")).ok_or(OfficeError::NotFound)?;
    Ok(PageReply::bytes("image/png", image.png).cached())
}

pub(super) fn photo(cx: &Cx) -> PageResult {
    let digest = PhotoDigest::parse(cx.param("v")).ok_or(OfficeError::NotFound)?;
    let file = cx.photo_file(digest)?.ok_or(OfficeError::NotFound)?;
    Ok(PageReply::bytes("image/jpeg", file.bytes().to_vec()).cached())
}

/// Renders the buttons that change a photo. The script scales the chosen file down and submits it.
pub(super) fn buttons(cx: &Cx, item: &Item) -> OfficeResult<Html> {
    let url = |remove| cx.url("/items/photo", &[("id", &item.id.0), ("remove", remove)]);
    let has_photo = cx.photo(&item.id)?.is_some();
    Ok(html! {
        (form::upload(&url(""), html! {
            label.btn.s.file-button {
                (widgets::icon(Icon::Camera))
                (t!(cx, if has_photo { "items-photo-change" } else { "items-photo-add" }))
                input type="file" name="photo" accept="image/*"
                    data-photo-side=(PhotoFile::SIDE_MAX) data-photo-bytes=(PhotoFile::BYTES_MAX);
            }
        }))
        @if has_photo { (cx.action_button(&url("yes"), "items-photo-remove")) }
        @if let Some(error) = cx.error("photo") { p.error role="alert" { (error) } }
    })
}

pub(super) fn save(cx: &Cx) -> PageResult {
    let item = requested(cx, "id")?;
    let file = cx
        .file("photo")
        .and_then(|it| PhotoFile::new(it.bytes.clone()));
    let photo = ItemPhoto {
        item: item.id.clone(),
        digest: file.as_ref().map(PhotoFile::digest),
    };
    match file {
        Some(file) => cx.keep_photo(file)?,
        None if cx.has("remove") => {}
        None => cx.reject("photo", "items-photo-bad"),
    }

    let message = t!(cx, "items-saved", name = item.description);
    cx.save_record(
        Record::Photo(photo),
        &view_url(cx, &item),
        message,
        super::view::page,
    )
}
