import type { RehearsalRequest } from '@idunn/authority';
import type { RunTask } from '../../process/tasks/task.ts';
import { CopyInlet } from './inlet.ts';
import type { LookListener } from './port.ts';

/** A start that stays up for a look. A look runs on the copy's own machine, so this is never sent to an agent. */
export interface LookedRehearsal extends RehearsalRequest {
  readonly onReady?: LookListener['ready'];
}

/** Keeps an inlet open at `path` while the task runs, if the start is for a look. */
export function withInlet(run: RunTask, path: string, { onReady }: LookedRehearsal): RunTask {
  if (onReady === undefined) return run;
  return async (signal) => {
    using inlet = await CopyInlet.open(path);
    void inlet.entered.then(() => onReady({ warnings: [], connect: () => inlet.connect() }));
    return await run(signal);
  };
}
