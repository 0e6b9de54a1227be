accounting-account = Account
accounting-account-hint = Used for “{ $key }”. Clear a field to restore its default.
accounting-accounts = Accounts
accounting-accounts-hint = Match these to your chart of accounts once. To map a single department or tax, choose its line in a day’s entry.
accounting-as-of = At the end of
accounting-balanced = Debits = credits
accounting-bottle-deposits = Bottle deposits
accounting-cards = Offline card payments
accounting-closed = Closed
accounting-credit = Credit
accounting-currencies = These stores use different currencies. Choose a store or region, or export as CSV.
accounting-dates = Dates for QuickBooks Online and Xero
accounting-debit = Debit
accounting-deposits = Deposits on orders
accounting-empty = There are no entries in this month.
accounting-entries = Entries
accounting-export = Export { $month }
accounting-gift-cards = Gift cards
accounting-hint = The file has one balanced entry for each closed day. A closed day never changes: late receipts get an entry of their own.
accounting-include-open = Include days that are not closed
accounting-key = Used for
accounting-liabilities = Liabilities
accounting-name-hint = QuickBooks Online finds the account by its name.
accounting-next-close = A change applies to head office’s export after the store next closes a day.
accounting-number = Number
accounting-number-hint = Xero finds the account by its number.
accounting-open = Not closed
accounting-open-hint = Their entries can still change.
accounting-owed = Owed to customers
accounting-points = Loyalty points
accounting-saved = The accounts were saved.
accounting-store-credit = Store credit
accounting-supplement = Late entries
accounting-total = Total
accounting-xero-hint = The name of a 0% rate. The default is “Tax Exempt”.
accounting-xero-rate = Tax rate in Xero

attention-all = See all
attention-at-stake = At stake
attention-corrected = Corrected
attention-costs =
    { $count ->
        [one] Cost went up on { $count } item
       *[other] Costs went up on { $count } items
    }
attention-costs-detail = About { $loss } a month off your profit
attention-decided = Your decision was recorded.
attention-details = Details
attention-low =
    { $count ->
        [one] { $count } item is running low
       *[other] { $count } items are running low
    }
attention-low-detail = About { $sales } in sales a week
attention-no-issue = No issue
attention-none = Nothing needs attention
attention-over = Drawer { $lane } is { $difference } over
attention-reviewed = Mark as reviewed
attention-short = Drawer { $lane } is { $difference } short
attention-written-off = Written off

backup-head-office = Head office
backup-help = To choose where backups go or to see the recovery key, open More › Manager › Backup at a register.
backup-last = Last backup: { $when }
backup-none = No backup yet
backup-overdue = The store has not been backed up for more than three days. At a register, open More › Manager › Backup.
backup-title = Backup

calendar-day = { $month } { $day }
calendar-months = January February March April May June July August September October November December
calendar-short-months = Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec
calendar-weekdays = Monday Tuesday Wednesday Thursday Friday Saturday Sunday

customers-amount = Amount
customers-bad-number = Use letters, digits and hyphens, and no payment card number.
customers-balance = Balance
customers-basic = Basic
customers-birthday = Birthday
customers-birthday-hint = Month and day, such as 04-27.
customers-closing = Balance due
customers-not-listed = Some charges or payments, such as those in other stores, are not listed here. The amount owed today is { $owed }.
customers-consent = Marketing consent
customers-consent-hint = For example: email sms
customers-contracts = Contracts
customers-date = Date
customers-details = Details
customers-edit = Edit
customers-email = Email
customers-employee = Employee
customers-erase = Erase customer
customers-erase-one = Erase customer { $number }
customers-erase-warning = This erases the details, points and any credit of { $name } in every store. Receipts keep only the number. This cannot be undone.
customers-erased = Customer erased.
customers-exempt-until = Exempt through
customers-exemption = Tax exemption certificate
customers-export = Export data
customers-export-list = Export the customer list
customers-export-one = Export the data of customer { $number }
customers-export-warning = The file contains personal data. Keep it safe, and delete it when you are done.
customers-gift-balance = The card ending in { $digits } has { $amount }.
customers-gift-card = Gift card balance
customers-gift-check = Check balance
customers-gift-number = Gift card number
customers-gift-unknown = No gift card has this number.
customers-gold = Gold
customers-groups = Groups
customers-merge = Merge a duplicate
customers-merge-hint = Search for the duplicate to merge into { $name }.
customers-merge-warning = The purchases, points and balance of { $from } move to { $into }. Both cards keep working. This cannot be undone.
customers-merged = Customers merged.
customers-name = Name
customers-new = New customer
customers-no-charges = No charges or payments in this period.
customers-none = No customers found.
customers-note = Note
customers-number = Customer number
customers-number-hint = Scan their loyalty card, or leave this empty.
customers-on-account = May buy on account
customers-opening = Opening balance
customers-owed = Owed on account
customers-phone = Phone
customers-print = Print
customers-purchases = Purchases
customers-receipt = Receipt
customers-saved = Customer saved.
customers-search = Name, phone, email or number
customers-silver = Silver
customers-spent = Total spent
customers-statement = Account statement
customers-terms = Prices and payment
customers-tier = Tier
customers-undo-expired = The old details are no longer available. Edit the customer instead.
customers-words-hint = Separate names with spaces.
customers-yes = Yes

error-approval = Approve at a register
error-approval-hint = Have a manager choose More, then Back office at any register and type this code. This page then continues automatically.
error-forbidden = No access
error-forbidden-hint = Your role does not allow this. Ask a manager.
error-invalid = That did not work
error-invalid-hint = Nothing was changed.
error-question = Is this right?
error-question-hint = Nothing has been saved yet.
form-save-anyway = Save anyway
error-not-found = Not found
error-not-found-hint = This page or record does not exist. Check the address, or search for it again.
error-reconnecting = Reconnecting… Your input is kept.
error-retry = Try again
error-too-large = The form or file is too large, and nothing was changed. Split it into parts of less than { $count } kB.
error-unavailable = Not available right now
error-unavailable-hint = The request could not be completed. Try again in a moment. A change that is sent twice counts only once.

