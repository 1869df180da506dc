import type { RehearsalRequest } from '@idunn/authority';
import type { RunTask } from '../../process/tasks/task.ts';
import { CopyDoor } from './door.ts';
import type { LookListener } from './port.ts';

/** A start that stays up for a look. A look runs on the copy's own machine, so this is never sent to an agent. */
export interface LookedRehearsal extends RehearsalRequest {
  readonly onReady?: LookListener['ready'];
}

/** Keeps a door open at `path` while the task runs, if the start is for a look. */
export function withDoor(run: RunTask, path: string, { onReady }: LookedRehearsal): RunTask {
  if (onReady === undefined) return run;
  return async (signal) => {
    using door = await CopyDoor.open(path);
    void door.entered.then(() => onReady({ warnings: [], connect: () => door.connect() }));
    return await run(signal);
  };
}
