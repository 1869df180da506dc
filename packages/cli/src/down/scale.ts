import { openContext, refuse } from '../context.ts';
import type { OperationOptions } from '../deploy/restart.ts';
import type { Environment } from '../edge/environment.ts';
import { run } from '../follow/submit.ts';

/** `idunn scale TARGET N`: runs the admitted release as N replicas. */
export async function scale(
  environment: Environment,
  target: string,
  replicas: number,
  options: OperationOptions,
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const operationId = options.operationId ?? environment.freshId('op');
  return run(opened.value, { kind: 'scale', operationId, target, replicas }, options);
}
