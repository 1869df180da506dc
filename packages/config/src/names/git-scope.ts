// The scope of a shared Git credential: a host, or an owner or a group on it.
import { digestBytes } from '@idunn/kernel';
import { parseOrigin } from './origin.ts';

/** A token is for https, and a key for ssh. */
export type GitCredentialKind = 'token' | 'key';

export const GIT_SCOPE_RULE = 'a host, or a host and an owner, such as "github.com/acme"';
const SCOPE = /^\w[\w.-]*(?::[1-9]\d{0,4})?(?:\/~?\.?\w[\w.+-]*)*$/;
const USUAL_PORTS = { https: 443, ssh: 22 };

/** Reads a scope, also from a pasted address. Git hosts ignore the case of owners. `null` if it is no scope. */
export function parseGitScope(typed: string): string | null {
  const scope = typed
    .trim()
    .toLowerCase()
    .replace(/^\w+@([^:/]+):/, '$1/')
    .replace(/^(?:https:\/\/|ssh:\/\/(?:\w+@)?)/, '')
    .replace(/(?:\.git)?\/*$/, '');
  return scope.length <= 200 && SCOPE.test(scope) ? scope : null;
}

/** Whether an origin lies in a scope. The port must be the scope's, or the usual one if the scope has none. */
export function isInGitScope(origin: string, scope: string): boolean {
  const parsed = parseOrigin(origin);
  if (parsed === null || parsed.transport === 'file') return false;
  const [server, ...owners] = scope.split('/');
  const isUsualPort = parsed.port === USUAL_PORTS[parsed.transport];
  if (server !== `${parsed.host}:${parsed.port}` && !(isUsualPort && server === parsed.host)) return false;
  const path = parsed.transport === 'ssh' ? parsed.path : new URL(origin).pathname;
  // The server may resolve these, and so reach another owner.
  if (/(?:^|\/)\.\.(?:\/|$)|%2[ef]|%5c/i.test(path)) return false;
  const names = path
    .toLowerCase()
    .replaceAll(/^\/+|(?:\.git)?\/*$/g, '')
    .split('/');
  return owners.every((owner, at) => names[at] === owner);
}

/** The name under which a service reads a shared credential. No variable's secret has a dash in its name. */
export const secretOfGitScope = (kind: GitCredentialKind, scope: string): string =>
  `shared-${kind}.${scope.replaceAll(/[^\w.-]/g, '-').slice(0, 60)}.${digestBytes(scope).slice(-12)}`;
