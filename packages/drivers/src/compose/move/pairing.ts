// Decides which of the old project's mounts fills which path of the data directory. Pure.
import { join } from 'node:path';
import { below } from '../run/storage.ts';

export interface OldMount {
  readonly service: string;
  /** The mount's path inside the container. */
  readonly target: string;
  /** The volume's name in Docker; `null` for a bind mount. */
  readonly volume: string | null;
  /** Its real path on the machine; `null` for a volume that has none, such as one on NFS. */
  readonly source: string | null;
  /**
   * The same-named path in Idunn's data directory. `null` unless this is the project's own volume or a relative path.
   */
  readonly namesake: string | null;
}

export interface NewMount {
  readonly service: string;
  readonly target: string;
  /** Relative to the data directory. */
  readonly path: string;
}

export interface MountPair {
  readonly source: string;
  readonly path: string;
}

/**
 * Pairs each new mount with an old one: by name, as Compose would, or else by its path in the same service. Parent
 * directories come first.
 */
export function pairMounts(old: readonly OldMount[], next: readonly NewMount[]): readonly MountPair[] {
  const pairs: MountPair[] = [];
  const sorted = next.toSorted((one, other) => one.path.length - other.path.length);
  for (const [path, uses] of Map.groupBy(sorted, (mount) => mount.path)) {
    const hasSameTarget = (oldMount: OldMount): boolean =>
      uses.some(({ service, target }) => oldMount.service === service && oldMount.target === target);
    // The containers of a scaled service each have their own volume at one target, so each old one is used once.
    const isTaken = ({ service, target, source }: OldMount): boolean =>
      next.some(
        (mount) =>
          mount.service === service &&
          mount.target === target &&
          pairs.some((pair) => pair.path === mount.path && pair.source === source),
      );
    const sameTarget = old.find((mount) => hasSameTarget(mount) && !isTaken(mount));
    const source = (old.find(({ namesake }) => namesake === path) ?? sameTarget)?.source ?? null;
    // A mount needs no pair of its own if the copy of a parent directory already brings the same files.
    const isInParent = pairs.some((parent) => {
      const inner = below(parent.path, path);
      return inner !== null && join(parent.source, inner) === source;
    });
    if (source !== null && !isInParent) pairs.push({ source, path });
  }
  return pairs;
}

/** The paths and volumes that the new project mounts in place, without a copy. */
export interface SharedMounts {
  readonly paths: readonly string[];
  readonly volumes: readonly string[];
}

/** The old mounts that are neither copied nor mounted again. */
export function unpaired<Mount extends OldMount>(
  old: readonly Mount[],
  pairs: readonly MountPair[],
  shared: SharedMounts,
): readonly Mount[] {
  const isCarriedOver = ({ source, volume }: OldMount): boolean =>
    (volume !== null && shared.volumes.includes(volume)) ||
    (source !== null && (shared.paths.includes(source) || pairs.some((pair) => below(pair.source, source) !== null)));
  return old.filter((mount) => !isCarriedOver(mount));
}
