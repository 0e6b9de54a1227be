//! All randomness in a simulation, derived from one seed.
//!
//! Invariant: the random numbers used by one component never affect another. Each component forks its own
//! generator by name, so adding a random choice changes only that component's part of a run.

use std::time::Duration;

use parking_lot::Mutex;
use providers::Random;

/// A seeded random number generator. It is not suitable for generating secrets.
///
/// The algorithm is xoshiro256** (Blackman and Vigna, "Scrambled linear pseudorandom number generators",
/// 2018). Its state is initialized with SplitMix64 (Steele, Lea and Flood, 2014).
#[derive(Clone, Debug)]
pub struct SimRng {
    seed: u64,
    state: [u64; 4],
}

impl Default for SimRng {
    fn default() -> SimRng {
        SimRng::new(0)
    }
}

fn split_mix(state: &mut u64) -> u64 {
    *state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
    scramble(*state)
}

/// The finalizer of SplitMix64.
pub fn scramble(mut z: u64) -> u64 {
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

impl SimRng {
    pub fn new(seed: u64) -> SimRng {
        let mut mix = seed;
        let state = std::array::from_fn(|_| split_mix(&mut mix));
        SimRng { seed, state }
    }

    /// Creates the generator for a named component. The result depends only on this generator's seed and the
    /// name, not on its current state.
    pub fn fork(&self, part: &str) -> SimRng {
        // FNV-1a, 64 bits.
        let name = part.bytes().fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| {
            (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3)
        });
        SimRng::new(self.seed ^ name.rotate_left(17))
    }

    pub fn next_u64(&mut self) -> u64 {
        let [a, b, c, d] = &mut self.state;
        let drawn = b.wrapping_mul(5).rotate_left(7).wrapping_mul(9);
        let shifted = *b << 17;
        *c ^= *a;
        *d ^= *b;
        *b ^= *c;
        *a ^= *d;
        *c ^= shifted;
        *d = d.rotate_left(45);
        drawn
    }

    /// Returns a number from `low` to `high` inclusive. Modulo bias does not matter here.
    pub fn between(&mut self, low: u64, high: u64) -> u64 {
        assert!(low <= high, "invalid range: {low} to {high}");
        match (high - low).checked_add(1) {
            Some(width) => low + self.next_u64() % width,
            None => self.next_u64(),
        }
    }

    /// Returns a number in an inclusive range.
    pub fn within(&mut self, (low, high): (u64, u64)) -> u64 {
        self.between(low, high)
    }

    /// Returns a duration in an inclusive range of milliseconds.
    pub fn millis(&mut self, range_ms: (u64, u64)) -> Duration {
        Duration::from_millis(self.within(range_ms))
    }

    /// Returns a number from `-max` to `max`.
    pub fn around_zero(&mut self, max: u64) -> i64 {
        self.between(0, 2 * max) as i64 - max as i64
    }

    /// Returns one of two values, with equal probability.
    pub fn either<T>(&mut self, one: T, other: T) -> T {
        if self.chance_permille(500) {
            one
        } else {
            other
        }
    }

    /// Returns one of `items`. Nothing is drawn if there are none.
    pub fn take_one<T>(&mut self, mut items: Vec<T>) -> Option<T> {
        (!items.is_empty()).then(|| items.swap_remove(self.pick_index(items.len())))
    }

    /// Returns a random index below `len`, which must not be 0.
    pub fn pick_index(&mut self, len: usize) -> usize {
        assert!(len > 0, "nothing to choose from");
        (self.next_u64() % len as u64) as usize
    }

    pub fn chance_permille(&mut self, permille: u64) -> bool {
        self.between(1, 1000) <= permille
    }

    pub fn pick<'a, T>(&mut self, from: &'a [T]) -> &'a T {
        &from[self.pick_index(from.len())]
    }

    pub fn shuffle<T>(&mut self, items: &mut [T]) {
        for last in (1..items.len()).rev() {
            items.swap(last, self.pick_index(last + 1));
        }
    }
}

/// A lane's source of randomness.
pub struct SimRandom(Mutex<SimRng>);

impl SimRandom {
    pub fn new(rng: SimRng) -> SimRandom {
        SimRandom(Mutex::new(rng))
    }
}

impl Random for SimRandom {
    fn fill(&self, bytes: &mut [u8]) {
        let mut rng = self.0.lock();
        for chunk in bytes.chunks_mut(8) {
            chunk.copy_from_slice(&rng.next_u64().to_le_bytes()[..chunk.len()]);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn xoshiro_matches_the_reference_output() {
        // The reference implementation's first outputs for the state 1, 2, 3, 4.
        let mut rng = SimRng {
            seed: 0,
            state: [1, 2, 3, 4],
        };
        let drawn: Vec<u64> = (0..4).map(|_| rng.next_u64()).collect();
        assert_eq!(drawn, [11520, 0, 1_509_978_240, 1_215_971_899_390_074_240]);
    }

    #[test]
    fn a_fork_does_not_depend_on_earlier_draws() {
        let mut rng = SimRng::new(7);
        let before = rng.fork("net").next_u64();
        rng.next_u64();
        assert_eq!(rng.fork("net").next_u64(), before);
        assert_ne!(rng.fork("disk").next_u64(), before);
    }
}
