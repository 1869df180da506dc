// @ts-check
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createEnvironment } from './preparation.mjs';

/** Outside the checkout, because Idunn runs Compose as a user who may not read that. */
const CACHE = '/var/cache/idunn-tests/docker';

/** What the tests' own Docker host is made of. */
export const DOCKER_TOOLS = {
  /** The files of Debian 13's packages: Docker 26, Compose 2.26 and busybox. */
  engine: join(CACHE, 'engine'),
  /** The files of the Docker in Debian 14. */
  newestEngine: join(CACHE, 'newest-engine'),
  client: join(CACHE, 'client/bin/docker'),
  /** Compose 5 and its buildx, as Docker's own packages bring them. Debian's Compose is 2.26. */
  newerPlugins: join(CACHE, 'plugins/cli-plugins'),
  mongod: join(CACHE, 'mongodb/bin/mongod'),
  /** Python and uv, which install the real apps into their images. */
  python: join(CACHE, 'python'),
  /** The layers of the images that tests have pulled. */
  images: join(CACHE, 'images'),
};

/** Debian 12 has Docker 20.10 and Compose 1. These programs of later releases run there too, but not their `docker`. */
const PACKAGES = {
  trixie: ['docker.io', 'containerd', 'tini', 'docker-compose', 'docker-buildx', 'busybox-static'],
  forky: ['docker.io', 'containerd', 'tini-static'],
};
const BUILDX_VERSION = '0.34.1';
const KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg';

/** Installs the engine and its command. Only root can start that engine, so nobody else needs them. */
export function installDockerHost() {
  if (process.geteuid?.() !== 0) return;
  if (!existsSync(DOCKER_TOOLS.engine)) unpackEngine('trixie', DOCKER_TOOLS.engine);
  if (!existsSync(DOCKER_TOOLS.client)) createEnvironment(join(CACHE, 'client'), ['docker-cli=27'], ['docker']);
}

/** Installs the second engine, with Compose 5. It needs the command and the busybox of `installDockerHost`. */
export function installNewestDocker() {
  if (process.geteuid?.() !== 0) return;
  if (!existsSync(DOCKER_TOOLS.newestEngine)) unpackEngine('forky', DOCKER_TOOLS.newestEngine);
  if (!existsSync(DOCKER_TOOLS.newerPlugins)) installNewerPlugins();
}

function installNewerPlugins() {
  const environment = join(CACHE, 'plugins');
  createEnvironment(environment, ['docker-compose=5', `docker-buildx=${BUILDX_VERSION}`], ['Compose 5']);
  if (!existsSync(join(environment, 'bin/docker-buildx'))) return;
  // conda-forge's buildx does not know its version, so Compose would refuse it as too old.
  const metadata = JSON.stringify({ SchemaVersion: '0.1.0', Vendor: 'Docker Inc.', Version: `v${BUILDX_VERSION}` });
  const wrapper = `#!/bin/sh
[ "$1" = docker-cli-plugin-metadata ] || exec ${environment}/bin/docker-buildx "$@"
echo '${metadata}'
`;
  mkdirSync(DOCKER_TOOLS.newerPlugins);
  writeFileSync(join(DOCKER_TOOLS.newerPlugins, 'docker-buildx'), wrapper, { mode: 0o755 });
  symlinkSync('../bin/docker-compose', join(DOCKER_TOOLS.newerPlugins, 'docker-compose'));
}

export function installMongodb() {
  if (process.geteuid?.() !== 0 || existsSync(DOCKER_TOOLS.mongod)) return;
  createEnvironment(join(CACHE, 'mongodb'), ['mongodb=7'], ['MongoDB']);
}

export function installPython() {
  if (process.geteuid?.() !== 0 || existsSync(join(DOCKER_TOOLS.python, 'bin/uv'))) return;
  createEnvironment(DOCKER_TOOLS.python, ['python=3.11', 'uv'], ['uv']);
}

/**
 * Uses package lists of its own, so the machine's sources and packages stay as they are.
 *
 * @type {(suite: keyof typeof PACKAGES, directory: string) => void}
 */
function unpackEngine(suite, directory) {
  console.log(`unpacking ${PACKAGES[suite].join(', ')} of Debian ${suite}`);
  const draft = join(CACHE, 'draft');
  rmSync(draft, { recursive: true, force: true });
  for (const name of ['lists/partial', 'sources.list.d']) mkdirSync(join(draft, name), { recursive: true });
  writeFileSync(join(draft, 'sources.list'), `deb [signed-by=${KEYRING}] ${debianMirror()} ${suite} main\n`);
  const options = Object.entries({
    'Dir::Etc::SourceList': join(draft, 'sources.list'),
    'Dir::Etc::SourceParts': join(draft, 'sources.list.d'),
    'Dir::State::Lists': join(draft, 'lists'),
    'Dir::Cache': draft,
    'Acquire::Languages': 'none',
    'APT::Sandbox::User': 'root',
  }).flatMap(([name, value]) => ['--option', `${name}=${value}`]);
  /** @type {(program: string, ...args: string[]) => boolean} */
  const runs = (program, ...args) => spawnSync(program, args, { cwd: draft, stdio: 'inherit' }).status === 0;
  const isUnpacked =
    runs('apt-get', ...options, '-qq', 'update') &&
    runs('apt-get', ...options, '-qq', 'download', ...PACKAGES[suite]) &&
    readdirSync(draft).every((name) => !name.endsWith('.deb') || runs('dpkg-deb', '--extract', name, 'files'));
  if (isUnpacked) {
    const init = join(draft, 'files/usr/bin/docker-init');
    rmSync(init, { force: true });
    symlinkSync('tini-static', init);
    renameSync(join(draft, 'files'), directory);
  } else console.log('apt-get did not bring them: the tests on that Docker are skipped');
  rmSync(draft, { recursive: true });
}

/** The machine's own mirror, if it has one of Debian. */
function debianMirror() {
  const query = ['indextargets', '--format', '$(REPO_URI)', 'Label: Debian'];
  const [first] = (spawnSync('apt-get', query, { encoding: 'utf8' }).stdout ?? '').split('\n');
  return first || 'http://deb.debian.org/debian';
}
