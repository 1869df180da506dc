import { z } from 'zod';
import { certificateAnswer } from './certificates.ts';
import { name, reasonShape } from './command.ts';
import { instant, refusal } from './common.ts';
import { person } from './people.ts';

const role = z.union([z.enum(['view', 'operate']), z.templateLiteral(['steward:', name])]);

/** Who is logged in to the page, with which rights. */
export const session = z.object({
  schema: z.literal('idunn.session/v1'),
  actor: z.string(),
  tenant: z.string(),
  roles: z.array(role),
  /** Set after a login by passkey or single sign-on. */
  person: z.exactOptional(person.pick({ name: true, role: true, services: true })),
  /** Set after a login by single sign-on. */
  sso: z.exactOptional(z.literal(true)),
  expiresAt: instant,
});

export const sessions = z.object({
  schema: z.literal('idunn.sessions/v1'),
  sessions: z.array(
    session.omit({ schema: true }).extend({
      id: z.string(),
      /** `link`: the login link has not been used yet. */
      state: z.enum(['link', 'open']),
      origin: z.string(),
      createdAt: instant,
    }),
  ),
});

/**
 * Where the daemon itself listens for browsers. If fleet.toml asks for that and the daemon is not listening, `problem`
 * says why.
 */
export const pageAddress = z.object({
  schema: z.literal('idunn.page/v1'),
  fleet: z.string(),
  origin: z.string().nullable(),
  problem: refusal.nullable(),
});

export const dashboardDomain = z.object({
  schema: z.literal('idunn.dashboard-domain/v1'),
  url: z.string().nullable(),
  /** What DNS says of the name, in sentences. */
  dns: z.string().nullable(),
  certificate: certificateAnswer.nullable(),
  /** Why the router does not serve the dashboard's domain. */
  problem: refusal.nullable(),
});

/** A `name` of `null` takes the dashboard off its domain. */
export const dashboardDomainRequest = z.strictObject({
  ...reasonShape,
  name: z.string().max(2_048).nullable(),
  listen: z.exactOptional(z.strictObject({ host: z.union([z.ipv4(), z.ipv6()]), port: z.int().min(1).max(65_535) })),
  agreeToTerms: z.exactOptional(z.boolean()),
});

export const linkRequest = z.strictObject({
  ...reasonShape,
  roles: z.array(role).min(1).max(64),
  /** Whom the link is for. */
  person: z.exactOptional(z.string().regex(/^[\p{L}\p{M}\p{N}._@+' -]{1,64}$/u, 'up to 64 letters, digits and ._@+-')),
  /** The page opens at this target. */
  target: z.exactOptional(name),
  /** The port of the relay on 127.0.0.1. If omitted, the link points to the daemon's own listener. */
  port: z.exactOptional(z.int().min(1).max(65_535)),
  lifetimeMs: z.exactOptional(
    z
      .int()
      .min(1_000, 'a session must end in the future')
      .max(30 * 86_400_000, 'a session lasts at most 30 days'),
  ),
});

export const pageLink = z.object({
  schema: z.literal('idunn.page-link/v1'),
  id: z.string(),
  url: z.string(),
  actor: z.string(),
  roles: z.array(role),
  /** When the link expires. */
  expiresAt: instant,
  /** The session's lifetime, counted from the login. */
  lifetimeMs: z.int(),
});

export const loginRequest = z.strictObject({ secret: z.string().max(256) });

/** `key` is the half of the credential that the page keeps; the cookie is the other. */
export const login = z.object({ schema: z.literal('idunn.login/v1'), key: z.string(), session });

/** An `id` of `null` ends all sessions. */
export const endSessionsRequest = z.strictObject({ ...reasonShape, id: z.string().max(128).nullable() });

export type PageRole = z.infer<typeof role>;
export type SessionAnswer = z.infer<typeof session>;
export type Sessions = z.infer<typeof sessions>;
export type PageAddress = z.infer<typeof pageAddress>;
export type DashboardDomain = z.infer<typeof dashboardDomain>;
export type DashboardDomainRequest = z.infer<typeof dashboardDomainRequest>;
export type LinkRequest = z.infer<typeof linkRequest>;
export type PageLink = z.infer<typeof pageLink>;
export type Login = z.infer<typeof login>;
export type EndSessionsRequest = z.infer<typeof endSessionsRequest>;