form-apply = Apply
form-back = Go back
form-bad-amount = Enter an amount, such as { $example }.
form-bad-date = Enter a date, such as { $example }.
form-bad-integer = Enter a whole number from { $min } to { $max }.
form-bad-quantity = Enter a quantity, such as { $example }.
form-bad-text = Enter one line of at most { $max } characters.
form-cancel = Cancel
form-close = Close
form-continue = Continue
form-required = Fill in this field.
form-save = Save

items-active = Active
items-add-variant = Add variant
items-after = After
items-age = Minimum age
items-all-departments = All departments
items-archive = Archive
items-archived = Archived
items-archived-note = { $name } is archived. It can be returned, but not sold.
items-ask-serial = Ask for a serial number
items-attributes = Attributes for promotions
items-bad-choice = Choose one of the options.
items-bad-percent = Enter a percentage from 0 to 100.
items-bad-pick = Scan an item, or choose one of the suggestions.
items-bad-start = Choose a date within the next two years.
items-before = Before
items-brand = Brand
items-bulk = Bulk change
items-bulk-apply =
    { $count ->
        [one] Change { $count } item
       *[other] Change { $count } items
    }
items-bulk-department = Move to a department
items-bulk-minimum = Set the minimum stock
items-bulk-percent-down = Lower prices by a percentage
items-bulk-percent-up = Raise prices by a percentage
items-bulk-price-down = Lower prices by an amount
items-bulk-price-up = Raise prices by an amount
items-bulk-saved =
    { $count ->
        [one] { $count } item was changed.
       *[other] { $count } items were changed.
    }
items-bulk-scheduled =
    { $count ->
        [one] { $count } item will change { $from }.
       *[other] { $count } items will change { $from }.
    }
items-bulk-set-price = Set one price
items-bulk-skipped = Items left out: { $count }. Gift cards, deposits, open or fractional prices, and prices that would be too low do not change.
items-bulk-tax = Change the tax
items-by-lot = Track stock by lot
items-cancel-change =
    { $count ->
        [one] Cancel for { $count } item
       *[other] Cancel for { $count } items
    }
items-change = Change
items-change-price = Change price
items-change-selected = Change selected items
items-changes-from = Changes { $from }
items-codes = Barcodes
items-codes-hint = Scan or type one barcode or PLU code per line. Optional.
items-cost = Cost
items-cost-hint = Deliveries update it.
items-cost-rose = Cost rose from { $old } to { $new } with a recent delivery.
items-date = Start date
items-days =
    { $count ->
        [one] { $count } day
       *[other] { $count } days
    }
items-department = Department
items-department-new = New department
items-department-rename = Rename department
items-departments = Departments
items-deposit = Bottle deposit
items-details = Details
items-earns-less = At the same volume, this earns { $amount } less every four weeks.
items-earns-more = At the same volume, this earns { $amount } more every four weeks.
items-edit = Edit item
items-ending = Price ending
items-ending-option = Ends in { $digits }, like { $example }
items-export = Export
items-favorites = Favorites
items-fee = Fee or service without stock
items-floor = Minimum price
items-from-day = from { $day }
items-from-tomorrow = from tomorrow
items-gift-card = Gift card
items-history = History
items-import = Import
items-import-changed = Changed
items-import-changes = Changes
items-import-clears =
    { $count ->
        [one] “{ $field }” will be cleared for { $count } item.
       *[other] “{ $field }” will be cleared for { $count } items.
    }
