//! The pages that set up one device each.

use api::{
    AdyenSetup, DeviceCandidate, DeviceChange, DeviceKind, DeviceSecret, DeviceSetup,
    DiscoveredDevices, PrinterKind, PrinterSetup, ScaleSetup, TerminalSetup,
};
use catalog::{MailSecurity, MailServer};
use lucide_icons::Icon;

use crate::sheet::{FieldValues, Page, PageBlock, SheetButton, SheetContext, SheetField, Tone};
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
    Nexo,
    Adyen,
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

            DeviceKind::Terminal => {
                cx.set("version", "1");
                if let TerminalSetup::Integrated { name, adyen, .. } = &setup.terminal {
                    cx.set("name", name);
                    if let Some(adyen) = adyen {
                        cx.set("key", &adyen.key_identifier);
                        cx.set("version", adyen.key_version.to_string());
                    }
                }
                Editor::TerminalKind
            }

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

    pub fn kind(self) -> DeviceKind {
        match self {
            Editor::Printer => DeviceKind::Printer,
            Editor::TerminalKind | Editor::Nexo | Editor::Adyen => DeviceKind::Terminal,
            Editor::Scale => DeviceKind::Scale,
            Editor::Mail => DeviceKind::Mail,
        }
    }

    /// Returns the change that a button asks for, or `None` after marking an invalid field.
    pub fn change(self, button: &str, cx: &mut SheetContext<'_>) -> Option<DeviceChange> {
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
            Editor::Nexo | Editor::Adyen => DeviceChange::Terminal(TerminalSetup::Integrated {
                name: text("name"),
                address,
                adyen: (self == Editor::Adyen).then(|| AdyenSetup {
                    key_identifier: text("key"),
                    key_version: values.count("version").unwrap_or_default(),
                    passphrase: DeviceSecret(text(SECRET)),
                    certificate_file: text("certificate"),
                }),
            }),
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
            Editor::TerminalKind => return terminal_kinds(model, &setup.terminal),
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
            Editor::Nexo | Editor::Adyen => {
                let title = if self == Editor::Nexo {
                    "devices-nexo"
                } else {
                    "devices-adyen"
                };
                model.page(title).field_row([
                    address("devices-address", "192.168.1.20").hint(t("devices-terminal-help")),
                    model.text_field("name", "devices-terminal-id").required(),
                ])
            }
            Editor::Mail => mail_page(
                model,
                setup,
                address("devices-mail-server", "smtp.example.com"),
            ),
        };

        if self == Editor::Adyen {
            page = with_adyen_fields(page, model, setup, found);
        }
        if matches!(self, Editor::Printer | Editor::Scale | Editor::Adyen) {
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

fn terminal_kinds(model: &Model, current: &TerminalSetup) -> Page {
    let current = match current {
        TerminalSetup::None => REMOVE,
        TerminalSetup::Standalone => "standalone",
        TerminalSetup::Integrated { adyen: None, .. } => "nexo",
        TerminalSetup::Integrated { .. } => "adyen",
    };

    let tile = |id, icon, label, detail| {
        model
            .tile_button(id, icon, label, detail)
            .selected(id == current)
    };
    let tiles = vec![
        tile(
            "standalone",
            Icon::Calculator,
            "devices-standalone",
            "devices-standalone-help",
        ),
        tile(
            "nexo",
            Icon::Network,
            "devices-nexo",
            "devices-integrated-help",
        ),
        tile(
            "adyen",
            Icon::CreditCard,
            "devices-adyen",
            "devices-integrated-help",
        ),
        tile(
            REMOVE,
            Icon::Ban,
            "devices-terminal-none",
            "devices-terminal-none-help",
        ),
    ];

    model
        .page("devices-terminal")
        .block(PageBlock::Tiles(tiles))
        .block(model.note("devices-terminal-kinds-help", Tone::Info))
}

fn secret_field(model: &Model, label: &'static str, is_stored: bool) -> SheetField {
    let placeholder = if is_stored {
        model.localize("devices-unchanged")
    } else {
        ""
    };
    model
        .text_field(SECRET, label)
        .masked()
        .placeholder(placeholder)
}

fn with_adyen_fields(
    page: Page,
    model: &Model,
    setup: &DeviceSetup,
    found: Option<&DiscoveredDevices>,
) -> Page {
    let is_stored = matches!(
        setup.terminal,
        TerminalSetup::Integrated { adyen: Some(_), .. }
    );

    let files = found.iter().flat_map(|found| &found.certificates);
    let files = files.map(|file| (file.address.as_str(), file.name.as_str()));
    let kept = is_stored.then(|| ("", model.localize("devices-unchanged")));
    let certificate = SheetField::list(
        "certificate",
        model.localize("devices-certificate"),
        kept.into_iter().chain(files),
    );

    page.field_row([
        model.text_field("key", "devices-key-id").required(),
        SheetField::count("version", model.localize("devices-key-version")).required(),
    ])
    .field_row([
        secret_field(model, "devices-passphrase", is_stored),
        certificate
            .hint(model.localize("devices-certificate-help"))
            .required(),
    ])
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
            secret_field(model, "devices-mail-password", setup.has_mail_password),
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
