//! The devices of the machine. The printer at [`BROKEN_PRINTER`] fails its test, and all others pass.

use api::{
    DeviceCandidate, DeviceChange, DeviceKind, DeviceReply, DeviceRequest, DeviceSetup,
    DiscoveredDevices, LaneProblem,
};
use catalog::Language;
use i18n::{device, mail, printer};

pub const BROKEN_PRINTER: &str = "192.168.1.99";

pub fn handle(
    setup: &mut DeviceSetup,
    request: DeviceRequest,
    language: Language,
) -> Result<DeviceReply, LaneProblem> {
    match request {
        DeviceRequest::Show => {}
        DeviceRequest::Discover => return Ok(DeviceReply::Discovered(discover(language))),
        DeviceRequest::Test(kind) => return test(setup, kind, language).map(DeviceReply::Tested),
        DeviceRequest::Save(change) => match *change {
            DeviceChange::Printer(printer) => setup.printer = printer,
            DeviceChange::Terminal(terminal) => setup.terminal = terminal,
            DeviceChange::Scale(scale) => setup.scale = scale,
            DeviceChange::Mail { server, password } => {
                setup.mail = server;
                setup.has_mail_password = !password.0.is_empty();
            }
        },
    }
    let forms = card_providers::ALL.iter().map(|it| it.form(language));
    setup.providers = forms.collect();
    Ok(DeviceReply::Setup(Box::new(setup.clone())))
}

fn discover(language: Language) -> DiscoveredDevices {
    let candidate = |name: String, address: &str| DeviceCandidate {
        name,
        address: address.to_owned(),
    };
    DiscoveredDevices {
        printers: vec![
            candidate(
                device::UsbPrinter { number: 1 }.localize(language),
                "/dev/usb/lp0",
            ),
            candidate("EPSON TM-m30III".to_owned(), "192.168.1.50:9100"),
        ],
        scales: Vec::new(),
        certificates: vec![candidate("adyen.pem".to_owned(), "/media/usb/adyen.pem")],
    }
}

fn test(setup: &DeviceSetup, kind: DeviceKind, language: Language) -> Result<String, LaneProblem> {
    let is_broken = setup
        .printer
        .as_ref()
        .is_some_and(|it| it.address == BROKEN_PRINTER);
    let text = match kind {
        DeviceKind::Printer if is_broken => {
            return Err(LaneProblem::unavailable(
                printer::UNREACHABLE.localize(language),
            ));
        }
        DeviceKind::Printer => device::TEST_PAGE_SENT,
        DeviceKind::Terminal => device::TERMINAL_READY,
        DeviceKind::Scale => device::SCALE_EMPTY,
        DeviceKind::Mail => {
            return Ok(mail::TestSent {
                address: &setup.mail.from,
            }
            .localize(language));
        }
    };
    Ok(text.localize(language).to_owned())
}
