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
export type SessionRecord = z.infer<typeof sessionRecord>;

export const SESSION_KIND: RecordKind = {
  space: 'journal',
  kind: 'page-session',
  versions: { 'idunn.page-session/v1': sessionRecord },
};

export const PAGE_KINDS: readonly RecordKind[] = [SESSION_KIND];
