# On-screen text of the register. English; all languages have the same ids, arguments, and order.

## Commands

do-submit = Enter
do-submit-digits = adds an item: 12*code, or a name
do-help = Shortcuts
do-find = Search
do-find-digits = for the typed text
do-quantity = Quantity
do-quantity-digits = of the selected line: 12
do-strike = Void item
do-strike-digits = press again to undo
do-line = Line
do-customer = Customer
do-customer-digits = number, phone, or name
do-price = Discount
do-price-digits = 10% off, or the new price
do-hold = Hold
do-hold-digits = recalls a sale
do-hold-list = Sales on hold
do-returns = Return
do-returns-digits = by receipt number
do-more = More
do-price-check = Price check
do-price-check-digits = by item code
do-card = Card
do-card-digits = partial amount: 20
do-total = Total
do-total-digits = 20: cash tendered; press again: exact cash
do-other-ways = Other payment
do-back = Back
do-take-back = Undo last payment, discount, or coupon
do-print = Receipt
do-gift-receipt = Gift receipt
do-email = Email
do-approvals = Approve
do-state = Registers and devices
do-up = Up
do-down = Down
do-erase = Backspace
do-clear = Clear entry
do-drawer = Drawer
do-day = Day and reports
do-note = Note
do-reference = Reference
do-tax = Tax override
do-why = Price details
do-newest-prices = Reprice
do-keep-quote = Quote
do-keep-order = Order
do-void-sale = Void sale
do-print-elsewhere = Use another printer
do-training = Training
do-customer-display = Customer display
do-look = Light or dark
do-letters = Larger text
do-calibrate = Calibrate screen
do-fullscreen = Full screen
do-lock = Lock
do-sign-out = Sign out
do-no-sale = No sale
do-drop = Cash drop
do-pay-in = Pay in
do-pay-out = Pay out
do-open-drawer = Starting cash
do-assign-drawer = Assign drawer
do-count-drawer = Close drawer
do-confirm-date = Date and time
do-open-day = Start of day
do-report-x = X report
do-report-z = Z report
do-close-day = End of day
do-close-store = Store end of day
do-stock = Inventory
do-exceptions = Needs attention
do-receipt-number = By number
do-invite = Add a register
do-continue = Continue without a register
do-continue-help = Needs a manager
do-name-item = Add item
do-gift-card = Gift card
do-points = Points
do-voucher = Voucher
do-credit-note = Store credit
do-account = On account
do-food-stamps = EBT
do-check = Check
do-foreign-cash = Foreign cash
do-price-with = Price by tender
do-refund-otherwise = Refund to another tender
do-give-all-back = Cancel payments
do-cancel-card = Cancel
do-leave-card = Resolve later
do-other-customer = Change customer
do-new-customer = New customer
do-unset-customer = Remove from sale
do-pay-account = Account payment
do-edit-customer = Edit customer
do-purchases = Purchases
do-merge-customer = Merge
do-erase-customer = Delete
do-last-receipt = Last receipt
do-return-loose = No receipt
do-empties = Bottle return
do-void-receipt = Void receipt
do-take-goods-back = Return items

## Prompts

