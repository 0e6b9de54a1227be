admin-access = Access
admin-action = Action
admin-add-alert = Add destination
admin-add-token = Create token
admin-add-user = Add user
admin-alert-saved = Saved. A test message is on its way.
admin-alerts = Alerts
admin-approvals = Approvals
admin-audit = Audit log
admin-bad-email = Enter an address such as name@example.com.
admin-bad-name = Use only a–z, digits and { $characters }
admin-bad-password = Enter 12 to 256 characters.
admin-days = Days until it expires
admin-done = Done
admin-email = Email
admin-expires = Expires { $time }
admin-from = Sender’s address
admin-limit = Records that one person may change at once
admin-limit-hint = A larger change, such as a new price list, waits for a second person. Leave this empty to turn approvals off.
admin-name = Name
admin-no-alerts = Add a destination to hear when a store goes offline or a day stays incomplete.
admin-no-scope = Choose at least one.
admin-no-users = There are no users yet. Add yourself as an administrator first.
admin-password-hint = At least 12 characters.
admin-port = Port
admin-program = Program name
admin-rebuild = Rebuild reports
admin-rebuild-hint = Calculate the reports for “{ $scope }” again from the registers’ journals. They are incomplete until that has finished.
admin-rebuilding = The reports are being rebuilt.
admin-regional-admin = An administrator always has access to all stores.
admin-remove = Remove
admin-remove-title = Remove { $name }?
admin-remove-warning = This takes effect at once and cannot be undone.
admin-removed = Removed.
admin-role = Role
admin-role-hint = Viewers see reports. Publishers also see costs and make changes. Managers also handle receipts, customers, staff and stores.
admin-saved = Saved.
admin-scope-journals = Read receipts and customers
admin-scope-metrics = Read metrics
admin-scope-publish = Publish changes
admin-scope-read = Read totals and status
admin-scope-stores = Manage stores
admin-security = Encryption
admin-send-to = Send to
admin-send-to-hint = Separate several addresses with commas.
admin-server = Mail server
admin-session = Signed-in user
admin-shown-once = This is shown only once. Keep it secret.
admin-time = Time
admin-token-hint = The program sends this as its bearer token.
admin-tokens = Tokens
admin-totp-hint = Scan this with the user’s authenticator app, or type the key below into it.
admin-totp-title = Set up sign-in for { $name }
admin-unencrypted = None
admin-user = User
admin-users = Users
admin-webhook-hint = The receiver checks each message’s signature with this secret.

allocation-days = Days of supply
allocation-empty = No store needs anything that this warehouse has.
allocation-hint = Each store gets enough for these days at its current rate of sales, counting what it has and what is on its way.
allocation-request = Request these transfers
allocation-requested = The transfers were requested.
allocation-warehouse = Send from
chain-alert-clock = A register’s clock is wrong
chain-alert-customers = A register changed unusually many customers
chain-alert-disk = A register’s disk is full or failing
chain-alert-journal = A register sent damaged or conflicting data
chain-alert-publication = A change has not been applied
chain-alert-repudiation = A stolen register added to gift cards or points
chain-all-closed = All stores are closed.
chain-all-reporting =
    { $count ->
        [one] { $count } store is reporting.
       *[other] All { $count } open stores are reporting.
    }
chain-approve = A change by { $author } needs approval
chain-change = Change
chain-exceptions =
    { $count ->
        [one] { $count } open problem at { $stores }
       *[other] { $count } open problems at { $stores }
    }
chain-exceptions-note = A manager settles these in the store
chain-incomplete = Yesterday is incomplete at { $stores }
chain-many-offline = { $count } stores are offline
chain-margin = Margin
chain-missing-lag = Some data has arrived but is not in the reports yet.
chain-missing-lane = Register { $lane } at { $store } may have sales that have not arrived.
chain-missing-stores = { $count } stores may have sales that have not arrived.
chain-net = Net sales
chain-never-reported = { $store } has not reported yet
chain-offline = { $store } has been offline since { $time }
chain-offline-note = Its sales will arrive when it reconnects
chain-outage =
    { $count ->
        [one] { $store } kept selling while offline from { $from } to { $until }. { $count } sale from that time has arrived.
       *[other] { $store } kept selling while offline from { $from } to { $until }. { $count } sales from that time have arrived.
    }
chain-part = { $part } of { $count }
chain-regions = Regions
chain-reporting = { $connected } of { $count } stores are reporting.
chain-reporting-column = Reporting
chain-yesterday = Yesterday is complete for { $count }.
chain-yesterday-all = Yesterday is complete.
chain-yesterday-none = Yesterday is incomplete.
chain-yesterday-unknown = Yesterday is being checked.

day-closed = Closed
day-complete = Complete
day-damaged = Register { $lane } sent damaged or conflicting data.
day-gap = Register { $lane } may have sales that have not arrived.
day-missing = Missing
day-no-report = Register { $lane } has receipts that are on no Z report.
day-not-closed = Register { $lane } has not closed the day.
day-not-over = The day is not over.
day-partial = Partial
day-store-unheard = The store has not reported since the day ended.
day-wrong-report = The receipts of register { $lane } do not add up to its Z report.

