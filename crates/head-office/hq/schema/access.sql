-- Operator accounts. An empty region means the whole chain.
-- reference
CREATE TABLE account (
    name TEXT NOT NULL PRIMARY KEY,
    role BYTEA NOT NULL,
    region TEXT NOT NULL,
    password_hash TEXT NOT NULL,
    totp_secret BYTEA NOT NULL,
    -- The time step of the last accepted code, so that no code works twice.
    totp_step BIGINT NOT NULL,
    -- Sign-in attempts since the last successful one, and the earliest time of the next.
    attempts BIGINT NOT NULL,
    retry_ms BIGINT NOT NULL,
    created_ms BIGINT NOT NULL
);

-- Program tokens, and the sessions of operators (is_session = 1, and name is the account).
-- reference
CREATE TABLE api_token (
    id TEXT NOT NULL PRIMARY KEY,
    hash BYTEA NOT NULL,
    name TEXT NOT NULL,
    is_session BIGINT NOT NULL,
    scopes BYTEA NOT NULL,
    region TEXT NOT NULL,
    created_by TEXT NOT NULL,
    created_ms BIGINT NOT NULL,
    expires_ms BIGINT NOT NULL,
    revoked_ms BIGINT NOT NULL
);

-- A single row with the number of the last audit record.
-- reference
CREATE TABLE audit_head (
    id BIGINT NOT NULL PRIMARY KEY,
    number BIGINT NOT NULL
);

-- reference
CREATE TABLE audit (
    number BIGINT NOT NULL PRIMARY KEY,
    at_ms BIGINT NOT NULL,
    actor TEXT NOT NULL,
    action TEXT NOT NULL,
    detail TEXT NOT NULL
);
