// The Git credentials that several services share.

import type { Requester } from '@idunn/authority';
import type {
  GitCredentials,
  MakeGitKeyRequest,
  RemoveGitCredentialRequest,
  ServiceWishes,
  SetGitTokenRequest,
} from '@idunn/client';
import {
  type Binding,
  GIT_SCOPE_RULE,
  type GitCredentialKind,
  isInGitScope,
  isSameServer,
  parseGitScope,
  parseOrigin,
  sharedCredentialsOf,
} from '@idunn/config';
import { newDeployKey } from '@idunn/init';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { SecretStore } from '@idunn/system';
import type { DaemonContext } from '../../core/context.ts';
import { readShared, removeShared, type SharedValue, storeShared } from './store.ts';

type Context = Pick<DaemonContext, 'secrets' | 'fleet'>;

const KINDS = ['token', 'key'] as const;

const bindingsOf = ({ fleet }: Context): Binding[] =>
  Array.from(fleet.last.fleet.bindings.values(), ({ binding }) => binding);

const usersOf = (context: Context, kind: GitCredentialKind, scope: string): Binding[] =>
  bindingsOf(context).filter(({ source }) =>
    sharedCredentialsOf(source).some((one) => one.kind === kind && one.scope === scope),
  );

function scopeOf(typed: string): Outcome<string> {
  const scope = parseGitScope(typed);
  // The text is not repeated, because it may be the token.
  const remedy = `Give ${GIT_SCOPE_RULE}.`;
  return scope === null ? refused(refusal('request-invalid', 'That is no Git host or owner.', { remedy })) : ok(scope);
}

/** Lists all credentials, or those of one scope. */
export async function listGitCredentials(context: Context, only?: string): Promise<Outcome<GitCredentials>> {
  await context.fleet.read();
  const credentials: GitCredentials['credentials'] = [];
  for (const kind of KINDS) {
    const stored = await readShared(context.secrets, kind, only);
    if (!stored.ok) return stored;
    for (const [scope, { user, publicKey }] of stored.value) {
      const services = usersOf(context, kind, scope).map(({ target }) => target);
      credentials.push({ scope, kind, ...(user && { user }), ...(publicKey && { publicKey }), services });
    }
  }
  return ok({ schema: 'idunn.git-credentials/v1', credentials });
}

export async function setGitToken(context: Context, request: SetGitTokenRequest, by: Requester) {
  const scope = scopeOf(request.scope);
  if (!scope.ok) return scope;
  const before = await readShared(context.secrets, 'token', scope.value);
  const user = request.user ?? (before.ok ? before.value.get(scope.value)?.user : undefined);
  const stored = await storeShared(
    context.secrets,
    'token',
    new Map([[scope.value, { value: request.token, user }]]),
    by,
  );
  return stored.ok ? listGitCredentials(context, scope.value) : stored;
}

export async function makeGitKey(context: Context, request: MakeGitKeyRequest, by: Requester) {
  const scope = scopeOf(request.scope);
  if (!scope.ok) return scope;
  const before = request.replace === true ? null : await readShared(context.secrets, 'key', scope.value);
  if (before?.ok === false) return before;
  if (before !== null && before.value.size > 0) {
    const remedy = 'idunn secret git list shows its public half. To make a new one, add --replace.';
    return refused(refusal('secret-exists', `${scope.value} has a shared key.`, { remedy }));
  }
  const { privateKey: value, publicKey } = newDeployKey('idunn');
  const stored = await storeShared(context.secrets, 'key', new Map([[scope.value, { value, publicKey }]]), by);
  return stored.ok ? listGitCredentials(context, scope.value) : stored;
}

/** Answers with what it has removed. */
export async function removeGitCredential(context: Context, request: RemoveGitCredentialRequest, by: Requester) {
  const scope = scopeOf(request.scope);
  const listed = scope.ok ? await listGitCredentials(context, scope.value) : scope;
  if (!listed.ok) return listed;
  const credentials = listed.value.credentials.filter(({ kind }) => (request.kind ?? kind) === kind);
  if (credentials.length === 0)
    return refused(refusal('shared-not-set', `${request.scope} has no shared ${request.kind ?? 'token or key'}.`));
  const users = [...new Set(credentials.flatMap(({ services }) => services))];
  if (users.length > 0) {
    const reason = `The shared credential of ${request.scope} is used by ${users.join(', ')}.`;
    const remedy = `Run idunn edit ${users[0]}, and give [source] another credential. Or store a new value instead.`;
    return refused(refusal('shared-in-use', reason, { remedy }));
  }
  for (const { kind, scope: name } of credentials) {
    const removed = await removeShared(context.secrets, kind, name, by);
    if (!removed.ok) return removed;
  }
  return ok({ ...listed.value, credentials });
}

export interface SharedAccess extends SharedValue<GitCredentialKind> {
  readonly scope: string;
  /** The host keys with which other services use this key on the same server. */
  readonly hostKeys: readonly string[];
}

/** The credential with the narrowest scope around a repository, if the caller asks for one and gives no login. */
export async function sharedAccessFor(
  context: Context,
  { origin, login, sharedCredential }: Pick<ServiceWishes, 'origin' | 'login' | 'sharedCredential'>,
): Promise<Outcome<SharedAccess | null>> {
  if (sharedCredential !== true || login !== undefined) return ok(null);
  const kind = parseOrigin(origin)?.transport === 'ssh' ? 'key' : 'token';
  const stored = await readShared(context.secrets, kind);
  if (!stored.ok) return stored;
  const [best] = [...stored.value]
    .filter(([scope]) => isInGitScope(origin, scope))
    .toSorted(([a], [b]) => b.split('/').length - a.split('/').length);
  if (best === undefined) return ok(null);
  const [scope, value] = best;
  const known = usersOf(context, kind, scope).filter(({ source }) => isSameServer(source.origin, origin));
  return ok({ ...value, scope, hostKeys: [...new Set(known.flatMap(({ source }) => source.host_keys ?? []))] });
}

/** Gives a service that comes from another fleet its own copy of each shared credential that it used there. */
export async function copySharedCredentials(
  from: SecretStore,
  to: SecretStore,
  { target, source }: Binding,
  by: Requester,
): Promise<Outcome<unknown>> {
  for (const { kind, scope, secret: name } of sharedCredentialsOf(source)) {
    const stored = await readShared(from, kind, scope);
    const shared = stored.ok ? stored.value.get(scope) : undefined;
    const copied = shared ? await to.set(target, [{ name, bytes: Buffer.from(shared.value) }], by) : stored;
    if (!copied.ok) return copied;
  }
  return ok(null);
}

/**
 * Reads a service's secret. If its binding names a shared credential by that secret, this is the shared value. Without
 * one, it is the copy that came with the service from another fleet, or another machine of the region.
 */
export const readWithSharedCredentials =
  ({ secrets, fleet }: Context): SecretStore['read'] =>
  async (target, name) => {
    const source = fleet.last.fleet.bindings.get(target)?.binding.source;
    const named = source && sharedCredentialsOf(source).find(({ secret }) => secret === name);
    if (named === undefined) return secrets.read(target, name);
    const { kind, scope } = named;
    const stored = await readShared(secrets, kind, scope);
    if (!stored.ok) return stored;
    const shared = stored.value.get(scope);
    const read = shared === undefined ? await secrets.read(target, name) : ok(Buffer.from(shared.value));
    if (read.ok) return read;
    const remedy = `Run idunn secret git ${kind === 'token' ? 'set' : 'keygen'} ${scope}.`;
    return refused(refusal('shared-not-set', `This machine has no shared ${kind} for ${scope}.`, { remedy }));
  };
