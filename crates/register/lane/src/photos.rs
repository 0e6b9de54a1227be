//! Fetches the photos that the store's records name, and gives head office those that it lacks.
//!
//! A file is checked against its digest, so any peer may supply it. Nothing waits for a photo.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use catalog::{PhotoDigest, PhotoFile, Reference};
use providers::{StreamClass, run_on_worker};
use sync::{HqLink, TopicWatch};
use wire::{HqPhotoRequest, LaneRequest, LaneResponse, PHOTO_OFFERS_MAX, PHOTOS_PER_MESSAGE_MAX};

use crate::shared::Core;

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The longest pause between searches for a photo that nobody had. Its only copy may be on a lane that is off.
const RETRY_MAX: Duration = Duration::from_secs(300);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// The pause after each message's worth of files, which leaves the disk and the network to the sales.
const PAUSE: Duration = Duration::from_millis(20);

impl Core {
    /// Reads those of the photos that this lane has. An unreadable one counts as missing, and is fetched again.
    pub(crate) async fn read_photos(&self, mut digests: Vec<PhotoDigest>) -> Vec<PhotoFile> {
        digests.truncate(PHOTOS_PER_MESSAGE_MAX);
        let disk = self.disk.clone();
        let wanted = digests.clone();
        let work = async move {
            wanted
                .into_iter()
                .filter_map(|it| storage::read_photo(&*disk, it).ok()?)
                .collect()
        };
        let files: Vec<PhotoFile> = run_on_worker(&self.disk, "photos", work)
            .await
            .unwrap_or_default();

        if files.len() < digests.len() {
            let read = BTreeSet::from_iter(files.iter().map(PhotoFile::digest));
            self.photos.send_if_modified(|held| {
                let lost = digests
                    .iter()
                    .filter(|it| !read.contains(it) && held.remove(it));
                lost.count() > 0
            });
        }
        files
    }

    /// Stores photos durably.
    pub(crate) async fn keep_photos(&self, files: Vec<PhotoFile>) -> Result<(), String> {
        let digests = Vec::from_iter(files.iter().map(PhotoFile::digest));
        let disk = self.disk.clone();
        let work = async move {
            files
                .iter()
                .try_for_each(|it| storage::write_photo(&*disk, it))
        };
        let written = run_on_worker(&self.disk, "photos", work).await;
        written
            .map_err(|error| error.to_string())?
            .map_err(|error| error.to_string())?;

        self.photos.send_modify(|held| held.extend(digests));
        Ok(())
    }

    /// Looks for photos on this lane's disk, at each peer and at head office.
    async fn obtain_photos(&self, mut missing: BTreeSet<PhotoDigest>) {
        for file in self.read_photos(missing.iter().copied().collect()).await {
            missing.remove(&file.digest());
            self.photos
                .send_modify(|held| _ = held.insert(file.digest()));
        }

        let mut found = Vec::new();
        for peer in self.connected_members() {
            if missing.is_empty() {
                break;
            }

            let request = LaneRequest::Photos(missing.iter().copied().collect());
            if let Ok(LaneResponse::Photos(files)) = self
                .rpc
                .call(&peer, StreamClass::Snapshot, request, REQUEST_TIMEOUT)
                .await
            {
                found.extend(files.into_iter().filter(|it| missing.remove(&it.digest())));
            }
        }

        if !missing.is_empty()
            && let Some(link) = self.hq.link()
        {
            let request = HqPhotoRequest {
                wanted: missing.iter().copied().collect(),
                ..HqPhotoRequest::default()
            };
            if let Some(Ok(response)) = self
                .timeout(
                    REQUEST_TIMEOUT,
                    link.exchange_photos(self.identity.store, request),
                )
                .await
            {
                found.extend(
                    response
                        .files
                        .into_iter()
                        .filter(|it| missing.remove(&it.digest())),
                );
            }
        }

        if !found.is_empty()
            && let Err(error) = self.keep_photos(found).await
        {
            tracing::debug!(error, "failed to store photos");
        }
    }

    fn missing_photos(&self, named: &BTreeSet<PhotoDigest>) -> Vec<PhotoDigest> {
        named.difference(&self.photos.borrow()).copied().collect()
    }
}

/// Keeps this lane supplied with every photo of the store's items.
pub(crate) async fn fetch(core: Core) {
    let mut wakeups = core.replica.wakeups();
    let mut named = BTreeSet::new();
    let mut searched = None;
    let mut retry_at = Duration::ZERO;
    let mut backoff = POLL_INTERVAL;

    loop {
        // A new peer may have what the others lacked.
        let state = core
            .tentative
            .view(|store| Ok(store.version()))
            .ok()
            .zip(Some(core.connected_members()));
        if state != searched
            && let Ok(digests) = core.tentative.view(|store| store.photo_digests())
        {
            named = digests;
            searched = state;
            retry_at = Duration::ZERO;
            backoff = POLL_INTERVAL;
        }

        if core.clock.monotonic_time() >= retry_at {
            for page in core.missing_photos(&named).chunks(PHOTOS_PER_MESSAGE_MAX) {
                core.obtain_photos(page.iter().copied().collect()).await;
                core.clock.sleep(PAUSE).await;
            }
            backoff = RETRY_MAX.min(backoff * 2);
            retry_at = core.clock.monotonic_time() + backoff;
        }

        let is_complete = named.is_subset(&core.photos.borrow());
        wakeups.next_turn(POLL_INTERVAL, !is_complete).await;
    }
}

/// Offers each of this lane's photos to head office once, while this lane is syncing.
pub(crate) async fn upload(core: Core, link: Arc<dyn HqLink>, mut topic: TopicWatch) {
    let mut held = core.photos.subscribe();
    let mut delivered = BTreeSet::new();

    while topic.connected().await {
        let page = Vec::from_iter(
            held.borrow_and_update()
                .difference(&delivered)
                .copied()
                .take(PHOTO_OFFERS_MAX),
        );
        if page.is_empty() {
            let _ = held.changed().await;
        } else if deliver(&core, &*link, &page).await.is_some() {
            delivered.extend(page);
        } else {
            core.clock.sleep(REQUEST_TIMEOUT).await;
        }
    }
}

async fn deliver(core: &Core, link: &dyn HqLink, offered: &[PhotoDigest]) -> Option<()> {
    let send = |request| {
        core.timeout(
            REQUEST_TIMEOUT,
            link.exchange_photos(core.identity.store, request),
        )
    };

    let offer = HqPhotoRequest {
        offered: offered.to_vec(),
        ..HqPhotoRequest::default()
    };
    for page in send(offer)
        .await?
        .ok()?
        .missing
        .chunks(PHOTOS_PER_MESSAGE_MAX)
    {
        let files = core.read_photos(page.to_vec()).await;
        send(HqPhotoRequest {
            files,
            ..HqPhotoRequest::default()
        })
        .await?
        .ok()?;
    }
    Some(())
}
