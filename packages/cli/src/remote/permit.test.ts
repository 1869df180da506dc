import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Permitted, permit } from './permit.ts';

const NOW_MS = Date.parse('2026-11-30T09:00:00.000Z');
const idAt = (ms: number): string => `op-${ms.toString(16).padStart(12, '0')}-${'a'.repeat(32)}`;
const UP = { kind: 'up', operationId: idAt(NOW_MS), target: 'notes', ref: null, reason: 'run 1' };
const TARGETS: Readonly<Record<string, string>> = { 'tx-own': 'notes', 'tx-other': 'shop' };

function ask(line: string, body: unknown = null): Promise<Permitted> {
  const [method = '', url = ''] = line.split(' ');
  const text = (): Promise<string> => Promise.resolve(typeof body === 'string' ? body : JSON.stringify(body));
  const targetOf = (id: string): Promise<string | null> => Promise.resolve(TARGETS[id] ?? null);
  return permit({ name: 'ci', target: 'notes' }, { method, url, text, targetOf, nowMs: NOW_MS });
}

test('a restricted key may ask for up of its target, send what that needs, and follow it', async () => {
  assert.deepEqual(await ask('POST /v1/commands', UP), { path: '/v1/commands', body: { json: UP } });
  for (const [line, body] of [
    ['GET /v1/events?transaction=tx-own', 'none'],
    ['GET /v1/targets/notes/pushes', 'none'],
    ['POST /v1/targets/notes/pushes?commit=abc', 'bytes'],
    ['POST /v1/targets/notes/pushes?commit=abc&tags=v1', 'bytes'],
    ['POST /v1/targets/notes/artifacts?bytes=7', 'bytes'],
  ] as const) {
    assert.deepEqual(await ask(line), { path: line.split(' ')[1], body });
  }
});

test('every other route, target, parameter and spelling is denied', async () => {
  for (const line of [
    'GET /v1/added-later',
    'GET /v1/targets/notes/added-later',
    'GET /v1/targets/notes/logs',
    'GET /v1/targets/shop/pushes',
    'GET /v1/targets/notes-2/pushes',
    'GET /v1/targets/notes/pushes/../../shop/pushes',
    'GET /v1/targets/notes%2f..%2fshop/pushes',
    'POST /v1/targets/notes/pushes?target=shop',
    'DELETE /v1/targets/notes/pushes',
    'GET /v1/events',
    'GET /v1/events?target=notes',
    'GET /v1/events?transaction=tx-other',
    'GET /v1/events?transaction=tx-none',
    'GET /v1/events?transaction=tx-own&transaction=tx-other',
    'POST /v1/commands?kind=down',
    'POST /v1/batches',
    'POST /v1/batches/plan',
    'POST /v1/batches/batch:0123456789abcdef/cancel',
  ]) {
    assert.ok('denied' in (await ask(line, UP)), line);
  }
});

test('a command is judged by what it parses to, and may have no field that is not listed', async () => {
  const twice = JSON.stringify(UP).replace('}', ',"target":"shop"}');
  const changes = [
    { kind: 'down' },
    { target: 'shop' },
    { target: ['notes'] },
    { movesWith: ['shop'] },
    { force: true },
    { actor: 'ada' },
  ];
  for (const body of [null, [], '{', twice, ...changes.map((change) => ({ ...UP, ...change }))]) {
    assert.ok('denied' in (await ask('POST /v1/commands', body)), JSON.stringify(body));
  }
});

test('I12: a key cannot fill the receipts with ids that sort after those of the operator', async () => {
  for (const operationId of ['zzz', idAt(NOW_MS + 600_001), 7]) {
    assert.ok('denied' in (await ask('POST /v1/commands', { ...UP, operationId })));
  }
  assert.ok('path' in (await ask('POST /v1/commands', { ...UP, operationId: idAt(NOW_MS + 600_000) })));
});
