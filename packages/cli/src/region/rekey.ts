import { openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { type MemberOptions, reasonIn } from './members.ts';

/** `idunn region rekey`. */
export async function regionRekey(environment: Environment, options: MemberOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  return show(opened.value, opened.value.client.askRegion({ action: 'rekey', ...reasonIn(options) }), ({ members }) => [
    `The region has a new key, for ${members.join(', ')}. They take it from the bucket within half a minute.`,
    'Codes from before no longer work, not even to replace a dead machine. Keep the new one: idunn region code',
  ]);
}
