// Finds the login or list of addresses with which a proxy guards a compose service. The translation has no such proxy,
// so the service's route begins closed (D5).

import { posix } from 'node:path';
import {
  ADDRESS_LISTS,
  CADDY_GUARD,
  definedMiddlewares,
  LOGINS,
  listIn,
  mayProtect,
  resolveMiddlewares,
} from '@idunn/config';
import { isWithin } from '@idunn/kernel';
import { PROXY_SETTINGS } from '../declared/files.ts';
import type { Facts } from '../facts.ts';
import type { Proposal } from '../model.ts';
import { isProxy } from './roles.ts';
import type { ComposeService } from './service.ts';

const TRAEFIK_GUARDS = [...LOGINS, ...ADDRESS_LISTS];

const labelsOf = ({ labels }: ComposeService) =>
  [...labels].map(([key, { text }]) => [key.toLowerCase(), text] as const);

const wordsIn = (text: string): readonly string[] => text.toLowerCase().replaceAll(/#.*/g, '').match(/\w+/g) ?? [];
const isGuard = (word: string): boolean => CADDY_GUARD.test(word) || TRAEFIK_GUARDS.includes(word);

/** The middlewares of the service's routers and of the entry points count. Those of other routers do not. */
function byTraefik(service: ComposeService, all: readonly ComposeService[]): boolean {
  const ofRouters = labelsOf(service).filter(([key]) => /^traefik\.http\.routers\.[^.]+\.middlewares/.test(key));
  const ofEntryPoints = all
    .filter(isProxy)
    .flatMap(({ command = [] }) => command.flatMap(({ text }) => /\.http\.middlewares=(\S+)/i.exec(text)?.[1] ?? []));
  const names = [...ofRouters.map(([, value]) => value), ...ofEntryPoints].flatMap(listIn);
  return resolveMiddlewares(names, definedMiddlewares(all.flatMap(labelsOf))).some(({ name, kind }) =>
    kind === null ? mayProtect(name) : TRAEFIK_GUARDS.includes(kind),
  );
}

const byOtherLabels = (service: ComposeService): boolean =>
  service.environment.get('NETWORK_ACCESS')?.text === 'internal' ||
  labelsOf(service).some(([key, value]) => {
    if (key.endsWith('.ssl_verify_client')) return value !== 'off';
    if (key.startsWith('traefik.frontend.')) return /auth|whitelist/.test(key);
    if (!key.startsWith('caddy')) return false;
    return /\.\d*_?import/.test(key) ? mayProtect(value) : wordsIn(`${key} ${value}`).some(isGuard);
  });

/** Traefik's static settings name the middlewares of an entry point as `NAME@PROVIDER`. */
const guardsEntryPoint = (text: string): boolean =>
  ['entrypoints', 'middlewares'].every((word) => wordsIn(text).includes(word)) &&
  !wordsIn(text).includes('routers') &&
  (text.match(/[\w-]+@(?:file|docker)\b/g) ?? []).some(mayProtect);

/** A guard anywhere in a proxy's own files counts. For a service with its own router, only an entry point's does. */
function byProxyFiles(service: ComposeService, all: readonly ComposeService[], { texts }: Facts): boolean {
  const hasRouter = labelsOf(service).some(([key]) => key.startsWith('traefik.http.routers.'));
  return all
    .filter(isProxy)
    .flatMap(({ mounts }) => mounts)
    .some(({ source, target }) => {
      const top = posix.join(source.text, '.');
      // A proxy also mounts the pages that it serves, and their code may have any word.
      const files = texts.filter(({ path }) => path === top || (isWithin(path, top) && PROXY_SETTINGS.test(path)));
      if (files.some(({ text }) => guardsEntryPoint(text))) return true;
      if (hasRouter) return false;
      // A Caddyfile that Git does not track is unread, and often holds a password.
      if (files.length === 0) return /htpasswd|Caddyfile|^\/etc\/caddy\/?$/.test(target);
      return files.some(({ text }) => wordsIn(text).some(isGuard));
    });
}

export function withProtection(
  proposal: Proposal,
  service: ComposeService,
  all: readonly ComposeService[],
  facts: Facts,
): Proposal {
  const { route = 'http' } = proposal.wiring ?? {};
  const isGuarded = byTraefik(service, all) || byOtherLabels(service) || byProxyFiles(service, all, facts);
  return route === 'http' && isGuarded ? closed(proposal) : proposal;
}

export function closed(proposal: Proposal): Proposal {
  const { target, wiring, doubts } = proposal;
  const what = `a proxy may keep visitors out of ${target}, so its route admits only this machine`;
  const remedy =
    `Run idunn password set ${target}, and then idunn domain allow ${target} --everyone. ` +
    `Or name who may visit: idunn domain allow ${target} ADDRESS.`;
  return { ...proposal, wiring: { ...wiring, isClosed: true }, doubts: [{ what, remedy }, ...doubts] };
}
