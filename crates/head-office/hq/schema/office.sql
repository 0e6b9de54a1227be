-- The data that only the back office needs.

-- The latest change that each lane has made to a set of a record's fields. Published values are not copied here.
-- distributed by store
CREATE TABLE store_write (
    store BYTEA NOT NULL,
    section BIGINT NOT NULL,
    id TEXT NOT NULL,
    lane BYTEA NOT NULL,
    -- A digest of the names of the fields.
    fields BIGINT NOT NULL,
    -- A digest of the id of a scheduled change set, or 0.
    schedule BIGINT NOT NULL,
    ms BIGINT NOT NULL,
    version BIGINT NOT NULL,
    body BYTEA NOT NULL,
    PRIMARY KEY (store, section, id, lane, fields, schedule)
);
CREATE INDEX store_write_by_record ON store_write (section, id, ms);
CREATE INDEX store_write_by_version ON store_write (store, version);

-- distributed by store
CREATE TABLE store_write_counter (
    store BYTEA NOT NULL,
    version BIGINT NOT NULL,
    removals BIGINT NOT NULL,
    PRIMARY KEY (store)
);

-- A cancellation can arrive before the change set that it cancels.
-- distributed by store
CREATE TABLE canceled_schedule (
    store BYTEA NOT NULL,
    schedule BIGINT NOT NULL,
    PRIMARY KEY (store, schedule)
);

-- Every code that a store has given to an item.
-- distributed by store
CREATE TABLE store_code (
    store BYTEA NOT NULL,
    code TEXT NOT NULL,
    item TEXT NOT NULL,
    PRIMARY KEY (store, code, item)
);
CREATE INDEX store_code_by_code ON store_code (code);

-- The items and employees that each store has created or would sell without the chain, as of its latest change.
-- distributed by store
CREATE TABLE store_record (
    store BYTEA NOT NULL,
    section BIGINT NOT NULL,
    id TEXT NOT NULL,
    number TEXT NOT NULL,
    -- Equal for different stores' copies of the same goods. For a merged item, the id of its replacement.
    goods TEXT NOT NULL,
    is_merged BIGINT NOT NULL,
    name TEXT NOT NULL,
    -- The name, number and codes as they are searched, each after a space.
    words TEXT NOT NULL,
    -- An item's category, in lowercase.
    category TEXT NOT NULL,
    is_active BIGINT NOT NULL,
    ms BIGINT NOT NULL,
    PRIMARY KEY (store, section, id)
);
CREATE INDEX store_record_by_time ON store_record (store, section, ms);
CREATE INDEX store_record_by_number ON store_record (number);
CREATE INDEX store_record_by_goods ON store_record (goods);
CREATE INDEX store_record_by_name ON store_record (name);
CREATE INDEX store_record_by_category ON store_record (store, category);

-- The photos of items, whether a store or an operator added them.
-- distributed by digest
CREATE TABLE photo (
    digest BYTEA PRIMARY KEY,
    jpeg BYTEA NOT NULL
);

-- The records that a store could not use when it went from publication `previous` to `number`.
-- distributed by store
CREATE TABLE store_rejection (
    store BYTEA NOT NULL,
    number BIGINT NOT NULL,
    previous BIGINT NOT NULL,
    ids BYTEA NOT NULL,
    PRIMARY KEY (store, number)
);

-- The changes that needed a second person's approval.
-- reference
CREATE TABLE draft (
    id TEXT NOT NULL,
    is_waiting BIGINT NOT NULL,
    summary BYTEA NOT NULL,
    contents BYTEA NOT NULL,
    PRIMARY KEY (id)
);

-- At most one row. An operator's change of more records than this needs a second person's approval.
-- reference
CREATE TABLE approval_limit (
    id BIGINT NOT NULL,
    records BIGINT NOT NULL,
    PRIMARY KEY (id)
);
