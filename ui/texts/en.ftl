# On-screen text of the register. English; all languages have the same ids, arguments, and order.

## Commands

action-submit = Enter
action-submit-help = adds an item: 12*code, or a name
action-commit = Confirm
action-commit-help = or + on the number pad
action-yes = Answer yes
action-dismiss-scan = Dismiss a refused scan
action-refund-amount = Refund an amount
action-correct-tender = Change payment type
action-allow-offline-cards = Raise card limit
action-help = Shortcuts
action-find = Find
action-find-help = for the typed text
action-quantity = Quantity
action-quantity-help = of the selected line: 12
action-void-line = Void item
action-line = Line
action-customer = Customer
action-customer-help = number, phone, or name
action-price = Discount
action-price-help = 10 for 10% off, or the new price
action-undo-void = Undo
action-hold = Hold
action-hold-help = recalls a sale
action-recall = Recall
action-hold-list = Sales on hold
action-returns = Return
action-returns-help = by receipt number
action-more = More
action-price-check = Price check
action-price-check-help = by item code
action-card = Card
action-card-help = partial amount: 20
action-total = Cash
action-total-help = cash tendered: 2000
action-other-tenders = Other payment
action-back = Back
action-void-last = Undo last payment, discount, or coupon
action-print = Receipt
action-gift-receipt = Gift receipt
action-email = Email
action-approvals = Approve
action-registers = Registers
action-up = Up
action-down = Down
action-erase = Backspace
action-clear = Clear entry
action-drawer = Drawer
action-note = Note
action-reference = Reference
action-tax = Tax override
action-price-details = Price details
action-reprice = Reprice
action-save-quote = Quote
action-save-order = Order
action-void-sale = Void sale
action-redirect-printing = Use another printer
action-training = Training
action-customer-display = Customer display
action-color-scheme = Color scheme
    .gb = Colour scheme
action-text-size = Text size
action-calibrate = Calibrate screen
action-fullscreen = Full screen
action-lock = Lock
action-sign-out = Sign out
action-no-sale = No sale
action-cash-drop = Cash drop
action-pay-in = Pay in
action-pay-out = Pay out
action-safe = Safe
action-assign-drawer = Assign drawer
action-count-drawer = Close drawer
    .gb = Cash up
action-confirm-date = Date and time
action-open-day = Start of day
action-close-day = End of day
action-stock = Receive delivery
action-exceptions = Needs attention
action-invite = Add a register
action-continue = Work without a register
action-add-item = Add item
action-gift-card = Gift card
action-points = Points
action-voucher = Voucher
action-store-credit = Store credit
    .gb = Credit note
action-account = On account
action-ebt = EBT
action-check = Check
    .gb = Cheque
action-foreign-cash = Foreign cash
action-price-by-tender = Price by tender
action-refund-to-other-tender = Refund to another tender
action-cancel-payments = Cancel payments
action-cancel-card = Cancel
action-resolve-card-later = Resolve later
action-change-customer = Change customer
action-new-customer = New customer
action-unset-customer = Remove from sale
action-pay-account = Account payment
action-edit-customer = Edit customer
action-purchases = Purchases
action-last-receipt = Last receipt
action-return-without-receipt = No receipt
action-bottle-return = Bottle return
action-void-receipt = Void receipt
action-return-items = Return items

## Prompts

prompt-code = Scan, or enter a code, a name, or 12×
prompt-cash = Enter cash tendered, or scan an item or gift card
prompt-search = Enter a name or number
prompt-number = Tap an option or enter its number
prompt-percent = Percent
prompt-amount = Amount
prompt-quantity = Quantity
prompt-reason = Reason
prompt-tax = Tax category
prompt-note = Note
prompt-reference = Customer reference
prompt-item = Scan or enter the item
prompt-document = Customer's ID
prompt-bottle-return = Scan a bottle or can: 6*code
prompt-end-date = End date (optional)
prompt-name = Name
prompt-phone = Phone
prompt-email = Email
prompt-email-other = Email, if not the one on file
prompt-gift-card = Scan the gift card or enter its number
prompt-voucher = Scan the voucher or enter its number
prompt-store-credit = Scan the store credit or enter its number
    .gb = Scan the credit note or enter its number
prompt-check = Check number
    .gb = Cheque number
prompt-tender = Payment method
prompt-starting-cash = Starting cash amount
    .gb = Opening float
prompt-starting-cash-hint = More than { $amount } comes from the safe. Less is a shortage.
prompt-cashier = Cashier's employee ID
prompt-employee = Employee ID
prompt-confirm = Confirm
approval-reason-title = Supervisor approval
prompt-pin = PIN
prompt-close-window = Shut down this register?
prompt-close-window-help = It cannot ring up sales until it is restarted. Any open sale is saved.
prompt-birth-date = 1, 2, or date of birth
prompt-price = Enter the price
prompt-item-name = Item name
prompt-weight = Weight in { $unit }
prompt-weight-or-scale = Weight in { $unit }; Enter reads the scale
prompt-serial = Scan the serial number
prompt-lot = Scan or enter the lot number
prompt-kit-component = Scan the customer's choice
prompt-calibrate = Hold a credit card here and match the frame to its width.
mark-exceptions = Manager review needed
prompt-at-risk = Accept offline
prompt-manager = Manager's employee ID
prompt-continue-risk = The store will continue without { $names }. Gift cards, coupons, and refunds already used there could be accepted again, up to { $limit } per register per day. Its sales are added when it returns. If you can switch it on or reconnect it, do that instead.
prompt-lift-limit = Confirm that { $names } is switched off. The daily limit then ends. Gift cards, coupons, and refunds that were last used there could be accepted again, without any limit. If you can switch it on once, do that instead.
accept-risk = Accept the risk
yes = Yes

## Reasons

reason-shelf-tag = Shelf tag price
    .gb = Shelf label price
