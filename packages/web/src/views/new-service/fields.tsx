import type { ServiceDraft } from '@idunn/client';
import { Command, Field } from '../../components/form.tsx';
import { TextField } from '../../components/text-field.tsx';
import { seemsSecret } from '../variables/secrecy.ts';

export const Login = ({ isImage, isOpen }: Readonly<{ isImage: boolean; isOpen: boolean }>) => (
  <details open={isOpen}>
    <summary>{isImage ? 'Private registry' : 'Private repository'}</summary>
    <div className="stack">
      <TextField label="Access token" name="token" type="password" hint="Stored encrypted, and never shown again." />
      <TextField
        label="User name"
        name="user"
        hint={isImage ? '' : 'Not needed for a personal token of GitHub, GitLab or Gitea.'}
      />
      {!isImage && <p className="muted">For a deploy key instead, give the SSH address (git@…) and continue.</p>}
    </div>
  </details>
);

export type SshKeys = Readonly<Partial<Record<'deployKey' | 'hostKey' | 'fingerprint', string>>>;

export const DeployKey = ({ deployKey = '', hostKey, fingerprint }: SshKeys) => (
  <div className="notice" role="status">
    <p>Add this as a read-only deploy key in the repository’s settings, then continue.</p>
    <Command text={deployKey} label="the deploy key" />
    <label>
      <input key={hostKey} type="checkbox" name="hostKey" value={hostKey} required /> My Git host publishes the
      fingerprint <code>{fingerprint}</code>
    </label>
  </div>
);

export const VariableFields = () => (
  <details>
    <summary>Environment variables</summary>
    <div className="stack">
      <Field label="Variables" hint="NAME=value on each line.">
        <textarea name="Variables" rows={3} spellCheck={false} />
      </Field>
      <Field label="Secrets" hint="Variables that are stored encrypted. Put passwords and keys here.">
        <textarea name="Secrets" rows={3} spellCheck={false} autoComplete="off" />
      </Field>
    </div>
  </details>
);

export type AskedValues = NonNullable<ServiceDraft['asked']>;

export const askedFor = (names: readonly string[], why = 'The app asks for this variable.'): AskedValues =>
  names.map((name) => ({ name, why, isSecret: seemsSecret(name, '') }));

export const AskedFields = ({ asked, required = false }: Readonly<{ asked: AskedValues; required?: boolean }>) =>
  asked.map(({ name, why, isSecret }) => (
    <TextField
      key={name}
      label={name}
      hint={why}
      required={required}
      name={`${isSecret ? 'Secrets' : 'Variables'}:${name}`}
      type={isSecret ? 'password' : 'text'}
    />
  ));

type MoreProps = Readonly<Record<'isImage' | 'isProject' | 'isSaid' | 'isOpen', boolean>>;

/** The form's optional fields. `isSaid` means that a committed recipe sets some of them, so those are disabled. */
export const MoreFields = ({ isImage, isProject, isSaid, isOpen }: MoreProps) => (
  <details open={isOpen}>
    <summary>More options</summary>
    <div className="stack">
      {isImage && <TextField label="Container port" name="containerPort" type="number" min={1} max={65535} />}
      {isImage && <TextField label="Volumes" name="volume" hint="More directories to keep, such as /data." />}
      {!isImage && <TextField label="Branch" name="branch" />}
      {!isImage && <TextField label="Directory" name="directory" hint="Where the app is in the repository." />}
      <TextField label="Health path" name="health" hint="Answers 200 while the app is healthy." disabled={isSaid} />
      {!isProject && (
        <>
          <TextField
            label="Start command"
            name="start"
            hint={isImage ? '' : 'Idunn fills in {port}, and {state} for the data.'}
            disabled={isSaid}
          />
          {!isImage && <TextField label="Data to keep" name="state" hint="Such as notes.db." disabled={isSaid} />}
          <select name="kind" aria-label="Kind of data" disabled={isSaid} hidden={isImage}>
            <option value="sqlite">a SQLite file</option>
            <option value="files">a directory of files</option>
          </select>
          <TextField label="Port on the machine" name="port" type="number" min={1024} max={65535} />
        </>
      )}
    </div>
  </details>
);
