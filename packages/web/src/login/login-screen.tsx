import type { Login, PasskeyChallenge, Person, RefusalAnswer, SsoOffer } from '@idunn/client';
import { useEffect, useState } from 'react';
import { post, useAnswer } from '../api.ts';
import { Command, useSubmit } from '../components/form.tsx';
import { Refusal } from '../components/index.ts';
import { Mark } from '../components/mark.tsx';
import { accessText } from '../session.ts';
import { sessionKey } from './key.ts';
import { postPasskey } from './passkey.ts';
import { goToProvider } from './sso.ts';

interface LoginProps {
  readonly invitation: string | null;
  readonly why: RefusalAnswer | null;
  readonly onLogin: (login: Login) => void;
}

export default function LoginScreen({ invitation, why, onLogin }: LoginProps) {
  const { isPending, refusal, submit } = useSubmit();
  const [invited, setInvited] = useState<Person | null>(null);
  const offer = useAnswer<SsoOffer>('/v1/session/sso');
  const hasSso = offer?.ok === true && offer.value.offered;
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
  const title = shown?.code === 'login-no-access' ? 'You have no access yet' : 'Log in to Idunn';
  const toProvider = (): void => void submit(() => goToProvider(invited ? invitation : null));
  // Wait for the offer, so that no button moves under the pointer.
  if (offer === null) return null;
  return (
    <main className="login">
      <div className="card stack">
        <Mark size={56} />
        <h1>{invited ? `Welcome, ${invited.name}` : title}</h1>
        {invited && <p>You are invited to Idunn as {accessText(invited)}.</p>}
        {!invited && why?.code === 'login-needed' && sessionKey() !== null && <p>{why.reason}</p>}
        {hasPasskeys && !hasSso && (
          <p className="muted">Your fingerprint, face or device PIN logs you in. There is no password.</p>
        )}
        {shown && <Refusal refusal={shown} />}
        {hasSso && (
          <button type="button" className="primary" disabled={isPending} onClick={toProvider}>
            {invited ? 'Accept' : 'Log in'} with single sign-on
          </button>
        )}
        {invited && button('Create a passkey', hasSso ? '' : 'primary', invitation ?? '')}
        {hasPasskeys && invited?.passkeys !== 0 && button('Log in with a passkey', invited || hasSso ? '' : 'primary')}
        {!invited && (
          <details open={!hasPasskeys} className="muted">
            <summary>{hasPasskeys ? 'No passkey?' : 'Get a link'}</summary>
            <p>Ask an admin for a link. If the server is yours, this command makes one:</p>
            <Command text="idunn open" />
          </details>
        )}
        {/^login-(?:link-invalid|sso-failed)$/.test(shown?.code ?? '') && sessionKey() !== null && (
          <a href={location.pathname + location.search}>Go on with this browser’s earlier login</a>
        )}
      </div>
    </main>
  );
}
