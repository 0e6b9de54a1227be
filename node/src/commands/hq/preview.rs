//! What a publication would change in a store that has taken everything from head office so far. What a store has
//! imported by itself, head office does not know.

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
    /// Replays what head office has published to a store.
    pub async fn of(office: &HttpHqLink, store: StoreId) -> anyhow::Result<Preview> {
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
        while let Some(publication) = office.history(store, preview.last).await? {
            preview.take(publication)?;
            if preview.last.is_multiple_of(100) {
                eprintln!("comparing with publication {} …", preview.last);
            }
        }
        Ok(preview)
    }

    /// What these records change after all before them. The notes say what the store would leave out.
    pub fn of_records(&mut self, records: Vec<HqRecord>) -> anyhow::Result<ImportSummary> {
        self.take(HqPublication {
            number: self.last + 1,
            author: String::new(),
            at_ms: 0,
            records,
        })
    }

    fn take(&mut self, publication: HqPublication) -> anyhow::Result<ImportSummary> {
        let after = std::mem::replace(&mut self.last, publication.number);
        let (proposal, mut summary) =
            lane::vet::to_publish(publication, after, &StoreView::new(&self.tables))?;
        ledger::apply(&mut self.tables, self.last, &proposal)?;
        if let Proposal::Publish { left_out, .. } = proposal {
            let reasons = left_out.into_iter();
            summary.notes.extend(
                reasons.map(|reason| format!("Left out unless a store has the record: {reason}")),
            );
        }
        Ok(summary)
    }
}
