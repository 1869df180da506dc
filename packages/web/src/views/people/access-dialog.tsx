import type { People, Person, PersonLink } from '@idunn/client';
import { useState } from 'react';
import { post } from '../../api.ts';
import { Field, FormDialog } from '../../components/form.tsx';
import { coveringApp, useTargetNames } from '../../live/index.ts';

const ROLES: Readonly<Record<Person['role'], string>> = {
  viewer: 'Sees status, charts and the timeline. Reads no logs, and changes nothing.',
  developer: 'Also deploys, reads logs, changes variables and downloads and restores backups.',
  admin: 'Does everything for all services, and invites people. An admin can run any code on the server.',
};

interface AccessProps {
  /** Whose access to change. Without a person, the dialog invites one. */
  readonly person: Person | undefined;
  readonly onDone: (answer: PersonLink | People) => void;
  readonly onClose: () => void;
}

export function AccessDialog({ person, ...handlers }: AccessProps) {
  const all = useTargetNames().filter((one) => one !== 'observer');
  const names = all.filter((one) => coveringApp(one) === undefined || person?.services?.includes(one));
  const [name, setName] = useState(person?.name ?? '');
  const [role, setRole] = useState(person?.role ?? 'developer');
  const [chosen, setChosen] = useState(names.filter((one) => person?.services?.includes(one)));
  const [wantsAll, setAll] = useState(person?.services === null);
  const services = role === 'admin' || (role === 'viewer' && wantsAll) ? null : chosen;
  const toggle = (service: string) => setChosen(names.filter((one) => chosen.includes(one) !== (one === service)));
  const flags = services?.flatMap((one) => ['--service', one]) ?? (person ? ['--all-services'] : []);
  return (
    <FormDialog<PersonLink | People>
      {...handlers}
      title={person ? `Change the access of ${name}` : 'Invite a person'}
      submitLabel={person ? 'Save and log them out' : 'Make the link'}
      disabled={services?.length === 0}
      command={['people', person ? 'change' : 'invite', name.trim() || 'NAME', '--role', role, ...flags]}
      send={() => post(person ? '/v1/people/role' : '/v1/people', { name, role, services })}
    >
      {!person && (
        <Field label="Name" hint="The timeline shows it. Idunn sends no e-mail: you get a link to pass on.">
          <input required maxLength={64} value={name} onChange={(event) => setName(event.target.value)} />
        </Field>
      )}
      <Field label="Role" hint={ROLES[role]}>
        <select value={role} onChange={(event) => setRole(event.target.value as Person['role'])}>
          {Object.keys(ROLES).map((one) => (
            <option key={one}>{one}</option>
          ))}
        </select>
      </Field>
      {role === 'viewer' && (
        <label>
          <input type="checkbox" checked={wantsAll} onChange={() => setAll(!wantsAll)} /> All services, also later ones
        </label>
      )}
      {services && (
        <div className="field" role="group" aria-label="Services">
          <span className="label">Services (at least one)</span>
          <small className="muted">
            Access to an app covers its databases and other parts, even those added later, unless another app uses them.
          </small>
          {names.map((one) => (
            <label key={one}>
              <input type="checkbox" checked={chosen.includes(one)} onChange={() => toggle(one)} /> {one}
            </label>
          ))}
        </div>
      )}
    </FormDialog>
  );
}
