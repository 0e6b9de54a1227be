-- The stock that stores report, and the transfers between them.

-- distributed by store
CREATE TABLE stock_report (
    store BYTEA NOT NULL,
    -- See wire::HqStockReport.
    token BIGINT NOT NULL,
    -- When the store last confirmed that its levels are complete, or 0.
    confirmed_ms BIGINT NOT NULL,
    PRIMARY KEY (store)
);

-- distributed by store
CREATE TABLE stock_level (
    store BYTEA NOT NULL,
    item TEXT NOT NULL,
    -- A money::Unit as CBOR.
    unit BYTEA NOT NULL,
    milli BIGINT NOT NULL,
    daily_milli BIGINT NOT NULL,
    value_minor BIGINT NOT NULL,
    -- The last cost in ten-thousandths, and its currency. The currency is empty if the cost is not known.
    cost BIGINT NOT NULL,
    currency TEXT NOT NULL,
    reported_ms BIGINT NOT NULL,
    -- A model::RecentDemand.
    sold_milli BIGINT NOT NULL DEFAULT 0,
    days_in_stock BIGINT NOT NULL DEFAULT 0,
    PRIMARY KEY (store, item)
) /* WITHOUT ROWID */;
CREATE INDEX stock_level_by_item ON stock_level (item, store);

-- The sum of `stock_level` over a scope's stores, except revoked ones. See src/stock/summary.rs.
-- distributed by scope
CREATE TABLE stock_sum (
    scope TEXT NOT NULL,
    item TEXT NOT NULL,
    currency TEXT NOT NULL,
    milli BIGINT NOT NULL,
    daily_milli BIGINT NOT NULL,
    value_minor BIGINT NOT NULL,
    weight BIGINT NOT NULL,
    cost_high BIGINT NOT NULL,
    cost_low BIGINT NOT NULL,
    PRIMARY KEY (scope, item, currency)
) /* WITHOUT ROWID */;

-- distributed by store
CREATE TABLE stock_day (
    store BYTEA NOT NULL,
    day TEXT NOT NULL,
    -- A model::StockDayTotals as CBOR.
    totals BYTEA NOT NULL,
    PRIMARY KEY (store, day)
);

-- Each transfer has two rows, one for each of its stores. The lock on the sender's row guards both.
-- distributed by store
CREATE TABLE stock_transfer (
    store BYTEA NOT NULL,
    number TEXT NOT NULL,
    is_sender BIGINT NOT NULL,
    is_open BIGINT NOT NULL,
    -- Whether the transfer has a step that this store does not know of yet.
    is_news BIGINT NOT NULL,
    -- A model::StockTransfer as CBOR.
    document BYTEA NOT NULL,
    PRIMARY KEY (store, number)
);
CREATE INDEX stock_transfer_news ON stock_transfer (store, is_news);
CREATE INDEX stock_transfer_open ON stock_transfer (is_open, number);

-- distributed by store
CREATE TABLE purchase_order (
    store BYTEA NOT NULL,
    id TEXT NOT NULL,
    at_ms BIGINT NOT NULL,
    -- Whether head office has placed the order, and the store has yet to report it.
    is_news BIGINT NOT NULL,
    -- The digest of head office's request. It is empty for a store's own order.
    request TEXT NOT NULL,
    -- A model::PurchaseOrder as CBOR.
    document BYTEA NOT NULL,
    PRIMARY KEY (store, id)
);
CREATE INDEX purchase_order_news ON purchase_order (store, is_news);

-- A store has a row only while it has the shelf price guarantee.
-- distributed by store
CREATE TABLE waiting_labels (
    store BYTEA NOT NULL,
    -- A model::WaitingLabels as CBOR.
    document BYTEA NOT NULL,
    PRIMARY KEY (store)
);
