import { z } from 'zod';
import { reasonShape } from './command.ts';
import { challengeRequest, person, personRoleRequest } from './people.ts';

const line = (limit: number) =>
  z
    .string()
    .trim()
    .max(limit)
    .regex(/^\P{Cc}*$/u, 'one line of text');
const filledLine = (limit: number) => line(limit).min(1, 'it is empty');

/** The role that the members of one of the provider's groups get. */
const groupRole = z.object({ group: z.string(), role: person.shape.role, services: person.shape.services });

export const ssoSettings = z.object({
  schema: z.literal('idunn.sso/v1'),
  /** The address to register at the provider. `null` until the dashboard has a domain with a certificate. */
  redirectUri: z.string().nullable(),
  provider: z
    .object({
      issuer: z.string(),
      clientId: z.string(),
      groupsClaim: z.string(),
      groups: z.array(groupRole),
      /** The OpenID Connect scopes to request. Empty if Idunn chooses the scopes. */
      scopes: z.array(z.string()),
      /** Whom a person without a role is told to ask. May be empty. */
      contact: z.string(),
      /** Set by a restore of the fleet. The provider logs nobody in until the settings are saved again. */
      paused: z.boolean(),
    })
    .nullable(),
});

/** An omitted field keeps its value. A new issuer or client ID needs its secret. */
export const ssoRequest = z.strictObject({
  ...reasonShape,
  issuer: z.exactOptional(filledLine(512)),
  clientId: z.exactOptional(filledLine(512)),
  clientSecret: z.exactOptional(filledLine(4_096)),
  groupsClaim: z.exactOptional(filledLine(256)),
  groups: z.exactOptional(
    z
      .array(personRoleRequest.pick({ role: true, services: true }).extend({ group: filledLine(256) }))
      .max(64, 'at most 64 groups'),
  ),
  scopes: z.exactOptional(z.array(z.string().regex(/^[!#-[\]-~]{1,256}$/, 'one word without quotes')).max(32)),
  contact: z.exactOptional(line(200)),
});

export const ssoRemoveRequest = z.strictObject(reasonShape);

export const ssoOffer = z.object({ offered: z.boolean() });

/** The browser keeps the secret `attempt`, goes to `url`, and comes back with `state` in its address. */
export const ssoStart = z.object({ url: z.string(), state: z.string(), attempt: z.string() });

/** `query` is the query of the address to which the provider has sent the browser back. */
export const ssoLoginRequest = challengeRequest.extend({ attempt: z.string().max(256), query: z.string().max(16_384) });

export type GroupRole = z.infer<typeof groupRole>;
export type SsoSettings = z.infer<typeof ssoSettings>;
export type SsoRequest = z.infer<typeof ssoRequest>;
export type SsoOffer = z.infer<typeof ssoOffer>;
export type SsoStart = z.infer<typeof ssoStart>;
export type SsoLoginRequest = z.infer<typeof ssoLoginRequest>;
