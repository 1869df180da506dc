// Reads a person's name and groups from a provider's claims, and gives the role that those groups have.

import type { GroupRole } from '@idunn/client';
import { parseJsonOrNull } from '@idunn/kernel';

export type ProviderClaims = Readonly<Record<string, unknown>>;
export type GroupAccess = Pick<GroupRole, 'role' | 'services'>;

/** Many providers let users edit these claims, so they must not decide a role. */
export const EDITABLE_CLAIMS = ['name', 'nickname', 'preferred_username', 'given_name', 'family_name'];

const HIGHEST_FIRST = ['admin', 'developer', 'viewer'] as const;
/** A name has up to 64 characters. This leaves room for a number. */
const NAME_LIMIT = 58;

const isObject = (value: unknown): value is ProviderClaims => typeof value === 'object' && value !== null;
const fieldOf = (value: unknown, key: string): unknown =>
  isObject(value) && Object.hasOwn(value, key) ? value[key] : undefined;

/** A claim's name may contain dots, as a URL does, or be a path, such as Keycloak's `realm_access.roles`. */
function claimOf(claims: ProviderClaims, name: string): unknown {
  if (name === 'email' && claims['email_verified'] !== true) return undefined;
  return fieldOf(claims, name) ?? name.split('.').reduce<unknown>(fieldOf, claims);
}

/** The groups in a claim that is a list, or one text, such as Google's `hd`. `null` if there is no such claim. */
export function groupsIn(claims: ProviderClaims, name: string): readonly string[] | null {
  const claim = claimOf(claims, name);
  if (typeof claim === 'string') return [claim];
  return Array.isArray(claim) ? claim.filter((one) => typeof one === 'string') : null;
}

/**
 * Keycloak puts a person's roles only into the access token, unless its mapper is changed. That token comes from the
 * provider together with the ID token. It has no claims if it is opaque, or not for this person at this client.
 */
export function claimsOfAccessToken(
  token: string,
  { issuer, clientId, subject }: Readonly<Record<'issuer' | 'clientId' | 'subject', string>>,
): ProviderClaims {
  const claims: unknown = parseJsonOrNull(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString());
  if (!isObject(claims)) return {};
  const isOwn = claims['iss'] === issuer && claims['sub'] === subject;
  return isOwn && (claims['azp'] ?? claims['client_id']) === clientId ? claims : {};
}

/** Entra leaves the groups out if there are more than 200, and only says where to get them. */
export const areGroupsElsewhere = (claims: ProviderClaims, name: string): boolean =>
  fieldOf(claims['_claim_names'], name) !== undefined || (name === 'groups' && claims['hasgroups'] === true);

/** A name to show, which identifies nobody. `null` if the claims have none. */
export function nameIn(claims: ProviderClaims): string | null {
  for (const claim of ['preferred_username', 'email', 'name']) {
    const value = claimOf(claims, claim);
    if (typeof value !== 'string') continue;
    const allowed = value.normalize().replaceAll(/[^\p{L}\p{M}\p{N}._@+'’-]+/gu, ' ');
    // A name that began with a dash would be an option on the command line.
    const name = new RegExp(`[\\p{L}\\p{N}].{0,${NAME_LIMIT - 1}}`, 'u').exec(allowed)?.[0].trim();
    if (name !== undefined) return name;
  }
  return null;
}

/** The given groups of a person that have a role. Keycloak sends the top-level group `ops` as `/ops`. */
export const knownGroups = (roles: readonly GroupRole[], groups: readonly string[]): string[] =>
  [...new Set(groups)].filter((sent) => roles.some((one) => isMeant(one, sent)));

const isMeant = ({ group }: GroupRole, sent: string): boolean => sent === group || sent === `/${group}`;

/** The highest role of the groups, with the services of all groups that have this role. `null` if none has a role. */
export function accessOf(roles: readonly GroupRole[], groups: readonly string[]): GroupAccess | null {
  const own = roles.filter((one) => groups.some((sent) => isMeant(one, sent)));
  const role = HIGHEST_FIRST.find((candidate) => own.some((one) => one.role === candidate));
  if (role === undefined) return null;
  const lists = own.filter((one) => one.role === role).map(({ services }) => services);
  return { role, services: lists.includes(null) ? null : [...new Set(lists.flatMap((list) => list ?? []))].toSorted() };
}
