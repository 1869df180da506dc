import type { WildcardList } from '@idunn/client';
import { useState } from 'react';
import { post } from '../../api.ts';
import { Field, FormDialog } from '../../components/form.tsx';
import { Terms } from './terms.tsx';

interface Props {
  /** The wildcard's name, such as `*.example.org`. It may be empty for a new wildcard. */
  readonly name: string;
  readonly onDone: () => void;
  readonly onClose: () => void;
}

interface SetProps extends Props {
  readonly list: WildcardList;
  readonly dnsRecord: string;
}

export function SetWildcard({ list: { wildcards, providers, hasAuthority }, name, dnsRecord, ...events }: SetProps) {
  const saved = wildcards.find((one) => one.certificate.name === name);
  const [typed, setTyped] = useState(name);
  const [code, setCode] = useState(providers.find((one) => one.code === saved?.provider)?.code ?? '');
  const provider = providers.find((one) => one.code === code);
  const wildcard = `*.${typed.trim().replace(/^\*\.?/, '') || 'preview.example.org'}`;
  function send(form: FormData) {
    const credentials = Object.fromEntries(provider?.credentials.map((one) => [one.name, form.get(one.name)]) ?? []);
    return post('/v1/wildcards', { name: typed, provider: code, credentials, agreeToTerms: form.has('terms') });
  }
  return (
    <FormDialog
      title={saved ? `New credentials for ${name}` : 'Add a wildcard certificate'}
      submitLabel="Save and order"
      command={['certificate', 'renew', wildcard, '--dns', code || 'PROVIDER']}
      send={send}
      {...events}
    >
      {!saved && (
        <Field label="Domain" hint={`In DNS, give ${wildcard} ${dnsRecord}.`}>
          <input
            required
            autoCapitalize="none"
            placeholder="*.preview.example.org"
            value={typed}
            onChange={(event) => setTyped(event.target.value)}
          />
        </Field>
      )}
      <Field label="DNS provider" hint="Where you edit this domain’s records. The command line knows many more.">
        <select required value={code} onChange={(event) => setCode(event.target.value)}>
          <option value="">Choose…</option>
          {providers.map((one) => (
            <option key={one.code} value={one.code}>
              {one.title}
            </option>
          ))}
        </select>
      </Field>
      {provider?.credentials.map((one) => (
        <Field key={one.name} label={one.label}>
          <input required name={one.name} type="password" autoComplete="new-password" />
        </Field>
      ))}
      {provider && (
        <small className="muted">
          The credentials must allow reading the zone and editing its records (
          <a href={`https://go-acme.github.io/lego/dns/${code}/`} target="_blank" rel="noreferrer">
            details for {provider.title}
          </a>
          ). Idunn stores them encrypted, and never shows them again.
        </small>
      )}
      {!hasAuthority && <Terms />}
      <p className="muted">
        To prove that the domain is yours, Idunn downloads the program lego, which adds a TXT record for a few minutes.
        No app restarts. Each server with an app under this domain gets the certificate’s key.
      </p>
    </FormDialog>
  );
}

export function RemoveWildcard({ name, ...events }: Props) {
  const command = ['certificate', 'renew', name, '--dns', 'off'];
  const send = () => post('/v1/wildcards/remove', { name });
  return (
    <FormDialog title={`Remove ${name}`} submitLabel="Remove" danger command={command} send={send} {...events}>
      <p>
        Idunn deletes the credentials and stops renewing it. Each name that uses it stays online, and orders a
        certificate of its own before this one expires.
      </p>
    </FormDialog>
  );
}