reason-damaged = Damaged
reason-price-match = Price match
reason-other = Other
reason-customer-left = Customer left
reason-cannot-pay = Customer cannot pay
reason-mistake = Rung up by mistake
reason-wrong-tender = Wrong tender
reason-changed-mind = Changed their mind
reason-customer-request = Customer request
reason-store-use = Store use
reason-making-change = Making change
reason-drawer-check = Drawer check
reason-bill = Bill payment
reason-store-purchase = Store purchase
reason-count-safe = Count the safe
reason-bank-deposit = Bank deposit
reason-tips = Tips for staff
reason-other-expense = Other expense
reason-other-income = Other income
reason-from-bank = Cash from the bank
reason-from-safe = Change from the safe
reason-miscounted = Miscounted
reason-more = Customer wants more
reason-fewer = Customer wants fewer
reason-wrong-item = Wrong item, like new
reason-defective = Defective
reason-spoiled = Spoiled
reason-no-card = Card not available
reason-terminal-silent = Terminal not responding
reason-card-slip = Customer has a card slip
reason-verified = Verified manually

## Choices

discount-new-price = New price
discount-amount = Amount off
discount-by-amount = Amount
discount-by-price = Price
discount-item = Item
discount-sale = Whole sale
discount-repeated = This already has a discount. The new one comes on top.
tender-any = Any

## Notifications

notice-busy = The register is busy. That entry was not accepted.
notice-busy-hint = Wait a moment, then enter it again.
notice-dropped = { $count ->
    [one] { $count } pending entry was discarded.
   *[other] { $count } pending entries were discarded.
}
notice-dropped-hint = Check the sale and enter anything that is missing.
notice-item-skipped = Not added: { $item }
notice-quantity = { $count } ×
notice-quantity-hint = Now scan or enter the item.
notice-removed = Voided: { $item }
notice-removed-hint = Ctrl+Z undoes it.
notice-voided = The sale was voided: { $reason }
notice-discount-removed = A discount was removed
notice-coupon-removed = A coupon was removed
notice-recalled = A sale was recalled
notice-held = On hold as { $slip }
notice-held-hint = To continue it, choose Recall (F7) at any register.
notice-refund = Refund { $amount }
notice-too-young = The customer is under the minimum age.
notice-coupon = Coupon: { $coupon }
notice-coupon-hint = It is redeemed only if it gives a discount.
notice-customer = Customer: { $name }
notice-cash-moved = Recorded: { $amount }
notice-safe-over = Expected { $expected }. The safe is { $amount } over.
notice-safe-short = Expected { $expected }. The safe is { $amount } short.
notice-safe-balanced = The safe is balanced.
notice-safe-opened = This is its opening balance.
notice-safe-counted = Counted in the safe: { $amount }
notice-drawer-open = The drawer is open.
notice-starting-cash = Starting cash: { $amount }
    .gb = Opening float: { $amount }
notice-enter-again = Enter it again: { $item }
notice-not-on-receipt = None of that item is left on this receipt. Tap a line, or go back to the sale.
notice-done = Done.
notice-not-waiting = The store is not waiting for any register.
notice-continued = The store is working again.
notice-limit-lifted = The daily limit has ended.
notice-continued-hint = A missing register rejoins when it is switched on.
notice-printing = Sent to the printer.
notice-printing-hint = It stays queued until the printer is ready.
notice-last-change = Last sale: change { $change }
notice-choose-return-reason = Choose a reason to return the selected items first.
notice-select-return-items = Select the items to return first.
not-recognized = That code or name was not recognized.
prompt-item-or-customer = Is this the item or the customer's card?
choice-item = Item
notice-no-license = An ID cannot be used here. Scan it during the sale.
notice-license = The ID was scanned. Only the age is kept.
notice-gift-card-balance = Gift card { $card } has a balance of { $amount }.
notice-no-badge = A badge cannot be used here.
notice-no-receipt = There is no receipt yet.
notice-no-held-sales = No sales are on hold.
notice-no-approvals = No approvals are pending.
notice-no-foreign-cash = Foreign currency is not accepted here.
notice-nothing-to-undo = There is nothing to undo.
notice-not-done-hint = That did not go through. Try again in a moment.
notice-partly-paid = A payment has already been made.
notice-partly-paid-hint = Tap × to cancel a payment.
not-signed-in = Sign in first.
not-locked = Enter your PIN to unlock first.
not-answered = Answer this first, or press Esc to cancel.
not-an-answer = That entry is not valid here.
hint-units = Add { $count }: { $offer }
hint-different = Add { $count } of a different item: { $offer }
hint-amount = Spend { $count } more: { $offer }
not-sold-title = Not added: { $code }
not-found-title = Item not found: { $code }
put-away = Dismiss
confirm-quantity = Quantity { $count }?
confirm-cash = { $given } for { $due }?

## Screens

starting = Starting …
sign-in = Sign in
demo-pin = PIN
demo-preparing = Preparing the demo store
demo-preparing-hint = You can sign in as soon as it is ready.
demo-importing = Loading items and employees …
demo-adding-history = Adding sample sales …
demo-connecting = Connecting the registers …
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
comes-back = Return
coupon = Coupon { $coupon }
discount = { $off } off, manual discount
discount-not-given = { $off } off is not given: too much for this sale
discount-outgrown = { $off } off was approved for { $amount } only
discount-outgrown-hint = To include what was added since, remove the discount and give it again.
take-back = Remove: { $what }
to-pay = Amount due
still-to-pay = balance due
to-give-back = Refund due
exact = Exact cash
keypad = 1 2 3
keypad-hint = Enter an item number or a price.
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
approved-offline = approved offline
left-on-card = { $amount } left
card-waiting = Insert or tap the card
card-busy = Processing card. Scans are queued.
card-cancelling = Canceling the card payment …
    .gb = Cancelling the card payment …
