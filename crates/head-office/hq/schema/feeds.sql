-- Cursor feeds. They refer to journal entries and hold no copies of them.

-- Feed items that have no position yet, one row for each upload.
-- distributed by store
CREATE TABLE feed_pending (
    store BYTEA NOT NULL,
    number BIGINT NOT NULL,
    shard BIGINT NOT NULL,
    items BYTEA NOT NULL,
    PRIMARY KEY (store, number)
);
CREATE INDEX feed_pending_by_shard ON feed_pending (shard, number, store);

-- The row is locked while positions are assigned in its shard.
-- distributed by shard
CREATE TABLE feed_shard (
    shard BIGINT NOT NULL,
    -- The last position of each feed, as CBOR.
    heads BYTEA NOT NULL,
    PRIMARY KEY (shard)
);

-- distributed by shard
CREATE TABLE feed_chunk (
    shard BIGINT NOT NULL,
    feed TEXT NOT NULL,
    place BIGINT NOT NULL,
    store BYTEA NOT NULL,
    items BYTEA NOT NULL,
    PRIMARY KEY (shard, feed, place)
);
