# The texts of the window. English; the same ids, arguments and order as in the other languages.

## Keys

do-submit = Enter
do-submit-digits = sells a code: 12*code, or a name
do-help = Keys
do-find = Find
do-find-digits = what is typed
do-quantity = How many
do-quantity-digits = of the marked line: 12
do-strike = Remove
do-strike-digits = pressed again, it comes back
do-line = Line
do-customer = Customer
do-customer-digits = number, telephone or name
do-price = Discount
do-price-digits = 10% off, or the new price
do-hold = Hold
do-hold-digits = takes a slip up
do-hold-list = Sales on hold
do-returns = Return
do-returns-digits = of a receipt
do-more = More
do-price-check = Price check
do-price-check-digits = of a code
do-card = Card
do-card-digits = a part by card: 20
do-total = Total
do-total-digits = 20: cash that was given; pressed again: exact cash
do-other-ways = Pay otherwise
do-back = Back
do-take-back = Hand the last part, discount or coupon back
do-print = Receipt
do-gift-receipt = Gift receipt
do-email = E-mail
do-approvals = Approve
do-state = Lanes and devices
do-up = Up
do-down = Down
do-erase = Erase
do-clear = Clear what is typed
do-drawer = Drawer
do-day = Day and reports
do-note = Note
do-reference = Reference
do-tax = Other tax
do-why = Why this price?
do-newest-prices = Newest prices
do-keep-quote = Quote
do-keep-order = Order
do-void-sale = Void sale
do-print-elsewhere = Print at another lane
do-training = Training
do-customer-display = Customer's screen
do-look = Light or dark
do-letters = Larger letters
do-calibrate = True size
do-fullscreen = Full screen
do-lock = Lock
do-sign-out = Sign out
do-no-sale = Open without a sale
do-drop = To the safe
do-pay-in = Pay in
do-pay-out = Pay out
do-open-drawer = Begin with a float
do-assign-drawer = Give to a cashier
do-count-drawer = Count and close
do-confirm-date = Date and time
do-open-day = Open the day
do-report-x = X report
do-report-z = Z report
do-close-day = Close this lane's day
do-close-store = Close the store's day
do-stock = Stock
do-exceptions = To look at
do-receipt-number = By number
do-invite = Add a register
do-name-item = Name it
do-gift-card = Gift card
do-points = Points
do-voucher = Voucher
do-credit-note = Credit note
do-account = On account
do-food-stamps = Food stamps
do-cheque = Cheque
do-foreign-cash = Foreign cash
do-price-with = Price with another tender
do-refund-otherwise = Give back otherwise
do-give-all-back = Give all back
do-cancel-card = Stop the card payment
do-leave-card = Leave it to a person
do-other-customer = Another customer
do-new-customer = New customer
do-unset-customer = Take off the sale
do-pay-account = Pay the account
do-edit-customer = Change
do-purchases = Purchases
do-merge-customer = Is the same as…
do-erase-customer = Forget
do-last-receipt = Last receipt
do-return-loose = Without a receipt
do-empties = Empties
do-void-receipt = Void receipt
do-take-goods-back = Take back

## What is asked

ask-code = Scan, or type a code, a name, 12×
ask-cash = Cash given, or scan one more item
ask-words = Type a name or a number
ask-number = Touch one, or type its number
ask-amount = How much?
ask-quantity = How many?
ask-what = What?
ask-reason = Why?
ask-tax = Which tax?
ask-note = What is to be noted?
ask-reference = The customer's reference
ask-item = Scan or type the item
ask-document = Document that was shown
ask-empties = Scan an empty: 6*code
ask-receipt = The receipt's number, such as 1-000042
ask-until = Until which day? 2026-12-31
ask-name = Name
ask-phone = Telephone
ask-email = E-mail
ask-email-other = E-mail, if not the customer’s
ask-merge = Number of the other one
ask-gift-card = Scan the gift card, or type its number
ask-voucher = Scan the voucher, or type its number
ask-credit-note = Scan the credit note, or type its number
ask-cheque = Number of the cheque
ask-currency = Which currency?
ask-tender = Paid with what?
ask-float = How much is in it to begin with?
ask-cashier = The cashier's number
ask-employee = Your number
ask-sure = Sure?
ask-stock-note = Delivery note, reason or store
ask-approval = Needs somebody else
ask-approval-help = Whoever approves it types their number here, or does so at another lane.
ask-approver = Approver's number
ask-pin = PIN
ask-pin-unlock = PIN to go on; the sale is kept
ask-close-window = Switch this register off?
ask-close-window-help = It sells nothing until it is started again. An open sale is kept.
ask-born = 1, 2, or the date of birth
ask-price = What does it cost?
ask-item-name = What is it called?
ask-today = Today's date (YYYY-MM-DD)
ask-time = Time, such as 14:30
ask-weight = Weight in { $unit }; Enter asks the scale
ask-serial = Scan the serial number
ask-lot = Scan or type the lot
ask-piece = Scan what the customer chooses
ask-calibrate = Hold a bank card here and make the frame as wide.
optional = (Enter leaves it out)
ask-version = Which one should apply?
mark-exceptions = Waiting for a manager
ask-decision = What was done about it?
ask-at-risk = Take the risk
decided-in-order = Checked, in order
decided-put-right = Put right
decided-ours = Keep the store's
decided-theirs = Take head office's
decided-written-off = Written off
yes = Yes

