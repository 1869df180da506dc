import type { IncidentCode } from '@idunn/authority';
import { bytes } from '@idunn/client/words';
import { pause, type Timers, within } from '@idunn/kernel';
import type { Headroom } from '@idunn/system';

export const LOOK_MS = 10_000;
/**
 * A disk is low below the smaller of `share` and `bytes`, because a tenth of a large disk is still plenty. Below the
 * share `always`, any disk is low.
 */
const DISK = { share: 0.1, bytes: 5 * 1_024 ** 3, always: 0.05 } as const;
const MEMORY_SHARE = 0.07;
/** A shortage ends only with this much more room, so that an incident does not flap. */
const MARGIN = 1.25;
/** How many looks in a row must find a shortage. Memory is often short for a moment. */
const LOOKS = { 'disk-low': 2, 'memory-low': 6 } as const;

type Code = keyof typeof LOOKS;
const CODES = Object.keys(LOOKS) as Code[];

/** What is short on one machine, in words. `isLow` says whether it was short at the last check. */
export function shortagesOf({ disks, memory }: Headroom, code: Code, isLow: boolean): readonly string[] {
  const margin = isLow ? MARGIN : 1;
  if (code === 'memory-low') {
    const isShort = memory !== null && memory.availableBytes < memory.totalBytes * MEMORY_SHARE * margin;
    return isShort
      ? [`only ${bytes(memory.availableBytes)} of ${bytes(memory.totalBytes)} of memory is available`]
      : [];
  }
  return disks.flatMap(({ directory, freeBytes, totalBytes, freeInodes }) => {
    const leastBytes = Math.max(totalBytes * DISK.always, Math.min(totalBytes * DISK.share, DISK.bytes));
    const full = (free: number): string => `${Math.floor(100 - 100 * free)} %`;
    if (freeBytes < leastBytes * margin) {
      return [`the disk of ${directory} is ${full(freeBytes / totalBytes)} full, with ${bytes(freeBytes)} free`];
    }
    return freeInodes < DISK.always * margin
      ? [`the disk of ${directory} has used ${full(freeInodes)} of its inodes`]
      : [];
  });
}

export interface ShortagesDeps {
  readonly timers: Timers;
  /** A function that measures each machine, keyed by the machine's name in incidents. */
  machines(): ReadonlyMap<string, () => Promise<Headroom | null>>;
  report(causes: ReadonlyMap<IncidentCode, string>, unsure: ReadonlySet<IncidentCode>): void;
}

/** Reports disks and memory that are running out, until the signal aborts. */
export async function watchShortages(deps: ShortagesDeps, signal: AbortSignal): Promise<void> {
  const lowLooksInRow = { 'disk-low': 0, 'memory-low': 0 };
  /** Unfinished measurements are reused, so that a hung disk blocks one pool thread, and not one more at each check. */
  const pending = new Map<string, Promise<Headroom | null>>();
  const lastHeadroom = new Map<string, Headroom>();
  for (; !signal.aborted; await pause(deps.timers, LOOK_MS, signal)) {
    const machines = deps.machines();
    const measuring = [...machines].map(async ([name, measure]) => {
      const measurement = pending.get(name) ?? measure().catch(() => null);
      pending.set(name, measurement);
      const headroom = await within(deps.timers, LOOK_MS, measurement);
      if (headroom !== 'late') pending.delete(name);
      // Keep the last measurement of a silent machine, because silence does not end a shortage (I10).
      if (headroom !== 'late' && headroom !== null) lastHeadroom.set(name, headroom);
    });
    await Promise.all(measuring);

    const [causes, unsure] = [new Map<IncidentCode, string>(), new Set<IncidentCode>()];
    for (const code of CODES) {
      const shortages = [...lastHeadroom].flatMap(([name, headroom]) =>
        machines.has(name)
          ? shortagesOf(headroom, code, lowLooksInRow[code] > 0).map((text) => `On ${name}, ${text}`)
          : [],
      );
      lowLooksInRow[code] = shortages.length === 0 ? 0 : lowLooksInRow[code] + 1;
      if (lowLooksInRow[code] >= LOOKS[code]) causes.set(code, shortages.join('. '));
      // Until the shortage is confirmed, an incident that an earlier daemon opened stays open.
      else if (lowLooksInRow[code] > 0) unsure.add(code);
    }
    if (!signal.aborted) deps.report(causes, unsure);
  }
}
