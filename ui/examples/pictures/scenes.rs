//! The input needed to reach each screen of the window.

use catalog::Language;
use ui::checkout::Checkout;
use ui::sound::Speaker;

use crate::support::script::TestCheckout;

/// The screen sizes that every scene must fit, in pixels. The smallest comes first.
pub const SIZES: [[f32; 2]; 4] = [
    [1024.0, 600.0],
    [1280.0, 800.0],
    [1920.0, 1080.0],
    [800.0, 1280.0],
];

/// The start of a scene that names no user: a sale of five items.
pub const SALE: &str =
    "@cashier {10001} <Enter> {10004} <Enter> {10009} <Enter> {10005} <Enter> {10012} <Enter>";

/// Each scene is a screen name and the [script](crate::support::script) that leads to that screen. A script that
/// starts with `...` continues the scene before it.
#[rustfmt::skip]
const SCENES: &[(&str, &str)] = &[
    ("setup-welcome", "@setup"),
    ("setup-country", "@setup [new-store] [country=DE]"),
    ("setup-sales-tax", "@setup @touch [new-store] [next]"),
    ("setup-store", "@setup @touch [new-store] [country=FR] [next] [name=Corner~Market] [tax-number=FR40303265045]"),
    ("setup-owner", "@setup @touch [new-store] [country=GB] [next] [name=Corner] [next] [owner=Ada] [pin=2580]"),
    ("setup-items", "@setup [new-store] [country=GB] [next] [name=Corner~Market] [next] [owner=Ada] [pin=2580] \
         [pin-again=2580] [next]"),
    ("setup-devices", "... [next]"),
    ("setup-recovery-key", "... [next]"),
    ("setup-wrong-code", "@setup [join-store] [code=4F7K] [next]"),
    ("setup-import", "@setup [new-store] [country=GB] [next] [name=Corner] [next] [owner=Ada] [pin=2580] \
        [pin-again=2580] [next] [items-file] [next] [next] [next]"),
    ("cannot-start", "@setup @damaged"),
    ("start-over", "... [start-over]"),
    ("wifi", "@manager !Wifi"),
    ("head-office", "@manager !Enroll"),
    ("back-office-off", "@manager !BackOffice"),
    ("back-office", "@manager @phone-access !BackOffice"),
    ("back-office-pairing", "@manager @phone-access @pairing !BackOffice [code=$code] [look-up]"),
    ("back-office-approval", "@manager @browser-change !BackOffice [code=$code] [look-up]"),
    ("add-register", "@manager !Invite"),
    ("sale", ""),
    ("idle", "@manager"),
    ("message", "@cashier <F3>"),
    ("wrong-pin", "@nobody 101 <Enter> 9999 <Enter>"),
    ("savings", "<F5> eva <Enter> 2*cola <Enter> 4011 <Enter> 1.35 <Ctrl+Enter>"),
    ("not-sold", "77000071 <Enter>"),
    ("paying", "<F12>"),
    ("paid-in-part", "<F12> 1.00 <F12>"),
    ("change-label", "<F12> 2000"),
    ("code-or-cash", "<F12> 4225 <F12>"),
    ("cash-price", "{10014} <Enter> <Shift+F12>"),
    ("card", "<F11>"),
    ("no-change", "<Shift+F12>"),
    ("declined", "<F11> @declined"),
    ("card-not-completed", "<F11> @terminal-restarted"),
    ("cards-offline", "@manager 90*10001 <Enter> 90*10001 <Enter> <F11> @approved-offline @approved"),
    ("raise-card-limit", "... !AllowOfflineCards"),
    ("card-in-doubt", "<F11> @in-doubt"),
    ("standalone-fallback", "@fallback <F11> @unreachable"),
    ("standalone-terminal", "@standalone <F11>"),
    ("register-down", "@down 4225 <Enter> <F11>"),
    ("refused-scans", "77000019 <Enter> 2000000999999 <Enter> 77000033 <Enter> 77000040 <Enter> 5.00 <F11>"),
    ("approval-pending", "10% <F6> <Ctrl+Enter> <F11>"),
    ("new-price", "2.50 <F6>"),
    ("foreign-cash", "@euros !ForeignCash"),
    ("heavy", "4011 <Enter> 404 <Ctrl+Enter>"),
    ("refund-due", "@cashier !BottleReturn 6*{10005} <Enter>"),
    ("cash-refund", "... <Shift+F12>"),
    ("change", "50.00 <F12>"),
    ("age", "{10007} <Enter>"),
    ("weight", "4011 <Enter>"),
    ("weight-typed", "... 1.5"),
    ("gift-card-load", "@gift-cards 20160 <Enter> 6035710000005671 <Enter>"),
    ("serial", "{10017} <Enter>"),
    ("price", "<F6>"),
    ("customer", "<F5>"),
    ("found-customer", "<F5> eva <Enter> <F5>"),
    ("variants", "@chain @sizes @cashier <F2> merino <Enter>"),
    ("variant-sold", "... 3 <Enter>"),
    ("returning", "@supervisor 4225 <Enter> <Shift+F12> <F8> 1 <Enter> 1 <Enter>"),
    ("quantity", "<F3>"),
    ("note", "!Note @touch"),
    ("find", "<F2> mi"),
    ("name", "mi"),
    ("more", "<F9>"),
    ("sale-options", "!SaleOptions"),
    ("display-settings", "!DisplaySettings"),
    ("drawer", "<F9> 1 <Enter>"),
    ("day", "!Manager"),
    ("void", "!VoidSale"),
    ("safe", "@manager !Safe [amount=450.00] [reason=reason-bank-deposit]"),
    ("pay-out", "!OpenDrawer 200.00 <Ctrl+Enter> !PayOut [amount=80.00] [reason=reason-bill]"),
    ("other-ways", "<Ins>"),
    ("gift-card", "<Ins> 1 <Enter>"),
    ("returns", "<F8>"),
    ("receipt", "<Shift+F12> <F8> 1 <Enter>"),
    ("refund-amount", "... !RefundAmount 1.00"),
    ("correct-tender", "@standalone <Shift+F12> !LastReceipt !CorrectTender"),
    ("even-exchange", "@supervisor 4225 <Enter> <Shift+F12> !LastReceipt <F8> <Enter> 4225 <Enter>"),
    ("approval", "2.00 <F6> <Ctrl+Enter>"),
    ("approval-remote", "@request @request !Approvals 201 <Enter>"),
    ("approval-decline", "@request @request !Approvals !DeclineApproval"),
    ("approval-reason", "@cashier !Training"),
    ("sign-in", "@nobody"),
    ("locked", "@request @request @large-staff !Lock"),
    ("manager-pin", "!Employees"),
    ("employees", "@manager !Employees"),
    ("employee", "@manager !Employees @touch [employee-101]"),
    ("forgot-pin", "@nobody !ForgotPin"),
    ("backup", "@manager !Backup"),
    ("recovery-key", "... [show-key]"),
    ("price-check", "4011 <F10>"),
    ("held", "<F7> 4011 <Enter> 1 <Ctrl+Enter> <F7> <F7>"),
    ("take-over", "@cashier @failed-register !TakeOver"),
    ("voided", "<F4>"),
    ("line", "<Up> <Enter>"),
    ("state", "!Status"),
    ("waiting", "@waiting !Status"),
    ("waiting-day", "@waiting !Manager"),
    ("continue", "@waiting !ContinueWithoutLanes"),
    
    ("capped", "@capped !Status"),
    ("lift-limit", "@capped !ContinueWithoutLanes"),
    ("true-size", "!Calibrate"),
    ("twice", "4225 <Enter> 4225 <Enter>"),
    ("long-receipt", "4225 <Enter> 4053 <Enter> 3601 <Enter> 3602 <Enter> <Shift+F12> <F8> 1 <Enter>"),
    ("drawer-count", "@cashier @touch !CountDrawer [20.00=4] [1.00=12]"),
    ("end-of-day", "@manager @missing-register @printer {10001} <Enter> {10004} <Enter> {10009} <Enter> <Shift+F12> \
         {10005} <Enter> {10012} <Enter> <Shift+F12> 4225 <Enter> <F7> !EndOfDay"),
    ("end-of-day-count", "... [continue] [20.00=4] [5.00=3] [1.00=7] [0.25=6]"),
    ("end-of-day-review", "... @touch [review]"),
    ("end-of-day-result", "... [float=60.00] [commit]"),
    ("end-of-day-z", "... [close-day]"),
    ("end-of-day-store", "... [continue]"),
    ("closed", "... [done]"),
    ("find-by-touch", "<F2> er @touch"),
    ("customer-by-touch", "<F5> ev @touch"),
    ("price-check-search", "<F10> er"),
    ("tile-pages", "@cashier @many-tiles @later"),
    ("custom-amount", "77000071 <Enter> !CustomAmount [department=wine] [price=4.00] @touch"),
    ("edit-item", "@manager {10007} !EditItem @touch"),
    ("add-item", "@manager 77000071 <Enter> !AddItem @touch"),
    ("check-price", "@manager 4053 !EditItem 79 <Enter>"),
    ("items", "@manager !Items"),
    ("items-search", "@manager !Items er @touch"),
    ("stock", "@manager !Stock"),
    ("stock-list", "@manager !Stock {10007} <Enter> {10017} <Enter> <Enter> 4011 <Enter> 12 @touch"),
    ("stock-review", "@manager !Stock {10007} <Enter> <Enter> 4011 <Enter> 30 [review]"),
    ("takeover-offer", "@cashier @failed-register"),
    ("takeover-after-payment", "50.00 <F12> @failed-register"),
    ("registers", "@cashier @failed-register @many-registers !Status"),
    ("devices-none", "@manager !Devices"),
    ("devices", "@manager !Devices [printer] [address=192.168.1.99] [save] [terminal] [nexo] [address=192.168.1.20] \
         [name=POI-1] [save]"),
    ("devices-printer", "@manager !Devices [printer] @touch"),
    ("devices-terminal", "@manager !Devices [terminal]"),
    ("devices-adyen", "@manager !Devices [terminal] [adyen]"),
    ("devices-stripe", "@manager !Devices [terminal] [stripe]"),
    ("devices-scale", "@manager !Devices [scale]"),
    ("devices-mail", "@manager !Devices [mail] @touch"),
    ("help", "<F1>"),
    ("guide", "... [guide]"),
    ("form-errors", "!OpenDrawer 200.00 <Ctrl+Enter> !PayIn [amount=1x] [submit]"),
    ("form-discard", "!OpenDrawer 200.00 <Ctrl+Enter> !PayIn 5 <Esc>"),
    ("new-customer", "!NewCustomer @touch [name=Ada~Lovelace]"),
    ("confirm-date", "!ConfirmDate"),
    ("return-without-receipt", "!ReturnWithoutReceipt 4225"),
    ("receipts", "<Shift+F12> 4225 <Enter> <Shift+F12> !Receipts [1-000001]"),
    ("receipts-search", "<Shift+F12> !Receipts @touch [search=butter]"),
    ("invoice-buyer", "@country <Shift+F12> !Receipts [invoice]"),
    ("invoice-issued", "@country <Shift+F12> !Receipts [invoice] [name=Playhouse] [address=Bath] [issue]"),
    ("receipts-empty", "!Receipts"),
    ("receipts-void", "<Shift+F12> !Receipts [void]"),
    ("exceptions", "@manager !Exceptions"),
];

/// Returns the name and the whole script of each scene.
pub fn all_scenes() -> Vec<(&'static str, String)> {
    let mut script = String::new();
    let scenes = SCENES.iter().map(|(name, steps)| {
        script = steps.replace("...", &script);
        (*name, script.clone())
    });
    scenes.collect()
}

/// Runs the script of a scene, starting `now_ms` after the window has opened.
pub fn open_scene(now_ms: u64, language: Language, script: &str) -> TestCheckout {
    let mut checkout = TestCheckout::new();
    checkout.lane().set_language(language);
    checkout.wait(now_ms);

    let setup = format!("@setup [language={}]", language.code());
    checkout.start(SALE, &script.replace("@setup", &setup))
}

impl TestCheckout {
    /// Returns a checkout that draws this model and continues with its lane.
    pub fn into_window(self) -> Checkout {
        Checkout::new(Box::new(self.handle), Speaker::silent()).with_model(self.model)
    }
}
