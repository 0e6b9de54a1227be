//! Randomness for identifiers and jitter. It must never influence a price or the replicated state.

use std::sync::Arc;

/// A source of random bytes: the operating system's generator in production, a seeded one in the simulator.
pub trait Random: Send + Sync + 'static {
    fn fill(&self, bytes: &mut [u8]);

    fn next_u64(&self) -> u64 {
        let mut bytes = [0; 8];
        self.fill(&mut bytes);
        u64::from_le_bytes(bytes)
    }

    fn next_id(&self) -> [u8; 16] {
        let mut bytes = [0; 16];
        self.fill(&mut bytes);
        bytes
    }
}

pub type SharedRandom = Arc<dyn Random>;
