import './fleet.css';
import { useDeferredValue, useMemo } from 'react';
import { Link, useSearchParams } from 'wouter';
import { ActionButton } from '../../actions/action-button.tsx';
import { counted, Health } from '../../components/index.ts';
import { Mark } from '../../components/mark.tsx';
import { Menu } from '../../components/menu.tsx';
import { useSearchKey } from '../../components/use-search-key.ts';
import { useFleet, useLive, useTargets } from '../../live/index.ts';
import { mayOperate, useSession } from '../../session.ts';
import { GALLERY } from '../new-service/source-choice.tsx';
import { appsOf } from './apps.ts';
import { AppList } from './list.tsx';
import { Needs } from './needs.tsx';
import { FleetNotices } from './notices.tsx';
import { aheadIn, HEALTHS, isFleetWide, isListed, listed, OBSERVER } from './order.ts';

/** With at most this many apps, a phone hides the filters. */
const FEW_APPS = 5;

export default function Fleet() {
  const fleet = useFleet();
  const all = useTargets();
  const targets = useMemo(() => all.filter(isListed), [all]);
  const previews = useLive((live) => live.previews);
  const apps = useMemo(() => appsOf([...targets, ...previews], fleet?.region), [targets, previews, fleet]);
  const isOperator = mayOperate(useSession());
  const [query, setQuery] = useSearchParams();
  const [text, health] = [query.get('q') ?? '', query.get('health')];
  const ahead = useMemo(() => aheadIn(fleet?.batches), [fleet]);
  const shown = useMemo(() => listed(apps, ahead, text, health), [apps, ahead, text, health]);
  // The graph is drawn after the list, in a task of its own.
  const related = useDeferredValue(
    useMemo(
      () => ({ targets, ahead, shown: shown.flatMap(({ status, parts }) => [status, ...parts]) }),
      [targets, ahead, shown],
    ),
    null,
  );
  const search = useSearchKey();
  const filter = (name: string, value: string): void => {
    const next = new URLSearchParams(query);
    if (value === '') next.delete(name);
    else next.set(name, value);
    setQuery(next, { replace: true });
  };
  if (fleet === null) return null;
  const isEmpty = apps.every(({ status }) => status.target === OBSERVER);
  const others = fleet.machines?.filter((one) => one.targets.length > 0).length ?? 0;
  const counts = Map.groupBy(apps, (app) => app.health);

  return (
    <>
      <div className="row fleet-head">
        <h1>Services</h1>
        <span className="muted fleet-count">{others > 0 && `on ${counted(others + 1, 'machine')}`}</span>
        {isOperator && !isEmpty && (
          <>
            <Link href="/new" className="button primary">
              New service
            </Link>
            {!targets.some(({ freezes }) => freezes.some(isFleetWide)) && (
              <Menu label="More">
                <ActionButton action={{ kind: 'freeze', verb: 'engage', target: null }}>
                  Freeze deployments
                </ActionButton>
              </Menu>
            )}
          </>
        )}
      </div>
      <FleetNotices fleet={fleet} targets={all} />
      {isEmpty && (
        <div className="card empty">
          <Mark size={56} />
          <h2>No service yet</h2>
          <p>
            Pick an app, or bring a repository, an image or a compose file. Idunn starts it, backs it up and keeps it
            running.
          </p>
          <div className="row">
            <Link href={GALLERY} className="button primary">
              Pick an app
            </Link>
            <Link href="/new" className="button">
              Add your first service
            </Link>
          </div>
        </div>
      )}
      {apps.length > 0 && (
        <>
          <search className={`row fleet-filters ${apps.length <= FEW_APPS && query.size === 0 ? 'wide-only' : ''}`}>
            <div className="fleet-healths">
              {HEALTHS.filter((each) => counts.has(each) || each === health).map((each) => (
                <button
                  key={each}
                  type="button"
                  aria-pressed={each === health}
                  onClick={() => filter('health', each === health ? '' : each)}
                >
                  <Health health={each} /> <span className="number">{counts.get(each)?.length ?? 0}</span>
                </button>
              ))}
            </div>
            <input
              ref={search}
              type="search"
              aria-label="Filter by name"
              aria-keyshortcuts="/"
              placeholder="Filter by name ( / )"
              value={text}
              onChange={(event) => filter('q', event.target.value)}
            />
          </search>
          {shown.length > 0 ? (
            <AppList apps={shown} ahead={ahead} />
          ) : (
            <p className="card empty" role="status">
              No service matches. <Link href="/">Show all</Link>
            </p>
          )}
          {related && <Needs {...related} />}
        </>
      )}
    </>
  );
}
