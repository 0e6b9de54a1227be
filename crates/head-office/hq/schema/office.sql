-- The data that only the back office needs.

-- The journal entries that change a store's reference data.
-- distributed by store
CREATE TABLE change_entry (
    store BYTEA NOT NULL,
    lane BYTEA NOT NULL,
    seq BIGINT NOT NULL,
    at_ms BIGINT NOT NULL,
    -- Whether the entry may hold promotions that the store wrote itself.
    has_promotions BIGINT NOT NULL,
    PRIMARY KEY (store, lane, seq)
);

-- The latest catalog::Settings in a store's journals, as CBOR.
-- distributed by store
CREATE TABLE store_settings (
    store BYTEA NOT NULL,
    at_ms BIGINT NOT NULL,
    settings BYTEA NOT NULL,
    PRIMARY KEY (store)
);

-- The changes that were submitted in the back office.
-- reference
CREATE TABLE draft (
    id TEXT NOT NULL,
    is_waiting BIGINT NOT NULL,
    -- The last publication that the draft became, or 0.
    number BIGINT NOT NULL,
    summary BYTEA NOT NULL,
    parts BYTEA NOT NULL,
    PRIMARY KEY (id)
);
CREATE INDEX draft_by_number ON draft (number, is_waiting);

-- At most one row. An operator's change of more records than this needs a second person's approval.
-- reference
CREATE TABLE approval_limit (
    id BIGINT NOT NULL,
    records BIGINT NOT NULL,
    PRIMARY KEY (id)
);
