//! Opens the back office on a phone or on this screen, and takes the codes that browsers show.

use api::{
    BackOfficeReply, BackOfficeRequest, BackOfficeStatus, BrowserRequest, Query, QueryReply,
};
use catalog::Role;
use lucide_icons::Icon;

use super::employees::{checked_new_pin, new_pin_fields};
use crate::commands::Action;
use crate::sheet::{
    FieldValues, Page, PageBlock, Sheet, SheetContext, SheetEvent, SheetField, Tone,
};
use crate::state::{Model, NoticeKind};

const CODE: &str = "code";
const LOOK_UP: &str = "look-up";
const CONFIRM: &str = "confirm";
const DECLINE: &str = "decline";
const CANCEL: &str = "cancel";
const LATER: &str = "later";
const TURN_ON: &str = "turn-on";
const TURN_OFF: &str = "turn-off";
const OPEN_HERE: &str = "open-here";
const AS_MANAGER: &str = "as-manager";
/// How often the status is read while the back office or its phone access is starting.
const REFRESH_MS: u64 = 500;

#[derive(Clone, Default)]
pub struct BackOfficeSheet {
    status: Option<BackOfficeStatus>,
    /// The request whose code was entered.
    found: Option<BrowserRequest>,
    is_for_import: bool,
}

fn is_manager(model: &Model) -> bool {
    model.acting_role() == Some(Role::Manager)
}

fn send(cx: &mut SheetContext<'_>, request: BackOfficeRequest) {
    cx.request("request", Query::BackOffice { request });
}

fn start_page(model: &Model, status: &BackOfficeStatus) -> Page {
    let mut phone = vec![model.heading("office-scan")];
    if let Some(url) = &status.phone_url {
        let hint = t!(
            model,
            "office-scan-hint",
            address = url.trim_start_matches("http://")
        );
        phone.extend([
            PageBlock::QrCode(url.clone()),
            PageBlock::note(hint, Tone::Muted),
        ]);
    } else if status.has_phone_access {
        phone.push(model.note("office-starting", Tone::Info));
    } else {
        phone.push(model.note("office-off", Tone::Info));
    }

    let code = SheetField::digits(CODE, model.localize("office-code"))
        .hint(model.localize("office-code-hint"))
        .required()
        .without_scans()
        .submits(LOOK_UP);
    let code = vec![model.heading("office-enter"), code.into()];

    let switch = if !is_manager(model) {
        model.button(AS_MANAGER, "office-as-manager")
    } else if status.has_phone_access {
        model.button(TURN_OFF, "office-turn-off")
    } else {
        model.button(TURN_ON, "office-turn-on")
    };
    let open = model
        .button(OPEN_HERE, "office-open-here")
        .icon(Icon::Monitor);

    model
        .page("action-back-office")
        .subtitle(model.localize("office-subtitle"))
        .block(PageBlock::Columns(vec![phone, code]))
        .button(switch)
        .button(open.enabled(is_manager(model) && status.local_url.is_some()))
        .button(model.primary_button(LOOK_UP, "office-continue"))
}

/// Asks where the file with the store's items is.
fn import_page(model: &Model, status: &BackOfficeStatus) -> Page {
    let here = model.tile_button(OPEN_HERE, Icon::Usb, "import-here", "import-here-detail");
    let elsewhere = model.tile_button(
        TURN_ON,
        Icon::Smartphone,
        "import-elsewhere",
        "import-elsewhere-detail",
    );

    model
        .page("action-import")
        .block(model.hero(
            Icon::FileInput,
            Tone::Info,
            "import-where",
            "import-where-detail",
        ))
        .block(PageBlock::Tiles(vec![
            elsewhere,
            here.enabled(status.local_url.is_some()),
        ]))
        .button(model.button(LATER, "import-later"))
}

fn request_page(model: &Model, request: &BrowserRequest) -> Page {
    let page = |title| {
        let page = model.page(title).back(CANCEL);
        page.button(model.button(DECLINE, "office-decline"))
    };

    match request {
        BrowserRequest::Pairing { device, address } => {
            let registers = model.view.iter().map(|view| &view.register);
            let present = registers.flat_map(|it| it.cashier.iter().chain(it.manager.as_deref()));
            let person = present.max_by_key(|person| person.role);
            let text = t!(
                model,
                "office-pair-text",
                name = person.map_or("", |one| &one.name)
            );

            let mut page = page("office-pair-title");
            if !is_manager(model) {
                page = page.button(model.button(AS_MANAGER, "office-as-manager"));
            }
            page.subtitle(address)
                .block(PageBlock::hero(Icon::Smartphone, Tone::Info, device, text))
                .button(model.primary_button(CONFIRM, "office-pair"))
        }

        BrowserRequest::Change {
            author,
            summary,
            needs_pin,
        } => {
            let page = page("office-change-title")
                .subtitle(t!(model, "office-change-author", name = author))
                .block(PageBlock::note(summary, Tone::Warning));

            if !is_manager(model) {
                return page.button(model.primary_button(AS_MANAGER, "office-as-manager"));
            }
            page.blocks(needs_pin.then(|| new_pin_fields(model, true, CONFIRM)))
                .button(model.primary_button(CONFIRM, "office-approve"))
        }
    }
}

