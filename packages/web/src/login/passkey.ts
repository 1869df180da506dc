import type { Answer, PasskeyChallenge } from '@idunn/client';
import { startAuthentication, startRegistration } from '@simplewebauthn/browser';
import { post } from '../api.ts';

const CAUSES: Readonly<Record<string, readonly [string, string]>> = {
  NotAllowedError: ['The browser gave no passkey.', 'Try again. If you have none, ask an admin for a link.'],
  InvalidStateError: ['This device already has your passkey.', 'Log in with it.'],
};

/** Asks the browser for a passkey, and posts its answer to `path`. With an invitation, the passkey is a new one. */
export async function postPasskey<T>(path: string, invitation?: string): Promise<Answer<T>> {
  const challenge = await post<PasskeyChallenge>('/v1/session/challenge', { invitation });
  if (!challenge.ok) return challenge;
  try {
    const start = invitation === undefined ? startAuthentication : startRegistration;
    const credential = await start({ optionsJSON: challenge.value.options as never });
    return await post<T>(path, { invitation, credential });
  } catch (error) {
    const { name, message } = error as Error;
    const [reason, remedy] = CAUSES[name] ?? [message, 'Open this address in another browser, or on your phone.'];
    return { ok: false, refusal: { code: 'login-passkey-refused', reason, remedy } };
  }
}
