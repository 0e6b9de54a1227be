-- The stores' backups, which head office cannot decrypt.

-- distributed by store
CREATE TABLE backup_vault (
    store BYTEA NOT NULL,
    -- The public key that is derived from the store's recovery key.
    vault TEXT NOT NULL,
    -- The sum of the blobs' sizes.
    size BIGINT NOT NULL,
    PRIMARY KEY (store, vault)
);
CREATE INDEX backup_vault_by_key ON backup_vault (vault);

-- distributed by store
CREATE TABLE backup_blob (
    store BYTEA NOT NULL,
    vault TEXT NOT NULL,
    name TEXT NOT NULL,
    -- The number of bytes that count toward the store's quota.
    size BIGINT NOT NULL,
    contents BYTEA NOT NULL,
    PRIMARY KEY (store, vault, name)
);
