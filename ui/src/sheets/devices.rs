//! The sheet on which a manager sets up and tests this register's printer, card terminal and scale, and email
//! receipts. Saving a device also tests it. Tests and discovery never make the sheet busy.

mod editors;

use std::collections::BTreeMap;

use api::{
    DeviceKind, DeviceReply, DeviceRequest, DeviceSetup, DiscoveredDevices, Query, QueryReply,
    TerminalSetup,
};
use lucide_icons::Icon;

use crate::sheet::{
    FieldValues, Page, PageTable, Sheet, SheetContext, SheetEvent, TableCell, TableRow, Tone,
};
use crate::state::Model;
use crate::status::printer_warning;
use editors::Editor;

/// A device's row. `id` identifies its setup button, and `test_id` its test button and the test's query. The
/// rest are message ids.
struct DeviceRow {
    kind: DeviceKind,
    id: &'static str,
    test_id: &'static str,
    name: &'static str,
    set_up: &'static str,
    test: &'static str,
    /// The consequence of not having the device.
    absent: &'static str,
}

#[rustfmt::skip]
const ROWS: [DeviceRow; 4] = [
    DeviceRow { kind: DeviceKind::Printer, id: "printer", test_id: "test-printer", name: "devices-printer", set_up: "devices-set-up-printer", test: "devices-test-printer", absent: "devices-no-printer" },
    DeviceRow { kind: DeviceKind::Terminal, id: "terminal", test_id: "test-terminal", name: "devices-terminal", set_up: "devices-set-up-terminal", test: "devices-test-terminal", absent: "devices-no-terminal" },
    DeviceRow { kind: DeviceKind::Scale, id: "scale", test_id: "test-scale", name: "devices-scale", set_up: "devices-set-up-scale", test: "devices-test-scale", absent: "devices-no-scale" },
    DeviceRow { kind: DeviceKind::Mail, id: "mail", test_id: "test-mail", name: "devices-mail", set_up: "devices-set-up-mail", test: "devices-test-mail", absent: "devices-no-mail" },
];

#[derive(Clone)]
enum TestState {
    Running,
    Passed(String),
    Failed(String),
}

#[derive(Clone, Default)]
pub struct DevicesSheet {
    /// `None` until the lane has replied.
    setup: Option<DeviceSetup>,
    /// `None` while discovery is running.
    found: Option<DiscoveredDevices>,
    tests: BTreeMap<DeviceKind, TestState>,
    editor: Option<Editor>,
}

fn query(request: DeviceRequest) -> Query {
    Query::Devices { request }
}

/// Returns the address of a device that can be tested.
fn address(setup: &DeviceSetup, kind: DeviceKind) -> Option<&str> {
    match (kind, &setup.terminal) {
        (DeviceKind::Printer, _) => Some(&setup.printer.as_ref()?.address),
        (DeviceKind::Scale, _) => Some(&setup.scale.as_ref()?.address),
        (DeviceKind::Terminal, TerminalSetup::Integrated { values, .. }) => {
            Some(values.text(api::TerminalValues::ADDRESS))
        }
        (DeviceKind::Terminal, TerminalSetup::None | TerminalSetup::Standalone) => None,
        (DeviceKind::Mail, _) => {
            Some(setup.mail.server.as_str()).filter(|server| !server.is_empty())
        }
    }
}

/// Turns a device's message, which may be a clause, into a sentence.
fn sentence(message: &str) -> String {
    let period = if message.ends_with(char::is_alphanumeric) {
        "."
    } else {
        ""
    };
    crate::update::capitalize(message) + period
}

impl DevicesSheet {
    fn overview(&self, model: &Model) -> Page {
        let register = model.view.as_ref().map_or("", |view| &view.lane_name);
        let page = model
            .page("action-devices")
            .subtitle(register)
            .button(model.primary_button("done", "devices-done"));
        let Some(setup) = &self.setup else {
            return page;
        };

        let table = PageTable::new(model)
            .left("", 2.6)
            .left("", 3.6)
            .left("", 2.2)
            .left("", 2.4);
        let rows = ROWS.iter().map(|row| self.table_row(model, setup, row));
        let page = page.block(table.rows(rows));

        if setup.printer.is_none() {
            return page;
        }
        let drawer = model.button("drawer", "devices-test-drawer");
        page.block(model.note("devices-drawer-help", Tone::Muted))
            .block(drawer.icon(Icon::PackageOpen).enabled(!model.has_sale()))
    }

    /// Returns the name of a discovered printer.
    fn printer_name(&self, address: &str) -> Option<&str> {
        let printers = &self.found.as_ref()?.printers;
        Some(&printers.iter().find(|one| one.address == address)?.name)
    }

    fn table_row(&self, model: &Model, setup: &DeviceSetup, row: &DeviceRow) -> TableRow {
        let address = address(setup, row.kind);
        let name = address.and_then(|address| self.printer_name(address));
        let is_overridden = setup.overridden.contains(&row.kind);
        let detail = if is_overridden {
            model.localize("devices-overridden")
        } else {
            name.or(address).unwrap_or_default()
        };
        let (state, tone) = self.state(model, setup, row);
        let test = model.button(row.test_id, row.test);
        let is_running = matches!(self.tests.get(&row.kind), Some(TestState::Running));
        TableRow::new(TableCell::with_detail(model.localize(row.name), detail))
            .cell(TableCell::toned(state, tone))
            .cell(address.map_or("".into(), |_| TableCell::Button(test.enabled(!is_running))))
            .cell(model.button(row.id, row.set_up).enabled(!is_overridden))
    }

