import { execFile, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { chmod, chown, mkdir, mkdtemp, mkdtempDisposable, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import type { Scope } from './fleet.ts';
import { librariesOf } from './libraries.ts';
import type { Server } from './server.ts';
import { until } from './until.ts';

const run = promisify(execFile);

/** Why no engine can be started here; `false` when one can. */
export const NO_PODMAN: string | false =
  process.geteuid?.() === 0
    ? !['/usr/bin/podman', '/usr/sbin/runc'].every((file) => existsSync(file)) && 'podman or runc is not installed'
    : 'the tests run Podman as root';

export interface ImageOptions {
  /** Programs of this machine, with their libraries, at the same paths. `/bin/sh` is always there. */
  readonly programs?: readonly string[];
  /** Programs of which only the libraries are copied. */
  readonly librariesOf?: readonly string[];
  /** Texts by their absolute path; they are executable. */
  readonly files?: Readonly<Record<string, string>>;
  /** Files and directories of this machine, by their absolute path in the image. */
  readonly copies?: Readonly<Record<string, string>>;
  /** Empty directories, each with the number of its user. */
  readonly homes?: Readonly<Record<string, number>>;
  /** `Entrypoint`, `Cmd`, `Env`, `User` and so on. */
  readonly config?: Readonly<Record<string, unknown>>;
}

/** An engine with its own store, settings and socket. Its network `bridge` has only a loopback interface. */
export interface Podman {
  readonly socket: string;
  /** Runs its command line and answers the output. */
  readonly podman: (...words: readonly string[]) => Promise<string>;
  /** Makes and loads an image. `reference` is `NAME@sha256:…`, and no registry has it. */
  readonly image: (options?: ImageOptions) => Promise<{ readonly id: string; readonly reference: string }>;
  /** Ends the API service, and leaves the containers running. */
  stop(): Promise<void>;
  start(): Promise<void>;
}

/**
 * Settings for a Podman that keeps everything under `home`; answers the environment that selects them. `hub` is the
 * registry on loopback that stands for docker.io and gcr.io.
 */
export async function configurePodman(home: string, hub?: string): Promise<Readonly<Record<string, string>>> {
  const mirror = (hub === undefined ? [] : ['docker.io', 'gcr.io', hub])
    .map((name) => `\n[[registry]]\nprefix = "${name}"\nlocation = "${hub}"\ninsecure = true`)
    .join('');
  const files = {
    CONTAINERS_CONF: `[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
pids_limit = 0
keyring = false
netns = "none"
log_driver = "k8s-file"
[network]
network_config_dir = "${home}/networks"
[engine]
cgroup_manager = "cgroupfs"
runtime = "runc"
events_logger = "file"
lock_type = "file"
tmp_dir = "${home}/tmp"
image_copy_tmp_dir = "${home}"
[engine.runtimes]
runc = ["/usr/sbin/runc"]`,
    CONTAINERS_STORAGE_CONF: `[storage]\ndriver = "overlay"\ngraphroot = "${home}/root"\nrunroot = "${home}/run"`,
    CONTAINERS_REGISTRIES_CONF: `[[registry]]\nlocation = "127.0.0.1"\ninsecure = true${mirror}`,
  };
  // A real bridge would change this machine's interfaces and firewall.
  await mkdir(join(home, 'networks'), { recursive: true });
  const network = { cniVersion: '0.4.0', name: 'podman', plugins: [{ type: 'loopback' }] };
  await writeFile(join(home, 'networks/podman.conflist'), JSON.stringify(network));
  for (const [name, text] of Object.entries(files)) await writeFile(join(home, name), `${text}\n`);
  return Object.fromEntries(Object.keys(files).map((name) => [name, join(home, name)]));
}

/** Starts the API in a booted server that shares `home`, on `home`/api.sock. */
export async function startPodmanIn(server: Server, home: string, environment: Readonly<Record<string, string>>) {
  const variables = Object.keys(environment).map((name) => `--setenv=${name}`);
  await server.sh(
    `systemd-run --quiet --unit=engine -p Delegate=yes -p KillMode=process ${variables.join(' ')} \\
       podman system service --time=0 unix://${home}/api.sock`,
    { environment },
  );
  await until(
    () => existsSync(join(home, 'api.sock')),
    (listens) => listens,
  );
}

/** It ends with the scope, and its containers and images with it. */
export async function startPodman(scope: Pick<Scope, 'after'>, hub?: string): Promise<Podman> {
  const home = await mkdtemp('/tmp/ipod-');
  const socket = join(home, 'api.sock');
  const env = {
    PATH: '/usr/sbin:/usr/bin:/sbin:/bin',
    HOME: home,
    TMPDIR: home,
    ...(await configurePodman(home, hub)),
  };
  const podman: Podman['podman'] = async (...words) => (await run('podman', words, { env, cwd: home })).stdout;
  let stop = (): Promise<void> => Promise.resolve();
  const start = async (): Promise<void> => {
    await rm(socket, { force: true });
    const words = ['system', 'service', '--time=0', `unix://${socket}`];
    const service = spawn('podman', words, { env, cwd: home, stdio: 'ignore' });
    const ended = once(service, 'exit');
    stop = async () => void (service.kill('SIGKILL'), await ended);
    await until(
      () => existsSync(socket) || service.exitCode !== null,
      (isSettled) => isSettled,
    );
    if (service.exitCode !== null) throw new Error(`podman ended with ${service.exitCode}`);
  };
  scope.after(async () => {
    await stop();
    await podman('rm', '--all', '--force', '--time=0');
    const mounts = (await readFile('/proc/mounts', 'utf8')).split('\n').map((line) => line.split(' ')[1] ?? '');
    for (const mount of mounts.filter((path) => path.startsWith(`${home}/`)).toReversed()) {
      await run('umount', ['--lazy', mount]).catch(() => null);
    }
    await rm(home, { recursive: true, force: true, maxRetries: 5 });
  });
  await start();
  return {
    socket,
    podman,
    start,
    stop: () => stop(),
    async image(options) {
      const archive = join(await mkdtemp(join(home, 'image-')), 'image.tar');
      const name = `localhost/${basename(dirname(archive)).toLowerCase()}`;
      const id = await writeImageArchive(archive, options, `${name}:made`);
      await podman('load', '--quiet', '--input', archive);
      const digest = (await podman('image', 'inspect', '--format={{.Digest}}', id)).trim();
      return { id, reference: `${name}@${digest}` };
    },
  };
}

/** Writes an image as `docker save` does, and answers its id. */
export async function writeImageArchive(archive: string, options: ImageOptions = {}, tag?: string): Promise<string> {
  await using work = await mkdtempDisposable(`${archive}-`);
  const config = await makeImage(work.path, options);
  const name = `${sha256(config)}.json`;
  const manifest = [{ Config: name, RepoTags: tag === undefined ? [] : [tag], Layers: ['layer.tar'] }];
  await writeFile(join(work.path, name), config);
  await writeFile(join(work.path, 'manifest.json'), JSON.stringify(manifest));
  await run('tar', ['-C', work.path, '-cf', archive, 'layer.tar', name, 'manifest.json']);
  return `sha256:${sha256(config)}`;
}

/** A registry on loopback that has this one image. Answers `NAME@sha256:…`. */
export async function serveImage(scope: Pick<Scope, 'after'>, options: ImageOptions): Promise<string> {
  const { address, digests } = await serveImages(scope, { 'served:1': options });
  return `${address}/served@${digests[0]}`;
}

/** A registry on loopback with images by `PATH:TAG`, behind `USER:PASSWORD` if given. `asked` lists the requests. */
export async function serveImages(
  scope: Pick<Scope, 'after'>,
  images: Readonly<Record<string, ImageOptions>>,
  login?: string,
) {
  const blobs = new Map<string, Uint8Array>();
  const blob = (kind: string, bytes: Uint8Array) => {
    const digest = `sha256:${sha256(bytes)}`;
    blobs.set(digest, bytes);
    return { mediaType: `application/vnd.docker.${kind}`, size: bytes.length, digest };
  };
  const text = (json: string): Uint8Array => new TextEncoder().encode(json);
  const pathOf = (name: string): string => `/v2/${name.replace(':', '/manifests/')}`;
  const move = (name: string, to: string): void => void blobs.set(pathOf(name), blobs.get(pathOf(to)) ?? text(''));
  const mediaType = 'application/vnd.docker.distribution.manifest.v2+json';
  const listType = mediaType.replace('manifest', 'manifest.list');
  /** Makes a tag name an index, whose first entry is for another platform and missing. */
  const forPlatforms = (name: string): void => {
    const own = blob('distribution.manifest.v2+json', blobs.get(pathOf(name)) ?? text(''));
    const manifests = [
      { ...own, digest: `sha256:${'0'.repeat(64)}`, platform: { os: 'linux', architecture: 'mips' } },
      { ...own, platform: { os: 'linux', architecture: process.arch === 'x64' ? 'amd64' : process.arch } },
    ];
    const index = text(JSON.stringify({ schemaVersion: 2, mediaType: listType, manifests }));
    blobs.set(pathOf(name), index);
    lists.add(index);
    blob('', index);
  };
  const lists = new Set<Uint8Array | undefined>();
  const [digests, asked] = [[] as string[], [] as string[]];
  for (const [name, options] of Object.entries(images)) {
    await using work = await mkdtempDisposable('/tmp/ipod-');
    const config = blob('container.image.v1+json', text(await makeImage(work.path, options)));
    const layer = gzipSync(await readFile(join(work.path, 'layer.tar')), { level: 1 });
    const layers = [blob('image.rootfs.diff.tar.gzip', layer)];
    const manifest = text(JSON.stringify({ schemaVersion: 2, mediaType, config, layers }));
    digests.push(blob('', manifest).digest);
    blobs.set(pathOf(name), manifest);
  }
  const server = createServer(({ url = '', headers }, answer) => {
    asked.push(url);
    if (login !== undefined && headers.authorization !== `Basic ${Buffer.from(login).toString('base64')}`) {
      return void answer.writeHead(401, { 'www-authenticate': 'Basic realm="test"' }).end();
    }
    const bytes = blobs.get(url) ?? blobs.get(basename(url));
    const type = lists.has(bytes) ? listType : mediaType;
    answer.writeHead(bytes === undefined && url !== '/v2/' ? 404 : 200, { 'content-type': type }).end(bytes);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  scope.after(async () => server.close().closeAllConnections());
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, digests, asked, move, forPlatforms };
}

/** Writes `layer.tar` and answers the image's configuration. */
export async function makeImage(work: string, options: ImageOptions): Promise<string> {
  const root = join(work, 'root');
  await mkdir(root);
  await chmod(root, 0o755);
  const programs = ['/bin/sh', ...(options.programs ?? [])];
  const libraries = await librariesOf([...programs, ...(options.librariesOf ?? [])]);
  await run('cp', ['--parents', '--dereference', ...new Set([...programs, ...libraries]), root]);
  for (const [path, source] of Object.entries(options.copies ?? {})) {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await run('cp', ['--recursive', '--no-target-directory', '-H', source, join(root, path)]);
  }
  for (const [path, uid] of Object.entries(options.homes ?? {})) {
    await mkdir(join(root, path), { recursive: true });
    await chown(join(root, path), uid, uid);
  }
  for (const [path, text] of Object.entries(options.files ?? {})) {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), text, { mode: 0o755 });
  }
  await run('tar', ['-C', root, '--mtime=@0', '--sort=name', '-cf', join(work, 'layer.tar'), '.']);
  return JSON.stringify({
    architecture: process.arch === 'x64' ? 'amd64' : process.arch,
    os: 'linux',
    created: '2026-01-01T00:00:00Z',
    history: [{ created: '2026-01-01T00:00:00Z' }],
    config: { Env: ['PATH=/usr/local/bin:/usr/bin:/bin'], ...options.config },
    rootfs: { type: 'layers', diff_ids: [`sha256:${sha256(await readFile(join(work, 'layer.tar')))}`] },
  });
}

const sha256 = (bytes: string | Uint8Array): string => createHash('sha256').update(bytes).digest('hex');