impl BackOfficeSheet {
    /// Returns the sheet with directions to the import page.
    pub fn for_import() -> BackOfficeSheet {
        BackOfficeSheet {
            is_for_import: true,
            ..BackOfficeSheet::default()
        }
    }

    fn reset(&mut self, cx: &mut SheetContext<'_>) {
        self.found = None;
        for field in [CODE, "pin", "pin-again"] {
            cx.set(field, "");
        }
        cx.set_unsaved(false);
    }

    fn press(&mut self, id: &str, cx: &mut SheetContext<'_>) {
        let code = cx.text(CODE).to_owned();
        match id {
            LOOK_UP => send(cx, BackOfficeRequest::LookUp { code }),
            DECLINE => send(cx, BackOfficeRequest::Decline { code }),
            CONFIRM => {
                let needs_pin = matches!(
                    self.found,
                    Some(BrowserRequest::Change {
                        needs_pin: true,
                        ..
                    })
                );

                let new_pin = if needs_pin { checked_new_pin(cx) } else { None };
                if new_pin.is_some() == needs_pin {
                    send(cx, BackOfficeRequest::Confirm { code, new_pin });
                }
            }
            TURN_ON | TURN_OFF => {
                let is_on = id == TURN_ON;
                send(cx, BackOfficeRequest::SetPhoneAccess { is_on });
            }
            OPEN_HERE => send(cx, BackOfficeRequest::OpenHere),
            // With this sheet open, the action asks for a manager's PIN.
            AS_MANAGER => cx.perform(Action::BackOffice),
            CANCEL => self.reset(cx),
            LATER => cx.close(),
            _ => {}
        }
    }

    fn receive(&mut self, reply: BackOfficeReply, cx: &mut SheetContext<'_>) {
        match reply {
            BackOfficeReply::Status(status) => {
                if status.local_url.is_none()
                    || status.has_phone_access != status.phone_url.is_some()
                {
                    cx.set_timer(REFRESH_MS);
                }
                self.status = Some(status);
            }
            BackOfficeReply::Found { request } => self.found = Some(request),
            BackOfficeReply::UnknownCode => {
                self.found = None;
                cx.reject(CODE, "office-code-unknown");
            }
            BackOfficeReply::Confirmed { request } => {
                cx.inform(match request {
                    BrowserRequest::Pairing { .. } => "office-paired",
                    BrowserRequest::Change { .. } => "office-approved",
                });

                cx.close();
            }
            BackOfficeReply::Declined => self.reset(cx),
            BackOfficeReply::Opened => cx.close(),
            BackOfficeReply::Attention { .. } => {}
            BackOfficeReply::NoBrowser => {
                let message = cx.model.localize("office-no-browser");
                let hint = cx.model.localize("office-no-browser-hint");
                cx.notify(NoticeKind::Info, message, hint);
            }
        }
    }
}

impl Sheet for BackOfficeSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        match (&self.found, &self.status) {
            (Some(request), _) => request_page(model, request),
            (None, Some(status)) if self.is_for_import && !status.has_phone_access => {
                import_page(model, status)
            }
            (None, Some(status)) if self.is_for_import => Page {
                title: model.localize("action-import").to_owned(),
                ..start_page(model, status).subtitle(model.localize("office-import"))
            },
            (None, Some(status)) => start_page(model, status),
            (None, None) => model.page("action-back-office"),
        }
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Opened | SheetEvent::Timer => {
                let request = BackOfficeRequest::Status;
                cx.query("status", Query::BackOffice { request });
            }
            SheetEvent::Changed(CODE) => cx.set_unsaved(false),
            SheetEvent::Pressed(id) => self.press(id, cx),
            SheetEvent::Reply(_, QueryReply::BackOffice(reply)) => self.receive(reply, cx),
            _ => {}
        }
    }
}
