import type { Answer } from '@idunn/client';
import type { Context } from '../context.ts';
import { startDetached } from './daemon-process.ts';
import { controlUnit, installedUnit } from './unit.ts';

/** Starts the daemon in the background, through systemd where the fleet has a unit. Answers when it serves. */
export async function startDaemon({ environment, located, directories }: Context): Promise<Answer<unknown>> {
  const unit = await installedUnit(environment, located.directory);
  if (unit !== null) return controlUnit(unit, 'start');
  return startDetached(located.directory, directories.logs, (name) => environment.variable(name));
}
