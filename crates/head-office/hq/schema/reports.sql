-- Indexes on the report tables for queries across stores. A lane does not need them.

-- Kind 0 is items, which make up most of the rows.
CREATE INDEX report_total_chain ON report_total (kind, period) WHERE kind > 0;
CREATE INDEX report_receipt_chain ON report_receipt (day, stamp);
