// Sets who may visit a website: by a password, and by a list of allowed addresses.

import type { Requester } from '@idunn/authority';
import type { RouteChange, SetAllowedRequest, SetPasswordRequest } from '@idunn/client';
import { type BindingDocument, type BindingWebsite, boundWebsites, isProtected, withWebsite } from '@idunn/config';
import { loginDigest, loginHash } from '@idunn/drivers';
import { type Outcome, ok } from '@idunn/kernel';
import { closeBypasses } from '../../projects/websites/bypasses.ts';
import { protectStagings } from '../staging/protection.ts';
import { applyEdit, othersThan, type RouteEdit } from './apply.ts';
import { callersOf } from './edit.ts';
import { findWebsite } from './find-website.ts';
import type { DomainDeps } from './list.ts';
import { unprotectedNote } from './notes.ts';
import { readRouted } from './routed.ts';
import { hasSetupPassword } from './setup-user.ts';

interface Subject {
  readonly bound: BindingDocument;
  readonly website: BindingWebsite;
  /** What the notes call it: the service, or one of its several websites. */
  readonly title: string;
  /** The services that call it. Links lead only to the first website. */
  readonly callers: readonly string[];
}

interface Protection extends Pick<RouteEdit, 'deploys' | 'by'> {
  readonly settings: Pick<BindingWebsite, 'password' | 'login' | 'allow'>;
  readonly entry: RouteEdit['history'][number];
  readonly notes: readonly string[];
}

export async function readSubject(
  deps: DomainDeps,
  target: string,
  typed: string | undefined,
  isAdded: boolean,
): Promise<Outcome<Subject>> {
  const bound = await readRouted(deps, target, isAdded ? 'password' : null);
  if (!bound.ok) return bound;
  const { binding } = bound.value;
  const website = findWebsite(binding, typed);
  if (!website.ok) return website;
  const others = othersThan(deps, target).map((other) => other.binding);
  return ok({
    bound: bound.value,
    website: website.value,
    title: boundWebsites(binding).length > 1 ? `the website ${website.value.name} of ${target}` : target,
    callers: website.value.key === null ? callersOf(binding, others) : [],
  });
}

export async function protect(
  deps: DomainDeps,
  { bound, website }: Subject,
  { settings, entry, notes, ...edit }: Protection,
): Promise<Outcome<RouteChange>> {
  const { binding, document } = bound;
  const { target } = binding;
  const isFirstProtection = !isProtected(website) && isProtected(settings);
  const closed = isFirstProtection ? await closeBypasses(deps, bound, website) : null;
  const text = withWebsite(closed?.text ?? document.text, website.key, settings);
  const body = { ...entry.body, ...(website.key !== null && { website: website.key }) };
  const applied = await applyEdit(deps, bound, {
    ...edit,
    text,
    history: text === document.text ? [] : [{ ...entry, body }],
  });
  if (!applied.ok) return applied;

  // Whoever protects "the service" must learn which of its websites stay open.
  const websites = boundWebsites(binding).map((one) => (one.key === website.key ? { ...one, ...settings } : one));
  const others = websites.filter(({ key }) => key !== website.key);
  const otherNotes = Object.values(settings).some(Boolean)
    ? others.filter((one) => !isProtected(one)).map((one) => unprotectedNote(target, one, websites))
    : others.filter(isProtected).map(({ name }) => `The website ${name} stays protected.`);
  const stagingNotes = Object.values(settings).some(Boolean) ? await protectStagings(deps, bound, websites, edit) : [];
  return ok({
    schema: 'idunn.route-change/v1',
    target,
    notes: [...notes, ...(closed?.notes ?? []), ...otherNotes, ...stagingNotes],
    dns: [],
    deployment: applied.value,
  });
}

/** Removes the setup password of a catalogue's app from all these websites at once. */
async function openApp(
  deps: DomainDeps,
  bound: BindingDocument,
  websites: readonly BindingWebsite[],
  edit: Pick<RouteEdit, 'deploys' | 'by'>,
): Promise<Outcome<RouteChange>> {
  const { target } = bound.binding;
  const text = websites.reduce(
    (edited, { key }) => withWebsite(edited, key, { password: undefined }),
    bound.document.text,
  );
  const applied = await applyEdit(deps, bound, { ...edit, text, history: [{ kind: 'password.removed', body: {} }] });
  if (!applied.ok) return applied;
  const notes = [`Removed the setup password of ${target}.`];
  return ok({ schema: 'idunn.route-change/v1', target, notes, dns: [], deployment: applied.value });
}

export async function setPassword(
  deps: DomainDeps,
  target: string,
  { login, website: typed, deploys = true }: SetPasswordRequest,
  by: Requester,
): Promise<Outcome<RouteChange>> {
  const subject = await readSubject(deps, target, typed, login !== null);
  if (!subject.ok) return subject;
  const { website, title, callers } = subject.value;
  const opensApp =
    login === null && typed === undefined && (website.password === undefined || hasSetupPassword(website));
  const closed = opensApp ? boundWebsites(subject.value.bound.binding).filter(hasSetupPassword) : [];
  if (closed.length > 0) return openApp(deps, subject.value.bound, closed, { deploys, by });
  if (login === null) {
    const flag = website.key === null ? '' : ` --website ${website.key}`;
    const notes = [website.password ? `Removed the password of ${title}.` : `No password is saved for ${title}.`];
    if (website.login) notes.push(`Its login stays. To remove that: idunn domain login ${target}${flag} --off`);
    const entry = { kind: 'password.removed', body: {} };
    return protect(deps, subject.value, { settings: { password: undefined }, entry, notes, deploys, by });
  }

  const { user } = login;
  const salt = deps.context.machine.ids.fresh('salt').slice('salt-'.length);
  const password = { user, hash: await loginHash(loginDigest(`${user}:${login.password}`), salt) };
  const notes = [
    `Saved the password of ${title}. The user name is ${user}.`,
    ...(website.login ? ['The password replaces the login.'] : []),
    ...(website.tls ? [] : ['Without HTTPS, browsers send it unencrypted.']),
    ...callers.map((caller) => `${caller} has a link to ${target}, and needs the password too.`),
  ];
  const entry = { kind: 'password.set', body: { user } };
  return protect(deps, subject.value, { settings: { password, login: undefined }, entry, notes, deploys, by });
}

export async function setAllowed(
  deps: DomainDeps,
  target: string,
  { allow: wanted, website: typed, deploys = true }: SetAllowedRequest,
  by: Requester,
): Promise<Outcome<RouteChange>> {
  const subject = await readSubject(deps, target, typed, wanted !== null);
  if (!subject.ok) return subject;
  const { website, title, callers } = subject.value;
  if (wanted === null) {
    const stays = website.password ? ' Its password stays.' : website.login ? ' Its login stays.' : '';
    const notes = [`Every address may now reach ${title}.${stays}`];
    const entry = { kind: 'allow.removed', body: {} };
    return protect(deps, subject.value, { settings: { allow: undefined }, entry, notes, deploys, by });
  }

  const allow = [...new Set(wanted)];
  const dropped = website.allow?.filter((one) => !allow.includes(one)) ?? [];
  const notes = [
    `Only ${allow.join(', ')} may now reach ${title}.`,
    ...(dropped.length > 0 ? [`No longer on the list: ${dropped.join(', ')}.`] : []),
    ...callers.map((caller) => `${caller} has a link to ${target}, so the list needs its address too.`),
  ];
  const entry = { kind: 'allow.set', body: { addresses: allow.join(', ') } };
  return protect(deps, subject.value, { settings: { allow }, entry, notes, deploys, by });
}