items-import-columns = Columns in the file
items-import-confirm = Import these changes
items-import-counts = The file's stock is recorded as a count, which Undo does not revert.
items-import-dated = The file has its own start dates. Ignore that column below, and choose one start date above.
items-import-file = CSV or Excel file
items-import-first = Showing the first { $max }
items-import-ignore = Ignore
items-import-new = New
items-import-no-counts = Stock can only be imported into one store, starting now. Ignore the stock column below.
items-import-skipped = Skipped rows
items-import-stock = Stock or cost
items-import-too-large = The file has too many rows. Split it into parts.
items-import-unchanged = Unchanged
items-import-unknown = Not recognized
items-import-working = Reading the file…
items-import-title = Import a file
items-import-hint = Use an export from Lanemesh, Square, Shopify or Lightspeed, a supplier’s file, or your own spreadsheet. Nothing changes until you confirm the preview.
import-purpose = What does the file hold?
import-choose-purpose = Choose what the file holds. That decides what it can change.
import-prices = Prices
import-gift-cards = Gift cards
import-about-items = Adds and changes items. Quantities count only for items that have no stock yet.
import-about-prices = Changes only the prices and costs of items that you have.
import-about-count = Fills a count, which you review before any stock changes.
import-about-delivery = Fills a delivery from a supplier’s invoice. Its prices are your costs.
import-about-customers = Adds and changes customers, with their points and the amounts that they owe.
import-about-gift-cards = Takes over the unspent balances of your gift cards. Delete the file afterward.
import-about-staff = Adds and changes employees. PINs are not imported: set them at a register.
import-invoice = This looks like a supplier’s invoice, whose prices are your costs. If it is one, choose Delivery above.
import-balances-in-store = Points and balances are left out. Import this file in one store too.
import-balances = Opening balances: { $count }, worth { $total }.
import-choose-location = The file has several locations. Choose the one that is this store.
import-location = Location
import-choose = Choose…
import-all-locations = All locations together
import-may-be-tax = The column “{ $column }” may hold a tax. Assign it or ignore it below.
import-unreadable = The file is empty, damaged or too large. Save it as CSV, and try again.
import-not-understood = The columns do not fit this kind of file. Choose another kind above, or assign the columns below.
import-ignored = These columns hold data that will not be imported: { $columns }. You can assign them below.
import-lines = Lines
import-fill = Fill the worksheet
import-worksheet-filled = The lines were added. Check them, and then finish the worksheet.
import-from-file = From a file
import-first-name = First name
import-last-name = Last name
import-line-total = Line total
import-balance = Balance
import-number = Number
items-imported = Imported: { $new } new, { $changed } changed.
items-item = Item
items-label-code = Barcode on the label
items-label-learned = Saved. This label sells the item that has the code { $code }.
items-label-price = Total price on the label
items-label-unclear = This barcode does not clearly contain that price or weight. Check them, or try a label with a different amount.
items-label-weight = Weight in kg (optional)
items-label-pounds = Weight in lb (optional)
items-labels = Scale labels
items-labels-hint = Print a label on your scale, type what it says, and scan it. Do this once for each kind of label: from then on, the registers read only those kinds.
items-lasts = Stock lasts
items-margin = Margin
items-min-stock = Minimum stock
items-min-stock-hint = At this level, the item is listed as running low. Optional.
items-more-options = More options
items-name = Name
items-new = New item
items-new-price = New price
items-no-changes = Nothing would change.
items-no-match = No items match.
items-no-rounding = Any
items-none = There are no items here yet. Add one, or import a file.
items-not-returnable = Cannot be returned
items-now = Now
items-number = Item number
items-on-hand = On hand
items-open-price = The cashier enters the price
items-option = Option { $number }
items-option-values = Values of option { $number }
items-options-hint = Name each option, such as Size, and list its values in order, such as S, M, L. Every combination gets its own price, barcode and stock.
items-over-a-year = Over a year
items-pending-price = { $name } has a scheduled price that this change would not replace. Cancel it, or wait until it starts. For a temporary price, use a promotion.
items-photo = Photo
items-photo-add = Add photo
items-photo-bad = This file cannot be used. Choose a JPEG or PNG photo.
items-photo-change = Change photo
items-photo-remove = Remove photo
items-pick-date = Pick a date
items-piece = Piece
items-preview = Preview
items-price = Price
items-price-link = { $price }, change the price of { $name }
items-price-saved = The price of { $name } is now { $price }.
items-price-scheduled = { $name } will be { $price } { $from }.
items-product = Item with variants
items-range = { $first }–{ $last } of { $total }
items-remove = Remove
items-removed = Removed { $name }.
items-restore = Restore
items-restored = { $name } can be sold again.
items-same-price = This is already the price. For a temporary price, create a promotion.
items-save-price = Save price
items-saved = Saved { $name }.
items-search = Scan, or type a name or a code
items-select-all = Select all items on this page
items-selected =
    { $count ->
        [one] { $count } item selected
       *[other] { $count } items selected
    }
items-selected-hint = To change fewer items, search or filter the list first.
items-sold = Sold in 4 weeks
items-sold-by = Sold by
items-sold-out = Sold out
items-starts = Starts
items-tab-all = All
items-tab-cost-up = Cost went up
items-tab-low = Running low
items-tab-no-cost = No cost
items-tab-not-selling = Not selling
items-tare = Tare in grams
items-tax = Tax
items-tile-add = Add tile
items-tile-earlier = Move earlier
items-tile-first = Move to the start
items-tile-later = Move later
items-tiles = Checkout tiles
items-tiles-hint = A tile sells an item with one touch. By default, each department shows its items that have no barcode.
items-tiles-reset = Reset to default
items-tiles-saved = The tiles were saved.
items-tomorrow = Tomorrow
items-under-a-day = Under a day
items-value = How much
items-variants = Variants
items-was = was { $value }

lanes-add = Add a register
lanes-briefly =
    { $count ->
        [one] { $what } for { $count } second at { $from }
       *[other] { $what } for { $count } seconds at { $from }
    }
lanes-choose-store = Choose a store to see its registers.
lanes-cut-off = Register { $number } disconnected
lanes-date = Date
lanes-days =
    { $count ->
        [one] { $count } day
       *[other] { $count } days
    }
lanes-details = Details
lanes-during = sold during the outage
lanes-fault-clock = Check the clock
lanes-fault-disk = Storage problem
lanes-fault-printer = Check the printer
lanes-fault-stopped = Cannot sell
lanes-from-to = { $what } from { $from } to { $until }
lanes-in-store = Registers are added and retired in the store.
lanes-minutes = Minutes
lanes-no-internet = No internet
lanes-no-outages = No outages in this period.
lanes-no-sales = No sales in that time, nothing lost.
lanes-nothing-lost =
    { $count ->
        [one] { $count } sale, nothing lost.
       *[other] { $count } sales, nothing lost.
    }
lanes-off = Switched off
lanes-on = Switched on
lanes-outages = Outages
lanes-release = Version { $release }
lanes-release-age =
    { $count ->
        [one] { $count } day old
       *[other] { $count } days old
    }
lanes-rolled-back = Version { $release } failed and was rolled back
lanes-staged = Switches to version { $release } when it is not in use
lanes-trial = For seven trading days after an update, you can go back to the previous version. All sales are kept. Each register restarts between sales, once its back office is closed.
lanes-go-back = Go back to version { $release }
lanes-pinned = This store is set to version { $release }, and gets no later updates.
lanes-resume-updates = Resume automatic updates
lanes-running = Connected
lanes-serving = Serves this page
lanes-since = { $what } since { $from }
lanes-so-far =
    { $count ->
        [one] { $count } sale reported so far.
       *[other] { $count } sales reported so far.
    }
lanes-sold = Sold meanwhile
lanes-statement = What happened
lanes-stopped = Register { $number } unable to sell
lanes-store = Store
lanes-timeline = Timeline
lanes-unknown = No recent report
lanes-unreachable = Not responding
lanes-unreplicated =
    { $count ->
        [one] { $count } sale waiting to sync
       *[other] { $count } sales waiting to sync
    }

