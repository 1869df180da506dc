import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import { ApiServer, runControllers } from '@idunn/ladder/testing';
import { bench, counts, data, OUTBOX, PLACES, shop } from '../testing/ladder-bench.ts';

const uploads = (slot: string): string => `, further_stores: {uploads: {kind: directory, path: ${slot}-files}}`;
const PROD = data('prod', uploads('prod'));
const QA = data('qa', OUTBOX + uploads('qa'));
const KEY = { variable: (name: string) => (name === 'IDUNN_ALLOW_GUARDED' ? '1' : undefined) };

/** Production has three sales and a photo, and qa one sale and a draft. */
async function twoStores(t: TestContext, slots: string) {
  const { fleet, idunn } = await bench(t, null);
  const place = (text: string): void =>
    writeFileSync(join(fleet, 'places.yaml'), PLACES.replace('slots', 'baseline: ladder.yaml\nslots') + text);
  place(slots);
  for (const [slot, sales, file] of [
    ['prod', 3, 'photo'],
    ['qa', 1, 'draft'],
  ] as const) {
    shop(join(fleet, `${slot}.db`), sales);
    mkdirSync(join(fleet, `${slot}-files`));
    writeFileSync(join(fleet, `${slot}-files`, file), '');
  }
  const held = (slot: string) => ({
    ...counts(join(fleet, `${slot}.db`)),
    files: readdirSync(join(fleet, `${slot}-files`)),
  });
  return { fleet, idunn, place, held };
}
const OWN = { sale: 1, outbox: 1, files: ['draft'] };
const COPIED = { sale: 3, outbox: 0, files: ['photo'] };

test('a copy in a cluster replaces a database and its files in one standstill', async (t) => {
  const runs = '    runs: {kind: kubernetes, kubeconfig: kube.json}\n';
  const { fleet, idunn, held } = await twoStores(t, PROD + QA.replace('nothing-runs', 'sleep') + runs);
  const server = new ApiServer();
  runControllers(server.cluster);
  await server.start();
  t.after(() => server.close());
  writeFileSync(join(fleet, 'kube.json'), server.kubeconfig());
  server.cluster.put('/api/v1/namespaces/o-qa', { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'o-qa' } });
  const template = { metadata: { labels: { app: 'web' } }, spec: { containers: [{ name: 'web', image: 'web:1' }] } };
  const spec = { replicas: 2, selector: { matchLabels: { app: 'web' } }, template };
  server.cluster.apply(
    '/apis/apps/v1/namespaces/o-qa/deployments/web',
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web', namespace: 'o-qa' }, spec },
    { manager: 'idunn-ladder-manifests', force: true, dryRun: false },
  );

  // Only the further store would lose something.
  writeFileSync(join(fleet, 'qa-files/second'), '');
  const compared = (await idunn('ladder compare prod qa')).out;
  assert.match(compared, /^store main +\S+, 3 sale +\S+, 1 sale\nstore uploads +\d+, 1 files +\d+, 2 files$/m);
  assert.match(compared, /Store uploads: qa holds newer data/);
  assert.match((await idunn('ladder copy prod qa')).err, /Store uploads[^]*--confirm qa/);

  const copied = await idunn('ladder copy prod qa --confirm qa');
  assert.match(copied.out, /^copied: /, copied.err);
  assert.deepEqual(held('qa'), COPIED);
  assert.equal(server.requests.filter((line) => line.startsWith('PATCH')).length, 2, 'one sleep, and one wake');
  assert.match((await idunn('ladder compare prod qa')).out, /Nothing of qa would be lost/);
});

test('no store is replaced unless every store is ready', async (t) => {
  const { fleet, idunn, place, held } = await twoStores(t, '');
  const second = (slot: string, more = ''): string =>
    uploads(slot).replace('}}', `}, second: {kind: sqlite, path: ${slot}-second.db${more}}}`);
  shop(join(fleet, 'prod-second.db'), 2);
  const wrong = OUTBOX.replace('FROM outbox', 'FROM typo');
  for (const qa of [wrong + second('qa'), OUTBOX + second('qa', wrong)]) {
    place(data('prod', second('prod')) + data('qa', qa));
    assert.match((await idunn('ladder copy prod qa --confirm qa')).err, /qa keeps its own data[^]*no such table: typo/);
    assert.deepEqual(held('qa'), OWN);
    assert.deepEqual(
      readdirSync(fleet).filter((name) => /incoming|^qa-second/.test(name)),
      [],
    );
  }
});

