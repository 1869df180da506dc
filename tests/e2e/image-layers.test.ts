import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, globSync, statSync } from 'node:fs';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { freePort } from '@idunn/router/testing';
import { LOGIN, startRegistry } from '../../proofs/lib/registry.ts';
import { enterComposeHost, hostFile, restartEngine } from './lib/compose-host.ts';
import { NO_DOCKER, pruneImages, startDocker } from './lib/docker.ts';
import { type Fleet, makeFleet } from './lib/fleet.ts';
import { makeImage, NO_PODMAN, startPodman } from './lib/podman.ts';

const NO_HOST = await enterComposeHost();
const NO_REGISTRY = !existsSync('/usr/bin/docker-registry') && 'docker-registry is not installed';
const MEGABYTE = 1_000_000;

/** Answers with its version, the bytes that it can read of a private file, and whether a deleted file is back. */
const APP = `open(P, ">", "tmp/pid") or die "no pid file: $!\\n";
open(N, ">>", "/data/notes") or die "no notes: $!\\n";
open(V, "version"); open(M, "model"); my $body = join(" ", scalar <V>, read(M, my $model, 9e6), -e "key" ? "key" : "-");
socket(S, 2, 1, 0); bind(S, pack("Sna4x8", 2, 80, "\\0\\0\\0\\0")) or die "$!\\n"; listen(S, 64);
while (accept(C, S)) {
  while (<C>) { last if /^\\r?$/ }
  print C "HTTP/1.1 200 OK\\r\\nconnection: close\\r\\ncontent-length: ", length($body), "\\r\\n\\r\\n$body";
  close(C);
}
`;
const DOCKERFILE = `FROM scratch
ADD layer.tar /
WORKDIR /app
RUN umask 077 && head -c ${6 * MEGABYTE} /dev/urandom >model
RUN head -c ${2 * MEGABYTE} /dev/urandom >/ballast && umask 077 && mkdir tmp && echo private >key
RUN rm key
COPY app.pl version ./
CMD ["perl", "app.pl"]
`;
const RECIPE = `schema = "idunn.recipe/v1"
target = "ghostlight"
health = { kind = "http", path = "/" }
state = { schema = "notes/1", store = [{ id = "data", kind = "files", path = "data", mount = "/data" }] }
[service]
image = { dockerfile = "app/Dockerfile", context = "app", seal = "layers" }
port = 80
protocol = "http"
routed = true
`;

async function hostEngine(hasContainerdStore: boolean): Promise<{ readonly socket: string }> {
  const settings = JSON.parse(await readFile(hostFile('daemon.json'), 'utf8')) as object;
  const features = { 'containerd-snapshotter': hasContainerdStore };
  await writeFile(hostFile('daemon.json'), JSON.stringify({ ...settings, features }));
  await restartEngine();
  return { socket: '/run/docker.sock' };
}

/** Relays an engine's socket. Returns a function that counts the bytes of all exports and loads so far. */
async function relay(t: TestContext, from: string, to: string): Promise<() => number> {
  let bytes = 0;
  const server = createServer({ allowHalfOpen: true }, (client) => {
    const engine = connect({ path: to, allowHalfOpen: true });
    client.once('data', (head) => {
      if (!/^\w+ \S+\/(?:load|get|export)\?/.test(head.toString())) return;
      for (const side of [client, engine]) side.on('data', (chunk) => void (bytes += chunk.length));
    });
    client.on('error', () => engine.destroy()).pipe(engine);
    engine.on('error', () => client.destroy()).pipe(client);
  }).listen(from);
  t.after(() => void server.close());
  await once(server, 'listening');
  return () => bytes;
}

