import type { People as Listed, Person, PersonLink } from '@idunn/client';
import { useState } from 'react';
import { post, useAnswer } from '../../api.ts';
import { useHistoryHead } from '../../asking.ts';
import { Empty } from '../../components/empty.tsx';
import { FormDialog, Section } from '../../components/form.tsx';
import { Ago, counted, Refusal } from '../../components/index.ts';
import { InvitationLink } from '../../login/account.tsx';
import { accessText } from '../../session.ts';
import { DashboardDomainForm } from '../domains/dashboard-domain.tsx';
import { AccessDialog } from './access-dialog.tsx';

const ACTIONS = ['Change', 'New link', 'Remove'] as const;

function loginState({ passkeys, invitedUntil, lastLoginAt }: Person) {
  if (passkeys === 0 || lastLoginAt === null) return invitedUntil ? 'link not used yet' : 'needs a new link';
  return (
    <>
      {counted(passkeys, 'passkey')} · last login <Ago at={lastLoginAt} />
    </>
  );
}

export default function People() {
  const [done, setDone] = useState<PersonLink | Listed | null>(null);
  const [open, setOpen] = useState<{ action: (typeof ACTIONS)[number]; person?: Person } | null>(null);
  const [hasDomain, setHasDomain] = useState(false);
  const answer = useAnswer<Listed>('/v1/people', JSON.stringify([useHistoryHead(), done, hasDomain]));
  const { origin, people } = answer?.ok ? answer.value : {};
  const name = open?.person?.name ?? '';
  const handlers = { onDone: (value: PersonLink | Listed) => setDone(value), onClose: () => setOpen(null) };
  return (
    <div className="stack">
      <div className="row spread">
        <h1>People</h1>
        <button type="button" className="primary" disabled={!origin} onClick={() => setOpen({ action: 'Change' })}>
          Invite a person
        </button>
      </div>
      {answer?.ok === false && <Refusal refusal={answer.refusal} />}
      {done && 'url' in done && <InvitationLink link={done} advice={`Send this link to ${done.name} alone.`} />}
      {origin === null && (
        <Section title="First give the dashboard a domain" hint="People log in with passkeys, which need one.">
          <DashboardDomainForm onReady={() => setHasDomain(true)} />
        </Section>
      )}
      {origin && people?.length === 0 && (
        <Empty title="Nobody is invited yet">Invite yourself as an admin, and you can log in at {origin}.</Empty>
      )}
      {people?.map((person) => (
        <Section
          key={person.name}
          title={person.name}
          hint={
            <>
              {accessText(person)} · {loginState(person)}
            </>
          }
          action={ACTIONS.map((action) => (
            <button key={action} type="button" onClick={() => setOpen({ action, person })}>
              {action}
            </button>
          ))}
        />
      ))}
      {open?.action === 'Change' && <AccessDialog {...handlers} person={open.person} />}
      {open?.action === 'New link' && (
        <FormDialog
          {...handlers}
          title={`New link for ${name}`}
          submitLabel="Make the link"
          send={(fields) => post<PersonLink>('/v1/people/link', { name, lost: fields.has('lost') })}
        >
          <p>With it, {name} creates a passkey on another device. An earlier link stops working.</p>
          <label>
            <input type="checkbox" name="lost" /> A device was lost: delete their passkeys, and log them out
          </label>
        </FormDialog>
      )}
      {open?.action === 'Remove' && (
        <FormDialog
          {...handlers}
          danger
          title={`Remove ${name}?`}
          submitLabel="Remove"
          command={['people', 'remove', name]}
          send={() => post<Listed>('/v1/people/remove', { name })}
        >
          <p>{name} is logged out at once, and cannot log in again. The timeline keeps what they did.</p>
        </FormDialog>
      )}
    </div>
  );
}
