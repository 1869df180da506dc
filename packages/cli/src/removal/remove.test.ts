import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { run } from '../run.ts';
import { RECEIPT, stage, stream } from '../testing/stage.ts';
import { renderRemoval } from './render.ts';

const REMOVED = {
  event: 'outcome',
  at: '2026-11-30T00:00:01.500Z',
  target: 'shop',
  transaction: 'tx-1',
  outcome: 'done',
  incarnation: null,
  revision: null,
  durationMs: 1,
  requests: { held: 0, failed: 0, longestHoldMs: 0 },
  refusal: null,
};

test('a place that cannot take the backup is refused before the target is stopped', async (t) => {
  const answers: Record<string, unknown> = {};
  const { fleet, environment, asked, err } = await stage(t, answers);
  answers['GET /v1/targets/ghostlight/removal?deleteState=false'] = {
    schema: 'idunn.removal/v1',
    target: 'ghostlight',
    deleteState: false,
    stores: [join(fleet, 'bindings/app.db')],
    leaves: [{ what: 'state', path: join(fleet, 'bindings') }],
  };
  const remove = (to: string): Promise<number> =>
    run(environment(['remove', 'ghostlight', '--confirm', 'ghostlight', '--backup-to', to]));
  const isStopped = (): boolean => asked.some(({ what }) => what.startsWith('POST'));
  for (const [to, why] of [
    ['missing/', /does not exist/],
    ['missing/last.tar.gz', /does not exist/],
    ['fleet.toml/last.tar.gz', /does not exist/],
    ['fleet.toml', /replaces nothing/],
    ['bindings', /inside the data directory/],
  ] as const) {
    assert.notEqual(await remove(to), 0);
    assert.match(err.splice(0).join(''), why);
    assert.equal(isStopped(), false);
  }
  await remove('last.tar.gz');
  assert.equal(isStopped(), true);
});

test('without a backup option, neither a script nor Ctrl-C deletes a state, also on an agent', async (t) => {
  for (const [store, isScript] of [
    ['raven:/srv/app.db', true],
    ['raven:/srv/app.db', false],
    ['/srv/app.db', true],
  ] as const) {
    const removal = {
      schema: 'idunn.removal/v1',
      target: 'ghostlight',
      deleteState: true,
      stores: [store],
      leaves: [],
    };
    const { environment, asked, err } = await stage(t, {
      'GET /v1/targets/ghostlight/removal?deleteState=true': removal,
    });
    const words = ['remove', 'ghostlight', '--confirm', 'ghostlight', '--delete-state'];
    await run(environment(words, { isUnattended: () => isScript }));
    assert.match(err.join(''), /Add --backup or --no-backup/);
    assert.ok(!asked.some(({ what }) => what.startsWith('POST')));
  }
});

test('a server’s data is deleted without a backup only after that of its app’s database was offered', async (t) => {
  for (const [kind, ofApp, isDeleted] of [
    ['postgres', { database: 'shop', server: 'postgres' }, true],
    ['postgres', {}, false],
    ['redis', { database: 'shop', server: 'postgres' }, false],
  ] as const) {
    const targets = [
      { target: 'shop', parts: [{ target: 'server', server: kind }] },
      { target: 'server', partOf: 'shop', admitted: {} },
    ];
    const status = { schema: 'idunn.status/v1', targets, faults: [] };
    const removal = { schema: 'idunn.removal/v1', target: 'shop', deleteState: true, stores: [], leaves: [] };
    const { environment, asked, err } = await stage(t, {
      'GET /v1/status': status,
      'GET /v1/status?target=shop': status,
      'GET /v1/targets/shop/removal?deleteState=false': { ...removal, ...ofApp },
      'GET /v1/targets/shop/removal?deleteState=true': removal,
      'GET /v1/targets/server/removal?deleteState=true': { ...removal, target: 'server', stores: ['/srv/server'] },
      'POST /v1/commands': RECEIPT,
      'GET /v1/events?transaction=tx-1': stream({ data: REMOVED }),
    });
    await run(environment(['remove', 'shop', '--confirm', 'shop', '--with-parts', '--delete-state']));
    const removed = asked.flatMap(({ body }) => Object(body).target ?? []);
    assert.deepEqual(removed, isDeleted ? ['shop', 'server'] : [], err.join(''));
  }
});

