import type { ChangeLinksRequest, LinkChange } from '@idunn/client';
import { useState } from 'react';
import { post } from '../../api.ts';
import { Field, FormDialog } from '../../components/form.tsx';
import { useTargets } from '../../live/index.ts';
import { OBSERVER } from '../fleet/order.ts';

interface Props {
  readonly target: string;
  readonly onDone: (change: LinkChange) => void;
  readonly onClose: () => void;
}

const changeLinks = (target: string, request: ChangeLinksRequest) =>
  post<LinkChange>(`/v1/targets/${target}/links`, request);

const DEPLOYS = <p className="muted">Idunn deploys the live version again to apply this.</p>;

export function AddLink({ target, ...events }: Props) {
  const others = useTargets().flatMap((one) =>
    one.target === target || one.target === OBSERVER || one.static ? [] : one.target,
  );
  const [service, setService] = useState(others[0] ?? '');
  const [port, setPort] = useState('');
  const [typedName, setName] = useState('');
  const name = (port !== '' && typedName.trim()) || service;
  const address = port === '' ? service : `${service}:${port}`;
  const command = ['up', target, '--link', name === service ? address : `${name}=${address}`];
  const send = () => changeLinks(target, { add: [{ service, name, ...(port !== '' && { port: Number(port) }) }] });
  return (
    <FormDialog
      title="Add a link"
      submitLabel="Add"
      disabled={service === ''}
      command={command}
      send={send}
      {...events}
    >
      <Field label="Service" hint={`${target} starts after it, also when the server starts.`}>
        <select value={service} onChange={(event) => setService(event.target.value)}>
          {others.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </Field>
      <Field
        label="Port"
        hint={`Containers then reach it at ${name}:${port || 'PORT'}. Leave it empty if the two share a network.`}
      >
        <input type="number" min={1} max={65_535} value={port} onChange={(event) => setPort(event.target.value)} />
      </Field>
      {port !== '' && (
        <Field label="Host name" hint="The name that the app calls, such as redis.">
          <input
            autoCapitalize="none"
            placeholder={service}
            value={typedName}
            onChange={(event) => setName(event.target.value)}
          />
        </Field>
      )}
      {DEPLOYS}
    </FormDialog>
  );
}

export function RemoveLink({ target, name, service, ...events }: Props & Readonly<{ name: string; service: string }>) {
  const command = ['up', target, '--unlink', name];
  const send = () => changeLinks(target, { remove: [name] });
  return (
    <FormDialog
      title={`Remove the link to ${service}`}
      submitLabel="Remove"
      danger
      command={command}
      send={send}
      {...events}
    >
      <p>
        {target} will no longer wait for {service}, or reach it through this link. A shared network stays.
      </p>
      {DEPLOYS}
    </FormDialog>
  );
}

/** Without `projects`, the dialog does not name the other members. */
export function ShareNetwork({
  target,
  network,
  projects = ['the projects that name it'],
  ...events
}: Props & Readonly<{ network: string; projects?: readonly string[] }>) {
  const command = ['up', target, '--grant', `shared-network:${network}`];
  const send = () => changeLinks(target, { share: [network] });
  return (
    <FormDialog title={`Share the network ${network}`} submitLabel="Share" command={command} send={send} {...events}>
      <p>
        The containers of {target} and of {projects.join(', ')} in this network will reach each other by name, on every
        port.
      </p>
      <p className="muted">
        Idunn deploys each project’s live version again, and connects its containers while they run.
      </p>
    </FormDialog>
  );
}
