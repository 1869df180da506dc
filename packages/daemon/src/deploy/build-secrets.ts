import { createHmac } from 'node:crypto';
import { type AnyPlan, plannedSecrets, type SecretGrant } from '@idunn/config';
import { type Outcome, ok, type RecordKind, type RecordStore, refusal, refused, type SigningKey } from '@idunn/kernel';
import { z } from 'zod';

const schema = 'idunn.build-secrets/v1';
const firstValues = z.strictObject({ schema: z.literal(schema), target: z.string(), mark: z.string() });
export const BUILD_SECRETS_KIND: RecordKind = {
  space: 'journal',
  kind: 'build-secrets',
  versions: { [schema]: firstValues },
};

/**
 * Adds a fingerprint of the build's secrets to the plan once they differ from their first values, so that nothing built
 * with other values is reused. A secret from a command is ignored, because it may be a new token each time.
 */
export async function withBuildSecrets(
  { store, authority }: { readonly store: RecordStore; readonly authority: { readonly signingKey: SigningKey } },
  plan: AnyPlan,
  read: (secret: SecretGrant) => Promise<Outcome<Buffer>>,
): Promise<Outcome<AnyPlan>> {
  const secrets = plannedSecrets({ runners: plan.runners }).filter((secret) => !('command' in secret));
  if (secrets.length === 0 || plan.steps.length === 0) return ok(plan);

  // Use an HMAC, because a plan is not secret, and a plain hash would confirm a guessed value.
  const hash = createHmac('sha256', authority.signingKey.privateKey.export({ type: 'pkcs8', format: 'der' }));
  for (const value of await Promise.all(secrets.map(read))) hash.update(value.ok ? value.value : '').update('\0');
  const [mark, key] = [
    hash.digest('hex').slice(0, 16),
    { space: 'journal', kind: 'build-secrets', id: plan.target } as const,
  ];

  const first = await store.get(key);
  if (first === null) {
    const { kind } = await store.commit({
      mutations: [{ key, expect: 'any', next: { schema, target: plan.target, mark } }],
    });
    if (kind !== 'committed')
      return refused(refusal('store-write-failed', `The plan of ${plan.target} was not noted.`));
  }

  const [cleared = '', earlierMark] = plan.cacheClearedBy?.split('+') ?? [];
  const hasFirstValues = earlierMark === undefined && (first === null || firstValues.parse(first.value).mark === mark);
  return ok(hasFirstValues ? plan : { ...plan, cacheClearedBy: `${cleared}+${mark}` });
}