ask-code = Scan, or enter a code, a name, or 12×
ask-cash = Enter cash tendered, or scan an item
ask-words = Enter a name or number
ask-number = Tap an option or enter its number
ask-amount = Amount
ask-quantity = Quantity
ask-what = Type
ask-reason = Reason
ask-tax = Tax category
ask-note = Note
ask-reference = Customer reference
ask-item = Scan or enter the item
ask-document = Customer's ID
ask-empties = Scan a bottle or can: 6*code
ask-receipt = Receipt number, such as 1-000042
ask-until = End date, such as 2026-12-31
ask-name = Name
ask-phone = Phone
ask-email = Email
ask-email-other = Email, if not the one on file
ask-merge = Other customer's number
ask-gift-card = Scan the gift card or enter its number
ask-voucher = Scan the voucher or enter its number
ask-credit-note = Scan the store credit or enter its number
ask-check = Check number
ask-currency = Currency
ask-tender = Payment method
ask-float = Starting cash amount
ask-cashier = Cashier's employee ID
ask-employee = Employee ID
ask-sure = Confirm
ask-stock-note = Packing slip, reason, or store
ask-approval = Supervisor approval
ask-approval-help = The approver can enter their ID here or approve at another register.
ask-approver = Approver's employee ID
ask-pin = PIN
ask-pin-unlock = Enter PIN to unlock. The sale is saved.
ask-close-window = Shut down this register?
ask-close-window-help = It cannot ring up sales until it is restarted. Any open sale is saved.
ask-born = 1, 2, or date of birth
ask-price = Enter the price
ask-item-name = Item name
ask-today = Today's date (YYYY-MM-DD)
ask-time = Time, such as 14:30
ask-weight = Weight in { $unit }; Enter reads the scale
ask-serial = Scan the serial number
ask-lot = Scan or enter the lot number
ask-piece = Scan the customer's choice
ask-calibrate = Hold a credit card here and match the frame to its width.
optional = (optional)
ask-version = Which version should apply?
mark-exceptions = Manager review needed
ask-decision = Resolution
ask-at-risk = Accept offline
ask-manager = Manager's employee ID
ask-continue-risk = The store will continue without { $names }. Gift cards, coupons, and refunds already used there could be accepted again, up to { $limit } per register per day. Its sales are added when it returns. If you can switch it on or reconnect it, do that instead.
accept-risk = Accept the risk
decided-in-order = Reviewed, no issue
decided-put-right = Corrected
decided-ours = Keep store version
decided-theirs = Use head office version
decided-written-off = Written off
yes = Yes

## Reasons

why-label = Shelf tag price
why-damaged = Damaged or short-dated
why-match = Price match
why-other = Other
why-left = Customer left
why-cannot-pay = Customer cannot pay
why-mistake = Rung up by mistake
why-wrong-tender = Wrong tender
why-changed-mind = Changed their mind
why-asked = Customer request
why-work = Store use
why-coins = Making change
why-look = Drawer check
why-bill = Bill payment
why-goods = Store purchase
why-miscounted = Miscounted
why-more = Customer wants more
why-fewer = Customer wants fewer
why-wrong-item = Wrong item, like new
why-broken = Defective
why-spoiled = Spoiled
why-customer-asks = Customer requested deletion
why-no-card = Card not available
why-terminal-silent = Terminal not responding
why-slip = Customer has a card slip
why-checked = Verified manually

## Choices

off-price = New price
off-line-percent = % off this line
off-line-amount = Amount off this line
off-sale-percent = % off the sale
off-sale-amount = Amount off the sale
stock-receive = Receive
stock-count = Count
stock-adjust = Adjust
stock-in = Transfer in
stock-out = Transfer out
count-pieces = { $value } ×
count-foreign = { $value }, total
count-checks = Checks, total
count-vouchers = Vouchers, total
tender-cash = Cash
tender-card = Card
tender-account = On account
tender-any = Any

## Notifications

