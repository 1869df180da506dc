import type { AddServerRequest, ServerAdded } from '@idunn/client';
import { useState } from 'react';
import { useLocation } from 'wouter';
import { post } from '../../api.ts';
import { FleetCommand } from '../../components/command.tsx';
import { Field, FormDialog } from '../../components/form.tsx';
import { TextField } from '../../components/text-field.tsx';
import { listIn, textIn } from '../../components/typed.ts';
import { addServer, PRODUCTS } from './add-server.ts';

type ServerDialogProps = Readonly<{ app: string; onClose: () => void }>;

export function AddDatabase({ app, ...props }: ServerDialogProps & { readonly onDone: (added: ServerAdded) => void }) {
  const [kind, setKind] = useState<AddServerRequest['kind']>('postgres');
  const send = (form: FormData) => {
    const version = textIn(form, 'version');
    return addServer(app, { kind, variables: listIn(form, 'variables'), ...(version && { version }) });
  };
  return (
    <FormDialog title={`Add a database to ${app}`} submitLabel="Add and start" send={send} {...props}>
      <Field label="Type">
        <select value={kind} onChange={(event) => setKind(event.target.value as typeof kind)}>
          {Object.entries(PRODUCTS).map(([value, { title }]) => (
            <option key={value} value={value}>
              {title}
            </option>
          ))}
        </select>
      </Field>
      {!PRODUCTS[kind]?.packaged && <TextField label="Version (optional)" name="version" />}
      <TextField
        label="Variable (optional)"
        name="variables"
        placeholder={PRODUCTS[kind]?.urlVariable}
        hint="Where the app reads the URL. If it has no URL, list its names, such as DB_HOST, DB_PASSWORD."
      />
      <p className="muted">
        It starts empty, with a generated password, and only this machine can reach it. The first download may take a
        few minutes. {app} gets it with its next deployment.
      </p>
    </FormDialog>
  );
}

export function StartEmpty({ app, onClose }: ServerDialogProps) {
  const [, navigate] = useLocation();
  return (
    <FormDialog<{ transaction: string }>
      title={`Deploy ${app} with its new database`}
      submitLabel="Deploy"
      command={['up', app, '--new-state']}
      send={(_, operationId) => post(`/v1/targets/${app}/servers/use`, { operationId })}
      onDone={({ transaction }) => navigate(`/services/${app}?transaction=${transaction}`)}
      onClose={onClose}
    >
      <p>
        This deploys the newest code. The database is empty: no data moves into it, and none is deleted. To load a dump
        afterwards, run <FleetCommand line={`idunn restore ${app} --from FILE`} />.
      </p>
      <p className="muted">A recipe.toml in the repository must name the database. Adding it again shows that file.</p>
    </FormDialog>
  );
}
