import type { Login, PasskeyChallenge, Person, RefusalAnswer } from '@idunn/client';
import { useEffect, useState } from 'react';
import { post } from '../api.ts';
import { Command, useSubmit } from '../components/form.tsx';
import { Refusal } from '../components/index.ts';
import { Mark } from '../components/mark.tsx';
import { accessText } from '../session.ts';
import { sessionKey } from './key.ts';
import { postPasskey } from './passkey.ts';

interface LoginProps {
  readonly invitation: string | null;
  readonly why: RefusalAnswer | null;
  readonly onLogin: (login: Login) => void;
}

export default function LoginScreen({ invitation, why, onLogin }: LoginProps) {
  const { isPending, refusal, submit } = useSubmit();
  const [invited, setInvited] = useState<Person | null>(null);
  useEffect(() => {
    if (invitation === null) return;
    const read = submit(() => post<PasskeyChallenge>('/v1/session/challenge', { invitation }));
    void read.then((answer) => answer.ok && setInvited(answer.value.person));
  }, [invitation]);
  const button = (label: string, className: string, secret?: string) => {
    const logIn = () => submit(() => postPasskey<Login>('/v1/session/passkey', secret));
    const onClick = (): void => void logIn().then((answer) => answer.ok && onLogin(answer.value));
    return (
      <button type="button" className={className} disabled={isPending} onClick={onClick}>
        {label}
      </button>
    );
  };
  const shown = refusal ?? (why?.code === 'login-needed' ? null : why);
  const hasPasskeys = location.protocol === 'https:' && /[a-z]$/.test(location.hostname);
  return (
    <main className="login">
      <div className="card stack">
        <Mark size={56} />
        <h1>{invited ? `Welcome, ${invited.name}` : 'Log in to Idunn'}</h1>
        {invited && <p>You are invited to Idunn as {accessText(invited)}.</p>}
        {!invited && why?.code === 'login-needed' && sessionKey() !== null && <p>{why.reason}</p>}
        {hasPasskeys && (
          <p className="muted">Your fingerprint, face or device PIN logs you in. There is no password.</p>
        )}
        {shown && <Refusal refusal={shown} />}
        {invited && button('Create a passkey', 'primary', invitation ?? '')}
        {hasPasskeys && invited?.passkeys !== 0 && button('Log in with a passkey', invited ? '' : 'primary')}
        {!invited && (
          <details open={!hasPasskeys} className="muted">
            <summary>{hasPasskeys ? 'No passkey?' : 'Get a link'}</summary>
            <p>Ask an admin for a link. If the server is yours, this command makes one:</p>
            <Command text="idunn open" />
          </details>
        )}
        {shown?.code === 'login-link-invalid' && sessionKey() !== null && (
          <a href={location.pathname + location.search}>Go on with this browser’s earlier login</a>
        )}
      </div>
    </main>
  );
}
