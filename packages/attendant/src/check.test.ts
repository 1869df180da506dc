import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { runCheck } from './check.ts';

const SETTING = { cwd: '/', environment: {}, address: null, after: () => () => {} };
const node = (script: string) => ({ argv: [process.execPath, '-e', script], timeoutMs: 1 });

test('a check reaches a program on a Unix socket by its URL', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'idunn-check-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const socket = join(directory, 'app.sock');
  const server = createServer((_, response) => response.end('hello')).listen(socket);
  t.after(() => server.close());
  await once(server, 'listening');
  const script = 'console.log(await (await fetch(process.env.IDUNN_CHECK_URL)).text()); process.exit(3)';
  const ended = await runCheck(node(script), { ...SETTING, address: { host: '', port: 0, socket } });
  assert.deepEqual(ended, { ending: 'exited', exitCode: 3, output: 'hello\n' });
});

test('a check that is late, is killed or cannot start has not passed', async () => {
  const atOnce = (_ms: number, then: () => void) => (setImmediate(then), () => {});
  assert.equal((await runCheck(node('setInterval(() => {}, 1000)'), { ...SETTING, after: atOnce })).ending, 'late');
  assert.equal((await runCheck(node('process.kill(process.pid, 9)'), SETTING)).exitCode, 137);
  assert.equal((await runCheck({ argv: ['/missing'], timeoutMs: 1 }, SETTING)).ending, 'unstarted');
});

test('long output keeps its last whole lines', async () => {
  const { output } = await runCheck(node('console.log("secret".repeat(9000) + "\\nlast")'), SETTING);
  assert.equal(output.trim(), 'last');
});
