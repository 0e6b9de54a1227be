//! The photos of items, which lanes exchange with each other and with head office.

use catalog::{PhotoDigest, PhotoFile};
use serde::{Deserialize, Serialize};

/// The maximum number of files that one message carries or asks for, and of digests that it offers.
pub const PHOTOS_PER_MESSAGE_MAX: usize = 32;
pub const PHOTO_OFFERS_MAX: usize = 1000;

/// One exchange with head office. It is safe to repeat.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqPhotoRequest {
    /// The photos that the store lacks.
    pub wanted: Vec<PhotoDigest>,
    /// Photos that the store has.
    pub offered: Vec<PhotoDigest>,
    /// Photos that head office has said it lacks.
    pub files: Vec<PhotoFile>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqPhotoResponse {
    /// Those of the wanted photos that head office has.
    pub files: Vec<PhotoFile>,
    /// Those of the offered photos that it lacks.
    pub missing: Vec<PhotoDigest>,
}
