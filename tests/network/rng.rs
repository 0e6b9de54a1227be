//! A small seeded random number generator.

/// xorshift64*; source: Vigna, "An experimental exploration of Marsaglia's xorshift generators".
pub struct Xorshift(u64);

impl Xorshift {
    pub fn new(seed: u64) -> Xorshift {
        // A zero state would only ever produce zeros.
        Xorshift(seed.max(1))
    }

    pub fn next_below(&mut self, limit: u64) -> u64 {
        self.0 ^= self.0 >> 12;
        self.0 ^= self.0 << 25;
        self.0 ^= self.0 >> 27;
        self.0.wrapping_mul(0x2545_F491_4F6C_DD1D) % limit
    }

    pub fn next_bytes(&mut self, count: usize) -> Vec<u8> {
        (0..count).map(|_| self.next_below(256) as u8).collect()
    }
}
