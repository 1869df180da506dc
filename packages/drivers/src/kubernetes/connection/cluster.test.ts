import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { MachineSilent } from '@idunn/authority';
import { systemClock, type Timers } from '@idunn/kernel';
import { askThrough } from '../pods/proxy.ts';
import { Cluster } from './cluster.ts';
import { ANSWER_MS } from './transport.ts';
import { WATCH_MS } from './watch.ts';

const pod = (name: string, version: number) => ({ metadata: { name, resourceVersion: String(version) } });

/** A server that lists one pod on each page, and a cluster whose timers fire only when the test says so. */
async function connected(t: TestContext) {
  const world = { pods: [pod('a', 1), pod('b', 2)], status: 200, isMute: false, expiries: 1 };
  const watches: { readonly from: string | null; readonly answer: ServerResponse }[] = [];
  const server = createServer(({ url = '', headers }, answer) => {
    const { pathname, searchParams: query } = new URL(url, 'http://server');
    const [isPods, page] = [pathname.endsWith('/pods'), Number(query.get('continue'))];
    if (world.isMute) return;
    if (world.status !== 200) return void answer.writeHead(world.status).end('{"message":"Unauthorized"}');
    if (pathname.includes('/proxy')) return void answer.end(`${headers.host}${url}`);
    if (query.has('watch') && isPods) watches.push({ from: query.get('resourceVersion'), answer });
    if (query.has('watch')) return answer.flushHeaders();
    if (page > 0 && world.expiries-- > 0) return void answer.writeHead(410).end();
    const all = isPods ? world.pods : [];
    const metadata = { ...world.pods.at(-1)?.metadata, continue: page + 1 < all.length ? String(page + 1) : '' };
    answer.end(JSON.stringify({ metadata, items: all.slice(page, page + 1) }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const directory = await mkdtemp(join(tmpdir(), 'idunn-kube-'));
  const [kubeconfig, host] = [join(directory, 'config'), `127.0.0.1:${(server.address() as AddressInfo).port}`];
  await writeFile(
    kubeconfig,
    `current-context: c
contexts: [{ name: c, context: { cluster: c, user: c } }]
clusters: [{ name: c, cluster: { server: "http://${host}", insecure-skip-tls-verify: true } }]
users: [{ name: c, user: { token: t } }]`,
  );
  const pending = new Set<{ readonly ms: number; readonly fire: () => void }>();
  const timers: Timers = {
    after(ms, fire) {
      const timer = { ms, fire };
      pending.add(timer);
      return () => void pending.delete(timer);
    },
  };
  const settings = { kubeconfig, namespace: 'shop' };
  const cluster = new Cluster({ name: 'prod', fleet: 'f', settings, clock: systemClock(), timers, log: () => {} });
  t.after(async () => {
    cluster.close();
    server.close().closeAllConnections();
    await rm(directory, { recursive: true });
  });
  function fire(isDue: (ms: number) => boolean): void {
    for (const timer of [...pending].filter(({ ms }) => isDue(ms))) if (pending.delete(timer)) timer.fire();
  }
  /** Skips the pauses up to `skipMs` until the check passes. */
  const until = (check: () => void, skipMs = 5_000) =>
    t.waitFor(() => (fire((ms) => ms <= skipMs), check()), { interval: 2, timeout: 60_000 });
  const has = (...names: string[]) =>
    until(() =>
      assert.deepEqual(
        cluster
          .cached('pods')
          .all()
          .map(({ metadata }) => metadata.name),
        names,
      ),
    );
  const watchesFrom = (...versions: string[]) =>
    until(() =>
      assert.deepEqual(
        watches.map(({ from }) => from),
        versions,
      ),
    );
  const tell = (type: string, object: object) => watches.at(-1)?.answer.write(`${JSON.stringify({ type, object })}\n`);
  await watchesFrom('2');
  return { cluster, host, world, watches, fire, until, has, watchesFrom, tell };
}

test('a list reads every page, also after its snapshot expired, and a watch continues from a bookmark', async (t) => {
  const { watches, has, watchesFrom, tell } = await connected(t);
  await has('a', 'b');
  tell('DELETED', pod('a', 3));
  tell('BOOKMARK', pod('', 9));
  watches[0]?.answer.end();
  await watchesFrom('2', '9');
  await has('b');
});

test('after 410 Gone the kind is listed again, and what was missed is reported without a silence', async (t) => {
  const { cluster, world, watchesFrom, tell } = await connected(t);
  const heard: string[] = [];
  cluster.onChange((_kind, { metadata }) => heard.push(metadata.name));
  cluster.onStanding(() => heard.push('standing'));
  world.pods = [pod('b', 2), pod('c', 7)];
  tell('ERROR', { code: 410 });
  await watchesFrom('2', '7');
  assert.deepEqual(heard, ['a', 'c']);
});

test('a watch that outlasts its time is opened again, and one that misses a write ends the session', async (t) => {
  const { cluster, world, fire, has, watchesFrom } = await connected(t);
  fire((ms) => ms > WATCH_MS);
  await watchesFrom('2', '2');
  world.pods = [pod('c', 7)];
  const shown = cluster.shows(() => cluster.cached('pods').get('c') !== undefined);
  fire((ms) => ms === ANSWER_MS);
  await assert.rejects(shown, MachineSilent);
  await has('c');
});

test('K4: nothing is read while the server is mute or refuses the token', async (t) => {
  const { cluster, world, until, has } = await connected(t);
  world.isMute = true;
  await until(() => assert.throws(() => cluster.cached('pods'), MachineSilent), ANSWER_MS);
  Object.assign(world, { isMute: false, status: 401 });
  await until(() => assert.match(JSON.stringify(cluster.standing()), /Unauthorized/));
  Object.assign(world, { status: 200, pods: [pod('c', 1)] });
  await has('c');
});

test('a probe stays below its pod, and names no other host to a server that may be a gateway', async (t) => {
  const { cluster, host } = await connected(t);
  const call = { path: '/../%2e%2e/up?full=1', headers: { host: 'shop.example.org' } };
  const text = `${host}/api/v1/namespaces/shop/pods/a:80/proxy/up?full=1`;
  assert.partialDeepStrictEqual(await askThrough(cluster, ['pods', 'a:80'], call, ANSWER_MS), { text });
});
