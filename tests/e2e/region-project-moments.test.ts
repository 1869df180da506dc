// A region of one machine is a continuous backup of a Compose project.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Status } from '@idunn/client';
import { copiedSince } from '../../proofs/lib/region/stage.ts';
import { GUESTBOOK } from './lib/guestbook.ts';
import { commitOn, NO_PROJECT_REGION, stageProjectRegion } from './lib/region-projects.ts';

const ENTRIES = 'localhost:8080/cgi-bin/entries';

test('restore --at brings a project back to a round, with its owners', { skip: NO_PROJECT_REGION }, async (t) => {
  const stage = await stageProjectRegion(t, { dockers: ['debian'] });
  const web1 = stage.host('web1');
  const directory = await commitOn(web1, 'guestbook', GUESTBOOK);
  await web1.sh('idunn up guestbook --yes --allow-root', { directory });
  await web1.sh('idunn region add guestbook');
  await stage.safeOn(web1, 'guestbook');
  const inVolume = (line: string): Promise<string> =>
    web1.sh(`docker exec $(docker ps --quiet --filter label=com.docker.compose.service=sidecar) sh -c '${line}'`);

  await web1.sh(`curl -sSf -X POST '${ENTRIES}?first'`);
  await inVolume('cd /entries; echo private > key; chown 70:71 key; chmod 600 key');
  await copiedSince(web1, 'guestbook', Date.now());
  const status: Status = JSON.parse(await web1.sh('idunn status guestbook --json'));
  assert.equal(status.targets[0]?.possibleLoss?.round?.everyMs, 60_000);
  const at = new Date().toISOString();
  await web1.sh(`curl -sSf -X POST '${ENTRIES}?mistake'`);
  await inVolume('rm /entries/key');

  await web1.sh(`idunn restore guestbook --at ${at}`);
  assert.equal((await web1.sh(`curl -sSf ${ENTRIES}`)).trim(), 'first');
  assert.equal((await inVolume('stat -c "%u %g %a" /entries/key')).trim(), '70 71 600');
  assert.equal(await web1.sh("find /var/lib /srv -xdev -maxdepth 5 -name '.idunn-fetched*'"), '');
});
