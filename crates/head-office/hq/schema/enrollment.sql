-- Enrollment codes, the lanes' keys, and head office's own certificate.

-- reference
CREATE TABLE enrollment_code (
    secret_hash BYTEA NOT NULL,
    name TEXT NOT NULL,
    region TEXT NOT NULL,
    -- The enrolled store for which the code was issued, or NULL for a new store.
    for_store BYTEA,
    expires_ms BIGINT NOT NULL,
    issued_by TEXT NOT NULL,
    -- The store and the key that redeemed the code, or NULL.
    used_store BYTEA,
    used_peer TEXT,
    PRIMARY KEY (secret_hash)
);

-- distributed by store
CREATE TABLE lane_key (
    store BYTEA NOT NULL,
    number BIGINT NOT NULL,
    lane BYTEA NOT NULL,
    peer TEXT NOT NULL,
    -- active, suspended, retired or revoked.
    standing TEXT NOT NULL,
    -- The number of the key that endorsed this one, or NULL if it was enrolled with a code.
    endorsed_by BIGINT,
    -- The departure with which the store must retire this lane, as CBOR, if an operator revoked it by name.
    departure BYTEA,
    PRIMARY KEY (store, number)
);

CREATE INDEX lane_key_by_peer ON lane_key (store, peer);

-- The signed requests that are recent enough to be replayed.
-- distributed by store
CREATE TABLE seen_request (
    store BYTEA NOT NULL,
    expires_ms BIGINT NOT NULL,
    request BYTEA NOT NULL,
    PRIMARY KEY (store, expires_ms, request)
);

-- The self-signed certificate that every process presents. There is at most one row.
-- reference
CREATE TABLE own_certificate (
    id BIGINT NOT NULL,
    certificate_pem TEXT NOT NULL,
    key_pem TEXT NOT NULL,
    PRIMARY KEY (id)
);
