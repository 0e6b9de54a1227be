-- One row, which every writer of the other reference tables in this file locks first. `issued` is the last
-- publication number. `reserved` is the highest number that a store applied before a backup was restored.
-- reference
CREATE TABLE publication_counter (
    id BIGINT NOT NULL,
    issued BIGINT NOT NULL,
    reserved BIGINT NOT NULL,
    PRIMARY KEY (id)
);

-- reference
CREATE TABLE publication (
    number BIGINT NOT NULL,
    summary BYTEA NOT NULL,
    changes BYTEA NOT NULL,
    PRIMARY KEY (number)
);

-- The publications that stores receive. A scheduled publication is not listed here.
-- reference
CREATE TABLE publication_scope (
    scope TEXT NOT NULL,
    number BIGINT NOT NULL,
    published_ms BIGINT NOT NULL,
    PRIMARY KEY (scope, number)
);

-- The scheduled publications that have neither started nor been withdrawn.
-- reference
CREATE TABLE publication_schedule (
    number BIGINT NOT NULL,
    starts_ms BIGINT NOT NULL,
    PRIMARY KEY (number)
);

-- The current records of each scope, grouped by the hash of their keys.
-- reference
CREATE TABLE published_bucket (
    scope TEXT NOT NULL,
    bucket BIGINT NOT NULL,
    records BYTEA NOT NULL,
    PRIMARY KEY (scope, bucket)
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
