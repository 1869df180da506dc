import type { Login, Problem } from '@idunn/client';
import type { Fleet, Scope } from '../../../../tests/e2e/lib/fleet.ts';
import { linkOf } from '../visit.ts';
import type { GuardedRequest } from './jobs.ts';

interface Caller {
  readonly origin: string;
  readonly headers: Readonly<Record<string, string>>;
}

async function logIn(fleet: Fleet, scope: Scope, role: string): Promise<Caller> {
  const { origin, hash } = new URL(await linkOf(fleet, scope, '--role', role));
  const headers = { origin, 'content-type': 'application/json' };
  const body = JSON.stringify({ secret: hash.slice(1) });
  const response = await fetch(`${origin}/v1/session`, { method: 'POST', headers, body });
  if (!response.ok) throw new Error(`no login as ${role}: ${await response.text()}`);
  const { key } = (await response.json()) as Login;
  const cookie = response.headers.getSetCookie()[0]?.split(';')[0] ?? '';
  return { origin, headers: { ...headers, cookie, 'idunn-session-key': key } };
}

/** The code of the refusal, or else the status. */
async function send(caller: Caller, { path, body, type }: GuardedRequest): Promise<string> {
  const [{ origin }, headers] = [caller, { ...caller.headers, ...(type && { 'content-type': type }) }];
  const response = await fetch(origin + path, { headers, ...(body && { method: 'POST', body: JSON.stringify(body) }) });
  if (!response.ok) return ((await response.json()) as Problem).refusal.code;
  await response.body?.cancel();
  return `status ${response.status}`;
}

/** Sends each request as those who may not. Only the guard's own refusal counts, because any other comes after it. */
export async function tryAsOutsiders(fleet: Fleet, scope: Scope, requests: readonly GuardedRequest[]) {
  const viewer = await logIn(fleet, scope, 'view');
  const neighbour = await logIn(fleet, scope, 'steward:ghostlight');
  const operator = await logIn(fleet, scope, 'operate');
  const changed = (headers: Caller['headers']): Caller => ({
    ...operator,
    headers: { ...operator.headers, ...headers },
  });
  const unauthorized: string[] = [];
  let tries = 0;
  for (const request of requests) {
    const expect = async (who: string, caller: Caller, refusal: RegExp): Promise<void> => {
      const answer = await send(caller, request);
      tries += 1;
      if (!refusal.test(answer))
        unauthorized.push(`${who}: ${request.path} ${JSON.stringify(request.body)}: ${answer}`);
    };
    await expect('no session', changed({ cookie: '' }), /^login-/);
    await expect('another origin', changed({ origin: 'https://other.example' }), /^page-origin-refused$/);
    if (request.allowed === 'viewers') continue;
    await expect('a viewer', viewer, /^role-insufficient$/);
    await expect('a person with other services', neighbour, /^role-insufficient$/);
    if (request.allowed === 'nobody') await expect('an operator', operator, /^role-insufficient$/);
  }
  return { tries, unauthorized };
}
