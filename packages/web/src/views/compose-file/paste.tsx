import type { Answer, PastedProject, PasteProjectRequest } from '@idunn/client';
import { type FormEvent, useState } from 'react';
import { commandLine } from '../../actions/orders.ts';
import { post } from '../../api.ts';
import { Command, useSubmit } from '../../components/form.tsx';
import { Refusal } from '../../components/index.ts';
import { TextField } from '../../components/text-field.tsx';
import { nameIn, textIn } from '../../components/typed.ts';
import { Terms } from '../domains/terms.tsx';
import { useDeploy } from './deploy.ts';
import { FileField } from './file-field.tsx';
import { Review } from './review.tsx';

type Checked = Readonly<{ request: PasteProjectRequest; project: PastedProject; isAdded: boolean }>;

const requestOf = (fields: FormData): PasteProjectRequest => ({
  target: nameIn(fields, 'target'),
  text: fields.get('text') as string,
  ...(textIn(fields, 'envText') && { envText: textIn(fields, 'envText') }),
  ...(textIn(fields, 'website') && { website: textIn(fields, 'website') }),
});

/** Adds a service from a pasted compose file. */
export function Paste({ may }: { readonly may: boolean }) {
  const [checked, setChecked] = useState<Checked | null>(null);
  const [checking, adding] = [useSubmit(), useSubmit()];
  const [domain, setDomain] = useState('');
  const [isWaiting, setWaiting] = useState(false);
  const deploy = useDeploy();
  const isPending = checking.isPending || adding.isPending;
  const grants = checked?.project.survey.neededGrants.flatMap(({ grant }) => ['--grant', grant]) ?? [];

  async function check(event: FormEvent<HTMLFormElement>): Promise<void> {
    event.preventDefault();
    const request = requestOf(new FormData(event.currentTarget));
    setChecked(null);
    setDomain('');
    setWaiting(false);
    const answer = await checking.submit(() => post<PastedProject>('/v1/projects', request));
    if (answer.ok) setChecked({ request, project: answer.value, isAdded: false });
  }

  async function add({ request, project, isAdded }: Checked): Promise<Answer<unknown>> {
    const added = isAdded
      ? ({ ok: true, value: project } as const)
      : await post<PastedProject>('/v1/projects', { ...request, adds: true });
    if (!added.ok) return added;
    setChecked({ request, project: added.value, isAdded: true });
    // The domain comes before the first start, at which some apps save their address.
    const naming = { add: [domain], agreeToTerms: true, deploys: false };
    const named = domain === '' ? added : await post(`/v1/targets/${project.target}/domains`, naming);
    if (!named.ok) return named;
    setWaiting(grants.length > 0);
    return grants.length > 0 ? added : deploy(project.target, added.value.survey.commit);
  }

  return (
    <>
      <form className="card stack" onSubmit={(event) => void check(event)} onChange={() => setChecked(null)}>
        <TextField label="Name" name="target" placeholder="wiki" readOnly={isPending} required />
        <FileField
          label="Text of the compose file"
          hint="A template of Coolify’s works as it is."
          name="text"
          rows={14}
          readOnly={isPending}
          required
        />
        <FileField
          label="Variables (optional)"
          hint="As in a .env file. Secrets are stored encrypted."
          name="envText"
          rows={3}
          readOnly={isPending}
        />
        <TextField
          label="Website (optional)"
          hint="A container and its port, such as web:3000, or none."
          name="website"
          readOnly={isPending}
        />
        {checking.refusal && <Refusal refusal={checking.refusal} />}
        <button type="submit" className={checked === null ? 'primary' : ''} disabled={!may || isPending}>
          {checking.isPending ? 'Reading…' : 'Continue'}
        </button>
      </form>
      <div className="stack" aria-live="polite">
        {checked && (
          <Review project={checked.project}>
            {isWaiting ? (
              <div className="notice">
                <p>Added, and not deployed yet. If you trust the file, run:</p>
                <Command
                  text={commandLine(['up', checked.project.target, '--ref', checked.project.survey.commit, ...grants])}
                />
              </div>
            ) : (
              <form
                className="stack"
                onSubmit={(event) => {
                  event.preventDefault();
                  void adding.submit(() => add(checked));
                }}
              >
                {checked.project.website !== null && (
                  <TextField
                    label="Domain (optional)"
                    hint="Point it at this server first. Without one, only the server reaches the app."
                    value={domain}
                    onChange={(event) => setDomain(event.target.value.trim())}
                  />
                )}
                {domain !== '' && <Terms />}
                <div className="row answers">
                  <button type="submit" className="primary" disabled={isPending}>
                    {adding.isPending ? 'Adding…' : `${grants.length > 0 ? 'Add' : 'Deploy'} ${checked.project.target}`}
                  </button>
                </div>
              </form>
            )}
            {adding.refusal && <Refusal refusal={adding.refusal} />}
          </Review>
        )}
      </div>
    </>
  );
}
