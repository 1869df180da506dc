import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { checkOwnNode, linkOwnNode, OWN_NODE } from './own-node.mjs';
import { ROOT } from './root.mjs';

/** Throws with one sentence and a remedy when the machine lacks what nothing here can bring. */
export function requireTools() {
  const [major] = process.versions.node.split('.');
  if (Number(major) < 20) throw new Error(`Node ${process.versions.node} is too old; install Node 20 or newer.`);
  for (const program of ['npm', 'git']) {
    const version = spawnSync(program, ['--version'], { encoding: 'utf8' });
    if (version.status !== 0) throw new Error(`${program} is missing; install it and run npm run verify again.`);
    console.log(`${program} ${version.stdout.trim().replace(/^git version /, '')}`);
  }
}

/** Installs the dependencies that the lock names, unless they are there, and sees that their Node starts. */
export function installDependencies() {
  installPackages();
  checkOwnNode();
}

export function installPackages() {
  if (!isInstalled()) {
    console.log('installing dependencies');
    if (
      !runs('npm', ['ci', '--no-audit', '--no-fund', '--loglevel=error']) &&
      !runs('npm', ['install', '--no-audit', '--no-fund', '--loglevel=error'])
    ) {
      throw new Error('The dependencies could not be installed; look at the lines above and run npm ci by hand.');
    }
  }
  linkOwnNode();
  if (!existsSync(OWN_NODE)) throw new Error('The repository’s own Node is missing; run npm install.');
}

/** Installs MinIO and Litestream, which the tests of a region start. */
export const installRegionTools = () =>
  installFromConda(
    'region-tools',
    { minio: 'minio-server', litestream: 'litestream=0.5.10' },
    process.env.IDUNN_REGION_TOOLS,
  );

export const installCompose = () => installFromConda('compose', { 'docker-compose': 'docker-compose' });

export const installGitea = () => installFromConda('gitea', { gitea: 'gitea' });

export const installRestic = () => installFromConda('restic', { restic: 'restic=0.18.1' });

export const installNomad = () => installFromConda('nomad', { nomad: 'nomad=1.11' });

/** Installs moto, an emulator of AWS. Its `server` extra would bring the libraries of every other service too. */
export const installMoto = () => installFromPip('moto', ['moto==5.2.7', 'flask==3.1.3', 'flask-cors==6.1.0']);

/** Installs AWS's linter for CloudFormation templates. */
export const installCfnLint = () => installFromPip('cfn-lint', ['cfn-lint==1.65.0']);

function installFromPip(name, requirements) {
  const target = join(ROOT, 'node_modules/.cache', name);
  if (existsSync(target)) return;
  console.log(`installing ${name}`);
  const draft = `${target}-draft`;
  rmSync(draft, { recursive: true, force: true });
  const pip = [
    '-m',
    'pip',
    'install',
    '--quiet',
    '--no-compile',
    '--no-warn-conflicts',
    '--only-binary=:all:',
    '--target',
    draft,
  ];
  if (runs('python3', [...pip, ...requirements])) renameSync(draft, target);
  else console.log(`pip did not install ${name}: the tests that need it are skipped`);
}

/**
 * Installs the oldest and the newest supported server, and the two of the proof of an upgrade. Under root they run as a
 * user who may not read the checkout.
 */
export function installPostgres() {
  const own = process.getuid?.() === 0 ? '/var/cache/idunn-tests/postgres' : join(ROOT, 'node_modules/.cache/postgres');
  const places = [process.env.IDUNN_TEST_POSTGRES ?? own, own];
  for (const version of ['14', '15', '17', '18']) {
    if (places.some((place) => existsSync(join(place, version, 'bin/initdb')))) continue;
    createEnvironment(join(own, version), [`postgresql=${version}`], [`PostgreSQL ${version}`]);
  }
}

/** Debian has only MariaDB. The place is chosen as for PostgreSQL. */
export function installMysql() {
  const own = process.getuid?.() === 0 ? '/var/cache/idunn-tests/mysql' : join(ROOT, 'node_modules/.cache/mysql');
  for (const version of ['8', '9']) {
    if (existsSync(join(process.env.IDUNN_TEST_MYSQL ?? own, version, 'bin/mysqld'))) continue;
    createEnvironment(join(own, version), [`mysql-server=${version}`, `mysql-client=${version}`], [`MySQL ${version}`]);
  }
}

/**
 * Installs programs, each named with its conda-forge package, where they are missing and micromamba is at hand. Without
 * them their tests skip.
 */
function installFromConda(directory, packages, elsewhere) {
  const prefix = join(ROOT, 'node_modules/.cache', directory);
  const places = [elsewhere ?? [], join(prefix, 'bin'), process.env.PATH.split(delimiter)].flat();
  const missing = Object.keys(packages).filter((name) => !places.some((place) => existsSync(join(place, name))));
  if (missing.length > 0) createEnvironment(prefix, Object.values(packages), missing);
}

export function createEnvironment(prefix, names, missing) {
  if (spawnSync('micromamba', ['--version']).status !== 0) {
    console.log(`${missing.join(', ')} and micromamba are missing: the tests that need them are skipped`);
    return;
  }
  console.log(`installing ${names.join(', ')}`);
  // What an interrupted run left is no environment that micromamba would write into.
  rmSync(prefix, { recursive: true, force: true });
  const from = ['--override-channels', '--channel', 'conda-forge'];
  if (!runs('micromamba', ['create', '--yes', '--quiet', '--prefix', prefix, ...from, ...names])) {
    throw new Error(`micromamba could not install ${names.join(', ')}; put them on PATH, or try again.`);
  }
}

export const runs = (program, args, env = process.env) =>
  spawnSync(program, args, { cwd: ROOT, stdio: 'inherit', env }).status === 0;

/** True when npm's own note of what it installed has every package of the lock that this machine needs. */
function isInstalled() {
  const note = packagesOf('node_modules/.package-lock.json');
  const lock = packagesOf('package-lock.json');
  if (note === null || lock === null) return false;
  return Object.entries(lock)
    .filter(([path, entry]) => path !== '' && entry.optional !== true && entry.peer !== true)
    .every(([path, entry]) => path.startsWith('packages/') || note[path]?.version === entry.version);
}

function packagesOf(file) {
  const path = join(ROOT, file);
  return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')).packages : null;
}
