import type { GitCredentials } from '@idunn/client';
import { type KeyboardEvent, useState } from 'react';
import { post, useAnswer } from '../../api.ts';
import { useSubmit } from '../../components/form.tsx';
import { Refusal } from '../../components/index.ts';
import { TextField } from '../../components/text-field.tsx';

const PATH = '/v1/shared/git';

/**
 * The choice to use a Git credential that several services share, and the fields that store a new one. Only the choice
 * belongs to the surrounding form, so those fields have no names.
 */
export function SharedCredential({ isPreferred }: { readonly isPreferred: boolean }) {
  const [saves, setSaves] = useState(0);
  const listed = useAnswer<GitCredentials>(PATH, saves);
  const scopes = [...new Set(listed?.ok ? listed.value.credentials.map(({ scope }) => scope) : [])];
  return (
    <>
      {scopes.length > 0 && (
        <label>
          <input key={saves} type="checkbox" name="sharedCredential" defaultChecked={isPreferred || saves > 0} /> Use
          the shared credential, if the repository is in {scopes.join(' or ')}
        </label>
      )}
      <NewToken key={saves} onSaved={() => setSaves(saves + 1)} />
    </>
  );
}

function NewToken({ onSaved }: { readonly onSaved: () => void }) {
  const [typed, setTyped] = useState({ scope: '', token: '', user: '' });
  const saving = useSubmit();
  const field = (name: keyof typeof typed) => ({
    value: typed[name],
    onChange: (event: { target: { value: string } }) => setTyped({ ...typed, [name]: event.target.value }),
    onKeyDown(event: KeyboardEvent) {
      if (event.key !== 'Enter') return;
      event.preventDefault();
      void save();
    },
  });
  async function save(): Promise<void> {
    const { scope, token, user } = typed;
    const answer = await saving.submit(() => post(PATH, { scope, token, ...(user && { user }) }));
    if (answer.ok) onSaved();
  }
  return (
    <details>
      <summary>Share one token between services</summary>
      <div className="stack">
        <TextField label="Host and owner" placeholder="github.com/acme" {...field('scope')} />
        <TextField
          label="Shared token"
          type="password"
          hint="It goes only to that host, and replaces a token that is saved for the same owner."
          {...field('token')}
        />
        <TextField label="Its user (optional)" {...field('user')} />
        {saving.refusal && <Refusal refusal={saving.refusal} />}
        <button type="button" disabled={saving.isPending || !typed.scope || !typed.token} onClick={() => void save()}>
          Save token
        </button>
      </div>
    </details>
  );
}
