import { containersIn, processNamesIn } from '@idunn/client/words';
import { type FormEvent, useEffect, useMemo, useRef } from 'react';
import { Link, useSearchParams } from 'wouter';
import { now } from '../../clock.ts';
import { Empty } from '../../components/empty.tsx';
import { Field } from '../../components/form.tsx';
import { mayOperate, useSession } from '../../session.ts';
import { serviceLink, type TabProps } from '../service/bits.tsx';
import { LogView } from './log-view.tsx';

/** The value of the `process` filter that selects the access log. No real process can have this name. */
const REQUESTS = '_requests';
const FILTERS = ['process', 'text', 'status', 'since', 'until', 'minutes', 'errors', 'checks'];
const PRESETS = { 15: 'Last 15 minutes', 60: 'Last hour', 1440: 'Last day', 10080: 'Last week', other: 'From… until…' };

/** Reads the log filters from the URL or from the form, and converts times to UTC. */
function filtersOf(source: URLSearchParams | FormData): Record<string, string> {
  const pairs = FILTERS.map((name) => {
    const text = ((source.get(name) as string | null) ?? '').trim();
    return [name, name === 'since' || name === 'until' ? new Date(text).toJSON() : text] as const;
  });
  return Object.fromEntries(pairs.filter(([, value]) => value));
}

/** Formats a time as the value of a `datetime-local` input. */
const localTime = (at: string | undefined): string =>
  at ? new Date(Date.parse(at) - new Date(at).getTimezoneOffset() * 60_000).toISOString().slice(0, 19) : '';

const Switch = ({ name, label, isOn }: { readonly name: string; readonly label: string; readonly isOn: boolean }) => (
  <label>
    <input
      type="checkbox"
      name={name}
      value="true"
      checked={isOn}
      onChange={(event) => event.target.form?.requestSubmit()}
    />{' '}
    {label}
  </label>
);

export default function Logs({ status }: TabProps) {
  const { target, static: site } = status;
  const [address, setAddress] = useSearchParams();
  const form = useRef<HTMLFormElement>(null);
  // Reset the inputs to the URL's values whenever the URL changes, as after “Clear” or the browser's back button.
  useEffect(() => {
    for (const input of form.current?.querySelectorAll('input') ?? []) input.value = input.defaultValue;
  }, [address]);
  const { process = site ? REQUESTS : '', minutes = '', errors, checks, ...filters } = filtersOf(address);
  const preset = filters['since'] || filters['until'] ? 'other' : minutes;
  const since = useMemo(() => new Date(Number(preset) ? now() - Number(preset) * 60_000 : 0).toJSON(), [address]);
  if (!mayOperate(useSession(), target)) {
    return <Empty title="Logs are private">Only people who may change this service see them.</Empty>;
  }
  const isAccess = process === REQUESTS;
  const isSearch = preset !== '' || errors !== undefined || Object.keys(filters).length > 0;
  const names = processNamesIn(status);
  // A search always sends `since` and `text`. `since` makes the daemon read the logs of every kept deployment, and
  // `text`, even if empty, makes it apply the line limit to all of them together.
  const query = {
    ...(isSearch && { since, text: '' }),
    ...filters,
    ...(process && !isAccess && { process }),
    ...(errors && (isAccess ? { status: '5xx' } : { errors: 'true' })),
    ...(!checks && !isAccess && { hideChecks: 'true' }),
  };
  function search(event: FormEvent<HTMLFormElement>): void {
    event.preventDefault();
    const fields = new FormData(event.currentTarget);
    if (fields.get('minutes') !== 'other') for (const name of ['since', 'until']) fields.delete(name);
    setAddress({ tab: 'log', ...filtersOf(fields) });
  }
  return (
    <section className="card log" aria-label="Logs">
      <form ref={form} className="row log-search" role="search" onSubmit={search}>
        <Field label="Show">
          <select name="process" value={process} onChange={(event) => event.target.form?.requestSubmit()}>
            <option value="">All output</option>
            {[...new Set([...names, process])].map(
              (name) => name && name !== REQUESTS && <option key={name}>{name}</option>,
            )}
            <option value={REQUESTS}>Requests (access log)</option>
          </select>
        </Field>
        <Field label="Time">
          <select name="minutes" value={preset} onChange={(event) => event.target.form?.requestSubmit()}>
            <option value="">{isSearch ? 'Any time' : 'Newest'}</option>
            {Object.entries(PRESETS).map(([value, text]) => (
              <option key={value} value={value}>
                {text}
              </option>
            ))}
          </select>
        </Field>
        {preset === 'other' &&
          Object.entries({ since: 'From', until: 'Until' }).map(([name, label]) => (
            <Field key={name} label={label}>
              <input type="datetime-local" step={1} name={name} defaultValue={localTime(filters[name])} />
            </Field>
          ))}
        <Field label={isAccess ? 'Path contains' : 'Contains'}>
          <input type="search" name="text" defaultValue={filters['text']} />
        </Field>
        {isAccess && !errors && (
          <Field label="Status">
            <input name="status" size={9} placeholder="404 or 5xx" defaultValue={filters['status']} />
          </Field>
        )}
        <button type="submit" className="primary">
          Search
        </button>
        {isSearch && (
          <Link className="button" href={serviceLink(target, { tab: 'log', process })}>
            Clear
          </Link>
        )}
        <div className="row log-switches">
          <Switch name="errors" label="Errors only" isOn={errors !== undefined} />
          {isAccess ? (
            <span className="muted">Idunn’s health checks never enter this log.</span>
          ) : (
            <Switch name="checks" label="Show health checks" isOn={checks !== undefined} />
          )}
        </div>
      </form>
      {!isSearch && !isAccess && (
        <p className="muted">
          These are the last lines{' '}
          {containersIn(status).length > 0 ? 'of the newest containers' : 'since the app last started'}. A search covers
          earlier deployments too.
        </p>
      )}
      <LogView key={address.toString()} target={target} label={`Log of ${target}`} isAccess={isAccess} query={query} />
    </section>
  );
}
