//! Journals head office's publications as change sets. This needs no quorum, and it is harmless for several
//! lanes to journal the same publication.

use async_trait::async_trait;
use ledger::{StoreId, StoreView, TableError};
use sync::{CommittedStateError, PublicationSink};
use wire::HqPublication;

use crate::edits;
use crate::head_office::validation;
use crate::register::RegisterHandle;

/// Applies publications to this lane's tentative state.
pub struct PublicationJournal(pub RegisterHandle);

fn sink_error(error: impl ToString) -> CommittedStateError {
    CommittedStateError(error.to_string())
}

impl PublicationJournal {
    fn read<T>(
        &self,
        read: impl FnOnce(&StoreView<'_>) -> Result<T, TableError>,
    ) -> Result<T, CommittedStateError> {
        let tentative = &self.0.sources.core.tentative;
        let result = tentative.read(|tables| read(&StoreView::new(tables)));
        result.map_err(sink_error)?.map_err(sink_error)
    }
}

#[async_trait]
impl PublicationSink for PublicationJournal {
    fn last_applied(&self) -> Result<Option<(StoreId, u64)>, CommittedStateError> {
        self.read(|view| {
            let Some(store) = view.store()? else {
                return Ok(None);
            };
            Ok(Some((store.store, view.applied_publications()?.last)))
        })
    }

    async fn apply_publication(
        &self,
        after: u64,
        publication: HqPublication,
    ) -> Result<(), CommittedStateError> {
        let number = publication.number;
        let (edit, _) =
            self.read(|store| validation::publication_edit(publication, after, store))?;
        edits::submit(&self.0, edit).await.map_err(sink_error)?;
        // An error makes the downloader back off instead of journaling the publication again at once.
        match self.last_applied()? {
            Some((_, last)) if last >= number => Ok(()),
            _ => Err(sink_error(format!(
                "publication {number} did not take effect"
            ))),
        }
    }
}
