import assert from 'node:assert/strict';
import { chmodSync, copyFileSync, existsSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { bench, counts, data, LADDER, OUTBOX, PLACES, shop } from '../testing/ladder-bench.ts';

test('check, show and graph say what the files come to; every mistake is shown at once', async (t) => {
  const { fleet, idunn } = await bench(t, PLACES + data('qa'));
  assert.match((await idunn('ladder check')).out, /3 slots; guarded: prod\.\nThere is no baseline/);
  assert.match((await idunn('ladder show')).out, /2 {5}prod {2}production {3}guarded/);
  const graph = JSON.parse((await idunn('ladder graph --json')).out) as {
    apiVersion: string;
    nodes: { name: string }[];
  };
  assert.equal(graph.apiVersion, 'idunn.topology/v1');
  assert.deepEqual(
    graph.nodes.map(({ name }) => name),
    ['dev', 'qa', 'prod'],
  );
  writeFileSync(
    join(fleet, 'places.yaml'),
    'apiVersion: idunn.places/v1\nslots: {dev: {runs: {kind: docker}}, x: 1}\nuadit: a\n',
  );
  const wrong = await idunn('ladder check');
  assert.equal(wrong.code, 3);
  for (const said of ['audit must be given', 'uadit is not a field', 'slots.dev.runs', 'slots.x']) {
    assert.ok(wrong.err.includes(said), `${said} in ${wrong.err}`);
  }
  writeFileSync(join(fleet, 'places.yaml'), `${PLACES}  staging: {}\n`);
  assert.match((await idunn('ladder check')).err, /the ladder has no slot staging; it has dev, qa, prod/);
});

test('a ladder and its places are read however they were saved, and refused with the cause at its place', async (t) => {
  const places = `${PLACES}${data('qa')}`;
  const { fleet, idunn } = await bench(t, places);
  const put = (file: string, content: string | Uint8Array): void => writeFileSync(join(fleet, file), content);
  const windows = (text: string): string => `\uFEFF${text.replaceAll('\n', '\r\n')}`;
  put('ladder.yaml', Buffer.from(windows(LADDER), 'utf16le'));
  put('places.yaml', windows(places));
  assert.match((await idunn('ladder check')).out, /3 slots; guarded: prod\./);
  put('places.yaml', places.replace('audit: ', 'audit:\u00A0'));
  assert.match((await idunn('ladder check')).err, /places\.yaml:2:1 .*\(a no-break or typographic space, U\+00A0/);
  put('places.yaml', Buffer.from(`# Zoë\n${places}`, 'latin1'));
  assert.match((await idunn('ladder check')).err, /places\.yaml:1:5 the byte 0xEB is no UTF-8: save the file as UTF-8/);
  put('ladder.yaml', LADDER.replace('guarded: true', 'guarded: “true”'));
  assert.match((await idunn('ladder check')).err, /ladder\.yaml:\d+:\d+ .*guarded.*\(a typographic quote, U\+201C/);
});

test('a baseline cannot be lowered by the ladder file', async (t) => {
  const { fleet, idunn } = await bench(t, `${PLACES.replace('slots', 'baseline: floor.yaml\nslots')}  qa: {}\n`);
  writeFileSync(join(fleet, 'floor.yaml'), LADDER);
  assert.match((await idunn('ladder check')).out, /The baseline enforces the guard/);
  writeFileSync(
    join(fleet, 'ladder.yaml'),
    LADDER.replace('role: production, guarded: true', 'role: test, guarded: false'),
  );
  const lowered = await idunn('ladder check --json');
  assert.equal(lowered.code, 3);
  assert.equal(JSON.parse(lowered.out).refusal.code, 'guard-demotion');
});

test('--trusted-only obeys the baseline, writes nothing, and reads no file that others can change', async (t) => {
  const qa = '  qa: {runs: {kind: kubernetes, kubeconfig: open/link}}\n';
  const places = PLACES.replace('slots', 'baseline: floor.yaml\nslots') + qa;
  const { fleet, idunn } = await bench(t, places);
  writeFileSync(join(fleet, 'floor.yaml'), LADDER);
  writeFileSync(join(fleet, 'kube.yaml'), '');
  await mkdir(join(fleet, 'open'));
  chmodSync(join(fleet, 'open'), 0o777);
  symlinkSync('../kube.yaml', join(fleet, 'open/link'));
  const before = readdirSync(fleet);
  const graph = async () => JSON.parse((await idunn('ladder graph --observe --trusted-only --json')).out);
  const { state, code, detail } = (await graph()).nodes[1].observation;
  assert.deepEqual([state, code], ['unknown', 'fleet-untrusted']);
  assert.match(detail, /open is writable by everybody/);
  assert.deepEqual(readdirSync(fleet), before);
  for (const file of ['ladder.yaml', 'places.yaml', 'floor.yaml']) {
    chmodSync(join(fleet, file), 0o666);
    assert.equal((await graph()).refusal.code, 'fleet-untrusted', file);
    chmodSync(join(fleet, file), 0o644);
  }
  writeFileSync(join(fleet, 'ladder.yaml'), LADDER.replace('production, guarded: true', 'test, guarded: false'));
  assert.equal((await graph()).refusal.code, 'guard-demotion');
});

test('a baseline holds on when its line is deleted, and rises by itself', async (t) => {
  const named = `${PLACES.replace('slots', 'baseline: floor.yaml\nslots')}  qa: {}\n`;
  const { fleet, idunn } = await bench(t, named);
  const kept = join(fleet, '.config/idunn/floors', fleet, 'ladder.yaml');
  const lowered = LADDER.replace('role: production, guarded: true', 'role: test, guarded: false');
  const raised = LADDER.replace('role: test, guarded: false', 'role: test, guarded: true');
  writeFileSync(join(fleet, 'floor.yaml'), LADDER);
  assert.equal((await idunn('ladder sleep qa --dry-run')).code, 0);
  assert.ok(!existsSync(kept), 'a dry run touches nothing');
  assert.ok((await idunn('ladder check')).err.includes(`is kept as ${kept}`));
  assert.equal((await idunn('ladder check')).err, '', 'it is told once');

  writeFileSync(join(fleet, 'places.yaml'), `${PLACES}  qa: {}\n`);
  writeFileSync(join(fleet, 'ladder.yaml'), lowered);
  const refused = await idunn('ladder sleep prod');
  assert.deepEqual([refused.code, /guard-demotion/.test(refused.err)], [3, true], refused.err);
  assert.ok(refused.err.includes(`change ${kept} first`), refused.err);
  writeFileSync(
    join(fleet, 'places.yaml'),
    `${PLACES.replace('slots', 'demotions: report-and-keep-guarded\nslots')}  qa: {}\n`,
  );
  assert.match((await idunn('ladder sleep prod')).err, /guard-key-missing/);

  writeFileSync(join(fleet, 'places.yaml'), named);
  writeFileSync(join(fleet, 'floor.yaml'), lowered);
  assert.match((await idunn('ladder check')).err, /guard-demotion/, 'the baseline lowers nothing that was kept');
  assert.equal(readFileSync(kept, 'utf8'), LADDER);
  for (const file of ['floor.yaml', 'ladder.yaml']) writeFileSync(join(fleet, file), raised);
  assert.equal((await idunn('ladder check')).code, 0);
  assert.equal(readFileSync(kept, 'utf8'), raised);
});

test('without a floor nothing guarded is changed, and the refusal shows the command that makes one', async (t) => {
  const { fleet, idunn } = await bench(t, `${PLACES}  prod: {}\n`);
  const armed = { variable: (name: string) => (name === 'IDUNN_ALLOW_GUARDED' ? '1' : undefined) };
  const refused = await idunn('ladder sleep prod --allow-guarded', armed);
  assert.deepEqual([refused.code, /guard-floor-missing: prod is guarded by/.test(refused.err)], [3, true], refused.err);
  const command = /mkdir -p (\S+) && cp (\S+) (\S+)/.exec(refused.err) ?? assert.fail(refused.err);
  const [typed, directory = '', from = '', to = ''] = command;
  assert.ok((await idunn('ladder check')).out.includes(`To make one: ${typed}\n`));
  await mkdir(directory, { recursive: true });
  copyFileSync(from, to);
  assert.match((await idunn('ladder sleep prod --allow-guarded', armed)).err, /place-missing/);
  assert.match((await idunn('ladder check')).out, /The baseline enforces the guard/);
  writeFileSync(to, 'slots: [');
  assert.match(
    (await idunn('ladder sleep qa')).err,
    /ladder-syntax/,
    'a floor that cannot be read lets nothing through',
  );
  assert.equal(from, join(fleet, 'ladder.yaml'));
});

test('a dry run prints the plan, and reads and changes nothing', async (t) => {
  const { fleet, idunn } = await bench(t, PLACES + data('prod') + data('qa'));
  for (const words of [
    'ladder copy prod qa --dry-run',
    'ladder promote dev qa --workload deployment/web --dry-run',
    'ladder rollout qa --workload deployment/web --release web:2 --dry-run',
    'ladder sleep qa --dry-run',
    'ladder wake qa --dry-run',
    'ladder switch qa qa-20261130-0000 --host qa.example.test --service web --port 80 --dry-run',
    'ladder --fleet . switch qa qa-20261130-0000 --host qa.example.test --service web --port 80 --dry-run',
    'ladder raise qa --manifests . --host qa.example.test --service web --port 80 --dry-run',
    'bundle seal prod x.tar.zst --dry-run',
  ]) {
    const planned = await idunn(words);
    assert.deepEqual([planned.code, planned.err], [0, ''], words);
    assert.match(planned.out, /^1\. /, words);
  }
  assert.ok(!existsSync(join(fleet, 'prod.db')) && !existsSync(join(fleet, 'x.tar.zst')));
  assert.equal(existsSync(join(fleet, 'audit.log')) && readFileSync(join(fleet, 'audit.log'), 'utf8') !== '', false);
});

test('data is copied down, what would act on the world is taken out, and newer data asks for its name', async (t) => {
  const { fleet, idunn, audit } = await bench(t, PLACES + data('prod') + data('qa', OUTBOX));
  shop(join(fleet, 'prod.db'), 3);
  shop(join(fleet, 'qa.db'), 5);
  assert.match((await idunn('ladder compare prod qa')).out, /qa holds newer data/);
  const refused = await idunn('ladder copy prod qa');
  assert.equal(refused.code, 3);
  assert.match(refused.err, /add: --confirm qa/);
  assert.equal((await idunn('ladder copy prod qa', { ask: async () => 'prod' })).code, 3);
  assert.deepEqual(counts(join(fleet, 'qa.db')), { sale: 5, outbox: 5 });
  const copied = await idunn('ladder copy prod qa', { ask: async () => 'qa\n' });
  assert.equal(copied.code, 0, copied.err);
  assert.match(copied.out, /copied: qa holds the data of prod\.\nneutralised outbox: 3 rows/);
  assert.deepEqual(counts(join(fleet, 'qa.db')), { sale: 3, outbox: 0 });
  assert.deepEqual(counts(join(fleet, 'prod.db')), { sale: 3, outbox: 3 });
  assert.ok(audit().includes('load the data of o-qa: done'));
});

test('a guarded slot asks for both keys, and data never moves up', async (t) => {
  const places = PLACES.replace('slots', 'baseline: ladder.yaml\nslots');
  const { fleet, idunn, audit } = await bench(t, places + data('prod') + data('qa'));
  shop(join(fleet, 'prod.db'), 1);
  shop(join(fleet, 'qa.db'), 1);
  const sleep = await idunn('ladder sleep prod');
  assert.deepEqual([sleep.code, /guard-key-missing/.test(sleep.err)], [3, true]);
  const armed = { variable: (name: string) => (name === 'IDUNN_ALLOW_GUARDED' ? '1' : undefined) };
  const half = await idunn('ladder sleep prod', armed);
  assert.match(half.err, /--allow-guarded/);
  const whole = await idunn('ladder sleep prod --allow-guarded', armed);
  assert.match(whole.err, /place-missing/);
  const up = await idunn('ladder copy qa prod --allow-guarded', armed);
  assert.deepEqual([up.code, /hop-wrong-direction/.test(up.err)], [3, true]);
  assert.deepEqual(audit().slice(0, 2), ['change: refused', 'change: refused']);
});

test('without a places file nothing is changed, because nothing could be written down', async (t) => {
  const { idunn } = await bench(t, null);
  const slept = await idunn('ladder sleep qa');
  assert.deepEqual([slept.code, /place-missing/.test(slept.err)], [3, true]);
});

test('a bundle is sealed, shown, verified and unsealed; a flipped byte is told from a partial capture', async (t) => {
  const { fleet, idunn } = await bench(t, PLACES + data('prod') + data('qa'));
  shop(join(fleet, 'prod.db'), 2);
  assert.match((await idunn('bundle seal prod b.tar.zst')).out, /^sealed: .* complete\.\n$/);
  assert.match((await idunn('bundle show b.tar.zst')).out, /shop of prod, taken 2026/);
  assert.equal((await idunn('bundle verify b.tar.zst')).code, 0);
  assert.equal((await idunn('bundle unseal b.tar.zst out')).code, 0);
  assert.deepEqual(counts(join(fleet, 'out', 'database.sqlite')), { sale: 2, outbox: 2 });
  assert.equal((await idunn('bundle seal prod b.tar.zst')).code, 3, 'nothing is overwritten');
  const bytes = readFileSync(join(fleet, 'b.tar.zst'));
  const middle = Math.floor(bytes.length / 2);
  bytes[middle] = (bytes[middle] ?? 0) ^ 1;
  writeFileSync(join(fleet, 'b.tar.zst'), bytes);
  const corrupt = await idunn('bundle verify b.tar.zst');
  assert.deepEqual([corrupt.code, /NOT INTACT/.test(corrupt.out)], [1, true]);
  assert.equal((await idunn('bundle unseal b.tar.zst again')).code, 3);
  assert.ok(!existsSync(join(fleet, 'again')));
  const partial = await idunn('bundle seal qa partial.tar.zst');
  assert.deepEqual([partial.code, /NOT WHOLE/.test(partial.out)], [1, true]);
  assert.equal((await idunn('bundle unseal partial.tar.zst p')).code, 3);
});

test('a dry run of what the ladder refuses is refused, and one that asks for keys says so', async (t) => {
  const { idunn } = await bench(t, PLACES + data('prod') + data('qa'));
  assert.match((await idunn('ladder copy qa prod --dry-run')).err, /hop-wrong-direction/);
  assert.match((await idunn('ladder copy prod dev --dry-run')).err, /hop-skips-rungs/);
  assert.equal((await idunn('ladder copy prod dev --dry-run --allow-skip')).code, 0);
  const down = await idunn('ladder promote prod qa --workload deployment/web --dry-run');
  assert.deepEqual([down.code, /hop-wrong-direction/.test(down.err)], [3, true]);
  const keys = await idunn('ladder sleep prod --dry-run --json');
  assert.deepEqual([keys.code, JSON.parse(keys.out).refusal], [0, 'guard-key-missing']);
  assert.match(keys.err, /^This would be refused: .*--allow-guarded and IDUNN_ALLOW_GUARDED=1/);
});

test('two slots never have their data in one place, also by another name of it', async (t) => {
  const { fleet, idunn } = await bench(t, PLACES + data('prod') + data('qa').replace('qa.db', 'other/prod.db'));
  const checked = async (): Promise<string> => (await idunn('ladder check')).err;
  assert.equal(await checked(), '');
  symlinkSync(fleet, join(fleet, 'other'));
  assert.match(await checked(), /places.yaml:7:5 qa has its data where prod has its own \[data-shared\]/);
  const files = (path: string) => `{data: {kind: directory, description: x, standstill: nothing-runs, path: ${path}}}`;
  const base = (name: string) =>
    `{data: {kind: postgres, description: x, standstill: nothing-runs, host: DB, user: u, database: ${name}}}`;
  for (const [prod, qa, shared] of [
    [files('a'), files('a/b'), true],
    [files('a'), files('a.previous'), true],
    [files('a'), files('ab'), false],
    [base('shop'), base('shop').replace('DB', 'db'), true],
    [base('shop'), base('shop_incoming'), true],
    [base('shop'), base('shop_qa'), false],
  ] as const) {
    writeFileSync(join(fleet, 'places.yaml'), `${PLACES}  prod: ${prod}\n  qa: ${qa}\n`);
    assert.equal(/data-shared/.test(await checked()), shared, `${prod} and ${qa}`);
  }
});

test('what was written while a person made up their mind is not lost unseen', async (t) => {
  const { fleet, idunn } = await bench(t, PLACES + data('prod') + data('qa', OUTBOX));
  shop(join(fleet, 'prod.db'), 3);
  shop(join(fleet, 'qa.db'), 5);
  const ask = async (): Promise<string> => {
    const database = new DatabaseSync(join(fleet, 'qa.db'));
    database.exec("INSERT INTO sale VALUES ('2026-11-30T00:00:09Z')");
    database.close();
    return 'qa';
  };
  const copied = await idunn('ladder copy prod qa', { ask });
  assert.equal(copied.code, 3, copied.out);
  assert.match(copied.err, /discard-not-confirmed: qa changed while the copy was made: .*00:09Z/);
  assert.equal(counts(join(fleet, 'qa.db')).sale, 6);
});

test('whoever interrupts a copy leaves nothing of it behind', async (t) => {
  const { fleet, idunn } = await bench(t, PLACES + data('prod') + data('qa', OUTBOX));
  shop(join(fleet, 'prod.db'), 3);
  shop(join(fleet, 'qa.db'), 5);
  await mkdir(join(fleet, 'scratch'));
  const ended = Promise.withResolvers<readonly string[]>();
  let interrupt = (): void => assert.fail('nobody listens');
  const copied = await idunn('ladder copy prod qa --scratch scratch', {
    onInterrupt(fire) {
      interrupt = fire;
      return () => undefined;
    },
    endInterrupted: () => ended.resolve(readdirSync(join(fleet, 'scratch'))),
    async ask() {
      assert.equal(readdirSync(join(fleet, 'scratch')).length, 1);
      interrupt();
      assert.deepEqual(await ended.promise, []);
      return null;
    },
  });
  assert.equal(copied.code, 3);
});

test('F28: a log that cannot be written changes nothing, and whoever only reads needs none', async (t) => {
  const { fleet, idunn } = await bench(t, `${PLACES}  qa: {}\n`.replace('audit.log', 'nowhere/audit.log'));
  assert.equal((await idunn('ladder show')).code, 0);
  assert.match((await idunn('ladder wake qa')).err, /audit-unwritable: .*nowhere\/audit.log/);
  assert.ok(!existsSync(join(fleet, 'nowhere')));
});