nav-accounting = Accounting
nav-admin = Administration
nav-all-lanes =
    { $count ->
        [one] { $count } register online
       *[other] { $count } registers online
    }
nav-all-stores = All stores
nav-attention = Needs attention
nav-changes = Recent changes
nav-close-kiosk = Back to the register
nav-customers = Customers
nav-devices = Paired devices
nav-help = Help
nav-items = Items
nav-label = Main menu
nav-lanes = Registers
nav-language = Language
nav-more = More
nav-promotions = Promotions
nav-publishing = Publishing
nav-receipts = Receipts
nav-reports = Reports
nav-scan = Scan
nav-settings = Settings
nav-sign-out = Sign out
nav-skip = Skip to content
nav-some-lanes = { $connected } of { $count } registers
nav-staff = Staff
nav-stock = Stock
nav-stores = Stores
nav-stores-reporting = { $connected } of { $count } reporting
nav-today = Today

promotions-amount = Amount off
promotions-as-text = Edit as text
promotions-at-least = Minimum quantity
promotions-bad-percent = Enter a percentage from 0 to 100.
promotions-bad-until = The last day cannot be before the first day.
promotions-before-discounts = Count the total before discounts
promotions-birthday = Days around birthday
promotions-bonus = Bonus points
promotions-bundle = Bundle
promotions-bundle-price = Or one price for the bundle
promotions-cap = Maximum discount
promotions-code = Coupon code
promotions-contract-name = Contract name
promotions-cost = Cost
promotions-dates = Dates
promotions-deal-different = { $deal } for { $units } different items
promotions-deal-free =
    { $count ->
        [one] Buy { $units }, get { $count } free
       *[other] Buy { $units }, get { $count } free
    }
promotions-deal-multi = { $units } for { $value }
promotions-deal-off = { $value } off
promotions-deal-over = { $deal } on sales over { $spend }
promotions-deal-per = { $deal } for every { $spend }
promotions-deal-plus = { $deal }, plus { $more }
promotions-deal-points =
    { $count ->
        [one] { $count } point
       *[other] { $count } points
    }
promotions-deal-price = Now { $value }
promotions-deal-reduced = Buy { $units }, get { $more } more: { $deal }
promotions-deal-spend = { $deal } when you spend { $spend }
promotions-deal-step = { $deal } when you buy { $units }
promotions-deal-total = { $deal } the total
promotions-deal-with = { $deal } when you buy { $units } from { $items }
promotions-delete = Delete
promotions-deleted = Promotion deleted.
promotions-different = Discount on different items
promotions-discount = Discount
promotions-earn = Points for spending
promotions-employees = Employees only
promotions-end = End now
promotions-ended = Ended
promotions-estimate = What it would have cost last month
promotions-estimate-basis =
    { $count ->
        [one] Based on { $count } receipt from the last 30 days, repriced with and without this promotion. Nothing has been saved yet.
       *[other] Based on { $count } receipts from the last 30 days, repriced with and without this promotion. Nothing has been saved yet.
    }
promotions-everything = All items
promotions-example = Example, without other promotions
promotions-except = Except
promotions-extra-cost = Extra discounts
promotions-fees = For fees, such as delivery
promotions-file = Edit all as text
promotions-file-changed = Someone changed the promotions while you were editing. Saving again replaces their changes.
promotions-file-saved = Promotions saved.
promotions-find-hint = Search for items, departments or brands, and select them.
promotions-first-purchase = First purchase only
promotions-free = Buy X, get Y free
promotions-from = First day
promotions-get = How many are free
promotions-groups = Customer groups
promotions-id-taken = Another promotion already has this id.
promotions-incomplete = Complete the offer to see an example.
promotions-limit-basket = Limit per sale
promotions-limit-customer = Limit per customer
promotions-limit-day = Limit per day
promotions-limit-store = Limit per store
promotions-limits = Limits and exclusions
promotions-line = Line { $line }: { $problem }
promotions-minimum = Minimum spend before discounts
promotions-multi = Multi-buy
promotions-must-buy = Must also buy
promotions-name = Name on receipts
promotions-name-hint = Leave empty to name it after the deal.
promotions-new = New promotion
promotions-no-items = Select at least one item.
promotions-no-match = No item matches.
promotions-none = There are no promotions here.
promotions-not-free = Or percent off those
promotions-ongoing = No end date
promotions-only-items = Only for these items (optional)
promotions-only-one = Write exactly one promotion, and keep its id. For anything else, use “Edit all as text”.
promotions-or-price = Or price each
promotions-out-of = Out of every
promotions-per-spend = For every
promotions-percent = Percent off
promotions-period = Figures for the last { $days } days
promotions-points = Points
promotions-price = Sale price
promotions-price-list = Special prices
promotions-promotion = Promotion
promotions-purchase = Required purchase or coupon
promotions-receipts = Receipts
promotions-reward = Reward
promotions-running = Running
promotions-sales = Sales
promotions-sampled = This is a sample of recent receipts, scaled up to all { $all }. It can be far off if the promotion has limits or runs only on certain days.
promotions-saved = Saved “{ $name }”.
promotions-scheduled = Scheduled
promotions-search = Search promotions
promotions-since = From { $date }
promotions-spend = Spend and save
promotions-spend-over = Only on sales over
promotions-steps = Quantity discount
promotions-through = Through { $date }
promotions-time-from = Start time
promotions-time-until = End time
promotions-toml = Definition (TOML)
promotions-toml-hint = The manual’s promotion reference has an example of every kind.
promotions-total-amount = Amount off the sale
promotions-total-percent = Percent off the sale
promotions-total-price = For a total of
promotions-try = Try on last month’s sales
promotions-units = How many
promotions-until = Last day
promotions-unusable = Check the offer: { $problem }.
promotions-upper-bound = This assumes that every sale had the required coupon, contract, tier or date, so the real cost would be lower.
promotions-uptake = Share of receipts
promotions-variants = All variants
promotions-was-ended = Promotion ended.
promotions-weekdays = Only on certain weekdays
promotions-when = Dates and hours

