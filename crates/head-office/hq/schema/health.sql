-- The health of the stores, the completeness of their days, and alerts.

-- distributed by store
CREATE TABLE heartbeat (
    store BYTEA NOT NULL,
    -- The latest heartbeat and what head office has concluded from earlier ones, as CBOR.
    record BYTEA NOT NULL,
    PRIMARY KEY (store)
);

-- The exceptions in each store's inbox, as its heartbeats have reported them.
-- distributed by store
CREATE TABLE store_exception (
    store BYTEA NOT NULL,
    number BIGINT NOT NULL,
    is_open BIGINT NOT NULL,
    -- A ledger::ExceptionRecord as CBOR.
    record BYTEA NOT NULL,
    PRIMARY KEY (store, number)
);

-- See hq::LaneIncident.
-- distributed by store
CREATE TABLE lane_incident (
    store BYTEA NOT NULL,
    unix_hour BIGINT NOT NULL,
    lane BYTEA NOT NULL,
    -- An hq::AlertCause as CBOR.
    cause BYTEA NOT NULL,
    detail TEXT NOT NULL,
    PRIMARY KEY (store, unix_hour, lane, cause)
);

-- The latest start or clean shutdown in each journal.
-- distributed by store
CREATE TABLE lane_power (
    store BYTEA NOT NULL,
    lane BYTEA NOT NULL,
    is_off BIGINT NOT NULL,
    at_ms BIGINT NOT NULL,
    PRIMARY KEY (store, lane)
);

-- distributed by store
CREATE TABLE lane_day (
    store BYTEA NOT NULL,
    day TEXT NOT NULL,
    lane BYTEA NOT NULL,
    first_seq BIGINT NOT NULL,
    last_seq BIGINT NOT NULL,
    first_ms BIGINT NOT NULL,
    last_ms BIGINT NOT NULL,
    last_sale_ms BIGINT NOT NULL,
    receipts BIGINT NOT NULL,
    -- The receipts that no Z report has covered yet, and a checksum of their totals.
    unreported BIGINT NOT NULL,
    unreported_sum BIGINT NOT NULL,
    -- The number of a Z report that disagrees with the receipts, or 0.
    wrong_report BIGINT NOT NULL DEFAULT 0,
    -- Whether the lane has yet to close the day.
    is_open BIGINT NOT NULL,
    -- Like is_open, but also cleared when the lane shuts down or the store closes.
    is_trading BIGINT NOT NULL,
    PRIMARY KEY (store, day, lane)
);

-- Periods in which a store did not contact head office, including nights.
-- distributed by store
CREATE TABLE silence (
    store BYTEA NOT NULL,
    since_ms BIGINT NOT NULL,
    until_ms BIGINT NOT NULL,
    was_open BIGINT NOT NULL,
    PRIMARY KEY (store, since_ms)
);

-- A single row. Its lock orders the changes to the three tables below.
-- reference
CREATE TABLE alert_turn (
    id BIGINT NOT NULL,
    -- When the latest check started, and since when checks have run without a pause.
    checked_ms BIGINT NOT NULL,
    watching_ms BIGINT NOT NULL,
    -- The number of checks that have started, and the number of the latest one that has finished.
    started BIGINT NOT NULL DEFAULT 0,
    finished BIGINT NOT NULL DEFAULT 0,
    PRIMARY KEY (id)
);

-- reference
CREATE TABLE alert (
    id BIGINT NOT NULL,
    region TEXT NOT NULL,
    -- 0 while the alert is open.
    ended_ms BIGINT NOT NULL,
    -- An hq::ChainAlert as CBOR.
    alert BYTEA NOT NULL,
    PRIMARY KEY (id)
);

-- reference
CREATE TABLE alert_destination (
    name TEXT NOT NULL,
    -- The settings, secret and delivery state, as CBOR.
    record BYTEA NOT NULL,
    PRIMARY KEY (name)
);

-- reference
CREATE TABLE outbox (
    destination TEXT NOT NULL,
    number BIGINT NOT NULL,
    -- An hq::AlertNotice as CBOR.
    notice BYTEA NOT NULL,
    PRIMARY KEY (destination, number)
);
