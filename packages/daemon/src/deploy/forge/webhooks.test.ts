import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { ok } from '@idunn/kernel';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { DaemonContext } from '../../core/context.ts';
import { HINT_GAP_MS, Webhooks } from './webhooks.ts';

test('a burst gives one hint at once and one afterwards, so that the last push is not lost', async () => {
  const hints: string[] = [];
  const gaps: (() => void)[] = [];
  const after = (ms: number, fire: () => void) => {
    if (ms === HINT_GAP_MS) gaps.push(fire);
    return () => undefined;
  };
  const deps = {
    fleet: { last: { validity: new Set(['shop', 'blog']) }, read: () => Promise.resolve() },
    secrets: { read: () => Promise.resolve(ok(Buffer.from('word'))) },
    machine: { timers: { after } },
  } as unknown as DaemonContext;
  const webhooks = new Webhooks(deps, (service) => hints.push(service), new AbortController().signal);
  const reply = { code: () => reply, send: () => reply } as unknown as FastifyReply;
  async function deliver(service: string): Promise<void> {
    const request = { url: `/hooks/${service}`, headers: { 'x-gitlab-token': 'word' }, raw: Readable.from([]) };
    await webhooks.receive(request as unknown as FastifyRequest, reply);
    await turn();
  }
  async function afterGap(): Promise<string[]> {
    for (const fire of gaps.splice(0)) fire();
    await turn();
    return hints.splice(0);
  }
  for (const service of ['shop', 'shop', 'blog', 'shop']) await deliver(service);
  assert.deepEqual(hints.splice(0), ['shop', 'blog']);
  assert.deepEqual([await afterGap(), await afterGap()], [['shop'], []]);
  await deliver('shop');
  assert.deepEqual(hints, ['shop']);
});
