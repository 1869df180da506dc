import { resolve } from 'node:path';
import type { TargetStatus } from '@idunn/client';
import { type Context, openContext, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { signsOf } from '../render/style.ts';
import type { OperationOptions } from './restart.ts';
import { run } from './up.ts';

export interface RestoreOptions extends OperationOptions {
  readonly from: string;
}

/** How long the restarted service is waited for by default, in seconds. */
const RETURN_SECONDS = 120;
const LOOK_AGAIN_MS = 100;

/** `idunn restore TARGET --from FILE`: follows the transaction, then waits until the service is back. */
export async function restore(environment: Environment, target: string, options: RestoreOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const operationId = options.operationId ?? environment.freshId('op');
  const file = resolve(environment.directory, options.from);
  const code = await run(opened.value, { kind: 'restore', operationId, target, file }, options);
  return code === EXIT.done ? awaitReturn(opened.value, target, options.timeout ?? RETURN_SECONDS) : code;
}

/** The restart is continuity's own transaction, so the status tells of it. */
async function awaitReturn(
  { environment, client, json, style }: Context,
  target: string,
  seconds: number,
): Promise<number> {
  const untilMs = environment.nowMs() + seconds * 1_000;
  const notYet = (why: string): number => {
    environment.err.write(`${target} does not serve yet; ${why}.\n`);
    return EXIT.going;
  };
  while (environment.nowMs() < untilMs) {
    const status = await client.status();
    const view = status.ok ? status.value.targets.find((one) => one.target === target) : undefined;
    if (view?.admitted === null) return EXIT.done;
    if (view !== undefined && serves(view)) {
      if (!json) environment.out.write(`${style.good(signsOf(style).yes)} ${style.bold(target)} serves again.\n`);
      return EXIT.done;
    }
    if (view !== undefined && view.hold !== null) return notYet(`it is held until ${view.hold.clearedBy}`);
    await new Promise<void>((wake) => void environment.after(LOOK_AGAIN_MS, wake));
  }
  return notYet(`Idunn keeps restarting it, and idunn logs ${target} may show why`);
}

/** The process that was stopped stays the admitted one until a restart has taken lease and route. */
const serves = ({ transaction, admitted }: TargetStatus): boolean =>
  transaction === null && admitted !== null && admitted.processes.length > 0;