told-full = The register is busy. That entry was not accepted.
told-full-hint = Wait a moment, then enter it again.
told-dropped = { $count ->
    [one] { $count } pending entry was discarded.
   *[other] { $count } pending entries were discarded.
}
told-dropped-hint = Check the sale and enter anything that is missing.
told-left-out = Not added: { $item }
told-quantity = { $count } ×
told-quantity-hint = Now scan or enter the item.
told-removed = Voided: { $item }
told-removed-hint = Press F4 again to undo.
told-voided = The sale was voided: { $reason }
told-held = On hold as { $slip }
told-held-hint = Press F7 at any register to recall it.
told-give-back = Refund { $amount }
told-too-young = The customer is under the minimum age.
told-coupon = Coupon: { $coupon }
told-coupon-hint = It is redeemed only if it gives a discount.
told-customer = Customer: { $name }
told-cash-moved = Recorded: { $amount }
told-counted = The drawer is counted and closed.
told-drawer-open = The drawer is open.
told-float = Starting cash: { $amount }
told-enter-again = Enter it again: { $item }
told-not-on-receipt = None of that item is left on this receipt. Tap a line, or go back to the sale.
supervisor = Supervisor
told-done = Done.
told-no-second-screen = Plug in a second screen and restart the register.
told-day-closed = The day is closed.
told-day-unreplicated = The day is closed. Sales not synced yet: { $count }
told-day-unreplicated-hint = Leave this register on until it reconnects.
told-approved = Approved.
told-not-waiting = The store is not waiting for any register.
told-continued = The store is working again.
told-continued-hint = A missing register rejoins when it is switched on.
told-exceptions = Something needs a manager's attention.
told-exceptions-hint = Ask a manager to sign in at any register.
told-printing = Sent to the printer.
told-emailing = The receipt will be sent to { $address }.
told-printing-hint = It stays queued until the printer is ready.
told-gift-card = Gift card balance: { $holds }
told-last-change = Last sale: change { $change }
told-mark-goods = Select the items to return first.
told-no-badge = A badge cannot be used here.
told-no-receipt = There is no receipt yet.
told-scan-first = Scan an item first.
told-your-number = Your employee ID is { $number }.
told-your-number-hint = Use it with your PIN to sign in. Scan an item to start a sale.
invited = Enter this code when the new register starts. It is valid for { $count } minutes and for one register.
told-no-slips = No sales are on hold.
told-nobody-asks = No approvals are pending.
told-no-foreign-cash = Foreign currency is not accepted here.
told-nothing-to-take-back = There is nothing to undo.
told-not-done-hint = That did not go through. Try again in a moment.
told-other-price-hint = Tell the customer the new total, then press again.
told-paid-parts = A payment has already been made.
told-paid-parts-hint = Tap × to cancel a payment.
not-signed-in = Sign in first.
not-locked = Enter your PIN to unlock first.
not-answered = Answer this first, or press Esc to cancel.
not-an-answer = That entry is not valid here.
not-sold = { $count ->
    [one] { $count } scan was not added. Press again to pay anyway.
   *[other] { $count } scans were not added. Press again to pay anyway.
}
not-sold-hint = Check the bag for the item, or dismiss the red alert.
hint-units = Add { $count }: { $offer }
hint-different = Add { $count } of a different item: { $offer }
hint-amount = Spend { $count } more: { $offer }
not-sold-title = Not added: { $code }
not-found-title = Item not found: { $code }
put-away = Dismiss
sure-quantity = Quantity { $count }?
sure-cash = { $given } for { $due }?
sure-again = Press the same key to confirm, or enter it again.

## Screens

starting = Starting …
sign-in = Sign in
demo-employees = Demo employees
demo-id = ID
demo-pin = PIN
demo-cashier = Cashier
demo-manager = Manager
no-customer = Customer: name, phone, or card
points = { $count ->
    [one] { $count } point
   *[other] { $count } points
}
tier-silver = Silver
tier-gold = Gold
owes = owes { $amount }
items = { $count ->
    [one] { $count } item
   *[other] { $count } items
}
lines = { $count ->
    [one] { $count } line
   *[other] { $count } lines
}
other-parts = More payments
would-save = saves { $amount }
saved = saved { $amount }
tax = tax { $amount }
deposit = deposit { $amount }
each = { $price } each
at-price = { $quantity } at { $price }
comes-back = return
coupon = Coupon { $coupon }
discount = { $off } off, manual discount
take-back = Remove: { $what }
to-pay = Amount due
still-to-pay = balance due
to-give-back = Refund due
exact = Exact cash
give = Refund { $amount }
other-ways = Gift card, points, other
keypad = 1 2 3
shift = Shift
space = space
looking = Searching …
nothing-found = No results.
in-stock = In stock (last known)
from-age = Customer must be { $years } or older
age-question = Is the customer { $years } or older?
age-born = Born on or before { $day }
age-yes = ID checked
age-no = Refuse sale
kit-left = Choose { $count } more from: { $of }
receipt-of = { $receipt } from { $day }
all-came-back = all returned
returned-of = returning { $count } of { $left }
money-goes = Refund to: { $ways }
charged-later = offline, charged later
left-on-card = { $amount } left
card-waiting = Insert or tap the card
card-busy = Processing card. Scans are queued.
card-cancelling = Canceling the card payment …
card-doubt = Retrying automatically. If the customer cannot wait, choose Resolve later.
card-declined = Declined: { $reason }
card-declined-hint = Try again, or use another payment method.
give-back = Change due
paid = Paid
next-customer = Scan the next customer's first item
lane-slow = The register is busy …
waiting = { $count ->
    [one] { $count } entry is queued. Nothing is lost.
   *[other] { $count } entries are queued. Nothing is lost.
}
scans-wait = Queued scans: { $count }

