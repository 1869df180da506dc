import type { Answer } from '@idunn/client';
import { controlUnit, installedUnit, startDetached } from '@idunn/install/system';
import { daemonStarter, startThrough } from '@idunn/install/upgrade';
import type { Context } from '../context.ts';

/** Starts the daemon in the background, through systemd if the fleet has a unit. Resolves once it serves. */
export async function startDaemon(context: Context): Promise<Answer<unknown>> {
  const { environment, located, directories } = context;
  const unit = await installedUnit(environment, located.directory);
  if (unit !== null) return controlUnit(unit, 'start');
  const command = await daemonStarter(context);
  if (command !== null) return startThrough(command, located.directory);
  return startDetached(located.directory, directories.logs, (name) => environment.variable(name));
}
