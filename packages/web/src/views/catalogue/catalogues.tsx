// Where the gallery's apps come from: the credits, failed fetches, and the dialog that adds or removes a catalogue.
import type { AppList } from '@idunn/client';
import { useState } from 'react';
import { post } from '../../api.ts';
import { FormDialog, useSubmit } from '../../components/form.tsx';
import { Ago, Digest, Refusal } from '../../components/index.ts';
import { TextField } from '../../components/text-field.tsx';
import { nameIn, textIn } from '../../components/typed.ts';
import { sourceOf } from '../new-service/wishes.ts';

type Listed = Pick<AppList, 'catalogues'>;

export const Credits = ({ catalogues }: Listed) => (
  <p className="muted">{catalogues.map(({ credit }) => credit).join(' ')}</p>
);

/** Fetches all catalogues now. `onFetched` receives the new list. */
export function FetchButton({ label, onFetched }: Readonly<{ label: string; onFetched: (list: AppList) => void }>) {
  const { isPending, refusal, submit } = useSubmit();
  async function fetchAll(): Promise<void> {
    const list = await submit(() => post<AppList>('/v1/catalogue/refresh', {}));
    if (list.ok) onFetched(list.value);
  }
  return (
    <>
      <button type="button" disabled={isPending} onClick={() => void fetchAll()}>
        {isPending ? 'Fetching…' : label}
      </button>
      {refusal && <Refusal refusal={refusal} />}
    </>
  );
}

export const FetchFailures = ({ catalogues, onFetched }: Listed & { readonly onFetched: () => void }) =>
  catalogues
    .filter(({ failure }) => failure !== null)
    .map(({ name, failure, fetchedAt }) => (
      <div key={name} className="notice warn" role="status">
        <div className="row spread">
          <p>
            <strong>The server could not fetch the catalogue {name}.</strong>{' '}
            {fetchedAt === null ? (
              'Its apps are missing here.'
            ) : (
              <>
                Its list from <Ago at={fetchedAt} /> still works.
              </>
            )}
          </p>
          <FetchButton label="Try again" onFetched={onFetched} />
        </div>
        <p className="muted sentence">{failure}</p>
      </div>
    ));

const SOURCES = '/v1/catalogue/sources';

function addCatalogue(form: FormData) {
  const { origin } = sourceOf(textIn(form, 'origin'), false);
  return post(SOURCES, { name: nameIn(form, 'name'), origin, token: textIn(form, 'token') || undefined });
}

export function ManageCatalogues({ catalogues, onChanged }: Listed & { readonly onChanged: () => void }) {
  const [isOpen, setOpen] = useState(false);
  const removal = useSubmit();
  async function remove(name: string): Promise<void> {
    if ((await removal.submit(() => post(SOURCES, { name, origin: null }))).ok) onChanged();
  }
  return (
    <>
      <button type="button" onClick={() => setOpen(true)}>
        Catalogues
      </button>
      {isOpen && (
        <FormDialog
          title="Catalogues"
          submitLabel="Add the catalogue"
          send={addCatalogue}
          onDone={onChanged}
          onClose={() => setOpen(false)}
        >
          {catalogues.map(({ name, origin, commit, fetchedAt }) => (
            <div key={name} className="card-head">
              <p>
                <strong>{name}</strong> <code>{origin}</code>
                <br />
                <small className="muted">
                  {commit === null || fetchedAt === null ? (
                    'Never fetched'
                  ) : (
                    <>
                      At <Digest value={commit} />, fetched <Ago at={fetchedAt} />
                    </>
                  )}
                </small>
              </p>
              <button
                type="button"
                className="small"
                aria-label={`Remove ${name}`}
                disabled={removal.isPending}
                onClick={() => void remove(name)}
              >
                Remove
              </button>
            </div>
          ))}
          {removal.refusal && <Refusal refusal={removal.refusal} />}
          <div className="row">
            <FetchButton label="Fetch now" onFetched={onChanged} />
            <small className="muted">Removing a catalogue stops none of its services.</small>
          </div>
          <h3>Add your team’s own</h3>
          <TextField label="Name" name="name" placeholder="team" required />
          <TextField
            label="Repository URL"
            name="origin"
            placeholder="https://github.com/acme/templates"
            hint="A Git repository with files such as templates/compose/wiki.yaml, in Coolify’s format."
            required
          />
          <TextField
            label="Access token (optional)"
            name="token"
            type="password"
            hint="For a private repository. It needs only the right to read."
          />
        </FormDialog>
      )}
    </>
  );
}