publishing-after = After
publishing-and-more = { $change } and { $count } more
publishing-applied = Received
publishing-approve = Approve and publish
publishing-approved-by = Approved by { $name }.
publishing-before = Before
publishing-catch-up = Current values for a store
publishing-arrival = Items from another store
publishing-change = Change
publishing-changes = Changes
publishing-decline = Decline
publishing-declined = The change will not be published.
publishing-repeated = Some of its items or values stay, because later publications repeat them: { $numbers }. Withdraw those too, or enter the values that you want.
publishing-differing = Stores that keep another value ({ $count }): { $stores }.
publishing-differs = Keeps another value
publishing-awaiting-labels = Waiting for shelf labels
publishing-history = History
publishing-in-effect = In effect
publishing-kept-own = changed in the store
publishing-kept-published = published for { $scope }
publishing-limit =
    { $count ->
        [one] Changes to more than { $count } record need approval
       *[other] Changes to more than { $count } records need approval
    }
publishing-narrower = For regions and single stores
publishing-needs-approval = It will be published once a second person approves it.
publishing-no-limit = Changes need no approval
publishing-none = Change an item, a promotion or a setting, and follow it to each store here.
publishing-number = No.
publishing-pending = Waiting
publishing-progress =
    { $count ->
        [one] { $part } of { $count } store
       *[other] { $part } of { $count } stores
    }
publishing-published-to =
    { $count ->
        [one] Published to { $count } store.
       *[other] Published to { $count } stores.
    }
publishing-records =
    { $count ->
        [one] { $count } record
       *[other] { $count } records
    }
publishing-rejected = Could not use all of it
publishing-replaced = Replaced
publishing-rolling-out = Rolling out
publishing-scheduled = Scheduled
publishing-scheduled-for =
    { $count ->
        [one] Scheduled for { $count } store.
       *[other] Scheduled for { $count } stores.
    }
publishing-starts = Starts { $time }
publishing-unchanged = Nothing changed.
adoption-title = Added in one store
adoption-open = Open
adoption-adopt = Add to all stores
adoption-more = There are more. Search for them, or choose a store.
adoption-done = Added to all stores.
publishing-waiting = Waiting for approval
publishing-withdraw = Withdraw
publishing-withdrawal = Withdrawal: { $change }
publishing-withdrawn = Withdrawn

sign-in-bad-link = This link has expired, or was opened on another computer.
sign-in-button = Sign in
sign-in-code = Code
sign-in-code-hint = The six digits in your authenticator app.
sign-in-first = To create the first account, run this on the server:
sign-in-name = User name
sign-in-password = Password
sign-in-refused = The name, password or code is wrong. Try again with a new code. After five failures, wait up to 15 minutes.
sign-in-title = Sign in to head office

stores-add = Add store
stores-all = All
stores-changed-customers = A register made { $detail } changes to customers within an hour. Undo restores their details, except for erased customers.
stores-choose = Choose a store or region
stores-code-hint = The code works once, until { $time }. At one of the store's registers, open Manager › Head office, and scan or paste it.
stores-code-title = Enrollment code for { $store }
stores-complete-hint = A day is complete when every register has closed it, nothing is missing, and the receipts add up to the Z reports.
stores-count =
    { $count ->
        [one] { $count } store
       *[other] { $count } stores
    }
stores-create-code = Create code
stores-day = Day
stores-days = Complete days, last { $count }
stores-decision = Decision
stores-enrollment = Enrollment
stores-incomplete = Yesterday incomplete
stores-lane-off = Switched off
stores-lane-on = Running
stores-last-contact = Last contact
stores-last-day = Last day shown
stores-name = Store name
stores-new = New
stores-new-code = New enrollment code
stores-no-problems = The store has reported no problems.
stores-no-region = No region
stores-none = There are no stores yet. Add one to see its sales here.
stores-offline = Offline
stores-open = Open
stores-open-pages = View this store
stores-outage = No contact from { $from } to { $until }
stores-problem = Problem
stores-problem-open = Not decided yet
stores-problems = Open problems
stores-region = Region
stores-region-hint = Optional. The store gets what is published to its region.
stores-repudiated = A stolen register added these amounts to gift cards (…) and to customers' points (#). Do not accept them: { $detail }
stores-reverted = Changes undone: { $count }
stores-revoke = Revoke access
stores-revoke-hint = Type “{ $store }” to confirm.
stores-revoke-mismatch = The name does not match.
stores-revoke-warning = This cannot be undone. The store’s current registers can never connect to head office again. Its past sales are kept.
stores-revoked = { $store } no longer has access.
stores-search = Store or region
stores-selling = Selling
stores-status = Status
stores-store = Store
stores-unsent = Sales not yet sent