## Status

state-together = Connected
state-catching-up = Syncing
state-partial = { $reachable } of { $lanes } registers connected
state-waiting = Switch on { $names }
state-waiting-many = Switch on { $count } registers
state-waiting-detail = Keep selling. Tap for details.
state-alone = Offline since { $since }. You can keep selling.
state-alone-detail = { $count ->
    [one] { $count } sale to sync. Gift cards, points, and refunds need a manager.
   *[other] { $count } sales to sync. Gift cards, points, and refunds need a manager.
}
state-stop = Out of service
stop-hint = Do not sell here. Send customers to another register and call a manager.
in-training = Training mode: sales do not count
print-jobs-waiting = { $count ->
    [one] { $count } print job is waiting.
   *[other] { $count } print jobs are waiting.
}
no-printer = This register has no printer.
lane-this = this register
lane-reached = connected
lane-away = unreachable
lane-switched-off = switched off
lane-awaited = needed: switch it on or check its cable
head-office = Head office
hq-up-to-date = up to date
hq-behind = { $count ->
    [one] { $count } entry to upload
   *[other] { $count } entries to upload
}
hq-sales = { $count ->
    [one] { $count } sale to upload
   *[other] { $count } sales to upload
}
hq-since = since { $time }
hq-syncing = { $lane } is syncing
hq-forked = a second machine ran as { $lane }; its sales are kept separately
printer = Printer
warning = Warning

## Customer display

welcome = Welcome
thank-you = Thank you
scan-receipt = Scan for your receipt
your-change = Your change
card-or-cash = Card or cash?

## First-run setup

first-welcome = Welcome
first-speak = Language
first-language = English
first-what = Set up this register
first-new = Create a new store
first-join = Join an existing store
first-name = Store name
first-country = Country
first-tax = Sales tax rate in percent, such as 8.25
first-person = Your name
first-pin = Choose a PIN of 4 to 8 digits
first-goods = How do you want to add items?
first-scan = Add items as I scan them
first-sample = Try sample grocery items
first-code = Code from another register: More, Day, Add a register
first-lane = Register name
first-wait = One moment …
do-import = Import items
do-take-over = Take over a sale
told-imported = Items imported: { $count }
told-no-open-sales = No other register has an open sale.
goods-again = Refresh
goods-where = A CSV file on a USB drive or in Downloads
goods-say-columns = Select the name and price columns
goods-import = Import now: { $count }
goods-left-out = Rows skipped: { $count }
goods-remarks = Notes to review: { $count }
field-price = Price
field-barcode = Barcode
field-number = Item number
field-department = Department
field-tax = Tax
field-option = Variation
field-age = Age limit
field-none = Not used
country-us = United States
country-ca = Canada
country-gb = United Kingdom
country-ie = Ireland
country-de = Germany
country-at = Austria
country-ch = Switzerland
country-fr = France
country-es = Spain
country-mx = Mexico

sale-at-work = In progress
sale-stranded = Register unreachable
sale-paid = { $amount } paid
