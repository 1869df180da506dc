import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { test } from 'node:test';
import type { EngineApi, EngineEvent } from '@idunn/authority';
import { ok, refusal, systemClock } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import type { TriedCommits } from '../tried-commits.ts';
import { wireForge } from './wiring.ts';

test('a preview gets its status by report, without a program’s output, and never by its events', async (t) => {
  await using server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const api = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const binding = { source: { origin: 'https://github.com/acme/shop' }, forge: { api, token: { secret: 't' } } };
  const bindings = new Map<string, object>([
    ['shop', { binding }],
    ['shop-fix', { binding: { ...binding, preview_of: 'shop' } }],
  ]);
  const context = {
    fleet: { last: { fleet: { bindings } } },
    store: { get: t.mock.fn() },
    secrets: { read: () => Promise.resolve(ok(Buffer.from('word\n'))) },
    machine: { clock: systemClock(), timers: { after: () => () => undefined } },
    log: { warn: () => undefined },
  };
  const forge = wireForge(context as unknown as DaemonContext, {} as EngineApi, {} as TriedCommits);
  t.after(() => forge.stop());
  const commit = 'a'.repeat(40);
  forge.hear({ event: 'outcome', target: 'shop-fix', transaction: 'tx' } as EngineEvent);
  forge.report({ service: 'shop', commit: '../../user', state: 'success', url: null });
  forge.report({
    service: 'shop',
    commit,
    state: 'failure',
    url: 'https://fix.example.org',
    migration: { oldVersionSurvives: false, pauseMs: 300 },
    refusal: refusal('rehearsal-failed', 'It printed a password.'),
  });
  const [request, response] = (await once(server, 'request')) as [IncomingMessage, ServerResponse];
  const body = await json(request);
  response.end();
  assert.deepEqual(body, {
    state: 'failure',
    context: 'idunn/shop/preview',
    description: 'The preview failed (rehearsal-failed). Migration: old version must stop first; expected pause 300 ms',
    target_url: 'https://fix.example.org',
  });
  assert.deepEqual([request.url, context.store.get.mock.callCount()], [`/repos/acme/shop/statuses/${commit}`, 0]);
});
