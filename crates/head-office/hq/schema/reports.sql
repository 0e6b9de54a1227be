-- Additions to the report tables for queries across stores. A lane does not need them.

-- The sum of `report_total` over the stores of a scope, which is `chain` or `region:NAME`.
-- distributed by scope
CREATE TABLE report_sum (
    scope TEXT NOT NULL,
    kind BIGINT NOT NULL,
    period BIGINT NOT NULL,
    id TEXT NOT NULL,
    currency TEXT NOT NULL,
    receipts BIGINT NOT NULL,
    quantity BIGINT NOT NULL,
    gross BIGINT NOT NULL,
    net BIGINT NOT NULL,
    discounts BIGINT NOT NULL,
    returned BIGINT NOT NULL,
    exempt BIGINT NOT NULL,
    tips BIGINT NOT NULL,
    tax BIGINT NOT NULL,
    total BIGINT NOT NULL,
    cost BIGINT NOT NULL,
    costed BIGINT NOT NULL,
    PRIMARY KEY (scope, kind, period, id, currency)
) /* WITHOUT ROWID */;

CREATE INDEX report_receipt_chain ON report_receipt (day, stamp);
