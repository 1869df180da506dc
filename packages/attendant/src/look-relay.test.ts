import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { joinSockets } from './look-relay.ts';

const ANSWER = Buffer.alloc(3_000_000);

test('a large answer arrives whole, although the app closes its connection at once', async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'relay-'));
  const relayPath = join(home, 'relay');
  const app = createServer((socket) => socket.once('data', () => socket.end(ANSWER))).listen(0, '127.0.0.1');
  const toApp = () => connect((app.address() as AddressInfo).port, '127.0.0.1');
  const relay = createServer((socket) => joinSockets(socket, toApp())).listen(relayPath);
  t.after(() => {
    for (const server of [app, relay]) server.close();
    rmSync(home, { recursive: true });
  });
  await Promise.all([once(app, 'listening'), once(relay, 'listening')]);

  for (let round = 0; round < 10; round++) {
    const browser = connect(relayPath);
    browser.write('GET');
    let bytes = 0;
    // A slow reader leaves the last bytes waiting in the relay.
    for await (const chunk of browser) {
      bytes += chunk.length;
      await pause(1);
    }
    assert.equal(bytes, ANSWER.length);
  }
});
