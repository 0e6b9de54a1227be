
-- Has a row only if head office must not run on this database. This table is never copied.
-- reference
CREATE TABLE copy_state (
    -- 'incomplete' while the database is being filled, or 'moved' once another database has replaced it.
    state TEXT NOT NULL,
    -- Identifies the command that wrote the row.
    attempt BIGINT NOT NULL,
    PRIMARY KEY (state)
);
