//! Asks for the starting cash, on a card in the empty cart.

use egui::Rect;
use lucide_icons::Icon;

use super::banner::{Banner, BannerKind};
use super::canvas::{ButtonKind, Canvas};
use crate::commands::Action;
use crate::message::Message;

pub fn show(c: &mut Canvas<'_>, area: Rect) {
    let stayed = c.model.cash_that_stayed();
    let text = match stayed {
        Some(amount) => &t!(c, "start-of-day-stayed", amount = amount),
        None => c.localize("start-of-day-first"),
    };

    let banner = Banner::new(
        BannerKind::Card,
        Icon::Coins,
        c.localize("start-of-day-title"),
        text,
    );
    let enter = Message::Do(Action::OpenDrawer);
    let banner = match stayed {
        Some(_) => banner
            .button(
                c.labeled("start-of-day-confirm").kind(ButtonKind::Card),
                Message::ConfirmStartingCash,
            )
            .button(c.labeled("start-of-day-other"), enter),
        None => banner.button(
            c.labeled("start-of-day-enter").kind(ButtonKind::Card),
            enter,
        ),
    };
    banner.show_in_cart(c, area);
}
