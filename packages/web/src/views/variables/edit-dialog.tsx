import type { Answer } from '@idunn/client';
import { useState } from 'react';
import { RERUNS_MIGRATION } from '../../actions/consequences.ts';
import { Field, FormDialog } from '../../components/form.tsx';
import type { TabProps } from '../service/bits.tsx';
import { deleteSecret, saveSecret, saveVariables } from './apply.ts';
import type { VariableRow } from './rows.ts';
import { secrecyIn, seemsSecret } from './secrecy.ts';

export interface VariableEdit {
  readonly verb: 'Add' | 'Paste' | 'Set' | 'Change' | 'Remove';
  readonly row?: VariableRow | undefined;
}

/** Turns off spell checking and completion. A spelling checker may send the typed secrets to its vendor. */
const VERBATIM = { className: 'mono', spellCheck: false, autoCapitalize: 'none', autoComplete: 'off' };

const NAME = { pattern: '\\s*[A-Za-z_]\\w*\\s*', title: 'Letters, digits and underscores, with no digit first' };

export function EditDialog({
  status,
  verb,
  row,
  rows,
  onClose,
}: VariableEdit & Pick<TabProps, 'status'> & { readonly rows: readonly VariableRow[]; onClose(this: void): void }) {
  const { target, admitted } = status;
  const [name, setName] = useState(row?.name ?? '');
  const [value, setValue] = useState(row?.value ?? '');
  const [choice, setChoice] = useState<boolean | null>(null);
  const kind = row?.kind ?? 'new';
  const mayChoose = verb !== 'Remove' && verb !== 'Paste' && (kind === 'new' || kind === 'text');
  const secret = mayChoose ? (choice ?? (kind === 'new' && seemsSecret(name, value))) : verb !== 'Remove';
  const [choices, setChoices] = useState<ReadonlyMap<string, boolean>>(new Map());
  const pasted = [...secrecyIn(verb === 'Paste' ? value : '')].map(([key, seems]) => {
    const isFixed = rows.some((one) => one.name === key && one.kind === 'secret');
    const replaces = rows.some((one) => one.name === key && one.state !== 'missing');
    return { key, isFixed, replaces, isSecret: isFixed || (choices.get(key) ?? seems) };
  });
  const plain = pasted.filter(({ isSecret }) => !isSecret).map(({ key }) => key);
  function send(fields: FormData): Promise<Answer<unknown>> {
    const deploys = fields.has('deploys');
    // Strip the trailing newline of a one-line value, which is often copied along with a key.
    const text = value.replace(/^(.+)\n$/, '$1');
    if (kind === 'unused') return deleteSecret(target, name);
    if (kind === 'file') return saveSecret(target, name, text, deploys);
    if (verb === 'Paste')
      return saveVariables(target, { variables: [], envText: value, secret, plain, public: plain, deploys });
    const variables = [{ name, value: verb === 'Remove' ? null : text }];
    return saveVariables(target, { variables, secret, deploys, ...(choice === false && { public: [name] }) });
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
          <input {...VERBATIM} {...NAME} required onChange={(event) => setName(event.target.value.trim())} />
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
            rows={verb === 'Paste' ? 6 : 3}
            value={value}
            onChange={(event) => setValue(event.target.value)}
          />
        </Field>
      )}
      {pasted.length > 0 && <p>Tick the secrets. They are stored encrypted, and never shown again.</p>}
      {pasted.map(({ key, isFixed, isSecret, replaces }) => (
        <label key={key}>
          <input
            type="checkbox"
            checked={isSecret}
            disabled={isFixed}
            onChange={() => setChoices(new Map(choices).set(key, !isSecret))}
          />{' '}
          <code>{key}</code>{' '}
          <span className="muted">
            {isSecret ? 'secret' : 'readable'}
            {replaces && ', replaces the present value'}
          </span>
        </label>
      ))}
      {mayChoose && (
        <label>
          <input type="checkbox" checked={secret} onChange={(event) => setChoice(event.target.checked)} /> Secret:
          stored encrypted, and never shown again
        </label>
      )}
      {admitted && kind !== 'unused' && (
        <label>
          <input type="checkbox" name="deploys" defaultChecked /> Apply now: restart {target} with the change.{' '}
          <span className="muted">{RERUNS_MIGRATION}</span>
        </label>
      )}
    </FormDialog>
  );
}
