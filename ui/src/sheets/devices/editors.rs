//! The pages that set up one device each.

use api::{
    DeviceCandidate, DeviceChange, DeviceKind, DeviceSecret, DeviceSetup, DiscoveredDevices,
    FieldKind, FormField, PrinterKind, PrinterSetup, ProviderForm, ScaleSetup, TerminalSetup,
    TerminalValues,
};
use catalog::{MailSecurity, MailServer};
use lucide_icons::Icon;

use crate::sheet::{
    FieldValues, Page, PageBlock, SheetButton, SheetContext, SheetField, SheetFieldKind, Tone,
};
use crate::state::Model;

pub const ADDRESS: &str = "address";
pub const SAVE: &str = "save";
/// The field for a password or a passphrase.
pub const SECRET: &str = "secret";
/// The prefix that turns a discovered address into the id of its tile.
pub const CANDIDATE: &str = "found:";
/// The option for a Star printer.
pub const STAR: &str = "devices-printer-star";
const REMOVE: &str = "remove";
const FALLBACK: &str = "fallback";

const ENCRYPTIONS: [(&str, MailSecurity); 3] = [
    ("starttls", MailSecurity::Starttls),
    ("tls", MailSecurity::Tls),
    ("none", MailSecurity::None),
];

/// The ids are also the message ids of the labels.
const PRINTER_KINDS: [(&str, PrinterKind); 3] = [
    ("devices-printer-escpos", PrinterKind::Escpos),
    ("devices-printer-image", PrinterKind::Image),
    (STAR, PrinterKind::Star),
];

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Editor {
    Printer,
    TerminalKind,
    /// The terminal of the provider at this position in [`DeviceSetup::providers`].
    Provider(usize),
    Scale,
    Mail,
}

impl Editor {
    /// Fills in the fields with a device's current setup.
    pub fn open(kind: DeviceKind, setup: &DeviceSetup, cx: &mut SheetContext<'_>) -> Editor {
        cx.set(ADDRESS, super::address(setup, kind).unwrap_or_default());
        cx.set(SECRET, "");

        match kind {
            DeviceKind::Printer => {
                let printer = setup.printer.clone().unwrap_or_default();
                cx.set("paper", if printer.narrow_paper { "58" } else { "80" });
                cx.choose("kind", &PRINTER_KINDS, printer.kind);
                Editor::Printer
            }

            DeviceKind::Scale => {
                let in_pounds = setup.scale.as_ref().map(|it| it.in_pounds);
                cx.set(
                    "unit",
                    in_pounds.map_or("", |in_pounds| if in_pounds { "lb" } else { "kg" }),
                );
                Editor::Scale
            }

            DeviceKind::Terminal => Editor::TerminalKind,

            DeviceKind::Mail => {
                let mail = &setup.mail;
                cx.choose("encryption", &ENCRYPTIONS, mail.security);
                cx.set(
                    "port",
                    if mail.port == 0 {
                        String::new()
                    } else {
                        mail.port.to_string()
                    },
                );
                cx.set("from", &mail.from);
                cx.set("user", &mail.user);
                Editor::Mail
            }
        }
    }

    /// Fills in a provider's fields, unless `id` names no provider.
    pub fn open_provider(
        id: &str,
        setup: &DeviceSetup,
        cx: &mut SheetContext<'_>,
    ) -> Option<Editor> {
        let position = setup
            .providers
            .iter()
            .position(|form| form.provider == id)?;
        let form = &setup.providers[position];

        for field in &form.fields {
            let initial = match stored_values(form, setup) {
                Some(values) => values.text(&field.id),
                None if field.kind == FieldKind::Count => "1",
                None => "",
            };
            cx.set(&field.id, initial);
        }

        let has_fallback = matches!(
            setup.terminal,
            TerminalSetup::Standalone
                | TerminalSetup::Integrated {
                    has_fallback: true,
                    ..
                }
        );
        cx.set_on(FALLBACK, has_fallback);
        Some(Editor::Provider(position))
    }

    pub fn kind(self) -> DeviceKind {
        match self {
            Editor::Printer => DeviceKind::Printer,
            Editor::TerminalKind | Editor::Provider(_) => DeviceKind::Terminal,
            Editor::Scale => DeviceKind::Scale,
            Editor::Mail => DeviceKind::Mail,
        }
    }

