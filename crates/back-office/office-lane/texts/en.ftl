access-action = Action
access-bookmark = This address works as long as any register is on:
access-declined = The request was declined at the register.
access-device = Device
access-employee = Employee
access-expired = The code has expired. Try again when you are near a register.
access-expires = Signed in until
access-how = To pair a phone or laptop, choose More, then Back office at any register. A manager turns phone access on or off there.
access-landing = Your back office runs on your own registers, so it works without the internet.
access-needs-window = A PIN is never typed in a browser. Go back to the register and use its Employees screen.
access-new-code = Get a new code
access-no-devices = No device is paired.
access-no-pin = This page continues by itself. It never asks for your PIN.
access-off = Off
access-on = On
access-paired = Paired
access-phones = Phone access
access-revoked = The device is signed out.
access-sign-in = Sign in to { $store }
access-step-code = Enter this code within two minutes.
access-step-open = Choose More, then Back office.
access-step-register = Sign in at any register.
access-this-device = This device
access-too-many = Too many codes are waiting. Try again in two minutes.
access-trust = Trust this store
access-trust-android = Android: search Settings for “CA certificate” and choose the file.
access-trust-download = Download certificate
access-trust-ios = iPhone: install the profile in Settings, then turn it on under General, About, Certificate Trust Settings.
access-trust-laptop = Laptop: open the file and add it to the trusted root certificates.
access-trust-text = Install the store's certificate to stop your browser's warnings. It is valid only for the address above. After a register is retired, remove it and install the new one.
access-warning = Next, your browser warns that the connection is not private. It is encrypted, but your browser does not know this store yet.
access-warning-chrome = Other browsers: choose “Advanced”, then “Proceed”.
access-warning-safari = Safari: choose “Show Details”, then “visit this website”.

attention-dismiss = Dismiss
attention-keep-both = No, keep both
attention-keep-ours = Keep the store’s version
attention-retire-hint = To retire it, open the details.
attention-settled = This has already been resolved.
attention-use-theirs = Use head office’s version

cards-file = Payment accounting report (CSV)
cards-hint = Download it from Adyen’s Customer Area, under Reports. Importing a report twice is harmless.
cards-import = Import
cards-imported = Payments that got a result: { $count }.
cards-unreadable = This is not a payment accounting report. Download that report from Adyen as CSV, with its standard columns.
cards-waiting = Payments that are waiting for a result: { $count }, for a total of { $total }.
changes-cancel = Cancel
changes-everywhere =
    { $count ->
        [one] The register has it.
       *[other] All { $count } registers have it.
    }
changes-help = Undo restores the earlier values and keeps anything that was changed again since.
changes-more =
    { $count ->
        [one] { $count } more
       *[other] { $count } more
    }
changes-none = Changes that you make in the back office appear here.
changes-nothing-left = There is nothing to undo. The change was already undone or replaced, or cannot be reversed.
changes-only-here = Saved on this register; other registers get it when they reconnect.
changes-partly = { $connected } of { $all } registers have it; the rest get it when they reconnect.
changes-scheduled = Scheduled
changes-sending = Saved on this register, and on its way to the others.
changes-starts = Starts { $when } · { $author }
changes-undone = Undone
changes-what = Change
changes-when = When
changes-who = By

lanes-add-help = Connect the new register to the store’s network and switch it on. Choose to join an existing store, then type the join code.
lanes-changes = Changes made at this register
lanes-clock = Clock
lanes-code-valid = This code works for one register, until { $until }.
lanes-disk = Storage
lanes-get-code = Get a join code
lanes-last-activity = Last activity
lanes-left-open = Register { $number } was retired without shutting down. Any sales it made after { $since } are missing.
lanes-needs-quorum = Too few registers are connected. Switch on the others, or choose at a register to continue without them.
lanes-no-printer = Not set up
lanes-no-problem = No problem reported
lanes-number = Register number
lanes-printer = Printer
lanes-rebuilding = Reports are catching up ({ $percent }% done). Figures are incomplete until then.
lanes-reports-stuck = This register cannot update its reports, so sales may be missing. Check its free storage space.
lanes-retire = Retire register { $number }
lanes-retire-help = Retiring removes this register from the store for good. Its sales still count. To use the machine again, add it as a new register.
lanes-retire-self = This register serves this page. Switch it off, then retire it from another one.
lanes-retire-title = Broken, lost or no longer needed?
lanes-retired = Register { $number } was retired.
lanes-retired-help = This register is retired. Its changes stay in effect, so check them if it was lost or stolen.
lanes-sponsored = Registers that it added
lanes-sponsored-help = These registers stay in the store if this one is retired. If it was lost or stolen, open any that is not yours and retire it too.
lanes-silent = Register { $number } has not reported since { $since }.
lanes-version = Version
enrollment-ask = Connect this store to a head office, which can then change its prices and staff
enrollment-change = This store is connected to { $address }. If head office has moved or has sent you a new code, enter its new address or the code.
enrollment-code = Enrollment code
enrollment-connect = Connect
enrollment-done = The store is connected to head office.
enrollment-intro = To join a chain, ask its head office for an enrollment code and paste it here. If joining would change anything in this store, you see that first.
enrollment-join = Join the chain
enrollment-no-differences = The chain’s items and staff are added. Nothing of your own is replaced.
enrollment-review = Joining the chain changes this

receipts-emailing = The receipt will be emailed as soon as the mail server can be reached.
receipts-printing = The copy was sent to the printer of register { $number }.

staff-ask-badge = Print a new badge for { $name }
staff-ask-revoke = Revoke the badge of { $name }
staff-badge-printed = The badge was printed at { $register }.
staff-badge-revoked = The badge was revoked.

timeline-approval = Approved by a manager
timeline-day = Last 24 hours
timeline-gaps = Some events in this period could not be recorded. Receipts and reports are not affected.
timeline-head-office = Head office
timeline-hour = Last hour
timeline-leader = Coordinates the registers
timeline-live = Live
timeline-missing = Details appear when this register is connected.
timeline-offline = Offline
timeline-partial = Partly connected
timeline-refusal = Declined during an outage
timeline-register = Register { $number }
timeline-sale = Sale
timeline-summary = Sales: { $sales } · Declined during outages: { $refusals } · Not fully connected: { $time }