async function serviceOn(
  t: TestContext,
  start: (t: TestContext) => Promise<{ readonly socket: string }>,
  auths: object = {},
) {
  const fleet = await makeFleet(t);
  const { socket } = await start(t);
  const movedBytes = await relay(t, join(fleet.work, 'engine.sock'), socket);
  await appendFile(join(fleet.directory, 'fleet.toml'), `\n[containers]\nsocket = "${fleet.work}/engine.sock"\n`);
  const [context, state] = [join(fleet.repository, 'app'), join(fleet.work, 'notes')];
  for (const directory of [context, state]) await mkdir(directory);
  await makeImage(context, { programs: ['perl', 'head', 'mkdir', 'rm'].map((name) => `/usr/bin/${name}`) });
  await fleet.commit({ 'deployment/idunn/recipe.toml': RECIPE, 'app/Dockerfile': DOCKERFILE, 'app/app.pl': APP });
  await fleet.bind(
    (text) => `${text.slice(0, text.indexOf('[runner.'))}[runner.dockerfile]\nkind = "dockerfile"
[workload]\ndriver = "container"\nuser = "games"\n[state]\nroot = "${state}"\n[endpoint]
[route]\nlisten = { port = ${new URL(fleet.url).port} }\nhold_ms = 30_000\n`,
  );
  await writeFile(join(fleet.work, 'logins'), JSON.stringify({ auths }));
  await appendFile(join(fleet.directory, 'fleet.toml'), `[registry]\nauth_file = "${fleet.work}/logins"\n`);
  await fleet.daemon();
  const idunn = async (...words: readonly string[]): Promise<void> => {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code, 0, `idunn ${words.join(' ')}\n${out}${err}`);
  };
  const serves = async (version: string): Promise<void> =>
    assert.equal(await (await fetch(fleet.url)).text(), `${version} ${6 * MEGABYTE} -`);
  const deploy = async (version: string): Promise<void> => {
    await fleet.commit({ 'app/version': version });
    await idunn('up', 'ghostlight');
    await serves(version);
  };
  const files = (): string[] => globSync(`${fleet.work}/releases/*/{image,image-layers/*}`);
  return { fleet, socket, idunn, serves, deploy, files, movedBytes };
}

/** Deploys, verifies and stops another service with the same Dockerfile. */
async function deploySecond(fleet: Fleet, idunn: (...words: readonly string[]) => Promise<void>): Promise<void> {
  const binding = (await readFile(join(fleet.directory, 'bindings/ghostlight.toml'), 'utf8'))
    .replace('target = "ghostlight"', 'target = "second"')
    .replace('user = "games"', 'user = "man"')
    .replace('/notes"', '/second"')
    .replace(/listen = .*/, `listen = { port = ${await freePort()} }`);
  await mkdir(join(fleet.work, 'second'));
  await writeFile(join(fleet.directory, 'bindings/second.toml'), binding);
  await fleet.commit({ 'deployment/idunn/recipe.toml': RECIPE.replace('ghostlight', 'second') });
  for (const command of ['up', 'verify', 'down']) await idunn(command, 'second');
}

/** Files that share an inode count once. */
function bytesOf(files: readonly string[]): number {
  const sizes = new Map(files.map((file) => statSync(file)).map(({ ino, size }) => [ino, size]));
  return [...sizes.values()].reduce((sum, size) => sum + size, 0);
}

