import { type CommonOptions, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';

/** `idunn region policy`: prints only the policy, so that it can be passed on. */
export async function regionPolicy(environment: Environment, options: CommonOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  return show(opened.value, opened.value.client.askRegion({ action: 'policy' }), ({ policy }) => policy.split('\n'));
}
