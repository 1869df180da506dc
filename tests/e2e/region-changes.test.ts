import assert from 'node:assert/strict';
import { test } from 'node:test';
import { COMMIT, stageRegion } from '../../proofs/lib/region/stage.ts';
import { ALBUM, bindAlbum, commitAlbum } from './lib/album.ts';
import { NO_REGION } from './lib/region.ts';

/** Longer than a move gives a release that has started quickly before. */
const START_SECONDS = 17;
const MOVE_UNDER_REQUESTS = `idunn move album web1 --timeout 180 >&2 & move=$!
while kill -0 $move 2>/dev/null; do curl -fsS localhost:${ALBUM.port}/version; sleep 0.2; done
wait $move`;

test('a service of a region changes between its moves', { skip: NO_REGION }, async (t) => {
  const stage = await stageRegion(t, { hosts: 2 });
  const [web1, web2] = [stage.host('web1'), stage.host('web2')];
  await bindAlbum(web1, web2);
  await commitAlbum(web1, 1);
  await web1.sh('idunn up album; idunn env set album --secret TOKEN=the-first-value');

  await t.test('a machine with a warm copy starts it with the newest secrets', async () => {
    await stage.until('web2 has a copy', ({ services: [one] }) => one?.copies[0]?.state === 'warm');
    await web1.sh('for name in TOKEN UNUSED; do echo the-second-value | idunn secret set album $name; done');
    await web1.sh('idunn move album web2 --timeout 180');
    await web2.sh(`idunn exec album -- sh -c 'test "$TOKEN" = the-second-value'`);
    assert.match(await web2.sh('idunn secret list album'), /UNUSED/);
  });

  await t.test('a release that starts far slower than the last one moves, and no request fails', async () => {
    await commitAlbum(web2, 1);
    const slow = `sed -i 's/^else:$/&\\n    time.sleep(${START_SECONDS})/' album.py`;
    await web2.sh(`${slow}; ${COMMIT}; idunn up album`, { directory: '/opt/album' });
    assert.match(await web2.sh(MOVE_UNDER_REQUESTS), /build 1/);
    const { services } = await stage.until('the pause is known', ({ services: [one] }) => Boolean(one?.cut));
    assert.ok((services[0]?.cut?.cutMs ?? 0) > START_SECONDS * 1_000);
  });

  await t.test('a rollback goes to the release that the other machine ran before', async () => {
    await web1.sh('idunn rollback album');
    const listed = await web1.client().releases('album');
    const slow = (await web2.sh('git -C /opt/album rev-parse HEAD')).trim();
    assert.equal(listed.ok && listed.value.releases.find(({ role }) => role === 'previous')?.commit, slow);
  });

  await t.test('an edit that is not deployed says where it stays', async () => {
    assert.match(await web2.sh('idunn env set album COLOUR=red --no-restart'), /only web1 has this change/);
  });
});
