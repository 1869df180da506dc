import type { RefusalAnswer } from '@idunn/client';

/**
 * Where local storage keeps the session key, which the daemon requires in addition to the cookie. A cookie alone is not
 * enough, because browsers also send it to other ports of this host. Local storage is private to this origin, and
 * shared by all its tabs.
 */
const STORED_AS = 'idunn.session-key';
/** If the browser denies access to storage, the login lasts only as long as the tab. */
let unstored: string | null = null;

export function sessionKey(): string | null {
  try {
    return unstored ?? localStorage.getItem(STORED_AS);
  } catch {
    return unstored;
  }
}

export function keepKey(key: string | null): void {
  try {
    if (key === null) localStorage.removeItem(STORED_AS);
    else localStorage.setItem(STORED_AS, key);
    unstored = null;
  } catch {
    unstored = key;
  }
}

export function withKey(init: RequestInit): RequestInit {
  const headers = new Headers(init.headers);
  const key = sessionKey();
  if (key !== null) headers.set('idunn-session-key', key);
  return { ...init, headers };
}

export const isLoggedOut = ({ code }: RefusalAnswer): boolean => code.startsWith('login-');

const doubts = new EventTarget();

export function noteRefusal(path: string, refusal: RefusalAnswer): void {
  if (isLoggedOut(refusal) && !path.startsWith('/v1/session')) doubts.dispatchEvent(new Event('doubt'));
}

/** Calls `check` when the daemon has refused the session, or another tab has logged in or out. */
export function onDoubt(check: () => void, signal: AbortSignal): void {
  doubts.addEventListener('doubt', check, { signal });
  addEventListener('storage', ({ key }) => (key === null || key === STORED_AS) && check(), { signal });
}
