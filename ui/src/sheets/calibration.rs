//! Measures the screen with a frame that the user resizes to match a bank card. Neither X11 nor Wayland
//! reports a screen's physical size reliably.

use crate::sheet::{FieldValues, Page, PageBlock, Sheet, SheetButton, SheetContext, SheetEvent};
use crate::state::Model;

/// The minimum, default and maximum widths of the frame, in points at zoom 1. They correspond to screens with
/// 60, 96 and 270 points per inch.
const WIDTH_MIN: u16 = 200;
const WIDTH_DEFAULT: u16 = 324;
const WIDTH_MAX: u16 = 910;

/// The buttons' labels, and the points that each adds to the width.
const STEPS: [(&str, i16); 4] = [("− −", -12), ("−", -2), ("+", 2), ("+ +", 12)];

#[derive(Clone)]
pub(crate) struct CalibrationSheet {
    width: u16,
}

impl CalibrationSheet {
    pub fn new(model: &Model) -> CalibrationSheet {
        let width = model.appearance.card_width.unwrap_or(WIDTH_DEFAULT);
        CalibrationSheet { width }
    }
}

impl Sheet for CalibrationSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        let steps = STEPS.map(|(label, _)| SheetButton::new(label, label));
        model
            .page("action-calibrate")
            .block(PageBlock::text(model.localize("prompt-calibrate")))
            .block(PageBlock::Buttons(steps.into()))
            .block(PageBlock::CardFrame(self.width))
            .button(model.primary_button("save", "prompt-confirm"))
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        let SheetEvent::Pressed(button) = event else {
            return;
        };
        if let Some((_, by)) = STEPS.into_iter().find(|(label, _)| *label == button) {
            self.width = self
                .width
                .saturating_add_signed(by)
                .clamp(WIDTH_MIN, WIDTH_MAX);
        } else {
            cx.model.appearance.card_width = Some(self.width);
            cx.close();
        }
    }
}
