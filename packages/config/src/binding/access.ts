import { z } from 'zod';
import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import { absolutePath, secretName } from '../document/fields.ts';
import type { Path } from '../document/path.ts';
import {
  GIT_SCOPE_RULE,
  type GitCredentialKind,
  isInGitScope,
  parseGitScope,
  secretOfGitScope,
} from '../names/git-scope.ts';
import { hostKeyOf, isSameServer, PUSHED_ORIGIN, parseOrigin } from '../names/origin.ts';

export const reference = z.strictObject(
  { secret: secretName },
  '{ secret = "NAME" }: the binding never holds the value',
);
const sharedReference = z.strictObject({
  shared: z.string().refine((text) => parseGitScope(text) !== null, GIT_SCOPE_RULE),
});

export interface OriginCredential {
  readonly secret: string;
  /** The scope of a shared one. */
  readonly shared?: string;
}

/**
 * A shared credential gets a secret's name too, so that it is read and carried like any other. With `transform` instead
 * of `overwrite`, the JSON Schema would lose the defaults of the tables around it.
 */
function credential(kind: GitCredentialKind): z.ZodType<OriginCredential> {
  const error = '{ secret = "NAME" } or { shared = "HOST/OWNER" }: the binding never holds the value';
  return z.union([reference, sharedReference], error).overwrite((written) => {
    const shared = parseGitScope(sharedReference.safeParse(written).data?.shared ?? '');
    return shared === null ? written : { secret: secretOfGitScope(kind, shared), shared };
  }) as z.ZodType<OriginCredential>;
}

const hostKey = z.string().refine((line) => hostKeyOf(line) !== null, 'a public key such as "ssh-ed25519 AAAA…"');

export const origin = z
  .string()
  .max(4_096)
  .refine(
    (text) => parseOrigin(text) !== null,
    'an https URL without user and password, ssh://USER@HOST/PATH, USER@HOST:PATH, or an absolute path',
  );

/** The access settings for an origin: fields of `[source]` and of each `[[source.submodule]]`. */
export const accessShape = {
  deploy_key: credential('key').optional(),
  host_keys: z.array(hostKey).max(32).optional(),
  token: credential('token').optional(),
  token_user: z
    .string()
    .regex(/^[^\p{Cc}:]{1,200}$/u, 'a user name without a colon')
    .optional(),
  ca_file: absolutePath.optional(),
} as const;

const API_URL = /^(?:https:\/\/[^/@?#]+|http:\/\/(?:localhost|\[::1\]|127(?:\.\d+){3})(?::\d+)?)(?:\/[^?#]*)?$/;

export const forgeTable = z.strictObject({
  kind: z.enum(['github', 'gitlab', 'forgejo', 'gitea']).optional(),
  api: z.url().regex(API_URL, 'an https URL without a login, or an http URL of this machine').optional(),
  token: reference.optional(),
});

type Access = z.infer<z.ZodObject<typeof accessShape>>;
type Entry = Access & { readonly origin: string };
type Source = Entry & { readonly submodule: readonly Entry[] };

const TRANSPORT_OF = {
  deploy_key: 'ssh',
  host_keys: 'ssh',
  token: 'https',
  token_user: 'https',
  ca_file: 'https',
} as const;

/** A submodule on the same server as the source inherits the source's access settings, unless it sets its own. */
export const inherited = (source: Source, entry: Entry): Access =>
  isSameServer(source.origin, entry.origin) ? { ...source, ...entry } : entry;

/** The shared credentials that a source and its submodules name. */
export const sharedCredentialsOf = (source: Source) =>
  [source, ...source.submodule].flatMap(({ token, deploy_key: key }) => {
    const named = token ?? key;
    const kind: GitCredentialKind = token === undefined ? 'key' : 'token';
    return named?.shared === undefined ? [] : [{ kind, scope: named.shared, secret: named.secret }];
  });

/** Origin and ref are required together. Only a binding that accepts pushes may omit both. */
export function checkOrigin(document: Document): readonly ConfigFault[] {
  const source = document.value['source'];
  if (typeof source !== 'object' || source === null || 'package' in source) return [];
  const missing = ['origin', 'ref'].filter((field) => !(field in source));
  const pushes = 'push' in source && source.push === true;
  if (pushes && missing.length === 2) return [];
  if (pushes && missing[0] === 'origin') {
    return [faultAt(document, ['source', 'ref'], 'invalid-value', 'source.ref: there is no origin that could have it')];
  }
  return missing.map((field) => faultAt(document, ['source', field], 'missing-field', `source.${field} is missing`));
}

export function checkAccess(document: Document, source: Source | undefined): readonly ConfigFault[] {
  if (source === undefined) return [];
  const entries: readonly (readonly [Path, string, Entry])[] = [
    [['source'], 'source', source],
    ...source.submodule.map((one, at) => [['source', 'submodule', at], 'source.submodule', one] as const),
  ];
  return entries.flatMap(([path, name, entry]) => {
    const fault = (field: string, code: ConfigFault['code'], message: string): ConfigFault =>
      faultAt(document, [...path, field], code, `${name}.${field}${message}`);
    const transport = entry.origin === PUSHED_ORIGIN ? null : parseOrigin(entry.origin)?.transport;
    const { deploy_key: key, token } = inherited(source, entry);
    const faults = Object.entries(TRANSPORT_OF)
      .filter(([field, needed]) => field in entry && needed !== transport)
      .map(([field, needed]) => fault(field, 'invalid-value', `: it is for an ${needed} origin`));
    if (transport === 'ssh' && key === undefined) {
      const message = ' is missing: an ssh origin needs one, such as deploy_key = { secret = "deploy-key" }';
      faults.push(fault('deploy_key', 'missing-field', message));
    }
    if (transport === 'https' && entry.token_user !== undefined && token === undefined) {
      faults.push(fault('token_user', 'invalid-value', ': there is no token'));
    }
    for (const field of ['token', 'deploy_key'] as const) {
      const scope = entry[field]?.shared;
      if (scope === undefined || transport !== TRANSPORT_OF[field] || isInGitScope(entry.origin, scope)) continue;
      faults.push(fault(field, 'invalid-value', `: the shared credential of ${scope} is not for ${entry.origin}`));
    }
    return faults;
  });
}
