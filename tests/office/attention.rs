//! *Needs attention* at a register, which shows the back office's list.

use super::fixture::{lane_link, start_office};
use crate::common::*;
use crate::register::driver::TestWindow;

#[test]
#[ignore = "slow; run with --include-ignored"]
fn the_window_lists_a_drawer_that_was_over() {
    let store = block_on(start_office(1, false));
    let lane = &store.lanes[0];
    // This waits until the back office has started.
    lane_link(lane);
    block_on(lane.sign_in_as(Role::Manager));
    block_on(lane.run_commands("drawer 100 / count 20x15"));
    block_on(store.wait_replicated());

    let mut window = TestWindow::open(&lane.dir);
    window
        .open_from_manager_menu("Needs attention")
        .wait_for("$200.00");
    assert_lacks!(window.text(), "Nothing needs attention");
}
