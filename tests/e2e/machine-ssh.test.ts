import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { removeFleetGroups } from '@idunn/drivers';
import { freePorts } from '../../scripts/lib/fleet-files.mjs';
import { makeFleet } from './lib/fleet.ts';
import { secondServer } from './lib/second-server.ts';
import { NO_SSHD, startSshd } from './lib/sshd.ts';

const skip = NO_SSHD || (process.getuid?.() !== 0 && 'it needs root');

const APP = `import os, socket, sys
from http.server import BaseHTTPRequestHandler, HTTPServer
class Page(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200); self.end_headers()
        self.wfile.write(f"{socket.gethostname()} {sys.prefix} {os.getuid()} {os.getpid()}".encode())
HTTPServer(("127.0.0.1", int(os.environ["PORT"])), Page).serve_forever()
`;

test('a laptop adds a machine by ssh, and runs an app with its language and servers there', { skip }, async (t) => {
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
    t.diagnostic(`$ ${line}\n${out}${err}`);
    return out + err;
  }
  const commit = 'git add -A; git -c user.name=Ada -c user.email=ada@example.org commit -qm Change';
  const { from: port } = await freePorts(randomInt(400, 800));
  const page = async (): Promise<string> => (await fetch(`http://127.0.0.1:${port + 2}`)).text();
  await fleet.daemon();

  const add = `idunn machine add ${web2.url} --yes`;
  assert.match(await type(`${add} --address 127.0.0.1:${port}`), /web2 is connected to 127\.0\.0\.1:\d+ by TLS/);
  assert.match(await type(`${add} --address 127.0.0.1:${port + 1}`, false), new RegExp(`Open TCP port ${port + 1} `));

  const files = { 'app.py': APP, '.python-version': '3.10\n', Procfile: 'web: python app.py\n' };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(clone, name), text);
  await type(`git init -q; ${commit}; idunn init --port ${port + 2}; ${commit}`);
  const binding = join(fleet.directory, 'bindings/shop.toml');
  writeFileSync(binding, `node = "web2"\n${readFileSync(binding, 'utf8')}`);
  assert.match(await type('idunn up', false), /permission on web2 to run the services shop.*tools[^]*--yes/);
  await type('idunn up --yes');
  assert.match(await page(), /^web2\.example \/var\/lib\/idunn-agent\/releases\/tools\/python-3\.10\S+ [1-9]/);

  await type(`idunn add redis --yes; idunn add postgres --yes; ${commit}; idunn up --new-state --yes`);
  assert.equal(existsSync(join(data, 'shop-postgres')), false);
  const sql = (text: string): string => `echo "${text}" | idunn postgres shell shop`;
  const redis = (words: string): string => `idunn exec shop-redis -- sh -c 'redis-cli -p $PORT ${words}'`;
  await type(`${sql("CREATE TABLE notes AS SELECT 'kept' AS body")}; ${redis('set cart full')}; idunn backup shop`);
  await type(`${sql('DELETE FROM notes')}; ${redis('del cart')}; idunn restore shop --latest --with-parts`);
  assert.match(await type(`${sql('TABLE notes')}; ${redis('get cart')}`), /kept[^]*full/);
  await type('idunn backup shop --try');

  const before = await page();
  assert.equal(JSON.parse(await type(`${add} --json`)).name, 'web2');
  assert.equal(await page(), before, 'the new agent has left the app running');
  await type('idunn backup shop; idunn env set shop COLOUR=red; idunn rollback shop');
});
