import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { GUESTBOOK } from './lib/guestbook.ts';
import type { Host } from './lib/region.ts';
import { commitOn, containersOn, NO_PROJECT_REGION, sleepsOn, stageProjectRegion } from './lib/region-projects.ts';

const entries = async (host: Host, options = ''): Promise<string> =>
  (await host.sh(`curl -sSf -m 120 ${options} 'localhost:8080/cgi-bin/entries?first'`)).trim();

test('a Compose project moves asleep, and wakes where it has never run', { skip: NO_PROJECT_REGION }, async (t) => {
  const stage = await stageProjectRegion(t, { dockers: ['debian', 'debian'] });
  const [web1, web2] = [stage.host('web1'), stage.host('web2')];
  const directory = await commitOn(web1, 'guestbook', GUESTBOOK);
  await web1.sh('idunn up guestbook --yes --allow-root --website web:80', { directory });
  await entries(web1, '-X POST');
  const file = web1.path('/etc/idunn/bindings/guestbook.toml');
  const binding = (await readFile(file, 'utf8')).replace('[route]\n', '[route]\nsleep_after = "5s"\n');
  await writeFile(file, `${binding}\n[region]\n`);
  await web1.sh('idunn up guestbook', { directory });
  await stage.safeOn(web1, 'guestbook');
  await sleepsOn(web1, 'guestbook');

  await web1.sh('idunn move guestbook web2 --timeout 120');
  await sleepsOn(web2, 'guestbook');
  assert.deepEqual([await containersOn(web1, 'guestbook'), await containersOn(web2, 'guestbook')], [[], []]);
  assert.match(await web2.sh('idunn history guestbook'), /arrive .*asleep/);
  // It can move on from a machine on which it has never run.
  await web1.sh('idunn move guestbook web1 --timeout 120; idunn move guestbook web2 --timeout 120');
  assert.equal(await entries(web1), 'first');
  await sleepsOn(web2, 'guestbook');
  assert.equal(await entries(web2), 'first');
});
