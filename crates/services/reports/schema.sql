-- The report tables. Every row is derived from the journals, so all of them can be deleted and rebuilt.
-- A stamp is an entry's timestamp, lane and sequence number, encoded so that it sorts by time.

-- Writers lock a store's row.
-- distributed by store
CREATE TABLE report_lock (
    store BYTEA NOT NULL,
    PRIMARY KEY (store)
) /* WITHOUT ROWID */;

-- The part of each journal that the other tables include.
-- distributed by store
CREATE TABLE report_journal (
    store BYTEA NOT NULL,
    lane BYTEA NOT NULL,
    next_seq BIGINT NOT NULL,
    hash BYTEA NOT NULL,
    at_ms BIGINT NOT NULL,
    -- The context for the next entry, such as the cashier, as CBOR.
    state BYTEA NOT NULL,
    PRIMARY KEY (store, lane)
) /* WITHOUT ROWID */;

-- The parts of change sets whose last entry has not arrived yet.
-- distributed by store
CREATE TABLE report_part (
    store BYTEA NOT NULL,
    lane BYTEA NOT NULL,
    seq BIGINT NOT NULL,
    bytes BYTEA NOT NULL,
    PRIMARY KEY (store, lane, seq)
);

-- Rollups by day, month and year. See src/rollup.rs.
-- distributed by store
CREATE TABLE report_total (
    store BYTEA NOT NULL,
    kind BIGINT NOT NULL,
    period BIGINT NOT NULL,
    id TEXT NOT NULL,
    currency TEXT NOT NULL,
    receipts BIGINT NOT NULL,
    quantity BIGINT NOT NULL,
    gross BIGINT NOT NULL,
    net BIGINT NOT NULL,
    discounts BIGINT NOT NULL,
    returned BIGINT NOT NULL,
    exempt BIGINT NOT NULL,
    tips BIGINT NOT NULL,
    tax BIGINT NOT NULL,
    total BIGINT NOT NULL,
    cost BIGINT NOT NULL,
    costed BIGINT NOT NULL,
    PRIMARY KEY (store, kind, period, id, currency)
) /* WITHOUT ROWID */;

-- The latest name of each item, employee and promotion, and the number of each lane.
-- distributed by store
CREATE TABLE report_name (
    store BYTEA NOT NULL,
    kind BIGINT NOT NULL,
    id TEXT NOT NULL,
    at_ms BIGINT NOT NULL,
    name TEXT NOT NULL,
    PRIMARY KEY (store, kind, id)
) /* WITHOUT ROWID */;

-- distributed by store
CREATE TABLE report_receipt (
    store BYTEA NOT NULL,
    day TEXT NOT NULL,
    stamp BYTEA NOT NULL,
    at_ms BIGINT NOT NULL,
    offset_minutes BIGINT NOT NULL,
    author TEXT NOT NULL,
    number TEXT NOT NULL,
    class BIGINT NOT NULL,
    customer TEXT,
    lines BIGINT NOT NULL,
    currency TEXT NOT NULL,
    total BIGINT NOT NULL,
    -- The lane, hour, departments, tenders, promotions and search terms, one on each line.
    tags TEXT NOT NULL,
    voids TEXT,
    -- A ledger::ReceiptHash.
    hash BIGINT NOT NULL,
    is_salvaged BIGINT NOT NULL,
    PRIMARY KEY (store, day, stamp)
) /* WITHOUT ROWID */;
CREATE INDEX report_receipt_number ON report_receipt (store, number, stamp);
CREATE INDEX report_receipt_voids ON report_receipt (store, voids, number) WHERE voids IS NOT NULL;
CREATE INDEX report_receipt_salvaged ON report_receipt (store, is_salvaged, hash) WHERE is_salvaged = 1;

-- Every receipt line and stock movement. See src/movements.rs.
-- distributed by store
CREATE TABLE report_movement (
    store BYTEA NOT NULL,
    day TEXT NOT NULL,
    stamp BYTEA NOT NULL,
    at_ms BIGINT NOT NULL,
    offset_minutes BIGINT NOT NULL,
    author TEXT NOT NULL,
    item TEXT NOT NULL,
    part BIGINT NOT NULL,
    -- NULL for a line that moves no stock, and for a movement that was corrected or is a duplicate.
    cause BIGINT,
    reference TEXT NOT NULL,
    document TEXT,
    counted BIGINT,
    -- The remaining columns can change when an earlier movement or a correction arrives.
    unit_cost TEXT,
    worth BYTEA NOT NULL,
    milli BIGINT NOT NULL,
    on_hand BIGINT,
    PRIMARY KEY (store, item, stamp, part)
) /* WITHOUT ROWID */;
CREATE INDEX report_movement_manual ON report_movement (store, day, stamp, part) WHERE cause > 1;
CREATE INDEX report_movement_document ON report_movement (store, document) WHERE document IS NOT NULL;

-- The costs of each transfer's shipped lines, as head office last stated them.
-- distributed by store
CREATE TABLE report_shipment (
    store BYTEA NOT NULL,
    number TEXT NOT NULL,
    stamp BYTEA NOT NULL,
    costs BYTEA NOT NULL,
    PRIMARY KEY (store, number)
) /* WITHOUT ROWID */;

-- Drawer counts and day closes.
-- distributed by store
CREATE TABLE report_close (
    store BYTEA NOT NULL,
    day TEXT NOT NULL,
    stamp BYTEA NOT NULL,
    at_ms BIGINT NOT NULL,
    offset_minutes BIGINT NOT NULL,
    author TEXT NOT NULL,
    is_store BIGINT NOT NULL,
    figures BYTEA NOT NULL,
    -- Whether a recount has replaced this count.
    is_replaced BIGINT NOT NULL,
    PRIMARY KEY (store, is_store, day, stamp)
) /* WITHOUT ROWID */;

-- The audit trail.
-- distributed by store
CREATE TABLE report_change (
    store BYTEA NOT NULL,
    day TEXT NOT NULL,
    stamp BYTEA NOT NULL,
    at_ms BIGINT NOT NULL,
    offset_minutes BIGINT NOT NULL,
    author TEXT NOT NULL,
    part BIGINT NOT NULL,
    what TEXT NOT NULL,
    old_value TEXT,
    new_value TEXT,
    is_unconfirmed BIGINT NOT NULL,
    PRIMARY KEY (store, day, stamp, part)
) /* WITHOUT ROWID */;
CREATE INDEX report_change_what ON report_change (store, what);

-- Outages, as each lane saw them.
-- distributed by store
CREATE TABLE report_outage (
    store BYTEA NOT NULL,
    lane BYTEA NOT NULL,
    -- The number of a peer, or one of the negative constants in src/derive/outages.rs.
    subject BIGINT NOT NULL,
    from_ms BIGINT NOT NULL,
    until_ms BIGINT,
    first_day TEXT NOT NULL,
    last_day TEXT,
    PRIMARY KEY (store, lane, subject, from_ms)
) /* WITHOUT ROWID */;

-- The changes to customers' accounts, loyalty points and gift cards.
-- distributed by store
CREATE TABLE report_balance (
    store BYTEA NOT NULL,
    day TEXT NOT NULL,
    stamp BYTEA NOT NULL,
    at_ms BIGINT NOT NULL,
    offset_minutes BIGINT NOT NULL,
    author TEXT NOT NULL,
    part BIGINT NOT NULL,
    -- A hash of the account's name and currency.
    account BIGINT NOT NULL,
    receipt TEXT NOT NULL,
    amount BIGINT NOT NULL,
    PRIMARY KEY (store, account, stamp, part)
) /* WITHOUT ROWID */;
