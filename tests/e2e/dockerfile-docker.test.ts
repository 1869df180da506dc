import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFile, mkdir, readFile, statfs, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { docker, enterComposeHost, hostFile, restartEngine } from './lib/compose-host.ts';
import { makeFleet, refusalOf } from './lib/fleet.ts';
import { serveImages } from './lib/podman.ts';

const skip = await enterComposeHost();

const RECIPE = `schema = "idunn.recipe/v1"
target = "ghostlight"
defaults = "2027"
health = { kind = "http", path = "/version" }
[service]
image = { dockerfile = "Dockerfile", args = { PRICE = "$5", BUILDKIT_INLINE_CACHE = "1" } }
port = 80
protocol = "http"
routed = true
`;
const SERVE = `CMD ["sh", "-c", "trap exit TERM; httpd -f -h /site & wait"]\n`;
/** Docker's classic builder fails at the first `RUN`, and at each of the two lines after it. */
const DOCKERFILE = `# syntax=docker/dockerfile:1
FROM busybox
USER nobody
WORKDIR /site
RUN cat /proc/sys/kernel/random/uuid >made
COPY absent* ./
COPY pages/*.txt /site
ARG PRICE
COPY <<EOF price
FROM $PRICE
EOF
RUN --mount=type=secret,id=token,mode=0444 wc -c </run/secrets/token >length
COPY --link --chown=65534 version .
COPY . all
RUN ls -A all | xargs >list && cat all/.git/refs/heads/* >commit
${SERVE}`;
const OPEN = 'registries = ["docker.io"]\nnetwork = "host"';
const LARGE = 'x'.repeat(3_000_000);

async function service(t: TestContext) {
  const fleet = await makeFleet(t);
  await appendFile(join(fleet.directory, 'fleet.toml'), '\n[containers]\nsocket = "/run/docker.sock"\n');
  await writeFile(join(fleet.work, 'token'), 'not-for-any-log', { mode: 0o600 });
  const grant = (runner: string) =>
    fleet.bind(
      (text) => `${text.slice(0, text.indexOf('[runner.'))}[runner.dockerfile]
kind = "dockerfile"
environment = { TOKEN = { secret = "token" } }
${runner}
[secret.token]
file = "${fleet.work}/token"
[workload]
driver = "container"
user = "games"
container_root = "mapped"
[endpoint]
[route]
listen = { port = ${new URL(fleet.url).port} }
[rollout]
drain_ms = 1000
`,
    );
  await grant(OPEN);
  await mkdir(join(fleet.repository, 'pages/a'), { recursive: true });
  await symlink('a.txt', join(fleet.repository, 'pages/link'));
  await fleet.commit({
    'deployment/idunn/recipe.toml': RECIPE,
    Dockerfile: DOCKERFILE,
    '.dockerignore': '*\n!.git\n!version\n!pages/*\n',
    'pages/a.txt': 'a',
    'pages/a/large': LARGE,
    'pages/ü.txt': '',
  });
  await fleet.daemon();
  const deploy = async (files: Readonly<Record<string, string>>) => {
    await fleet.commit(files);
    return (await fleet.up('ghostlight')).outcome;
  };
  return {
    fleet,
    grant,
    ask: async (path: string): Promise<string> => (await (await fetch(`${fleet.url}/${path}`)).text()).trim(),
    refused: async (Dockerfile: string) => refusalOf(await deploy({ Dockerfile })),
    admitted: async (files: Readonly<Record<string, string>>): Promise<void> => {
      const outcome = await deploy(files);
      assert.equal(outcome.outcome, 'admitted', JSON.stringify(outcome.refusal));
    },
  };
}

/** Changes a JSON file of the host until the test ends. */
async function configure(t: TestContext, name: string, settings: object): Promise<void> {
  const before = await readFile(hostFile(name), 'utf8');
  t.after(() => writeFile(hostFile(name), before));
  await writeFile(hostFile(name), JSON.stringify({ ...(JSON.parse(before) as object), ...settings }));
}

const builtImages = (...filter: string[]): Promise<string> =>
  docker('images', '-q', ...filter, 'localhost/idunn-build/*');

for (const hasPlugins of [true, false]) {
  test(`BuildKit builds a service ${hasPlugins ? 'through' : 'without'} Compose`, { skip }, async (t) => {
    if (!hasPlugins) await configure(t, 'client/config.json', { cliPluginsExtraDirs: [] });
    const { fleet, ask, admitted, refused } = await service(t);
    await admitted({ version: 'one' });
    const files = await Promise.all(['list', 'price', 'length', 'a.txt', 'all/pages/link'].map(ask));
    assert.deepEqual(files, ['.git pages version', 'FROM $5', '15', 'a', 'a']);
    assert.ok((await ask('all/pages/a/large')) === LARGE);
    if (hasPlugins) assert.notEqual(await builtImages('--filter', 'label=com.docker.compose.project'), '');

    const made = await ask('made');
    await admitted({ version: 'two' });
    assert.deepEqual([await ask('version'), await ask('made')], ['two', made]);
    await admitted({ 'deployment/idunn/recipe.toml': `${RECIPE}# Only the history differs.\n` });
    const head = execFileSync('git', ['-C', fleet.repository, 'rev-parse', 'HEAD'], { encoding: 'utf8' });
    assert.equal(await ask('commit'), head.trim());

    const failure = await refused('FROM busybox\nRUN --mount=type=secret,id=token cat /run/secrets/token; exit 7');
    assert.match(failure.reason, /exit code: 7/);
    assert.doesNotMatch(JSON.stringify(failure), /not-for-any-log/);
    const removed = await fleet.idunn('remove', 'ghostlight', '--confirm', 'ghostlight');
    assert.equal(await builtImages(), '', removed.out + removed.err);
  });
}

