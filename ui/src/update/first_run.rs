//! Opens and closes the setup sheet when the lane asks for it. This module does not depend on egui.

use api::FirstRun;

use crate::sheets::setup::SetupSheet;
use crate::state::Model;

/// Starts setup. The lane asks again whenever it restarts, which must not discard the input.
pub(super) fn begin_setup(model: &mut Model, kind: FirstRun) {
    if model.setup_locale.is_none() {
        model.early_lines.clear();
        model.setup_locale = Some(model.locale());
        super::sheets::open_sheet(model, SetupSheet::new(kind));
    }
}

/// Ends setup because the store got its employees in another way.
pub(super) fn cancel_setup(model: &mut Model) {
    if model.setup_locale.take().is_some() {
        model.sheets.clear();
        super::close_panels(model);
    }
}
