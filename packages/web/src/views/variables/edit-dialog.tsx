import type { Answer } from '@idunn/client';
import { useState } from 'react';
import { post } from '../../api.ts';
import { Field, FormDialog } from '../../components/form.tsx';
import type { TabProps } from '../service/bits.tsx';
import { saveSecret, saveVariables } from './apply.ts';
import type { VariableRow } from './rows.ts';

export interface VariableEdit {
  readonly verb: 'Add' | 'Paste' | 'Set' | 'Change' | 'Remove';
  readonly row?: VariableRow | undefined;
}

/** A spelling checker may send what is typed to its maker. */
const VERBATIM = { className: 'mono', spellCheck: false, autoCapitalize: 'none', autoComplete: 'off' };
const LOOKS_SECRET = /SECRET|PASS|TOKEN|KEY|DSN|DATABASE_URL/i;

export function EditDialog({
  status,
  verb,
  row,
  onClose,
}: VariableEdit & Pick<TabProps, 'status'> & { onClose(this: void): void }) {
  const { target, admitted } = status;
  const [name, setName] = useState(row?.name ?? '');
  const [value, setValue] = useState(row?.value ?? '');
  const [choice, setChoice] = useState<boolean | null>(null);
  const kind = row?.kind ?? 'new';
  const mayChoose = verb !== 'Remove' && (kind === 'new' || kind === 'text');
  const secret = mayChoose
    ? (choice ?? (verb === 'Paste' || (kind === 'new' && LOOKS_SECRET.test(name))))
    : verb !== 'Remove';
  function send(fields: FormData): Promise<Answer<unknown>> {
    const deploys = fields.has('deploys');
    // A pasted key often brings its line's end along.
    const text = value.replace(/^(.+)\n$/, '$1');
    if (kind === 'unused') return post(`/v1/targets/${target}/secrets/remove`, { name });
    if (kind === 'file') return saveSecret(target, name, text, deploys);
    if (verb === 'Paste') return saveVariables(target, { variables: [], envText: value, secret, deploys });
    return saveVariables(target, { variables: [{ name, value: verb === 'Remove' ? null : text }], secret, deploys });
  }
  return (
    <FormDialog
      title={`${verb} ${row?.name ?? (verb === 'Add' ? 'a variable' : 'a .env file')}`}
      submitLabel={verb === 'Remove' ? verb : 'Save'}
      danger={verb === 'Remove'}
      confirmName={kind === 'unused' ? target : undefined}
      send={send}
      onClose={onClose}
    >
      {verb === 'Add' && (
        <Field label="Name">
          <input {...VERBATIM} required onChange={(event) => setName(event.target.value.trim())} />
        </Field>
      )}
      {kind === 'unused' && (
        <p>This deletes the value for good. An earlier deployment that reads it could not start again.</p>
      )}
      {verb !== 'Remove' && (
        <Field label={verb === 'Paste' ? 'Lines of NAME=VALUE' : 'Value'}>
          <textarea
            {...VERBATIM}
            required={secret}
            rows={verb === 'Paste' ? 10 : 3}
            value={value}
            onChange={(event) => setValue(event.target.value)}
          />
        </Field>
      )}
      {mayChoose && (
        <label>
          <input type="checkbox" checked={secret} onChange={(event) => setChoice(event.target.checked)} /> Secret:
          stored encrypted, and never shown again
        </label>
      )}
      {admitted && kind !== 'unused' && (
        <label>
          <input type="checkbox" name="deploys" defaultChecked /> Apply now: restart {target} with the change
        </label>
      )}
    </FormDialog>
  );
}
