import './theme.css';
import { createRoot } from 'react-dom/client';
import { useAnswer } from './api.ts';
import { type PageSession, SessionContext } from './session.ts';
import { Shell } from './shell/shell.tsx';
import { restoreTheme } from './shell/theme-switch.tsx';

function Page() {
  const session = useAnswer<PageSession>('/v1/session');
  return (
    <SessionContext value={session?.ok ? session.value : null}>
      <Shell />
    </SessionContext>
  );
}

restoreTheme();
createRoot(document.getElementById('root') ?? document.body).render(<Page />);
