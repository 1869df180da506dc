import type { Binding, FrozenAuthorization } from '@idunn/config';
import {
  authorizationSpan,
  type Clock,
  type Digest,
  type Envelope,
  type Outcome,
  ok,
  openReleaseAuthorization,
  publicKeyToBase64,
  type RecordStore,
  type ReleaseAuthorization,
  refusal,
  refused,
  type StoredRecord,
  type VerificationKey,
  verificationKey,
} from '@idunn/kernel';
import { type AcceptedRecord, keyOfAuthorization, prefixOf } from './record.ts';

/** How many times a submission is tried against conflicting submissions before it is refused. */
const ATTEMPTS = 8;

/** The commit that an authorizer selected, just verified. */
export interface Authorized {
  readonly commit: string;
  readonly frozen: FrozenAuthorization;
}

/** One accepted authorization, as shown to users. */
export interface AcceptedAuthorization {
  readonly digest: Digest;
  readonly target: string;
  readonly keyId: string;
  readonly authorization: ReleaseAuthorization;
  readonly envelope: Envelope;
  readonly acceptedAtMs: number;
  readonly actor: string;
  /** True for an exact repeat of what was accepted before. */
  readonly repeated: boolean;
}

/** The durable store of release authorizations. It keeps the newest one for each key and target. */
export interface AuthorizationStore {
  /**
   * Accepts an authorization durably and idempotently: repeating the same bytes returns the first result. It is refused
   * unless one of the binding's authorizers signed it for this fleet and target, it has not expired, and its sequence
   * increases (I5).
   */
  accept(
    binding: Binding,
    envelope: unknown,
    requester: { readonly actor: string; readonly tenant: string },
  ): Promise<Outcome<AcceptedAuthorization>>;
  /**
   * Returns the release that the target's authorizers currently select: the most recently accepted authorization from a
   * key that the binding names. If that one has expired, an older one never replaces it.
   */
  current(binding: Binding): Promise<Outcome<Authorized>>;
  /** The newest authorization of each key, most recently accepted first. */
  list(target: string): Promise<readonly AcceptedAuthorization[]>;
}

export function createAuthorizationStore(options: {
  readonly store: RecordStore;
  readonly clock: Clock;
  readonly fleet: string;
}): AuthorizationStore {
  const { store, clock, fleet } = options;
  const open = (target: string, envelope: unknown, keys: readonly VerificationKey[]) =>
    openReleaseAuthorization({ envelope, keys, fleet, target });

  async function newest(target: string): Promise<readonly StoredRecord<AcceptedRecord>[]> {
    const { space, kind } = keyOfAuthorization(target, '');
    const found = await store.list(space, kind, { prefix: prefixOf(target) });
    // The generation is the state version at acceptance, which gives an order without a clock (F29).
    return (found as readonly StoredRecord<AcceptedRecord>[]).toSorted((a, b) => b.generation - a.generation);
  }

  return {
    async accept({ target, source }, envelope, { actor, tenant }) {
      if (source.selection !== 'signed-authorization') {
        return refused(refusal('authorization-not-asked', `The binding of ${target} selects by ${source.selection}.`));
      }
      const opened = open(target, envelope, source.authorizers.map(verificationKey));
      if (!opened.ok) return opened;
      const { payload, digest, key } = opened.value;
      const span = authorizationSpan(payload, clock.wallMs());
      if (!span.ok && span.refusal.code === 'authorization-expired') return span;
      const { sequence } = payload.header;
      const record: AcceptedRecord = {
        schema: 'idunn.accepted-authorization/v1',
        target,
        keyId: key.keyId,
        sequence,
        digest,
        // Opening the envelope validated its shape.
        envelope: envelope as Envelope,
        acceptedAtMs: clock.wallMs(),
        actor,
        tenant,
      };
      const { commit, build, notBefore, notAfter } = payload;
      const body = { digest, keyId: key.keyId, sequence, commit, build, notBefore, notAfter };
      const entry = { kind: 'authorization.accepted', subject: target, actor, tenant, atMs: record.acceptedAtMs, body };
      for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
        const at = keyOfAuthorization(target, key.keyId);
        const before = (await store.get(at)) as StoredRecord<AcceptedRecord> | null;
        if (before?.value.digest === digest) return shown(before.value, payload, true);
        if (before !== null && sequence <= before.value.sequence) {
          const reason = `${key.keyId} said ${before.value.sequence} about ${target} before, and now ${sequence}.`;
          return refused(refusal('authorization-superseded', reason));
        }
        const mutations = [{ key: at, expect: before?.generation ?? ('absent' as const), next: record }];
        const result = await store.commit({ mutations, history: [entry] });
        if (result.kind === 'committed') return shown(record, payload, false);
        if (result.kind === 'unknown') return refused(refusal('intake-uncertain', result.because));
      }
      return refused(refusal('intake-uncertain', `The authorization of ${target} met ${ATTEMPTS} conflicts.`));
    },

    async current({ target, source }) {
      const keys = source.authorizers.map(verificationKey);
      const last = (await newest(target)).find(({ value }) => keys.some(({ keyId }) => keyId === value.keyId));
      if (last === undefined) return unauthorized(target);
      // I5: trust the signature, not the record that contains it.
      const opened = open(target, last.value.envelope, keys);
      if (!opened.ok) return opened;
      const { payload, digest, key } = opened.value;
      const span = authorizationSpan(payload, clock.wallMs());
      if (!span.ok) return span;
      const frozen: FrozenAuthorization = {
        digest,
        keyId: key.keyId,
        publicKey: publicKeyToBase64(key.publicKey),
        sequence: payload.header.sequence,
        build: payload.build,
        notAfter: payload.notAfter,
        envelope: last.value.envelope,
      };
      return ok({ commit: payload.commit, frozen });
    },

    async list(target) {
      const records = await newest(target);
      return records.map(({ value }) => accepted(value, payloadOf(value.envelope), false));
    },
  };
}

/** The refusal for a target that has no authorization from a key that its binding names. */
export const unauthorized = (target: string): Outcome<never> =>
  refused(refusal('authorization-missing', `No key that the binding of ${target} names has authorized a release.`));

const shown = (
  record: AcceptedRecord,
  authorization: ReleaseAuthorization,
  repeated: boolean,
): Outcome<AcceptedAuthorization> => ok(accepted(record, authorization, repeated));

const accepted = (
  { digest, target, keyId, envelope, acceptedAtMs, actor }: AcceptedRecord,
  authorization: ReleaseAuthorization,
  repeated: boolean,
): AcceptedAuthorization => ({
  digest: digest as Digest,
  target,
  keyId,
  authorization,
  envelope,
  acceptedAtMs,
  actor,
  repeated,
});

/** Decodes the payload that was verified at acceptance. For display only, never for a decision. */
const payloadOf = ({ payload }: Envelope): ReleaseAuthorization =>
  JSON.parse(Buffer.from(payload, 'base64').toString('utf8')) as ReleaseAuthorization;
