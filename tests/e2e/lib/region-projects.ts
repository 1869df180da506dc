// A region of booted hosts with a real Docker each, for Compose projects.
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { installDocker } from '../../../proofs/lib/grow/docker.ts';
import { COMMIT, isSafe, type RegionStage, serviceIn, stageRegion } from '../../../proofs/lib/region/stage.ts';
import { serveMirror } from './compose-host/mirror.ts';
import { NO_COMPOSE_HOST } from './compose-host.ts';
import type { Files } from './compose-project.ts';
import type { Scope } from './fleet.ts';
import { type Host, NO_REGION } from './region.ts';
import { until } from './until.ts';

export const NO_PROJECT_REGION: string | false = NO_REGION || NO_COMPOSE_HOST;

export interface ProjectRegionOptions {
  /** For each host, the name of its Docker in `DOCKERS`, or `null` for none. */
  readonly dockers: readonly (string | null)[];
  readonly powerSwitch?: boolean;
}

export interface ProjectRegion extends RegionStage {
  /** Takes Docker Hub's stand-in away from a host, or gives it back. */
  cutFromRegistry(host: Host, isCut: boolean): Promise<void>;
  /** The bucket's objects beneath a prefix, by key. */
  objects(prefix: string): Promise<ReadonlyMap<string, Buffer>>;
  /** Waits until the service serves on `home` with a whole copy in the bucket. */
  safeOn(home: Host, name: string): Promise<void>;
}

/** Boots `web1`, `web2` and so on. They pull the images of `compose-host/images.ts` from this process. */
export async function stageProjectRegion(
  scope: Scope,
  { dockers, powerSwitch = false }: ProjectRegionOptions,
): Promise<ProjectRegion> {
  const stage = await stageRegion(scope, { hosts: dockers.length, powerSwitch, containers: true });
  const mirror = await serveMirror(stage.network.socket(2).address);
  await Promise.all(
    stage.hosts.map(async (host, index) => {
      const name = dockers[index];
      if (name) await installDocker(host, mirror, name);
    }),
  );
  const bucket = await stage.minio.bucket();
  return {
    ...stage,
    async objects(prefix) {
      const listed = await bucket.list(prefix);
      if (listed.kind !== 'seen') throw new Error(`${prefix} was not listed`);
      const objects = new Map<string, Buffer>();
      for (const { key } of listed.value) {
        // A member may delete an object meanwhile.
        const body = await bucket.download(key);
        if (body.kind === 'seen') objects.set(key, await buffer(body.value));
      }
      return objects;
    },
    async cutFromRegistry(host, isCut) {
      const rule = `OUTPUT --protocol tcp --dport ${new URL(mirror).port} --jump REJECT`;
      await host.sh(`iptables ${isCut ? '--insert' : '--delete'} ${rule}`);
    },
    async safeOn(home, name) {
      await stage.until(`${name} is safe on ${home.name}`, (view) => {
        const service = serviceIn(view, name);
        return isSafe(service) && service?.home === home.name;
      });
    },
  };
}

/** Commits files to the repository `/opt/NAME` of a host, which is made if it is missing. Returns its path. */
export async function commitOn(host: Host, name: string, files: Files): Promise<string> {
  const directory = `/opt/${name}`;
  for (const [path, text] of Object.entries(files)) {
    const file = host.path(`${directory}/${path}`);
    await mkdir(dirname(file), { recursive: true });
    if (text === null) await rm(file);
    else await writeFile(file, text, { mode: text.startsWith('#!') ? 0o755 : 0o644 });
  }
  await host.sh(`test -d .git || git init -qb main; ${COMMIT}`, { directory });
  return directory;
}

/** The services of a project's containers on a host, sorted. Those that have stopped count too. */
export async function containersOn(host: Host, name: string): Promise<readonly string[]> {
  const format = `--format '{{.Label "com.docker.compose.service"}}'`;
  const listed = await host.sh(`docker ps --all --filter label=idunn.compose.target=${name} ${format}`);
  return listed.split('\n').filter(Boolean).toSorted();
}

/** Asks the home, because another member may not have heard of the last wake yet. */
export const sleepsOn = (home: Host, name: string): Promise<unknown> =>
  until(
    () => home.client().status(name),
    (status) => status.ok && status.value.targets[0]?.health === 'asleep',
    { againMs: 500, limitMs: 120_000 },
  );
