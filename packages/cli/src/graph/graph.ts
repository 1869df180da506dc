import { type CommonOptions, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { renderDot, renderGraph } from './render.ts';

/** `idunn graph [TARGET|profile:NAME]`. */
export async function graph(
  environment: Environment,
  subject: string | undefined,
  options: CommonOptions & { readonly dot?: boolean },
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, style } = opened.value;
  return show(opened.value, client.graph(subject), (one) => (options.dot ? renderDot(one) : renderGraph(one, style)));
}
