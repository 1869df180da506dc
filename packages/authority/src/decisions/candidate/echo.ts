// Proves that a program uses the database that Idunn fences: Idunn writes a nonce there, and the program echoes it.

import type { Digest } from '@idunn/kernel';
import { isLockHolder } from '../../ports/handle.ts';
import type { ObservedLaunch, Replica } from '../../records/replica.ts';
import { nonceKey } from '../steps/effect-keys.ts';
import type { EffectAnswer } from '../steps/effects.ts';
import { answerTo, type DeployEvidence } from '../steps/evidence.ts';
import { bestEffort, retryForever, type Steps } from '../steps/steps.ts';

/** The activations that must read one nonce back, and the plan whose stores hold it. */
interface NonceCheck {
  readonly plan: Digest;
  readonly readers: readonly string[];
}

/**
 * A program proves that it uses the fenced database by reading a nonce from it. Returns the nonce that this engine
 * wrote after all `readers` started, or a fresh one. An older nonce proves nothing, because a program may have copied
 * the database when it started (I1).
 */
function currentNonce(e: DeployEvidence, readers: readonly string[]): string {
  const written = e.answers[nonceKey(readers)]?.effect;
  return written?.kind === 'write-nonce' ? written.nonce : e.fresh.nonce;
}

/** Number of attempts on a locked store. The lease driver also waits during each attempt. */
const NONCE_ATTEMPTS = 2;

export const NONCE_WAIT = 'the nonce beside the lease rows';

/**
 * Returns the effect that writes the nonce. Returns `null` if one of the old lease `holders` hangs with the database
 * locked: no process can read the nonce back then, so the fence stops that holder. If an unknown process has the lock,
 * Idunn waits and stops nothing (I7).
 */
export function nonceWrite(e: DeployEvidence, { plan, readers }: NonceCheck, holders: readonly Replica[]) {
  const effect = { kind: 'write-nonce', plan, nonce: currentNonce(e, readers), readers } as const;
  const answered = answerTo(e, effect);
  const held = answered !== undefined && answered.attempts >= NONCE_ATTEMPTS ? writersIn(answered) : [];
  const byHolders = held.length > 0 && held.every((one) => holders.some(({ handle }) => isLockHolder(handle, one)));
  return byHolders ? null : effect;
}

/** The processes that locked the store at the last attempt. */
function writersIn({ outcome }: Pick<EffectAnswer, 'outcome'>): readonly unknown[] {
  if (outcome.ok || outcome.refusal.code !== 'store-busy') return [];
  const { detail } = outcome.refusal;
  const heldBy = typeof detail === 'object' && detail !== null && 'heldBy' in detail ? detail['heldBy'] : null;
  return Array.isArray(heldBy) ? heldBy : [];
}

/** Whether a process reads the nonce back through its own database connections. No reply counts as false (I10). */
export function* echo(e: DeployEvidence, { plan, readers }: NonceCheck, activation: string): Steps<boolean> {
  const effect = { kind: 'echo', plan, activation, nonce: currentNonce(e, readers) } as const;
  return (yield* bestEffort(e, effect, `the echo of ${activation}`, 1)) === true;
}

/**
 * Writes the nonce, and returns whether the launch reads it back. This step runs inside a handover, where a refusal
 * cannot abort the deployment, so it retries the write.
 */
export function* echoOf(
  e: DeployEvidence,
  plan: Digest,
  launch: ObservedLaunch,
  holders: readonly Replica[],
  untilMs: number | null,
): Steps<boolean> {
  const check = { plan, readers: [launch.id] };
  yield* bestEffort(e, { kind: 'open-channel', handle: launch.handle }, 'the lease connection', 8);
  const write = nonceWrite(e, check, holders);
  if (write !== null) yield* retryForever(e, write, { what: NONCE_WAIT, untilMs });
  return yield* echo(e, check, launch.id);
}
