import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { LifeAnswer } from '@idunn/client';
import { lifeAnswer, lifeList } from '@idunn/schemas';
import { makeFleet } from './lib/fleet.ts';
import { until } from './lib/until.ts';

test('I13: a revocation is shown everywhere, outlasts a restore of the fleet, and ends only by admit', async (t) => {
  const fleet = await makeFleet(t);
  const run = async (exit: number, ...words: string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, exit, out + err);
    return out + err;
  };
  const daemon = await fleet.daemon();
  await run(0, 'up', 'ghostlight');
  const [first] = lifeList.parse(JSON.parse(await run(0, 'release', 'list', '--json'))).builds;
  const build = first?.build.slice(7, 13) ?? assert.fail();
  const backup = join(fleet.work, 'fleet.tar.gz');
  await run(0, 'backup', '--fleet', '--to', backup);

  const revoke = ['release', 'revoke', build, '--reason', 'CVE-2026-1234'];
  assert.match(await run(3, ...revoke), /release-in-use[^]*ghostlight serves this build/);
  assert.match(await run(0, ...revoke, '--stop'), /is revoked\. It has no route, lease or process left/);
  assert.equal((await fetch(`${fleet.url}/version`)).status, 503);
  assert.match(await run(0, 'history', 'ghostlight'), /build \w{12} .* revoked +CVE-2026-1234/);

  process.kill(daemon, 'SIGKILL');
  await until(
    () => existsSync(`/proc/${daemon}/fd/1`),
    (lives) => !lives,
  );
  await run(0, 'restore', '--fleet', '--from', backup, '--confirm', fleet.id);
  await fleet.daemon();
  const life: LifeAnswer = lifeAnswer.parse(JSON.parse(await run(0, ...revoke, '--json')));
  assert.deepEqual([life.state, life.changed, life.unseen], ['revoked', false, []]);
  const status = await fleet.client.status('ghostlight');
  const [target] = status.ok ? status.value.targets : [];
  assert.deepEqual([target?.admitted, target?.incidents.map(({ code }) => code)], [null, ['release-revoked']]);

  await run(0, 'release', 'admit', build, '--reason', 'not affected');
  await run(0, 'up', 'ghostlight');
  assert.equal((await fetch(`${fleet.url}/version`)).status, 200);
});