card-doubt = Do not charge { $amount } again. Check the terminal and its connection: the register keeps asking it for the result. If the customer cannot wait, choose Resolve later.
card-refund-doubt = Do not refund { $amount } another way. The register keeps asking for the result. If the customer cannot wait, choose Resolve later: the card is then refunded when the terminal is back.
card-declined = Declined
card-declined-hint = { $amount } was not charged. Try another card, or take another form of payment.
card-not-completed = Not completed
card-not-completed-hint = { $amount } was not charged, and the card was not declined. Check the terminal and try again.
card-over-limit = Cards are offline
card-over-limit-hint = { $amount } was not charged. No card can pay more than { $left } now. Take another form of payment, or ask a manager to raise the limit.
state-cards-offline = Cards are offline, { $left } left
offline-cards-risk = The bank cannot be reached. If it declines an offline payment later, the store loses that money. The higher limit stays until you lower it in the back office.
offline-cards-more = Raise the limit by
offline-cards-raised = The limit was raised. Try the card again.
give-back = Change due
give-cash-back = Cash back
next-customer = Scan the next customer's first item
lane-confirming = Waiting for confirmation …
lane-confirming-hint = This can take a few seconds.
lane-slow = The register is busy …
waiting = { $count ->
    [0] You can keep scanning.
    [one] { $count } scan is queued.
   *[other] { $count } scans are queued.
}
scans-wait = Queued scans: { $count }

## Status

state-together = Connected
state-catching-up = Syncing
state-partial = { $reachable } of { $lanes } registers connected
state-waiting = Switch on { $names }
state-not-responding = Check { $names }
state-waiting-many = Switch on { $count } registers
state-check-network = Check the network
state-waiting-detail = Keep selling. Tap for details.
state-alone = Offline since { $since }. You can keep selling.
state-alone-detail = { $count ->
    [one] { $count } sale to sync. Gift cards, points, and refunds need a manager.
   *[other] { $count } sales to sync. Gift cards, points, and refunds need a manager.
}
state-alone-limits = Gift cards, points, and refunds need a manager.
state-stop = Out of service
stop-hint = Do not sell here. Send customers to another register and call a manager.
in-training = Training mode: sales do not count
print-jobs-waiting = { $count ->
    [one] { $count } print job is waiting.
   *[other] { $count } print jobs are waiting.
}
no-printer = This register has no printer.
lane-this = This register
lane-reached = Connected
lane-away = Down or disconnected
lane-switched-off = Switched off
lane-awaited = Needed: switch it on or check its cable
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

## Customer display

welcome = Welcome
thank-you = Thank you
scan-receipt = Scan for your receipt
your-change = Your change
card-or-cash = Card or cash?

## First-run setup

action-import = Import items
action-take-over = Take over a sale
notice-no-open-sales = No other register has an open sale.

sale-at-work = In progress
sale-stranded = Register unreachable
sale-paid = { $amount } paid

# Menus
menu-sale = Sale options
menu-manager = Manager
menu-display = Display settings

## Devices, registers and takeover

devices-example = For example, { $value }
bar-manager = With { $name }
action-devices = Devices
registers-down = { $count ->
    [one] { $count } register is down.
   *[other] { $count } registers are down.
}
customer-display-failed = The customer display could not be opened. Check its screen, and restart the register.
takeover-register-down = { $register } is down.
takeover-question-unpriced = Take over its sale?
takeover-already-paid = { $amount } is already paid.
takeover-accept = Take over
takeover-dismiss = Not now
receipt-code-summary = SUMMARY ONLY. Ask for the full receipt.
devices-done = Done
devices-printer = Receipt printer
devices-terminal = Card terminal
devices-scale = Scale
devices-mail = Email receipts
devices-set-up-printer = Set up printer
devices-set-up-terminal = Set up terminal
devices-set-up-scale = Set up scale
devices-set-up-mail = Set up email
devices-test-printer = Print test page
devices-test-terminal = Check terminal
devices-test-scale = Read weight
devices-test-mail = Send test email
devices-test-drawer = Open drawer
devices-drawer-help = The cash drawer plugs into the printer. Opening it here counts as a no sale.
devices-no-printer = None. Customers scan a QR code for their receipt.
devices-no-terminal = None. This register takes no cards.
devices-no-scale = None. Cashiers type the weight.
devices-no-mail = Not set up.
devices-untested = Set up. Test it to be sure.
devices-testing = Testing …
devices-overridden = Fixed by the installer
devices-password-missing = Enter the password at this register.
devices-standalone-state = Standalone. Cashiers type the amount on the terminal.
devices-search = Search again
devices-searching = Searching …
devices-none-found = Nothing was found. Plug the device in, switch it on and search again, or enter its address.
devices-address = Address
devices-printer-address-help = Most printers print their address if you hold the feed button while switching them on.
devices-printer-kind = Printer type
devices-printer-escpos = Standard
devices-printer-image = As images
devices-printer-star = Star TSP100
devices-printer-kind-help = Choose “As images” if accented letters are printed incorrectly.
devices-paper = Paper width
devices-scale-help = The scale must be set to the Toledo 8217 protocol.
devices-scale-unit = The scale weighs in
devices-save = Save and test
devices-remove = Remove
devices-standalone = Standalone terminal
devices-standalone-help = Any brand. You type the amount.
devices-integrated-help = The register sends the amount.
devices-fallback = Use a standalone terminal when this one cannot be reached
devices-fallback-help = This also applies to every register that has no connected terminal.
devices-terminal-none = No terminal
devices-terminal-none-help = No card payments.
devices-terminal-kinds-help = If you are not sure, choose standalone. Standalone and “No terminal” apply to every register that has no connected terminal.
devices-unchanged = Unchanged
devices-mail-from = Sender's address
devices-mail-server = Outgoing mail server
devices-mail-user = User name
devices-mail-password = Password
devices-mail-encryption = Encryption
devices-unencrypted = None
devices-mail-port = Port
devices-port-standard = Standard
devices-port-invalid = Enter a port up to 65535, or leave it empty.
devices-mail-help = Your email provider lists these as its SMTP settings. They apply to every register, but the password stays on this one.
takeover-question = { $count ->
    [one] Take over { $count } item, { $total }?
   *[other] Take over { $count } items, { $total }?
}
registers-open-sale = { $count ->
    [one] Open sale, { $count } item
   *[other] Open sale, { $count } items
}
receipt-code-shortened = { $count ->
    [one] SHORTENED: { $count } line is left out. The total is complete.
   *[other] SHORTENED: { $count } lines are left out. The total is complete.
}

