//! Keeps the photos of items, to which records refer by digest.

use std::collections::BTreeSet;

use catalog::{PhotoDigest, PhotoFile};
use wire::{HqPhotoRequest, HqPhotoResponse, PHOTO_OFFERS_MAX, PHOTOS_PER_MESSAGE_MAX};

use crate::error::bail;
use crate::sql::params;
use crate::{HeadOffice, Result};

impl HeadOffice {
    /// Stores the request's files, and says which of its photos head office has and lacks.
    pub async fn exchange_photos(&self, request: HqPhotoRequest) -> Result<HqPhotoResponse> {
        let HqPhotoRequest {
            wanted,
            offered,
            files,
        } = request;
        if wanted.len().max(files.len()) > PHOTOS_PER_MESSAGE_MAX
            || offered.len() > PHOTO_OFFERS_MAX
        {
            bail!(Invalid, "the request has too many photos");
        }

        if !files.is_empty() {
            let sql = "INSERT INTO photo (digest, jpeg) VALUES ($1, $2) ON CONFLICT DO NOTHING";
            self.write(move |tx| {
                tx.run_each(
                    sql,
                    files
                        .iter()
                        .map(|it| params![it.digest().0, it.bytes().to_vec()]),
                )
            })
            .await?;
        }

        self.read(move |tx| {
            let each =
                |digests: &[PhotoDigest]| Vec::from_iter(digests.iter().map(|it| params![it.0]));
            let files = tx
                .fetch_each::<Vec<u8>>("SELECT jpeg FROM photo WHERE digest = $1", each(&wanted))?;
            let held = tx.fetch_each::<[u8; 32]>(
                "SELECT digest FROM photo WHERE digest = $1",
                each(&offered),
            )?;
            let held = BTreeSet::from_iter(held);

            Ok(HqPhotoResponse {
                files: files.into_iter().filter_map(PhotoFile::new).collect(),
                missing: offered
                    .iter()
                    .copied()
                    .filter(|it| !held.contains(&it.0))
                    .collect(),
            })
        })
        .await
    }
}