test('the questions of every part are answered before the first removal', async (t) => {
  for (const agrees of [false, true]) {
    const targets = [
      { target: 'shop', parts: [{ target: 'cache', server: 'redis' }] },
      { target: 'cache', partOf: 'shop', admitted: {} },
    ];
    const status = { schema: 'idunn.status/v1', targets, faults: [] };
    const removalOf = (target: string) => ({
      schema: 'idunn.removal/v1',
      target,
      deleteState: false,
      stores: [],
      leaves: [],
      questions: [{ consent: `drop:${target}:/uploads`, danger: 'The uploads are lost.' }],
    });
    const { environment, asked, err } = await stage(t, {
      'GET /v1/status': status,
      'GET /v1/status?target=shop': status,
      'GET /v1/targets/shop/removal?deleteState=false': removalOf('shop'),
      'GET /v1/targets/cache/removal?deleteState=false': removalOf('cache'),
      'POST /v1/commands': RECEIPT,
      'GET /v1/events?transaction=tx-1': stream({ data: REMOVED }),
    });
    const replies = ['y', agrees ? 'y' : 'n'];
    const screen = { write: (text: string) => void err.push(text), terminal: true, columns: 200 };
    const terminal = { err: screen, ask: async () => replies.shift() ?? null };
    await run(environment(['remove', 'shop', '--confirm', 'shop', '--with-parts'], terminal));
    const accepted = asked.flatMap(({ body }) => Object(body).accept ?? []);
    assert.deepEqual(accepted, agrees ? ['drop:shop:/uploads', 'drop:cache:/uploads'] : [], err.join(''));
    assert.deepEqual(replies, []);
  }
});

test('a database whose backup lacks values is deleted only by consent', async (t) => {
  const removal = { schema: 'idunn.removal/v1', target: 'shop', deleteState: true, stores: ['/srv/shop'], leaves: [] };
  const about = { target: 'shop', takenAt: REMOVED.at, file: '/backup', revision: 'a', stateSchema: '1', stores: [] };
  const warnings = ['A restore cannot bring back the history of the table prices.'];
  for (const [consent, kinds] of [
    [[], ['down']],
    [
      ['--accept', 'loss:shop'],
      ['down', 'remove'],
    ],
  ]) {
    const { environment, asked, err } = await stage(t, {
      'GET /v1/targets/shop/removal?deleteState=true': removal,
      'GET /v1/targets/shop/removal?deleteState=false': { ...removal, deleteState: false },
      'GET /v1/targets/shop/backups': { schema: 'idunn.backups/v1', backups: [] },
      'POST /v1/backups': { schema: 'idunn.backup/v1', ...about, bytes: 1, contentBytes: 1, flaws: [], warnings },
      'POST /v1/commands': RECEIPT,
      'GET /v1/events?transaction=tx-1': stream({ data: REMOVED }),
    });
    await run(environment(['remove', 'shop', '--confirm', 'shop', '--delete-state', '--backup', ...(consent ?? [])]));
    assert.deepEqual(
      asked.flatMap(({ body }) => Object(body).kind ?? []),
      kinds,
      err.join(''),
    );
    assert.equal(err.join('').includes('--accept loss:shop'), consent?.length === 0);
  }
});

test('the prompt names the secrets that stay', () => {
  const about = { schema: 'idunn.removal/v1', target: 'shop', deleteState: false } as const;
  const lines = renderRemoval({ ...about, stores: [], leaves: [], keptSecrets: ['SERVICE_PASSWORD_DB'] });
  assert.match(lines.join('\n'), /keys and records\.\n.*stay with its data.*\n {2}SERVICE_PASSWORD_DB/);
});
