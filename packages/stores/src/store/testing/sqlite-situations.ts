import type { Situations } from './situations.ts';

export const SQLITE_SITUATIONS: Situations = {
  types: {
    owner: `CREATE TABLE anything (v);
      INSERT INTO anything VALUES (NULL), (9223372036854775807), (0.1 + 0.2), (5e-324), (9e999), ('1'), (x'00ff')`,
  },
  'large values': { owner: 'CREATE TABLE scan AS SELECT zeroblob(9 * 1048576) AS body' },
  counters: {
    owner: `CREATE TABLE ticket (id INTEGER PRIMARY KEY AUTOINCREMENT); INSERT INTO ticket VALUES (0), (7), (90);
      DELETE FROM ticket WHERE id = 90; CREATE TABLE gaps (n); INSERT INTO gaps (rowid, n) VALUES (5, 1), (50, 2)`,
    damage: 'INSERT INTO ticket VALUES (NULL)',
  },
  'values that break a rule': {
    owner: `PRAGMA foreign_keys = OFF; CREATE TABLE orphan (ticket REFERENCES ticket, day date);
      INSERT INTO orphan VALUES (404, '2026-02-30')`,
  },
  'time zones': { owner: "CREATE TABLE moment AS SELECT '2026-10-25 02:30+02:00' AS at" },
  'character sets': { owner: "CREATE TABLE word AS SELECT '😀' AS valid, CAST(x'e900ff' AS text) AS invalid" },
  'generated columns': {
    owner: 'CREATE TABLE box (n, twice AS (n * 2) STORED, half AS (n / 2.0)); INSERT INTO box VALUES (3)',
    damage: 'ALTER TABLE box DROP half',
  },
  triggers: {
    owner: 'CREATE TRIGGER keep BEFORE DELETE ON box BEGIN SELECT RAISE(IGNORE); END',
    damage: 'DROP TRIGGER keep; DELETE FROM box',
  },
  'broken objects': { owner: 'CREATE VIEW report AS SELECT total FROM gone', damage: 'DROP VIEW report' },
  'database settings': { owner: 'PRAGMA user_version = 7', damage: 'PRAGMA user_version = 8' },
};
