import type { Answer } from '@idunn/client';
import type { Context } from '../context.ts';
import { startThrough } from '../upgrade/run-command.ts';
import { daemonStarter } from '../upgrade/versions.ts';
import { startDetached } from './daemon-process.ts';
import { controlUnit, installedUnit } from './unit.ts';

/** Starts the daemon in the background, through systemd where the fleet has a unit. Answers when it serves. */
export async function startDaemon(context: Context): Promise<Answer<unknown>> {
  const { environment, located, directories } = context;
  const unit = await installedUnit(environment, located.directory);
  if (unit !== null) return controlUnit(unit, 'start');
  const command = await daemonStarter(context);
  if (command !== null) return startThrough(command, located.directory);
  return startDetached(located.directory, directories.logs, (name) => environment.variable(name));
}
