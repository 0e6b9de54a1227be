//! Leaves out the large parts of a view that the window already has, so that a scan does not encode and decode
//! the whole sale and the previous receipt.

use api::LaneView;
use serde::{Deserialize, Serialize};

/// The parts of a view that are the same as in the previous view on the connection.
#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Unchanged {
    lines: Vec<bool>,
    line_totals: Vec<bool>,
    last_receipt: bool,
}

impl Unchanged {
    pub fn remove(view: &mut LaneView, before: &LaneView) -> Unchanged {
        let mut unchanged = Unchanged::default();
        if let (Some(now), Some(before)) = (&mut view.register.cart, &before.register.cart) {
            unchanged.lines = remove_equal(&mut now.lines, &before.lines);
        }
        if let (Some(now), Some(before)) = (&mut view.totals, &before.totals) {
            unchanged.line_totals = remove_equal(&mut now.lines, &before.lines);
        }
        if view.register.last_receipt == before.register.last_receipt {
            unchanged.last_receipt = view.register.last_receipt.take().is_some();
        }
        unchanged
    }

    pub fn restore(&self, view: &mut LaneView, before: &LaneView) {
        if let (Some(now), Some(before)) = (&mut view.register.cart, &before.register.cart) {
            restore_equal(&mut now.lines, &before.lines, &self.lines);
        }
        if let (Some(now), Some(before)) = (&mut view.totals, &before.totals) {
            restore_equal(&mut now.lines, &before.lines, &self.line_totals);
        }
        if self.last_receipt {
            view.register.last_receipt = before.register.last_receipt.clone();
        }
    }
}

/// Removes the elements that `before` has at the same position, and returns which ones those were.
fn remove_equal<T: PartialEq>(now: &mut Vec<T>, before: &[T]) -> Vec<bool> {
    let is_equal = Vec::from_iter(now.iter().zip(before).map(|(now, before)| now == before));
    let mut flags = is_equal.iter();
    now.retain(|_| flags.next() != Some(&true));
    is_equal
}

fn restore_equal<T: Clone>(now: &mut Vec<T>, before: &[T], is_equal: &[bool]) {
    let mut changed = std::mem::take(now).into_iter();
    for (known, is_equal) in before.iter().zip(is_equal) {
        if *is_equal {
            now.push(known.clone());
        } else {
            now.extend(changed.next());
        }
    }
    now.extend(changed);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_changed_elements_are_sent() {
        for (before, now, sent) in [
            ("", "ab", "ab"),
            ("abc", "abcd", "d"),
            ("abc", "axcy", "xy"),
            ("abc", "ac", "c"),
            ("abc", "", ""),
        ] {
            let mut elements = Vec::from(now);
            let is_equal = remove_equal(&mut elements, before.as_bytes());
            assert_eq!(elements, sent.as_bytes());

            restore_equal(&mut elements, before.as_bytes(), &is_equal);
            assert_eq!(elements, now.as_bytes());
        }
    }
}
