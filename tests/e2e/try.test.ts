import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { commitAll } from '../../scripts/lib/ghostlight-source.mjs';
import { needsGroups } from './lib/groups.ts';
import { guests } from './lib/guests.ts';

test('one patch of idunn try takes an app live, and init keeps it', { skip: needsGroups }, async (t) => {
  const { source, idunn, url, recipe } = await guests(t);
  const before = await readFile(recipe, 'utf8');
  const shown = await idunn('try');
  assert.equal(shown.code, 1, shown.all);
  assert.match(shown.out, /^\+ mount = "kept-here"$[^]*^\+ GUESTS_LISTEN_PORT = [^]* try --apply$/m);
  assert.equal(await readFile(recipe, 'utf8'), before);

  const tried = await idunn('try', '--apply', '--json');
  const { works, applied, asked } = JSON.parse(tried.out);
  assert.deepEqual(
    { works, applied, asked },
    { works: true, applied: true, asked: [{ name: 'OWNER_EMAIL', isSecret: false }] },
    tried.all,
  );
  const patched = await readFile(recipe, 'utf8');
  assert.match(patched, /^path = "\/healthz"$/m);
  commitAll(source, 'Say how guests is deployed');
  assert.match((await idunn('up')).all, /OWNER_EMAIL/);
  await idunn('env', 'set', 'guests', 'OWNER_EMAIL=owner@example.org');
  for (const uploads of ['+', '++']) {
    const up = await idunn('up');
    assert.equal(up.code, 0, up.all);
    assert.equal(await (await fetch(`${url}/add`)).text(), uploads);
    await writeFile(join(source, 'README'), uploads);
    commitAll(source, 'Another version');
  }
  const again = await idunn('init', '--overwrite');
  assert.equal(again.code, 0, again.all);
  assert.equal(await readFile(recipe, 'utf8'), patched);
});

test('a first up says what a trial finds, after a failure or in place of a guess', { skip: needsGroups }, async (t) => {
  const { fleet, source, idunn, recipe } = await guests(t);
  const certain = (await readFile(recipe, 'utf8')).replaceAll('# Guess:', '#');
  await writeFile(recipe, certain);
  commitAll(source, 'Say how guests is deployed');
  const failed = await idunn('up');
  assert.equal(failed.code, 5, failed.all);
  assert.match(failed.all, /it needs COOKIE_SECRET[^]*it writes kept-here\/[^]*Add --yes/);

  await writeFile(recipe, certain.replace('[service]', '# Guess: it listens.\n[service]'));
  commitAll(source, 'Guess');
  const refused = await idunn('up', '--json');
  assert.deepEqual([refused.code, JSON.parse(refused.out).refusal.code], [3, 'guess-unconfirmed'], refused.all);

  const elsewhere = await fleet.idunn('up', 'guests');
  assert.match(elsewhere.err, /a trial found that[^]*kept-here/);
  const asked = { kind: 'up', operationId: 'op-untried', target: 'guests', ref: null } as const;
  const batch = { kind: 'up', operationId: 'op-batch', title: 'up', targets: [{ target: 'guests', ref: null }] };
  for (const answer of [await fleet.client.command(asked), await fleet.client.submitBatch({ ...batch, kind: 'up' })])
    assert.equal(answer.ok || answer.refusal.code, 'guess-unconfirmed');
});
