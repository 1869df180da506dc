import type { JsonObject, RecordKind } from '@idunn/kernel';
import { z } from 'zod';

/** A login link, which becomes a session on its only use. Secrets are stored as digests. */
export const sessionRecord = z.strictObject({
  schema: z.literal('idunn.page-session/v1'),
  id: z.string(),
  actor: z.string(),
  tenant: z.string(),
  roles: z.array(z.union([z.enum(['view', 'operate']), z.templateLiteral(['steward:', z.string()])])),
  /** The session is valid at this address only. */
  origin: z.string(),
  createdAtMs: z.number(),
  expiresAtMs: z.number(),
  proof: z.discriminatedUnion('state', [
    z.strictObject({ state: z.literal('link'), secret: z.string(), lifetimeMs: z.number() }),
    z.strictObject({ state: z.literal('open'), cookie: z.string(), key: z.string() }),
  ]),
});

const access = z.strictObject({
  name: z.string(),
  role: z.enum(['viewer', 'developer', 'admin']),
  services: z.array(z.string()).nullable(),
});
const personSession = sessionRecord.extend({ schema: z.literal('idunn.person-session/v1'), person: access });
const providerSession = personSession.extend({ schema: z.literal('idunn.provider-session/v1') });
export type PersonSession = z.infer<typeof personSession | typeof providerSession>;
export type SessionRecord = (z.infer<typeof sessionRecord> & { person?: never }) | PersonSession;

const personRecord = access.extend({
  schema: z.literal('idunn.page-person/v1'),
  id: z.string(),
  passkeys: z.array(z.strictObject({ id: z.string(), publicKey: z.string(), counter: z.number(), host: z.string() })),
  /** The unused link, with the digest of its secret. */
  invitation: z
    .strictObject({ secret: z.string(), origin: z.string(), expiresAtMs: z.number(), by: z.string() })
    .nullable(),
  lastLoginMs: z.number().nullable(),
});
export type PersonRecord = z.infer<typeof personRecord>;
export type Passkey = PersonRecord['passkeys'][number];

/** The path to which the provider sends a browser back. */
export const CALLBACK_PATH = '/login/callback';

/** The settings of single sign-on. The client secret is in the secret store. */
const providerRecord = z.strictObject({
  schema: z.literal('idunn.page-provider/v1'),
  issuer: z.string(),
  clientId: z.string(),
  groupsClaim: z.string(),
  groups: z.array(access.omit({ name: true }).extend({ group: z.string() })),
  scopes: z.array(z.string()),
  contact: z.string(),
  paused: z.boolean(),
});
export type ProviderRecord = z.infer<typeof providerRecord>;

/** An account at a provider. It is no part of the person's record, which earlier versions must still read. */
const accountRecord = z.strictObject({
  schema: z.literal('idunn.page-account/v1'),
  issuer: z.string(),
  subject: z.string(),
  /** Unique among the issuer's accounts. */
  name: z.string(),
  /** The id of the person as whom it logs in. `null` after it has left its groups, or was allowed again. */
  person: z.string().nullable(),
  /** The groups that gave the role at the last login. `null` if no group decides the role. */
  groups: z.array(z.string()).nullable(),
});
export type AccountRecord = z.infer<typeof accountRecord>;

export const SESSION_KIND: RecordKind = {
  space: 'journal',
  kind: 'page-session',
  versions: { 'idunn.page-session/v1': sessionRecord },
};

/** A person's session has its own record kind, because an earlier version of Idunn would show it every service. */
const PERSON_SESSION_KIND: RecordKind = {
  space: 'journal',
  kind: 'person-session',
  versions: { 'idunn.person-session/v1': personSession },
};

export const PERSON_KIND: RecordKind = {
  space: 'journal',
  kind: 'page-person',
  versions: { 'idunn.page-person/v1': personRecord },
};

/** A session by single sign-on has its own record kind, because an earlier version would renew it for ever. */
const PROVIDER_SESSION_KIND: RecordKind = {
  space: 'journal',
  kind: 'provider-session',
  versions: { 'idunn.provider-session/v1': providerSession },
};

export const SESSION_KINDS: Readonly<Record<SessionRecord['schema'], RecordKind>> = {
  'idunn.page-session/v1': SESSION_KIND,
  'idunn.person-session/v1': PERSON_SESSION_KIND,
  'idunn.provider-session/v1': PROVIDER_SESSION_KIND,
};

export const ACCOUNT_KIND: RecordKind = {
  space: 'journal',
  kind: 'page-account',
  versions: { 'idunn.page-account/v1': accountRecord },
};

export const PROVIDER_KIND: RecordKind = {
  space: 'journal',
  kind: 'page-provider',
  versions: { 'idunn.page-provider/v1': providerRecord },
};
export const PROVIDER_KEY = { space: PROVIDER_KIND.space, kind: PROVIDER_KIND.kind, id: 'dashboard' };

/** The record kinds that give access to the dashboard. */
export const PAGE_KINDS: readonly RecordKind[] = [
  ...Object.values(SESSION_KINDS),
  PERSON_KIND,
  ACCOUNT_KIND,
  PROVIDER_KIND,
];

/**
 * The kinds that a restore of the fleet keeps, each with the fields that it overwrites. A person may have been removed,
 * or a device lost, since the backup. So people return without a passkey, and single sign-on waits for an admin.
 */
export const RESTORED_PAGE_KINDS: readonly (readonly [RecordKind, JsonObject])[] = [
  [PERSON_KIND, { passkeys: [], invitation: null }],
  [ACCOUNT_KIND, {}],
  [PROVIDER_KIND, { paused: true }],
];
