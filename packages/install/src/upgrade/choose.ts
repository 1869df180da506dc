import { type Answer, answered, type IdunnVersion } from '@idunn/client';
import { decline } from '../system/decline.ts';
import type { Intent } from './steps.ts';
import type { KeptVersion } from './versions.ts';

/** The machine's state when an upgrade is requested. */
export interface Standing {
  /** The intent that a killed command left. */
  readonly pending: Intent | null;
  /** The version of the running daemon, or else of `current`. */
  readonly from: IdunnVersion | null;
  /** Whether a daemon answers. */
  readonly answers: boolean;
  readonly fallback: KeptVersion | null;
  readonly previous: KeptVersion | null;
}

export type RequestedVersion =
  | { readonly kind: 'back' }
  /** `named`: the operator chose the package, so it may be an older version. */
  | { readonly kind: 'own' | 'named'; readonly version: KeptVersion };

export type VersionMove = Omit<Intent, 'id' | 'reason'> & Partial<Intent>;

/** Chooses the source and target versions. A pending intent is resumed if it has the same target. */
export function chooseMove({ pending, previous, ...now }: Standing, requested: RequestedVersion): Answer<VersionMove> {
  const back = requested.kind === 'back';
  // The target of an unfinished upgrade is a fallback only if it is serving. It may have served for weeks.
  const { from, fallback } = pending === null || (now.answers && !back) ? now : pending;
  // Going back leads to the previous version. After a killed command, it continues that way back, or undoes that
  // upgrade.
  const to =
    requested.kind !== 'back' ? requested.version : pending === null ? previous : pending.back ? pending.to : fallback;
  if (to === null) {
    const reason =
      'No earlier version is kept: the fleet was not upgraded, has gone back already, or its files are gone.';
    return decline('no-way-back', reason);
  }
  if (pending?.to.build === to.build && pending.back === back) return answered(pending);
  if (requested.kind === 'own' && from !== null && from.build !== to.build) {
    if (to.build === previous?.build || isBefore(to.version, from.version)) {
      return decline(
        'upgrade-to-older',
        `This command is ${nameOf(to)}, and the fleet has gone on to ${nameOf(from)}.`,
      );
    }
  }
  return answered({ back, from, fallback, to, mayForget: false, failure: null });
}

export const nameOf = ({ version, build }: IdunnVersion): string =>
  build === null ? version : `${version} (build ${build})`;

/** Whether `version` is certainly older. A release precedes its later commits, and those are ordered by their time. */
export function isBefore(version: string, other: string): boolean {
  const [one, two] = [partsOf(version), partsOf(other)];
  if (one.release !== two.release) return one.release.localeCompare(two.release, 'en', { numeric: true }) < 0;
  if (one.isPlain || two.isPlain) return !two.isPlain;
  return one.time !== undefined && two.time !== undefined && one.time < two.time;
}

const partsOf = (version: string) => ({
  release: version.replace(/[-+].*/, ''),
  isPlain: !version.includes('+'),
  time: /\+(\d{8}T\d{4})\./.exec(version)?.[1],
});
