import { type Answer, answered, type RegionDone } from '@idunn/client';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';

const NOTHING_TO_DO: RegionDone = { schema: 'idunn.region-done/v1', action: 'begin-update', subject: null };

/**
 * Keeps this machine out of moves. A missing daemon, or one too old for regions, counts as success, because no move can
 * begin then.
 */
export async function beginUpdate({ client }: Context): Promise<Answer<RegionDone>> {
  const begun = await client.askRegion({ action: 'begin-update' });
  const isIdle = !begun.ok && ['daemon-unreachable', 'request-invalid'].includes(begun.refusal.code);
  return isIdle ? answered(NOTHING_TO_DO) : begun;
}

/** `idunn update begin`. */
export async function updateBegin(environment: Environment, options: CommonOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  return show(opened.value, beginUpdate(opened.value), ({ subject }) => [
    subject === null
      ? 'No daemon of a region runs here, so no service can be moving.'
      : `${subject} takes part in no move until its daemon starts again.`,
  ]);
}
