import { type Digest, digestJson, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { Expected, IncarnationKey } from './expected.ts';
import { expectedSchema } from './schemas.ts';

/** What Expected needs from a compiled plan. A whole plan can be passed, and its other fields are ignored. */
export interface PlanFacts {
  readonly fleet: string;
  readonly machine: string;
  readonly target: string;
  readonly signer: { readonly keyId: string };
  readonly health: { readonly kind: 'idunn' | 'attended'; readonly freshnessMs: number };
  readonly state: { readonly stateId: string; readonly schema: string } | null;
  readonly launch: {
    readonly endpoint: {
      readonly protocol: 'http' | 'tcp';
      readonly host: string;
      readonly fromPort: number;
      readonly toPort: number;
    } | null;
  };
  readonly capabilities: readonly { readonly name: string; readonly schema: string }[];
}

/** What Expected needs from a sealed release. A whole sealed release can be passed. */
export interface SealedFacts {
  readonly target: string;
  readonly plan: Digest;
  readonly release: Digest;
  readonly build: Digest;
  readonly revision: string;
  readonly executableDigest: Digest;
  readonly entry: { readonly digest: Digest } | null;
}

/**
 * Derives the sanitized Expected from a sealed release and its plan. It names the digests of both, and what must be
 * observed running (I2, I4). `planDigest` is the digest of `plan`. Refused as `release-not-of-plan` if the release was
 * not sealed from that plan, and as `expected-not-publishable` if a field is not safe to publish.
 *
 * @example
 * const expected = deriveExpected({ plan, planDigest: digestJson(plan), sealed });
 */
export function deriveExpected(from: {
  readonly plan: PlanFacts;
  readonly planDigest: Digest;
  readonly sealed: SealedFacts;
}): Outcome<Expected> {
  const { plan, planDigest, sealed } = from;
  if (sealed.plan !== planDigest || sealed.target !== plan.target) {
    return refused(
      refusal(
        'release-not-of-plan',
        `Release ${sealed.release} of ${sealed.target} was not sealed from ${planDigest}.`,
      ),
    );
  }
  const expected = expectedSchema.safeParse({
    schema: 'idunn.expected/v1',
    fleet: plan.fleet,
    machine: plan.machine,
    target: plan.target,
    plan: planDigest,
    release: sealed.release,
    build: sealed.build,
    revision: sealed.revision,
    runtime: { driver: 'process', executable: sealed.executableDigest, entry: sealed.entry?.digest ?? null },
    signer: plan.signer.keyId,
    health: { kind: plan.health.kind, freshnessMs: plan.health.freshnessMs },
    state: plan.state === null ? null : { stateId: plan.state.stateId, schema: plan.state.schema },
    endpoint:
      plan.launch.endpoint === null
        ? null
        : {
            protocol: plan.launch.endpoint.protocol,
            host: plan.launch.endpoint.host,
            fromPort: plan.launch.endpoint.fromPort,
            toPort: plan.launch.endpoint.toPort,
          },
    capabilities: plan.capabilities.map(({ name, schema }) => ({ name, schema })),
  });
  if (expected.success) return ok(expected.data);
  const fields = expected.error.issues.map((issue) => issue.path.join('.')).join(', ');
  return refused(
    refusal('expected-not-publishable', `The record of ${plan.target} cannot be published because of: ${fields}.`),
  );
}

/**
 * The key of every record of an incarnation. Throws `ZodError` unless the document is a sanitized Expected, so anything
 * with a key has been validated.
 */
export function incarnationKey(expected: Expected): IncarnationKey {
  const checked = expectedSchema.parse(expected);
  return `${checked.target}@${digestJson(checked)}`;
}
