// nginx-proxy keeps passwords and rules in files of its own container, where no compose file shows them. A take-over
// looks there, so that a website does not lose them (D5).
import { hash } from 'node:crypto';
import type { DeclaredRoute, ProjectDeclarations, ProjectOrder, UnreadSetting } from '@idunn/release';
import { type Call, call } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import { dropped } from '../read/declared/reading.ts';
import { allContainers, type ListedContainer, nameOf } from './plain-project.ts';
import { awaitedContainers } from './survey.ts';

const BY = 'nginx-proxy';
const PROXY_IMAGE = /(?:^|\/)(?:nginx-proxy|docker-gen)(?:[:@]|$)/;
const PROXY_MOUNT = /^(?:\/etc\/nginx\/htpasswd|\/tmp\/docker\.sock$)/;
const NOT_FOUND = 404;

const isProxy = ({ Image, Mounts }: ListedContainer): boolean =>
  PROXY_IMAGE.test(Image) || (Mounts ?? []).some(({ Destination }) => PROXY_MOUNT.test(Destination));

/** The names under which nginx-proxy looks for a route's files. The hash is of the path as it was written. */
const fileNamesOf = ({ domain, path, matchesText }: DeclaredRoute): readonly string[] => [
  `${domain}`,
  `${domain}_${hash('sha1', matchesText ? path : `${path}/`)}`,
];

/** Adds what an nginx-proxy that does not run in the new project has for its routes. A stopped proxy counts too. */
export async function withProxyFiles(
  context: ComposeContext,
  order: Pick<ProjectOrder, 'target' | 'takeOver'>,
  declared: ProjectDeclarations,
): Promise<ProjectDeclarations> {
  const isOutside = ({ by, domain, proxy }: DeclaredRoute): boolean => by === BY && domain !== null && !proxy;
  if (!declared.routes.some(isOutside) || (await awaitedContainers(context, order)).length === 0) return declared;
  const all = await allContainers(context);
  const proxies = all.ok ? all.value.filter(isProxy) : [];

  /** A file counts as present if Docker cannot tell (I10). */
  async function proxyWith(files: readonly string[]): Promise<ListedContainer | undefined> {
    for (const proxy of proxies) {
      for (const path of files) {
        const request: Call = {
          method: 'HEAD',
          path: `/containers/${proxy.Id}/archive`,
          query: { path },
          allow: [NOT_FOUND],
        };
        const answer = await call(context.engine.socket, request, async (one) => one.resume().statusCode);
        if (!answer.ok || answer.value !== NOT_FOUND) return proxy;
      }
    }
    return undefined;
  }

  const [routes, unread]: [DeclaredRoute[], UnreadSetting[]] = [[], [...declared.unread]];
  for (const route of declared.routes) {
    const names = isOutside(route) ? fileNamesOf(route) : [];
    const hasPassword = await proxyWith(names.map((name) => `/etc/nginx/htpasswd/${name}`));
    routes.push(hasPassword ? { ...route, protections: [...route.protections, { kind: 'htpasswd' }] } : route);
    const rules = names.flatMap((name) => [name, `${name}_location`, `${name}_location_override`]);
    const withRules = await proxyWith(rules.map((name) => `/etc/nginx/vhost.d/${name}`));
    const text =
      withRules && `${nameOf(withRules)} has rules for ${route.domain} in vhost.d, which Idunn does not read.`;
    if (text) unread.push(dropped([BY, 'vhost.d', `${route.domain}`], text));
  }
  if (proxies.length === 0) {
    const text = 'Docker has no nginx-proxy any more, so Idunn cannot tell whether it had passwords for this project.';
    unread.push(dropped([BY, 'htpasswd'], text));
  }
  return { ...declared, routes, unread };
}
