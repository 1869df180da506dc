// Takes the containers that the binding leaves out, such as a proxy that the router replaces, out of a project. Pure.
import type { ProjectOutline } from '@idunn/config';
import type { ProjectDeclarations } from '@idunn/release';
import type { ComposeModel } from '../../model.ts';

/**
 * Removes the services named in `leftOut`, every `depends_on` that names them, and the volumes that no remaining
 * service mounts.
 */
export function withoutServices(model: ComposeModel, leftOut: readonly string[] = []): ComposeModel {
  if (leftOut.length === 0) return model;
  const without = <T>(table: Readonly<Record<string, T>>, names: readonly string[]): Record<string, T> =>
    Object.fromEntries(Object.entries(table).filter(([name]) => !names.includes(name)));
  const services = Object.entries(without(model.services, leftOut)).map(([name, service]) => {
    const needs = service.depends_on && { depends_on: without(service.depends_on, leftOut) };
    return [name, { ...service, ...needs }] as const;
  });
  const mounted = services.flatMap(([, { volumes = [] }]) => volumes.map(({ source }) => source));
  const unused = Object.keys(model.volumes ?? {}).filter((name) => !mounted.includes(name));
  const volumes = model.volumes && { volumes: without(model.volumes, unused) };
  return { ...model, services: Object.fromEntries(services), ...volumes };
}

/**
 * Removes the proxies named in `leftOut` from what the compose file declares, such as in Traefik's labels. Their routes
 * stay but lose the field `proxy`, so that Idunn's router serves them instead.
 */
export function withoutProxies(declared: ProjectDeclarations, leftOut: readonly string[] = []): ProjectDeclarations {
  // Drops an entry's `proxy` if that proxy is left out.
  const freed = <T extends { readonly proxy?: string }>({ proxy, ...rest }: T) => ({
    ...rest,
    ...(proxy !== undefined && !leftOut.includes(proxy) && { proxy }),
  });
  return {
    routes: declared.routes.map(freed),
    unread: declared.unread.map(freed),
    proxies: declared.proxies.filter(({ service }) => !leftOut.includes(service)),
  };
}

/** What planning compares with the binding. A proxy that runs in the project applies its own settings. */
export function declaredInOutline(
  declared: ProjectDeclarations | undefined,
): Pick<ProjectOutline, 'declared' | 'unread'> {
  const routes = declared?.routes ?? [];
  const unread = declared?.unread.filter(({ name, proxy }) => name !== undefined && proxy === undefined) ?? [];
  const matters = routes.some(
    ({ domain, path, addsPath, protections }) => (domain ?? addsPath ?? path) !== '' || protections.length > 0,
  );
  return { ...(matters && { declared: routes }), ...(unread.length > 0 && { unread }) };
}
