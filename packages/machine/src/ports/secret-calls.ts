import { plannedSecrets, withCommandSecrets } from '@idunn/config';
import { type Outcome, type Refusal, refusal } from '@idunn/kernel';
import { z } from 'zod';
import { done, list, name, object, text } from './common-shapes.ts';
import type { CallRows, CallSubject } from './row.ts';

/** Names a value in the daemon's secret store. */
export interface StoredSecretName {
  readonly storedFor: string;
  readonly name: string;
}

export interface SealedSecret extends StoredSecretName {
  /** The value in base64, encrypted to the machine's key. `null`: the secret is not set. */
  readonly box: { readonly ephemeral: string; readonly encrypted: string } | null;
}

export interface SecretsPort {
  /** Replaces the agent's copies of these secrets, which `target` is about to need. */
  give(target: string, secrets: readonly SealedSecret[]): Promise<Outcome<'kept'>>;
}

/** Reads a stored secret, and encrypts it for one machine. */
export type SealSecret = (secret: StoredSecretName) => Promise<Outcome<SealedSecret>>;

const sealed = object({ storedFor: text, name: text, box: object({ ephemeral: text, encrypted: text }).nullable() });

export const secrets: CallRows<SecretsPort> = {
  give: { args: z.tuple([name, list(sealed)]), answer: done('kept'), about: (target) => ({ target }) },
};

/** A batch of encrypted secrets is sent once it exceeds this size. Even with the largest secret, it fits in a frame. */
const BATCH_BYTES = 400_000;

/** The stored secrets that a call needs: those of its programs, and the URL of its database server. */
export function storedSecretsOf(subject: CallSubject): readonly StoredSecretName[] {
  const { plan, launch, state = null, incumbent, secrets: further = [] } = subject;
  const needed = withCommandSecrets([
    ...plannedSecrets(plan ?? { ...(launch && { launch }), state, runners: {} }),
    ...(incumbent?.launch.secrets ?? []),
    ...further,
  ]);
  return needed.flatMap((secret) =>
    'storedFor' in secret ? { storedFor: secret.storedFor, name: secret.storedAs ?? secret.name } : [],
  );
}

/**
 * Sends the current values of secrets to an agent, before a call that needs them. The agent therefore stores none, and
 * needs no repair after a restart. Returns a refusal if the call must not be made, and otherwise `null`. `port` is
 * `undefined` for an older agent.
 */
export async function sendSecrets(
  port: SecretsPort | undefined,
  seal: SealSecret,
  target: string,
  names: readonly StoredSecretName[],
): Promise<Refusal | null> {
  if (port === undefined) return refusal('agent-too-old', `The agent of ${target} cannot receive stored secrets.`);
  let batch: SealedSecret[] = [];
  for (const [index, secretName] of names.entries()) {
    const secret = await seal(secretName);
    if (!secret.ok) return secret.refusal;
    batch.push(secret.value);
    if (index < names.length - 1 && JSON.stringify(batch).length < BATCH_BYTES) continue;
    const sent = await port.give(target, batch);
    // If a grant is missing, let the call go ahead. The agent refuses it, and names every missing grant.
    if (!sent.ok) return sent.refusal.code === 'agent-not-granted' ? null : sent.refusal;
    batch = [];
  }
  return null;
}
