-- Receipts, balances and coupons that stores share, the witness, and signals.

-- Every process reads this whole table many times a second, and every long poll reads the next one.
-- local
CREATE TABLE signal (
    -- A store id, or an asterisk for every store.
    store BYTEA NOT NULL,
    raised BIGINT NOT NULL,
    PRIMARY KEY (store)
);

-- local
CREATE TABLE topic_version (
    -- A store id, or an asterisk for every store.
    store BYTEA NOT NULL,
    topic BIGINT NOT NULL,
    version BIGINT NOT NULL,
    PRIMARY KEY (store, topic)
);

-- distributed by store
CREATE TABLE witness (
    store BYTEA NOT NULL,
    -- A ledger::WitnessRecord as CBOR.
    record BYTEA NOT NULL,
    PRIMARY KEY (store)
);

-- Rows that exist only to be locked. Each stands for the receipts, balances and coupons that hash to it.
-- distributed by bucket
CREATE TABLE name_lock (
    bucket BIGINT NOT NULL,
    -- An upsert needs a column outside the key in order to lock a row.
    unused BIGINT NOT NULL DEFAULT 0,
    PRIMARY KEY (bucket)
);

-- Hashes of the names that each store has asked about during the current hour.
-- distributed by store
CREATE TABLE lookup (
    store BYTEA NOT NULL,
    unix_hour BIGINT NOT NULL,
    kind TEXT NOT NULL,
    hash BYTEA NOT NULL,
    PRIMARY KEY (store, unix_hour, kind, hash)
);

-- distributed by store
CREATE TABLE receipt (
    store BYTEA NOT NULL,
    -- The receipt number, such as 1-000042.
    id TEXT NOT NULL,
    lane BYTEA NOT NULL,
    seq BIGINT NOT NULL,
    PRIMARY KEY (store, id)
);

-- Returns and refunds against each receipt, by the journal entry that made them.
-- distributed by receipt
CREATE TABLE returned (
    -- The receipt's full code, such as 1-000042-K7QF.
    receipt TEXT NOT NULL,
    store BYTEA NOT NULL,
    lane BYTEA NOT NULL,
    seq BIGINT NOT NULL,
    -- Distinguishes entries with the same position on different branches of a journal.
    prev BYTEA NOT NULL,
    cart BYTEA NOT NULL,
    -- A model::Portion as CBOR.
    portion BYTEA NOT NULL,
    PRIMARY KEY (receipt, store, lane, seq, prev, cart)
);

-- Everything that a store had refunded from a receipt when it last handed the receipt over.
-- distributed by receipt
CREATE TABLE reported_return (
    receipt TEXT NOT NULL,
    store BYTEA NOT NULL,
    -- The total quantity in the portion, in thousandths. It orders a store's reports.
    milli BIGINT NOT NULL,
    -- A model::Portion as CBOR.
    portion BYTEA NOT NULL,
    PRIMARY KEY (receipt, store)
);

-- The total that each store's receipts have added to a gift card, points or account balance, and taken from it.
-- distributed by balance
CREATE TABLE balance_gain (
    balance TEXT NOT NULL,
    store BYTEA NOT NULL,
    gained BIGINT NOT NULL,
    spent BIGINT NOT NULL DEFAULT 0,
    -- The time of the first entry that changed the balance in this store.
    first_ms BIGINT NOT NULL,
    PRIMARY KEY (balance, store)
);

-- The part of balance_gain that comes from a stolen lane's entries.
-- distributed by balance
CREATE TABLE repudiated_gain (
    balance TEXT NOT NULL,
    store BYTEA NOT NULL,
    lane BYTEA NOT NULL,
    gained BIGINT NOT NULL,
    PRIMARY KEY (balance, store, lane)
);

-- Customers that a store has merged. Customers with the same family share one points balance in that store.
-- distributed by store
CREATE TABLE merged_customer (
    store BYTEA NOT NULL,
    customer TEXT NOT NULL,
    family TEXT NOT NULL,
    PRIMARY KEY (store, customer)
);
CREATE INDEX merged_customer_by_family ON merged_customer (store, family);

-- It is searched by balance, and every long poll searches it by sender and by receiver.
-- local
CREATE TABLE transfer (
    balance TEXT NOT NULL,
    receiver BYTEA NOT NULL,
    sender BYTEA NOT NULL,
    -- When the receiver requested the balance, or 0 once the sender has responded.
    requested_ms BIGINT NOT NULL DEFAULT 0,
    -- When the receiver last requested the balance, whether or not the sender has responded.
    wanted_ms BIGINT NOT NULL DEFAULT 0,
    -- If the receiver has overdrawn the balance, the time from which the sender is asked for it. Otherwise 0.
    due_ms BIGINT NOT NULL DEFAULT 0,
    -- Whether any request has called for this transfer. Otherwise it is not offered to the receiver.
    is_wanted BIGINT NOT NULL DEFAULT 0,
    -- Cumulative amounts: reported by the sender, passed on by head office, and confirmed by the receiver.
    sent BIGINT NOT NULL DEFAULT 0,
    released BIGINT NOT NULL DEFAULT 0,
    received BIGINT NOT NULL DEFAULT 0,
    -- The cumulative amounts in the sender's and the receiver's journal.
    journaled_sent BIGINT NOT NULL DEFAULT 0,
    journaled_received BIGINT NOT NULL DEFAULT 0,
    PRIMARY KEY (balance, receiver, sender)
);
CREATE INDEX transfer_to_send ON transfer (sender, requested_ms) WHERE requested_ms > 0;
CREATE INDEX transfer_due ON transfer (sender, due_ms) WHERE due_ms > 0;
CREATE INDEX transfer_to_receive ON transfer (receiver) WHERE sent > received;

-- The cumulative amount of a gift card or points balance that a store had transferred by each business day.
-- distributed by store
CREATE TABLE transfer_day (
    store BYTEA NOT NULL,
    balance TEXT NOT NULL,
    other BYTEA NOT NULL,
    is_sent BIGINT NOT NULL,
    day TEXT NOT NULL,
    total BIGINT NOT NULL,
    PRIMARY KEY (store, balance, other, is_sent, day)
);
CREATE INDEX transfer_day_by_day ON transfer_day (store, day);

-- The uses of single-use coupons and vouchers.
-- distributed by code
CREATE TABLE coupon_use (
    code TEXT NOT NULL,
    store BYTEA NOT NULL,
    receipt TEXT NOT NULL,
    lane BYTEA NOT NULL,
    seq BIGINT NOT NULL,
    PRIMARY KEY (code, store, receipt)
);

-- The acquirer's results of card payments. They may arrive before the receipts, so they name no store.
-- distributed by merchant_reference
CREATE TABLE card_result (
    merchant_reference TEXT NOT NULL,
    precedence BIGINT NOT NULL,
    -- A model::CardOutcome as CBOR.
    outcome BYTEA NOT NULL,
    at_ms BIGINT NOT NULL,
    PRIMARY KEY (merchant_reference)
);
CREATE INDEX card_result_by_time ON card_result (at_ms);
