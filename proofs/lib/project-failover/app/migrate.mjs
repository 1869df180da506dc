// The one-off container. The first schema needs no migration. The next changes two stores, and on the live data it
// then takes long enough for the power to fail.
import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { database } from './stores.mjs';

const schema = Number(readFileSync('schema', 'utf8'));
/** A copy has no default route. */
const isLive = /^\w+\t00000000\t/m.test(readFileSync('/proc/net/route', 'utf8'));

if (schema > 0) {
  await database.query('INSERT INTO schemas VALUES ($1)', [schema]);
  writeFileSync('/uploads/migrating', '', { flush: true });
  if (isLive) await pause(300_000);
}
await database.end();
