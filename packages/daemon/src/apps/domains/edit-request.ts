// Turns a request to add or remove addresses into the binding's new text.

import { dirname } from 'node:path';
import type { ChangeDomainsRequest } from '@idunn/client';
import {
  type AnyPlan,
  type Binding,
  type BindingDocument,
  boundWebsites,
  parseBinding,
  runtimeHas,
  websitesOf,
  withoutWebsite,
} from '@idunn/config';
import { freePort, portsOf } from '@idunn/init';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { addressesOf, hasAddress, parseAddress, type TypedAddress } from './address.ts';
import { findDestination, surveyLive } from './destination.ts';
import { domainsIn, withDomains, withName } from './edit.ts';
import { findWebsite, websitesNamed } from './find-website.ts';
import { invalid } from './invalid.ts';
import type { DomainDeps } from './list.ts';
import { domainOf, twinOf } from './name.ts';
import { assumedPorts, releasingWebsites, withReleasedPorts } from './published-ports.ts';
import { type WebsiteEditContext, withAddress, withoutAddress } from './website-edit.ts';

export interface RequestedEdit {
  readonly edited: BindingDocument;
  /** The domains that the request names, with the ones that redirect to them. The binding may have had them before. */
  readonly added: readonly string[];
  /** What becomes of the published ports that websites give up. */
  readonly portNotes: readonly string[];
}

type Step = (setting: WebsiteEditContext) => Outcome<string>;

export async function requestedEdit(
  deps: DomainDeps,
  { bound, others, live }: { bound: BindingDocument; others: readonly Binding[]; live: AnyPlan | undefined },
  request: ChangeDomainsRequest,
): Promise<Outcome<RequestedEdit>> {
  const { binding } = bound;
  const { add = [], remove = [], redirect = false, stripPrefix, health, to } = request;
  const needsDestination = add.length > 0 && (to !== undefined || (hasWebsites(binding) && !binding.route));
  if (!needsDestination && (stripPrefix || health !== undefined))
    return invalid('A prefix or a health path needs the container that it is for.', 'Add --to SERVICE:PORT.');
  const destination = needsDestination ? await findDestination(deps, binding, live, to) : ok(null);
  if (!destination.ok) return destination;

  const liveNames = websitesOf(live?.route).flatMap(({ names }) => names);
  const steps: Step[] = remove.map((typed) => (setting) => removal(setting, typed, binding, liveNames));
  const added = new Set<string>();
  for (const typed of add) {
    const address = to === undefined ? firstWebsiteAddress(binding, typed) : parseAddress(typed);
    if (!address.ok) return address;
    const { value } = address;
    // With `redirect`, the first of a pair such as `example.com` and `www.example.com` decides which one redirects.
    if ('name' in value && value.prefix === '' && added.has(value.name)) continue;
    if ('name' in value) for (const name of redirect ? [value.name, twinOf(value.name)] : [value.name]) added.add(name);
    const addition = destination.value && { ...destination.value, redirect, stripPrefix, health };
    steps.push((setting) =>
      addition ? withAddress(setting, value, addition) : withFirstDomain(setting, value, redirect),
    );
  }

  // If a request replaces a website's only domain, the addition runs first, so that the website keeps its port and TLS.
  const isReplacement = remove.length > 0 && add.length > 0 && !remove.some((typed) => add.includes(typed));
  let edited = bound;
  const directory = dirname(bound.document.file);
  let localPort = await freePort(directory);
  for (const step of isReplacement ? [...steps.slice(remove.length), ...steps.slice(0, remove.length)] : steps) {
    const isTaken = boundWebsites(edited.binding).some(({ listen }) => listen.port === localPort);
    if (isTaken) localPort = await freePort(directory, localPort + 1);
    const text = step({ bound: edited, others, localPort });
    const parsed = text.ok ? parseBinding(text.value, bound.document.file) : text;
    if (!parsed.ok) return parsed;
    edited = parsed.value;
  }
  const closed = await closeReleasedPorts(deps, binding, edited, live);
  return closed.ok ? ok({ ...closed.value, added: [...added] }) : closed;
}

