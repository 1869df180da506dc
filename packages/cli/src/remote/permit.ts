// Decides which API requests the bridge forwards for a restricted ssh key.
import { isTimelyOperationId } from '@idunn/kernel';
import { jsonOf } from './greeting.ts';

/** A key's restriction, from its line in `authorized_keys`. The key's holder cannot influence it. */
export interface Restriction {
  readonly name: string;
  readonly target: string;
  /** When the key was added. The line of an older Idunn does not say. */
  readonly addedMs?: number | undefined;
}

export interface Asking {
  readonly method: string;
  readonly url: string;
  /** The request body, read only when it must be checked. `null` if it is too long. */
  text(): Promise<string | null>;
  /** The target of a transaction; `null` if there is no such transaction. */
  targetOf(transaction: string): Promise<string | null>;
  readonly nowMs: number;
}

/** The request that is forwarded to the daemon. It is rebuilt from the checked values, so the two cannot differ. */
export type Permitted =
  { readonly path: string; readonly body: 'none' | 'bytes' | { readonly json: unknown } } | { readonly denied: string };

/** The requests that `up` makes under `/v1/targets/TARGET/`, each with its allowed parameters. */
const TARGET_ROUTES: Readonly<Record<string, readonly string[]>> = {
  'GET pushes': [],
  'POST pushes': ['commit', 'tags', 'submodule'],
  'POST artifacts': ['bytes'],
  'GET certificates': [],
  'GET rollout': [],
};

const UP_FIELDS: ReadonlySet<string> = new Set([
  'kind',
  'operationId',
  'target',
  'ref',
  'reason',
  'artifacts',
  'noCache',
  'expect',
]);

/** What a restricted key may request: `up` of its target, and its progress. Every other route and field is denied. */
export async function permit({ name, target }: Restriction, asking: Asking): Promise<Permitted> {
  const denied = { denied: `the key ${name} may only run idunn up ${target}` };
  const [, path = '', search = ''] = /^([^?]*)\??(.*)$/.exec(asking.url) ?? [];
  const query = new URLSearchParams(search);
  const hasOnly = (names: readonly string[]): boolean =>
    [...query.keys()].every((key) => names.includes(key) && query.getAll(key).length === 1);
  const rebuiltUrl = query.size === 0 ? path : `${path}?${query.toString()}`;
  const route = `${asking.method} ${path}`;

  // The CLI requests the version to tell a busy daemon from a hung one.
  if (route === 'GET /v1/version' && hasOnly([])) return { path, body: 'none' };
  if (route === 'GET /v1/events' && hasOnly(['transaction'])) {
    const transaction = query.get('transaction') ?? '';
    const belongsToTarget = /^tx-[\w-]{1,64}$/.test(transaction) && (await asking.targetOf(transaction)) === target;
    return belongsToTarget ? { path: rebuiltUrl, body: 'none' } : denied;
  }

  if (route === 'POST /v1/commands' && hasOnly([])) {
    const json = jsonOf((await asking.text()) ?? '');
    if (!isUpOf(target, json)) return denied;
    if (isTimelyOperationId(json['operationId'], asking.nowMs)) return { path, body: { json } };
    return { denied: `the key ${name} may only use an operation id that Idunn made, by a clock that is not ahead` };
  }

  const targetRoute = Object.entries(TARGET_ROUTES).find(
    ([pattern]) => route === pattern.replace(' ', ` /v1/targets/${target}/`),
  );
  if (targetRoute === undefined || !hasOnly(targetRoute[1])) return denied;
  return { path: rebuiltUrl, body: asking.method === 'GET' ? 'none' : 'bytes' };
}

function isUpOf(target: string, json: unknown): json is Readonly<Record<string, unknown>> {
  if (typeof json !== 'object' || json === null) return false;
  const { kind, target: requestedTarget } = json as { readonly kind?: unknown; readonly target?: unknown };
  return kind === 'up' && requestedTarget === target && Object.keys(json).every((field) => UP_FIELDS.has(field));
}
