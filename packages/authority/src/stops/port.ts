import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Steward } from '@idunn/config';
import { absent, type Evidence, seen, unknown } from '@idunn/kernel';
import type { Freeze, FreezePort, StopReader } from '../ports/freeze-port.ts';
import { readStop, type StopFile } from './read.ts';
import { type Stop, type StopKind, WHOLE_FLEET } from './record.ts';

/** A target's file in `freezes/` or `holds/` of the fleet's state directory. */
export const stopFile = (state: string, kind: StopKind, target: string): string =>
  join(state, `${kind}s`, `${target}.json`);

/**
 * The copy of a steward's freeze from another member of the region. It is named after the steward's own record on this
 * machine, so the steward's next change here replaces it.
 */
export const stewardCopyFile = (state: string, target: string, localRecord: Evidence<Stop>): string =>
  stopFile(
    state,
    'freeze',
    `${target}.steward-${localRecord.kind === 'seen' ? localRecord.value.digest.slice(-32) : 'none'}`,
  );

/** The command that clears a freeze or hold. */
export const clearedBy = (kind: StopKind, target: string, steward: Steward | null = null): string => {
  if (steward !== null) return `as ${steward.user}: idunn ${kind} clear --store ${steward.store} --target-id ${target}`;
  return `idunn ${kind} clear ${target === WHOLE_FLEET ? '--fleet' : target}`;
};

/** The message for an unreadable stop: the reason, and the command that replaces it. */
export const unreadableStop = (because: string, clear: string): string => `${because}; replace it with: ${clear}`;

export interface StopPlaces {
  readonly state: string;
  /** The owner of the fleet's own freeze and hold files: the user that the daemon runs as. */
  readonly uid: number;
  /** Looks up the current uid of a login on this machine. */
  readonly uidOf: (login: string) => Promise<Evidence<number>>;
}

/** The fleet's own stops of one kind that apply to a target. */
type OwnStops = (target: string) => Promise<readonly Evidence<Freeze>[]>;

/** Reads a target's freezes and holds on every call: its own, the whole fleet's and its steward's. */
export function createStops({ state, uid, uidOf }: StopPlaces): FreezePort {
  const fleetStopFile = (kind: StopKind, target: string): StopFile => ({
    file: stopFile(state, kind, target),
    kind,
    target,
    ownerUid: uid,
  });
  const readOwn = async (kind: StopKind, target: string): Promise<Evidence<Freeze>> =>
    toFreeze(await readStop(fleetStopFile(kind, target)), clearedBy(kind, target), null);
  const freshReader = (kind: StopKind) => (target: string) =>
    Promise.all([readOwn(kind, target), readOwn(kind, WHOLE_FLEET)]);
  return {
    ...readerOf(freshReader('freeze'), freshReader('hold')),
    survey: async () => readerOf(...(await Promise.all([listingReader('freeze'), listingReader('hold')]))),
  };

  function readerOf(freezes: OwnStops, holds: OwnStops): StopReader {
    return {
      read: async (target, steward) =>
        combineStops([
          ...(await freezes(target)),
          ...(steward === null ? [] : await readStewardStops(target, steward)),
        ]),
      readHold: async (target) => combineStops(await holds(target)),
    };
  }

  /**
   * Lists the directory once, so that only existing files need a read. If the directory cannot be listed or entered, no
   * file is known to be absent, so every file is read (I10).
   */
  async function listingReader(kind: StopKind): Promise<OwnStops> {
    const [names, ofFleet] = await Promise.all([
      readdir(join(state, `${kind}s`)).catch(() => null),
      readOwn(kind, WHOLE_FLEET),
    ]);
    if (names === null || ofFleet.kind === 'unknown') return freshReader(kind);
    const files = new Set(names);
    return async (target) => (files.has(`${target}.json`) ? [await readOwn(kind, target), ofFleet] : [ofFleet]);
  }

  /**
   * Reads a steward's freeze, and its copy from the region. The file's owner identifies the steward; the record's
   * content identifies no one.
   */
  async function readStewardStops(target: string, { user, store }: Steward): Promise<readonly Evidence<Freeze>[]> {
    const account = await uidOf(user);
    if (account.kind !== 'seen' || account.value === 0) {
      const why = account.kind === 'seen' ? 'is root' : account.kind === 'unknown' ? account.because : 'does not exist';
      return [unknown(`the steward ${user} of ${store} ${why}`)];
    }
    const clear = clearedBy('freeze', target, { user, store });
    const local = await readStop({ file: store, kind: 'freeze', target, ownerUid: account.value });
    const copy = await readStop({ ...fleetStopFile('freeze', target), file: stewardCopyFile(state, target, local) });
    return [local, copy].map((stop) => toFreeze(stop, clear, `its steward ${user}`));
  }
}

/** Interprets a deployment's freeze or a restart's hold. A cleared one is returned as absent. */
function toFreeze(stop: Evidence<Stop>, clear: string, holder: string | null): Evidence<Freeze> {
  if (stop.kind === 'absent') return absent;
  if (stop.kind === 'unknown') return unknown(unreadableStop(stop.because, clear));
  const { record, digest } = stop.value;
  if (record.state === 'clear') return absent;
  const { by, reason, since } = record;
  return seen({ by: holder ?? by, reason, since, record: digest, clearedBy: clear, also: [] });
}

/** Any engaged or unreadable stop blocks. The first engaged stop is returned, and lists all the others. */
function combineStops(stops: readonly Evidence<Freeze>[]): Evidence<Freeze> {
  const engaged = stops.flatMap((stop) => (stop.kind === 'seen' ? [stop.value] : []));
  const unreadable = stops.flatMap((stop) => (stop.kind === 'unknown' ? [stop.because] : []));
  const [first, ...others] = engaged;
  if (first !== undefined) return seen({ ...first, also: others, unreadable });
  return unreadable.length > 0 ? unknown(unreadable.join('; ')) : absent;
}
