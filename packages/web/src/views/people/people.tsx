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
import { SsoSection } from './sso.tsx';

const ACTIONS = ['Change', 'New link', 'Remove'] as const;

function loginState({ passkeys, invitedUntil, lastLoginAt, sso }: Person) {
  const ways = [sso && `single sign-on, by ${sso}`, passkeys > 0 && counted(passkeys, 'passkey')].filter(Boolean);
  if (ways.length === 0 || lastLoginAt === null) return invitedUntil ? 'link not used yet' : 'needs a new link';
  return (
    <>
      {ways.join(' · ')} · last login <Ago at={lastLoginAt} />
    </>
  );
}

export default function People() {
  const [done, setDone] = useState<PersonLink | Listed | null>(null);
  const [open, setOpen] = useState<{ action: (typeof ACTIONS)[number]; person?: Person } | null>(null);
  const [hasDomain, setHasDomain] = useState(false);
  const [allowing, setAllowing] = useState<string | null>(null);
  const refreshKey = JSON.stringify([useHistoryHead(), done, hasDomain]);
  const answer = useAnswer<Listed>('/v1/people', refreshKey);
  const { origin, people, blocked } = answer?.ok ? answer.value : {};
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
      {done && 'unreached' in done && (
        <p className="notice warn">
          The router of {done.unreached?.join(', ')} does not answer. Until it does, an earlier login there lasts up to
          a day.
        </p>
      )}
      {origin === null && (
        <Section title="First give the dashboard a domain" hint="Passkeys and single sign-on need one.">
          <DashboardDomainForm onReady={() => setHasDomain(true)} />
        </Section>
      )}
      {origin && <SsoSection refreshKey={refreshKey} />}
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
          action={ACTIONS.filter((action) => person.sso !== 'groups' || action === 'Remove').map((action) => (
            <button key={action} type="button" onClick={() => setOpen({ action, person })}>
              {action}
            </button>
          ))}
        />
      ))}
      {blocked?.map((one) => (
        <Section
          key={one}
          title={`${one} (removed)`}
          hint="This account cannot use single sign-on, whatever its groups are."
          action={
            <button type="button" onClick={() => setAllowing(one)}>
              Allow again
            </button>
          }
        />
      ))}
      {allowing !== null && (
        <FormDialog<Listed>
          title={`Allow ${allowing} again?`}
          submitLabel="Allow"
          command={['people', 'allow', allowing]}
          send={() => post('/v1/people/allow', { name: allowing })}
          onDone={setDone}
          onClose={() => setAllowing(null)}
        >
          <p>A group or an invitation can then let this account in again.</p>
        </FormDialog>
      )}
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
            <input type="checkbox" name="lost" /> A device was lost: delete their passkeys,
            {open.person?.sso && ' unlink their account,'} and log them out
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
