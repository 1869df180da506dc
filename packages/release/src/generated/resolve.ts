import { type Binding, type SourceFacts, serverSource } from '@idunn/config';
import { type Outcome, ok, parseServer, refusal, refused } from '@idunn/kernel';
import type { ResolvedSource } from '../ports/source-port.ts';
import { resolvedOf } from './source.ts';

/** Replaces Git for a binding whose source is generated. `wanted` is the `ref` of a request. */
export function resolveGenerated(
  binding: Binding,
  wanted: string | undefined,
  served?: Pick<SourceFacts, 'commit' | 'ref'>,
): Outcome<ResolvedSource> {
  const server = parseServer(binding.source.server);
  if (server === null) return refused(refusal('recipe-missing', `Nothing generates the source of ${binding.target}.`));
  const resolved = resolvedOf(serverSource(binding.target, server));
  const { commit, ref } = resolved.facts;
  if (wanted === undefined || wanted === ref || commit.startsWith(wanted)) return ok(resolved);
  // A change of variables asks for the commit that serves. An earlier Idunn may have generated other scripts for that
  // server, so accept its commit, and use today's scripts.
  if (wanted === served?.commit && ref === served.ref) return ok(resolved);
  const reason = `The binding of ${binding.target} admits ${ref} as it is now, not ${wanted.slice(0, 200)}.`;
  return refused(refusal('ref-not-admitted', reason, { remedy: 'Leave --ref out, or use idunn rollback.' }));
}
