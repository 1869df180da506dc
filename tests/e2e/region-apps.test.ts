import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import type { GraphAnswer, RegionAnswer } from '@idunn/client';
import { COMMIT, declareEnded, serviceIn, stageRegion } from '../../proofs/lib/region/stage.ts';
import { type Host, NO_REGION } from './lib/region.ts';

const PORTS = { docs: 8_081, api: 8_082, shop: 8_083, rival: 8_084 } as const;
type Name = keyof typeof PORTS;

/** Answers with its arguments and what its providers say. Like many apps, it exits if they are not there at first. */
const PROGRAM = `import os
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.request import urlopen

def ask():
    return " ".join(urlopen(os.environ[name]).read().decode() for name in ("SEARCH", "MAIL") if name in os.environ)

class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        body = (self.path[1:] or ask()).encode()
        self.send_response(200)
        self.send_header("content-length", len(body))
        self.end_headers()
        self.wfile.write(body)

ask()
HTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
`;

const serviceRecipe = (relations: string, variables = ''): string => `${relations}
artifact = [{ id = "app", path = "public", kind = "directory" }]
health = { kind = "http", path = "/up" }
[service]
artifact = "app"
path = "app.py"
interpreter = "python3"
required_environment = ["PORT", ${variables}]
protocol = "http"
routed = true
error_pages = "."
`;
const serviceBinding = (name: Name, more: string): string => `interpreter.python3.path = "/usr/bin/python3"
workload.user = "${name}"
endpoint = {}
environment.PORT = { slot = "endpoint-port" }
${more}`;
const url = (of: string): string =>
  `"http://{dependency-host:${of}}:{dependency-port:${of}}/{dependency-secret:${of}}"`;
const both = (line: (name: string) => string): string => ['search', 'mail'].map(line).join(', ');

const APPS: Readonly<Record<Name, { readonly recipe: string; readonly binding: string }>> = {
  docs: {
    recipe: 'artifact = [{ id = "site", path = "public", kind = "directory" }]\nstatic_release.artifact = "site"',
    binding: 'workload.driver = "static-release"',
  },
  api: {
    recipe: serviceRecipe(`capability = [${both((one) => `{ name = "${one}", schema = "${one}/1" }`)}]`),
    binding: serviceBinding(
      'api',
      `capabilities = ["search", "mail"]
secret.mail.file = "/root/mail-token"
credential = [${both((one) => `{ capability = "${one}", secret = "${one}", targets = ["shop"] }`)}]`,
    ),
  },
  shop: {
    recipe: serviceRecipe(
      `dependency = [{ kind = "external", capability = "s3", schema = "s3/1" },
${both((one) => `{ kind = "bootstrap", capability = "${one}", schema = "${one}/1" }`)}]`,
      '"SEARCH", "MAIL"',
    ),
    binding: serviceBinding(
      'shop',
      `uses = ["search", "mail"]\nenvironment.SEARCH = ${url('search')}\nenvironment.MAIL = ${url('mail')}`,
    ),
  },
  rival: { recipe: serviceRecipe('conflicts = ["api"]'), binding: serviceBinding('rival', 'peers = ["api"]') },
};

/** Only this host has the repository and the binding. No member keeps a warm copy. */
async function bind(host: Host, name: Name, more = ''): Promise<void> {
  const directory = `/opt/${name}`;
  await mkdir(host.path(`${directory}/public`), { recursive: true });
  const files = {
    'recipe.toml': `schema = "idunn.recipe/v1"\ntarget = "${name}"\n${APPS[name].recipe}\n`,
    'public/app.py': PROGRAM,
    'public/index.html': 'first',
    'public/maintenance.html': `${name} is closed`,
  };
  for (const [file, text] of Object.entries(files)) await writeFile(host.path(`${directory}/${file}`), text);
  const commit = (await host.sh(`git init -qb main; ${COMMIT}; git rev-parse HEAD`, { directory })).trim();
  const binding = `schema = "idunn.binding/v1"
target = "${name}"
source = { origin = "${directory}", ref = "refs/heads/main", minimum_revision = "${commit}", recipe = "recipe.toml" }
route.listen = { host = "0.0.0.0", port = ${PORTS[name]} }
region.warm_copies = 0
${APPS[name].binding}
${more}
`;
  await writeFile(host.path(`/etc/idunn/bindings/${name}.toml`), binding);
  await host.sh('idunn setup --yes');
}

const curl = (name: Name): string => `curl -sm 60 -w ' %{http_code}\\n' localhost:${PORTS[name]}`;
const get = async (host: Host, name: Name): Promise<string> => (await host.sh(curl(name))).trim();

async function refusalOf(host: Host, ...words: string[]): Promise<string> {
  const { out, err } = await host.run(['idunn', ...words]);
  return out + err;
}

const allServeOn = (home: string, view: RegionAnswer): boolean =>
  ['docs', 'api', 'shop'].every((name) => {
    const service = serviceIn(view, name);
    return service?.home === home && service.state === 'serving' && service.settled;
  });