    /// Returns the change that a button asks for, or `None` after marking an invalid field.
    pub fn change(
        self,
        button: &str,
        setup: &DeviceSetup,
        cx: &mut SheetContext<'_>,
    ) -> Option<DeviceChange> {
        let values = cx.values();
        let text = |id| values.string(id);
        let address = text(ADDRESS);
        let is_kept = button != REMOVE;

        Some(match self {
            Editor::Printer => {
                let narrow_paper = text("paper") == "58";
                DeviceChange::Printer(is_kept.then_some(PrinterSetup {
                    address,
                    narrow_paper,
                    kind: values.chosen("kind", &PRINTER_KINDS).unwrap_or_default(),
                }))
            }
            Editor::Scale => {
                let in_pounds = text("unit") == "lb";
                DeviceChange::Scale(is_kept.then_some(ScaleSetup { address, in_pounds }))
            }
            Editor::TerminalKind if is_kept => DeviceChange::Terminal(TerminalSetup::Standalone),
            Editor::TerminalKind => DeviceChange::Terminal(TerminalSetup::None),
            Editor::Provider(position) => {
                let form = &setup.providers[position];
                let mut values = TerminalValues::default();
                for field in &form.fields {
                    values.set(&field.id, cx.text(&field.id));
                }

                let provider = form.provider.clone();
                let has_fallback = cx.values().is_on(FALLBACK);
                DeviceChange::Terminal(TerminalSetup::Integrated {
                    provider,
                    values,
                    has_fallback,
                })
            }
            Editor::Mail if is_kept => {
                let Ok(port) = u16::try_from(values.count("port").unwrap_or(0)) else {
                    cx.reject("port", "devices-port-invalid");
                    return None;
                };

                let server = MailServer {
                    server: address,
                    port,
                    security: values
                        .chosen("encryption", &ENCRYPTIONS)
                        .unwrap_or_default(),
                    from: text("from"),
                    user: text("user"),
                };
                DeviceChange::Mail {
                    server,
                    password: DeviceSecret(text(SECRET)),
                }
            }
            Editor::Mail => DeviceChange::Mail {
                server: MailServer::default(),
                password: DeviceSecret::default(),
            },
        })
    }

    pub fn page(
        self,
        model: &Model,
        values: &FieldValues,
        setup: &DeviceSetup,
        found: Option<&DiscoveredDevices>,
    ) -> Page {
        let t = |id| model.localize(id);
        let address = |label, example: &str| {
            let example = t!(model, "devices-example", value = example);
            model
                .text_field(ADDRESS, label)
                .placeholder(example)
                .required()
        };

        let mut page = match self {
            Editor::TerminalKind => return terminal_kinds(model, setup),
            Editor::Provider(position) => {
                provider_page(model, &setup.providers[position], setup, found)
            }
            Editor::Printer => model
                .page("devices-printer")
                .block(candidates(model, values, found.map(|it| &*it.printers)))
                .field_row([
                    address("devices-address", "192.168.1.50")
                        .hint(t("devices-printer-address-help")),
                    SheetField::choice(
                        "paper",
                        t("devices-paper"),
                        [("80", "80 mm"), ("58", "58 mm")],
                    ),
                ])
                .block(
                    SheetField::choice(
                        "kind",
                        t("devices-printer-kind"),
                        PRINTER_KINDS.map(|(id, _)| (id, t(id))),
                    )
                    .hint(t("devices-printer-kind-help")),
                ),
            Editor::Scale => model
                .page("devices-scale")
                .block(candidates(model, values, found.map(|it| &*it.scales)))
                .field_row([
                    address("devices-address", "192.168.1.60:4001").hint(t("devices-scale-help")),
                    SheetField::choice(
                        "unit",
                        t("devices-scale-unit"),
                        [("kg", "kg"), ("lb", "lb")],
                    )
                    .required(),
                ]),

            Editor::Mail => mail_page(
                model,
                setup,
                address("devices-mail-server", "smtp.example.com"),
            ),
        };

        let has_certificate = page
            .fields()
            .any(|field| matches!(field.kind, SheetFieldKind::List(_)));
        if has_certificate || matches!(self, Editor::Printer | Editor::Scale) {
            let search = model.button("search", "devices-search");
            page = page.button(search.icon(Icon::RefreshCw).enabled(found.is_some()));
        }
        if super::address(setup, self.kind()).is_some() && self.kind() != DeviceKind::Terminal {
            page = page.button(model.button(REMOVE, "devices-remove"));
        }

        page.button(model.primary_button(SAVE, "devices-save"))
    }
}

