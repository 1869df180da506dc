import type { DomainList, RouteChange } from '@idunn/client';
import { useState } from 'react';
import { RERUNS_MIGRATION } from '../../actions/consequences.ts';
import { post } from '../../api.ts';
import { Field, FormDialog } from '../../components/form.tsx';
import { Terms } from './terms.tsx';

interface Props {
  readonly list: DomainList;
  readonly onDone: (change: RouteChange) => void;
  readonly onClose: () => void;
}

const change = (target: string, what: string, body: object) => post<RouteChange>(`/v1/targets/${target}/${what}`, body);

const RESTARTS = <p className="muted">Idunn restarts the app to apply this, and builds nothing. {RERUNS_MIGRATION}</p>;

export function AddDomain({ list: { target, hasAuthority, dnsRecord }, ...events }: Props) {
  const [name, setName] = useState('');
  const [redirect, setRedirect] = useState(false);
  const command = ['domain', 'add', target, name.trim() || 'NAME', ...(redirect ? ['--redirect'] : [])];
  const send = (form: FormData) =>
    change(target, 'domains', { add: [name], redirect, agreeToTerms: form.has('terms') });
  return (
    <FormDialog title="Add a domain" submitLabel="Add" command={command} send={send} {...events}>
      <Field label="Domain" hint={`Such as shop.example.org. In DNS, give it ${dnsRecord}.`}>
        <input required inputMode="url" value={name} onChange={(event) => setName(event.target.value)} />
      </Field>
      <label>
        <input type="checkbox" checked={redirect} onChange={() => setRedirect(!redirect)} /> Also redirect the name{' '}
        {/(?:^|\/\/)www\./i.test(name.trim()) ? 'without' : 'with'} “www.” to it
      </label>
      {!hasAuthority && <Terms />}
      {!hasAuthority && (
        <small className="muted">
          Let’s Encrypt needs a public name. For a private one, an operator names your own certificate or authority in
          the server’s files: docs/guides/certificates.md.
        </small>
      )}
      {RESTARTS}
    </FormDialog>
  );
}

export function RemoveDomain({
  list: { target, domains, warnings },
  name,
  ...events
}: Props & { readonly name: string }) {
  const gone = domains.filter((one) => one.name === name || one.redirectsTo === name).map((one) => one.name);
  const command = ['domain', 'remove', target, name];
  const send = () => change(target, 'domains', { remove: [name] });
  return (
    <FormDialog title={`Remove ${name}`} submitLabel="Remove" danger command={command} send={send} {...events}>
      <p>
        Visitors will no longer reach {target} at {gone.join(' or ')}.
      </p>
      {gone.length === domains.length && warnings.length === 0 && <p>It keeps running, but is no longer public.</p>}
      {RESTARTS}
    </FormDialog>
  );
}

export function SetPassword({ list: { target, password }, ...events }: Props) {
  const [user, setUser] = useState(password?.user ?? 'guest');
  const command = ['password', 'set', target, '--user', user];
  const send = (form: FormData) => change(target, 'password', { login: { user, password: form.get('password') } });
  return (
    <FormDialog title="Set a password" submitLabel="Save" command={command} send={send} {...events}>
      <Field label="User name">
        <input required autoCapitalize="none" value={user} onChange={(event) => setUser(event.target.value)} />
      </Field>
      <Field label="Password" hint="At least 8 characters. Idunn cannot show it again.">
        <input required name="password" type="password" minLength={8} autoComplete="new-password" />
      </Field>
      {RESTARTS}
    </FormDialog>
  );
}

export function RemovePassword({ list: { target }, ...events }: Props) {
  const command = ['password', 'remove', target];
  const send = () => change(target, 'password', { login: null });
  return (
    <FormDialog title="Remove the password" submitLabel="Remove" danger command={command} send={send} {...events}>
      <p>Everybody who can reach {target} will get in.</p>
      {RESTARTS}
    </FormDialog>
  );
}