test('a site, maintenance and dependencies in a region', { skip: NO_REGION }, async (t) => {
  const stage = await stageRegion(t, { hosts: 2 });
  const [web1, web2] = [stage.host('web1'), stage.host('web2')];
  const everywhere = (name: Name): Promise<readonly string[]> => Promise.all(stage.hosts.map((one) => get(one, name)));
  const routed = (name: Name): Promise<unknown> =>
    Promise.all(stage.hosts.map((host) => host.sh(`${curl(name)} --retry 30 --retry-delay 1 --retry-all-errors -f`)));
  const graphOf = async (host: Host, name: Name) =>
    (JSON.parse(await host.sh(`idunn graph ${name} --json`)) as GraphAnswer).targets;

  await t.test('any member deploys and rolls back a site, and every router serves it', async () => {
    await bind(web1, 'docs');
    await web1.sh('idunn up docs');
    await routed('docs');
    await web1.sh(`printf second > public/index.html; ${COMMIT}`, { directory: '/opt/docs' });
    await web2.sh('idunn up docs');
    assert.deepEqual(await everywhere('docs'), ['second 200', 'second 200']);
    await web2.sh('idunn rollback docs');
    assert.deepEqual(await everywhere('docs'), ['first 200', 'first 200']);
  });

  await t.test('a service gets the address and the secrets of a provider on another member', async () => {
    await web1.sh('umask 077; printf from-a-file > /root/mail-token');
    await bind(web1, 'api');
    await web1.sh('printf stored | idunn secret set api search; idunn up api');
    const s3 = `name = "s3", schema = "s3/1", endpoint = "${new URL(stage.minio.url).host}", health.kind = "tcp"`;
    await bind(web2, 'shop', `external_capability = [{ ${s3} }]`);
    await web2.sh('idunn up shop');
    await routed('shop');
    assert.deepEqual(await everywhere('shop'), ['stored from-a-file 200', 'stored from-a-file 200']);
    assert.deepEqual(
      (await graphOf(web1, 'shop')).map(({ target, ready }) => `${target} ${ready}`),
      ['shop true', 'api true'],
    );
  });

  await t.test('a conflict and a provider in use are seen from another member', async () => {
    await bind(web2, 'rival');
    assert.match(await refusalOf(web2, 'up', 'rival'), /conflicts with api/);
    assert.match(await refusalOf(web2, 'remove', 'api', '--confirm', 'api'), /api is needed by shop/);
  });

  await t.test('a command keeps its order across members, and a provider that is down stays down', async () => {
    assert.match(await web1.sh('idunn down api shop'), /shop[^]*api/);
    assert.match(await refusalOf(web1, 'up', 'shop'), /stays down until it is named/);
    assert.match(await refusalOf(web1, 'up', 'shop', 'api', '--detach'), /must wait for a service on another machine/);
    await web2.sh('idunn up shop api');
    assert.equal(await get(web1, 'shop'), 'stored from-a-file 200');
  });

  await t.test('a drain fails no request to the site, and a provider stays in maintenance', async () => {
    assert.doesNotMatch(await web2.sh('idunn maintenance on api'), /may not hold/);
    assert.deepEqual(await everywhere('api'), ['api is closed 503', 'api is closed 503']);
    const answers = await web2.sh(`idunn drain web1 --timeout 180 >&2 & drain=$!
while kill -0 $drain 2>/dev/null; do ${curl('docs')}; done
wait $drain`);
    assert.deepEqual([...new Set(answers.trim().split('\n'))], ['first 200']);
    await stage.until('all serve on web2', (view) => allServeOn('web2', view));
    assert.deepEqual(await everywhere('api'), ['api is closed 503', 'api is closed 503']);
    await web1.sh('idunn maintenance off api; idunn drain web1 --end');
    assert.deepEqual(await everywhere('shop'), ['stored from-a-file 200', 'stored from-a-file 200']);
    assert.match(await refusalOf(web1, 'rollback', 'docs'), /no earlier release/);
  });

  await t.test('all three fail over, and maintenance holds whether it began before the death or after', async () => {
    await web1.sh('idunn maintenance on shop');
    await web2.powerOff();
    assert.match(await web1.sh('idunn maintenance on docs'), /may not hold on every machine yet. web2/);
    assert.match(await get(web1, 'docs'), /Down for maintenance[^]* 503$/);
    await stage.until('web2 is silent', ({ machines }) => machines.some(({ state }) => state === 'silent'));
    assert.equal((await graphOf(web1, 'api'))[0]?.ready, false);
    await declareEnded(stage, web2);
    await stage.until('all serve on web1', (view) => allServeOn('web1', view));
    assert.deepEqual([await get(web1, 'shop'), (await get(web1, 'docs')).slice(-3)], ['shop is closed 503', '503']);
    await web1.sh('idunn maintenance off shop; idunn maintenance off docs');
    assert.deepEqual([await get(web1, 'shop'), await get(web1, 'docs')], ['stored from-a-file 200', 'first 200']);
  });

  await t.test('the old home comes back without the maintenance, and gives up the site', async () => {
    await web2.reboot('power-cut');
    await routed('shop');
    await web1.sh('idunn up docs');
    assert.deepEqual(await everywhere('docs'), ['second 200', 'second 200']);
    await web1.sh('idunn move shop web2 --timeout 180');
    assert.deepEqual(await everywhere('shop'), ['stored from-a-file 200', 'stored from-a-file 200']);
  });

  await t.test('R1: after a boot without the bucket and the others, a site’s last home serves nothing', async () => {
    await Promise.all([stage.minio.stop(), web2.powerOff()]);
    await web1.reboot('power-cut');
    await stage.until('its daemon is back', () => true);
    const { out } = await web1.run(['sh', '-c', `${curl('docs')} --retry 10 --retry-delay 1 --retry-all-errors`]);
    assert.match(out, / 503\n$/);
    await stage.minio.start();
    await web1.sh(`${curl('docs')} --retry 90 --retry-delay 1 --retry-all-errors -f`);
  });
});