/// Returns a tile for each discovered device.
fn candidates(model: &Model, values: &FieldValues, found: Option<&[DeviceCandidate]>) -> PageBlock {
    let found = match found {
        None => return model.note("devices-searching", Tone::Info),
        Some([]) => return model.note("devices-none-found", Tone::Info),
        Some(found) => found,
    };

    let tiles = found.iter().map(|one| {
        let is_port = one.address.starts_with('/') || one.address.starts_with("usb:");
        SheetButton::new(format!("{CANDIDATE}{}", one.address), &one.name)
            .icon(if is_port { Icon::Usb } else { Icon::Network })
            .detail(match one.address.strip_prefix("usb:") {
                Some(model) => model.split('_').next().unwrap_or_default(),
                None if is_port => "",
                None => &one.address,
            })
            .selected(values.text(ADDRESS) == one.address)
    });
    PageBlock::Tiles(tiles.collect())
}

fn terminal_kinds(model: &Model, setup: &DeviceSetup) -> Page {
    let current = match &setup.terminal {
        TerminalSetup::None => REMOVE,
        TerminalSetup::Standalone => "standalone",
        TerminalSetup::Integrated { provider, .. } => provider,
    };

    let tile = |id, icon, label, detail| {
        model
            .tile_button(id, icon, label, detail)
            .selected(id == current)
    };
    let mut tiles = vec![tile(
        "standalone",
        Icon::Calculator,
        "devices-standalone",
        "devices-standalone-help",
    )];
    tiles.extend(setup.providers.iter().map(|form| {
        SheetButton::new(&form.provider, &form.title)
            .icon(Icon::CreditCard)
            .detail(model.localize("devices-integrated-help"))
            .selected(form.provider == current)
    }));
    tiles.push(tile(
        REMOVE,
        Icon::Ban,
        "devices-terminal-none",
        "devices-terminal-none-help",
    ));

    model
        .page("devices-terminal")
        .block(PageBlock::Tiles(tiles))
        .block(model.note("devices-terminal-kinds-help", Tone::Info))
}

fn secret_field(model: &Model, field: SheetField, is_stored: bool) -> SheetField {
    let placeholder = if is_stored {
        model.localize("devices-unchanged")
    } else {
        ""
    };
    field.masked().placeholder(placeholder)
}

/// Returns the register's current values, if its terminal is this provider's.
fn stored_values<'a>(form: &ProviderForm, setup: &'a DeviceSetup) -> Option<&'a TerminalValues> {
    match &setup.terminal {
        TerminalSetup::Integrated {
            provider, values, ..
        } if *provider == form.provider => Some(values),
        _ => None,
    }
}

fn provider_page(
    model: &Model,
    form: &ProviderForm,
    setup: &DeviceSetup,
    found: Option<&DiscoveredDevices>,
) -> Page {
    let is_stored = stored_values(form, setup).is_some();
    let to_field = |FormField {
                        id,
                        kind,
                        label,
                        hint,
                    }: &FormField| {
        let field = match kind {
            FieldKind::Text => SheetField::text(id, label).required(),
            FieldKind::Optional => SheetField::text(id, label),
            FieldKind::Count => SheetField::count(id, label).required(),
            FieldKind::Secret => secret_field(model, SheetField::text(id, label), is_stored),
            FieldKind::Certificate => {
                let files = found.iter().flat_map(|found| &found.certificates);
                let files = files.map(|file| (file.address.as_str(), file.name.as_str()));
                let kept = is_stored.then(|| ("", model.localize("devices-unchanged")));
                SheetField::list(id, label, kept.into_iter().chain(files)).required()
            }
        };
        field.hint(hint.as_deref().unwrap_or_default())
    };

    let fallback = SheetField::toggle(FALLBACK, model.localize("devices-fallback"));
    let rows = form.fields.chunks(2);
    rows.fold(Page::new(&form.title), |page, row| {
        page.field_row(row.iter().map(to_field))
    })
    .block(fallback.hint(model.localize("devices-fallback-help")))
}

fn mail_page(model: &Model, setup: &DeviceSetup, server: SheetField) -> Page {
    let encryptions = [
        ("starttls", "STARTTLS"),
        ("tls", "TLS"),
        ("none", model.localize("devices-unencrypted")),
    ];

    model
        .page("devices-mail")
        .field_row([
            model.text_field("from", "devices-mail-from").required(),
            server,
        ])
        .field_row([
            model.text_field("user", "devices-mail-user"),
            secret_field(
                model,
                model.text_field(SECRET, "devices-mail-password"),
                setup.has_mail_password,
            ),
        ])
        .field_row([
            SheetField::choice(
                "encryption",
                model.localize("devices-mail-encryption"),
                encryptions,
            ),
            SheetField::count("port", model.localize("devices-mail-port"))
                .placeholder(model.localize("devices-port-standard")),
        ])
        .block(model.note("devices-mail-help", Tone::Muted))
}
