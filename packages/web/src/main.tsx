import './theme.css';
import './components/controls.css';
import './components/health.css';
import { lazy, Suspense } from 'react';
import { createRoot } from 'react-dom/client';
import { nextTask } from './clock.ts';
import { Account } from './login/account.tsx';
import { isVisit, LoginGate } from './login/login-gate.tsx';
import { Shell } from './shell/shell.tsx';
import { restoreTheme } from './shell/theme-switch.tsx';

const Visit = lazy(() => import('./views/visit/visit.tsx'));

/** Reads the address after the login, because single sign-on comes back at another and only then restores it. */
function LoggedIn() {
  if (!isVisit()) return <Shell account={<Account />} />;
  return (
    <Suspense>
      <Visit />
    </Suspense>
  );
}

// The first access to the browser's storage waits for another process, so it gets a task of its own.
await nextTask();
restoreTheme();
createRoot(document.getElementById('root') ?? document.body).render(
  <LoginGate>
    <LoggedIn />
  </LoginGate>,
);
