//! The offer to take over the sale of a register that was killed.

use ui::numbers::format_total;

use super::driver::TestStore;
use crate::common::*;

#[test]
#[ignore = "slow; run with --include-ignored"]
fn idle_neighbors_offer_a_dead_registers_sale_until_it_returns_or_is_taken() {
    let mut store = TestStore::start(3);
    let [mut first, mut second, mut third] = [1, 2, 3].map(|number| store.window(number));
    for window in [&mut first, &mut second, &mut third] {
        window.sign_in(Role::Cashier);
    }
    second.scan("6*4225").scan("4046").wait_for("7 items");
    let total = second.model().total_due().expect("an open sale");
    let name = &second.view().lane_name;
    let shown = format_total(total, second.model().locale());
    let offer = format!("{name} is down. Take over 7 items, {shown}?");
    drop(second);

    store.kill_once_copied(2);
    first.wait_for(&offer).screenshot("takeover-offer");
    store.restart(2, &[]);
    first.wait_until_gone(&offer);

    block_on(store.wait_connected());
    store.kill_once_copied(2);
    third.wait_for(&offer);
    first.wait_for(&offer).wait_for_view("a quorum", |view| {
        let status = &view.status;
        status.mode == api::Mode::Connected
            && status
                .lanes
                .iter()
                .any(|lane| lane.leader && lane.reachable)
    });
    first.tap("Take over");
    first.wait_until("the sale", |model| model.total_due() == Some(total));
    third
        .wait_until_gone(&offer)
        .tap("Registers")
        .wait_for("Down or disconnected");
}
