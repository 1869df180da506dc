import { createContext, useContext } from 'react';

export interface PageSession {
  readonly actor: string;
  readonly tenant: string;
  readonly roles: readonly string[];
  readonly expiresAt: string;
}

export const SessionContext = createContext<PageSession | null>(null);

/** The logged-in user's session; `null` until the daemon has confirmed it. */
export const useSession = (): PageSession | null => useContext(SessionContext);

/** Only chooses which buttons the page offers. The daemon checks each request itself. */
export const mayOperate = (session: PageSession | null, target?: string): boolean =>
  session?.roles.some((role) => role === 'operate' || (target !== undefined && role === `steward:${target}`)) ?? false;
