import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFile, mkdir, readdir, readFile, realpath, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Fleet, makeFleet, refusalOf } from './lib/fleet.ts';
import { NO_PODMAN, serveImages, startPodman } from './lib/podman.ts';

const PREVIEW = 'preview_of = "ghostlight"';
const NO_ROOT = process.geteuid?.() !== 0 && 'previews need a root daemon';

/** A fleet whose ordinary service runs, and a package mirror on this machine. */
async function besideProduction(t: TestContext, fleet: Fleet) {
  await fleet.daemon();
  assert.equal((await fleet.up('ghostlight')).outcome.outcome, 'admitted');
  const server = createServer((_, answer) => answer.end()).listen(0, '127.0.0.1');
  t.after(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const binding = await readFile(join(fleet.directory, 'bindings/ghostlight.toml'), 'utf8');
  const source = binding.match(/^(?:origin|ref|minimum_revision) = .*/gm)?.join('\n');
  return {
    mirror: `http://localhost:${(server.address() as AddressInfo).port}`,
    port: Number(new URL(fleet.url).port),
    bind: (target: string, top: string, tables: string) =>
      writeFile(
        join(fleet.directory, `bindings/${target}.toml`),
        `schema = "idunn.binding/v1"\ntarget = "${target}"\n${top}\n[source]\n${source}\n` +
          `recipe = "${target}.toml"\n${tables}`,
      ),
    deploy: async (target: string): Promise<void> => {
      const { outcome } = await fleet.up(target);
      assert.equal(outcome.outcome, 'admitted', JSON.stringify(outcome.refusal));
    },
  };
}

async function pathsOf(directory: string): Promise<readonly string[]> {
  return readdir(directory, { recursive: true });
}

/** Removes a target, and returns the paths of the fleet that still name it. */
async function leftAfterRemoval(fleet: Fleet, target: string): Promise<readonly string[]> {
  const { code, out, err } = await fleet.idunn('remove', target, '--delete-state', '--confirm', target, '--no-backup');
  assert.equal(code, 0, out + err);
  const own = await Promise.all(['cache', 'releases', 'logs', 'state'].map((one) => pathsOf(join(fleet.work, one))));
  return own.flat().filter((path) => path.includes(target));
}

const PROBE = `import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { request } from 'node:http';
const [file, port, mirror] = process.argv.slice(2);
const works = (attempt) => Promise.resolve().then(attempt).then(() => true, () => false);
const opened = (socket) => new Promise((resolve, reject) => socket.on('connect', resolve).on('error', reject));
const proxy = new URL(process.env.HTTP_PROXY ?? 'http://127.0.0.1:' + port);
const tunnel = (path) => new Promise((resolve, reject) => {
  if (!process.env.HTTP_PROXY) return resolve(opened(connect(port, path.split(':')[0])));
  const through = { method: 'CONNECT', path, createConnection: () => connect(proxy.port, proxy.hostname) };
  request(through).on('connect', ({ statusCode }) => (statusCode === 200 ? resolve() : reject())).end();
});
const found = {
  file: await works(() => readFileSync(file)),
  port: await works(() => opened(connect(port, '127.0.0.1'))),
  byProxy: await works(() => tunnel('127.0.0.1:' + port)),
  byName: await works(() => tunnel('localhost:' + port)),
  mirror: await works(async () => (await fetch(mirror)).ok || Promise.reject()),
};
mkdirSync('public');
writeFileSync('public/index.html', JSON.stringify(found));
process.exit();
`;

test('a preview’s steps reach neither the files nor the port of a service', { skip: NO_ROOT }, async (t) => {
  const fleet = await makeFleet(t);
  const { mirror, port, bind, deploy } = await besideProduction(t, fleet);
  const node = await realpath(process.execPath);
  const file = join(fleet.repository, 'deployment/idunn/recipe.toml');
  const argv = JSON.stringify(['node', 'probe.mjs', file, String(port), mirror]);
  const found: Record<string, unknown> = {};
  for (const [target, top] of Object.entries({ ordinary: '', branch: PREVIEW })) {
    const site = join(fleet.work, `site-${target}`);
    await mkdir(site);
    await fleet.commit({
      'probe.mjs': PROBE,
      [`${target}.toml`]: `schema = "idunn.recipe/v1"
target = "${target}"
runner.build.programs = ["node"]
step = [{ id = "probe", profile = "build", stage = "build", argv = ${argv} }]
artifact = [{ id = "site", kind = "directory", path = "public" }]
static_release.artifact = "site"
`,
    });
    await bind(
      target,
      top,
      `[runner.build]
kind = "host-native"
allowed_programs.node = "${node}"
environment = { PATH = "${dirname(node)}:/usr/bin", NPM_CONFIG_REGISTRY = "${mirror}", API_URL = "${fleet.url}" }
[network.production]
hosts = ["127.0.0.1:${port}"]
[workload]
driver = "static-release"
release_root = "${site}/releases"
current_link = "${site}/current"
`,
    );
    await deploy(target);
    found[target] = JSON.parse(await readFile(join(site, 'current/site/index.html'), 'utf8'));
  }
  assert.deepEqual(found, {
    ordinary: { file: true, port: true, byProxy: true, byName: true, mirror: true },
    branch: { file: false, port: false, byProxy: false, byName: false, mirror: true },
  });

  const pushed = await fleet.idunn('release', 'push', 'branch', `${new URL(mirror).host}/branch:1`, '--json');
  assert.match(pushed.out + pushed.err, /build-of-preview/);

  await fleet.edit('branch.toml', (text) => {
    const pinned = `sha256 = "sha256:${'0'.repeat(64)}", max_bytes = 10`;
    return `${text}external_input = [{ id = "tool", url = "https://localhost:${port}/", ${pinned} }]\n`;
  });
  assert.match(refusalOf((await fleet.up('branch')).outcome).reason, /a preview fetches only from public hosts/);
  assert.deepEqual(await leftAfterRemoval(fleet, 'branch'), []);
  assert.deepEqual(await pathsOf(join(fleet.work, 'site-branch/releases')), []);
});

const SERVE = `socket(my $server, 2, 1, 0);
bind($server, pack("Sna4x8", 2, 80, "\\0\\0\\0\\0")) or die; listen($server, 64);
my $body = \`cat /found\`;
while (accept(my $client, $server)) {
  while (<$client>) { last if /^\\r?$/ }
  print $client "HTTP/1.1 200 OK\\r\\nconnection: close\\r\\ncontent-length: ", length($body), "\\r\\n\\r\\n$body";
  close($client);
}
`;
/** Prints what it reaches. Arguments: a file, a port and a mirror. */
const PROBE_SH = `get() {
  local to=\${HTTP_PROXY:-$1}
  exec 3<>/dev/tcp/127.0.0.1/\${to##*:} && printf "GET $1/ HTTP/1.0\\r\\n\\r\\n" >&3 && read -r _ code _ <&3
  [ -n "$code" ] && [ "$code" != 403 ]
}
[ -e $1 ] && echo file
(exec 3<>/dev/tcp/127.0.0.1/$2) && echo port
(get http://127.0.0.1:$2) && echo url
(get $3) && echo mirror
[ -n "$NODE_USE_ENV_PROXY" ] && echo node-proxy
true
`;

test('a preview’s Dockerfile reaches no port, is not promoted, and leaves nothing', { skip: NO_PODMAN }, async (t) => {
  const fleet = await makeFleet(t);
  const programs = ['perl', 'bash', 'cat'].map((name) => `/usr/bin/${name}`);
  const hub = await serveImages(t, { 'library/perl:5': { programs } });
  const { podman, socket } = await startPodman(t, hub.address);
  await appendFile(join(fleet.directory, 'fleet.toml'), `\n[containers]\nsocket = "${socket}"\n`);
  const { mirror, port, bind, deploy } = await besideProduction(t, fleet);
  const dockerfile = `FROM perl:5 AS probe
LABEL idunn.build=other
RUN --mount=type=cache,target=/cache --mount=source=probe.sh,target=/probe.sh \\
  bash /probe.sh ${fleet.repository} ${port} ${mirror} >/found
FROM perl:5
COPY --from=probe /found /found
COPY serve.pl /
CMD ["perl", "/serve.pl"]
`;
  const recipe = (target: string): string => `schema = "idunn.recipe/v1"
target = "${target}"
service = { image = { dockerfile = "Dockerfile" }, port = 80, protocol = "http", routed = true }
health = { kind = "http", path = "/" }
`;
  const files = { Dockerfile: dockerfile, 'probe.sh': PROBE_SH, 'serve.pl': SERVE };
  await fleet.commit({ ...files, 'ordinary.toml': recipe('ordinary'), 'branch.toml': recipe('branch') });
  const built = async (target: string, top: string, user: string, listen: number): Promise<string> => {
    const runner = `registries = ["docker.io"]\nnetwork = "host"\nenvironment.PIP_INDEX_URL = "${mirror}"`;
    const rest = `[workload]\ndriver = "container"\nuser = "${user}"\n[endpoint]\n[route]\nlisten.port = ${listen}\n`;
    await bind(target, top, `[runner.dockerfile]\nkind = "dockerfile"\n${runner}\n${rest}[rollout]\ndrain_ms = 100\n`);
    await deploy(target);
    return (await fetch(`http://127.0.0.1:${listen}/`)).text();
  };
  const inEngine = async () => ({
    images: (await podman('images', '-aq', '--no-trunc')).split('\n').toSorted(),
    containers: await podman('ps', '-aq', '--external'),
    caches: (await readdir(dirname(socket), { recursive: true })).filter((path) => path.startsWith('buildah-cache')),
  });
  assert.equal(await built('ordinary', '', 'games', port + 19), 'port\nurl\nmirror\n');
  const [before, releases] = [await inEngine(), await readdir(join(fleet.work, 'releases'))];
  assert.equal(await built('branch', PREVIEW, 'man', port + 18), 'mirror\nnode-proxy\n');

  const { builds } = JSON.parse((await fleet.idunn('release', 'list', '--json')).out);
  const buildOf = (target: string): string =>
    builds.find(({ sealedFor }: { sealedFor: string }) => sealedFor === target).build;
  for (const call of [fleet.client.build, fleet.client.exportBuild]) {
    assert.ok((await call(buildOf('ordinary'))).ok);
    assert.match(JSON.stringify(await call(buildOf('branch'))), /build-of-preview/);
  }

  const refused = async (changed: Readonly<Record<string, string>>) => {
    await fleet.commit(changed);
    return refusalOf((await fleet.up('branch')).outcome);
  };
  assert.match((await refused({ Dockerfile: `FROM perl:5\nADD ${fleet.url}/ /` })).remedy, /A preview never has/);
  assert.equal((await refused({ Dockerfile: 'FROM perl:5\nRUN echo >/layer\nRUN exit 1' })).code, 'step-failed');
  const pulled = recipe('branch').replace(/{ dockerfile.*?}/, `"127.0.0.1:${port}/a@sha256:${'0'.repeat(64)}"`);
  assert.match(JSON.stringify(await refused({ 'branch.toml': pulled })), /a preview pulls only from/);

  assert.deepEqual(await leftAfterRemoval(fleet, 'branch'), []);
  assert.deepEqual(await inEngine(), before);
  assert.deepEqual(await readdir(join(fleet.work, 'releases')), releases);
});
