//! Summarizes benchmark measurements from lanes, consensus and the simulator in one format, so that they can
//! be compared.
//!
//! This crate takes no measurements itself and never reads a clock.

use std::time::Duration;

use serde::Serialize;
use serde_json::{Value, json};

/// One row of benchmark results. `ratio` is `p50` divided by `baseline`, both of which are in `unit`.
#[derive(Debug, Clone, Serialize)]
pub struct Measurement {
    pub name: String,
    pub unit: &'static str,
    pub n: usize,
    pub p50: f64,
    pub p99: f64,
    pub max: f64,
    pub baseline: Option<f64>,
    pub ratio: Option<f64>,
}

impl Measurement {
    /// Summarizes a set of durations, in milliseconds.
    pub fn from_durations(name: impl Into<String>, samples: &[Duration]) -> Measurement {
        let milliseconds = samples.iter().map(|s| s.as_secs_f64() * 1000.0).collect();
        Measurement::from_samples(name, "ms", milliseconds)
    }

    /// Summarizes samples in the given unit. With no samples, all statistics and `n` are zero.
    pub fn from_samples(
        name: impl Into<String>,
        unit: &'static str,
        mut samples: Vec<f64>,
    ) -> Measurement {
        samples.sort_by(f64::total_cmp);
        let at = |percent| percentile(&samples, percent).unwrap_or(0.0);
        Measurement {
            name: name.into(),
            unit,
            n: samples.len(),
            p50: at(50),
            p99: at(99),
            max: at(100),
            baseline: None,
            ratio: None,
        }
    }

    /// Returns a measurement of a single value.
    pub fn single(name: impl Into<String>, unit: &'static str, value: f64) -> Measurement {
        Measurement::from_samples(name, unit, vec![value])
    }

    /// Compares the median with a baseline in the same unit.
    pub fn against(mut self, baseline: impl Into<Option<f64>>) -> Measurement {
        self.baseline = baseline.into();
        self.ratio = self.baseline.filter(|b| *b > 0.0).map(|b| self.p50 / b);
        self
    }
}

/// Returns the nearest-rank percentile of sorted values, or `None` if there are none. `percent` must be from
/// 1 to 100.
pub fn percentile<T: Copy>(sorted: &[T], percent: usize) -> Option<T> {
    let rank = (sorted.len() * percent).div_ceil(100).max(1);
    sorted.get(rank - 1).copied()
}

/// Describes the current machine, so that measurements from different machines are not compared by accident.
pub fn machine_info() -> Value {
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    json!({
        "os": std::env::consts::OS,
        "arch": std::env::consts::ARCH,
        "cores": cores,
        "cpu": platform::machine::cpu_model(),
        "build": if cfg!(debug_assertions) { "development" } else { "release" },
    })
}

/// Formats measurements as a human-readable table.
pub fn format_table(measurements: &[Measurement]) -> String {
    let mut text = format!(
        "{:<58} {:>8} {:>6} {:>10} {:>10} {:>10} {:>10} {:>6}\n",
        "name", "unit", "n", "p50", "p99", "max", "baseline", "ratio"
    );
    let shown = |value: Option<f64>| value.map_or("-".to_owned(), |v| format!("{v:.2}"));
    for measurement in measurements {
        text.push_str(&format!(
            "{:<58} {:>8} {:>6} {:>10.2} {:>10.2} {:>10.2} {:>10} {:>6}\n",
            measurement.name,
            measurement.unit,
            measurement.n,
            measurement.p50,
            measurement.p99,
            measurement.max,
            shown(measurement.baseline),
            shown(measurement.ratio),
        ));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn computes_statistics_from_the_samples() {
        let samples = (1..=100).rev().map(f64::from).collect();
        let measurement = Measurement::from_samples("x", "ms", samples).against(25.0);
        assert_eq!(
            (measurement.p50, measurement.p99, measurement.max),
            (50.0, 99.0, 100.0)
        );
        assert_eq!(measurement.ratio, Some(2.0));
        assert_eq!(Measurement::from_samples("none", "ms", vec![]).p50, 0.0);
    }

    #[test]
    fn percentile_uses_the_nearest_rank() {
        let check = |count: u64, percent, expected| {
            let sorted: Vec<u64> = (1..=count).collect();
            assert_eq!(percentile(&sorted, percent), expected);
        };
        check(0, 99, None);
        check(1, 50, Some(1));
        check(2, 50, Some(1));
        check(3, 99, Some(3));
        check(100, 99, Some(99));
        check(200, 99, Some(198));
        check(200, 100, Some(200));
    }
}
