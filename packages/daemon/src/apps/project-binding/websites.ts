// Writes the websites that the operator has confirmed into a project's binding.
import {
  type BindingDocument,
  type BindingWebsite,
  boundWebsites,
  freeWebsiteName,
  type ListenAddress,
  parseBinding,
  type WebsiteSettings,
  withWebsite,
} from '@idunn/config';
import { tableText } from '@idunn/config/toml';
import { loginDigest, loginHash } from '@idunn/drivers';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ChangeProjectRequest, ProposedWebsite } from '@idunn/schemas';
import { othersThan } from '../domains/apply.ts';
import { ensureAuthority } from '../domains/authority.ts';
import { whyTaken } from '../domains/change.ts';
import { publicAddresses } from '../domains/edit.ts';
import type { DraftDeps } from '../new-service/draft.ts';
import { removedBindings } from '../removal/addresses.ts';
import type { ProjectMachine } from './machine.ts';

const LOOPBACK = '127.0.0.1';
const ACME = { acme: true } as const;

type Context = DraftDeps['context'];

/**
 * Adds the request's websites to `changed`, which is the text of `before` with the rest of the request. A binding that
 * has websites already stays as it is, so that a script may repeat its first `up`.
 */
export async function withProposedWebsites(
  { context, machine }: { readonly context: Context; readonly machine: ProjectMachine },
  before: BindingDocument,
  changed: string,
  { websites = [], route: { avoid = [] } = {} }: ChangeProjectRequest,
): Promise<Outcome<string>> {
  if (websites.length === 0) return ok(changed);
  const parsed = parseBinding(changed, before.document.file);
  if (!parsed.ok) return parsed;
  const { binding } = parsed.value;
  const existing = boundWebsites(binding);
  if (before.binding.route !== undefined) {
    const missing = websites.find((website) => !existing.some((one) => covers(one, website)));
    return missing === undefined ? ok(changed) : refuseAddition(binding.target, missing);
  }
  if (binding.route?.protocol !== 'http') {
    const reason = `${binding.target} has no first website that speaks HTTP, so it can have no others.`;
    return refused(refusal('route-feature-unsupported', reason, { remedy: 'Name one website only.' }));
  }
  const others = othersThan({ context }, binding.target).map((other) => other.binding);
  const https = publicAddresses(binding, others);
  const names = existing.map(({ name }) => name);
  const used = existing.map(({ listen }) => listen.port);
  const ports = new Map<string, ListenAddress>();

  async function unusedPort(): Promise<number> {
    let free = await machine.freePort();
    while ([...used, ...avoid].includes(free)) free = await machine.freePort(free + 1);
    return free;
  }

  async function portOf({ site, listen }: ProposedWebsite): Promise<ListenAddress> {
    const { host = LOOPBACK, port, mayMove = false } = listen ?? {};
    const stays = port !== undefined && !used.includes(port) && (!mayMove || (await machine.freePort(port)) === port);
    const free = stays ? port : await unusedPort();
    used.push(free);
    ports.set(site, { host, port: free });
    return { host, port: free };
  }

  let text = changed;
  for (const [at, website] of websites.entries()) {
    const isFirst = at === 0;
    const { to, site, prefixes } = website;
    if (isFirst && website.names.length === 0) ports.set(site, binding.route.listen);
    const address = website.names.length > 0 ? https : { listen: ports.get(site) ?? (await portOf(website)) };
    const key = isFirst ? null : freeWebsiteName(to, names);
    if (key !== null) names.push(key);
    const settings: WebsiteSettings = {
      to,
      ...address,
      ...(website.names.length > 0 && { names: website.names }),
      ...(website.names.length > 0 && !isFirst && { tls: ACME }),
      ...(website.nameRedirects && { name_redirects: website.nameRedirects }),
      ...(prefixes.length > 0 && { prefixes }),
      ...(website.matchesText && { match_as_text: true }),
      ...(website.stripsPrefix && { strip_prefix: true }),
      ...(website.addsPrefix && { add_prefix: website.addsPrefix }),
      ...(website.allow && { allow: website.allow }),
      ...(website.passwordFor && { password: await unknownPassword(context) }),
    };
    text = withWebsite(text, key, settings);
    // The first website gets the same header as from `idunn domain add`, which the manual's examples edit.
    if (isFirst && website.names.length > 0) text = `${text.trimEnd()}\n${tableText('route.tls', ACME)}`;
  }
  return ok(text);
}

function refuseAddition(target: string, { to, names: [name = 'ADDRESS'], prefixes }: ProposedWebsite): Outcome<never> {
  const remedy = `Run idunn domain add ${target} ${name}${prefixes[0] ?? ''} --to ${to}`;
  return refused(refusal('request-invalid', `${target} has websites, and only its first up adds several.`, { remedy }));
}

/** A website that was named without a domain or a port may have got one since. */
const covers = (bound: BindingWebsite, { to, names, prefixes }: ProposedWebsite): boolean =>
  `${bound.to}:`.startsWith(`${to}:`) &&
  names.every((name) => bound.names.includes(name)) &&
  prefixes.every((prefix) => bound.prefixes?.includes(prefix));

/** A login that nobody has. It keeps a website closed until the operator sets a password. */
async function unknownPassword({ machine: { ids } }: Context) {
  const random = (): string => ids.fresh('salt').slice('salt-'.length);
  return { user: 'nobody', hash: await loginHash(loginDigest(random()), random()) };
}

/** Checks that the domains which `text` adds are free, and can get certificates. Returns those domains. */
export async function claimDomains(
  context: Context,
  before: BindingDocument,
  text: string,
  agreeToTerms: boolean,
): Promise<Outcome<readonly string[]>> {
  const after = parseBinding(text, before.document.file);
  if (!after.ok) return after;
  const namesOf = ({ binding }: BindingDocument) => new Set(boundWebsites(binding).flatMap(({ names }) => names));
  const added = [...namesOf(after.value)].filter((name) => !namesOf(before).has(name));
  if (added.length === 0) return ok([]);
  const { target } = before.binding;
  const leftBehind = await removedBindings(context, target);
  const others = othersThan({ context }, target).flatMap((other) => (leftBehind.includes(other) ? [] : other.binding));
  const claimed =
    (await whyTaken({ context }, before.binding, after.value.binding, others)) ??
    (await ensureAuthority(context.fleet, agreeToTerms));
  return claimed.ok ? ok(added) : claimed;
}
