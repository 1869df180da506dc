import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listenerIn } from './listeners.ts';
import { choosePort, findingOf, type PortFacts } from './website.ts';

const open = (...ports: number[]) => ports.map((port) => ({ port, isLoopback: false }));
const chosen = (facts: Partial<PortFacts>) =>
  choosePort({ named: null, exposed: [], listeners: [], ageMs: 0, ...facts });

test('the port is the named one, else the exposed one, else the one that is seen', () => {
  assert.equal(chosen({ named: 9, exposed: [80] }), 9);
  assert.equal(chosen({ exposed: [443, 2019, 80] }), 80);
  assert.equal(chosen({ exposed: [80], listeners: open(8081) }), 80);
  assert.equal(chosen({ exposed: [80], listeners: open(8081), ageMs: 5_000 }), 8081);
  assert.equal(chosen({ listeners: [{ port: 80, isLoopback: true }, ...open(9229, 3000)] }), 3000);
  assert.equal(chosen({}), null);
});

test('a program on its own loopback is unreachable, unless it is in the machine’s network', () => {
  const kindAt = (host: string) => findingOf({ host, port: 80, pid: 1 }, [{ port: 80, isLoopback: true }]).kind;
  assert.deepEqual([kindAt('172.27.0.2'), kindAt('127.0.0.1')], ['loopback-only', 'listening']);
  assert.equal(findingOf({ host: 'h', port: 80, pid: 1 }, open(3000)).text, 'does not listen on port 80, only on 3000');
  assert.equal(findingOf({ host: 'h', port: 80, pid: 1 }, []).text, 'does not listen on port 80 yet');
});

test('the kernel’s table is read without Docker’s resolver', () => {
  const row = (address: string, state = '0A') => listenerIn(`0: ${address}:0050 00000000:0000 ${state} 0`);
  for (const address of ['0100007F', `${'0'.repeat(24)}01000000`, `${'0'.repeat(16)}FFFF00000100007F`]) {
    assert.deepEqual(row(address), { port: 80, isLoopback: true });
  }
  assert.deepEqual(row('0'.repeat(32)), { port: 80, isLoopback: false });
  assert.deepEqual([row('0B00007F'), row('00000000', '01')], ['other', 'connection']);
});
