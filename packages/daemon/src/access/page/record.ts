import type { RecordKind } from '@idunn/kernel';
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
export type PersonSession = z.infer<typeof personSession>;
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

export const SESSION_KIND: RecordKind = {
  space: 'journal',
  kind: 'page-session',
  versions: { 'idunn.page-session/v1': sessionRecord },
};

/** A person's session has its own record kind, because an earlier version of Idunn would show it every service. */
export const PERSON_SESSION_KIND: RecordKind = {
  space: 'journal',
  kind: 'person-session',
  versions: { 'idunn.person-session/v1': personSession },
};

export const PERSON_KIND: RecordKind = {
  space: 'journal',
  kind: 'page-person',
  versions: { 'idunn.page-person/v1': personRecord },
};

/**
 * The record kinds that give access to the dashboard. A restore of the fleet keeps only people's names, roles and
 * services.
 */
export const PAGE_KINDS: readonly RecordKind[] = [SESSION_KIND, PERSON_SESSION_KIND, PERSON_KIND];