## Price details

explain-saves = Saves { $amount }.
explain-saves-on = Saves { $amount } on { $items }.
explain-earns = Earns { $points }.
explain-applied = Applied to this sale.
explain-capped = A limit reduced the discount by { $amount }.
explain-starts = Not active until { $time }.
explain-ended = This promotion has ended.
explain-other-customer = Not available to this customer.
explain-other-location = Not valid at this register.
explain-needs-coupon = Needs the coupon { $coupon }.
explain-needs-tender = Only with this payment method: { $tender }.
explain-limit-reached = Its limit has been reached.
explain-add = Add { $quantity } more to qualify.
explain-add-different = Different items still needed: { $count }.
explain-spend = Spend { $amount } more to qualify.
explain-blocked = Cannot be combined with { $other }.
explain-beaten = The customer saves { $amount } more with { $other }.
explain-no-discount = It would give no discount.
explain-not-chosen = Other promotions were applied instead.

## Sheets

sheet-value-required = Fill in this field.
sheet-choice-required = Choose an option.
sheet-toggle-required = Confirm this to continue.
sheet-number-invalid = Enter a number.
sheet-count-invalid = Enter a whole number.
sheet-discard-question = Discard what you entered?
sheet-discard = Discard
sheet-keep-editing = Keep editing
sheet-search = Search
sheet-no-matches = Nothing matches your search.
sheet-working = One moment…
sheet-hide-keyboard = Hide keyboard
sheet-close-first = Finish or leave this screen first.
sheet-scan-ignored = That code was not used. Leave this screen to sell items.
action-next-control = Next field
action-previous-control = Previous field
action-left = Left
action-right = Right

## Sign-in, approvals and employees

staff-role-cashier = Cashier
staff-role-supervisor = Supervisor
staff-role-manager = Manager
staff-sign-in-hint = Tap your name, or scan your badge.
staff-locked = Register locked
staff-locked-hint = Whoever unlocks it is signed in.
staff-locked-sale-hint = The open sale is saved. Whoever unlocks continues it.
staff-manager-needed = This needs a manager's PIN. The cashier stays signed in.
staff-supervisor-needed = This needs a supervisor's PIN. The cashier stays signed in.
staff-choose = Who are you?
staff-choose-hint = Tap your name, or type your employee ID.
staff-pin-hint = Enter your PIN, or scan your badge.
staff-more = More ({ $page } of { $pages })
staff-forgot-pin = Forgot PIN?
approval-review = Approval requested
approval-by-supervisor = Supervisor approval, here or at any register
approval-by-manager = Manager approval, here or at any register
approval-declining = You are declining this request
approval-gone = This request was withdrawn or already answered
approval-requested-by = Requested by { $name } at { $register }
approval-reason = Reason: { $reason }
approval-items = { $count ->
    [one] { $count } item
   *[other] { $count } items
    }
approval-more-items = { $count ->
    [one] + { $count } item
   *[other] + { $count } items
    }
approval-pin-to-approve = Enter your PIN to approve.
approval-pin-to-decline = Enter your PIN to decline.
approval-approve = Approve
approval-decline = Decline
approval-withdraw = Withdraw
approval-keep-selling = Keep selling
approval-next = Next
approval-approved = { $name } approved.
approval-declined = { $name } declined.
approval-withdrawn = Request withdrawn.
approval-you-approved = Approved for { $name }.
approval-you-declined = Declined for { $name }.
action-employees = Employees
employee-list-hint = Tap an employee to reset their PIN or change their role.
employee-add = Add employee
employee-name = Name
employee-role = Role
employee-status = Status
employee-active = Active
employee-inactive = Deactivated
employee-active-hint = A deactivated employee cannot sign in. Their past sales are kept.
employee-cashier-hint = Sells, and asks for approval of refunds and overrides.
employee-supervisor-hint = Also approves refunds, discounts and overrides.
employee-manager-hint = Can do everything, including managing employees and settings.
employee-new-pin = New PIN
employee-pin-again = Repeat PIN
employee-pin-hint = 4 to 8 digits
employee-pin-keep-hint = Leave it empty to keep the current PIN.
employee-pins-differ = The two PINs do not match. Enter both again.
employee-save = Save
employee-saved = Saved the changes to { $name }.
employee-added = { $name } can now sign in at every register, with employee ID { $id }.
recovery-intro = Any manager can reset your PIN under Employees. If no manager can sign in, use the store's recovery key.
recovery-set-pin = Set new PIN

# Drawer count, end of day and reports
action-report-x = Print X report
drawer-count-step = Count
drawer-count-review = Review
drawer-count-result = Result
drawer-count-instructions = Enter the number of bills and coins.
drawer-count-earlier = The last count set { $amount } aside for the safe. Do not count that money again.
drawer-count-other-cash = Other cash
drawer-count-checks = Checks
    .gb = Cheques
