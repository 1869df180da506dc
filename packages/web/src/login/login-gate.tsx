import './login.css';
import type { Answer, Login, SessionAnswer } from '@idunn/client';
import { lazy, type ReactNode, Suspense, useEffect, useState } from 'react';
import { get, post } from '../api.ts';
import { after } from '../clock.ts';
import { SessionContext } from '../session.ts';
import { isLoggedOut, keepKey, onDoubt, sessionKey } from './key.ts';
import { takeProviderAnswer } from './sso.ts';

const RETRY_MS = 2_000;
const LoginScreen = lazy(() => import('./login-screen.tsx'));

/** Whether a website has sent the browser here to log in. */
export const isVisit = (): boolean => location.pathname === '/visit';
/** A visit's fragment is the website's, even if it reads like `#link-3`. */
const ownFragment = (): string => (isVisit() ? '' : location.hash);
const dropFragment = (): void => history.replaceState(history.state, '', location.pathname + location.search);
/**
 * Reads the invitation from the URL. It stays there until it is used, so that a chat app's built-in browser can pass
 * the URL to a browser that supports passkeys.
 */
const invitationInAddress = (): string | null => /^#(invite-\w*)/.exec(ownFragment())?.[1] ?? null;

/** A request that logs in, with what the browser's address has brought. */
type LoginRequest = readonly [path: string, body: object];

/** Takes the secret out of the address, so that no bookmark or copied address has it. */
function takeLink(): LoginRequest | null {
  if (!ownFragment().startsWith('#link-')) return null;
  const secret = location.hash.slice(1);
  dropFragment();
  return ['/v1/session', { secret }];
}

function takeLogin(): LoginRequest | null {
  const answer = takeProviderAnswer();
  return answer === null ? takeLink() : ['/v1/session/sso', answer];
}

async function enter(request: LoginRequest | null): Promise<Answer<SessionAnswer>> {
  if (request === null) return get<SessionAnswer>('/v1/session');
  const login = await post<Login>(...request);
  if (login.ok && invitationInAddress() !== null) dropFragment();
  if (login.ok) keepKey(login.value.key);
  return login.ok ? { ok: true, value: login.value.session } : login;
}

/** Redeems the login link or the provider's answer in the URL, and shows its children while there is a session. */
export function LoginGate({ children }: { readonly children: ReactNode }) {
  const [state, setState] = useState<{ answer: Answer<SessionAnswer>; key: string | null } | null>(null);
  const [invitation, setInvitation] = useState(invitationInAddress);
  useEffect(() => {
    const mounted = new AbortController();
    const { signal } = mounted;
    let turn = Promise.resolve();
    let withdraw: (() => void) | undefined;
    const attempt = async (request: LoginRequest | null): Promise<void> => {
      withdraw?.();
      const answer = await enter(request);
      setInvitation(invitationInAddress());
      const isFinal = answer.ok || isLoggedOut(answer.refusal);
      // After a temporary failure, keep showing a page that was logged in. The page marks itself as stale.
      setState((before) => (!isFinal && before?.answer.ok ? before : { answer, key: sessionKey() }));
      if (!isFinal && !signal.aborted) withdraw = after(RETRY_MS, () => check(request));
    };
    const check = (request: LoginRequest | null): void => {
      turn = turn.then(() => attempt(request));
    };
    const follow = (): void => {
      setInvitation(invitationInAddress());
      const request = takeLink();
      if (request !== null) check(request);
    };
    check(takeLogin());
    onDoubt(() => check(null), signal);
    addEventListener('hashchange', follow, { signal });
    return () => {
      mounted.abort();
      withdraw?.();
    };
  }, []);

  if (state === null) return null;
  const { answer, key } = state;
  if (answer.ok && invitation === null) {
    // A new session changes `key`, which remounts the children and so restarts every stream.
    return (
      <SessionContext key={key} value={answer.value}>
        {children}
      </SessionContext>
    );
  }
  const onLogin = (login: Login): void => {
    keepKey(login.key);
    if (invitation !== null) dropFragment();
    setInvitation(null);
    setState({ answer: { ok: true, value: login.session }, key: login.key });
  };
  return (
    <Suspense>
      <LoginScreen key={invitation} invitation={invitation} why={answer.ok ? null : answer.refusal} onLogin={onLogin} />
    </Suspense>
  );
}
