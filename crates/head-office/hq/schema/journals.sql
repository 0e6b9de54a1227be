-- Stores, their journals, and the totals computed from them.

-- distributed by store
CREATE TABLE store (
    store BYTEA NOT NULL,
    name TEXT NOT NULL,
    currency TEXT NOT NULL DEFAULT '',
    time_zone TEXT NOT NULL DEFAULT '',
    region TEXT NOT NULL DEFAULT '',
    enrolled_ms BIGINT NOT NULL,
    -- When a lane last stopped speaking for the store, or 0.
    lane_lost_ms BIGINT NOT NULL DEFAULT 0,
    revoked_ms BIGINT NOT NULL DEFAULT 0,
    last_seen_ms BIGINT NOT NULL DEFAULT 0,
    PRIMARY KEY (store)
);

-- distributed by store
CREATE TABLE lane (
    store BYTEA NOT NULL,
    lane BYTEA NOT NULL,
    number BIGINT NOT NULL,
    name TEXT NOT NULL,
    -- The head of the main branch.
    next_seq BIGINT NOT NULL,
    hash BYTEA NOT NULL,
    -- The other branches, as CBOR. NULL if the journal has not forked.
    forks BYTEA,
    -- When the latest fork was found, or 0.
    forked_ms BIGINT NOT NULL DEFAULT 0,
    -- The number of quarantined entries.
    quarantined BIGINT NOT NULL DEFAULT 0,
    -- Compaction has finished with the entries before this one.
    compacted_seq BIGINT NOT NULL DEFAULT 1,
    PRIMARY KEY (store, lane)
);

-- Consecutive entries of one branch of a journal. Branch 0 is the main branch, and the others are forks.
-- distributed by store
CREATE TABLE segment (
    store BYTEA NOT NULL,
    lane BYTEA NOT NULL,
    branch BIGINT NOT NULL,
    first_seq BIGINT NOT NULL,
    next_seq BIGINT NOT NULL,
    -- The size of the entries before compression.
    plain_bytes BIGINT NOT NULL,
    -- A wire::PackedEntries as CBOR.
    packed BYTEA NOT NULL,
    PRIMARY KEY (store, lane, branch, next_seq)
);

-- distributed by store
CREATE TABLE total (
    store BYTEA NOT NULL,
    -- An ISO 8601 date.
    day TEXT NOT NULL,
    lane BYTEA NOT NULL,
    -- A ledger::DayTotal as CBOR.
    total BYTEA NOT NULL,
    PRIMARY KEY (store, day, lane)
);

-- The entries of main branches that salvage a receipt, whether or not another copy of it was counted first.
-- distributed by store
CREATE TABLE salvaged_receipt (
    store BYTEA NOT NULL,
    lane BYTEA NOT NULL,
    seq BIGINT NOT NULL,
    -- A ledger::ReceiptHash.
    hash BIGINT NOT NULL,
    -- The receipt's own entry, as a ledger::EntryBody in CBOR.
    original BYTEA NOT NULL,
    PRIMARY KEY (store, lane, seq)
);

-- The books of each day as they were when the store closed it.
-- distributed by store
CREATE TABLE closed_books (
    store BYTEA NOT NULL,
    day TEXT NOT NULL,
    lane BYTEA NOT NULL,
    closed_ms BIGINT NOT NULL,
    -- Whether the store has said that it kept this close, of a day that was closed twice.
    is_kept BIGINT NOT NULL DEFAULT 0,
    -- A model::ClosedBooks as CBOR.
    books BYTEA NOT NULL,
    -- The day's model::StockDayTotals, as last reported before the close arrived.
    earlier_stock BYTEA NOT NULL,
    PRIMARY KEY (store, day, lane)
);

-- distributed by store
CREATE TABLE quarantine (
    store BYTEA NOT NULL,
    lane BYTEA NOT NULL,
    seq BIGINT NOT NULL,
    hash BYTEA NOT NULL,
    reason TEXT NOT NULL,
    at_ms BIGINT NOT NULL,
    -- The entry, or NULL if it is stored in its journal.
    bytes BYTEA,
    PRIMARY KEY (store, lane, seq, hash)
);
