import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { removeFleetGroups } from '@idunn/drivers';
import { freePorts } from '../../scripts/lib/fleet-files.mjs';
import { makeFleet } from './lib/fleet.ts';
import { secondServer } from './lib/second-server.ts';
import { NO_SSHD, startSshd } from './lib/sshd.ts';

const skip = NO_SSHD || (process.getuid?.() !== 0 && 'it needs root');

const APP = `import os, socket
from http.server import BaseHTTPRequestHandler, HTTPServer
class Page(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200); self.end_headers()
        self.wfile.write(f"{socket.gethostname()} {os.getuid()} {os.getpid()}".encode())
HTTPServer(("127.0.0.1", int(os.environ["PORT"])), Page).serve_forever()
`;

const COMMIT = 'git add -A; git -c user.name=Ada -c user.email=ada@example.org commit -qm Change';

/** A laptop that has added web2, and the clone of an app whose binding names that machine. */
async function laptopWithMachine(t: TestContext) {
  let endServerFirst = async (): Promise<unknown> => null;
  t.after(() => endServerFirst());
  const fleet = await makeFleet(t);
  const data = join(fleet.directory, 'data');
  const [web1, web2] = [await startSshd(t), await secondServer(t, join(fleet.work, 'web2'), data)];
  endServerFirst = () => web2.stop().then(() => removeFleetGroups(`${fleet.id}.web2`, null));
  const variables = { ...web1.identity('key'), IDUNN_FLEET: fleet.directory };
  for (const { authorizedKeys } of [web1, web2]) writeFileSync(authorizedKeys, readFileSync(`${web1.laptop}/key.pub`));
  appendFileSync(web1.knownHosts, readFileSync(web2.knownHosts));
  const clone = join(web1.laptop, 'shop');
  mkdirSync(clone);
  async function type(line: string, succeeds = true): Promise<string> {
    const { code, out, err } = await web1.start(variables, ['sh', '-ec', `cd shop; ${line}`]).ended;
    assert.equal(code === 0, succeeds, `${line}: ${out}${err}`);
    return out + err;
  }
  const { from: port } = await freePorts(randomInt(400, 800));
  const page = async (): Promise<string> => (await fetch(`http://127.0.0.1:${port + 2}`)).text();
  await fleet.daemon();

  const add = `idunn machine add ${web2.url}`;
  assert.match(await type(`${add} --yes --address 127.0.0.1:${port}`), /web2 is connected to 127\.0\.0\.1:\d+ by TLS/);
  writeFileSync(join(clone, 'app.py'), APP);
  writeFileSync(join(clone, 'Procfile'), 'web: python app.py\n');
  await type(`git init -qb main; ${COMMIT}; idunn init --port ${port + 2}; ${COMMIT}`);
  const binding = join(fleet.directory, 'bindings/shop.toml');
  const bind = (change: (text: string) => string): void =>
    writeFileSync(binding, change(readFileSync(binding, 'utf8')));
  bind((text) => `node = "web2"\n${text}`);
  return { type, page, bind, add, port, data };
}

test('a machine that is added by ssh asks once, runs an app with Redis, and is updated under it', {
  skip,
}, async (t) => {
  const { type, page, bind, add, port, data } = await laptopWithMachine(t);
  assert.match(await type(`${add} --address 127.0.0.2`, false), new RegExp(`Open TCP port ${port} `));
  // Only the daemon's machine has this origin.
  await type(`git clone -q --bare . ${data}/origin.git`);
  bind((text) => text.replace('push = true', `origin = "${data}/origin.git"\nref = "refs/heads/main"`));
  assert.match(await type('idunn up shop', false), /permission on web2 to run the services shop[^]*--yes/);
  await type('idunn add redis --yes; idunn up shop --yes');
  const before = await page();
  assert.match(before, /^web2\.example [1-9]/);

  assert.equal(JSON.parse(await type(`${add} --json`)).name, 'web2');
  assert.equal(await page(), before, 'the new agent has left the app running');
  await type('idunn backup shop-redis');
});

test('an added PostgreSQL has its console, backups and trials on that machine', { skip }, async (t) => {
  const { type, data } = await laptopWithMachine(t);
  await type(`idunn add postgres --yes; ${COMMIT}; idunn up --yes`);
  assert.equal(existsSync(join(data, 'shop-postgres')), false);
  const sql = (text: string): string => `idunn postgres shell shop --with-lease -c "${text}"`;
  await type(`${sql("CREATE TABLE notes AS SELECT 'kept' AS body")}; idunn backup shop; ${sql('DELETE FROM notes')}`);
  await type('idunn restore shop --latest');
  assert.match(await type(sql('TABLE notes')), /kept/);
  await type('idunn backup shop --try');
});
