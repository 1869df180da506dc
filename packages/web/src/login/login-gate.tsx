import './login.css';
import type { Answer, Login, SessionAnswer } from '@idunn/client';
import { type ReactNode, useEffect, useState } from 'react';
import { get, post } from '../api.ts';
import { after } from '../clock.ts';
import { Copy, Refusal } from '../components/index.ts';
import { SessionContext, useSession } from '../session.ts';
import { isLoggedOut, keepKey, onDoubt, sessionKey } from './key.ts';

const RETRY_MS = 2_000;

/** Takes the secret out of the address, so that no bookmark or copied address has it. */
function takeSecret(): string | null {
  if (!location.hash.startsWith('#link-')) return null;
  const secret = location.hash.slice(1);
  history.replaceState(history.state, '', location.pathname + location.search);
  return secret;
}

async function enter(secret: string | null): Promise<Answer<SessionAnswer>> {
  if (secret === null) return get<SessionAnswer>('/v1/session');
  const login = await post<Login>('/v1/session', { secret });
  if (login.ok) keepKey(login.value.key);
  return login.ok ? { ok: true, value: login.value.session } : login;
}

/** Redeems the login link in the URL, and shows its children while there is a session. */
export function LoginGate({ children }: { readonly children: ReactNode }) {
  const [state, setState] = useState<{ answer: Answer<SessionAnswer>; key: string | null } | null>(null);
  useEffect(() => {
    const mounted = new AbortController();
    const { signal } = mounted;
    let turn = Promise.resolve();
    let withdraw: (() => void) | undefined;
    const attempt = async (secret: string | null): Promise<void> => {
      withdraw?.();
      const answer = await enter(secret);
      const isFinal = answer.ok || isLoggedOut(answer.refusal);
      // Keep a page that is already shown. It marks itself as stale.
      setState((before) => (!isFinal && before?.answer.ok ? before : { answer, key: sessionKey() }));
      if (!isFinal && !signal.aborted) withdraw = after(RETRY_MS, () => check(secret));
    };
    const check = (secret: string | null): void => {
      turn = turn.then(() => attempt(secret));
    };
    const follow = (): void => {
      const secret = takeSecret();
      if (secret !== null) check(secret);
    };
    check(takeSecret());
    onDoubt(() => check(null), signal);
    addEventListener('hashchange', follow, { signal });
    return () => {
      mounted.abort();
      withdraw?.();
    };
  }, []);

  if (state === null) return null;
  const { answer, key } = state;
  if (answer.ok) {
    // A new session restarts every stream.
    return (
      <SessionContext key={key} value={answer.value}>
        {children}
      </SessionContext>
    );
  }
  return (
    <main className="login">
      <div className="card stack">
        <h1>Log in to Idunn</h1>
        {answer.refusal.code === 'login-needed' ? <p>{answer.refusal.reason}</p> : <Refusal refusal={answer.refusal} />}
        <p className="muted">There is no password. This command makes a link that logs you in once:</p>
        <p className="row spread command">
          <code>idunn open</code>
          <Copy text="idunn open" />
        </p>
        {answer.refusal.code === 'login-link-invalid' && key !== null && (
          <a href={location.pathname + location.search}>Go on with this browser’s earlier login</a>
        )}
      </div>
    </main>
  );
}

/** Shows the current user and the logout button. */
export function Account() {
  const session = useSession();
  const [failure, setFailure] = useState<string | null>(null);
  if (session === null) return null;
  const { actor, roles, expiresAt } = session;
  const logOut = async (): Promise<void> => {
    const ended = await post('/v1/session/end', {});
    if (!ended.ok && !isLoggedOut(ended.refusal)) return setFailure(`Not logged out: ${ended.refusal.reason}`);
    keepKey(null);
    location.reload();
  };
  const person = /\/page:(.*)/.exec(actor)?.[1] ?? actor.replace(/^\w+:|\/page$/g, '');
  return (
    <span className="account">
      <span className="muted" title={`${actor}, until ${expiresAt}`}>
        {person} · {roles.join(', ')}
      </span>
      {failure !== null && <span role="alert">{failure}</span>}
      <button type="button" className="quiet small" onClick={() => void logOut()}>
        Log out
      </button>
    </span>
  );
}
