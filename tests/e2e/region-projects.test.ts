import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GUESTBOOK } from './lib/guestbook.ts';
import type { Host } from './lib/region.ts';
import { commitOn, containersOn, NO_PROJECT_REGION, stageProjectRegion } from './lib/region-projects.ts';

const curl = (path: string, options = ''): string => `curl -sSf -m 90 ${options} 'localhost:8080${path}'`;
const sign = (host: Host, name: string): Promise<string> => host.sh(curl(`/cgi-bin/entries?${name}`, '-X POST'));
const shown = async (host: Host): Promise<string> =>
  (await host.sh(`${curl('/')}; echo :; ${curl('/cgi-bin/entries')}`)).trim().replaceAll('\n', ' ');

test('a Compose project lives in a region', { skip: NO_PROJECT_REGION }, async (t) => {
  const stage = await stageProjectRegion(t, { dockers: ['debian', 'newest'] });
  const [web1, web2] = [stage.host('web1'), stage.host('web2')];
  const directory = await commitOn(web1, 'guestbook', GUESTBOOK);
  await web1.sh('idunn up guestbook --yes --allow-root', { directory });
  await sign(web1, 'first');
  await stage.cutFromRegistry(web2, true);

  await t.test('it enters and moves, to a Docker with other image ids and no registry', async () => {
    await web1.sh('idunn move guestbook web2 --timeout 100');
    await sign(web1, 'second');
    assert.equal(await shown(web2), 'one: first second');
    assert.deepEqual(await containersOn(web1, 'guestbook'), []);
    await web1.sh('idunn move guestbook web1 --timeout 60');
    assert.equal(await shown(web2), 'one: first second');
  });
});