test('a load that fails between two stores says which has the copy', async (t) => {
  const { fleet, idunn, place } = await twoStores(t, '');
  const second = (slot: string): string => `, further_stores: {second: {kind: sqlite, path: ${slot}-second.db}}`;
  shop(join(fleet, 'prod-second.db'), 2);
  writeFileSync(join(fleet, 'qa-second.db'), 'no database '.repeat(512));
  place(data('prod', second('prod')) + data('qa', second('qa')));
  const { code, err } = await idunn('ladder copy prod qa --confirm qa');
  assert.match(err, /qa has the copy of main, and its own data in the other stores/);
  assert.equal(code, 1, 'a failure, because a refusal would say that nothing has changed');
});

test('stores that do not match are refused, or named as left out', async (t) => {
  const { idunn, place, held } = await twoStores(t, data('prod') + QA);
  assert.match((await idunn('ladder copy prod qa --confirm qa')).err, /has no directory store uploads/);
  assert.deepEqual(held('qa'), OWN);
  place(PROD + data('qa', OUTBOX));
  assert.match((await idunn('ladder copy prod qa --confirm qa')).out, /^copied in part: .*\n +store uploads: skipped/);
  for (const [qa, fault] of [
    [QA.replace('qa-files', 'prod-files'), /qa has its data where prod has its own/],
    [QA.replace('qa.db', 'qa-files/qa.db'), /two stores of qa are in one place/],
    [QA.replace('uploads', 'main'), /main is the name of the first store/],
    [QA.replace('uploads', '../up'), /further_stores/],
  ] as const) {
    place(PROD + qa);
    assert.match((await idunn('ladder check')).err, fault);
  }
});

test('a bundle is loaded down the ladder, or back into its own slot, and never upward', async (t) => {
  const { fleet, idunn, place, held } = await twoStores(t, PROD + QA);
  assert.match((await idunn('bundle seal prod prod.bundle')).out, /complete/);
  assert.match((await idunn('bundle seal qa qa.bundle')).out, /complete/);
  assert.match(
    (await idunn('bundle load qa.bundle prod --allow-guarded --confirm prod', KEY)).err,
    /hop-wrong-direction/,
  );
  assert.match((await idunn('bundle load prod.bundle dev')).err, /hop-skips-rungs/);
  assert.match((await idunn('bundle load prod.bundle qa --dry-run')).out, /^1\. unseal /);
  assert.match((await idunn('bundle load prod.bundle qa')).err, /--confirm qa/);
  assert.deepEqual(held('qa'), OWN);
  assert.match((await idunn('bundle load prod.bundle qa --confirm qa')).out, /neutralised outbox: 3 rows/);
  assert.deepEqual(held('qa'), COPIED);

  new DatabaseSync(join(fleet, 'prod.db')).exec('DELETE FROM sale');
  assert.match((await idunn('bundle load prod.bundle prod --confirm prod')).err, /guard-key-missing/);
  assert.equal((await idunn('bundle load prod.bundle prod --confirm prod --allow-guarded', KEY)).code, 0);
  assert.deepEqual(held('prod'), { sale: 3, outbox: 3, files: ['photo'] });

  const service = '    runs: {kind: idunn, fleet: absent}\n    service: {name: shop, scrub: [bin/scrub]}\n';
  place(PROD + data('qa', uploads('qa')) + service);
  assert.match((await idunn('bundle load prod.bundle qa --confirm qa')).err, /would get the data unscrubbed/);

  place(PROD + QA);
  const bytes = readFileSync(join(fleet, 'qa.bundle'));
  writeFileSync(join(fleet, 'qa.bundle'), bytes.subarray(0, -9));
  assert.match((await idunn('bundle load qa.bundle qa --confirm qa')).err, /bundle-corrupt/);
  assert.deepEqual([held('qa'), existsSync(join(fleet, 'qa-files.incoming'))], [COPIED, false]);
});

test('a copy replaces no store unasked if a statement changed no row', async (t) => {
  const none = OUTBOX.replace('FROM outbox', 'FROM outbox WHERE 0');
  const { idunn, held } = await twoStores(t, data('prod') + data('qa', none));
  assert.match((await idunn('ladder copy prod qa --confirm qa')).err, /--accept unscrubbed:outbox/);
  assert.deepEqual(held('qa'), OWN);
  const { out } = await idunn('ladder copy prod qa --confirm qa --accept unscrubbed:outbox');
  assert.match(out, /warning: the statement "outbox" changed no row/);
});
