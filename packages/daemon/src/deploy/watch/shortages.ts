import type { IncidentCode } from '@idunn/authority';
import { bytes } from '@idunn/client/words';
import { pause, type Timers, within } from '@idunn/kernel';
import type { Headroom } from '@idunn/system';

export const LOOK_MS = 10_000;
/** When a disk is low. For a large disk only the share `always` counts, because a tenth of it is still plenty. */
const DISK = { share: 0.1, bytes: 5 * 1_024 ** 3, always: 0.05 } as const;
const MEMORY_SHARE = 0.07;
/** A shortage ends only with this much more room, so that an incident does not flap. */
const MARGIN = 1.25;
/** How many looks in a row must find a shortage. Memory is often short for a moment. */
const LOOKS = { 'disk-low': 2, 'memory-low': 6 } as const;

type Code = keyof typeof LOOKS;
const CODES = Object.keys(LOOKS) as Code[];

/** What is short on one machine, in words. `isLow` says whether it was short at the last look. */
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
  /** Measures each machine, by the words that name it in an incident. */
  machines(): ReadonlyMap<string, () => Promise<Headroom | null>>;
  report(causes: ReadonlyMap<IncidentCode, string>, unsure: ReadonlySet<IncidentCode>): void;
}

/** Reports disks and memory that are running out, until the signal aborts. */
export async function watchShortages(deps: ShortagesDeps, signal: AbortSignal): Promise<void> {
  const looks = { 'disk-low': 0, 'memory-low': 0 };
  /** A hung disk must block one thread of the pool, not one more at each look. */
  const pending = new Map<string, Promise<Headroom | null>>();
  const last = new Map<string, Headroom>();
  for (; !signal.aborted; await pause(deps.timers, LOOK_MS, signal)) {
    const machines = deps.machines();
    const measuring = [...machines].map(async ([name, measure]) => {
      const asked = pending.get(name) ?? measure().catch(() => null);
      pending.set(name, asked);
      const headroom = await within(deps.timers, LOOK_MS, asked);
      if (headroom !== 'late') pending.delete(name);
      // Silence does not end a shortage (I10).
      if (headroom !== 'late' && headroom !== null) last.set(name, headroom);
    });
    await Promise.all(measuring);
    const [causes, unsure] = [new Map<IncidentCode, string>(), new Set<IncidentCode>()];
    for (const code of CODES) {
      const found = [...last].flatMap(([name, headroom]) =>
        machines.has(name) ? shortagesOf(headroom, code, looks[code] > 0).map((text) => `On ${name}, ${text}`) : [],
      );
      looks[code] = found.length === 0 ? 0 : looks[code] + 1;
      if (looks[code] >= LOOKS[code]) causes.set(code, found.join('. '));
      // The incident of an earlier daemon stays open meanwhile.
      else if (looks[code] > 0) unsure.add(code);
    }
    if (!signal.aborted) deps.report(causes, unsure);
  }
}
