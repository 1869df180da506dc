import { type CommonOptions, type Context, openContext, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import type { FollowOptions } from '../follow/follow.ts';
import { run } from '../follow/submit.ts';

export interface OperationOptions extends CommonOptions, FollowOptions {
  readonly operationId?: string;
}

/** `idunn restart TARGET`: starts a new activation of the admitted sealed release. */
export async function restart(environment: Environment, target: string, options: OperationOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const operationId = options.operationId ?? environment.freshId('op');
  return run(opened.value, { kind: 'restart', operationId, target }, options);
}

/**
 * `idunn cancel TRANSACTION` and `idunn expire TRANSACTION`: withdraws the transaction and follows it to its outcome.
 */
export async function withdraw(
  environment: Environment,
  kind: 'cancel' | 'expire',
  idOrService: string,
  options: OperationOptions,
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const operationId = options.operationId ?? environment.freshId('op');
  const transaction = await transactionNamed(opened.value, idOrService);
  return run(opened.value, { kind, operationId, transaction }, options);
}

/** A service's name stands for the transaction that it runs now. */
async function transactionNamed({ client }: Context, name: string): Promise<string> {
  if (name.startsWith('tx-')) return name;
  const status = await client.status(name);
  return (status.ok && status.value.targets.find(({ target }) => target === name)?.transaction?.id) || name;
}
