//! Draws a whole scenario from a seed: faults, workload, errands, settings and timeouts.
//!
//! Each run leaves out many features, so that the others are tested more deeply (Groce et al., "Swarm Testing",
//! ISSTA 2012). Faults and errands come from their enums, so a new one is drawn without being listed anywhere.
//!
//! Invariant: the result is an ordinary scenario file, and running that file with the same seed gives the same run.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, anyhow, bail};
use serde::{Deserialize, Serialize};
use strum::VariantArray;
use toml::{Table, Value};

use super::{Errand, FaultKind, Scenario, Span, parse};
use crate::random::SimRng;

/// How often to draw again if the result is invalid, such as a partition in a store with one lane.
const ATTEMPTS_MAX: u32 = 100;
/// Stands for every kind of fault in an exclusion and in [`GeneratorSpec::faults`].
const ANY_FAULT: &str = "any-fault";

/// The values to choose from, by key. They are equally likely, so a value may be repeated to give it more weight.
type Choices = BTreeMap<String, Vec<Value>>;

/// The `[generator]` section of a scenario file.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct GeneratorSpec {
    /// The choices for the number of faults.
    fault_counts: Vec<usize>,
    /// The probability that a run includes each errand.
    errand_permille: u64,
    /// The choices for the scenario's keys, such as `workload.rate`. The first one means that the feature is off.
    #[serde(default)]
    draw: Choices,
    /// The choices for the keys of each kind of fault.
    faults: BTreeMap<String, Choices>,
    /// Faults that do nothing by themselves, each with the fault that is added for it.
    #[serde(default)]
    companions: BTreeMap<String, FaultKind>,
    #[serde(default)]
    pub exclude: Vec<GeneratorExclusion>,
}

/// Features that are never combined. A feature is a fault, an errand or a drawn key. Every sweep prints these.
#[derive(Clone, Debug, Deserialize, Serialize, derive_more::Display)]
#[serde(deny_unknown_fields)]
#[display("[{}] with [{}], because {because}", these.join(", "), with.join(", "))]
pub struct GeneratorExclusion {
    these: Vec<String>,
    with: Vec<String>,
    because: String,
}

impl GeneratorExclusion {
    fn forbids(&self, one: &str, other: &str) -> bool {
        let has = |names: &[String], feature: &str| {
            let is_fault = feature.parse::<FaultKind>().is_ok();
            names
                .iter()
                .any(|name| name == feature || (is_fault && name == ANY_FAULT))
        };
        (has(&self.these, one) && has(&self.with, other))
            || (has(&self.these, other) && has(&self.with, one))
    }
}

impl GeneratorSpec {
    pub(super) fn validate(&self) -> Result<()> {
        let is_fault = |name: &str| name == ANY_FAULT || name.parse::<FaultKind>().is_ok();
        let is_feature = |name: &str| {
            is_fault(name) || name.parse::<Errand>().is_ok() || self.draw.contains_key(name)
        };
        let mut faults = self.faults.keys().chain(self.companions.keys());
        let mut features = self
            .exclude
            .iter()
            .flat_map(|it| it.these.iter().chain(&it.with));
        let unknown = faults.find(|name| !is_fault(name));
        if let Some(name) = unknown.or_else(|| features.find(|name| !is_feature(name))) {
            bail!("`{name}` is not a fault, an errand or a key of [generator.draw]");
        }
        let mut lists = self.faults.values().flatten().chain(&self.draw);
        if self.fault_counts.is_empty() || lists.any(|(_, values)| values.is_empty()) {
            bail!("every list of choices needs at least one value");
        }
        Ok(())
    }

    /// Fills in the scenario file `file`. If two features exclude each other, the one that is drawn first stays.
    fn fill(&self, file: &mut Table, rng: &SimRng) {
        let mut features: Vec<String> = Vec::new();
        let mut admit = |new: &str| {
            let clashes = |old: &String| self.exclude.iter().any(|it| it.forbids(old, new));
            let fits = !features.iter().any(clashes);
            features.extend(fits.then(|| new.to_owned()));
            fits
        };
        let mut kinds = FaultKind::ALL.to_vec();
        let mut order = rng.fork("order");
        order.shuffle(&mut kinds);
        kinds.truncate(*order.pick(&self.fault_counts));
        for kind in kinds.clone() {
            let companion = self.companions.get(&kind.name());
            kinds.extend(companion.filter(|it| !kinds.contains(it)));
        }
        kinds.retain(|kind| admit(&kind.name()));
        let mut faults = Vec::from_iter(kinds.iter().map(|kind| self.draw_fault(*kind, rng)));
        let base_ms = span_ms(file, "duration");

        let mut keys = Vec::from_iter(&self.draw);
        keys.sort_by_key(|(key, _)| order.fork(key).next_u64());
        for (key, values) in keys {
            let value = rng.fork(key).pick(values);
            let is_on = *value != values[0] && admit(key);
            set(file, key, if is_on { value } else { &values[0] }.clone());
        }
        let errands = Errand::VARIANTS.iter().map(Errand::to_string);
        let errands =
            errands.filter(|it| rng.fork(it).chance_permille(self.errand_permille) && admit(it));
        set(file, "errands", Vec::from_iter(errands));

        // Spread the faults over the duration that was drawn.
        let drawn_ms = span_ms(file, "duration");
        for fault in &mut faults {
            for key in ["at", "duration", "repeat_after"] {
                let scaled_ms = span_ms(fault, key) * drawn_ms / base_ms.max(1);
                if scaled_ms > 0 {
                    set(fault, key, Span(scaled_ms).to_string());
                }
            }
        }

        // Keep the store open until every fault has run its course.
        let ends = faults
            .iter()
            .map(|it| span_ms(it, "at") + span_ms(it, "duration") + 1_000);
        let duration = Span(ends.fold(drawn_ms, u64::max));
        set(file, "duration", duration.to_string());
        let fixed = file.entry("fault").or_insert(Value::Array(Vec::new()));
        if let Value::Array(fixed) = fixed {
            fixed.extend(faults.into_iter().map(Value::Table));
        }
    }

