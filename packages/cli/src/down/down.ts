import { readParts } from '../apps/members.ts';
import { openContext, refuse } from '../context.ts';
import type { OperationOptions } from '../deploy/restart.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { run } from '../follow/submit.ts';

/** `idunn down TARGET`: drains and stops it. It stays down until the next `idunn up`. */
export async function down(environment: Environment, target: string, options: OperationOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const operationId = options.operationId ?? environment.freshId('op');
  const context = opened.value;
  const exit = await run(context, { kind: 'down', operationId, target }, options);
  const parts = exit === EXIT.done && !context.json ? await readParts(context, [target]) : [];
  const running = parts.flatMap((part) => (part.isRunning ? part.target : []));
  if (running.length > 0) {
    environment.out.write(`Still running: ${running.join(', ')}. To stop them too: idunn down profile:${target}\n`);
  }
  return exit;
}
