import { MachineSilent } from '@idunn/authority';
import type { MachineHistory } from '@idunn/client';
import type { Clock } from '@idunn/kernel';
import type { MachineLoad } from '@idunn/system';
import { figuresOf, merged, type Sample } from './sample.ts';
import type { UsageRange, UsageStore } from './store.ts';

/** An older reading says nothing about the present minute. */
const CURRENT_MS = 60_000;

export interface MachineSamplerDeps {
  /** The daemon's own machine, and those with an agent. */
  readonly names: () => readonly string[];
  /** Reads a machine's load. Returns `undefined` if its agent is too old for that. */
  readonly loadOf: (machine: string) => Promise<MachineLoad | undefined>;
  readonly store: UsageStore;
  readonly clock: Pick<Clock, 'monotonicMs' | 'wallMs'>;
  readonly onFault: (fault: unknown) => void;
}

/** No service has `_` in its name, so machines can share the services' store. */
const keyOf = (machine: string): string => `_machine.${machine}`;

/** Keeps the history of each machine's CPU, memory and disk. A machine that does not answer leaves a gap. */
export class MachineSampler {
  readonly #deps: MachineSamplerDeps;
  readonly #last = new Map<string, { readonly atMs: number; readonly load: MachineLoad }>();
  readonly #asking = new Set<string>();

  constructor(deps: MachineSamplerDeps) {
    this.#deps = deps;
  }

  has(machine: string): boolean {
    return this.#deps.names().includes(machine);
  }

  /** Takes one sample of each machine. Never rejects. */
  async look(): Promise<void> {
    const { names, store, onFault } = this.#deps;
    for (const machine of this.#last.keys()) {
      if (this.has(machine)) continue;
      this.#last.delete(machine);
      await store.remove(keyOf(machine)).catch(onFault);
    }
    await Promise.all(names().map((machine) => this.#lookAt(machine)));
  }

  async history(machine: string, range: UsageRange): Promise<MachineHistory> {
    const { store, clock } = this.#deps;
    const { fromMs, stepMs, samples } = await store.read(keyOf(machine), range, clock.wallMs());
    const load = this.#current(machine);
    return {
      schema: 'idunn.machine-usage/v1',
      capacity: load && {
        cores: load.cores,
        memoryBytes: load.memory?.totalBytes ?? null,
        diskBytes: load.disk?.totalBytes ?? null,
      },
      stepMs,
      points: samples.map((one, at) => ({ at: new Date(fromMs + at * stepMs).toISOString(), ...machineFigures(one) })),
      total: machineFigures(samples.reduce(merged)),
    };
  }

  async #lookAt(machine: string): Promise<void> {
    const { loadOf, store, clock, onFault } = this.#deps;
    if (this.#asking.has(machine)) return;
    this.#asking.add(machine);
    try {
      const load = await loadOf(machine);
      if (load === undefined) return;
      store.add(keyOf(machine), clock.wallMs(), sampleBetween(this.#current(machine), load));
      this.#last.set(machine, { atMs: clock.monotonicMs(), load });
    } catch (fault) {
      if (!(fault instanceof MachineSilent)) onFault(fault);
    } finally {
      this.#asking.delete(machine);
    }
  }

  #current(machine: string): MachineLoad | null {
    const last = this.#last.get(machine);
    return last && this.#deps.clock.monotonicMs() - last.atMs <= CURRENT_MS ? last.load : null;
  }
}

function sampleBetween(before: MachineLoad | null, { cores, uptimeMs, busyMs, memory, disk }: MachineLoad): Sample {
  const levels = { ...(memory && { memoryBytes: memory.usedBytes }), ...(disk && { dataBytes: disk.usedBytes }) };
  // A reboot resets both counters.
  if (before === null || uptimeMs <= before.uptimeMs || busyMs < before.busyMs) return levels;
  const cpuSpanMs = (uptimeMs - before.uptimeMs) * cores;
  return { ...levels, cpuSpanMs, cpuMs: Math.min(cpuSpanMs, busyMs - before.busyMs) };
}

function machineFigures(sample: Sample): MachineHistory['total'] {
  const { cpuPercent, memoryBytes, dataBytes } = figuresOf(sample);
  return { cpuPercent, memoryBytes, diskBytes: dataBytes };
}
