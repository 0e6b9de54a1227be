//! The `[hours]` section of a scenario file, and the command line options that resize a scenario.

use anyhow::{Result, bail, ensure};
use serde::{Deserialize, Serialize};

use super::pointless::excessive_permille;
use super::{LANES_MAX, Scenario, SpanRange};

const DAYS_MAX: u32 = 366;
/// The longest trading period, in milliseconds. The rest of the 24 hours is left for closing and the night.
const TRADING_MS_MAX: u64 = 20 * 3_600_000;

/// Opening hours over several days. The scenario's `duration` and faults apply to each day.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct HoursSpec {
    pub days: u32,
    /// The delay before each lane is switched on in the morning or off in the evening.
    pub interval: SpanRange,
    /// The chance that a lane opens in the morning. One lane always does.
    pub open_permille: u64,
    /// If this is not 0, the last lane is a spare that opens only once in so many days, and then is the first to open
    /// and the last to close. Half of the time, it is the only one.
    pub spare_every: u32,
    /// The fraction of mornings on which the lane that closed last is certain to stay off.
    pub last_lane_stays_off_permille: u64,
    /// The chance that a lane closes together with the previous one.
    pub together_permille: u64,
    /// The chance, in each half of the day, that a lane closes early or opens late.
    pub midday_changes_permille: u64,
    /// The fraction of lanes that perform End of day before they are switched off.
    pub end_of_day_permille: u64,
    /// The fraction of lanes that are switched off at the wall instead of being shut down.
    pub wall_switches_permille: u64,
    /// The fraction of mornings (until midday) and of evenings during which the WAN is down.
    pub wan_outages_permille: u64,
}

impl Default for HoursSpec {
    fn default() -> HoursSpec {
        HoursSpec {
            days: 2,
            interval: SpanRange(0, 4_000),
            open_permille: 600,
            spare_every: 0,
            last_lane_stays_off_permille: 400,
            together_permille: 300,
            midday_changes_permille: 300,
            end_of_day_permille: 0,
            wall_switches_permille: 0,
            wan_outages_permille: 0,
        }
    }
}

impl HoursSpec {
    pub(super) fn validate(&self, scenario: &Scenario) -> Result<()> {
        if let Some((key, _)) = excessive_permille(&toml::Value::try_from(self)?) {
            bail!("{key} must be at most 1000");
        }
        ensure!(
            (1..=DAYS_MAX).contains(&self.days),
            "days must be between 1 and {DAYS_MAX}"
        );
        ensure!(
            scenario.duration.0 <= TRADING_MS_MAX,
            "with [hours], duration is one day's trading and must be at most 20h"
        );
        if scenario.has_own_customers() || scenario.workload.takeovers_permille > 0 {
            bail!("[hours] cannot be combined with second_store, shoppers or takeovers");
        }
        Ok(())
    }
}

/// Command line options that override the size of a scenario.
#[derive(Clone, Copy, Debug, Default, clap::Args)]
pub struct ScenarioSize {
    /// Use this number of lanes instead of the scenario's.
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=LANES_MAX))]
    pub lanes: Option<u64>,
    /// Simulate this number of days, if the scenario has opening hours.
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=i64::from(DAYS_MAX)))]
    pub days: Option<u32>,
}

impl Scenario {
    pub fn resized(mut self, size: ScenarioSize) -> Scenario {
        if let Some(lanes) = size.lanes {
            self.set_lane_count_range((lanes, lanes));
        }
        if let (Some(hours), Some(days)) = (&mut self.hours, size.days) {
            hours.days = days;
        }
        self.size = size;
        self
    }

    /// Returns the value of `--scenario` that selects this scenario, followed by any options that resized it.
    pub fn cli_arguments(&self) -> String {
        let ScenarioSize { lanes, days } = self.size;
        let lanes = lanes.map_or(String::new(), |lanes| format!(" --lanes {lanes}"));
        let days = days.map_or(String::new(), |days| format!(" --days {days}"));
        let paths = self.store_arguments.iter();
        let store = String::from_iter(paths.map(|path| format!(" --store {}", path.display())));
        format!("{}{lanes}{days}{store}", self.cli_name())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::built_in;
    use crate::scenario::tests::assert_rejected;

    #[test]
    fn invalid_hours_are_rejected() {
        let check = |top: &str, hours: &str, expected: &str| {
            let text = format!(
                "name = 'a'\ndescription = 'b'\nlanes = 2\n{top}\n[expect]\nsettles_within = '1s'\n\
                 [hours]\n{hours}"
            );
            assert_rejected(&text, expected);
        };
        check("duration = '1min'", "days = 0", "between 1 and 366");
        check("duration = '1min'", "open_permille = 1001", "at most 1000");
        check("duration = '24h'", "", "at most 20h");
        check(
            "duration = '1h'\nsecond_store = true",
            "",
            "cannot be combined",
        );
    }

    #[test]
    fn a_resized_scenario_is_replayed_with_its_size() {
        let lanes = Some(3);
        let days = Some(5);
        let month = built_in("month").resized(ScenarioSize { lanes, days });
        assert_eq!(month.lane_count_range(), (3, 3));
        assert_eq!(month.hours.unwrap().days, 5);
        assert_eq!(month.cli_arguments(), "month --lanes 3 --days 5");
    }
}
