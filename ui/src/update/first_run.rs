//! Opens and closes the sheets of a lane that needs setup or cannot start. This module does not depend on egui.

use api::{FirstRun, StartFault};

use crate::sheets::setup::SetupSheet;
use crate::sheets::start_fault::StartFaultSheet;
use crate::state::Model;

/// Starts setup. The lane asks again whenever it restarts, which must not discard the input.
pub(super) fn begin_setup(model: &mut Model, kind: FirstRun) {
    if kind == FirstRun::NoLane && model.view.is_some() {
        // The data was set aside, and no scan of the old store may reach the new one.
        *model = Model {
            appearance: model.appearance,
            clock_ms: model.clock_ms,
            next_ticket: model.next_ticket,
            ..Model::default()
        };
    }

    if model.setup_locale.is_none() {
        model.early_lines.clear();
        model.setup_locale = Some(model.locale());
        super::open_sheet(model, SetupSheet::new(kind));
    }
}

/// Ends setup because the store got its employees in another way.
pub(super) fn cancel_setup(model: &mut Model) {
    if model.setup_locale.take().is_some() {
        model.sheets.clear();
        model.close_panels();
    }
}

/// Replaces every sheet with the reason why the lane cannot start. A later reason only changes the text.
pub(super) fn show_fault(model: &mut Model, fault: StartFault) {
    if model.start_fault.replace(fault).is_some() {
        return;
    }

    model.appearance.language = model.language();
    model.setup_locale = None;
    model.early_lines.clear();
    model.sheets.clear();
    super::open_sheet(model, StartFaultSheet);
}

pub(super) fn clear_fault(model: &mut Model) {
    if model.start_fault.take().is_some() {
        model.sheets.clear();
        model.notice = None;
    }
}
