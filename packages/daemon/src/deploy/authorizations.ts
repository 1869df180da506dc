import type { AuthorizationAnswer, Authorizations, Keys } from '@idunn/client';
import type { BindingDocument } from '@idunn/config';
import { type Outcome, ok, refusal, refused, verificationKey } from '@idunn/kernel';
import type { AcceptedAuthorization, AuthorizationStore } from '@idunn/release';
import type { ApiParts } from '../access/api/deps.ts';
import type { DaemonContext } from '../core/context.ts';
import { admitBindings } from '../core/fleet/admit-bindings.ts';

/** The API handlers for release authorizations, backed by the authorization store and the current bindings. */
export function authorizationParts(
  context: DaemonContext,
  authorizationStore: AuthorizationStore,
): Pick<ApiParts, 'authorizations' | 'authorize' | 'authorization'> {
  const bindingOf = async (target: string): Promise<Outcome<BindingDocument>> => {
    const reading = await admitBindings(context, target);
    if (!reading.ok) return reading;
    const { fleet } = reading.value;
    const bound = fleet.bindings.get(target);
    if (bound !== undefined) return ok(bound);
    return refused(refusal('target-unknown', `The fleet ${fleet.id} has no valid binding for ${target}.`));
  };
  return {
    async authorizations(target) {
      const bound = await bindingOf(target);
      if (!bound.ok) return bound;
      const { source } = bound.value.binding;
      const asked = source.selection === 'signed-authorization';
      const current = asked
        ? await authorizationStore.current(bound.value.binding)
        : notAsked(target, source.selection);
      const answer: Authorizations = {
        schema: 'idunn.authorizations/v1',
        fleet: context.fleet.last.fleet.id,
        target,
        authorizers: authorizersOf(bound.value),
        current: current.ok ? current.value.frozen.digest : null,
        refusal: current.ok ? null : current.refusal,
        authorizations: (await authorizationStore.list(target)).map(answerOf),
      };
      return ok(answer);
    },
    async authorize(target, envelope, requester) {
      const bound = await bindingOf(target);
      if (!bound.ok) return bound;
      const accepted = await authorizationStore.accept(bound.value.binding, envelope, requester);
      return accepted.ok ? ok(answerOf(accepted.value)) : accepted;
    },
    async authorization(digest) {
      for (const target of context.fleet.last.targets) {
        const found = (await authorizationStore.list(target)).find((one) => one.digest === digest);
        if (found !== undefined) return answerOf(found);
      }
      return null;
    },
  };
}

/** The authorizer keys of all bindings, listed in addition to the fleet's own keys. */
export const authorizerKeys = ({ fleet }: DaemonContext): Keys['keys'] =>
  [...fleet.last.fleet.bindings.entries()].flatMap(([target, bound]) =>
    authorizersOf(bound).map((key, index) => ({
      name: `${target}/authorizer/${index + 1}`,
      purpose: 'release-authorization',
      ...key,
      createdAt: null,
    })),
  );

const authorizersOf = ({ binding }: BindingDocument): Authorizations['authorizers'] =>
  binding.source.authorizers.map((publicKey) => ({ keyId: verificationKey(publicKey).keyId, publicKey }));

const notAsked = (target: string, selection: string): Outcome<never> =>
  refused(refusal('authorization-not-asked', `The binding of ${target} selects by ${selection}.`));

const answerOf = (one: AcceptedAuthorization): AuthorizationAnswer => ({
  schema: 'idunn.authorization/v1',
  digest: one.digest,
  target: one.target,
  keyId: one.keyId,
  sequence: one.authorization.header.sequence,
  commit: one.authorization.commit,
  build: one.authorization.build,
  notBefore: one.authorization.notBefore,
  notAfter: one.authorization.notAfter,
  acceptedAt: new Date(one.acceptedAtMs).toISOString(),
  actor: one.actor,
  repeated: one.repeated,
  envelope: { ...one.envelope, signatures: [...one.envelope.signatures] },
});