    fn state(&self, model: &Model, setup: &DeviceSetup, row: &DeviceRow) -> (String, Tone) {
        let text = |id, tone| (model.localize(id).to_owned(), tone);
        let fault = model.view.as_deref().and_then(printer_warning);
        let lacks_password = !setup.mail.user.is_empty() && !setup.has_mail_password;

        match (self.tests.get(&row.kind), fault, row.kind) {
            (Some(TestState::Running), ..) => text("devices-testing", Tone::Info),
            (Some(TestState::Failed(message)), ..) => (sentence(message), Tone::Error),
            (Some(TestState::Passed(message)), ..) => (message.clone(), Tone::Good),
            (None, Some(fault), DeviceKind::Printer) => (fault, Tone::Warning),
            (.., DeviceKind::Terminal) if setup.terminal == TerminalSetup::Standalone => {
                text("devices-standalone-state", Tone::Good)
            }
            _ if address(setup, row.kind).is_none() => text(row.absent, Tone::Muted),
            (.., DeviceKind::Mail) if lacks_password => {
                text("devices-password-missing", Tone::Warning)
            }
            _ => text("devices-untested", Tone::Normal),
        }
    }

    fn start_test(&mut self, kind: DeviceKind, cx: &mut SheetContext<'_>) {
        self.tests.remove(&kind);
        let is_set_up = self
            .setup
            .as_ref()
            .is_some_and(|setup| address(setup, kind).is_some());
        if let Some(row) = ROWS.iter().find(|row| row.kind == kind && is_set_up) {
            self.tests.insert(kind, TestState::Running);
            cx.query(row.test_id, query(DeviceRequest::Test(kind)));
        }
    }

    fn discover(&mut self, cx: &mut SheetContext<'_>) {
        self.found = None;
        cx.query("discover", query(DeviceRequest::Discover));
    }

    fn press(&mut self, id: &str, cx: &mut SheetContext<'_>) {
        if let Some(address) = id.strip_prefix(editors::CANDIDATE) {
            let name = self.printer_name(address).unwrap_or_default();
            if address.contains("TSP1") || name.contains("TSP1") {
                cx.set("kind", editors::STAR);
            }
            cx.set(editors::ADDRESS, address);
            return cx.focus(editors::SAVE);
        }

        match (id, self.editor) {
            ("done", _) => cx.close(),
            ("drawer", _) => cx.perform(crate::commands::Action::NoSale),
            ("search", _) => self.discover(cx),
            ("back", _) => {
                self.editor = None;
                cx.set_unsaved(false);
            }
            (_, Some(editor)) => {
                let Some(setup) = &self.setup else { return };

                if let Some(provider) = Editor::open_provider(id, setup, cx) {
                    self.editor = Some(provider);
                } else if let Some(change) = editor.change(id, setup, cx) {
                    cx.request("save", query(DeviceRequest::Save(Box::new(change))));
                }
            }
            (_, None) => {
                if let Some(row) = ROWS.iter().find(|row| row.test_id == id) {
                    self.start_test(row.kind, cx);
                } else if let Some((row, setup)) = ROWS
                    .iter()
                    .find(|row| row.id == id)
                    .zip(self.setup.as_ref())
                {
                    self.editor = Some(Editor::open(row.kind, setup, cx));
                }
            }
        }
    }

    /// Records the result if `tag` belongs to a test, and returns whether it does.
    fn finish_test(&mut self, tag: &str, result: TestState) -> bool {
        let row = ROWS.iter().find(|row| row.test_id == tag);
        self.tests.extend(row.map(|row| (row.kind, result)));
        row.is_some()
    }
}

impl Sheet for DevicesSheet {
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        match self.editor.zip(self.setup.as_ref()) {
            Some((editor, setup)) => editor
                .page(model, values, setup, self.found.as_ref())
                .back("back"),
            None => self.overview(model),
        }
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Opened => {
                cx.query("show", query(DeviceRequest::Show));
                self.discover(cx);
            }
            SheetEvent::Pressed(id) => self.press(id, cx),
            SheetEvent::Reply(tag, QueryReply::Devices(reply)) => match reply {
                DeviceReply::Setup(setup) => {
                    let fields = setup.providers.iter().flat_map(|form| &form.fields);
                    for field in fields.filter(|field| field.kind.is_hidden()) {
                        cx.set(&field.id, "");
                    }

                    self.setup = Some(*setup);
                    if let Some(editor) = self.editor.take() {
                        cx.set(editors::SECRET, "");
                        self.start_test(editor.kind(), cx);
                    }
                }
                DeviceReply::Discovered(found) => self.found = Some(found),
                DeviceReply::Tested(message) => {
                    self.finish_test(tag, TestState::Passed(message));
                }
            },
            SheetEvent::Failed("discover", _) => self.found = Some(DiscoveredDevices::default()),
            SheetEvent::Failed(tag, problem) => {
                let failed = TestState::Failed(problem.message().to_owned());
                // The device's row already explains the problem.
                if self.finish_test(tag, failed) {
                    cx.clear_banner();
                }
            }
            _ => {}
        }
    }
}
