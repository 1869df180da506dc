import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok } from '@idunn/kernel';
import { FirstHomes } from './first-home.ts';

const peer = (name: string, reservedBytes: number) => ({
  member: { name, run: 'boot', wanted: 'active', moves: [] },
  beat: {
    ...BEAT,
    offer: { memoryBytes: 1e10, reservedBytes, lacks: [], measured: { freeMemoryBytes: 1e10, freeDiskBytes: null } },
  },
  silentMs: 0,
});
const BEAT = { run: 'boot', formats: [1, 2], services: [], copies: [], kept: [] };
const NEEDS = { memoryBytes: 1, interpreters: [], users: [], group: null };
const CLAIM = { service: 'shop', wanted: 'running', home: { member: 'web1' }, next: null, needs: NEEDS, avoid: [] };

/** Where shop is sent when it is announced twice on web1, which is nearly full. */
async function movesOf(more: object, kind = 'unclaimed'): Promise<readonly string[]> {
  const moves: string[] = [];
  const binding = { region: {}, source: { origin: 'https://example.org/shop.git' }, ...more };
  const context = {
    fleet: { last: { fleet: { bindings: new Map([['shop', { binding }]]) } } },
    store: { get: async () => null, list: async () => [], commit: async () => null },
    machine: { clock: { wallMs: () => 0 } },
    log: { info: () => undefined },
  };
  const engine = { subscribe: (listener: (event: object) => void) => listener({ event: 'phase', target: 'shop' }) };
  const region = {
    home: { announce: async () => ok(null), standing: () => ({ kind }) },
    claims: () => [CLAIM],
    peers: () => [peer('web1', 9e9), peer('web2', 0)],
    move: async (_service: string, to: string) => ok(moves.push(to)),
  };
  const homes = new FirstHomes({ context, engine, emit: () => undefined } as never, region as never);
  for (let times = 0; times < 2; times++) await homes.announce('shop', {} as never, false);
  return moves;
}

test('a new service is sent once to a machine with more room', async () => {
  assert.deepEqual(await movesOf({}), ['web2']);
});

test('a service stays if it has a home, data, or a repository only here', async () => {
  assert.deepEqual(await movesOf({}, 'here'), []);
  assert.deepEqual(await movesOf({ state: { root: import.meta.dirname } }), []);
  assert.deepEqual(await movesOf({ source: { origin: '/srv/shop' } }), []);
});
