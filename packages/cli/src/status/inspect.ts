import { type CommonOptions, openContext, refuse, show } from '../context.ts';
import { reachable } from '../deploy/urls.ts';
import type { Environment } from '../edge/environment.ts';
import { renderBriefInspect } from './render-brief-inspect.ts';
import { renderInspect } from './render-inspect.ts';

/** `idunn inspect ID`: everything that is known about a target, transaction, release or incarnation. */
export async function inspect(environment: Environment, id: string, options: CommonOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, style } = opened.value;
  return show(opened.value, client.inspect(id), (value) => {
    const nowMs = environment.nowMs();
    const hasSummary = value.kind === 'target' || value.kind === 'transaction' || value.dossier !== null;
    if (!style.isBrief || !hasSummary) return renderInspect(value, nowMs, style);
    return renderBriefInspect(value, { named: id, nowMs, style, reachable: (url) => reachable(url, opened.value) });
  });
}
