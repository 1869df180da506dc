// The dialog that sets up the previews of an app's branches.

import type { ServiceSettings } from '@idunn/client';
import { splitWords } from '@idunn/client/words';
import { useState } from 'react';
import { Field } from '../../components/form.tsx';
import { quoted } from '../../components/shell-quote.ts';
import { TextField } from '../../components/text-field.tsx';
import { listIn, textIn } from '../../components/typed.ts';
import { Terms } from '../domains/terms.tsx';
import { ChangeDialog, type SettingsDialogProps, type SettingsEdit } from './change-dialog.tsx';

type Previews = NonNullable<ServiceSettings['previews']>;
type DataChoice = keyof typeof DATA_CHOICES;

export const DATA_CHOICES = {
  empty: 'Empty',
  scrubbed: 'A scrubbed copy of the real data',
  whole: 'A copy of the real data, as it is',
} as const;

const FIRST: Previews = {
  domain: '',
  sameSite: false,
  branches: ['*'],
  max: 5,
  data: 'empty',
  seed: [],
  scrub: [],
  neutralise: [],
  uploads: false,
  variables: {},
};

export const dataChoiceOf = ({ data, scrub, neutralise }: Previews): DataChoice =>
  data === 'empty' ? 'empty' : scrub === false && neutralise.length === 0 ? 'whole' : 'scrubbed';

const lineOf = (words: Previews['scrub']): string => (words || []).map(quoted).join(' ');

function editOf(form: FormData, before: Previews, choice: DataChoice): SettingsEdit {
  const all = (name: string): string[] => form.getAll(name) as string[];
  const command = (name: 'seed' | 'scrub'): string[] =>
    textIn(form, name) === lineOf(before[name]) ? before[name] || [] : splitWords(textIn(form, name));
  const statements = all('statement').flatMap((statement, at) =>
    statement.trim() ? [{ what: before.neutralise[at]?.what ?? `statement ${at + 1}`, statement }] : [],
  );
  const variables = all('name').flatMap((name, at) => (name ? [[name, all('value')[at] ?? ''] as const] : []));
  const previews: Previews = {
    domain: textIn(form, 'domain')
      .toLowerCase()
      .replaceAll(/^(?:https?:\/\/)?(?:\*\.)?|[./]+$/g, ''),
    sameSite: form.has('sameSite'),
    branches: listIn(form, 'branches'),
    max: Number(textIn(form, 'max')),
    data: choice === 'empty' ? 'empty' : 'copy',
    seed: command('seed'),
    scrub: choice === 'whole' ? false : command('scrub'),
    neutralise: statements,
    uploads: form.has('uploads'),
    variables: Object.fromEntries(variables),
  };
  return { previews, agreeToTerms: form.has('terms') };
}

export function PreviewsDialog(props: SettingsDialogProps) {
  const { previews, hasAuthority, grants } = props.settings;
  const before = previews ?? FIRST;
  const [choice, setChoice] = useState(dataChoiceOf(before));
  const [domain, setDomain] = useState(before.domain);
  return (
    <ChangeDialog {...props} title="Previews" read={(form) => editOf(form, before, choice)}>
      <TextField
        required
        label="Domain"
        name="domain"
        value={domain}
        hint="Each preview gets a name below it. For previews.example.org beside shop.example.org, tick the box."
        onChange={(event) => setDomain(event.target.value)}
      />
      <label>
        <input type="checkbox" name="sameSite" defaultChecked={before.sameSite} /> I trust every branch, so previews may
        share a domain, and its cookies, with my apps
      </label>
      <div className="pair">
        <TextField
          label="Branches"
          name="branches"
          defaultValue={before.branches.join(' ')}
          hint="* means all. If empty, you start each preview yourself."
        />
        <TextField required label="At most" name="max" type="number" min={1} max={100} defaultValue={before.max} />
      </div>
      <Field label="Data">
        <select value={choice} onChange={(event) => setChoice(event.target.value as DataChoice)}>
          {Object.entries(DATA_CHOICES).map(([value, label]) => (
            <option key={value} value={value}>
              {label}
            </option>
          ))}
        </select>
      </Field>
      {choice === 'scrubbed' && <Scrub before={before} isProject={grants !== null} />}
      {choice !== 'empty' && (
        <label>
          <input type="checkbox" name="uploads" defaultChecked={before.uploads} /> Also copy uploaded files, as they are
        </label>
      )}
      <details>
        <summary>Seed command and variables</summary>
        <div className="stack">
          <TextField
            label="Seed command"
            name="seed"
            defaultValue={lineOf(before.seed)}
            hint="Adds test data to a new preview."
          />
          <Variables before={before.variables} />
        </div>
      </details>
      {!hasAuthority && previews === null && !domain.endsWith('localhost') && <Terms />}
    </ChangeDialog>
  );
}

/**
 * The fields that scrub a preview's data. The daemon accepts new SQL statements only for a Compose project, where they
 * run inside the database's container.
 */
function Scrub({ before, isProject }: { readonly before: Previews; readonly isProject: boolean }) {
  const statements = [...before.neutralise.map(({ statement }) => statement), ...(isProject ? [''] : [])];
  return (
    <>
      <TextField
        required={statements.length === 0}
        label="Scrub command"
        name="scrub"
        defaultValue={lineOf(before.scrub)}
        hint="A command of the live version that removes private data from the copy, such as bin/scrub."
      />
      {statements.map((statement, at) => (
        <Field key={at} label="SQL that scrubs the copy" hint="Either SQL or a command is enough.">
          <textarea name="statement" rows={2} spellCheck={false} readOnly={!isProject} defaultValue={statement} />
        </Field>
      ))}
    </>
  );
}

function Variables({ before }: { readonly before: Previews['variables'] }) {
  const [rows, setRows] = useState(Object.entries(before));
  return (
    <>
      <p className="muted">A preview gets none of your secrets. Give it test values here. Clear a name to remove it.</p>
      {rows.map(([name, value], at) => (
        <div key={at} className="pair">
          <TextField label="Name" name="name" pattern="[A-Za-z_]\w*" defaultValue={name} />
          <Field label="Value">
            <textarea name="value" rows={1} spellCheck={false} defaultValue={value} />
          </Field>
        </div>
      ))}
      <button type="button" onClick={() => setRows([...rows, ['', '']])}>
        Add a variable
      </button>
    </>
  );
}