    fn draw_fault(&self, kind: FaultKind, rng: &SimRng) -> Table {
        let name = kind.name();
        let mut fault = Table::new();
        let choices = [ANY_FAULT, &name].map(|name| self.faults.get(name));
        for (key, values) in choices.into_iter().flatten().flatten() {
            let value = rng.fork(&format!("{name} {key}")).pick(values);
            if key != "lane" || kind.targets_one_lane() {
                set(&mut fault, key, value.clone());
            }
        }
        set(&mut fault, "kind", name);
        fault
    }
}

/// Returns the duration under `key` in milliseconds, or 0 if there is none.
fn span_ms(table: &Table, key: &str) -> u64 {
    let span = table.get(key).and_then(Value::as_str).and_then(Span::parse);
    span.map_or(0, |span| span.0)
}

/// Sets the value at a dotted path. TOML has no null, so `false` removes the key.
fn set(table: &mut Table, path: &str, value: impl Into<Value>) {
    let value: Value = value.into();
    if let Some((section, rest)) = path.split_once('.')
        && let Value::Table(section) = table.entry(section).or_insert(Table::new().into())
    {
        set(section, rest, value);
    } else if value == Value::Boolean(false) {
        table.remove(path);
    } else {
        table.insert(path.to_owned(), value);
    }
}

impl Scenario {
    /// Returns the scenario that a seed runs. Without a `[generator]` section, that is the scenario itself.
    pub fn for_seed(&self, seed: u64) -> Result<Scenario> {
        let mut base = self.clone();
        let Some(generator) = base.generator.take() else {
            return Ok(base);
        };
        let template: Table = base.to_string().parse()?;
        let mut drawn = Err(anyhow!("nothing was drawn"));
        for attempt in 0..ATTEMPTS_MAX {
            let rng = SimRng::new(seed).fork(&format!("generator {attempt}"));
            let mut file = template.clone();
            set(
                &mut file,
                "lanes",
                rng.fork("lanes").within(self.lane_count_range()) as i64,
            );
            generator.fill(&mut file, &rng);
            drawn = parse("the generated file", &file.to_string()).map_err(anyhow::Error::from);
            if drawn.is_ok() {
                break;
            }
        }
        Ok(Scenario {
            file: base.file,
            size: base.size,
            store_arguments: base.store_arguments,
            ..drawn.with_context(|| format!("{} draws no valid scenario", self.cli_name()))?
        })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use itertools::Itertools;

    use super::*;
    use crate::scenario::built_in;
    use crate::scenario::tests::assert_rejected;

    #[test]
    fn every_fault_and_errand_is_drawn_but_no_excluded_pair() {
        let swarm = built_in("swarm");
        let mut seen = BTreeSet::new();
        for seed in 0..300 {
            let drawn = swarm.for_seed(seed).unwrap();
            let faults = drawn.faults.iter().map(|fault| fault.kind.name());
            let features =
                Vec::from_iter(faults.chain(drawn.errands.iter().map(Errand::to_string)));
            for rule in &swarm.generator.as_ref().unwrap().exclude {
                for [one, other] in features.iter().array_combinations() {
                    assert!(
                        !rule.forbids(one, other),
                        "{one} and {other} with seed {seed}"
                    );
                }
            }
            seen.extend(features);
        }
        assert_eq!(
            seen.len(),
            FaultKind::ALL.len() + Errand::VARIANTS.len(),
            "{seen:?}"
        );
    }

    #[test]
    fn runs_have_nights_large_stores_and_late_faults() {
        let swarm = built_in("swarm");
        let drawn = Vec::from_iter((0..100).map(|seed| swarm.for_seed(seed).unwrap()));
        let has_late_fault = |run: &Scenario| {
            run.faults
                .iter()
                .any(|fault| run.start_range_ms(fault.at).0 > 20_000)
        };

        assert!(
            drawn
                .iter()
                .any(|run| run.hours.is_some() && !run.faults.is_empty())
        );
        assert!(drawn.iter().any(|run| run.lane_count_range() == (8, 8)));
        assert!(drawn.iter().any(has_late_fault));
    }

    #[test]
    fn every_workload_key_is_drawn() {
        let file: Table = built_in("swarm").to_string().parse().unwrap();
        for key in file["workload"].as_table().unwrap().keys() {
            let choices = file["generator"]["draw"].get(format!("workload.{key}"));
            assert!(choices.is_some(), "swarm.toml does not draw {key}");
        }
    }

    /// An invalid choice would be drawn again, and so would silently never be tested.
    #[test]
    fn every_choice_is_valid() {
        let mut base = built_in("swarm");
        let generator = base.generator.take().unwrap();
        base.all_tenders = true;
        base.set_lane_count_range((3, 3));
        let template: Table = base.to_string().parse().unwrap();
        for (key, values) in generator.draw {
            for value in values {
                let mut file = template.clone();
                set(&mut file, &key, value);
                parse(&key, &file.to_string()).unwrap();
            }
        }
    }

    #[test]
    fn a_misspelled_exclusion_is_rejected() {
        let rule = "[[generator.exclude]]\nthese = ['spilt']\nwith = ['crash']\nbecause = ''";
        assert_rejected(
            &format!("{}\n{rule}", built_in("swarm")),
            "`spilt` is not a fault",
        );
    }
}