receipts-all = All
receipts-copy = Copy for the customer
receipts-customer = Customer
receipts-draft = Open in your email app
receipts-email = Email address
receipts-email-hint = Leave this empty to use the customer’s address.
receipts-kind = Type
receipts-money-back = Refunds and voids
receipts-none = No receipts were found.
receipts-original = Original sale
receipts-pdf = Download PDF
receipts-print = Reprint
receipts-pruned = Individual sales of an item before { $day } may be missing here. Find older receipts by number, date, total or customer.
receipts-receipt = Receipt
receipts-refund = Refund
receipts-remove-filter = Remove filter
receipts-sales = Sales
receipts-same-day = This cashier’s receipts on the same day
receipts-search = Number, amount, item, name or a card’s last 4 digits
receipts-send = Send receipt
receipts-store-only = Only the store’s own back office can use its receipt printer and mail server.
receipts-vague = Too many customers match, so some receipts may be missing. Type more of the name.
receipts-void = Void
receipts-voided = Voided
receipts-voided-by = This receipt was voided by receipt { $number }.

reports-30-days = Last 30 days
reports-7-days = Last 7 days
reports-accounting = Export for the accountant
reports-add-costs = Add costs
reports-against = compared with { $period }
reports-amount = Amount
reports-average = Average sale
reports-bar = { $label }: { $amount }, compared with { $past }
reports-cash = Cash over and short
reports-cashier = Cashier
reports-cashiers = Cashiers
reports-counted = Counted
reports-day = Day
reports-department = Department
reports-departments = Departments
reports-difference = Difference
reports-drawers-note = The difference includes checks, vouchers and foreign cash. The deposit is the counted cash and the cash drops, less what stays in the drawer.
reports-recounted = Replaced by a recount
reports-starting-cash = Starting cash
reports-deposit = Bank deposit
reports-discounts = Discounts
reports-drawers = Drawers
reports-ends-early = The end cannot be before the start.
reports-exempt = Exempt sales
reports-expected = Expected
reports-from = From
reports-gross = Gross sales
reports-high = High
reports-hour = Hour
reports-hours = Hours
reports-item = Item
reports-item-number = Item number
reports-lane = Register
reports-lane-number = Register { $number }
reports-last-month = Last month
reports-last-week = Last week
reports-last-year = Last year
reports-liabilities = Gift cards, points and accounts
reports-loss = Loss prevention
reports-loss-note = Rates are per transaction. “High” means three or more, at twice the rate of the store’s other cashiers or above. It is a reason to look at the receipts, and proves nothing by itself. Unverified value is cash and balances, such as gift cards, that were given for bottle returns, vouchers, checks, returns without a receipt and payments that the register cannot confirm.
reports-margin = Margin
reports-month = Month
reports-name = Name
reports-net = Net sales
reports-cost-corrections = The total gross profit includes cost corrections from late or undone deliveries, which belong to no row.
reports-net-definition = Net sales are gross sales less discounts and returns, without tax, deposits, tips and gift cards sold.
reports-no-counts = No drawer was counted in this period.
reports-no-sale = No sale
reports-no-sales = There are no sales in this period.
reports-overrides = Overrides
reports-payments = Payments
reports-payments-note = Amounts include tax, and are net of change and refunds. The bank also receives any tips, surcharges and cash back.
reports-profit = Gross profit
reports-promotion = Promotion
reports-quantity = Quantity
reports-rate = Rate
reports-rates = { $own } · store { $store }
reports-received = Received
reports-refunded = Refunded
reports-refunds = Refunds
reports-returns = Returns
reports-sales = Sales
reports-share = Share
reports-stock = Stock value and shrinkage
reports-store = Store
reports-tax = Tax
reports-tax-base = Tax base
reports-tax-by-authority = Tax by authority
reports-tax-by-rate = Tax by rate
reports-tax-note = Taxable and exempt sales add up to net sales. EBT sales and sales to exempt customers are exempt.
reports-taxable = Taxable sales
reports-tender = Payment method
reports-this-month = This month
reports-this-week = This week
reports-this-year = This year
reports-time = Time
reports-tips = Tips
reports-to = To
reports-total = Total
reports-transactions = Transactions
reports-uncosted = The margin leaves out { $amount } in sales of items without a cost.
reports-unverified = Unverified value
reports-voids = Voids
reports-week = Week

role-admin = Administrator
role-cashier = Cashier
role-manager = Manager
role-publisher = Publisher
role-supervisor = Supervisor
role-viewer = Viewer

scan-camera = Use the camera
scan-code = Barcode or name
scan-counted = Counted { $line }.
scan-find = Find
scan-hint = Scan a barcode with the camera or a scanner, or type an item’s name.
scan-new-item = New item
scan-no-camera = The camera is not available. Allow it in the browser’s settings, or type the code.
scan-note = Note
scan-price = Price
scan-reason = Reason
scan-received = Received { $line }.
scan-take-out = Take out of stock
scan-unknown = No item matches “{ $code }”.
scan-written-off = Wrote off { $line }.

