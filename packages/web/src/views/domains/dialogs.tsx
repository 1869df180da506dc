import type { DomainList, RouteChange } from '@idunn/client';
import { useState } from 'react';
import { RERUNS_MIGRATION } from '../../actions/consequences.ts';
import { post } from '../../api.ts';
import { Field, FormDialog } from '../../components/form.tsx';
import { Terms } from './terms.tsx';

export interface DomainDialogProps {
  readonly list: DomainList;
  readonly onDone: (change: RouteChange) => void;
  readonly onClose: () => void;
}

export const change = (target: string, what: string, body: object) =>
  post<RouteChange>(`/v1/targets/${target}/${what}`, body);

export const Consequence = ({ list }: Pick<DomainDialogProps, 'list'>) => (
  <p className="muted">
    {list.websites
      ? 'Idunn replaces a container only if one of its variables holds the address.'
      : `Idunn restarts the app to apply this, and builds nothing. ${RERUNS_MIGRATION}`}
  </p>
);

export type ListedWebsite = NonNullable<DomainList['websites']>[number];

/** Where a new address leads. With an empty `service` that is the first website. */
function useDestination({ containers = [], websites = [] }: DomainList, hasPath: boolean) {
  const first = websites[0]?.to ?? null;
  const [service, setService] = useState(first === null ? (containers[0] ?? '') : '');
  const [port, setPort] = useState('');
  const [strips, setStrips] = useState(false);
  const to = service === '' ? (hasPath ? (first ?? undefined) : undefined) : [service, port].filter(Boolean).join(':');
  const stripPrefix = (to !== undefined && hasPath && strips) || undefined;
  const fields = containers.length > 0 && (
    <>
      <Field label="Container" hint="It gets the requests for this domain.">
        <select value={service} onChange={(event) => setService(event.target.value)}>
          {first !== null && <option value="">The first website ({first})</option>}
          {containers.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </Field>
      {service !== '' && (
        <Field label="Port in the container" hint="Leave it empty if the compose file names only one.">
          <input type="number" min={1} max={65_535} value={port} onChange={(event) => setPort(event.target.value)} />
        </Field>
      )}
      {hasPath && (
        <label>
          <input type="checkbox" checked={strips} onChange={() => setStrips(!strips)} /> Remove the path before the
          container gets the request
        </label>
      )}
    </>
  );
  const flags = [...(to === undefined ? [] : ['--to', to]), ...(stripPrefix ? ['--strip-prefix'] : [])];
  return { fields, flags, body: { to, stripPrefix } };
}

export function AddDomain({ list, ...events }: DomainDialogProps) {
  const { target, hasAuthority, dnsRecord, containers = [] } = list;
  const [name, setName] = useState('');
  const [redirect, setRedirect] = useState(false);
  const { fields, flags, body } = useDestination(list, containers.length > 0 && /[^/]\/[^/]/.test(name.trim()));
  const command = ['domain', 'add', target, name.trim() || 'NAME', ...flags, ...(redirect ? ['--redirect'] : [])];
  const send = (form: FormData) =>
    change(target, 'domains', { add: [name], ...body, redirect, agreeToTerms: form.has('terms') });
  const example = containers.length > 0 ? 'shop.example.org, or example.org/api' : 'shop.example.org';
  return (
    <FormDialog title="Add a domain" submitLabel="Add" command={command} send={send} {...events}>
      <Field label="Domain" hint={`Such as ${example}. In DNS, give it ${dnsRecord}.`}>
        <input required inputMode="url" value={name} onChange={(event) => setName(event.target.value)} />
      </Field>
      {fields}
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
      <Consequence list={list} />
    </FormDialog>
  );
}

/** A domain as `idunn domain remove` takes it. Several websites may share a name, so a lone path is part of it. */
export const addressOf = ({ name, prefixes = [] }: DomainList['domains'][number], { websites }: DomainList): string =>
  websites && prefixes.length === 1 ? `${name}${prefixes[0]}` : name;

export function RemoveDomain({ list, name, ...events }: DomainDialogProps & { readonly name: string }) {
  const { target, domains, warnings } = list;
  const gone = domains
    .filter((one) => addressOf(one, list) === name || one.redirectsTo === name)
    .map((one) => addressOf(one, list));
  const command = ['domain', 'remove', target, name];
  const send = () => change(target, 'domains', { remove: [name] });
  return (
    <FormDialog title={`Remove ${name}`} submitLabel="Remove" danger command={command} send={send} {...events}>
      <p>
        Visitors will no longer reach {target} at {gone.join(' or ')}.
      </p>
      {gone.length === domains.length && warnings.length === 0 && <p>It keeps running, but is no longer public.</p>}
      <Consequence list={list} />
    </FormDialog>
  );
}

export function RemoveWebsite({
  list: { target },
  website: { name, urls },
  ...events
}: DomainDialogProps & { readonly website: ListedWebsite }) {
  const command = ['domain', 'remove', target, name];
  const send = () => change(target, 'domains', { remove: [name] });
  return (
    <FormDialog
      title={`Remove the website ${name}`}
      submitLabel="Remove"
      danger
      command={command}
      send={send}
      {...events}
    >
      <p>Visitors will no longer reach {urls.join(' or ')}. Its container keeps running.</p>
    </FormDialog>
  );
}
