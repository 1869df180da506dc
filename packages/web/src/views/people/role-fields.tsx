import type { Person } from '@idunn/client';
import { Field } from '../../components/form.tsx';
import { coveringApp, useTargetNames } from '../../live/index.ts';

export type RoleChoice = Pick<Person, 'role' | 'services'>;

const ROLES: Readonly<Record<Person['role'], string>> = {
  viewer: 'Sees status, charts and the timeline. Reads no logs, and changes nothing.',
  developer: 'Also deploys, reads logs, changes variables and downloads and restores backups.',
  admin: 'Does everything for all services, and invites people. An admin can run any code on the server.',
};

interface RoleProps {
  readonly label: string;
  readonly value: RoleChoice;
  readonly onChange: (next: RoleChoice) => void;
}

/** Chooses a role, and the services that it covers. */
export function RoleFields({ label, value: { role, services }, onChange }: RoleProps) {
  const all = useTargetNames().filter((one) => one !== 'observer');
  const names = [...new Set([...all, ...(services ?? [])])].filter(
    (one) => coveringApp(one) === undefined || services?.includes(one),
  );
  const chooseRole = (next: Person['role']) =>
    onChange({ role: next, services: next === 'admin' ? null : (services ?? []) });
  const toggle = (service: string) =>
    onChange({ role, services: names.filter((one) => services?.includes(one) !== (one === service)) });
  return (
    <>
      <Field label={label} hint={ROLES[role]}>
        <select value={role} onChange={(event) => chooseRole(event.target.value as Person['role'])}>
          {Object.keys(ROLES).map((one) => (
            <option key={one}>{one}</option>
          ))}
        </select>
      </Field>
      {role === 'viewer' && (
        <label>
          <input
            type="checkbox"
            checked={!services}
            onChange={() => onChange({ role, services: services ? null : [] })}
          />{' '}
          All services, also later ones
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
              <input type="checkbox" checked={services.includes(one)} onChange={() => toggle(one)} /> {one}
            </label>
          ))}
        </div>
      )}
    </>
  );
}
