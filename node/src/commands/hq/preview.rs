//! Previews the changes that a publication would make to a store.
//!
//! The preview assumes that the store has applied all earlier publications. It cannot account for the store's
//! own imports, because head office does not know about them.

use catalog::ImportSummary;
use hq_http::HttpHqLink;
use ledger::{MemoryTables, Proposal, StoreId, StoreView};
use wire::{HqPublication, HqRecord};

#[derive(Default)]
pub struct Preview {
    tables: MemoryTables,
    last: u64,
}

impl Preview {
    /// Builds a preview by replaying everything that head office has published to a store.
    pub async fn load(office: &HttpHqLink, store: StoreId) -> anyhow::Result<Preview> {
        let mut preview = Preview::default();
        let lane = ledger::LaneId([0; 16]);
        let (name, lane_name, peer) = Default::default();
        let create = Proposal::CreateStore {
            store,
            name,
            lane,
            lane_name,
            peer,
            supports: ledger::CLUSTER_VERSION,
        };
        ledger::apply(&mut preview.tables, 0, &create)?;
        while let Some(publication) = office.peek_publication(store, preview.last).await? {
            preview.apply_publication(publication)?;
            if preview.last.is_multiple_of(100) {
                eprintln!("comparing with publication {} …", preview.last);
            }
        }
        Ok(preview)
    }

    /// Applies `records` as the next publication and summarizes the changes. The summary's notes list the
    /// records that the store would skip.
    pub fn apply_records(&mut self, records: Vec<HqRecord>) -> anyhow::Result<ImportSummary> {
        self.apply_publication(HqPublication {
            number: self.last + 1,
            author: String::new(),
            at_ms: 0,
            records,
        })
    }

    fn apply_publication(&mut self, publication: HqPublication) -> anyhow::Result<ImportSummary> {
        let after = std::mem::replace(&mut self.last, publication.number);
        let store = StoreView::new(&self.tables);
        let (edit, mut summary) = lane::validation::publication_edit(publication, after, &store)?;
        let reasons = edit.skipped.iter();
        summary.notes.extend(
            reasons.map(|reason| format!("Skipped unless a store has the record: {reason}")),
        );
        ledger::apply_edit(&mut self.tables, self.last, edit, 0)?.map_err(anyhow::Error::msg)?;
        Ok(summary)
    }
}
