import type { Person, SessionAnswer } from '@idunn/client';
import { createContext, useContext } from 'react';
import { coveringApp } from './live/index.ts';

export type PageSession = Omit<SessionAnswer, 'schema'>;

export const SessionContext = createContext<PageSession | null>(null);

/** The logged-in user's session; `null` until the daemon has confirmed it. */
export const useSession = (): PageSession | null => useContext(SessionContext);

/** Only chooses which buttons the page offers. The daemon checks each request itself. */
export function mayOperate(session: PageSession | null, target?: string): boolean {
  const stewards = target === undefined ? [] : [target, coveringApp(target) ?? target].map((one) => `steward:${one}`);
  return session?.roles.some((role) => role === 'operate' || stewards.includes(role)) ?? false;
}

/** A person with only some services may not read what concerns the machines or all services. */
export const seesAll = (session: PageSession | null): boolean => !session?.person?.services;

export const accessText = ({ role, services }: Pick<Person, 'role' | 'services'>): string =>
  `${role} of ${services ? services.join(', ') || 'no service' : 'all services'}`;
