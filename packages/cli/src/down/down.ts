import { openContext, refuse } from '../context.ts';
import type { OperationOptions } from '../deploy/restart.ts';
import type { Environment } from '../edge/environment.ts';
import { run } from '../follow/submit.ts';

/** `idunn down TARGET`: drains and stops it. It stays down until the next `idunn up`. */
export async function down(environment: Environment, target: string, options: OperationOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const operationId = options.operationId ?? environment.freshId('op');
  return run(opened.value, { kind: 'down', operationId, target }, options);
}
