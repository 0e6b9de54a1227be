-- The chain's customer directory, and each store's purchases by customer.

-- reference
CREATE TABLE customer_counter (
    id BIGINT NOT NULL,
    -- See ledger::CustomerCursor.
    generation BIGINT NOT NULL,
    -- The last number that was used for a change or a version.
    issued BIGINT NOT NULL,
    -- The value of issued at the last erasure, or 0 once the engine's log no longer holds erased details.
    purge_after BIGINT NOT NULL,
    PRIMARY KEY (id)
);

-- reference
CREATE TABLE customer (
    customer TEXT NOT NULL,
    -- The last change to the record or to any store's totals.
    last_change BIGINT NOT NULL,
    version BIGINT NOT NULL,
    -- A digest of the row that was last published for this customer, or 0.
    published BIGINT NOT NULL,
    PRIMARY KEY (customer)
);
CREATE INDEX customer_by_change ON customer (last_change);

-- The only table with customers' details. Rows are appended, and later overwritten with as many zeros. They are
-- never deleted or resized, because SQLite would then move other rows and leave copies of them behind.
-- reference
CREATE TABLE customer_version (
    version BIGINT NOT NULL,
    -- A ledger::CustomerRecord as CBOR.
    record BYTEA NOT NULL,
    PRIMARY KEY (version)
);

-- The recent changes that stores have made to existing customers. Each keeps the version that it replaced.
-- reference
CREATE TABLE customer_change (
    version BIGINT NOT NULL,
    customer TEXT NOT NULL,
    store BYTEA NOT NULL,
    lane BYTEA NOT NULL,
    at_ms BIGINT NOT NULL,
    -- The hourly limit that the change counts against.
    kind TEXT NOT NULL,
    -- The size of the replaced version, or 0 once it has been overwritten.
    kept_bytes BIGINT NOT NULL,
    -- A short checksum of the new value of each changed field, as CBOR.
    written BYTEA NOT NULL,
    PRIMARY KEY (version)
);

CREATE INDEX customer_change_by_customer ON customer_change (customer);
CREATE INDEX customer_change_by_store ON customer_change (store, at_ms);
CREATE INDEX customer_change_by_time ON customer_change (at_ms);

-- distributed by customer
CREATE TABLE customer_total (
    customer TEXT NOT NULL,
    store BYTEA NOT NULL,
    applied_index BIGINT NOT NULL,
    currency TEXT NOT NULL,
    -- A model::PurchaseHistory as CBOR.
    history BYTEA NOT NULL,
    PRIMARY KEY (customer, store)
);

-- distributed by customer
CREATE TABLE customer_receipt (
    customer TEXT NOT NULL,
    at_ms BIGINT NOT NULL,
    store BYTEA NOT NULL,
    lane BYTEA NOT NULL,
    seq BIGINT NOT NULL,
    -- A wire::HqPurchase as CBOR, without the store's name.
    summary BYTEA NOT NULL,
    PRIMARY KEY (customer, at_ms, store, lane, seq)
);
