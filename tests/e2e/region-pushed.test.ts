// Two daemons in network namespaces of their own, and a clone whose commits are pushed.
import assert from 'node:assert/strict';
import { appendFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { commitAll } from '../../scripts/lib/ghostlight-source.mjs';
import { IDUNN } from './lib/fleet.ts';
import { plainRegion } from './lib/plain-region.ts';
import { NO_REGION } from './lib/region.ts';
import { until } from './lib/until.ts';

const program = (version: number): string => `import os
from http.server import BaseHTTPRequestHandler, HTTPServer
class App(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(("${version}" + os.environ.get("MARK", "")).encode())
HTTPServer(("127.0.0.1", int(os.environ["PORT"])), App).serve_forever()
`;

const recipe = (target: string): string => `schema = "idunn.recipe/v1"
target = "${target}"
artifact = [{ id = "app", path = "app.py", kind = "file" }]
health = { kind = "http", path = "/" }
[service]
artifact = "app"
interpreter = "python3"
required_environment = ["PORT"]
protocol = "http"
routed = true
`;

const binding = (target: string, port: number, source: string): string => `schema = "idunn.binding/v1"
target = "${target}"
source = { ${source}, recipe = "${target}.toml" }
interpreter.python3.path = "/usr/bin/python3"
environment = { PORT = { slot = "endpoint-port" } }
endpoint = {}
route.listen = { host = "0.0.0.0", port = ${port} }
`;

const ACME = '[acme]\ndirectory = "https://acme.invalid"\nagree_to_terms = true\n';
/** Stands in for ssh once a has died. */
const ssh = (work: string): string => `#!/bin/sh
case "$*" in *root@b*) cd /; IDUNN_FLEET=${work}/b exec ${process.execPath} ${IDUNN} bridge ;; esac
exit 255
`;

test('pushed commits, the previous version and links travel with a service', { skip: NO_REGION }, async (t) => {
  const { work, minio, clone, idunn, sh, machine } = await plainRegion(t);
  const [a, b] = [await machine('a', 11, ACME), await machine('b', 12)];
  const live = async (port = 8_080): Promise<string> => (await fetch(`http://${b.address}:${port}`)).text();
  async function commit(version: number): Promise<string> {
    await writeFile(join(clone, 'app.py'), program(version));
    return commitAll(clone, `Version ${version}`);
  }

  await sh('git init -qb main');
  for (const target of ['web', 'api']) await writeFile(join(clone, `${target}.toml`), recipe(target));
  const first = `minimum_revision = "${await commit(1)}"`;
  await sh(`git clone -q --bare . ${work}/origin`);
  const origin = `origin = "${work}/origin", ref = "refs/heads/main", ${first}`;
  await writeFile(join(a.fleet, 'bindings/api.toml'), binding('api', 8_081, origin));
  await writeFile(join(a.fleet, 'bindings/web.toml'), binding('web', 8_080, `push = true, ${first}`));
  await appendFile(join(a.fleet, 'bindings/web.toml'), 'link.api = { service = "api", port = 8081 }\n');
  await a.run('up api');
  await a.run('up web --from .');
  await commit(2);
  await a.run('up web --from .');

  await t.test('three commands move it, without an address or an edit', async () => {
    await a.run(`region init ${minio.url} --machine a < ${minio.credentialsFile}`);
    await a.run(`region code | ${b.command} region join --machine b`);
    assert.match(await sh(`cat ${b.fleet}/fleet.toml`), /acme\.invalid/);
    await assert.rejects(a.run('move web c'), /no (?:member|machine)/);
    assert.match(await a.run('move web b --timeout 60'), /Deploying api[^]*Deploying web[^]*web → b +moved/);
    assert.equal(await live(), '2');
  });

  await t.test('a rollback builds a version from before the region again', async () => {
    assert.match(await a.run('rollback web'), /Building its commit/);
    assert.equal(await live(), '1');
  });

  await t.test('back on the first machine, a plain up keeps the commit that the other one got', async () => {
    await commit(3);
    await a.run('up web --from .');
    await a.run('move web a --timeout 60');
    await a.run('up web');
    await a.run('env set web MARK=x');
    assert.equal(await live(), '3x');
  });

  await t.test('after a failover, the clone reaches the other machine, and every change works', async () => {
    await a.run('env set web MARK=y');
    const slowly = { againMs: 500 };
    await until(
      () => sh(`cat ${b.fleet}/bindings/web.toml`),
      (text) => text.includes('"y"'),
      slowly,
    );
    await a.plug(false);
    await sh(`mv ${work}/origin ${work}/gone`);
    const facts = await until(
      () => b.client.askRegion({ action: 'end-facts', machine: 'a' }),
      (one) => one.ok,
      slowly,
    );
    const { runs, beat } = facts.ok ? facts.value : assert.fail();
    assert.ok((await b.client.askRegion({ action: 'ended', machine: 'a', runs, beat })).ok);
    await until(
      () => b.client.region(),
      (view) => view.ok && view.value.services.every(({ home, state }) => home === 'b' && state === 'serving'),
      slowly,
    );
    assert.equal(await live(), '3y');
    await writeFile(join(work, 'ssh'), ssh(work), { mode: 0o755 });
    await sh('git config idunn.host ssh://root@a; git config idunn.ssh://root@a.member ssh://root@b');
    const laptop = (words: string): Promise<string> => sh(`PATH=${work}:$PATH ${idunn} ${words}`);
    assert.match(await laptop('rollback web'), /a does not answer, so this goes to b/);
    assert.equal(await live(), '3x');
    await commit(4);
    await laptop('up web --from .');
    assert.equal(await live(), '4y');
    await laptop('env set api MARK=z');
    assert.equal(await live(8_081), '1z');
    await laptop('up api --from .');
    await sh(`mv ${work}/gone ${work}/origin`);
    await assert.rejects(b.run('up api'), /lacks that commit/);
    await assert.rejects(laptop('up other'), /did not reach ssh:\/\/root@a/);
  });
});
