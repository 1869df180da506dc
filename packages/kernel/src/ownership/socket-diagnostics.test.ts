import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { test } from 'node:test';
import { listedInProc } from './listener.ts';
import { askForListeners } from './socket-diagnostics.ts';

const skip = askForListeners(1) === null && 'this kernel or Node has no socket diagnostics';

for (const host of ['127.0.0.1', '::ffff:127.0.0.1']) {
  test(`the kernel names the same listener on ${host} as /proc, and no connection`, { skip }, async (t) => {
    const server = createServer((socket) => socket.destroy()).listen(0, host);
    t.after(() => server.close());
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    await once(connect(port, '127.0.0.1').resume(), 'close');
    const listed = (await listedInProc()).filter((socket) => socket.port === port);
    assert.equal(listed.length, 1);
    assert.deepEqual(askForListeners(port), listed);
    server.close();
    assert.deepEqual(askForListeners(port), []);
  });
}
