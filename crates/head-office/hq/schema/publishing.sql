-- One row, which every writer of the other reference tables in this file locks first. `issued` is the last
-- publication number. `reserved` is the highest number that a store applied before a backup was restored.
-- reference
CREATE TABLE publication_counter (
    id BIGINT NOT NULL,
    issued BIGINT NOT NULL,
    reserved BIGINT NOT NULL,
    last_ms BIGINT NOT NULL,
    PRIMARY KEY (id)
);

-- reference
CREATE TABLE publication (
    number BIGINT NOT NULL,
    summary BYTEA NOT NULL,
    headline BYTEA NOT NULL,
    writes BYTEA NOT NULL,
    changes BYTEA NOT NULL,
    PRIMARY KEY (number)
);

-- The publications that stores receive.
-- reference
CREATE TABLE publication_scope (
    scope TEXT NOT NULL,
    number BIGINT NOT NULL,
    published_ms BIGINT NOT NULL,
    PRIMARY KEY (scope, number)
);

-- The published records. `replaced_by` is 0 while a write stands, and the negated number of its withdrawal after that.
-- reference
CREATE TABLE published_write (
    section BIGINT NOT NULL,
    id TEXT NOT NULL,
    scope TEXT NOT NULL,
    number BIGINT NOT NULL,
    place BIGINT NOT NULL,
    replaced_by BIGINT NOT NULL,
    body BYTEA NOT NULL,
    PRIMARY KEY (section, id, scope, number, place)
);
CREATE INDEX published_write_by_scope ON published_write (scope, section, id);

-- Every code that a published item has had.
-- reference
CREATE TABLE published_code (
    code TEXT NOT NULL,
    item TEXT NOT NULL,
    number BIGINT NOT NULL,
    PRIMARY KEY (code, item)
);
CREATE INDEX published_code_by_item ON published_code (item);

-- Every category, in lowercase, that a published item has been in.
-- reference
CREATE TABLE published_category (
    category TEXT NOT NULL,
    item TEXT NOT NULL,
    number BIGINT NOT NULL,
    PRIMARY KEY (category, item)
);

-- A cache of large publications, as prepared for the stores of one scope.
-- reference
CREATE TABLE publication_manifest (
    number BIGINT NOT NULL,
    audience TEXT NOT NULL,
    is_snapshot BIGINT NOT NULL,
    chunks BYTEA NOT NULL,
    used_ms BIGINT NOT NULL,
    PRIMARY KEY (number, audience, is_snapshot)
);

-- reference
CREATE TABLE publication_chunk (
    hash BYTEA NOT NULL,
    used_ms BIGINT NOT NULL,
    body BYTEA NOT NULL,
    PRIMARY KEY (hash)
);

-- The outcomes of recent requests that had an idempotency key.
-- reference
CREATE TABLE publish_request (
    actor TEXT NOT NULL,
    request_key TEXT NOT NULL,
    digest BYTEA NOT NULL,
    received_ms BIGINT NOT NULL,
    outcome BYTEA NOT NULL,
    PRIMARY KEY (actor, request_key)
);

-- `applied` is the store's last report. `offered` is the highest number that head office has sent to it.
-- distributed by store
CREATE TABLE publication_progress (
    store BYTEA NOT NULL,
    applied BIGINT NOT NULL,
    offered BIGINT NOT NULL,
    PRIMARY KEY (store)
);
