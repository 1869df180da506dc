import { z } from 'zod';
import { name, reasonShape } from './command.ts';
import { instant } from './common.ts';

const personName = z
  .string()
  .trim()
  .normalize()
  .regex(/^[\p{L}\p{M}\p{N}._@+'’ -]{1,64}$/u, 'up to 64 letters, digits, spaces and ._@+-');
const role = z.enum(['viewer', 'developer', 'admin']);
/** The services that a person's role covers. `null` means all services, including those that are added later. */
const services = z.array(name).min(1, 'choose at least one').max(64).nullable();

export const person = z.object({
  name: z.string(),
  role,
  /** The services that the person's role covers. The list is empty once all of the person's services were removed. */
  services: z.array(name).nullable(),
  /** How many passkeys work at the dashboard's present address. */
  passkeys: z.int(),
  /** When the person's unused link expires. */
  invitedUntil: instant.nullable(),
  lastLoginAt: instant.nullable(),
  /** Set if the person logs in by single sign-on. It says what decides their role. */
  sso: z.exactOptional(z.enum(['groups', 'invitation'])),
});

export const people = z.object({
  schema: z.literal('idunn.people/v1'),
  /** Where people log in. `null` until the dashboard has a domain with a certificate. */
  origin: z.string().nullable(),
  people: z.array(person),
  /** The removed people whose accounts at the provider cannot log in, if there are any. */
  blocked: z.exactOptional(z.array(z.string())),
  /** After a change: the services with a login whose router has not heard of it. */
  unreached: z.exactOptional(z.array(z.string())),
});

export const personRequest = z.strictObject({ ...reasonShape, name: personName });
export const personRoleRequest = personRequest.extend({ role, services });
/** `lost` also deletes the person's passkeys, unlinks their account at the provider, and ends their sessions. */
export const personLinkRequest = personRequest.extend({ lost: z.exactOptional(z.boolean()) });

export const personLink = z.object({
  schema: z.literal('idunn.person-link/v1'),
  name: z.string(),
  url: z.string(),
  expiresAt: instant,
});

/** With an invitation's secret, the browser creates a new passkey. Without it, the browser uses an existing passkey. */
export const challengeRequest = z.strictObject({ invitation: z.exactOptional(z.string().max(256)) });
/** `options` and `credential` are the JSON forms that WebAuthn defines. */
export const passkeyChallenge = z.object({ options: z.unknown(), person: person.nullable() });
export const passkeyProof = z.strictObject({ credential: z.looseObject({ id: z.string().max(1_400) }) });
export const passkeyRequest = passkeyProof.extend(challengeRequest.shape);

export type Person = z.infer<typeof person>;
export type People = z.infer<typeof people>;
export type PersonRoleRequest = z.infer<typeof personRoleRequest>;
export type PersonLink = z.infer<typeof personLink>;
export type PasskeyChallenge = z.infer<typeof passkeyChallenge>;
export type PasskeyRequest = z.infer<typeof passkeyRequest>;
