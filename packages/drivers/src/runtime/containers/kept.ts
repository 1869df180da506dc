import { randomUUID } from 'node:crypto';
import { lstatSync } from 'node:fs';
import { basename, join } from 'node:path';
import { consentToDrop, isWithin, type Outcome, ok, Turns } from '@idunn/kernel';
import { loadUntar } from '@idunn/release';
import type { ContainerEngine } from './engine.ts';
import type { Container } from './model.ts';
import { withUnstarted } from './unstarted.ts';
import { placesOfData } from './written.ts';

/** The name suffix of a container that has ended and is kept only for its files. */
const KEPT_SUFFIX = '-kept';
/** Marks a rehearsal, a migration or an operator's command, whose files nobody expects to last. */
export const PASSING = 'idunn.passing';
/**
 * How many of the newest containers are kept for files that do not look like data. The number is small, because each
 * keeps its image on disk. The container that ran longest stays too, so that restarts do not push its files out.
 */
const NEWEST_KEPT = 2;
const COPY_MS = 600_000;

export interface ContainerWrites {
  readonly container: string;
  readonly isKept: boolean;
  readonly places: readonly string[];
}

/** The places among a container's own files that look like a user's data. */
export type FindData = (target: string, container: string) => Promise<Outcome<readonly { readonly path: string }[]>>;

const isMain = ({ Config, State }: Container): boolean =>
  State.Status !== 'created' && !Config.Labels?.['idunn.activation']?.includes('.');

const hasMountAt = ({ Mounts }: Container, path: string): boolean =>
  (Mounts ?? []).some(({ Destination }) => isWithin(path, Destination));

const isGivenUp = (target: string, paths: readonly string[], accept: readonly string[]): boolean =>
  paths.length > 0 && paths.every((path) => accept.includes(consentToDrop(target, path)));

const nameOf = ({ Name, Id }: Container): string => Name?.replace('/', '') ?? Id;

const isPassing = ({ Config }: Container): boolean => Config.Labels?.[PASSING] !== undefined;

/** The containers of a service's own processes, oldest first. */
export async function serviceContainers(
  engine: ContainerEngine,
  fleetLabels: Readonly<Record<string, string>>,
  target: string,
): Promise<Outcome<readonly Container[]>> {
  const listed = await engine.list({ ...fleetLabels, 'idunn.target': target });
  if (!listed.ok) return listed;
  const containers: Container[] = [];
  for (const found of await Promise.all(listed.value.map(({ Id }) => engine.inspect(Id)))) {
    if (!found.ok) return found;
    if (found.value !== null && !isPassing(found.value)) containers.push(found.value);
  }
  return ok(containers.toSorted((a, b) => Date.parse(a.State.StartedAt) - Date.parse(b.State.StartedAt)));
}

