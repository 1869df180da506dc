import assert from 'node:assert/strict';
import { test } from 'node:test';
import { machinePorts } from './engine-ports.ts';

test('a Proxy may replace each port that the daemon adds, as the engine does for a further replica', () => {
  const stubs = [{}, { hosts: { on: () => ({}) } }, {}] as unknown as Parameters<typeof machinePorts>;
  const ports = machinePorts(...stubs).on('local');
  const wrapped = new Proxy(ports, { get: () => 'replaced' });
  for (const name of ['replay', ...Reflect.ownKeys(ports)]) assert.equal(Reflect.get(wrapped, name), 'replaced');
});
