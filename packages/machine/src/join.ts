import { createHmac, timingSafeEqual } from 'node:crypto';
import {
  type Clock,
  canonicalJson,
  type Ids,
  type Outcome,
  ok,
  pause,
  publicKeyOf,
  refused,
  type SigningKey,
  type Timers,
} from '@idunn/kernel';
import { jsonOf } from '@idunn/release';
import type { DialHub, Greeting, JoinedHub, MachineRegistry } from './connection.ts';
import { converse, refusalOf } from './converse.ts';
import { isOpenInvitation, secretOf } from './join-code.ts';
import { ABSENT_RETRY_MS, MAX_JOIN_ATTEMPTS } from './limits.ts';
import { type HubChallenge, type JoinAnswer, type JoinFrame, joinAnswerSchema } from './messages.ts';
import { isCopy } from './second-agent.ts';

/**
 * An HMAC over both public keys and both nonces. The hub's proof also covers the assigned name, so it never equals the
 * agent's.
 */
const proofOf = (secret: string, challenge: HubChallenge, join: Omit<JoinFrame, 'proof'>, name?: string): string =>
  createHmac('sha256', secret)
    .update(canonicalJson([challenge, join.publicKey, join.nonce, join.greeting, name ?? null]))
    .digest('hex');

const isSameProof = (one: string, other: string): boolean => timingSafeEqual(Buffer.from(one), Buffer.from(other));

/** Handles an agent's request to join. The enrolment is durable before the reply. */
export async function answerJoin(
  { book, clock }: { readonly book: MachineRegistry; readonly clock: Clock },
  challenge: HubChallenge,
  join: JoinFrame,
): Promise<JoinAnswer> {
  const entry = book
    .entries()
    .find(({ invitation }) => invitation && isSameProof(proofOf(invitation.secret, challenge, join), join.proof));
  if (!entry?.invitation) return { kind: 'refused', code: 'join-code-wrong' };
  const { name, invitation } = entry;
  const { secret } = invitation;
  if (isOpenInvitation(invitation, clock)) {
    // Only the removed machine itself may take its name again. Another machine would report the removed machine's
    // programs as gone (I1).
    const isOther = entry.publicKey !== join.publicKey || isCopy(entry.greeting, join.greeting);
    if (entry.removed !== null && isOther) return { kind: 'refused', code: 'join-name-held' };
    await book.enrol(name, { secret, publicKey: join.publicKey, greeting: join.greeting });
  }
  // The same key may retry, because the reply can be lost. A retry grants no new rights.
  const now = book.entry(name);
  const usedBy = now?.removed === null && now.invitation?.secret === secret ? now.invitation.usedBy : null;
  if (usedBy === null) return { kind: 'refused', code: 'join-code-expired' };
  if (usedBy !== join.publicKey) return { kind: 'refused', code: 'join-code-used' };
  return { kind: 'joined', machine: name, proof: proofOf(secret, challenge, join, name) };
}

export interface JoinHubOptions {
  readonly dial: DialHub;
  /** The join code as the operator typed it. */
  readonly code: string;
  /** The key must already be on disk, so that an interrupted join can be repeated. */
  readonly key: SigningKey;
  readonly greeting: Greeting;
  readonly timers: Timers;
  readonly ids: Ids;
}

/** Asks the daemon to enrol this agent. */
export async function joinHub(options: JoinHubOptions): Promise<Outcome<JoinedHub>> {
  const secret = secretOf(options.code);
  if (secret === null) return refused(refusalOf('join-code-mistyped'));
  for (let attempt = 1; ; attempt += 1) {
    const joined = await joinOnce(options, secret);
    if (joined.ok || joined.refusal.code !== 'hub-unreachable' || attempt === MAX_JOIN_ATTEMPTS) return joined;
    await pause(options.timers, ABSENT_RETRY_MS);
  }
}

function joinOnce({ key, greeting, ids, ...deps }: JoinHubOptions, secret: string): Promise<Outcome<JoinedHub>> {
  return converse<JoinedHub>(deps, (wire, challenge, end) => {
    const join = { kind: 'join', publicKey: publicKeyOf(key.privateKey), nonce: ids.fresh('nonce'), greeting } as const;
    wire.send(JSON.stringify({ ...join, proof: proofOf(secret, challenge, join) }));
    return (text) => {
      const answer = joinAnswerSchema.safeParse(jsonOf(text)).data;
      if (answer?.kind === 'refused') end(refused(refusalOf(answer.code)));
      if (answer?.kind !== 'joined') return false;
      const isProven = isSameProof(proofOf(secret, challenge, join, answer.machine), answer.proof);
      const joined = { fleet: challenge.fleet, machine: answer.machine, hubKey: challenge.publicKey };
      end(
        isProven ? ok(joined) : refused(refusalOf('hub-not-trusted', 'The hub did not prove that it knows the code.')),
      );
      return true;
    };
  });
}
