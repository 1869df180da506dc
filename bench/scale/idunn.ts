import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { get, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { ownPrograms } from '../../proofs/lib/idle.ts';
import { commitAll } from '../../scripts/lib/ghostlight-source.mjs';
import type { Fleet } from '../../tests/e2e/lib/fleet.ts';
import { until } from '../../tests/e2e/lib/until.ts';
import { type Figure, timed } from '../lib/benchmark.ts';
import { answered, daemonStarts } from './daemon.ts';
import { at, idle, START, STATUS_OF_ALL, STATUS_OF_ONE } from './figures.ts';
import { cpuMs, sum, usageOf } from './usage.ts';

const SETTLE_MS = 10_000;
const OUTCOME_WITHIN_MS = 120_000;

export async function idleFigures(fleet: Fleet, size: number, spanMs: number): Promise<Figure[]> {
  // Drains, first reports and the collection of garbage come to their end.
  await pause(Math.min(spanMs / 3, SETTLE_MS));
  const programs = Object.entries(ownPrograms(fleet));
  const each = await Promise.all(programs.map(async ([of, pid]) => ({ of, ...(await usageOf([pid], spanMs)) })));
  const [cpuPercent, privateMib] = [sum(each.map((one) => one.cpuPercent)), sum(each.map((one) => one.privateMib))];
  return [
    ...idle(size, 'Idunn', { cpuPercent, privateMib }),
    ...each.flatMap((one) => idle(size, one.of, one, ' of each program')),
  ];
}

/** `rounds` is at most 10: each deployment and each restart has a target of its own, so none waits for its turn. */
export async function workFigures(fleet: Fleet, size: number, rounds: number, starts: number): Promise<Figure[]> {
  const { client } = fleet;
  const point = at(size);
  const target = (round: number): string => `sleeper-${round + 1}`;
  const command = async (...words: string[]) => assert.equal((await fleet.idunn(...words)).code, 0, words.join(' '));
  const allAreReady = () =>
    until(
      async () => (await answered(client.status())).targets.filter(({ incarnations: [one] }) => one?.ready).length,
      // The observer is one of them.
      (ready) => ready === size + 1,
      { againMs: 250 },
    );
  await allAreReady();
  const figures = [
    point(STATUS_OF_ALL, 'Idunn', await timed(rounds / 2, () => command('status'))),
    point(STATUS_OF_ONE, 'Idunn', await timed(rounds, (round) => command('status', target(round)))),
    point('status from the API', 'one', await timed(100, () => answered(client.status(target(0))))),
    point('status from the API', 'all', await timed(rounds / 2, () => answered(client.status()))),
  ];

  const repository = join(fleet.work, 'sleepers-0');
  await writeFile(join(repository, 'app/version'), String(size));
  commitAll(repository, 'Another version');
  const { daemon } = ownPrograms(fleet);
  const cpuBefore = cpuMs(daemon);
  const deployments: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const up = { kind: 'up', operationId: `at-${size}-${round}`, target: target(round), ref: null } as const;
    deployments.push(await admission(fleet, target(round), () => answered(client.command(up))));
  }
  const deploymentCpuMs = (cpuMs(daemon) - cpuBefore) / rounds;
  const restarts: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const [one] = (await answered(client.status(target(round)))).targets;
    const pid = one?.admitted?.processes[0]?.pid ?? assert.fail(`${target(round)} does not run`);
    restarts.push(await admission(fleet, target(round), () => process.kill(pid, 'SIGKILL')));
  }
  const { startMs, adoptionMs } = await daemonStarts(fleet, starts);
  await allAreReady();
  return [
    ...figures,
    point('change to one service', 'deployment', deployments),
    point('change to one service', 'restart', restarts),
    point('CPU of the daemon for a deployment', 'Idunn', [deploymentCpuMs]),
    point(START, 'Idunn', startMs),
    point('re-adoption', 'Idunn', adoptionMs),
  ];
}

/** From the cause until the target's next transaction has admitted a process, in milliseconds. */
async function admission({ runtime }: Fleet, target: string, cause: () => unknown): Promise<number> {
  // The client does not say when its stream is open, and the cause must come after that.
  const socketPath = join(runtime, 'operator.sock');
  const request = get({
    socketPath,
    path: `/v1/events?target=${target}`,
    signal: AbortSignal.timeout(OUTCOME_WITHIN_MS),
  });
  const [input] = (await once(request, 'response')) as [IncomingMessage];
  request.on('error', () => undefined);
  const begunMs = performance.now();
  await cause();
  for await (const line of createInterface({ input })) {
    if (!line.includes('"event":"outcome"')) continue;
    assert.match(line, /"outcome":"(admitted|restored)"/);
    const tookMs = performance.now() - begunMs;
    input.destroy();
    return tookMs;
  }
  return assert.fail(`${target} had no outcome`);
}
