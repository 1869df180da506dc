import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { test } from 'node:test';
import { barTo } from './bar.ts';

/** A process that listens nowhere here. */
const ROUTER = 1;

test('a port is barred by whoever listens there, and not by the router itself', async (t) => {
  const server = createServer().listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const at = { host: '127.0.0.1', port };
  const bar = await barTo(at, ROUTER);
  assert.equal(bar?.kind, 'taken');
  assert.match(bar?.because ?? '', new RegExp(`\\(process ${process.pid}\\) listens on 127\\.0\\.0\\.1:${port}$`));
  assert.equal(await barTo(at, process.pid), null);
  const own = (await readFile('/proc/self/comm', 'utf8')).trim();
  assert.equal(await barTo(at, null, [own]), null, 'nor by the proxy that carries the route');
  assert.equal((await barTo(at, null, ['nginx']))?.kind, 'taken');
  // Another address of this machine, on the same port, is free.
  assert.equal(await barTo({ host: '127.0.0.2', port }, ROUTER), null);
});

test('a port below 1024 is forbidden to whoever has no right to it', async () => {
  const script = `import { barTo } from ${JSON.stringify(new URL('bar.ts', import.meta.url).href)};
    if (process.getuid() === 0) process.setuid(65534);
    console.log(JSON.stringify(await barTo({ host: '127.0.0.1', port: 81 }, 1)));`;
  const words = ['--conditions=source', '--input-type=module', '--eval', script];
  const child = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'inherit'] });
  const [said] = (await once(child.stdout, 'data')) as [Buffer];
  assert.deepEqual(JSON.parse(String(said)), {
    kind: 'forbidden',
    because: 'this user may not listen on port 81',
  });
});