# The labels of settings and their choices. The fields of a form appear in this order.
setting-store-name = Store name
setting-address = Address
setting-tax-number = Tax number
setting-country = Country
setting-language = Language
setting-time-zone = Time zone
setting-currency = Currency code
setting-day-starts-at-hour = The business day starts at … o’clock (0–23)
setting-receipt-footer = Message at the bottom
setting-receipt-qr = Link for a QR code
setting-receipts-on-request = Print receipts only on request
setting-print-redirect-after-s = Use another printer after waiting … seconds (0 for never)
setting-mail = Mail server for receipts
setting-mail-from = Sender’s address
setting-server = Server name
setting-port = Port (0 for the standard port)
setting-security = Encryption
setting-user = User name
setting-starttls = STARTTLS
setting-tls = TLS
setting-none = None
setting-tax-rounding = Round tax
setting-line = On each line
setting-invoice = Once per receipt
setting-tax-rounding-mode = Rounding method
setting-half-up = To the nearest, halves up
setting-half-even = To the nearest, halves to even
setting-down = Always down
setting-up = Always up
setting-deposits-taxed = Charge tax on bottle deposits
setting-manufacturer-coupons-reduce-tax = Manufacturer coupons reduce the tax
setting-exempt-from-included = Exemptions also cover taxes included in prices
setting-tips = Allow tips on card payments
setting-standalone-terminal = Take cards on a standalone terminal
setting-cash-rounding-minor = Round cash payments to the nearest …
setting-disabled-tenders = Payment types to turn off
setting-custom-tenders = Your own payment types (up to six)
setting-foreign-cash = Foreign currencies
setting-rate = Value of one unit in your currency
setting-account-limit-minor = A customer may owe up to … on account (empty for no limit)
setting-tenders = Limits by payment type
setting-cash = Cash
setting-card = Card
setting-gift-card = Gift card
setting-store-credit = Store credit
setting-voucher = Voucher
setting-check = Check
setting-account = On account
setting-points = Loyalty points
setting-ebt = EBT
setting-min-minor = Accept payments of … or more
setting-max-minor = Accept up to … per sale
setting-overpay-max-minor = Give up to … in change
setting-whole = Must cover the whole balance
setting-only = Only for these items
setting-except = Not for these items
setting-step = Customers redeem … points at a time
setting-value-minor = Those points are worth … (0 turns off paying with points)
setting-tiers = Automatic tier upgrades
setting-silver-minor = Customers reach Silver after spending …
setting-gold-minor = Customers reach Gold after spending …
setting-partial-returns = When part of a multi-buy is returned
setting-prorated = Refund the discounted units first
setting-keep-benefit = Let the customer keep the discount
setting-return-periods = Return periods (the first match applies)
setting-days = Accept returns for … days after the sale
setting-return-periods-items = Only for these items
setting-goods = Affected items
setting-departments = Departments
setting-items = Item numbers
setting-attributes = Item attributes, such as snap = yes
setting-unreceipted-returns = Returns without a receipt
setting-return-max-minor = Refund up to … per return (0 turns them off)
setting-day-max-minor = Refund up to … to one customer in a day
setting-cash-max-minor = Pay up to … of a return in cash
setting-unreceipted-returns-tenders = Refund as
setting-saved-discounts = Saved discounts
setting-saved-discounts-name = Name, such as Staff
setting-saved-discounts-percent = Percent off
setting-past-best-before = Items past their best-before date
setting-warn = Sell with a warning
setting-refuse = Refuse
setting-quantity-reasons = Ask for a reason when a quantity changes
setting-not-sold = Times when items cannot be sold
setting-not-sold-days = Days: mon to sun, 12-25 or 2027-05-09 (empty for every day)
setting-from = From, such as 22:00
setting-until = Until, such as 06:00
setting-embedded-codes = Scale label barcodes
setting-prefix = First digits
setting-embeds = The barcode contains
setting-item-digits = Digits for the item
setting-value-digits = Digits for the value
setting-value-check = The value has its own check digit
setting-price = Price
setting-weight = Weight
setting-pounds = Weight (lb)
setting-count = Quantity
setting-lock-after-minutes = Lock a register after … idle minutes (0 for never)
setting-drawer-per-cashier = Only the assigned cashier may use a drawer
setting-custom-amount-max-minor = A custom amount over … needs approval
setting-unverified-limit-minor = Unverified value over … per cashier and day needs approval
setting-self-checkout-lanes = Numbers of the self-checkout registers
setting-working-days = Compress sales after … days to save space
setting-history-days = Keep … days of backed-up history on each register (0 for all)
setting-release = Version, or “stable” for automatic updates
setting-offline-cards = Card payments without the internet
setting-sum-max-minor = Waiting payments may add up to …
setting-offline = When a register cannot reach the others
setting-risk-max-minor = A register may risk up to … a day
setting-other-store-returns = Returns from an unreachable store
setting-coupons-need-head-office = Refuse single-use coupons that head office cannot confirm
setting-rules = Rules for each case
setting-manager = Ask a manager
setting-accept = Accept
setting-offer = Limited promotions
setting-customer-limit = Promotions limited per customer
setting-coupon = Single-use coupons
setting-stored-value = Gift cards and store credit
setting-refund = Refunds with a receipt
setting-unreceipted-refund = Refunds without a receipt
setting-serial = Items with serial numbers
setting-stock = Stock reserved for orders
setting-sale = Sales from another register
setting-store-number = Store number
setting-store-groups = Store groups
setting-opening-balances-store = Store that imports opening balances
setting-conflicts = When head office and the store both make a change
setting-prices = Prices
setting-promotions = Promotions
setting-settings = Settings
setting-taxes = Taxes
setting-employees = Staff
setting-recalls = Recalls
setting-head-office = Head office wins
setting-store = The store wins
setting-newest = The later change wins
setting-ask = A manager decides

