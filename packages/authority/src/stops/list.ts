import { readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Steward } from '@idunn/config';
import { type Evidence, unknown } from '@idunn/kernel';
import type { FreezePort, StandingStop, StopName } from '../ports/freeze-port.ts';
import { clearedBy, type StopPlaces, stopFile } from './port.ts';
import { readStop } from './read.ts';
import { type Stop, type StopKind, WHOLE_FLEET } from './record.ts';
import { watchDirectories } from './watch.ts';

export interface StandingPlaces extends StopPlaces {
  /** The login of `uid`. The fleet's own stops are attributed to it. */
  readonly owner: string;
  readonly targets: () => readonly string[];
  /** Who may stop which target, according to the current bindings. */
  readonly stewards: () => readonly { readonly target: string; readonly steward: Steward }[];
}

const KINDS: readonly StopKind[] = ['freeze', 'hold'];

/** Lists every stop of a fleet and signals when to list them again. This is the other half of a `FreezePort`. */
export function standingStops(places: StandingPlaces): Required<Pick<FreezePort, 'standing' | 'watch'>> {
  const { state, uid, owner, targets, stewards } = places;

  /**
   * Names the stops that have a file. A directory that cannot be listed hides its files, so the fleet-wide stop is
   * always included: reading it reports the reason.
   */
  async function listStopNames(kind: StopKind): Promise<readonly StopName[]> {
    const files = new Set(await readdir(join(state, `${kind}s`)).catch(() => []));
    const withFile = targets().filter((target) => files.has(`${target}.json`));
    return [...withFile, WHOLE_FLEET].map((target) => ({ kind, target, steward: null }));
  }

  async function readFleetStop({ kind, target }: StopName): Promise<StandingStop> {
    const stop = await readStop({ file: stopFile(state, kind, target), kind, target, ownerUid: uid });
    return { kind, target, steward: null, holder: owner, stop, clearedBy: clearedBy(kind, target) };
  }

  async function readStewardStop(target: string, { user, store }: Steward): Promise<StandingStop> {
    const account = await places.uidOf(user);
    const stop: Evidence<Stop> =
      account.kind === 'seen' && account.value !== 0
        ? await readStop({ file: store, kind: 'freeze', target, ownerUid: account.value })
        : unknown(`the steward ${user} of ${store} ${account.kind === 'seen' ? 'is root' : 'has no account'}`);
    const clear = clearedBy('freeze', target, { user, store });
    return { kind: 'freeze', target, steward: user, holder: user, stop, clearedBy: clear };
  }

  let onChange: (() => void) | null = null;
  const watching = watchDirectories(
    () => [...KINDS.map((kind) => join(state, `${kind}s`)), ...stewards().map(({ steward }) => dirname(steward.store))],
    () => onChange?.(),
  );

  return {
    async standing(known) {
      // Refresh the watches before reading, so that no change is missed in between.
      if (onChange !== null) await watching.refresh();
      const toRead = [
        ...(await Promise.all(KINDS.map(listStopNames))).flat(),
        ...known.filter((name) => name.steward === null),
      ];
      const names = new Map(toRead.map((name) => [`${name.kind} ${name.target}`, name]));
      return Promise.all([
        ...[...names.values()].map(readFleetStop),
        ...stewards().map(({ target, steward }) => readStewardStop(target, steward)),
      ]);
    },
    watch(listener) {
      onChange = listener;
      return () => {
        onChange = null;
        watching.close();
      };
    },
  };
}
