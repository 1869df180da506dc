import { canonicalJson, type Header, keyIdOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ObserverRequest } from '../link/messages.ts';
import { incarnationKey } from '../model/derive-expected.ts';
import type { IncarnationKey } from '../model/expected.ts';
import { type AnchorRecord, type IncarnationRecord, MAX_INCARNATIONS, MAX_REPLACED, MAX_SPENT } from './records.ts';

/** The state that a publication is checked against. */
export interface PublicationView {
  readonly audience: Header['audience'];
  readonly incarnations: number;
  incarnation(key: IncarnationKey): IncarnationRecord | null;
  anchor(target: string): AnchorRecord | null;
}

/** What a request changes: one record, or nothing if it is already in effect. */
export type PublicationChange =
  | { readonly kind: 'anchor'; readonly target: string; readonly next: AnchorRecord }
  | { readonly kind: 'incarnation'; readonly key: IncarnationKey; readonly next: IncarnationRecord | null }
  | { readonly kind: 'anchor-removed'; readonly target: string }
  | { readonly kind: 'none' };

const NONE = ok<PublicationChange>({ kind: 'none' });

/** Decides on a signed request from the daemon. Pure. Repeating a request is harmless (I6). */
export function decidePublication(view: PublicationView, request: ObserverRequest): Outcome<PublicationChange> {
  switch (request.kind) {
    case 'anchor':
      return anchor(view, request);
    case 'publish-expected':
      return publishExpected(view, request);
    case 'publish-activation':
      return publishActivation(view, request);
    case 'demote':
      return demote(view, request);
    case 'withdraw':
      // Delete only the record under this exact key. The target's incumbent is untouched (I7).
      return view.incarnation(request.incarnation) === null
        ? NONE
        : ok({ kind: 'incarnation', key: request.incarnation, next: null });
  }
}

type Of<K extends ObserverRequest['kind']> = Extract<ObserverRequest, { kind: K }>;

function anchor(view: PublicationView, { target, keys }: Of<'anchor'>): Outcome<PublicationChange> {
  if (keys.length === 0) return view.anchor(target) === null ? NONE : ok({ kind: 'anchor-removed', target });
  const odd = keys.find((key) => keyIdOf(Buffer.from(key.publicKey, 'base64')) !== key.keyId);
  if (odd !== undefined) {
    return refused(
      refusal('anchor-malformed', `The anchor of ${target} names a key as ${odd.keyId}, which it is not.`),
    );
  }
  const next: AnchorRecord = { schema: 'idunn.trust-anchor/v1', keys };
  const before = view.anchor(target);
  return before !== null && canonicalJson(before) === canonicalJson(next) ? NONE : ok({ kind: 'anchor', target, next });
}

function publishExpected(
  view: PublicationView,
  { incarnation, expected }: Of<'publish-expected'>,
): Outcome<PublicationChange> {
  if (incarnationKey(expected) !== incarnation) {
    return refused(
      refusal('expected-key-mismatch', `${incarnation} is not the key of the version published under it.`),
    );
  }
  if (expected.fleet !== view.audience.fleet) {
    return refused(refusal('expected-foreign', `${incarnation} is of fleet ${expected.fleet}.`));
  }
  if (!view.anchor(expected.target)?.keys.some((key) => key.keyId === expected.signer)) {
    return refused(refusal('anchor-missing', `${expected.target} has no trust anchor ${expected.signer}.`));
  }
  if (view.incarnation(incarnation) !== null) return NONE;
  if (view.incarnations >= MAX_INCARNATIONS) {
    return refused(refusal('expected-too-many', `The observer holds ${MAX_INCARNATIONS} incarnations already.`));
  }
  const next: IncarnationRecord = {
    schema: 'idunn.observed-incarnation/v1',
    expected,
    current: null,
    replaced: [],
    spent: [],
  };
  return ok({ kind: 'incarnation', key: incarnation, next });
}

/** The activation comes with the driver's observation. An activation that is only issued establishes nothing (I4). */
function publishActivation(
  view: PublicationView,
  { activation, observed }: Of<'publish-activation'>,
): Outcome<PublicationChange> {
  const key = activation.incarnation;
  const record = view.incarnation(key);
  if (record === null) return refused(refusal('expected-unknown', `No version was published under ${key}.`));
  if (record.spent.includes(activation.activation)) {
    return refused(refusal('activation-past', `${activation.activation} of ${key} was demoted.`));
  }
  if (keyIdOf(Buffer.from(activation.publicKey, 'base64')) !== activation.keyId) {
    return refused(refusal('anchor-malformed', `${activation.activation} names its key as ${activation.keyId}.`));
  }
  return ok({
    kind: 'incarnation',
    key,
    next: { ...replace(record, activation.activation), current: { activation, observed } },
  });
}

/**
 * Moves the current activation to `replaced`, to make way for `next`. A replaced activation may become current again,
 * for example if a candidate of the same build is abandoned.
 */
function replace(record: IncarnationRecord, next: string): IncarnationRecord {
  const before = record.current?.activation.activation;
  if (before === next) return record;
  const others = [...record.replaced, ...(before === undefined ? [] : [before])].filter((one) => one !== next);
  const overflow = others.slice(0, Math.max(0, others.length - MAX_REPLACED));
  return { ...record, replaced: others.slice(overflow.length), spent: spend(record.spent, overflow) };
}

function demote(view: PublicationView, { incarnation, activation }: Of<'demote'>): Outcome<PublicationChange> {
  const record = view.incarnation(incarnation);
  if (record === null) return refused(refusal('expected-unknown', `No version was published under ${incarnation}.`));
  const current = record.current?.activation.activation;
  if (current !== activation && !record.replaced.includes(activation)) {
    if (current === undefined) return NONE;
    return refused(refusal('activation-not-current', `${current}, not ${activation}, is current for ${incarnation}.`));
  }
  const next: IncarnationRecord = {
    ...record,
    current: current === activation ? null : record.current,
    replaced: record.replaced.filter((one) => one !== activation),
    spent: spend(record.spent, [activation]),
  };
  return ok({ kind: 'incarnation', key: incarnation, next });
}

const spend = (spent: readonly string[], more: readonly string[]): string[] => [...spent, ...more].slice(-MAX_SPENT);

/** The activations of an incarnation whose presences may count, now or again. */
export const livingActivations = (record: IncarnationRecord | null): readonly string[] =>
  record === null
    ? []
    : [...(record.current === null ? [] : [record.current.activation.activation]), ...record.replaced];
