import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { Binding } from '../binding/schema.ts';
import type { ResolvedSource } from '../ports/source-port.ts';
import { generate } from './generate.ts';
import { resolvedOf } from './source.ts';

/** Replaces Git for a binding whose source is generated. `wanted` is the `ref` of a request. */
export function resolveGenerated(binding: Binding, wanted: string | undefined): Outcome<ResolvedSource> {
  const generated = generate(binding);
  if (!generated.ok) return generated;
  const resolved = resolvedOf(generated.value);
  const { commit, ref } = resolved.facts;
  if (wanted === undefined || wanted === ref || commit.startsWith(wanted)) return ok(resolved);
  const reason = `The binding of ${binding.target} admits ${ref} as it is now, not ${wanted.slice(0, 200)}.`;
  return refused(refusal('ref-not-admitted', reason, { remedy: 'Leave --ref out, or use idunn rollback.' }));
}
