import type { GroupRole, SsoSettings } from '@idunn/client';
import { useState } from 'react';
import { post } from '../../api.ts';
import { Field, FormDialog } from '../../components/form.tsx';
import { Copy } from '../../components/index.ts';
import { TextField } from '../../components/text-field.tsx';
import { listIn, textIn } from '../../components/typed.ts';
import { useSession } from '../../session.ts';
import { RoleFields } from './role-fields.tsx';

interface SsoDialogProps {
  readonly settings: SsoSettings;
  readonly onDone: (settings: SsoSettings) => void;
  readonly onClose: () => void;
}

export function SsoDialog({ settings: { provider, redirectUri }, ...handlers }: SsoDialogProps) {
  const [groups, setGroups] = useState<readonly GroupRole[]>(provider?.groups ?? []);
  const ownName = useSession()?.person?.name;
  const send = (form: FormData) =>
    post<SsoSettings>('/v1/page/sso', {
      issuer: textIn(form, 'issuer'),
      clientId: textIn(form, 'clientId'),
      clientSecret: textIn(form, 'clientSecret') || undefined,
      groupsClaim: textIn(form, 'groupsClaim') || 'groups',
      groups,
      scopes: listIn(form, 'scopes'),
      contact: textIn(form, 'contact'),
    });
  return (
    <FormDialog
      {...handlers}
      title="Single sign-on"
      submitLabel="Save"
      disabled={groups.some(({ services }) => services?.length === 0)}
      send={send}
    >
      <p>At your provider, add an OpenID Connect client with a secret and this redirect URI:</p>
      <div className="command">
        <code>{redirectUri}</code>
        <Copy text={redirectUri ?? ''} label="the redirect URI" />
      </div>
      <TextField
        label="Issuer URL"
        name="issuer"
        placeholder="https://id.example.org/realms/main"
        defaultValue={provider?.issuer}
        required
      />
      <TextField label="Client ID" name="clientId" defaultValue={provider?.clientId} required />
      <TextField
        label="Client secret"
        name="clientSecret"
        type="password"
        autoComplete="new-password"
        placeholder={provider ? 'Stored. Leave empty to keep it.' : ''}
        required={provider === null}
      />
      <p className="muted">A login at the provider gives no role by itself. Give roles to groups, or invite people.</p>
      {groups.map((one, at) => (
        <GroupFields
          key={at}
          number={at + 1}
          value={one}
          onChange={(next) => setGroups(next === null ? groups.toSpliced(at, 1) : groups.with(at, next))}
        />
      ))}
      <div className="row">
        <button type="button" onClick={() => setGroups([...groups, { group: '', role: 'viewer', services: null }])}>
          Add a group
        </button>
      </div>
      <TextField
        label="Whom to ask for access"
        name="contact"
        hint="Everybody who logs in at the provider and has no role sees this."
        placeholder="ops@example.org"
        defaultValue={provider?.contact ?? ownName}
      />
      <details>
        <summary>Claim and scopes</summary>
        <div className="stack">
          <TextField
            label="Groups claim"
            name="groupsClaim"
            hint="Such as groups, roles or realm_access.roles. For a Google Workspace, hd gives its domain."
            defaultValue={provider?.groupsClaim ?? 'groups'}
          />
          <TextField
            label="Scopes"
            name="scopes"
            placeholder="openid profile email, and groups if offered"
            defaultValue={provider?.scopes.join(' ')}
          />
        </div>
      </details>
    </FormDialog>
  );
}

interface GroupProps {
  readonly number: number;
  readonly value: GroupRole;
  /** Gets `null` to remove the group. */
  readonly onChange: (next: GroupRole | null) => void;
}

const GroupFields = ({ number, value, onChange }: GroupProps) => (
  <div className="card stack">
    <Field label={`Group ${number}`}>
      <input
        required
        spellCheck={false}
        autoCapitalize="none"
        value={value.group}
        onChange={(event) => onChange({ ...value, group: event.target.value })}
      />
    </Field>
    <RoleFields label={`Role of group ${number}`} value={value} onChange={(next) => onChange({ ...value, ...next })} />
    <div className="row">
      <button type="button" onClick={() => onChange(null)}>
        Remove this group
      </button>
    </div>
  </div>
);
