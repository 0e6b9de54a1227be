//! The photos of items, each in a file that is named after its digest.
//!
//! A file is never changed or removed, so a change that is undone finds its photo again.

use catalog::{PhotoDigest, PhotoFile};
use providers::Disk;

use crate::Result;

pub(crate) const PHOTOS_FOLDER: &str = "photos";
pub(crate) const PHOTO_SUFFIX: &str = ".jpg";

/// Reads a photo. A damaged one counts as missing, so that it is fetched again.
pub fn read_photo(disk: &dyn Disk, digest: PhotoDigest) -> Result<Option<PhotoFile>> {
    let bytes = disk.read(&format!("{digest}{PHOTO_SUFFIX}"))?;
    Ok(bytes.and_then(|bytes| PhotoFile::verified(bytes, digest)))
}

/// Stores a photo durably.
pub fn write_photo(disk: &dyn Disk, photo: &PhotoFile) -> Result<()> {
    Ok(disk.write(&format!("{}{PHOTO_SUFFIX}", photo.digest()), photo.bytes())?)
}
