// Stores the lasting consents of a command in its service's binding, so that Idunn asks only once.

import type { Requester } from '@idunn/authority';
import { inline, withTopLevel } from '@idunn/config/toml';
import { isLasting, kindOfConsent, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { rewriteBinding } from '@idunn/release';
import type { ApiParts } from '../access/api/deps.ts';
import { parseEdited } from './domains/apply.ts';
import { recordGrant } from './new-service/add.ts';
import { namesNoStorage } from './project-binding/excluded-storage.ts';

/** A removal's consents are only recorded. In the binding, they would cover a later deployment's data too. */
export async function storeConsents(
  { drafting }: Pick<ApiParts, 'drafting'>,
  { target, accept = [], ...by }: Requester & { readonly target: string; readonly accept?: readonly string[] },
  isRemoval = false,
): Promise<Outcome<unknown>> {
  const unknown = accept.find((consent) => kindOfConsent(consent) === undefined);
  if (unknown !== undefined) {
    const remedy = 'Run the command without --accept. If Idunn has a question, it names the consent.';
    return refused(refusal('request-invalid', `Idunn knows no consent ${JSON.stringify(unknown)}.`, { remedy }));
  }
  const lasting = new Set(accept.filter(isLasting));
  if (lasting.size === 0 || drafting === undefined) return ok(null);

  const { context } = drafting;
  const record = async (consents: Iterable<string>): Promise<void> => {
    for (const consent of consents)
      await recordGrant(context, by, { kind: 'consent.given', subject: target, body: { consent } });
  };
  if (isRemoval) return ok(await record(lasting));

  const reading = await context.fleet.readFor(target);
  if (!reading.ok) return reading;
  const bound = reading.value.fleet.bindings.get(target);
  const stored = bound?.binding.accept ?? [];
  const added = [...lasting].filter((consent) => !stored.includes(consent));
  if (bound === undefined || added.length === 0) return ok(null);

  const unmatched = added.find((consent) => namesNoStorage(consent, bound.binding));
  if (unmatched !== undefined) {
    const reason = `${unmatched} names no storage that ${target} may write outside its data.`;
    const remedy = 'Name a host path or a volume exactly as its grant does, and give that grant first.';
    return refused(refusal('request-invalid', reason, { remedy }));
  }

  const text = withTopLevel(bound.document.text, 'accept', inline([...stored, ...added]));
  const edited = parseEdited(drafting, bound, text);
  if (!edited.ok) return edited;
  // The history comes first, so that no consent exists without an entry (I6).
  await record(added);
  const written = await rewriteBinding(bound, text);
  return written.ok ? context.fleet.readFor(target) : written;
}
