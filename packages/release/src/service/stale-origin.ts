import type { Binding } from '@idunn/config';
import { type Refusal, refusal } from '@idunn/kernel';
import { sourceRequest } from '../source/selection.ts';
import type { ReleaseServicePorts } from './ports.ts';

/**
 * Refuses to deploy the newest commit of a local directory that lacks the live commit. In a region, the directory may
 * be behind what was deployed on another machine. The operator can still name the ref explicitly.
 */
export async function whyOriginStale(
  { source, served }: Pick<ReleaseServicePorts, 'source' | 'served'>,
  binding: Binding,
  signal: AbortSignal,
): Promise<Refusal | null> {
  const [{ target, region }, { origin, push, ref, selection }] = [binding, binding.source];
  if (region === undefined || push !== true || selection !== 'ref-head' || !origin.startsWith('/')) return null;
  const live = (await served(target))?.plan.source.commit;
  if (live === undefined) return null;
  const found = await source.resolve({ ...sourceRequest(binding, 'pinned-object', live), push: false }, signal);
  if (found.ok || found.refusal.code !== 'source-commit-missing') return null;
  const reason = `${target} runs ${live.slice(0, 12)}, and ${origin} on this machine lacks that commit.`;
  const remedy = `Deploy a clone: idunn up ${target} --from . To deploy that directory all the same, add: --ref ${ref}`;
  return refusal('source-commit-missing', reason, { remedy });
}
