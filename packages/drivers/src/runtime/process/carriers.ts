import { sharedRead } from '@idunn/kernel/ownership';
import type { ProcessIdentity } from '@idunn/readiness';
import type { Standpoint } from '@idunn/system';
import { processIds, readEnvironment, readStat, ticksSinceBoot } from '@idunn/system/linux/proc';

/** A process that has an activation's id in its environment. */
interface Carrier {
  readonly pid: number;
  readonly startTime: string;
}
type Carriers = ReadonlyMap<string, readonly Carrier[]>;

/** How many processes' environments are read at once. */
const READERS = 32;
/** After this age a process has run its `exec`, so its activation variable is final and can be cached. */
const SETTLED_TICKS = 1_000n;

const MACHINE = { processIds, readStat, readEnvironment, ticksSinceBoot };

/**
 * Finds which processes have which activation id in their environment. Results for older processes are cached by pid
 * and start time, so that a start does not reread 1,000 environments.
 */
export function carrierScan(machine: typeof MACHINE = MACHINE): () => Promise<Carriers> {
  const settled = new Map<number, { readonly startTime: string; readonly activation: string | null }>();

  async function carriedBy(pid: number, startTime: string, nowTicks: bigint): Promise<string | null> {
    const cached = settled.get(pid);
    if (cached?.startTime === startTime) return cached.activation;
    const read = await machine.readEnvironment(pid, 'IDUNN_ACTIVATION');
    if (read === 'unreadable') return null;
    if (nowTicks - BigInt(startTime) > SETTLED_TICKS) settled.set(pid, { startTime, activation: read.value });
    return read.value;
  }

  return sharedRead(async () => {
    const byActivation = new Map<string, Carrier[]>();
    const nowTicks = machine.ticksSinceBoot();
    const all = new Set(machine.processIds());
    for (const pid of settled.keys()) if (!all.has(pid)) settled.delete(pid);
    // All readers share this iterator, so each pid is read once.
    const pids = all.values();
    const read = async (): Promise<void> => {
      for (const pid of pids) {
        // Read the start time first, so that a pid recycled in between is recorded under the old identity.
        const stat = machine.readStat(pid);
        if (stat.kind !== 'seen' || stat.value.isKernel) continue;
        const { startTime, state } = stat.value;
        // A zombie has no environment, so drop its cached activation.
        if (state === 'Z') settled.delete(pid);
        const activation = await carriedBy(pid, startTime, nowTicks);
        if (activation === null) continue;
        const carrier = { pid, startTime };
        const others = byActivation.get(activation);
        if (others === undefined) byActivation.set(activation, [carrier]);
        else others.push(carrier);
      }
    };
    await Promise.all(Array.from({ length: READERS }, read));
    return byActivation;
  });
}

const scan = carrierScan();

/**
 * Finds the processes that have an activation's public id in their environment. An empty result proves nothing, because
 * a program may overwrite its own environment.
 */
export async function carriersOf(activation: string, from: Standpoint): Promise<readonly ProcessIdentity[]> {
  const carriers = (await scan()).get(activation) ?? [];
  return carriers.map((carrier) => ({ kind: 'linux-process', controlGroup: null, ...carrier, ...from }));
}
