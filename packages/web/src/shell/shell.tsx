import './shell.css';
import { type ReactNode, Suspense, useEffect, useLayoutEffect, useRef } from 'react';
import { Link, Route, Switch, useLocation, useRoute, useSearchParams } from 'wouter';
import { ActionHost } from '../actions/action-button.tsx';
import { Ago, clockText, Prose } from '../components/index.ts';
import { forgetSeenOutcomes } from '../components/tasks.ts';
import { followFleet, useConnection, useFleet } from '../live/index.ts';
import { Boundary } from './boundary.tsx';
import { Sidebar } from './sidebar.tsx';
import { useTab } from './tab.ts';
import { FIRST_DEPLOYMENT, SERVICE, VIEWS } from './views.ts';

/** `account` is shown at the foot of the sidebar. */
export function Shell({ account }: { readonly account?: ReactNode }) {
  const [path] = useLocation();
  const [, service] = useRoute(SERVICE);
  const [, added] = useRoute(FIRST_DEPLOYMENT);
  const fleet = useFleet();
  const { state } = useConnection();
  const trouble = useTab((service ?? added)?.target ?? VIEWS.find((view) => view.path === path)?.title ?? 'Not found');
  const main = useRef<HTMLElement>(null);
  const shown = useRef(path);
  const [query] = useSearchParams();
  // A layout effect runs before the new view's effects, which would mark outcomes as seen before the user saw them.
  useLayoutEffect(forgetSeenOutcomes, [path, query.get('tab')]);
  useEffect(() => {
    const following = new AbortController();
    followFleet(following.signal);
    return () => following.abort();
  }, []);
  useEffect(() => {
    if (shown.current === path) return;
    shown.current = path;
    main.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [path]);

  return (
    <div className="frame">
      <Sidebar account={account} />
      <main id="main" ref={main} tabIndex={-1} className={state}>
        <Stale />
        <Boundary key={path}>
          <Suspense fallback={<p className="empty">Loading…</p>}>
            {fleet === null ? <h1 className="empty">Connecting…</h1> : <Views />}
          </Suspense>
        </Boundary>
      </main>
      <p className="unseen" role="status">
        {state === 'live' ? trouble || 'No service is in trouble.' : state === 'stale' && 'The page is stale.'}
      </p>
      <ActionHost />
    </div>
  );
}

const Views = () => (
  <Switch>
    {VIEWS.map(({ path, View }) => (
      <Route key={path} path={path}>
        <View />
      </Route>
    ))}
    <Route>
      <div className="empty">
        <h1>There is no such view</h1>
        <Link href="/">Show all services</Link>
      </div>
    </Route>
  </Switch>
);

function Stale() {
  const connection = useConnection();
  if (connection.state !== 'stale') return null;
  const { since, why } = connection;
  return (
    <p className="stale-since">
      {since === null ? (
        <strong>No status yet</strong>
      ) : (
        <strong>
          Stale since {clockText(since)} (<Ago at={since} />)
        </strong>
      )}
      : <Prose text={why.reason} />. The page keeps trying. <Prose text={why.remedy} />
    </p>
  );
}
