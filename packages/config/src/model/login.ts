import { partsOf } from '../document/slots.ts';
import type { PostgresStore } from './plan.ts';

/** The placeholders that carry a database login, each with its part of the URL. */
const LOGIN_SLOTS: Readonly<Record<string, (url: URL) => string>> = {
  'state-url': (url) => url.href,
  'state-host': (url) => url.hostname.replace(/^\[|\]$/g, ''),
  'state-port': (url) => url.port || '5432',
  'state-user': (url) => decodeURIComponent(url.username),
  'state-password': (url) => decodeURIComponent(url.password),
  'state-database': (url) => decodeURIComponent(url.pathname.slice(1)),
  // libpq verifies the server if the URL names a certificate authority. State that in the mode, so that a URL which is
  // rebuilt from these placeholders still verifies.
  'state-sslmode': ({ searchParams }) => {
    if (searchParams.has('ssl-mode')) return searchParams.get('ssl-mode') ?? '';
    const [mode, authority] = [searchParams.get('sslmode'), searchParams.get('sslrootcert')];
    if (authority === 'system') return mode ?? 'verify-full';
    return mode === 'require' && authority !== null ? 'verify-ca' : (mode ?? 'prefer');
  },
};

const slotKind = (slot: string): string => slot.split(':')[0] ?? '';

export const isLoginSlot = (slot: string): boolean => Object.hasOwn(LOGIN_SLOTS, slotKind(slot));

/** The variables that give a program the login in `url`. They are secret, and must never enter a record. */
export function loginVariables({ variables }: Pick<PostgresStore, 'variables'>, url: string): Record<string, string> {
  const login = new URL(url);
  const fill = (text: string): string =>
    // The server's URL may have parameters, such as `sslmode`. The operator's parameters then follow them.
    partsOf(login.search === '' ? text : text.replace(/(\{state-url:[^}]+\})\?/, '$1&'))
      .map((part) => (typeof part === 'string' ? part : LOGIN_SLOTS[slotKind(part.slot)]?.(login)))
      .join('');
  return Object.fromEntries(Object.entries(variables).map(([name, text]) => [name, fill(text)]));
}
