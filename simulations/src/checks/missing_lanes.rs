//! Checks the exceptions that the store must raise for missing lanes.

use std::collections::BTreeMap;

use ledger::LaneId;

/// Checks that there is an exception for each lane that a manager was asked to continue without, and none for
/// any lane that cannot have been missing. See [`crate::store::Store::missing_lanes`].
///
/// `reported` lists the lane that each exception refers to.
pub fn check_missing(
    missing: &BTreeMap<LaneId, bool>,
    reported: &[Option<LaneId>],
) -> Option<String> {
    let is_known = |lane: &Option<LaneId>| lane.is_some_and(|lane| missing.contains_key(&lane));
    let mut asked = missing.iter().filter(|(_, was_asked)| **was_asked);
    let is_right =
        reported.iter().all(is_known) && asked.all(|(lane, _)| reported.contains(&Some(*lane)));
    (!is_right).then(|| {
        format!("the store continued without {missing:?}, but raised exceptions for {reported:?}")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const ONE: LaneId = LaneId([1; 16]);
    const TWO: LaneId = LaneId([2; 16]);

    #[test]
    fn each_missing_lane_is_reported_once() {
        let check = |missing: &[(LaneId, bool)], reported: &[LaneId], is_right: bool| {
            let reported: Vec<_> = reported.iter().copied().map(Some).collect();
            let wrong = check_missing(&missing.iter().copied().collect(), &reported);
            assert_eq!(wrong.is_none(), is_right, "{missing:?} {reported:?}");
        };
        check(&[], &[], true);
        check(&[], &[ONE], false);
        check(&[(ONE, true), (TWO, false)], &[ONE], true);
        check(&[(ONE, true), (TWO, false)], &[ONE, TWO], true);
        check(&[(ONE, true), (TWO, false)], &[TWO], false);
    }
}