/** Keeps a container that wrote data outside its stores, in place of deleting it. */
export function keptContainers(
  engine: ContainerEngine,
  fleetLabels: Readonly<Record<string, string>>,
  daemon: string,
  findData: FindData,
  warn?: (text: string, target: string) => void,
) {
  const turns = new Turns();
  /** The data of the kept containers, by their ids. Their files no longer change. */
  const keptData = new Map<string, readonly string[]>();
  const isKept = ({ Name = '' }: Container): boolean => Name.endsWith(KEPT_SUFFIX);
  const mayHoldData = (container: Container): boolean =>
    container.HostConfig['ReadonlyRootfs'] === false && !isPassing(container);

  async function containersOf(target: string): Promise<Outcome<readonly Container[]>> {
    const containers = await serviceContainers(engine, fleetLabels, target);
    return containers.ok ? ok(containers.value.filter(mayHoldData)) : containers;
  }

  /** The paths at which a container may have written data, or `null` if its diff cannot be read (I10). */
  async function placesOf({ Id, Mounts, HostConfig, Config }: Container): Promise<readonly string[] | null> {
    const changes = await engine.changes(Id);
    const mounts = [...(Mounts ?? []).map(({ Destination }) => Destination), ...Object.keys(HostConfig['Tmpfs'] ?? {})];
    return changes.ok ? placesOfData(changes.value ?? [], mounts, Config.WorkingDir ?? '/') : null;
  }

  /** If the search for data fails, every written place counts (I10). */
  async function dataOf(target: string, container: Container): Promise<readonly string[]> {
    const known = keptData.get(container.Id);
    if (known !== undefined) return known;
    const found = await findData(target, container.Id);
    if (!found.ok) return (await placesOf(container)) ?? ['/'];
    const paths = found.value.map(({ path }) => path);
    if (isKept(container)) keptData.set(container.Id, paths);
    return paths;
  }

  /** The data that only this container has, without that whose loss the operator has accepted. */
  async function wantedIn(target: string, container: Container, all: readonly Container[], accept: readonly string[]) {
    // A new store is filled from the last main container that lacks it.
    const successor = isMain(container) ? all.slice(all.indexOf(container) + 1).find(isMain) : undefined;
    return (await dataOf(target, container)).filter(
      (path) => !accept.includes(consentToDrop(target, path)) && !(successor && hasMountAt(successor, path)),
    );
  }

  async function drop({ Id }: Container): Promise<boolean> {
    keptData.delete(Id);
    return (await engine.remove(Id)).ok;
  }

  /**
   * Deletes the kept containers that have written nothing, or are surplus and have no data (D1). It checks all of them,
   * so it also finishes the work of a daemon that died.
   */
  async function tidy(target: string): Promise<void> {
    const containers = await containersOf(target);
    const kept: Container[] = [];
    for (const container of containers.ok ? containers.value.filter(isKept) : []) {
      if ((await placesOf(container))?.length === 0) await drop(container);
      else kept.push(container);
    }

    const ranMs = ({ State }: Container): number => Date.parse(State.FinishedAt ?? '') - Date.parse(State.StartedAt);
    // Spare the newest containers, and among the older ones the container that ran longest.
    const [, ...surplus] = kept.slice(0, -NEWEST_KEPT).toSorted((a, b) => ranMs(b) - ranMs(a) || 0);
    for (const container of surplus) {
      if ((await dataOf(target, container)).length > 0) continue;
      const lost = (await placesOf(container))?.join(', ') ?? 'its files';
      const text = `The kept container ${nameOf(container)} was deleted, with ${lost}, for a newer one.`;
      if (await drop(container)) warn?.(`${text} A store would keep that.`, target);
    }
  }

  async function copyOut(container: string, path: string, draft: string, keepsOwners: boolean) {
    const [top, signal] = [join(draft, randomUUID()), AbortSignal.timeout(COPY_MS)];
    const untar = await loadUntar();
    // Podman's archive of a path has no owners, and nothing of the image below a VOLUME. Its export has both.
    const copied = keepsOwners
      ? await engine.download(`/containers/${container}/export`, signal, async (tar) => {
          await untar(tar, top, Infinity, signal, path);
        })
      : await engine.archive(container, path, signal, (tar) => untar(tar, top, Infinity, signal));
    if (!copied.ok) throw new Error(copied.refusal.reason);
    const files = join(top, keepsOwners ? path : basename(path));
    return lstatSync(files, { throwIfNoEntry: false })?.isDirectory() === true ? files : null;
  }

  return {
    isKept,

    async remove(container: Container): Promise<Outcome<unknown>> {
      const { Id, Name = '', Config } = container;
      if (!mayHoldData(container) || container.State.Status === 'created') return engine.remove(Id);
      const renamed = await engine.endAs(Id, `${Name.replace('/', '')}${KEPT_SUFFIX}`);
      if (!renamed.ok) return renamed;
      const target = Config.Labels?.['idunn.target'] ?? '';
      // Tidy in the background: a handover must not wait for the diff, which walks the whole image. The next pass
      // retries a failure.
      turns.take(target, () => tidy(target)).catch(() => {});
      return renamed;
    },

    async writes(target: string): Promise<readonly ContainerWrites[]> {
      const containers = await containersOf(target);
      const judged = (containers.ok ? containers.value : []).map(async (container) => {
        return {
          container: nameOf(container),
          isKept: isKept(container),
          places: (await placesOf(container)) ?? [],
        };
      });
      return (await Promise.all(judged)).filter(({ places }) => places.length > 0);
    },

    /**
     * The data in the containers that run, or in those that are kept. It deletes a kept container if `accept` allows
     * the loss of all its data.
     */
    async data(
      target: string,
      which: 'running' | 'kept',
      accept: readonly string[],
    ): Promise<Outcome<readonly ContainerWrites[]>> {
      const all = await serviceContainers(engine, fleetLabels, target);
      if (!all.ok) return all;
      const isAsked = (one: Container): boolean => (which === 'kept' ? isKept(one) : one.State.Status === 'running');
      const found: ContainerWrites[] = [];
      for (const container of all.value.filter((one) => mayHoldData(one) && isAsked(one))) {
        const places = await wantedIn(target, container, which === 'kept' ? all.value : [container], accept);
        if (places.length > 0) found.push({ container: nameOf(container), isKept: isKept(container), places });
        else if (which === 'kept' && isGivenUp(target, await dataOf(target, container), accept))
          await turns.take(target, () => drop(container));
      }
      return ok(found);
    },

    async forget(target: string): Promise<void> {
      const containers = await turns.take(target, () => containersOf(target));
      for (const container of containers.ok ? containers.value.filter(isKept) : []) await drop(container);
    },

    /** Copies what the service's last container has at the path, or else what the image has. */
    async copy(
      target: string,
      Image: string,
      path: string,
      draft: string,
      keepsOwners = false,
    ): Promise<string | null> {
      const containers = await turns.take(target, () => containersOf(target));
      if (!containers.ok) throw new Error(containers.refusal.reason);
      const last = containers.value.findLast(
        (one) => isMain(one) && !one.Mounts?.some(({ Destination }) => Destination === path),
      );
      const fromLastContainer = last === undefined ? null : await copyOut(last.Id, path, draft, keepsOwners);
      if (fromLastContainer !== null) return fromLastContainer;
      const Labels = { ...fleetLabels, 'idunn.daemon': daemon };
      return withUnstarted(engine, { Image, Labels }, (container) => copyOut(container, path, draft, keepsOwners));
    },
  };
}
