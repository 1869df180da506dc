import './shell.css';
import { lazy, type ReactNode, Suspense, useEffect, useRef } from 'react';
import { Link, Route, Switch, useLocation, useRoute } from 'wouter';
import { ActionHost } from '../actions/action-button.tsx';
import { Ago, Prose } from '../components/index.ts';
import { followFleet, useConnection, useFleet, useLive } from '../live/index.ts';
import { Boundary } from './boundary.tsx';
import { openIncidents, useTab } from './tab.ts';
import { ThemeSwitch } from './theme-switch.tsx';

const TABS = [
  { path: '/', title: 'Fleet', View: lazy(() => import('../views/fleet/fleet.tsx')) },
  { path: '/incidents', title: 'Incidents', View: lazy(() => import('../views/incidents/incidents.tsx')) },
  { path: '/ladder', title: 'Environments', View: lazy(() => import('../views/ladder/ladder.tsx')) },
  { path: '/machines', title: 'Machines', View: lazy(() => import('../views/machines/machines.tsx')) },
  { path: '/activity', title: 'Activity', View: lazy(() => import('../views/activity/activity.tsx')) },
  {
    path: '/notifications',
    title: 'Notifications',
    View: lazy(() => import('../views/notifications/notifications.tsx')),
  },
  { path: '/people', title: 'People', View: lazy(() => import('../views/people/people.tsx')) },
];
const SERVICE = '/services/:target';
const VIEWS = [
  ...TABS,
  { path: SERVICE, title: 'Service', View: lazy(() => import('../views/service/service.tsx')) },
  { path: '/new', title: 'New service', View: lazy(() => import('../views/new-service/new-service.tsx')) },
];

/** `account` is shown at the end of the bar. */
export function Shell({ account }: { readonly account?: ReactNode }) {
  const [path] = useLocation();
  const [, service] = useRoute(SERVICE);
  const fleet = useFleet();
  const { state } = useConnection();
  const incidents = useLive(openIncidents);
  const trouble = useTab(service?.target ?? VIEWS.find((view) => view.path === path)?.title ?? 'Not found');
  const main = useRef<HTMLElement>(null);
  const shown = useRef(path);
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
    <>
      <header className="top">
        <a className="skip" href="#main">
          Skip to the view
        </a>
        <div className="bar">
          <span className="brand">
            <strong>Idunn</strong> <span className="muted">{fleet?.fleet}</span>
          </span>
          <nav aria-label="Views">
            {TABS.map((tab) => (
              <Link key={tab.path} href={tab.path} aria-current={tab.path === path ? 'page' : undefined}>
                {tab.title}
                {tab.path === '/incidents' && incidents > 0 && <span className="tag bad">{incidents}</span>}
              </Link>
            ))}
          </nav>
          <span className={`connection ${state}`}>{state}</span>
          <ThemeSwitch />
          {account}
        </div>
        <Stale />
        <p className="unseen" role="status">
          {state === 'live' ? trouble || 'No service is in trouble.' : state === 'stale' && 'The page is stale.'}
        </p>
      </header>
      <main id="main" ref={main} tabIndex={-1} className={state}>
        <Boundary key={path}>
          <Suspense>{fleet === null ? <h1 className="empty">Waiting for the daemon…</h1> : <Views />}</Suspense>
        </Boundary>
      </main>
      <ActionHost />
    </>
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
        <Link href="/">Go to the fleet</Link>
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
          Stale since {new Date(since).toLocaleTimeString()} (<Ago at={since} />)
        </strong>
      )}
      : <Prose text={why.reason} />. The page keeps trying. <Prose text={why.remedy} />
    </p>
  );
}
