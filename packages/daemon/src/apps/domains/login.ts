// Makes a website, or the previews of a service, require a person who has logged in at the dashboard.

import type { Requester } from '@idunn/authority';
import type { RouteChange, SetLoginRequest } from '@idunn/client';
import { type BindingDocument, isUnderPrefix, placesOfBinding, refusedCell, withPreviewLogin } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { PROVIDER_KEY, type ProviderRecord } from '../../access/page/record.ts';
import { loginOrigin } from '../../access/visits/admitted.ts';
import { applyEdit } from './apply.ts';
import type { DomainDeps } from './list.ts';
import { providerNotes } from './login-notes.ts';
import { protect, readSubject } from './protect.ts';
import { refuseUnsupported } from './routed.ts';

type Login = { open: string[] } | undefined;

const openNote = (open: readonly string[]): string[] =>
  open.length === 0 ? [] : [`Everybody can reach ${open.join(', ')} and the paths below.`];

const entryOf = (login: Login, body: Readonly<Record<string, string>> = {}) =>
  login ? { kind: 'login.required', body: { ...body, open: login.open.join(', ') } } : { kind: 'login.removed', body };

export async function setLogin(
  deps: DomainDeps,
  target: string,
  { login: wanted, website: typed, previews, deploys = true }: SetLoginRequest,
  by: Requester,
): Promise<Outcome<RouteChange>> {
  const subject = await readSubject(deps, target, typed, wanted !== null);
  if (!subject.ok) return subject;
  const { bound, website, title, callers } = subject.value;
  // People type `/hooks/` and `/hooks/*` for the same thing.
  const login = wanted ? { open: [...new Set(wanted.open.map((path) => path.replace(/\/\*?$/, '')))] } : undefined;
  const origin = await loginOrigin(deps.context);
  const why = login && whyNoLogin(bound, origin);
  if (why) return why;
  if (previews) return setPreviewLogin(deps, bound, login, by);
  if (login === undefined) {
    const notes = [website.login ? `Visitors of ${title} no longer log in.` : `No login is saved for ${title}.`];
    return protect(deps, subject.value, { settings: { login }, entry: entryOf(login), notes, deploys, by });
  }

  const { prefixes = [''] } = website;
  const outside = login.open.find((path) => !prefixes.some((prefix) => isUnderPrefix(path, prefix)));
  if (outside !== undefined) {
    const remedy = `Give the path as visitors see it, such as ${prefixes[0]}${outside}.`;
    return refused(refusal('request-invalid', `${outside} is no path of ${title}.`, { remedy }));
  }
  const closed = website.login?.open.filter((path) => !login.open.includes(path)) ?? [];
  const provider = (await deps.context.store.get(PROVIDER_KEY))?.value as ProviderRecord | undefined;
  const notes = [
    `Visitors of ${title} now log in at ${origin}. Only people who may see ${target} there get in.`,
    ...openNote(login.open),
    ...(closed.length > 0 ? [`No longer open: ${closed.join(', ')}.`] : []),
    ...(website.password ? ['The login replaces the password.'] : []),
    ...(website.tls ? [] : ['Without HTTPS, browsers send the login’s cookie unencrypted.']),
    ...callers.map((caller) => `${caller} has a link to ${target}, and reaches only its open paths.`),
    ...providerNotes(provider?.issuer, { ...website, login }),
  ];
  const settings = { login, password: undefined };
  return protect(deps, subject.value, { settings, entry: entryOf(login), notes, deploys, by });
}

function whyNoLogin({ binding }: BindingDocument, origin: string | null): Outcome<never> | null {
  const cell = refusedCell('login', placesOfBinding(binding));
  if (cell !== null) return refuseUnsupported(`${binding.target} cannot require a login where it runs.`, cell.wayOut);
  if (origin !== null) return null;
  const remedy = 'Run idunn dashboard domain NAME first. Or ask for a password: idunn password set.';
  return refused(
    refusal('dashboard-domain-needed', 'Visitors log in at the dashboard, which has no domain.', { remedy }),
  );
}

/** Production does not change, so nothing is deployed. */
async function setPreviewLogin(
  deps: DomainDeps,
  bound: BindingDocument,
  login: Login,
  by: Requester,
): Promise<Outcome<RouteChange>> {
  const { target, previews } = bound.binding;
  if (previews === undefined)
    return refuseUnsupported(`${target} has no previews.`, `Add [previews] to its binding: idunn edit ${target}`);
  const text = withPreviewLogin(bound.document.text, login);
  const history = text === bound.document.text ? [] : [entryOf(login, { for: 'previews' })];
  const applied = await applyEdit(deps, bound, { text, history, deploys: false, by });
  if (!applied.ok) return applied;
  const notes = [
    login
      ? `The previews of ${target} require a login instead of their password.`
      : `The previews of ${target} ask for their password, unless production requires a login.`,
    ...openNote(login?.open ?? []),
    'A preview that exists changes with its next deployment.',
  ];
  return ok({ schema: 'idunn.route-change/v1', target, notes, dns: [], deployment: null });
}
