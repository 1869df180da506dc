import './catalogue.css';
import type { Answer, AppList, CatalogueApp } from '@idunn/client';
import { NO_SANDBOX } from '@idunn/client/words';
import { memo, useEffect, useReducer, useState } from 'react';
import { Link, useSearchParams } from 'wouter';
import { get } from '../../api.ts';
import { Empty } from '../../components/empty.tsx';
import { counted, Refusal } from '../../components/index.ts';
import { useSearchKey } from '../../components/use-search-key.ts';
import { GALLERY } from '../new-service/source-choice.tsx';
import { AppForm } from './app-form.tsx';
import { Credits, FetchFailures, ManageCatalogues } from './catalogues.tsx';
import { Logo } from './logo.tsx';
import { categoryTitle, titleOf } from './names.ts';

/** The address holds the search and the chosen app, so the browser's Back leads to the same list. */
export default function Gallery() {
  const id = useSearchParams()[0].get('app');
  return id === null ? <Apps /> : <ChosenApp key={id} id={id} />;
}

/** The apps that match. The last list stays until the next has arrived, so that typing does not make it flicker. */
function useApps(search: string, category: string, turn = 0): Answer<AppList> | null {
  const [answer, setAnswer] = useState<Answer<AppList> | null>(null);
  useEffect(() => {
    const asking = new AbortController();
    const query = new URLSearchParams(Object.entries({ search, category }).filter(([, value]) => value !== ''));
    const path = `/v1/catalogue?${query.toString()}`;
    void get<AppList>(path, asking.signal).then((list) => asking.signal.aborted || setAnswer(list));
    return () => asking.abort();
  }, [search, category, turn]);
  return answer;
}

function ChosenApp({ id }: Readonly<{ id: string }>) {
  const list = useApps('', '');
  const app = list?.ok ? list.value.apps.find((one) => one.id === id) : undefined;
  const catalogue = list?.ok ? list.value.catalogues.find(({ name }) => name === app?.catalogue) : undefined;
  return (
    <>
      <p>
        <Link href={GALLERY}>← All apps</Link>
      </p>
      {list?.ok === false && <Refusal refusal={list.refusal} />}
      {list?.ok && app === undefined && <Empty title={`No catalogue has the app ${id}`} />}
      {app && <AppForm app={app} credit={catalogue?.credit ?? ''} />}
    </>
  );
}

function Apps() {
  const [query, setQuery] = useSearchParams();
  const [search, category] = [query.get('q') ?? '', query.get('category') ?? ''];
  const [turn, refresh] = useReducer((count: number) => count + 1, 0);
  const answer = useApps(search.trim(), category, turn);
  const searchField = useSearchKey();
  function filter(name: string, value: string): void {
    const next = new URLSearchParams(query);
    if (value === '') next.delete(name);
    else next.set(name, value);
    setQuery(next, { replace: true });
  }
  if (answer === null) {
    return (
      <div className="card" role="status">
        <Empty title="Reading the list of apps…">The first time, the server fetches it. That can take a minute.</Empty>
      </div>
    );
  }
  const { apps = [], categories = [], catalogues = [] } = answer.ok ? answer.value : {};
  const isFiltered = search !== '' || category !== '';
  return (
    <div className="stack gallery">
      <search className="row">
        <input
          ref={searchField}
          type="search"
          aria-label="Search apps"
          aria-keyshortcuts="/"
          placeholder="Search apps ( / )"
          maxLength={256}
          value={search}
          onChange={(event) => filter('q', event.target.value)}
        />
        <select aria-label="Category" value={category} onChange={(event) => filter('category', event.target.value)}>
          <option value="">All categories</option>
          {categories.map((name) => (
            <option key={name} value={name}>
              {categoryTitle(name)}
            </option>
          ))}
        </select>
        <span className="muted" role="status">
          {counted(apps.length, 'app')}
        </span>
        <ManageCatalogues catalogues={catalogues} onChanged={refresh} />
      </search>
      {!answer.ok && <Refusal refusal={answer.refusal} />}
      <FetchFailures catalogues={catalogues} onFetched={refresh} />
      <div>
        <p>{NO_SANDBOX}</p>
        <Credits catalogues={catalogues} />
      </div>
      {answer.ok && apps.length === 0 && (
        <div className="card">
          <Empty title={isFiltered ? 'No app matches' : 'There are no apps'}>
            {isFiltered ? <Link href={GALLERY}>Show all</Link> : 'Add a catalogue under “Catalogues”.'}
          </Empty>
        </div>
      )}
      <ul className="apps" aria-label="Apps">
        {apps.map((app) => (
          <AppCard key={app.id} app={app} namesCatalogue={catalogues.length > 1} />
        ))}
      </ul>
    </div>
  );
}

const AppCard = memo(({ app, namesCatalogue }: Readonly<{ app: CatalogueApp; namesCatalogue: boolean }>) => (
  <li>
    <Link className="card" href={`${GALLERY}&app=${encodeURIComponent(app.id)}`}>
      <div className="app-title">
        <Logo app={app} />
        <div>
          <h2>{titleOf(app)}</h2>
          <small className="muted">
            {[app.category && categoryTitle(app.category), namesCatalogue && app.catalogue].filter(Boolean).join(' · ')}
          </small>
        </div>
      </div>
      <p className="muted">{app.description}</p>
    </Link>
  </li>
));
