// The launcher sees only its own package, so it cannot import these statements from the SQLite lease.
// A test keeps the two copies equal.

export const CREATE_TABLES = `
  CREATE TABLE IF NOT EXISTS idunn_lease (
    id INTEGER PRIMARY KEY CHECK (id = 1),
    state_id TEXT NOT NULL, epoch INTEGER NOT NULL, activation TEXT, release TEXT, state_schema TEXT NOT NULL
  ) STRICT;
  CREATE TABLE IF NOT EXISTS idunn_nonce (id INTEGER PRIMARY KEY CHECK (id = 1), nonce TEXT NOT NULL) STRICT;`;

export const READ_ROW = `
  SELECT l.state_id AS stateId, l.epoch AS epoch, l.activation AS activation, l.release AS release,
         l.state_schema AS stateSchema, n.nonce AS nonce
  FROM idunn_lease AS l LEFT JOIN idunn_nonce AS n ON n.id = 1 WHERE l.id = 1`;
