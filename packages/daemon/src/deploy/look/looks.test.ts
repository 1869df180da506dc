import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { type EngineEvent, TAGS_ACTOR } from '@idunn/authority';
import type { LookPort } from '@idunn/host';
import { ok, randomIds } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import type { LookDeps } from './begin.ts';
import { type LookOpening, Looks } from './looks.ts';
import { mayReplaceWaiting } from './unattended.ts';

const HOUR_MS = 3_600_000;
const listen = { host: '0.0.0.0', port: 443 };
const waitingOf = (transaction: string, actor = 'ada') => ({
  transaction,
  actor,
  request: {},
  subject: { release: transaction, revision: transaction, plan: 'plan' },
});

const run: LookPort['run'] = async (_orders, signal, { ready }) => {
  await Promise.resolve();
  ready({ warnings: [], connect: async () => null });
  await once(signal, 'abort');
  return ok(null);
};

/** The service `shop`, of which a version waits. The dashboard has a domain, and the server a wildcard certificate. */
function bench({ names = ['shop.example'], look = false } = {}) {
  const time = new FakeTime();
  const route = { names, listen, tls: null };
  const target = { waiting: waitingOf('tx-1') };
  const records: Readonly<Record<string, unknown>> = {
    target,
    plan: { plan: { target: 'shop', launch: {}, state: null, deadlines: {}, route } },
    'page-domain': { name: 'idunn.example', listen },
  };
  const bound = { binding: { target: 'shop', route, rehearsal: { look } }, document: { value: {} } };
  const wildcards = [{ certificate: { name: '*.apps.example', valid: true } }];
  const deps = {
    context: {
      store: { get: async ({ kind }: { kind: string }) => ({ value: records[kind] }) },
      fleet: { last: { fleet: { bindings: new Map([['shop', bound]]) } } },
      machine: { clock: time.clock, timers: time, ids: randomIds },
    },
    hosts: { on: () => ({ looks: { run } }) },
    api: () => ({
      engine: { releases: { permit: () => ok(null) }, whyStateGone: async () => null },
      certificates: { listWildcards: async () => ({ wildcards }) },
    }),
  } as unknown as LookDeps;
  const looks = new Looks(deps);
  const usual = { origin: 'http://127.0.0.1:17000', holds: false, signal: new AbortController().signal };
  const tryOpen = (more: Partial<LookOpening> = {}) => looks.open('shop', { ...usual, progress: () => {}, ...more });
  async function open(more: Partial<LookOpening> = {}) {
    const opened = await tryOpen(more);
    return opened.ok ? opened.value : assert.fail(opened.refusal.reason);
  }
  return { looks, deps, target, time, open, tryOpen };
}

test('a copy ends with a session that has opened it, and with no other', async () => {
  const { looks, time, open } = bench();
  const { ended } = await open({ session: { id: 'bo', expiresAtMs: time.clock.wallMs() + HOUR_MS } });
  looks.endOpenedBy('ada');
  assert.equal(looks.stateOf('shop'), 'running');
  looks.endOpenedBy('bo');
  assert.match(await ended, /session that opened it/);

  await open({ session: { id: 'guest', expiresAtMs: time.clock.wallMs() + 60_000 } });
  time.pass(60_000);
  assert.equal(looks.stateOf('shop'), undefined);
});

test('a copy that was opened during a deployment ends if another version then waits', async () => {
  const { looks, target, open } = bench();
  const outcome = { event: 'outcome', target: 'shop' } as EngineEvent;
  const { address, ended } = await open();
  looks.hear(outcome);
  assert.equal((await open()).address.url, address.url);
  target.waiting = waitingOf('tx-2');
  looks.hear(outcome);
  assert.match(await ended, /no longer waits/);
});

test('a copy gets no name that the live service would answer afterwards', async () => {
  for (const names of [['*.apps.example'], []]) {
    const opened = await bench({ names }).tryOpen({ origin: 'https://idunn.example' });
    assert.match(opened.ok ? '' : opened.refusal.reason, /the live shop answers every name under apps\.example/);
  }
});

test('an update of images does not take the place of a waiting commit', () => {
  const mayReplace = (look: boolean, actor: string): boolean =>
    mayReplaceWaiting(bench({ look }).deps.context, { target: 'shop', waiting: waitingOf('tx-1', actor) } as never);
  assert.deepEqual(
    [mayReplace(true, 'poll'), mayReplace(true, TAGS_ACTOR), mayReplace(false, 'ada')],
    [false, true, true],
  );
});
