// Rollouts and splits in a region of two machines. The commands are typed on the one that does not run the service.
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { commitAll } from '../../scripts/lib/ghostlight-source.mjs';
import { plainRegion } from './lib/plain-region.ts';
import { NO_REGION } from './lib/region.ts';
import { commitOn, NO_PROJECT_REGION, stageProjectRegion } from './lib/region-projects.ts';
import { until } from './lib/until.ts';

const PATIENTLY = { limitMs: 180_000, againMs: 1_000 };

const program = (version: string): string => `import os
from http.server import BaseHTTPRequestHandler, HTTPServer
class App(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(500 if "${version}" == "bad" and self.path == "/page" else 200)
        self.end_headers()
        self.wfile.write(b"${version}")
HTTPServer(("127.0.0.1", int(os.environ["PORT"])), App).serve_forever()
`;

const RECIPE = `schema = "idunn.recipe/v1"
target = "web"
artifact = [{ id = "app", path = "app.py", kind = "file" }]
health = { kind = "http", path = "/" }
[service]
artifact = "app"
interpreter = "python3"
required_environment = ["PORT"]
protocol = "http"
routed = true
`;

const binding = (first: string): string => `schema = "idunn.binding/v1"
target = "web"
source = { push = true, minimum_revision = "${first}", recipe = "web.toml" }
interpreter.python3.path = "/usr/bin/python3"
environment = { PORT = { slot = "endpoint-port" } }
endpoint = {}
rehearsal.replay = "warn"
route.listen = { host = "0.0.0.0", port = 8080 }
[region]
`;

test('a service with a recipe has rollouts and splits in a region', { skip: NO_REGION }, async (t) => {
  const { minio, clone, sh, machine } = await plainRegion(t);
  const [a, b] = [await machine('a', 11), await machine('b', 12)];
  async function commit(version: string): Promise<string> {
    await writeFile(join(clone, 'app.py'), program(version));
    return commitAll(clone, `Version ${version}`);
  }
  /** The versions that answer 40 requests to a machine. */
  async function versionsAt({ address }: typeof a): Promise<string> {
    const seen = new Set<string>();
    for (let count = 0; count < 40; count++) seen.add(await (await fetch(`http://${address}:8080/page`)).text());
    return [...seen].toSorted().join(' ');
  }
  async function visitedDuring(place: typeof a, command: Promise<string>): Promise<string> {
    const output = command.catch(String);
    let isOver = false;
    void output.then(() => (isOver = true));
    await until(
      () => versionsAt(place),
      () => isOver,
      { ...PATIENTLY, againMs: 100 },
    );
    return output;
  }

  await sh('git init -qb main');
  await writeFile(join(clone, 'web.toml'), RECIPE);
  await writeFile(join(a.fleet, 'bindings/web.toml'), binding(await commit('one')));
  await a.run(`region init ${minio.url} --machine a < ${minio.credentialsFile}`);
  await a.run('up web --from .');
  await a.run(`region code | ${b.command} region join --machine b`);
  await until(
    () => versionsAt(b).catch(String),
    (seen) => seen === 'one',
    PATIENTLY,
  );
  await b.run('rollout enable web --stages=50 --window=3s --by=request --min-requests=20');

  await t.test('the requests of the other machine abort a bad canary', async () => {
    await commit('bad');
    assert.match(await visitedDuring(b, b.run('up web --from .')), /rollout-broken/);
    assert.equal(await versionsAt(b), 'one');
  });

  await t.test('a move is refused during a split, and a drain aborts it', async () => {
    await commit('two');
    await b.run('up web --from . --split 50');
    assert.equal(await versionsAt(b), 'one two');
    await b.run('rollout split web 60');
    await assert.rejects(b.run('move web b'), /web has a split/);
    assert.match(await b.run('drain a --timeout 120'), /web → b +moved/);
    assert.equal(await versionsAt(a), 'one');
    const told = /split with \w+ was aborted, because a was drained/;
    assert.match(await a.run('status').catch(String), told);
    await assert.rejects(a.run('rollout status web'), told);
    await a.run('drain a --end');
  });

  await t.test('the next machine still has the stages, and promotes a good canary', async () => {
    assert.match(await readFile(join(b.fleet, 'bindings/web.toml'), 'utf8'), /policy = "web-canary"/);
    await visitedDuring(a, a.run('up web --from .'));
    assert.equal(await versionsAt(a), 'two');
    assert.match(await a.run('rollout status web'), /promoted/);
  });
});

/** Its page says which version it is, and each deployment migrates its volume. */
const shop = (version: string) => ({
  'compose.yaml': `services:
  migrate:
    image: busybox
    volumes: ["schema:/schema"]
    command: [sh, -c, 'echo ${version} >> /schema/versions']
  web:
    image: busybox
    init: true
    restart: always
    ports: ["127.0.0.1:8080:80"]
    depends_on: { migrate: { condition: service_completed_successfully } }
    volumes: ["schema:/schema:ro"]
    command:
      - sh
      - -c
      - mkdir /tmp/www; echo ${version} > /tmp/www/index.html; ln -s /schema/versions /tmp/www;
        exec httpd -f -h /tmp/www
volumes: { schema: {} }
`,
});

test('a project’s split is copied, and a failover starts the old version', { skip: NO_PROJECT_REGION }, async (t) => {
  const stage = await stageProjectRegion(t, { dockers: ['debian', 'debian'], powerSwitch: true });
  const [web1, web2] = [stage.host('web1'), stage.host('web2')];
  const directory = await commitOn(web1, 'shop', shop('one'));
  await web1.sh('idunn up shop --yes --allow-root --website web:80', { directory });
  await web1.sh(`sed -i '/^\\[state]$/a shared_writers = true' /etc/idunn/bindings/shop.toml; idunn region add shop`);
  await stage.safeOn(web1, 'shop');
  const pages = (): Promise<string> =>
    web2.sh('for _ in $(seq 30); do curl -sS localhost:8080; done | sort -u | xargs').catch(String);
  const claim = async (): Promise<string> => [...(await stage.objects('claims/')).values()].join();

  await web2.sh('idunn rollout enable shop --by=request');
  await commitOn(web1, 'shop', shop('two'));
  await web1.sh('idunn up shop --split 50', { directory });
  await until(pages, (seen) => seen.trim() === 'one two', PATIENTLY);
  await until(claim, (text) => text.includes('"rollout"') && !text.includes('"pinned"'), PATIENTLY);

  await web1.powerOff();
  await until(pages, (seen) => seen.trim() === 'one', { ...PATIENTLY, limitMs: 300_000 });
  assert.match(await web2.sh('curl -sSf localhost:8080/versions'), /two/, 'the copy has what the canary wrote');
  assert.match(await web2.sh('idunn status || true'), /split with \w+ was aborted, because shop failed over from web1/);
  assert.match(await web2.sh('idunn env set shop THEME=dark 2>&1'), /Idunn did not run migrate/);
  assert.match(await web2.sh('curl -sSf localhost:8080/versions'), /two\s*$/, 'no older migration has run');
});
