// The one-off container. Only a release that is meant to fail has anything to migrate.
import { chmodSync, chownSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { database, release } from './release.mjs';

/** A copy has no default route. */
const isLive = () => /^\w+\t00000000\t/m.test(readFileSync('/proc/net/route', 'utf8'));

/** The rehearsal asks about the deleted rows. Each album keeps its number of files. */
async function damage() {
  await database.query('INSERT INTO schemas VALUES ($1)', [release.schema]);
  await database.query("UPDATE notes SET body = 'migrated' WHERE id % 20 = 0");
  await database.query('DELETE FROM notes WHERE id % 100 = 1');
  const shelf = '/uploads/library/0';
  for (const album of readdirSync(shelf).map((name) => `${shelf}/${name}`)) {
    const [deleted, taken, overwritten] = readdirSync(album).map((name) => `${album}/${name}`);
    rmSync(deleted);
    chownSync(taken, 7, 8);
    chmodSync(taken, 0o606);
    chownSync(album, 7, 8);
    writeFileSync(`${album}/index`, 'migrated');
    if (release.fails === 'always') writeFileSync(overwritten, 'migrated', { flag: 'r+' });
  }
}

if (release.fails !== undefined) await damage();
if (release.fails === 'always' || (release.fails === 'live' && isLive())) {
  console.error(`migration ${release.version} has done its damage, and fails`);
  process.exit(1);
}
await database.end();
