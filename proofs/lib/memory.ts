import { readFileSync } from 'node:fs';
import { fleetProcesses } from '../../scripts/lib/end-fleet.mjs';
import type { Fleet } from '../../tests/e2e/lib/fleet.ts';
import { round } from './proof.ts';

/** Resident memory of each of Idunn's own programs, in MiB. */
export interface Footprint {
  readonly [program: string]: number;
  /** What they take of the machine: each one's private pages, and the pages of Node, which they share, once. */
  readonly together: number;
}

/** Throws when one of them does not run. */
export function footprint(fleet: Fleet): Footprint {
  const running = fleetProcesses({ fleet: fleet.directory, runtime: fleet.runtime });
  const programs = ['daemon', 'router', 'observer', 'attendant'].map((name) => {
    const found = running.find(
      ({ what, words }) => what === name || (what === 'workload' && words[1]?.includes(`/${name}/`)),
    );
    if (found === undefined) throw new Error(`the ${name} of ${fleet.id} does not run`);
    return { name, pid: found.pid };
  });
  const shared = Math.max(...programs.map(({ pid }) => rssMb(pid, 'RssFile')));
  const together = round(programs.reduce((sum, { pid }) => sum + rssMb(pid, 'RssAnon'), shared));
  return { ...Object.fromEntries(programs.map(({ name, pid }) => [name, rssMb(pid)])), together };
}

export function rssMb(pid: number, part: 'VmRSS' | 'RssAnon' | 'RssFile' = 'VmRSS'): number {
  const line = new RegExp(`^${part}:\\s+(\\d+) kB$`, 'm').exec(readFileSync(`/proc/${pid}/status`, 'utf8'));
  return round(Number(line?.[1] ?? 0) / 1024);
}