## Reasons

why-label = Shelf label says so
why-damaged = Damaged or short-dated
why-match = Price match
why-other = Other
why-left = Customer has left
why-cannot-pay = Customer cannot pay
why-mistake = Rung up by mistake
why-wrong-tender = Paid in the wrong way
why-changed-mind = Changed their mind
why-asked = The customer asks for it
why-work = The work needs it
why-coins = Coins for change
why-look = To look inside
why-bill = To pay a bill
why-goods = Goods for the store
why-miscounted = Counted wrong
why-more = Takes more
why-fewer = Takes fewer
why-wrong-item = Wrong item, as new
why-broken = Broken
why-spoiled = Spoiled
why-customer-asks = The customer asks to be forgotten
why-no-card = Card is gone
why-terminal-silent = The terminal says nothing
why-slip = The customer has a slip
why-checked = Checked by hand

## Choices

off-price = New price
off-line-percent = % off this line
off-line-amount = Amount off this line
off-sale-percent = % off the sale
off-sale-amount = Amount off the sale
stock-receive = Goods came in
stock-count = Counted
stock-adjust = Put right
stock-in = From another store
stock-out = To another store
count-pieces = { $value } ×
count-foreign = { $value }, sum
count-cheques = Cheques, sum
count-vouchers = Vouchers, sum
tender-cash = Cash
tender-card = Card
tender-account = On account
tender-any = Any

## What is said

told-full = Too much waits for the lane; that was not taken.
told-full-hint = Wait until it has caught up, then enter it again.
told-dropped = { $count } waiting inputs were dropped.
told-dropped-hint = Check the sale and enter what is missing.
told-left-out = Left out: { $item }
told-quantity = { $count } ×
told-quantity-hint = Now scan or type the item.
told-removed = Removed: { $item }
told-removed-hint = F4 again brings it back.
told-voided = The sale was voided: { $reason }
told-held = On hold as { $slip }
told-held-hint = F7 takes it up again, at any lane.
told-give-back = Give back { $amount }
told-too-young = The buyer is too young for this.
told-coupon = Coupon: { $coupon }
told-coupon-hint = It is used up where it takes something off.
told-customer = Customer: { $name }
told-cash-moved = Noted: { $amount }
told-counted = The drawer is counted and closed.
told-drawer-open = The drawer is open.
told-float = The drawer begins with { $amount }
told-enter-again = Enter it again: { $item }
told-not-on-receipt = This receipt has no more of that. Touch the line, or go back to sell.
supervisor = Supervisor
told-done = Done.
told-no-second-screen = Plug in a second screen and restart the register.
told-day-closed = The day is closed.
told-day-unshared = The day is closed. Sales not shared yet: { $count }
told-day-unshared-hint = Leave this register on until it is connected again.
told-approved = Approved.
told-exceptions = There is something for a manager to look at.
told-exceptions-hint = Ask one to sign in, on this lane or another.
told-printing = It goes to the printer.
told-emailing = The receipt will be sent to { $address }.
told-printing-hint = It waits where the printer cannot print yet.
told-gift-card = The card holds { $holds }
told-last-change = Last sale: change { $change }
told-mark-goods = Touch what comes back first.
told-no-badge = This step does not take a badge.
told-no-receipt = There is no receipt yet.
told-scan-first = Scan the goods first.
told-your-number = You are number { $number } here.
told-your-number-hint = Sign in with it and your PIN. Scan something to sell it.
invited = Type this at the new register: it asks for it when it starts. It is good for { $count } minutes, and for one register.
told-no-slips = No sale is on hold.
told-nobody-asks = Nobody asks for approval.
told-no-foreign-cash = No other currency is taken here.
told-nothing-to-take-back = Nothing was handed over.
told-not-done-hint = It was not done. Try again in a moment.
told-other-price-hint = Tell the customer the new total, then press again.
told-paid-parts = Money was taken already.
told-paid-parts-hint = × gives a part back.
not-signed-in = Sign in first.
not-locked = Unlock first, with your PIN.
not-answered = Answer this first, or leave it with Esc.
not-an-answer = That is no answer here.
not-sold = { $count } scanned and not sold. Press again to pay all the same.
not-sold-hint = Look for it in the bag, or put it away in the red field.
hint-units = Add { $count }: { $offer }
hint-different = Add { $count } of another kind: { $offer }
hint-amount = Spend { $count } more: { $offer }
not-sold-title = Not sold: { $code }
put-away = Put away
sure-quantity = { $count } pieces?
sure-cash = { $given } for { $due }?
sure-again = Press the same key again, or type it anew.