drawer-count-vouchers = Vouchers
drawer-count-foreign = Cash in { $currency }
drawer-count-total = Cash counted: { $amount }
drawer-count-open = Open drawer
drawer-count-invalid = Check this number.
drawer-count-final = Only a manager can change a confirmed count.
drawer-count-float-hint = The cash that was in the drawer before the first sale. Leave it empty if there was none.
drawer-count-empty = Nothing was counted. The drawer will be recorded as empty.
drawer-count-edit = Edit count
drawer-count-confirm = Confirm count
drawer-count-closed = The drawer is counted and closed.
drawer-count-expected = Expected
drawer-count-counted = Counted
drawer-count-over-short = Over/short
drawer-count-balanced = The drawer is balanced.
drawer-count-others-differ = The cash is correct, but another tender is over or short.
drawer-count-short = The cash is { $amount } short.
drawer-count-over = The cash is { $amount } over.
drawer-count-stays = Stays in the drawer
drawer-count-stays-hint = Leave it empty to keep the starting cash. The rest goes to the safe.
drawer-count-stays-too-much = That is more than you counted.
drawer-count-recount = Recount
start-of-day-title = Starting cash
start-of-day-first = How much cash is in the drawer?
start-of-day-stayed = { $amount } stayed in the drawer.
start-of-day-enter = Enter amount
start-of-day-confirm = Confirm amount
start-of-day-other = Other amount
end-of-day-open-sales = Open sales
end-of-day-z-report = Z report
end-of-day-store = Store
end-of-day-continue = Continue
end-of-day-done = Done
end-of-day-later = Not yet
end-of-day-sale-open = A sale is open at this register
end-of-day-sale-open-advice = Finish it, void it, or put it on hold. Then start the end of day again.
end-of-day-back-to-sale = Back to the sale
end-of-day-no-open-sales = No open sales
end-of-day-count-next = Next, count the drawer.
end-of-day-unfinished = These sales are not finished. They are kept, and they count on the day they are paid.
end-of-day-open-at = Open at { $name }
end-of-day-on-hold = On hold
end-of-day-sale = Customer or first item
end-of-day-paid = Paid so far
end-of-day-synced = All of this register's sales are synced.
end-of-day-offline-cards = { $amount } in offline card payments has not reached the bank yet. Leave the terminals switched on.
end-of-day-unsynced = { $count ->
    [one] { $count } sale has not synced with the other registers. It is saved here, and you can still close the day. Leave this register on until it reconnects.
   *[other] { $count } sales have not synced with the other registers. They are saved here, and you can still close the day. Leave this register on until it reconnects.
}
end-of-day-close-register = Close register and run Z report
end-of-day-z-printed = This register's day is closed. Z report { $number } was sent to the printer.
end-of-day-z-saved = This register's day is closed. Z report { $number } is saved, but there is no printer.
end-of-day-last-register = No other register is still open. Close the store's day to finish.
end-of-day-others-open = This register is done. Close the store's day at the last register. If you close it now, later sales are added to this day and marked as late.
end-of-day-store-closed = The store's day is closed.
end-of-day-close-store = Close store's day
end-of-day-close-store-anyway = Close store's day anyway
closed = Closed
closed-shut-down = Shut down
closed-any-first = Tomorrow, you can switch on any register first.
closed-this-first = Shut down { $name } last, and switch it on first tomorrow.
closed-last-first = Tomorrow, first switch on the register that closes last.
report-print = Print
report-printing = The report was sent to the printer.
report-registers-missing = { $count ->
    [one] { $names } is not reporting. Its latest sales may be missing until it is back.
   *[other] { $names } are not reporting. Their latest sales may be missing until they are back.
}
report-register = Register
report-status = Status
report-register-open = Open
report-register-closed = Closed
report-register-missing = Not reporting
report-no-sales = No sales
report-collected = Total collected
report-tender = Tender
report-count = Count
report-amount = Amount
report-receipts = Receipts

## Setup

setup-welcome = Welcome to Lanemesh
setup-language = Language
setup-language-name = English
setup-register = Set up this register
setup-register-text = It takes about two minutes.
setup-new = Create a new store
setup-new-detail = This is the first register
setup-step-start = Start
setup-step-store = Store
setup-step-owner = Owner
setup-step-items = Items
setup-step-devices = Devices
setup-step-finish = Finish
setup-next = Next
setup-optional = Optional
setup-country-title = Where is your store?
setup-country = Country
setup-country-hint = The country determines the currency, the units and the suggested tax rates.
setup-time-zone = Time zone
setup-currency = Currency
setup-weight = Weights
setup-pounds = Pounds
setup-kilograms = Kilograms
setup-rate-standard = Standard tax
setup-rate-reduced = Reduced rate
setup-rate-further = Another rate
setup-rates-known = These are the national tax rates of 2026. Check that they apply to your store.
setup-rates-unknown = Enter your local tax rate, or 0 if you charge no tax.
setup-tax-included = Prices include tax
setup-rounds-cash = Round cash payments to the nearest 5 cents
setup-fiscal-required = { $country } requires a certified fiscal device or certified software ({ $requirement }). Lanemesh does not support this yet. Ask your tax advisor before you use it for real sales.
setup-fiscal-unknown = Lanemesh is not a certified fiscal device. Ask your tax advisor which rules apply to your registers.
setup-store-title = About your store
setup-store-name = Store name
setup-street = Street address
setup-city = City and postal code
setup-tax-number = Tax number
setup-receipt-preview = Printed on receipts
setup-owner-title = Your sign-in
setup-owner-name = Your name
setup-owner-note = You are the store's first manager. You can add employees later.
setup-items-title = How do you want to add items?
setup-items-none = Start empty
setup-items-none-detail = Add items as you scan them
setup-items-sample = Try sample data
setup-items-sample-detail = You can remove it later
setup-items-file = Import a file
setup-items-file-detail = CSV from a spreadsheet or another system
setup-review = Summary
setup-review-note = The country and the currency cannot be changed here later.
setup-create = Create store
setup-waiting = Creating your store…
setup-devices-title = Connect your devices
setup-devices = Set up devices
setup-devices-detail = Printer, card terminal and scale
setup-devices-note = Your store is ready. You can take cash without any devices, and set them up later.
setup-printer = Printer
setup-card-terminal = Card terminal
setup-device-ready = Set up
setup-device-missing = None
setup-start-selling = Start selling
setup-fault-text = This is too long or looks like a card number.
setup-fault-tax-rate = Enter a rate from 0 to 100.
setup-fault-currency = This store already has prices in another currency. Choose a country with that currency.
setup-fault-pin = Choose a PIN of 4 to 8 digits that is not easy to guess.
setup-fault-already = This store is already set up. Wait until this register has its data, then sign in.
setup-fault-not-saved = This could not be saved. Your input is kept. Check that the disk is not full, then try again.

## Joining a store

