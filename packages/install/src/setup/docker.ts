// What a server lacks for Compose projects, and how its distribution provides it.
import { readFile } from 'node:fs/promises';
import { APT_INSTALL } from '../system/apt.ts';
import { runSystemProgram } from '../system/system-program.ts';
import { exists } from '../system/write-once.ts';
import type { SetupChange } from './model.ts';

type DockerPart = 'Docker' | 'Compose' | 'buildx';

export interface DockerFacts {
  /** The text of /etc/os-release. */
  readonly osRelease: string;
  readonly missing: readonly DockerPart[];
  /** Who provides the `docker` command; `null` for the distribution. Packages of different providers conflict. */
  readonly provider: 'docker-ce' | 'snap' | 'podman' | null;
}

export type DockerOffer =
  | { readonly kind: 'complete' }
  | { readonly kind: 'install'; readonly parts: string; readonly change: SetupChange }
  | { readonly kind: 'by-hand'; readonly parts: string; readonly advice: string };

type Packages = Readonly<Record<DockerPart, readonly string[]>>;

/**
 * docker-cli and apparmor are listed because Debian only recommends them, and recommended packages are not installed.
 * With nftables, a container sees the addresses of its TCP clients.
 */
const DEBIAN: Packages = {
  Docker: ['docker.io', 'docker-cli', 'apparmor', 'nftables'],
  Compose: ['docker-compose'],
  buildx: ['docker-buildx'],
};
const UBUNTU: Packages = {
  Docker: ['docker.io', 'apparmor', 'nftables'],
  Compose: ['docker-compose-v2'],
  buildx: ['docker-buildx'],
};
const FEDORA: Packages = {
  Docker: ['moby-engine', 'docker-cli', 'nftables'],
  Compose: ['docker-compose'],
  buildx: ['docker-buildx'],
};
const OF_DOCKER: Packages = {
  Docker: ['docker-ce'],
  Compose: ['docker-compose-plugin'],
  buildx: ['docker-buildx-plugin'],
};

/** `from` is the first release of each distribution whose Compose is new enough. Debian 12 has only Compose 1. */
const DISTRIBUTIONS: Readonly<Record<string, { readonly from: number; readonly packages: Packages }>> = {
  debian: { from: 13, packages: DEBIAN },
  ubuntu: { from: 22.04, packages: UBUNTU },
  fedora: { from: 41, packages: FEDORA },
};

const GUIDE = 'https://docs.docker.com/engine/install/';

export function planDocker({ osRelease, missing, provider }: DockerFacts): DockerOffer {
  if (missing.length === 0) return { kind: 'complete' };
  const parts = missing.join(', ').replace(/, (?=\w+$)/, ' and ');
  const byHand = (advice: string): DockerOffer => ({ kind: 'by-hand', parts, advice });
  if (provider === 'podman')
    return byHand('The docker command here is Podman’s. Remove the package podman-docker first.');
  if (provider === 'snap') return byHand('Idunn cannot use the Docker of a snap. Move its data, and remove it first.');
  const field = (name: string) => new RegExp(`^${name}="?([^"\\n]*)`, 'm').exec(osRelease)?.[1];
  // Debian's testing and unstable have no version number, and count as new enough.
  const [id = '', version = Infinity] = [field('ID'), field('VERSION_ID')];
  const known = Object.hasOwn(DISTRIBUTIONS, id) ? DISTRIBUTIONS[id] : undefined;
  if (known === undefined) return byHand(`Install them as ${GUIDE} shows.`);
  if (provider === null && Number(version) < known.from) {
    return byHand(
      `The Compose of ${field('NAME') ?? id} ${version} is too old. Install Docker’s own packages on the server, ` +
        `as ${GUIDE}${id}/ shows. Then repeat the command.`,
    );
  }
  const packages = missing.flatMap((part) => (provider === null ? known.packages : OF_DOCKER)[part]);
  const actions: SetupChange['actions'] = [
    id === 'fedora'
      ? { kind: 'run', argv: ['dnf', 'install', '-q', '-y', ...packages] }
      : { kind: 'run', argv: ['sh', '-c', `packages=$1; ${APT_INSTALL}`, 'sh', packages.join(' ')] },
    ...(missing.includes('Docker') ? [{ kind: 'run', argv: ['systemctl', 'enable', '--now', 'docker'] } as const] : []),
  ];
  return { kind: 'install', parts, change: { what: `install ${packages.join(', ')}`, actions } };
}

/** Read-only. It asks the programs for their versions, and so needs no running engine. */
export async function lookAtDocker(): Promise<DockerFacts> {
  const [engine, command, compose, buildx] = await Promise.all([
    runSystemProgram(['dockerd', '--version']),
    runSystemProgram(['docker', '--version']),
    runSystemProgram(['docker', 'compose', 'version', '--short']),
    runSystemProgram(['docker', 'buildx', 'version']),
  ]);
  const [major = 0, minor = 0] = compose.out.trim().replace(/^v/, '').split('.').map(Number);
  const has = {
    Docker: engine.code === 0,
    Compose: major > 2 || (major === 2 && minor >= 20),
    buildx: buildx.code === 0,
  };
  const marks = [
    ['podman', /podman/i.test(command.out)],
    ['snap', await exists('/snap/bin/docker')],
    [
      'docker-ce',
      (await exists('/var/lib/dpkg/info/docker-ce.list')) || (await exists('/etc/yum.repos.d/docker-ce.repo')),
    ],
  ] as const;
  return {
    osRelease: await readFile('/etc/os-release', 'utf8').catch(() => ''),
    missing: (['Docker', 'Compose', 'buildx'] as const).filter((part) => !has[part]),
    provider: marks.find(([, holds]) => holds)?.[0] ?? null,
  };
}
