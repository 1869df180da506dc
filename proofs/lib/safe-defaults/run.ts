// Runs lives side by side in one fleet on the tests' Docker host. They share its restarts.
import { mkdir, rm } from 'node:fs/promises';
import { docker, hostFile, rebootHost, restartEngine } from '../../../tests/e2e/lib/compose-host.ts';
import { composeFleet } from '../../../tests/e2e/lib/compose-project.ts';
import type { Fleet } from '../../../tests/e2e/lib/fleet.ts';
import { withScope } from '../stage.ts';
import { HOST_EVENTS, type HostEvent, lifeOf } from './life.ts';
import { connectStranger } from './stranger.ts';
import { Trial } from './trial.ts';

/** A life mostly waits, so this many keep two cores busy. */
const SIDE_BY_SIDE = 6;
/** Below the ports that the kernel gives to clients, and above those of the tests' fleets. */
const FIRST_PORT = 30_000;

type Note = (text: string) => void;

async function cause(event: HostEvent, fleet: Fleet): Promise<void> {
  if (event === 'docker-restart') return restartEngine();
  await rebootHost([fleet.runtime]);
  connectStranger();
  await fleet.daemon();
}

function runTogether(seeds: readonly number[], note: Note): Promise<readonly Trial[]> {
  return withScope(async (scope) => {
    const directory = hostFile('lives');
    await mkdir(directory);
    scope.after(async () => {
      const containers = (await docker('ps', '--all', '--quiet')).split('\n').filter(Boolean);
      if (containers.length > 0) await docker('rm', '--force', ...containers);
      await docker('network', 'prune', '--force');
      await docker('volume', 'prune', '--all', '--force');
      await rm(directory, { recursive: true });
    });
    const fleet = await composeFleet(scope);
    await fleet.daemon();

    const trials = seeds.map((seed, index) => new Trial(lifeOf(seed), fleet, directory, FIRST_PORT + 4 * index, note));
    await Promise.all(trials.map((trial) => trial.live(trial.life.acts[0] ?? [])));
    for (const [index, kind] of HOST_EVENTS.entries()) {
      if (trials.every(({ isOver }) => isOver)) break;
      await cause(kind, fleet);
      await Promise.all(trials.map((trial) => trial.live([{ kind }, ...(trial.life.acts[index + 1] ?? [])])));
    }
    return trials;
  });
}

/** Yields each life once it is over. The process must be on the tests' own Docker host, which this empties. */
export async function* runLives(seeds: readonly number[], note: Note = () => {}): AsyncGenerator<Trial> {
  process.env['XDG_STATE_HOME'] = hostFile('lives/state');
  await docker('pull', 'busybox');
  connectStranger();
  for (let from = 0; from < seeds.length; from += SIDE_BY_SIDE)
    yield* await runTogether(seeds.slice(from, from + SIDE_BY_SIDE), note);
}