restore-title = Restore a store
restore-detail = Continue from a backup
restore-source = Where is the backup?
restore-drive = USB drive
restore-folder = Folder
restore-path = Folder path
restore-hq = Head office
restore-no-drive = Plug in the drive with your backups. It appears here automatically.
restore-key-hint = You wrote it down or printed it when the store was set up.
restore-hq-code-hint = Ask head office for a new code for this store.
restore-without-hq = Restore without head office
restore-caution = Restore only if every register is lost. If one still works, go back and join the store instead.
restore-submit = Restore
restore-progress = Restoring: { $percent }%
restore-progress-note = This can take a few minutes. If it is interrupted, start again.
restore-done = The store is restored
restore-backup-from = Backup from
restore-number = New register number
restore-from-hq = Newer receipts from head office
restore-until = Sales restored up to
restore-until-note = Any later sales are missing. If an old register turns up, keep it: support can add its sales.
restore-skipped = A damaged backup was skipped.
restore-gaps = Some old receipts could not be read. Balances are not affected.
restore-enroll = Connect to head office with a new code to get its newer sales.
restore-approvals = Older balances and returns need a manager's approval until you resolve the restore under Needs attention.
restore-fault-key = This key has a typo. Check each character.
restore-fault-not-found = No backup was found. Check the key and the location.
restore-fault-hq-code = This code was not accepted. Ask for a new one for this store.
restore-fault-hq = Head office cannot be reached. Check the network and try again.
restore-fault-damaged = Every backup here is damaged. Try another location.
restore-fault-newer = This backup needs a newer version. Update this register first.
join-title = Join an existing store
join-detail = Another register is already set up
join-step = Join
join-code = Join code
join-code-where = To get a code, go to a register that is already set up and choose { $more } › { $manager } › { $invite }.
join-register-name = Register name
join-submit = Join store
join-waiting = Looking for your store…
join-fault-code = This code is wrong, expired or already used. Check it, or get a new one.
join-fault-not-found = No register accepted this code. Check that the other register shows it and is on the same network.
enrollment-code = Enrollment code
enrollment-intro = Ask head office for an enrollment code, and paste or scan it here. It connects all registers of this store.
enrollment-change = If head office has moved or has sent you a new code, enter its new address or the code.
enrollment-connect = Connect
enrollment-review = Joining the chain changes this
enrollment-join = Join the chain
enrollment-done = The store is connected
enrollment-done-text = All registers now send their sales to head office.
invite-requesting = Creating a code…
invite-step-connect = Connect the new register to the same network as this one, and start Lanemesh on it.
invite-step-choose = Choose “{ $join }”.
invite-step-enter = Enter this code:
invite-validity = { $count ->
    [one] The code works for one register and expires in { $count } minute.
   *[other] The code works for one register and expires in { $count } minutes.
}
invite-waiting = Waiting for the new register…
invite-expired = The code has expired
invite-expired-text = No register joined with it.
invite-failed = No code could be created
invite-failed-text = Check that the store's other registers are on and connected, then try again.
invite-new-code = New code
invite-joined = { $name } has joined
invite-joined-text = It receives your items and employees automatically. Sign in there to set up its devices.
invite-another = Add another
invite-done = Done

## Payments

register-down = This register is down
register-down-detail = Do not take payment here.
register-down-queued = { $count ->
    [0] Scans are queued until it is back.
    [one] { $count } scan is queued until it is back.
   *[other] { $count } scans are queued until it is back.
}
register-down-refused = Not accepted: this register is down.
register-down-sale = Do not take payment here. The sale is saved. If this register is not back in a moment, take the sale over at another register.
register-down-scans = Do not take payment here. The last scans are not in the saved sale. If you take it over at another register, scan these again: { $codes }
refused-scan-taken-over = Not in the sale that another register took over. Scan it again there.
register-down-idle = Do not take payment here. If this register is not back in a moment, send customers to another register and restart this one.
register-down-payment = The last payment is not confirmed and will not be repeated. Wait a moment, or take the sale over at another register to see what is paid.
register-down-discard = Discard queued scans
refused-scans-more = Show { $count } more
refused-scan-after-payment = Cancel the payments to add it, or ring it up in a new sale.
payment-cash-or-gift-card = Enter cash tendered, or scan a gift card
payment-amount-optional = Amount, if not all of it
payment-amount-optional-refund = Choose how to refund
payment-foreign-amount = Amount tendered in this currency
payment-gift-card-balance = Gift card balance
payment-eligible = Eligible
payment-choose-method = Choose a payment method
payment-not-an-amount = That entry is not an amount. No payment was taken.
payment-amount-typed = You entered { $amount }. Tap Cash to tender it, or clear it first.
payment-wait = Wait
payment-total-changed = The amount due is now { $amount }
payment-refund-changed = The refund is now { $amount }
payment-total-changed-hint = No payment was taken yet. Tell the customer the new amount, then continue.
payment-approval-pending = An approval is still pending
payment-approval-pending-hint = The total does not include the change yet. Taking payment withdraws the request.
payment-take-back = Take back { $amount }
commit-cash = Take { $amount }
commit-cash-change = Take { $amount }, change { $change }
commit-cash-part = Take { $amount }, { $rest } still due
commit-refund-cash = Refund { $amount } in cash
commit-tender = Take { $amount }: { $tender }
commit-tender-up-to = Take up to { $amount }: { $tender }
commit-refund = Refund { $amount }: { $tender }
commit-price = Sell for { $amount }
commit-sell = Sell { $what }, { $amount }
commit-quantity = Sell { $count }
commit-load = Load { $amount } on { $card }
commit-discount = { $off } off: { $after } instead of { $before }
commit-new-price = New price: { $after } instead of { $before }
commit-new-price-less = New price: { $after }, then { $off } off
commit-refund-amount = Refund { $amount }. The customer keeps the item.
commit-correct-tender = Record { $amount } as { $tender }
commit-void-receipt = Void receipt, refund { $amount }
commit-allow-offline = Allow { $amount } more
bill-change = change { $change }
finish-sale = Finish
doubt-item-code = { $code } is also the code of { $item }
doubt-add-item = Add { $item }
doubt-price = Is { $price } correct?
doubt-card-number = Is { $number } the number on the card?
doubt-card-repeated = Load { $card } a second time?
doubt-typed-ahead = Is this what you meant?
doubt-hint = Nothing has been recorded yet.
prompt-choose-answer = Choose an answer below
prompt-returned-item = Scan or tap the items to return
notice-use-payment-key = Enter only adds items. Press Cash (F12) or Card (F11) to take this amount.
notice-use-commit-key = Check the key that shows the result, then tap it or press { $key }.
notice-not-applied = Not done: { $what }
notice-not-a-quantity = That number looks like a code. For such a quantity, add the item, then choose Quantity.
notice-nothing-due = Nothing is due. Press Finish (Shift+F12).
notice-settle-scans = Sell or dismiss each red scan first. Ctrl+N dismisses one.
notice-touch-again = That may have been a double tap. If you meant it, tap again.
notice-open-receipt = Scan the receipt first, or find it under Return.
notice-nothing-to-refund = Everything on this receipt has been returned.
notice-no-other-tender = This payment cannot be changed. That works only between cash, a standalone terminal and custom payment types.
notice-tender-corrected = Receipt { $receipt } is now recorded as { $tender }.
correct-tender-note = No money moves. This corrects the record of receipt { $receipt }, and is noted in the audit trail.
correct-tender-from = Recorded as
correct-tender-payment = { $tender } { $amount }
correct-tender-same = Choose another payment type.
correct-tender-to = Really paid by
return-price = Price paid
return-price-today = Today's
receipts-open = Return or correct
not-sold-variant = Not added
refused-scan-no-variant = { $item }: no size or color was chosen.
    .gb = { $item }: no size or colour was chosen.