for (const [engine, skip, start] of [
  ['Podman', NO_PODMAN, (t: TestContext) => startPodman(t)],
  ['Docker’s own store', NO_HOST, () => hostEngine(false)],
  ['containerd’s store', NO_HOST, () => hostEngine(true)],
  ['userns-remap', NO_DOCKER, (t: TestContext) => startDocker(t, 231_072)],
] as const) {
  test(`with ${engine}, a layer is stored once and outlives a prune`, { skip }, async (t) => {
    const { fleet, socket, idunn, serves, deploy, files, movedBytes } = await serviceOn(t, start);
    const isRemapped = engine === 'userns-remap';
    if (isRemapped) await fleet.commit({ 'app/Dockerfile': DOCKERFILE.replace('ADD layer.tar', 'COPY root') });
    await deploy('one');
    const before = { stored: bytesOf(files()), moved: movedBytes() };
    assert.ok(before.stored > 8 * MEGABYTE);

    await idunn('env', 'set', 'ghostlight', 'MODE=plain');
    await deploy('two');
    const added = { stored: bytesOf(files()) - before.stored, moved: movedBytes() - before.moved };
    assert.ok(added.stored < MEGABYTE / 10 && added.moved < MEGABYTE / 10, JSON.stringify(added));

    await idunn('down', 'ghostlight');
    await pruneImages(socket);
    await idunn('up', 'ghostlight');
    await serves('two');
    assert.ok(movedBytes() - before.moved > 8 * MEGABYTE, 'the engine had not lost the image');
    await idunn('rollback', 'ghostlight');
    await serves('one');
    await idunn('verify', 'ghostlight');
    await idunn('down', 'ghostlight');

    // A COPY records the times of its files, so another build has another layer.
    if (isRemapped) return;
    const ofFirst = files();
    await deploySecond(fleet, idunn);
    const ofSecond = files().filter((file) => !ofFirst.includes(file));
    assert.ok(bytesOf(ofFirst) + bytesOf(ofSecond) - bytesOf(files()) > MEGABYTE, 'the base layer is stored twice');
  });
}

test('an image that userns-remap cannot save whole is not deployed', { skip: NO_DOCKER }, async (t) => {
  const { fleet, deploy } = await serviceOn(t, (scope) => startDocker(scope, 231_072));
  // Docker cannot start a RUN in this image, because it may not write into an /etc with an unmapped owner.
  await fleet.commit({ 'app/Dockerfile': DOCKERFILE.replaceAll(/^RUN .*\n/gm, '') });
  await assert.rejects(deploy('one'), /cannot save \S+ of the image.*COPY and RUN tar/);
});

test('a package takes the layers to another kind of engine', {
  skip: NO_HOST || NO_PODMAN || NO_REGISTRY,
}, async (t) => {
  const registry = `127.0.0.1:${(await startRegistry(t, 'token')).port}`;
  const builder = await serviceOn(t, () => hostEngine(true), { [registry]: LOGIN });
  await builder.deploy('one');
  const key = join(builder.fleet.work, 'key');
  const publishers = /\[trust\]: (.*)/.exec((await builder.fleet.idunn('key', 'publisher', key)).out)?.[1];
  await builder.idunn('release', 'push', 'ghostlight', `${registry}/acme/web:stable`, '--sign-with', key);
  await builder.idunn('down', 'ghostlight');
  const { fleet, idunn, serves } = await serviceOn(t, startPodman, { [registry]: LOGIN });
  const source = `[source]\npackage = "${registry}/acme/web"\ntag = "stable"\n`;
  await mkdir(join(fleet.directory, 'policies'), { recursive: true });
  await writeFile(join(fleet.directory, 'policies/web.toml'), `schema = "idunn.policy/v1"\n[trust]\n${publishers}\n`);
  await fleet.bind((text) => `policy = "web"\n${text}`.replace(/\[source\][^]*?(?=\[workload)/, source));
  await idunn('up', 'ghostlight');
  await serves('one');
  // By this list, `upgrade --back` refuses a version that loads only whole archives.
  assert.match((await fleet.idunn('__check-fleet', '--json')).out, /"inLayers":\s*\[\s*"ghostlight"/);
});

test('I2: a damaged layer is found, and no later release shares it', { skip: NO_HOST }, async (t) => {
  const { idunn, deploy, files } = await serviceOn(t, () => hostEngine(false));
  await deploy('one');
  for (const file of files().filter((one) => one.endsWith('.zst'))) await writeFile(file, 'damage', { flag: 'r+' });
  await assert.rejects(idunn('verify', 'ghostlight'), /image-layers/);
  await deploy('two');
  await idunn('verify', 'ghostlight');
  await idunn('down', 'ghostlight');
});
