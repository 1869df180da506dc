import type { People, Person, PersonLink } from '@idunn/client';
import { useState } from 'react';
import { post } from '../../api.ts';
import { Field, FormDialog } from '../../components/form.tsx';
import { type RoleChoice, RoleFields } from './role-fields.tsx';

interface AccessProps {
  /** Whose access to change. Without a person, the dialog invites one. */
  readonly person: Person | undefined;
  readonly onDone: (answer: PersonLink | People) => void;
  readonly onClose: () => void;
}

export function AccessDialog({ person, ...handlers }: AccessProps) {
  const [name, setName] = useState(person?.name ?? '');
  const [access, setAccess] = useState<RoleChoice>(person ?? { role: 'developer', services: [] });
  const { role, services } = access;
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
      <RoleFields label="Role" value={access} onChange={setAccess} />
    </FormDialog>
  );
}