## Screens

starting = Starting …
sign-in = Sign in
no-customer = Customer: name, telephone or card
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
other-parts = Other parts
would-save = saves { $amount }
saved = saved { $amount }
tax = tax { $amount }
deposit = deposit { $amount }
each = { $price } each
at-price = { $quantity } at { $price }
comes-back = comes back
coupon = Coupon { $coupon }
discount = { $off } off, by hand
take-back = Take back: { $what }
to-pay = To pay
still-to-pay = still to pay
to-give-back = To give back
exact = Exact
give = Give { $amount }
other-ways = Gift card, points, other
keypad = 1 2 3
shift = Capitals and signs
space = space
looking = Looking …
nothing-found = Nothing found.
in-stock = In stock, as far as this lane knows
from-age = Buyer must be { $years } or older
age-question = Is the buyer { $years } or older?
age-born = Born on or before { $day }
age-yes = Yes, I have seen it
age-no = No, it stays here
kit-left = { $count } more of: { $of }
receipt-of = { $receipt } of { $day }
all-came-back = all back
returned-of = { $count } of { $left } back
money-goes = Money goes back to: { $ways }
charged-later = read, charged later
left-on-card = { $amount } left
card-waiting = Insert or tap the card
card-busy = The terminal is at work; scans wait and are kept
card-cancelling = The terminal is asked to stop.
card-doubt = It is asked again by itself. If the customer cannot wait, leave it to a person.
card-declined = The card pays nothing: { $reason }
card-declined-hint = Try it again, or take another way to pay.
give-back = Give back
paid = Paid
next-customer = Scan the next customer's first item
lane-slow = Waiting for the lane …
waiting = { $count } inputs wait in order; nothing is lost.
scans-wait = Scans that wait: { $count }

## States

state-together = Connected
state-catching-up = Catching up
state-partial = { $reachable } of { $lanes } lanes connected
state-alone = Alone since { $since }; it sells on
state-alone-detail = { $count } sales to share. Gift cards, points and refunds need a manager.
state-stop = Stop
stop-hint = Do not sell here. Send customers to another lane, and call a manager.
in-training = Training: nothing counts
papers-wait = { $count ->
    [one] { $count } paper waits.
   *[other] { $count } papers wait.
}
no-printer = This lane has no printer.
lane-this = this one
lane-reached = connected
lane-away = cannot be reached
head-office = Head office
hq-up-to-date = has everything
hq-behind = { $count ->
    [one] { $count } entry on its way
   *[other] { $count } entries on their way
}
hq-away = { $count } entries wait: { $problem }
printer = Printer
warning = Warning

## The customer's screen

welcome = Welcome
thank-you = Thank you
scan-receipt = Scan for your receipt
your-change = Your change
card-or-cash = Card or cash?

## The first start

first-welcome = Welcome
first-speak = Language
first-language = English
first-what = What begins here?
first-new = A new shop
first-join = One more register of a shop
first-name = What is the shop called?
first-country = Where is it?
first-tax = Sales tax in percent, such as 8.25
first-person = What is your name?
first-pin = Choose a PIN of 4 to 8 digits
first-goods = What does it sell?
first-scan = I name goods as I scan them
first-sample = A grocery's goods, to try it
first-code = The code that another register shows: More, Day, Add a register
first-lane = What is this register called?
first-wait = One moment …
do-import = Goods from a file
do-take-over = Take over a sale
told-imported = Items imported: { $count }
told-no-open-sales = No other lane has an open sale.
goods-again = Look again
goods-where = A CSV file, on a USB stick or in Downloads
goods-say-columns = Touch the columns with name and price
goods-import = Import now: { $count }
goods-left-out = Rows left out: { $count }
goods-remarks = Notes to read first: { $count }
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
sale-stranded = Lane not reachable
sale-paid = { $amount } paid
