// The browser's trip to the provider of single sign-on, and back to the address where it began.

import type { Answer, SsoLoginRequest, SsoStart } from '@idunn/client';
import { post } from '../api.ts';

const CALLBACK_PATH = '/login/callback';
/** The attempts are in local storage, because a provider's e-mail may continue the login in another tab. */
const STORED_AS = 'idunn.sso-attempts';
const ATTEMPTS_LIMIT = 8;

interface Attempt extends Omit<SsoStart, 'url'> {
  readonly invitation: string | null;
  /** Path, query and fragment. They stay in the browser, so nobody else can choose where a login ends. */
  readonly returnTo: string;
}

function storedAttempts(): readonly Attempt[] {
  try {
    return JSON.parse(localStorage.getItem(STORED_AS) ?? '[]') as Attempt[];
  } catch {
    return [];
  }
}

function store(attempts: readonly Attempt[]): boolean {
  try {
    localStorage.setItem(STORED_AS, JSON.stringify(attempts.slice(-ATTEMPTS_LIMIT)));
    return true;
  } catch {
    return false;
  }
}

export async function goToProvider(invitation: string | null): Promise<Answer<unknown>> {
  const started = await post<SsoStart>('/v1/session/sso/start', {});
  if (!started.ok) return started;
  const { url, state, attempt } = started.value;
  const returnTo = location.href.slice(location.origin.length);
  if (!store([...storedAttempts(), { state, attempt, invitation, returnTo }])) {
    const [reason, remedy] = ['The browser does not let this page store data.', 'Allow that, and try again.'];
    return { ok: false, refusal: { code: 'login-sso-failed', reason, remedy } };
  }
  location.assign(url);
  return started;
}

/** Takes the provider's answer out of the address, and puts back the address where the login began. */
export function takeProviderAnswer(): SsoLoginRequest | null {
  if (location.pathname !== CALLBACK_PATH) return null;
  const query = location.search;
  const attempts = storedAttempts();
  const own = attempts.find(({ state }) => state === new URLSearchParams(query).get('state'));
  store(attempts.filter((one) => one !== own));
  history.replaceState(null, '', location.origin + (own?.returnTo ?? '/'));
  if (query === '') return null;
  return { query, attempt: own?.attempt ?? '', ...(own?.invitation && { invitation: own.invitation }) };
}
