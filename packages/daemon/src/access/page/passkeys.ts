import { createHmac } from 'node:crypto';
import type { PasskeyChallenge, PasskeyRequest, PersonLink } from '@idunn/client';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import * as webauthn from '@simplewebauthn/server';
import { decodeAttestationObject, isoBase64URL } from '@simplewebauthn/server/helpers';
import { actorOf, NOT_INVITED, type PeopleStore } from './people.ts';
import type { Passkey, PersonRecord, SessionRecord } from './record.ts';
import { digestOf, type OpenedSession, type SessionDeps } from './sessions.ts';

export const CHALLENGE_LIFETIME_MS = 5 * 60_000;

type Verified = Outcome<{ readonly person: PersonRecord; readonly passkey: Passkey }>;
type Credential = PasskeyRequest['credential'];

const notAccepted = (why: unknown): Outcome<never> =>
  refused(refusal('login-passkey-refused', `The passkey was not accepted: ${messageOf(why).slice(0, 200)}.`));

export type Passkeys = ReturnType<typeof passkeys>;

/** Creates and checks passkeys. A challenge is signed instead of stored, so strangers can fill no list with theirs. */
export function passkeys({ clock, ids }: SessionDeps, store: PeopleStore) {
  const signingKey = ids.fresh('key');
  const signed = (text: string): string => `${text} ${createHmac('sha256', signingKey).update(text).digest('hex')}`;
  /** The challenges that a valid passkey has answered, each with its expiry. */
  const used = new Map<string, number>();

  function useUp(encoded: string): boolean {
    const challenge = Buffer.from(encoded, 'base64url').toString();
    const [untilMs, nonce] = challenge.split(' ');
    const nowMs = clock.monotonicMs();
    for (const [one, endMs] of used) if (endMs <= nowMs) used.delete(one);
    const isOurs = digestOf(challenge) === digestOf(signed(`${untilMs} ${nonce}`));
    if (!isOurs || Number(untilMs) <= nowMs || used.has(challenge)) return false;
    used.set(challenge, Number(untilMs));
    return true;
  }

  async function verify(people: readonly PersonRecord[], origin: string, request: PasskeyRequest): Promise<Verified> {
    const { invitation, credential } = request;
    const host = new URL(origin).hostname;
    const isPresented = (one: Passkey): boolean => one.id === credential.id && one.host === host;
    const owner = people.find((one) => one.passkeys.some(isPresented));
    const known = owner?.passkeys.find(isPresented);
    const person = invitation === undefined ? owner : store.invited(people, origin, invitation);
    if (person === undefined) return invitation === undefined ? notAccepted('nobody here has it') : NOT_INVITED;
    if (invitation !== undefined && owner !== undefined) return notAccepted('it is registered already');
    let challenge = '';
    const expected: Expected = {
      expectedOrigin: origin,
      expectedRPID: host,
      // The challenge is checked below, so that only a valid passkey uses it up.
      expectedChallenge: (given) => Boolean((challenge = given)),
    };
    try {
      const passkey = await (known ? checkUse(credential, expected, known) : checkNew(credential, expected));
      return useUp(challenge) ? ok({ person, passkey }) : notAccepted('the attempt took too long');
    } catch (error) {
      return notAccepted(error);
    }
  }

  return {
    async challenge(origin: string, invitation: string | undefined): Promise<Outcome<PasskeyChallenge>> {
      const challenge = signed(`${clock.monotonicMs() + CHALLENGE_LIFETIME_MS} ${ids.fresh('nonce')}`);
      const common = { rpID: new URL(origin).hostname, challenge, timeout: CHALLENGE_LIFETIME_MS };
      if (invitation === undefined) {
        const options = await webauthn.generateAuthenticationOptions({ ...common, userVerification: 'required' });
        return ok({ options, person: null });
      }
      const person = await store.inTurn((people) => store.invited(people, origin, invitation));
      if (person === undefined) return NOT_INVITED;
      const options = await webauthn.generateRegistrationOptions({
        ...common,
        rpName: 'Idunn',
        userName: person.name,
        userDisplayName: person.name,
        userID: new TextEncoder().encode(person.id),
        excludeCredentials: person.passkeys.map(({ id }) => ({ id })),
        authenticatorSelection: { residentKey: 'required', userVerification: 'required' },
      });
      return ok({ options, person: store.describe(person, origin) });
    },
    logIn: (origin: string, request: PasskeyRequest): Promise<Outcome<OpenedSession>> =>
      store.inTurn(async (people) => {
        const verified = await verify(people, origin, request);
        return verified.ok ? ok(await store.logIn(verified.value.person, verified.value.passkey, origin)) : verified;
      }),
    /**
     * Creates the link that adds another device. This asks for the passkey again, so that a stolen session cannot add
     * one of its own.
     */
    linkDevice: (session: SessionRecord, credential: Credential): Promise<Outcome<PersonLink>> =>
      store.inTurn(async (people) => {
        const own = people.filter((one) => actorOf(one) === session.actor);
        const verified = await verify(own, session.origin, { credential });
        if (!verified.ok) return verified;
        return ok(await store.makeLink('person.link-made', verified.value.person, session.origin, session));
      }),
  };
}

interface Expected {
  readonly expectedOrigin: string;
  readonly expectedRPID: string;
  readonly expectedChallenge: (challenge: string) => boolean;
}

async function checkNew(credential: unknown, expected: Expected): Promise<Passkey> {
  const response = credential as webauthn.RegistrationResponseJSON;
  const attestation = decodeAttestationObject(isoBase64URL.toBuffer(response.response.attestationObject));
  // Idunn asks for no certificates. The library would fetch the revocation lists at the addresses that they name.
  if (!['none', 'packed'].includes(attestation.get('fmt')) || attestation.get('attStmt').get('x5c') !== undefined) {
    throw new Error('it came with a certificate');
  }
  const { registrationInfo } = await webauthn.verifyRegistrationResponse({ response, ...expected });
  if (registrationInfo?.credential.id !== response.id) throw new Error('its signature or id is wrong');
  const { id, publicKey, counter } = registrationInfo.credential;
  return { id, publicKey: isoBase64URL.fromBuffer(publicKey), counter, host: expected.expectedRPID };
}

async function checkUse(credential: unknown, expected: Expected, passkey: Passkey): Promise<Passkey> {
  const { verified, authenticationInfo } = await webauthn.verifyAuthenticationResponse({
    ...expected,
    response: credential as webauthn.AuthenticationResponseJSON,
    credential: { ...passkey, publicKey: isoBase64URL.toBuffer(passkey.publicKey) },
  });
  if (!verified) throw new Error('its signature is wrong');
  return { ...passkey, counter: authenticationInfo.newCounter };
}