refused-scan-not-returned = The receipt was closed before this item was returned.
refused-scan-other-screen = Another screen was open. Scan it again.
refused-scan-wrong-key = Its code was typed before another key.
refund-key-cash = Cash refund
refund-key-card = Card refund
card-maybe-charged = This card may have been charged
card-maybe-refunded = This card may have been refunded
card-doubt-no-terminal = This register has no terminal to ask. Choose Resolve later, and take { $amount } again. Any earlier charge is reversed when the other register is back.
card-refund-declined-hint = { $amount } was not refunded. Try again, or ask a manager to refund to another tender.
card-canceled = The card payment was canceled.
card-not-reversed = The card payment was not reversed.
standalone-charge = Enter { $amount } on the card terminal
standalone-refund = Refund { $amount } on the card terminal
standalone-hint = Wait for the terminal to finish, then choose what it shows.
standalone-fallback = Enter { $amount } on the standalone terminal
standalone-fallback-hint = The connected terminal cannot be reached. Wait for the standalone one to finish, then choose what it shows.
standalone-taken-over-hint = This may have been done at the other register. Check the terminal’s last slip first.
standalone-approved = Approved
standalone-declined = Not approved
outcome-no-change = { $amount }, no change
outcome-approved-offline = { $amount }, approved offline
outcome-finished = Finished
outcome-nothing-due = Nothing to pay or refund
outcome-paid = Paid
outcome-no-cash = No cash to hand over
outcome-refunded = Refunded { $amount }
outcome-refund-open = Finish the refund
outcome-voided = Voided { $amount }
outcome-refund-manually = Now refund this where it was paid: { $tenders }
outcome-collect-cash-back = Collect the { $amount } cash back from the customer.

## Receipts, exceptions, customers and short forms

action-receipts = Receipts
receipts-search = Number, amount, item, name or date
receipts-preview = Choose a receipt to see it here.
receipts-older = Search older receipts
receipts-none-recent = No recent receipt matches. Add a date, or search older receipts.
receipts-none-here = No receipt was found, but this register may lack the latest ones from other registers.
receipts-voided = Voided
receipts-print = Reprint
receipts-send = Send
receipts-invoice = Invoice
invoice-issue = Issue invoice
invoice-issue-credit-note = Issue credit note
invoice-address-hint = Put commas between the lines. Leave it empty for a customer who has one on file.
invoice-valid = Valid
invoice-canceled = Canceled
    .gb = Cancelled
invoice-cancels = Cancels { $number }
invoice-cancel = Cancel document
invoice-print = Print
invoice-cancel-warning = This issues a document that cancels it, for you to send to the customer. The sale and its payment stay as they are, and can then be invoiced again.
invoice-emailing = The document is being emailed.
invoice-billing-address = Billing address
invoice-billing-country = Country
invoice-tax-number = Tax number
receipts-emailing = The receipt will be sent by email.
receipts-void-warning = Voiding receipt { $receipt } reverses the whole sale of { $amount }. This cannot be undone.
exceptions-none = Nothing needs attention
exceptions-open = Open problems: { $count }. Review them in the back office.
access-changes-reviewed = Mark as read
access-changes-advice = If you do not recognize a change, undo it and remove the register where it was made.
access-changes = Changes to store access
exceptions-note = Note (optional)
customers-save = Save customer
customers-saved = The customer was saved.
date-help = Check a phone or a clock, then enter the current date and time.
date-today = Today's date
date-time = Time
date-confirm = Confirm
date-invalid = Enter the day, the month and the full year.
date-time-invalid = Enter the hour and the minutes.
return-without-receipt = Return without a receipt
help-close = Close
help-guide = Cashier's guide

## Items, custom amounts, tiles and stock

