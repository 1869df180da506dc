import { type ReactNode, useEffect, useState } from 'react';
import { Link, useLocation, useSearch } from 'wouter';
import { Mark } from '../components/mark.tsx';
import { useConnection, useFleet, useLive } from '../live/index.ts';
import { mayOperate, seesAll, useSession } from '../session.ts';
import { openIncidents } from './tab.ts';
import { ThemeSwitch } from './theme-switch.tsx';
import { SECTIONS } from './views.ts';

const CONNECTIONS = { connecting: 'Connecting', live: 'Connected', stale: 'Offline' };

/** The page's navigation. On a phone it becomes a bar with a menu. */
export function Sidebar({ account }: { readonly account: ReactNode }) {
  const [path] = useLocation();
  const [isOpen, setOpen] = useState(false);
  useEffect(() => setOpen(false), [path, useSearch()]);
  const fleet = useFleet();
  const { state } = useConnection();
  const incidents = useLive(openIncidents);
  const isOperator = mayOperate(useSession());
  const current = SECTIONS.find((section) => section.path === path)?.path ?? '/';
  const hidden: Readonly<Record<string, boolean>> = {
    '/incidents': incidents === 0,
    '/ladder': fleet?.hasLadder !== true,
    '/machines': !seesAll(useSession()),
    '/notifications': !isOperator,
    '/people': !isOperator,
  };
  const badge = incidents > 0 && <span className="tag bad">{incidents}</span>;
  return (
    <header className="side" onKeyDown={({ key }) => key === 'Escape' && setOpen(false)}>
      <a className="skip" href="#main">
        Skip to the view
      </a>
      <Link href="/" className="brand">
        <Mark size={32} />
        <span>
          <strong>Idunn</strong> <small className="muted">{fleet?.fleet}</small>
        </span>
      </Link>
      <button type="button" className="menu-button" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <span className="unseen">Menu</span> {badge}
        <svg viewBox="0 0 24 24" aria-hidden="true">
          <path d={isOpen ? 'M5 5l14 14M19 5 5 19' : 'M3 6h18M3 12h18M3 18h18'} />
        </svg>
      </button>
      <div className="side-menu">
        <nav aria-label="Views">
          {SECTIONS.filter((one) => one.path === current || !hidden[one.path]).map((one) => (
            <Link
              key={one.path}
              href={one.path}
              aria-current={one.path === current ? 'page' : undefined}
              onClick={() => setOpen(false)}
            >
              <svg viewBox="0 0 24 24" aria-hidden="true">
                <path d={one.icon} />
              </svg>
              {one.title}
              {one.path === '/incidents' && badge}
            </Link>
          ))}
        </nav>
        <div className="side-foot stack">
          {account}
          <div className="row spread">
            <span className={`connection ${state}`}>{CONNECTIONS[state]}</span>
            <ThemeSwitch />
          </div>
        </div>
      </div>
    </header>
  );
}