settings-add = Add one
settings-bad-logo = Choose a small PNG image.
settings-updates = Updates
settings-updates-about = The version that the registers run
settings-chain = Head office
settings-chain-about = Store number, groups and conflicting changes
settings-invalid = This cannot be used. Check its format and size.
settings-logo = Logo (PNG)
settings-loyalty = Loyalty and accounts
settings-loyalty-about = Points, tiers and the credit limit
settings-mail = Email
settings-mail-about = Send receipts by email
settings-mail-password = The password is set on each register and is never shown here.
settings-no-logo = Remove the current logo
settings-offline = Selling offline
settings-offline-about = The risks that you accept during an outage
settings-payments = Payments
settings-payments-about = Payment types, tips and cash rounding
settings-per-line = One per line.
settings-permissions = Permissions
settings-permissions-about = What each role may do
settings-preview = Preview of the receipt’s text
settings-receipts-about = Logo, message and printing
settings-remove = Remove this one
settings-returns = Returns
settings-returns-about = Return periods and refund limits
settings-row-all = All items
settings-row-ban = { $items } cannot be sold from { $from } to { $until }
settings-row-currency = 1 { $currency } is worth { $rate } { $own }
settings-row-label = Barcodes that start with { $prefix } contain: { $value }
settings-row-period = { $items } can be returned for { $days } days
settings-sample-confirm = Remove the sample items, offers and customers?
settings-sample-confirm-text = Everything that you added or edited is kept, and so are past receipts. This applies to every register and cannot be undone.
settings-sample-remove = Remove sample data
settings-sample-removed = Sample data removed.
settings-saved = Settings saved.
settings-security = Security
settings-security-about = Register lock, drawers and approval limits
settings-selling = Checkout
settings-selling-about = Restricted hours and scale labels
settings-store = Store details
settings-store-about = Name, address, language and time zone
settings-tax-added = Added at checkout
settings-tax-included = Included in prices
settings-tax-name = Name
settings-tax-new = New tax
settings-tax-rate = Rate (%)
settings-tax-rates = Tax rates
settings-taxes-about = Rates and rounding

staff-active = Works here
staff-add = Add employee
staff-added = Added
staff-approval-hint = A manager approves this at a register. A new PIN is typed there too, never in a browser.
staff-approved = Approved
staff-ask-add = Add an employee with the role { $role }: { $name }
staff-ask-change = Give { $who } the role { $role } and the name { $name }
staff-ask-pin = Set a new PIN for { $who }
staff-ask-remove = Remove { $who } from the staff
staff-ask-restore = Restore { $who } with the role { $role }
staff-audit = Audit trail
staff-audit-empty = No changes were found.
staff-audit-search = Item or text
staff-badge = Badge
staff-by = By
staff-can-accept-check = Accept a check
staff-can-accept-risk = Accept balances and coupons offline
staff-can-add-item = Add items
staff-can-adjust-stock = Adjust stock
staff-can-assign-drawer = Assign a drawer
staff-can-bottle-return = Refund bottle deposits
staff-can-cash-drop = Make a cash drop
staff-can-change-quantity = Change a quantity
staff-can-close-day = Close a register's day
staff-can-close-store = Close the store's day
staff-can-correct-drawer = Recount a drawer
staff-can-count-drawer = Count the drawer
staff-can-count-stock = Count stock
staff-can-custom-amount = Sell a custom amount
staff-can-defer-card = Continue while a card payment is unconfirmed
staff-can-edit-customer = Add and edit customers
staff-can-edit-customer-terms = Change tiers and terms
staff-can-edit-item = Edit items and tiles
staff-can-erase-customer = Erase a customer
staff-can-exceed-limit = Exceed the daily limit on unverified value
staff-can-merge-customers = Merge customers
staff-can-no-sale = Open the drawer without a sale
staff-can-open-day = Open the day
staff-can-open-drawer = Start a drawer
staff-can-override-price = Override a price
staff-can-override-refund-method = Refund by another method
staff-can-override-tax = Override a tax
staff-can-pay-in = Pay in
staff-can-pay-out = Pay out
staff-can-receive-stock = Receive a delivery
staff-can-report-x = View an X report
staff-can-report-z = Create a Z report
staff-can-resume = Resume a sale
staff-can-return = Return with a receipt
staff-can-return-late = Return after the deadline
staff-can-return-unreceipted = Return without a receipt
staff-can-set-clock = Change the date
staff-can-suspend = Hold a sale
staff-can-take-over = Take over another register's sale
staff-can-training = Use training mode
staff-can-transfer-stock = Transfer stock
staff-can-void-line = Void a line
staff-can-void-receipt = Void a receipt
staff-can-void-sale = Void a sale
staff-cash = Cash management
staff-chain-note = These employees can sign in at all of the selected stores. Choose a store to see its own staff.
staff-declined = Declined
staff-devices = Paired devices
staff-discount-limit = Manual discount (%)
staff-employee = Employee
staff-employees = Employees
staff-left = Removed
staff-limits = { $role }: limits in { $currency }
staff-loss = Loss prevention
staff-no = No
staff-no-pin = No PIN yet
staff-number = Employee number
staff-permissions = Permissions
staff-permissions-hint = Choose the lowest role that may do each of these at a register without approval. An empty limit allows any amount.
staff-permissions-saved = The permissions were saved.
staff-permissions-stale = Someone else has changed the permissions. Open the page again and repeat your change.
staff-pin = PIN
staff-pin-in-store = A manager sets PINs and prints badges in the store. A new employee cannot sign in until then.
staff-pin-or-badge = PIN or badge
staff-print-badge = Print new badge
staff-returns = Returns
staff-revoke = Revoke
staff-role = Role
staff-role-hint = Each role may do everything that the roles before it may do.
staff-search = Search by name or number
staff-selling = Selling
staff-set-pin = Set new PIN
staff-sign-in = Sign-in
staff-subject = Subject
staff-unconfirmed = Not confirmed
staff-when = Time
staff-wrong-pin = Wrong PIN
staff-yes = Yes

