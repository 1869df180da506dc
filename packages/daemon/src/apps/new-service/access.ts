import type { ServiceWishes } from '@idunn/client';
import type { GitSource } from '@idunn/drivers';
import { newDeployKey } from '@idunn/init';
import { ok, type Refusal } from '@idunn/kernel';
import { TOKEN_USER } from '@idunn/release';
import type { SharedAccess } from '../shared/git.ts';

const KEYS_LIMIT = 64;
/** The deploy key of each origin. Only adding the service stores it, so a restarted daemon shows a new one. */
const deployKeys = new Map<string, ReturnType<typeof newDeployKey>>();

export interface DraftAccess {
  readonly login?: Parameters<GitSource['look']>[0]['login'];
  /** The settings for the binding's `[source]`. They name the secret, and never hold its value (F30). */
  readonly settings: Readonly<Record<string, unknown>>;
  readonly secrets: Readonly<Record<string, string>>;
  readonly deployKey?: string;
}

/**
 * How the daemon logs in to a new service's repository: with a shared credential, with the given token over https, or
 * with a generated key over ssh.
 */
export function accessOf(
  { origin, login, hostKey }: ServiceWishes,
  transport: string,
  shared: SharedAccess | null,
): DraftAccess {
  const hostKeys = hostKey === undefined ? (shared?.hostKeys ?? []) : [hostKey];
  const tokenUser = (login ?? shared)?.user ?? TOKEN_USER;
  const using = (key: string, name: string, value: string, more: object): DraftAccess => ({
    settings: { [key]: shared ? { shared: shared.scope } : { secret: name }, ...more },
    secrets: shared ? {} : { [name]: value },
    login: {
      access: (storedFor) => ({ credential: { name, storedFor }, tokenUser, hostKeys, caFile: null }),
      readSecret: () => Promise.resolve(ok(Buffer.from(value))),
    },
  });
  if (shared?.publicKey !== undefined)
    return {
      ...using('deploy_key', `of ${shared.scope}`, shared.value, { host_keys: hostKeys }),
      deployKey: shared.publicKey,
    };
  if (shared) return using('token', `of ${shared.scope}`, shared.value, { token_user: tokenUser });
  if (transport === 'https' && login) return using('token', 'git-token', login.token, { token_user: tokenUser });
  if (transport !== 'ssh') return { settings: {}, secrets: {} };
  const key = deployKeys.get(origin) ?? newDeployKey('idunn');
  const [oldest = ''] = deployKeys.set(origin, key).keys();
  if (deployKeys.size > KEYS_LIMIT) deployKeys.delete(oldest);
  return {
    ...using('deploy_key', 'deploy-key', key.privateKey, { host_keys: hostKeys }),
    deployKey: key.publicKey,
  };
}

/** These replace remedies that mention a binding, which does not exist yet. */
const REMEDIES: Readonly<Record<string, string>> = {
  'source-unreachable':
    'Check the address. A path names the top of a Git repository: git init and git commit make one.',
  'source-ref-missing': 'Commit the program on a branch, and name that in “Branch”.',
  'source-access-denied':
    'Check the address. If it is private, give an access token that may read it, or its SSH address for a deploy key.',
  'registry-denied': 'Check the image’s name. If it is private, give a user name and a token that may pull it.',
};

export function inForm(why: Refusal, deployKey?: string): Refusal {
  if (deployKey === undefined || !/^source-(?:host-key|access)/.test(why.code))
    return { ...why, remedy: REMEDIES[why.code] ?? why.remedy };
  const remedy = 'Check the address and the host’s fingerprint, and add the deploy key to the repository.';
  return { ...why, remedy, detail: { ...(why.detail as object), deployKey } };
}
