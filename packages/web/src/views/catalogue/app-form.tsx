import type { Answer, CatalogueApp, PastedProject, PasteProjectRequest } from '@idunn/client';
import { NO_SANDBOX } from '@idunn/client/words';
import { useEffect, useState } from 'react';
import { post } from '../../api.ts';
import { Option } from '../../components/form.tsx';
import { Refusal } from '../../components/index.ts';
import { TextField } from '../../components/text-field.tsx';
import { useTargets } from '../../live/index.ts';
import { Review } from '../compose-file/review.tsx';
import { AskedFields, askedFor } from '../new-service/fields.tsx';
import { Launch } from '../new-service/launch.tsx';
import { variablesIn } from '../new-service/wishes.ts';
import { UPDATE_TIME } from './daily-updates.tsx';
import { Logo } from './logo.tsx';
import { proposedName, titleOf } from './names.ts';

type Checked = Answer<PastedProject>;

/** Adds a service from an app's template. The daemon checks the template while the user types the name and domain. */
export function AppForm({ app, credit }: Readonly<{ app: CatalogueApp; credit: string }>) {
  const taken = useTargets().map(({ target }) => target);
  const [typed, setTyped] = useState(() => proposedName(app.name, taken));
  const target = typed.trim().toLowerCase().replaceAll(/\s+/g, '-');
  const [checked, setChecked] = useState<Checked | null>(null);
  const [required, setRequired] = useState<readonly string[]>([]);
  const [isAdded, setAdded] = useState(false);

  async function send(fields: FormData, more: Partial<PasteProjectRequest>, signal?: AbortSignal): Promise<Checked> {
    const variables = variablesIn(fields);
    if (!variables.ok) return variables;
    return post('/v1/projects', { target, app: app.id, variables: variables.value, ...more }, signal);
  }

  async function check(fields: FormData, signal?: AbortSignal): Promise<void> {
    setChecked(null);
    const answer = await send(fields, {}, signal);
    setRequired([...new Set([...required, ...askedIn(answer)])]);
    setChecked(answer);
  }

  useEffect(() => {
    const leaving = new AbortController();
    void check(new FormData(), leaving.signal);
    return () => leaving.abort();
  }, []);

  const project = checked?.ok ? checked.value : null;
  const optional = project?.survey.unsetVariables.map(({ name }) => name).filter((name) => !required.includes(name));
  return (
    <div className="columns app-form">
      <section className="card" aria-label={titleOf(app)}>
        <About app={app} />
        <Launch
          target={target}
          isWebsite={project?.website !== null}
          disabled={project === null}
          websites={project?.websites ?? []}
          prefersDomain
          add={async (_report, addresses, fields) => {
            const updates = fields.has('updates') && { followTags: UPDATE_TIME };
            const added = await send(fields, { addresses, adds: true, ...updates });
            setAdded(added.ok);
            return added;
          }}
          first={
            <TextField
              label="Name"
              value={typed}
              onChange={(event) => setTyped(event.target.value)}
              readOnly={isAdded}
              required
            />
          }
        >
          <Option name="updates" label="Update it daily" disabled={isAdded}>
            At {UPDATE_TIME}, Idunn tries newer images of the same tags on a copy of the data. It holds back one that
            fails.
          </Option>
          <AskedFields asked={askedFor(required, 'The app needs this value to start.')} required />
          {optional && optional.length > 0 && (
            <details>
              <summary>Optional variables ({optional.length})</summary>
              <div className="stack">
                <AskedFields asked={askedFor(optional, '')} />
              </div>
            </details>
          )}
          {checked?.ok === false && (
            <>
              {askedIn(checked).length === 0 && <Refusal refusal={checked.refusal} />}
              <button
                type="button"
                className="primary"
                onClick={({ currentTarget: { form } }) => void check(new FormData(form ?? undefined))}
              >
                Continue
              </button>
            </>
          )}
        </Launch>
      </section>
      <div className="stack" aria-live="polite">
        {checked === null && <p className="card muted">Reading the template…</p>}
        {project && <Review project={{ ...project, target }} source="app" />}
        <p>{NO_SANDBOX}</p>
        <p className="muted">{credit}</p>
      </div>
    </div>
  );
}

const askedIn = (checked: Checked): readonly string[] =>
  checked.ok ? [] : ((Object(checked.refusal.detail) as { asked?: string[] }).asked ?? []);

const About = ({ app }: Readonly<{ app: CatalogueApp }>) => (
  <>
    <div className="app-title">
      <Logo app={app} />
      <div>
        <h2>{titleOf(app)}</h2>
        {app.documentation && (
          <a href={app.documentation} target="_blank" rel="noreferrer">
            Documentation at {URL.parse(app.documentation)?.host}
          </a>
        )}
      </div>
    </div>
    <p className="muted">{app.description}</p>
  </>
);
