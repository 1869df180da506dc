import { join } from 'node:path';
import { type Answer, declined, FLEET_FILE } from '@idunn/client';
import { placeInFleet } from '@idunn/install/setup';
import { writeOnce } from '@idunn/install/system';
import { subcodeOf } from '@idunn/kernel/messages';
import { type CommonOptions, type Context, openContext } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { startDaemon } from '../edge/start-daemon.ts';
import { printLines } from '../render/print.ts';

const FOR_A_SERVER = 'For the dashboard of a server, run idunn open --host USER@SERVER.';

/** The context of `idunn open`. On the local machine it creates a user's first fleet and starts a missing daemon. */
export async function openStarted(environment: Environment, options: CommonOptions): Promise<Answer<Context>> {
  let opened = await openContext(environment, options);
  // Create a fleet only if the user named none. A named fleet that does not exist is a mistake.
  if (!opened.ok && subcodeOf(opened.refusal) === 'no-fleet-named') {
    if (environment.root) {
      const remedy = `${FOR_A_SERVER} To make this machine a server, run idunn setup and then idunn open.`;
      return declined('fleet-not-found', opened.refusal.reason, remedy);
    }
    const fleet = join(environment.variable('XDG_CONFIG_HOME') ?? join(environment.home, '.config'), 'idunn');
    const placed = await placeInFleet(environment, { fleet, port: 0 }, '');
    if (!placed.ok) return placed;
    const failure = await writeOnce(join(fleet, FLEET_FILE), placed.value.text ?? '').catch(String);
    if (failure) return declined('init-not-written', failure, 'Correct the permissions, and run idunn open again.');
    printLines(environment.err, [`Made your fleet in ${fleet}.`, FOR_A_SERVER]);
    opened = await openContext(environment, options);
  }

  if (!opened.ok || opened.value.server !== undefined) return opened;
  const running = await opened.value.client.version();
  if (running.ok || running.refusal.code !== 'daemon-unreachable') return opened;
  printLines(environment.err, ['Starting the daemon. It goes on running after this command.']);
  const started = await startDaemon(opened.value);
  return started.ok ? opened : started;
}
