// Finds the container and port that `idunn domain add --to` means.

import {
  type AnyPlan,
  type Binding,
  type BindingWebsite,
  boundWebsites,
  containersOf,
  pinnedRef,
  serviceOf,
} from '@idunn/config';
import { portsOf } from '@idunn/init';
import { type Outcome, ok } from '@idunn/kernel';
import { websitesNamed } from './find-website.ts';
import { invalid } from './invalid.ts';
import type { DomainDeps } from './list.ts';
import { destinationOf } from './website-views.ts';

export interface WebsiteDestination {
  /** `SERVICE:PORT`. It lacks the port only if that is the first website's, which Idunn finds in the container. */
  readonly to: string;
  /** Whether a website of the binding leads there. */
  readonly isOf: (website: BindingWebsite) => boolean;
  /** The text that the user typed. Among several websites that lead there, the one with this name comes first. */
  readonly typed: string | undefined;
}

/** Reads the compose file of the live commit, or else of the newest. */
export const surveyLive = ({ hosts, signal }: DomainDeps, { target }: Binding, live: AnyPlan | undefined) =>
  hosts.local.release.surveyProject({ target, ...(live && { ref: pinnedRef(live) }) }, signal);

/** `typed` is `SERVICE:PORT`, a service whose port is clear, or a website. Without it, only one may be possible. */
export async function findDestination(
  deps: DomainDeps,
  binding: Binding,
  live: AnyPlan | undefined,
  typed: string | undefined,
): Promise<Outcome<WebsiteDestination>> {
  const leadingTo = (to: string): Outcome<WebsiteDestination> =>
    ok({ to, typed, isOf: (website) => destinationOf(website, live) === to });
  const [, service = typed, port] = /^(.+):(\d+)$/.exec(typed ?? '') ?? [];
  const running = containersOf(live?.launch).map(({ name }) => name);
  if (port !== undefined && running.includes(service ?? '')) return leadingTo(`${service}:${Number(port)}`);

  const ofService = boundWebsites(binding).filter((one) => serviceOf(destinationOf(one, live) ?? '') === typed);
  const named = typed === undefined || port !== undefined ? [] : [...websitesNamed(binding, typed), ...ofService];
  const [known, ...others] = new Set(named.map((website) => destinationOf(website, live)));
  if (known !== undefined && others.length === 0) return leadingTo(known);
  if (known !== undefined)
    return invalid(`${typed} has websites on several ports.`, `Name one: ${toFlags([known, ...others])}`);

  const survey = await surveyLive(deps, binding, live);
  const services = survey.ok ? survey.value.services.filter(({ isOneOff }) => !isOneOff) : [];
  // If the files cannot be read yet, planning checks the service later.
  if (services.length === 0 && port !== undefined) return leadingTo(`${service}:${Number(port)}`);
  if (!survey.ok) return survey;

  const names = services.map(({ name }) => name);
  const choices = portsOf(services).map((choice) => `${choice.service}:${choice.port}`);
  const chosen = service ?? (names.length === 1 ? names[0] : undefined);
  if (chosen === undefined) {
    const remedy = `Say which container gets the requests: ${toFlags(choices.length > 0 ? choices : ['SERVICE:PORT'])}`;
    return invalid(`${binding.target} has no website yet.`, remedy);
  }
  if (!names.includes(chosen) && names.length > 0)
    return invalid(
      `${binding.target} has no service ${chosen} that keeps running.`,
      `Name one of ${names.join(', ')}.`,
    );
  if (port !== undefined) return leadingTo(`${chosen}:${Number(port)}`);

  // What the file tells another proxy says which of a container's ports speaks HTTP.
  const declared = survey.value.declared?.routes.flatMap((one) => (one.port ? `${one.service}:${one.port}` : [])) ?? [];
  const [ports = []] = [declared, choices]
    .map((all) => [...new Set(all.filter((one) => serviceOf(one) === chosen))])
    .filter((found) => found.length > 0);
  if (ports[0] === undefined)
    return invalid(
      `The compose file names no port of ${chosen}.`,
      `Name the port on which it listens in its container, which is usually its image’s EXPOSE: --to ${chosen}:PORT`,
    );
  if (ports.length === 1) return leadingTo(ports[0]);
  return invalid(`The compose file names several ports of ${chosen}.`, `Name one: ${toFlags(ports)}`);
}

const toFlags = (choices: readonly (string | undefined)[]): string => choices.map((to) => `--to ${to}`).join(' or ');