action-edit-item = Edit item
action-items = Items
action-custom-amount = Custom amount
scroll-indicator = Scroll position
item-search-prompt = Scan an item, or type its name or code
item-archived = Archived
item-archived-note = This item is archived. Restore it to sell it again.
item-archive = Archive
item-restore = Restore
item-save = Save
item-price = Price
item-price-invalid = Check the price. It may have too many decimals.
item-price-next-sale = Payment has started, so this sale keeps the old price.
item-department = Department
item-no-department = No department
item-new-department = New department
item-department-name = Name of the new department
item-untaxed = No tax
item-sold-by = Sold by
item-unit-each = Piece
item-unit-kg = Weight (kg)
item-unit-lb = Weight (lb)
item-unit-m = Meter
item-unit-l = Liter
item-unit-h = Hour
item-age = Minimum age
item-no-age = None
item-age-invalid = Enter an age in years, or leave this empty.
item-barcode = Barcode
item-barcodes = Barcodes
item-barcode-hint = Optional. An item without one gets a tile.
item-add-barcode = Add a barcode
item-remove = Remove { $item }
item-was-saved = Saved: { $item }, { $price }.
item-was-archived = { $item } is archived and cannot be sold.
review-title = Is this correct?
review-confirm = Yes, save it
review-correct = Correct it
custom-amount-code = Barcode { $code } is not in the catalog. A manager can name it later under Items.
custom-amount-age = Customers must be at least { $years } to buy from this department.
custom-amount-quantity-invalid = Enter a quantity from 1 to 99.
items-help-title = Scan or search for an item to edit it
items-help = Scanning an unknown barcode adds a new item. Changes apply at every register.
items-unknown = Sold without a name
items-unknown-help = These barcodes were sold as custom amounts. Choose one to add its item.
items-last-sold = Last sold
items-times-sold = Sales
tiles-favorites = Favorites
tiles-all = All
tiles-page = Page { $page } of { $pages }
tiles-previous-page = Previous tiles
tiles-next-page = More tiles
variant-here = { $count } here
variant-elsewhere = { $count } away
stock-minimum = Minimum stock
stock-cost = Unit cost
stock-cost-of = Unit cost of { $item }
stock-scan-next = Scanned { $count } of { $total } codes. Scan the others.
stock-transfer-recorded = The transfer was recorded.
stock-age-now = Just now
stock-age-minutes = { $count } min ago
stock-age-hours = { $count } h ago
stock-packing-slip = Packing slip number (optional)
stock-item = Item
stock-on-hand = On hand
stock-change = Change
stock-new-level = New on hand
stock-lot = Lot
stock-quantity-of = Quantity of { $item }
stock-lot-of = Lot of { $item }
stock-quantity-invalid = Check this quantity.
stock-empty = Scan each item, or the delivery note from another store.
stock-full = The list is full. Save it, then start another one.
stock-review = Review
stock-commit = Update stock
stock-rows = { $count ->
    [one] { $count } item
   *[other] { $count } items
}
stock-recorded = { $count ->
    [one] Stock was updated for { $count } item.
   *[other] Stock was updated for { $count } items.
}
stock-refused = { $count ->
    [one] { $count } item was not updated. Correct or remove it, then try again.
   *[other] { $count } items were not updated. Correct or remove them, then try again.
}

action-back-office = Back office
office-subtitle = Reports, items and stock in a browser
office-import = Connect the device that has your file, then import it under Items.
import-where = Where is your file?
import-where-detail = A spreadsheet or an export from your old system will do. You see a preview before anything is saved.
import-elsewhere = On a phone or laptop
import-elsewhere-detail = Turns on phone access, and shows a code to scan on the store's Wi-Fi.
import-here = On a USB drive
import-here-detail = Opens the back office on this screen. Choose Items, then Import.
import-later = Later
office-scan = 1. Scan with your phone
office-scan-hint = Use the store's Wi-Fi. On a laptop, open { $address }
office-enter = 2. Enter the code it shows
office-code = Six-digit code
office-code-hint = To sign in a device or approve a change.
office-code-unknown = This code is wrong or has expired.
office-continue = Continue
office-off = Phone access is off. A manager can turn it on for the whole store.
office-starting = Phone access is starting. If no QR code appears, check this register's network connection.
office-turn-on = Turn on phone access
office-turn-off = Turn off phone access
office-open-here = Open here
office-no-browser = This register has no browser.
office-no-browser-hint = Install Chromium, or use a phone or laptop.
office-pair-title = Sign in this device?
office-pair-text = It will be signed in as { $name } for 30 days. Continue only if it is your own device.
office-pair = Sign in device
office-paired = The device is signed in.
office-change-title = Approve this change?
office-change-author = Requested by { $name }
office-approve = Approve
office-approved = Approved. Continue in the browser.
office-decline = Decline
office-as-manager = Continue as manager

action-backup = Backup
backup-subtitle = Automatic at every end of day
backup-running = Backing up: { $value }. You can keep selling.
backup-last = Last backup: { $value }
backup-overdue = The last backup is more than three days old: { $value }
backup-none = The store has no backup yet.
backup-destination = Destination
backup-last-column = Last backup
backup-remove = Remove
backup-add = Add a destination
backup-drive = USB drive
backup-plug-in = Plug one in
backup-folder = Folder
backup-folder-hint = The full path of a folder on another disk or on the network.
backup-start = Back up now
backup-key = Recovery key
backup-new-key = Replace key
backup-new-key-hint = Do this if a register was stolen or someone else knows the key. Keep the old key too: earlier backups still need it.

## Startup faults and Wi-Fi

start-failed = This register cannot start
start-retrying = It keeps trying by itself.
start-outdated = It needs an update
start-update = Connect it to the internet, or plug in a USB drive with the update. Its sales are kept.
start-disk-full = Its disk is full
start-free-space = Shut it down and switch it on again. If the disk is still full, ask support to free up space.
start-disk-unusable = It cannot read or write its data
start-damaged = Its data is damaged
start-recover = If you have another register, join the store again. Otherwise, start over and restore a backup.
start-in-use = Another program is using its data
start-network = Its network address or port is unavailable
start-options = Its startup options are wrong
start-correct-options = Ask the person who installed it to correct them.
start-not-responding = It is not responding
start-restart = Wait a few minutes, then shut it down and switch it on again. If this message returns, call support.
start-over = Start over
start-over-title = Set this register's data aside?
start-over-text = Setup begins again. The old data stays on the disk for support, but sales that only this register holds will be missing from your reports.
start-over-confirm = I have a backup or another register, or I want an empty store
start-over-unconfirmed = Confirm this first.
action-wifi = Wi-Fi
wifi-search = Search again
wifi-none = No network is in range.
wifi-symbols = Touch Shift twice for more symbols.
wifi-unmanaged = Wi-Fi cannot be set up from here. Use a network cable or the computer's own settings.
wifi-no-adapter = This register has no Wi-Fi adapter. Use a network cable.
wifi-wrong-password = The network did not accept this password.
wifi-not-connected = Could not connect. Check the password and the router, and try again.