stock-add-line = Add to list
stock-all = All
stock-all-departments = The whole store
stock-allocate = Allocate stock
stock-already-listed = Already on the list: { $quantity }
stock-by = Employee
stock-by-case = Receive by the case
stock-by-store = Stock by store
stock-case-hint = Above, enter the number of cases and the cost of one case.
stock-case-units = Units per case
stock-cause = Type
stock-cause-adjustment = Adjustment
stock-cause-count = Count
stock-cause-import = Import
stock-cause-in = Transfer in
stock-cause-out = Transfer out
stock-cause-return = Return
stock-cause-sale = Sale
stock-change = Change
stock-closing-value = Closing value
stock-cost-hint = Now { $cost }
stock-count = Count
stock-count-covers = What to count
stock-count-everywhere = If this item is also kept elsewhere in the store, count it there too.
stock-count-hint = You can keep selling, and several people can count at once. Stock changes only after a manager’s review.
stock-count-name = Name
stock-count-name-hint = Optional, such as “Aisle 4”
stock-count-shelf = A shelf: only the items I scan
stock-count-title = Count stock
stock-counted = Counted
stock-day = Day
stock-dead = Not selling
stock-dead-hint = These items are in stock, but have not sold in the last three weeks.
stock-decline = Decline request
stock-delivery = Delivery
stock-delivery-name = Supplier or delivery note
stock-delivery-note = Delivery note
stock-difference = Difference
stock-differences = Differences
stock-discard = Discard
stock-empty = An item appears here once it has been received or counted.
stock-expected = Expected
stock-finished = Finished
stock-from = From
stock-in-progress = In progress
stock-in-store = Stock is received, counted and written off in each store’s own back office. Head office shows what the stores last reported.
stock-gone = This list is no longer open, or has not reached this register yet.
stock-recounted = These items have been counted since, so their stock stays as counted.
stock-in-transit = In transit
stock-item = Item
stock-item-number = Item number
stock-items-counted = Items counted
stock-items-in-stock = Items in stock
stock-keep-counting = Keep counting
stock-line-added = Added { $line }.
stock-line-removed = The line was removed.
stock-lines =
    { $count ->
        [one] { $count } line
       *[other] { $count } lines
    }
stock-lot = Lot
stock-low = Running low
stock-low-empty = Nothing is running low. Give an item a minimum stock to be warned here.
stock-low-tag = Low
stock-manager-reviews = Every line is saved. When you are done, ask a manager to review the count.
stock-minimum = Minimum
stock-mode-add = Add more
stock-mode-replace = Replace
stock-movements = Movements
stock-movements-hint = Choose an item to see its sales and returns too.
stock-negative = Below zero
stock-new-transfer = New transfer
stock-no-lines = Scan or search for the first item.
stock-no-stores = Transfers need another store at the same head office. A new store appears here within ten minutes.
stock-no-transfers = No transfers are open.
stock-on-hand = On hand
stock-one-currency = These values cover the stores that use { $currency }.
stock-open-item = Open item
stock-optional = Optional
stock-other-changes = Opening and untracked
stock-post-count = Update stock
stock-post-delivery = Add to stock
stock-quantity = Quantity
stock-reason-damaged = Damaged
stock-reason-donated = Donated
stock-reason-expired = Expired
stock-reason-other = Other
stock-reason-store-use = Store use
stock-reason-theft = Theft
stock-reason-undo = Undone
stock-receive = Receive
stock-receive-hint = Scan each item, and enter its quantity and cost. Stock changes only when you finish.
stock-receive-title = Receive a delivery
stock-received = Received
stock-recount = To recount
stock-reference = Reference
stock-remove = Remove { $item }
stock-replaced =
    { $count ->
        [one] { $count } item is left out, because it has a newer count.
       *[other] { $count } items are left out, because they have a newer count.
    }
stock-request = Request
stock-request-items = Request items
stock-requested = Requested
stock-reserved = Reserved
stock-review = Review count
stock-review-hint = Each item is compared with its stock at the moment it was counted, so later sales cause no difference. Choose an item to count it again.
stock-send-items = Send items
stock-send-request = Send request
stock-sheet-discarded = The list was discarded. Stock is unchanged.
stock-sheet-posted = This list is finished and can no longer be edited.
stock-ship = Ship
stock-shrinkage = Shrinkage
stock-sold = Cost of goods sold
stock-start = Start
stock-status = Status
stock-store = Store
stock-supply = Days of supply
stock-time = Time
stock-to = To
stock-transfer-final = Check the quantities first. The other store is notified, so this step cannot be undone.
stock-transfer-saved = The transfer was recorded.
stock-transfers = Transfers
stock-uncosted =
    { $count ->
        [one] { $count } sold line is left out, because its item has no cost.
       *[other] { $count } sold lines are left out, because their items have no cost.
    }
stock-uncounted = Not counted
stock-unit-cost = Unit cost
stock-unpublished = Created in a store. Select that store for details.
stock-updated = Stock was updated.
stock-value = Value
stock-value-at-cost = Value at cost
stock-value-on = Value on { $day }
stock-without-cost = Without a cost
stock-write-off = Write off
stock-zero =
    { $count ->
        [one] Also set { $count } uncounted item to zero ({ $value })
       *[other] Also set { $count } uncounted items to zero ({ $value })
    }

table-empty = There is nothing to show.
table-export = Export CSV
table-next = Next page
table-page = Page { $page }
table-previous = Previous page
table-too-large = This export has more than { $count } rows. Choose a shorter period or add a filter.

theme-auto = Automatic
theme-dark = Dark
theme-label = Appearance
theme-light = Light

today-ahead = { $amount } ahead of last { $weekday } at { $time }
today-all-items = All items
today-behind = { $amount } behind last { $weekday } at { $time }
today-best-sellers = Best sellers
today-close-hint = Close the day at a register
today-complete = Closed and complete
today-day-report = Day report
today-differs = Differs from the Z report
today-differs-note = Receipts: { $closed } at closing, { $now } now
today-incomplete = Closed, but may be incomplete
today-last-sale = last one at { $time }
today-last-weekday = Last { $weekday }
today-left = { $quantity } left
today-left-low = { $quantity } left, running low
today-matches = Matches the store’s Z report
today-net-at = Net sales at { $time }
today-not-closed = Not closed yet
today-sales =
    { $count ->
        [one] { $count } sale
       *[other] { $count } sales
    }
today-sold = { $quantity } sold
today-yesterday = Yesterday

undo-button = Undo
undo-done = The change was undone.
