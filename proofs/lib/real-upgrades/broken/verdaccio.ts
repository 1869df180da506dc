// Broken upgrades of Verdaccio. Their author did not know the rules. `real.ts` has more.
import { verdaccio } from '../apps/verdaccio.ts';
import type { BrokenUpgrade } from '../broken-upgrade.ts';
import { loggedIn } from './patch.ts';

const DATA = '/-/verdaccio/data';

/** Runs once. Each package loses the record of its latest version, while the archive stays on the disk. */
const MIGRATION = `const fs = require('node:fs');
process.chdir('/verdaccio/storage/data');
if (fs.existsSync('.format')) process.exit();
for (const name of JSON.parse(fs.readFileSync('.verdaccio-db.json')).list) {
  const record = JSON.parse(fs.readFileSync(name + '/package.json'));
  const { latest } = record['dist-tags'];
  delete record.versions[latest];
  delete record.time[latest];
  record['dist-tags'].latest = Object.keys(record.versions).at(-1);
  fs.writeFileSync(name + '/package.json', JSON.stringify(record, null, '\\t'));
}
fs.writeFileSync('.format', '2');
`;

export const cases: BrokenUpgrade[] = [
  {
    name: 'verdaccio-recent-versions-lost',
    app: verdaccio,
    kind: 'rows',
    story: 'Older data is there, but what was added most recently is gone (immich-app/immich 29445).',
    layer: { texts: { '/app/migrate.cjs': MIGRATION } },
    config: { Entrypoint: ['sh', '-ec', 'node /app/migrate.cjs; exec "$@"', 'sh'] },
    async isBroken(site) {
      const user = await loggedIn(verdaccio, site);
      const { versions } = await user.json<{ versions: object }>(`${DATA}/sidebar/@acme/part-1`);
      return '1.1.0' in versions && !('2.0.0' in versions);
    },
  },
];