async function closeReleasedPorts(
  deps: DomainDeps,
  before: Binding,
  edited: BindingDocument,
  live: AnyPlan | undefined,
): Promise<Outcome<Omit<RequestedEdit, 'added'>>> {
  const released = releasingWebsites(before, edited.binding);
  if (released.length === 0) return ok({ edited, portNotes: [] });
  // Files that cannot be read must not stop a removal, because the website may be their fault. The grants stand in.
  const survey = await surveyLive(deps, before, live);
  const filePorts = survey.ok ? portsOf(survey.value.services) : assumedPorts(before, released);
  const { text, notes } = withReleasedPorts(before, edited, filePorts);
  const parsed = parseBinding(text, edited.document.file);
  return parsed.ok ? ok({ edited: parsed.value, portNotes: notes }) : parsed;
}

const hasWebsites = ({ workload }: Binding): boolean => runtimeHas(workload, 'several-websites');

/** Without a destination, a path is dropped, because it is part of a pasted URL. */
function firstWebsiteAddress(binding: Binding, typed: string): Outcome<TypedAddress> {
  const [name, address] = [domainOf(typed), parseAddress(typed)];
  if (hasWebsites(binding) && address.ok && 'listen' in address.value)
    return invalid('A port needs the container that it leads to.', 'Add --to SERVICE:PORT.');
  return name.ok ? ok({ name: name.value, prefix: '' }) : name;
}

function withFirstDomain(
  { bound, others }: WebsiteEditContext,
  address: TypedAddress,
  redirect: boolean,
): Outcome<string> {
  const { target, route } = bound.binding;
  if ('listen' in address) return ok(bound.document.text);
  const holder = addressesOf(bound.binding).get(address.name + (route?.prefixes?.[0] ?? ''))?.website;
  if (holder !== undefined && holder.key !== null) {
    const remedy = `To lead it to another container, add --to SERVICE:PORT.`;
    return refused(
      refusal('domain-taken', `${address.name} belongs to the website ${holder.name} of ${target}.`, { remedy }),
    );
  }
  return ok(withDomains(bound, withName(domainsIn(route), address.name, redirect), others, 0));
}

/** `typed` is an address, or a website. `before` is the binding as the request found it. */
function removal(
  setting: WebsiteEditContext,
  typed: string,
  before: Binding,
  liveNames: readonly string[],
): Outcome<string> {
  const { binding, document } = setting.bound;
  const websites = boundWebsites(binding);
  const known = [...new Set([...boundWebsites(before).flatMap(({ names }) => names), ...liveNames])];
  const parsed = parseAddress(typed, known);
  if (!parsed.ok) {
    if (!hasWebsites(binding) || websitesNamed(binding, typed).length === 0) return parsed;
    const website = findWebsite(binding, typed);
    if (!website.ok) return website;
    const { key } = website.value;
    return ok(
      key === null
        ? withDomains(setting.bound, new Map(), setting.others, setting.localPort, { movesPaths: false })
        : withoutWebsite(document.text, key),
    );
  }

  // With one website, a path is only part of a pasted URL, unless it is one of several prefixes.
  const isPasted =
    websites.length === 1 && !(hasWebsites(binding) && websites.some((one) => hasAddress(one, parsed.value)));
  const address = 'name' in parsed.value && isPasted ? { ...parsed.value, prefix: '' } : parsed.value;
  const holders = websites.filter((website) => hasAddress(website, address));
  const isBare = 'name' in address && address.prefix === '';
  const [holder, ...more] =
    holders.length === 0 && isBare ? websites.filter(({ names }) => names.includes(address.name)) : holders;
  if (holder !== undefined && more.length === 0) return withoutAddress(setting, holder, address);
  // It may have been removed before, by an earlier request that is not live yet, or with the name that it redirects to.
  const isGone =
    'name' in address && known.includes(address.name) && !websites.some(({ names }) => names.includes(address.name));
  if (isGone) return ok(document.text);

  const choices = websites.length > 1 ? [...addressesOf(binding).keys()] : known;
  const shown = 'name' in address ? address.name + address.prefix : typed;
  return invalid(
    holder === undefined ? `${shown} is not a domain of ${binding.target}.` : `${shown} has several paths.`,
    choices.length === 0 ? 'It has none, so nothing is left to do.' : `Name one of ${choices.join(', ')}.`,
  );
}
