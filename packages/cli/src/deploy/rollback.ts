import type { Digest } from '@idunn/kernel';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { reject, run } from '../follow/submit.ts';
import { short } from '../render/format.ts';
import { printLines } from '../render/print.ts';
import { renderReleases } from './render-releases.ts';
import type { OperationOptions } from './restart.ts';

export interface RollbackOptions extends OperationOptions {
  readonly to?: string;
  readonly allowBreaking?: Digest;
}

/** `idunn rollback TARGET [--to BUILD]`. */
export async function rollback(environment: Environment, target: string, options: RollbackOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  return rollbackIn(opened.value, target, options);
}

export function rollbackIn(context: Context, target: string, options: RollbackOptions): Promise<number> {
  const operationId = options.operationId ?? context.environment.freshId('op');
  const { to = null, allowBreaking } = options;
  const request = { kind: 'rollback', operationId, target, to, ...(allowBreaking && { allowBreaking }) } as const;
  return run(context, request, options, {
    // In a region, the previous version may be known only by its commit.
    'release-not-retained': async (why) => {
      const { rebuild: ref } = (why.detail ?? {}) as { readonly rebuild?: string };
      if (ref === undefined) return reject(context, target, why);
      printLines(context.environment.err, [
        why.reason,
        `Building its commit ${short(ref)} again, with today’s settings.`,
      ]);
      return run(context, { kind: 'up', operationId, target, ref, ...(allowBreaking && { allowBreaking }) }, options);
    },
  });
}

/** `idunn release list TARGET`. */
export async function listReleases(environment: Environment, target: string, options: CommonOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, style } = opened.value;
  return show(opened.value, client.releases(target), (value) => renderReleases(value, style, environment.out.terminal));
}
