//! Chooses the shape of each basket: its number of lines and the quantity on each line. Shapes come from a
//! file of real baskets or from the RNG.
//!
//! Invariant: a seed and a file fully determine a run, and without a file nothing outside the simulation is
//! read. The file is set once, before the first simulation, and is included in the replay command. The
//! simulation always chooses the items and the time of each sale itself.

use std::path::Path;
use std::sync::OnceLock;

use anyhow::{Context as _, Result, anyhow, ensure};
use money::Currency;
use workload::baskets::read_baskets;

use crate::random::SimRng;
use crate::scenario::CountRange;

/// The maximum quantity on a line. Larger real quantities (fuel, coins) are capped at this value.
const QUANTITY_MAX: u32 = 24;

/// A list of baskets, shortest first. Each basket is a list of the quantities on its lines.
type Shapes = Vec<Vec<u32>>;

/// The path of the baskets file and the shapes read from it.
static FILE: OnceLock<(String, Shapes)> = OnceLock::new();

/// Loads the basket shapes for every simulation in this process.
///
/// The file is CSV, optionally gzipped, in the format that the demo's robots use. Fails if the file is
/// unreadable or invalid.
pub fn load_shapes(path: &Path) -> Result<()> {
    let name = path.display().to_string();
    let bytes = std::fs::read(path).with_context(|| format!("cannot read {name}"))?;
    let shapes = shapes(&bytes).with_context(|| name.clone())?;
    FILE.set((name, shapes))
        .map_err(|_| anyhow!("basket shapes have already been loaded"))
}

fn shapes(bytes: &[u8]) -> Result<Shapes> {
    let file = read_baskets(bytes, Currency::USD).map_err(|problems| {
        let first = problems.first().map(ToString::to_string);
        anyhow!(first.unwrap_or_default())
    })?;
    let shapes = file.baskets.iter().map(|basket| {
        let pieces = basket.lines.iter().filter_map(|line| line.piece_count());
        pieces.map(|pieces| pieces.min(QUANTITY_MAX)).collect()
    });
    let mut shapes: Shapes = shapes.collect();
    shapes.retain(|shape| !shape.is_empty());
    ensure!(!shapes.is_empty(), "the file contains no baskets");
    shapes.sort_by_key(Vec::len);
    Ok(shapes)
}

/// Returns the path of the baskets file, or `None` if shapes are random.
pub fn loaded_file_path() -> Option<&'static str> {
    FILE.get().map(|(name, _)| name.as_str())
}

/// Returns the `--baskets` argument for the replay command, or an empty string if there is no file.
pub fn replay_argument() -> String {
    loaded_file_path().map_or_else(String::new, |name| format!(" --baskets {name}"))
}

/// Returns the quantity on each line of the next basket.
///
/// This picks a real basket whose line count is within `lines`. If there is none, the line count is random
/// and every quantity is `None`.
pub fn next_quantities(rng: &mut SimRng, lines: CountRange) -> Vec<Option<u32>> {
    let real = FILE.get().map(|(_, shapes)| shapes_in_range(shapes, lines));
    match real.filter(|shapes| !shapes.is_empty()) {
        Some(shapes) => rng.pick(shapes).iter().copied().map(Some).collect(),
        None => vec![None; rng.between(lines.0, lines.1) as usize],
    }
}

/// Returns the shapes whose line count is within the given range.
fn shapes_in_range(
    shapes: &[Vec<u32>],
    CountRange(min_lines, max_lines): CountRange,
) -> &[Vec<u32>] {
    let from = shapes.partition_point(|shape| (shape.len() as u64) < min_lines);
    let to = shapes.partition_point(|shape| shape.len() as u64 <= max_lines);
    shapes.get(from..to).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn selects_only_baskets_of_an_allowed_length() {
        let all: Shapes = [1, 1, 2, 4, 7].map(|lines| vec![1; lines]).into();
        let check = |fewest, most, expected: &[usize]| {
            let lengths: Vec<usize> = shapes_in_range(&all, CountRange(fewest, most))
                .iter()
                .map(Vec::len)
                .collect();
            assert_eq!(lengths, expected, "{fewest} to {most}");
        };
        check(1, 12, &[1, 1, 2, 4, 7]);
        check(2, 4, &[2, 4]);
        check(3, 3, &[]);
        check(8, 12, &[]);
    }

    #[test]
    fn reads_lines_and_quantities_from_the_file() {
        let file = "basket_id,household_id,store_id,transaction_timestamp,product_id,quantity,\
                    sales_value,retail_disc\n\
                    1,,3,2017-01-01 18:24:46,11,2,7.38,0.0\n\
                    1,,3,2017-01-01 18:24:46,12,500,5.00,0.0\n\
                    2,,3,2017-01-01 18:25:46,13,1,3.77,0.22\n";
        let shapes = shapes(file.as_bytes()).expect("the file is valid");
        assert_eq!(shapes, [vec![1], vec![2, QUANTITY_MAX]]);
    }

    #[test]
    fn shapes_are_random_without_a_file() {
        let basket = next_quantities(&mut SimRng::new(1), CountRange(3, 3));
        assert_eq!(basket, [None; 3]);
        assert_eq!(replay_argument(), "");
        assert!(shapes(b"no baskets").is_err());
    }
}
