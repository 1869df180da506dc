import assert from 'node:assert/strict';
import { realpathSync, statSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { killIn } from './lib/kill-in.ts';

/** Longer than the hold that a plan has by default. */
const START_MS = 3_000;

/** It finishes its open requests on SIGTERM. With `failsLive` it passes its rehearsal, and exits on the real state. */
const service = (version: number, failsLive = false): string => `import { createServer } from 'node:http';
import { statSync } from 'node:fs';
const [port, kept] = process.argv.slice(2);
if (${failsLive} && String(statSync(kept).ino) === process.env.LIVE_INODE) process.exit(1);
const server = createServer((request, response) => {
  if (request.url === '/') return response.end('${version}');
  response.write('begun ');
  setTimeout(() => response.end('whole'), Number(request.url.slice(1)));
  response.once('close', () => void (server.listening || process.exit(0)));
});
setTimeout(() => server.listen(Number(port), '127.0.0.1'), ${START_MS});
process.on('SIGTERM', () => server.close(() => process.exit(0)));
`;

/** Asks without a break while `work` runs; answers its result and the statuses other than 200. */
async function underLoad<T>(url: string, work: () => Promise<T>): Promise<[T, unknown[]]> {
  const failed: unknown[] = [];
  const enough = new AbortController();
  const asking = (async () => {
    while (!enough.signal.aborted) {
      const answer = await fetch(`${url}/20`).catch(() => null);
      await answer?.text().catch(() => failed.push('cut'));
      if (answer?.status !== 200) failed.push(answer?.status);
    }
  })();
  const result = await work().finally(() => enough.abort());
  await asking;
  return [result, failed];
}

test('with default settings a slow start fails no request', async (t) => {
  const fleet = await makeFleet(t);
  let pid = await fleet.daemon();
  const port = Number(new URL(fleet.url).port) + 19;
  const url = `http://127.0.0.1:${port}`;
  const root = join(fleet.work, 'slow');
  await mkdir(join(root, 'kept'), { recursive: true });
  await addAttended(fleet, {
    target: 'slow',
    files: { 'slow.mjs': service(1) },
    service: `path = "slow.mjs"
interpreter = "node"
args = ["{endpoint-port}", "{state-path:kept}"]
required_environment = ["LIVE_INODE"]
protocol = "http"
routed = true`,
    health: 'kind = "http"\npath = "/"',
    recipe: '\n[state]\nschema = "slow/1"\n\n[[state.store]]\nid = "kept"\nkind = "files"\npath = "kept"\n',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port,
    binding: `\n[state]\nroot = "${root}"\n\n[environment]\nLIVE_INODE = "${statSync(join(root, 'kept')).ino}"\n`,
  });
  const file = join(fleet.directory, 'bindings/slow.toml');
  const bind = async (from: string, to: string) => writeFile(file, (await readFile(file, 'utf8')).replace(from, to));
  await bind('drain_ms = 1000', '');
  assert.equal((await fleet.up('slow')).code, 0);

  await t.test('in a deployment, which says its pause and lets a slow download finish first', async () => {
    await fleet.commit({ 'slow/slow.mjs': service(2) });
    const download = await fetch(`${url}/${START_MS + 12_000}`);
    const [{ out }, failed] = await underLoad(url, () => fleet.idunn('up', 'slow'));
    assert.deepEqual([failed, await download.text()], [[], 'begun whole']);
    assert.match(out, /expected pause [\d.]+ s[^]*✔ admitted.* 0 failed/);
  });

  await t.test('in a restart', async () => {
    const [{ code }, failed] = await underLoad(url, () => fleet.idunn('restart', 'slow'));
    assert.deepEqual([code, failed], [0, []]);
  });

  await t.test('on the way back from a build that fails on the real state', async () => {
    await fleet.commit({ 'slow/slow.mjs': service(3, true) });
    const [{ outcome }, failed] = await underLoad(url, () => fleet.up('slow'));
    assert.deepEqual([outcome.outcome, failed], ['rolled-back', []]);
  });

  await t.test('when the daemon dies in the handover, and the next one reports the held requests', async () => {
    await fleet.commit({ 'slow/slow.mjs': service(4) });
    const [{ outcome }, failed] = await underLoad(url, async () => {
      await killIn(fleet, { pid, target: 'slow', phase: 'write-lease-granted', operation: 'killed' });
      pid = await fleet.daemon();
      return fleet.up('slow', '--operation-id', 'killed');
    });
    assert.deepEqual([outcome.outcome, failed, outcome.requests.held > 0], ['admitted', [], true]);
  });

  await t.test('but a hold_ms of the binding stays, and the deployment warns and has no tick', async () => {
    await bind('[route]', '[route]\nhold_ms = 2000');
    assert.match((await fleet.idunn('plan', 'slow')).out, /requests wait at most 2.00 s/);
    const [{ code, out }, failed] = await underLoad(url, () => fleet.idunn('up', 'slow'));
    assert.deepEqual([code, failed.includes(503)], [0, true]);
    assert.match(out, /so requests will fail[^]*! admitted[^]*failed: .*route.hold_ms in bindings\/slow.toml/);
  });
});
