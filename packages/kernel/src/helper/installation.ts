import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { digestJson } from '../digest.ts';
import { versionOfSources } from './version.ts';

/** One installation of Idunn on disk. */
export interface IdunnInstallation {
  /** For another clone than this process's own, it lacks the commit. */
  readonly version: string;
  /** Twelve hexadecimal digits, which tell two builds of one version apart. */
  readonly build: string;
  /** A `package` contains everything it runs, including Node. A `bundle` and a `clone` run only in place. */
  readonly kind: 'package' | 'bundle' | 'clone';
  readonly root: string;
}

type Manifest = Pick<IdunnInstallation, 'version'>;

/** The installation that this process runs from, as it is on the disk now. */
export function ownInstallation(): IdunnInstallation {
  const installation = installationOf(fileURLToPath(import.meta.url));
  if (installation === null) throw new TypeError('this program lies in no installation of Idunn');
  if (installation.kind !== 'clone') return installation;
  return {
    ...installation,
    // A getter, because a clone has to ask Git, and most commands need no version.
    get version() {
      return ownVersion();
    },
  };
}

let knownVersion: string | undefined;

/** The version of this program, which may also be an agent. A bundle's manifests hold the whole version. */
export function ownVersion(): string {
  if (knownVersion !== undefined) return knownVersion;
  const { version } = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8')) as Manifest;
  const installation = installationOf(fileURLToPath(import.meta.url));
  knownVersion = installation?.kind === 'clone' ? versionOfSources(installation.root, version) : version;
  return knownVersion;
}

/** Returns the installation that contains a module of Idunn, or `null` if there is none or it was removed. */
export function installationOf(module: string): IdunnInstallation | null {
  const [, bundle] = /^(.*)\/node_modules\/@idunn\/[^/]+\/dist\//.exec(module) ?? [];
  const [, clone] = /^(.*)\/packages\/[^/]+\/(?:dist|src|bin)\//.exec(module) ?? [];
  return (bundle === undefined ? null : bundleIn(bundle)) ?? (clone === undefined ? null : cloneIn(clone));
}

/** What is installed at the root of an installation now. */
export const installationAt = ({ kind, root }: Pick<IdunnInstallation, 'kind' | 'root'>): IdunnInstallation | null =>
  kind === 'clone' ? cloneIn(root) : bundleIn(kind === 'package' ? join(root, 'dist') : root);

function bundleIn(directory: string): IdunnInstallation | null {
  const file = join(directory, 'version.json');
  if (!existsSync(file)) return null;
  const { version, build } = JSON.parse(readFileSync(file, 'utf8')) as IdunnInstallation;
  return existsSync(join(directory, `node_modules/node-linux-${process.arch}/bin/node`))
    ? { version, build, kind: 'package', root: resolve(directory, '..') }
    : { version, build: buildId([directory, build]), kind: 'bundle', root: directory };
}

/** Identifies the build by each package's `.tsbuildinfo`, which the compiler rewrites whenever the package changes. */
function cloneIn(root: string): IdunnInstallation | null {
  const manifest = join(root, 'packages/daemon/package.json');
  if (!existsSync(manifest)) return null;
  const { version } = JSON.parse(readFileSync(manifest, 'utf8')) as Manifest;
  const stamps = readdirSync(join(root, 'packages'))
    .toSorted()
    .map(
      (name) => statSync(join(root, 'packages', name, 'dist/.tsbuildinfo'), { throwIfNoEntry: false })?.mtimeMs ?? 0,
    );
  return { version, build: buildId([root, ...stamps]), kind: 'clone', root };
}

const buildId = (facts: readonly (string | number)[]): string => digestJson([...facts]).slice(7, 19);
