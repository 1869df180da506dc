import assert from 'node:assert/strict';
import { Server } from 'node:http';
import { test } from 'node:test';
import { warmHttp } from './warm-http.ts';

test('the warm-up is answered in memory, and no server emits a request', async (t) => {
  const emit = t.mock.method(Server.prototype, 'emit');
  assert.equal(await warmHttp(), 8);
  const events = new Set(emit.mock.calls.map(({ arguments: [event] }) => event));
  assert.deepEqual(events, new Set(['connection', 'checkExpectation']));
});
