import type { PersonLink } from '@idunn/client';
import { useState } from 'react';
import { post } from '../api.ts';
import { useSubmit } from '../components/form.tsx';
import { Copy, Refusal } from '../components/index.ts';
import { accessText, useSession } from '../session.ts';
import { isLoggedOut, keepKey } from './key.ts';

export const InvitationLink = ({ link, advice }: { readonly link: PersonLink; readonly advice: string }) => (
  <div className="notice good stack invitation" role="status">
    <p>
      {advice} It works once, until {new Date(link.expiresAt).toLocaleString()}.
    </p>
    <div className="command">
      <code>{link.url}</code>
      <Copy text={link.url} label="the link" />
    </div>
  </div>
);

/** The menu of whoever is logged in. */
export function Account() {
  const session = useSession();
  const { refusal, submit } = useSubmit();
  const [link, setLink] = useState<PersonLink | null>(null);
  if (session === null) return null;
  const { actor, roles, person } = session;
  const logOut = async (): Promise<void> => {
    const ended = await submit(() => post('/v1/session/end', {}));
    if (!ended.ok && !isLoggedOut(ended.refusal)) return;
    keepKey(null);
    location.reload();
  };
  const addDevice = async (): Promise<void> => {
    const made = await submit(async () => (await import('./passkey.ts')).postPasskey<PersonLink>('/v1/session/device'));
    setLink(made.ok ? made.value : null);
  };
  const name = /\/page:(.*)/.exec(actor)?.[1] ?? actor.replace(/^\w+:|\/page$/g, '');
  return (
    <>
      <button type="button" className="account" popoverTarget="account" aria-label={`Account of ${name}`}>
        {name}
      </button>
      <div id="account" popover="auto">
        <div className="card stack">
          <strong>{name}</strong>
          <p className="muted sentence">{person ? accessText(person) : `Logged in by a link (${roles.join(', ')})`}</p>
          {refusal && <Refusal refusal={refusal} />}
          {link && <InvitationLink link={link} advice="Open this link on your other device." />}
          {person && !session.sso && (
            <button type="button" onClick={() => void addDevice()}>
              Add another device
            </button>
          )}
          <button type="button" onClick={() => void logOut()}>
            Log out
          </button>
        </div>
      </div>
    </>
  );
}
