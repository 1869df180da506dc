import { join } from 'node:path';
import type { Fleet } from '../../tests/e2e/lib/fleet.ts';
import { isInstalled } from '../router/programs.ts';
import type { Entry } from './contestant.ts';
import { enterSharing } from './idunn.ts';
import type { SlowStart } from './outcome.ts';
import { enterKamal } from './pairs.ts';
import { longestWaitMs } from './trials.ts';

const FULL = { startMs: 10_000, deployments: 3 };
const QUICK = { startMs: 1_000, deployments: 1 };

/** Deploys an application that starts slowly, by turns with Idunn's `shared_writers` and with kamal-proxy. */
export async function slowStart(fleet: Fleet, quick: boolean): Promise<SlowStart> {
  const { startMs, deployments } = quick ? QUICK : FULL;
  const kamal = () => enterKamal(join(fleet.work, 'kamal-slow'), 8110, { START_MS: String(startMs) });
  const entries: readonly Pick<Entry, 'name' | 'enter'>[] = [
    { name: 'Idunn, shared_writers', enter: () => enterSharing(fleet, 8100, startMs) },
    ...(isInstalled('kamal-proxy') ? [{ name: 'kamal-proxy, two processes', enter: kamal }] : []),
  ];
  console.error(`deploying with a start of ${startMs} ms`);
  const entered = await Promise.all(
    entries.map(async ({ name, enter }) => ({ name, one: await enter(), waitsMs: [] as number[] })),
  );
  for (let version = 1; version <= deployments; version++) {
    for (const { one, waitsMs } of entered) waitsMs.push(await longestWaitMs(one, version));
  }
  return { startMs, each: entered.map(({ name, waitsMs }) => ({ name, waitsMs })) };
}
