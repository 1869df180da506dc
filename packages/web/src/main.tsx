import './theme.css';
import { createRoot } from 'react-dom/client';
import { Account, LoginGate } from './login/login-gate.tsx';
import { Shell } from './shell/shell.tsx';
import { restoreTheme } from './shell/theme-switch.tsx';

restoreTheme();
createRoot(document.getElementById('root') ?? document.body).render(
  <LoginGate>
    <Shell account={<Account />} />
  </LoginGate>,
);