test('base images come with the machine’s login, and the grants hold', { skip }, async (t) => {
  const { fleet, grant, ask, admitted, refused } = await service(t);
  const images = { 'acme/base:1': { files: { '/v': 'old' } }, 'acme/base:2': { files: { '/v': 'new' } } };
  const registry = await serveImages(t, images, 'ann:word');
  const Dockerfile = `FROM busybox\nCOPY --from=${registry.address}/acme/base:1 /v /site/version\n${SERVE}`;
  assert.equal((await refused(Dockerfile)).code, 'dockerfile-not-granted');
  await grant(OPEN.replace('[', `["${registry.address}", `));
  assert.match((await refused(`${Dockerfile}\n`)).remedy, /docker login/);
  await configure(t, 'client/config.json', { auths: { [registry.address]: { auth: btoa('ann:word') } } });
  await admitted({ Dockerfile });

  const requests = registry.asked.length;
  registry.move('acme/base:1', 'acme/base:2');
  await admitted({ version: 'two' });
  assert.deepEqual([await ask('version'), registry.asked.length], ['old', requests]);
  await fleet.idunn('up', 'ghostlight', '--no-cache');
  const renewed = registry.asked.length;
  await admitted({ version: 'three' });
  assert.deepEqual([await ask('version'), registry.asked.length], ['new', renewed]);

  const fetching = `FROM busybox\nRUN wget -O- ${fleet.url}/version && exit 7 || exit 8\n`;
  assert.match((await refused(fetching)).reason, /exit code: 7/);
  await grant('registries = ["docker.io"]');
  assert.match((await refused(`${fetching}\n`)).reason, /exit code: 8.*no network/);
  await grant(`${OPEN}\nmemory_bytes = 200_000_000`);
  assert.match((await refused(fetching)).reason, /code: 7.*classic builder ran.*limit of memory/);
});

test('a recipe without the set of defaults gets .git only by name', { skip }, async (t) => {
  const { ask, admitted } = await service(t);
  const copying = (what: string): string => `FROM busybox\nWORKDIR /site\nCOPY ${what} ./\nRUN ls -A >list\n${SERVE}`;
  const recipe = RECIPE.replace('defaults = "2027"', '');
  await admitted({ 'deployment/idunn/recipe.toml': recipe, Dockerfile: copying('.'), version: 'one' });
  assert.doesNotMatch(await ask('list'), /git/);
  await admitted({ Dockerfile: copying('version .git/HEAD') });
  assert.match(await ask('HEAD'), /^ref: /);
});

test('a build that fills the engine’s disk gives the room back', { skip }, async (t) => {
  const disk = hostFile('small');
  await mkdir(disk);
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=300m', 'tmpfs', disk]);
  await configure(t, 'daemon.json', { 'data-root': disk });
  await restartEngine();
  const { refused } = await service(t);
  const growing = 'while head -c 5000000 /dev/zero >>more; do sleep 0.2; done';
  const failure = await refused(`FROM busybox\nRUN head -c 100000000 /dev/zero >first\nRUN ${growing}\n`);
  assert.match(failure.reason, /running out of space/);
  const { bavail, blocks } = await statfs(disk);
  assert.ok(bavail / blocks > 0.9, await docker('system', 'df', '-v'));
});

test('both builders work under userns-remap', { skip }, async (t) => {
  await writeFile(hostFile('ids'), 'nobody:231072:65536\nnogroup:231072:65536\n');
  // The host has a mount namespace of its own.
  for (const file of ['/etc/subuid', '/etc/subgid']) execFileSync('mount', ['--bind', hostFile('ids'), file]);
  // Docker does not support containerd's image store under userns-remap (moby/moby#47377).
  const features = { 'containerd-snapshotter': false };
  await configure(t, 'daemon.json', { 'userns-remap': 'nobody:nogroup', features });
  await restartEngine();
  const { fleet, grant, ask, admitted } = await service(t);
  await admitted({ version: 'one' });
  await grant(`${OPEN}\nmemory_bytes = 200_000_000`);
  await admitted({ Dockerfile: `FROM busybox\nWORKDIR /site\nRUN echo two >version\n${SERVE}` });
  await grant(`registries = ["docker.io"]\nnetwork = "few"\n[network.few]\nhosts = ["${new URL(fleet.url).host}"]`);
  await admitted({
    Dockerfile: `FROM busybox\nWORKDIR /site\nRUN wget ${fleet.url}/version && cp version got\n${SERVE}`,
  });
  assert.equal(await ask('got'), 'two');
});
