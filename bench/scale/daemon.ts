import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Answer } from '@idunn/client';
import { fleetProcesses } from '../../scripts/lib/end-fleet.mjs';
import type { Fleet } from '../../tests/e2e/lib/fleet.ts';
import { until } from '../../tests/e2e/lib/until.ts';
import { timed } from '../lib/benchmark.ts';

export async function answered<T>(asking: Promise<Answer<T>>): Promise<T> {
  const answer = await asking;
  return answer.ok ? answer.value : assert.fail(answer.refusal.reason);
}

export async function killDaemon(fleet: Fleet): Promise<void> {
  const daemons = async () =>
    fleetProcesses({ fleet: fleet.directory, runtime: fleet.runtime }).filter(({ what }) => what === 'daemon');
  for (const { pid } of await daemons()) process.kill(pid, 'SIGKILL');
  await until(daemons, ({ length }) => length === 0);
}

/** Kills the daemon and starts it. `startMs` is the whole command; in `adoptionMs` of it, it takes up what runs. */
export async function daemonStarts(fleet: Fleet, times: number): Promise<{ startMs: number[]; adoptionMs: number[] }> {
  const startMs: number[] = [];
  for (let round = 0; round < times; round++) {
    await killDaemon(fleet);
    startMs.push(...(await timed(1, () => fleet.daemon())));
  }
  const log = await readFile(join(fleet.work, 'logs/daemon.log'), 'utf8');
  const said = log.split('\n').filter((line) => line.includes('"took up what runs"'));
  return { startMs, adoptionMs: said.slice(-times).map((line) => (JSON.parse(line) as { tookMs: number }).tookMs) };
}
