// Finds the labels and variables with which another proxy protects a page. Idunn's router does not read them. Pure.
import { type ComposeModel, type ModelService } from '../model.ts';
import { itemsOf, tableOf } from './grants/findings.ts';

type Label = readonly [key: string, value: string];

const TRAEFIK_GUARD = /^(?:basicauth|digestauth|forwardauth|ipallowlist|ipwhitelist|plugin)$/;
const CADDY_GUARD = /(?:^|[._\s])(basic_?auth|forward_auth|authorize|remote_ip|client_ip|client_auth)(?=$|[._\s])/;
/** A middleware or snippet that is defined elsewhere may protect the page, unless its name says what else it does. */
const HARMLESS_NAME = /redirect|https|gzip|compress|headers?\b|hsts|cors|strip|rate-?limit|retry|buffer|\btls\b|\blog/i;
const GUARD_NAME = /auth|login|sso|allow|white/i;

const mayGuard = (name: string): boolean => GUARD_NAME.test(name) || !HARMLESS_NAME.test(name);

const labelsOf = ({ labels, deploy }: ModelService): readonly Label[] =>
  Object.entries({ ...tableOf(tableOf(deploy)['labels']), ...labels }).map(([key, value]) => [
    key.toLowerCase(),
    String(value),
  ]);

/** `runs` matches a container's image or command. `guardsOf` returns only names, because a value may be a hash. */
const PROXIES = [
  { title: 'Traefik', runs: /traefik|--providers\.docker/, guardsOf: traefikGuards },
  { title: 'Caddy', runs: /caddy-docker-proxy|\bdocker-proxy\b/, guardsOf: caddyGuards },
  { title: 'nginx-proxy', runs: /nginx-proxy(?![/-])|docker-gen/, guardsOf: nginxProxyGuards },
] as const;

/** `website` is the container to which the router leads. No proxy of the project stands in front of that one. */
export function proxyGuardWarnings(
  target: string,
  model: ComposeModel,
  website: string | undefined,
): readonly string[] {
  const services = Object.entries(model.services);
  return PROXIES.flatMap(({ title, runs, guardsOf }) => {
    const proxies = services.filter(([name, service]) => runs.test(programOf(name, service))).map(([name]) => name);
    return services.flatMap(([name, service]) => {
      const isBehindProxy = proxies.length > 0 && (name !== website || proxies.includes(name));
      const guards = isBehindProxy ? [] : [...new Set(guardsOf(service, model))];
      if (guards.length === 0) return [];
      const advice =
        website === undefined || website === name
          ? `To require a login for the website, run idunn password set ${target}.`
          : `idunn password protects only the website, so publish no port of ${name}.`;
      return (
        `${name} relies on ${title} to keep visitors out (${guards.join(', ')}), but Idunn does not apply that. ` +
        `${advice} Then delete those settings.`
      );
    });
  });
}

/** `traefik/whoami` is no proxy, so only the last part of an image's name counts. */
function programOf(name: string, { image, build, command }: ModelService): string {
  const program = build ? name : (image?.split('/').at(-1)?.split(/[:@]/)[0] ?? '');
  return [/forward-auth|certs-dumper|bouncer/.test(program) ? '' : program, ...itemsOf(command)].join(' ');
}

const middlewaresIn = (list: string): readonly string[] => list.match(/[^\s,]+/g) ?? [];
const withoutProvider = (name: string): string => name.replace(/@(?:docker|swarm)$/, '').toLowerCase();

function traefikGuards(service: ModelService, { services }: ComposeModel): readonly string[] {
  const [own, all] = [labelsOf(service), Object.values(services).flatMap(labelsOf)];
  if (own.some(([key, value]) => key === 'traefik.enable' && value === 'false')) return [];
  const definedIn = (labels: readonly Label[]) =>
    labels.flatMap(([key, value]) => {
      const [, name, kind] = /^traefik\.(?:http|tcp)\.middlewares\.([^.]+)\.([^.]+)/.exec(key) ?? [];
      return name === undefined || kind === undefined ? [] : { name, kind, value };
    });
  const usedIn = (labels: readonly Label[]) =>
    labels.flatMap(([key, value]) =>
      /^(?:coolify\.)?traefik\.(?:.*\.)?middlewares$/.test(key) ? middlewaresIn(value) : [],
    );

  const usedAnywhere = usedIn(all).map(withoutProvider);
  // Coolify applies a middleware that a service defines, even if no label of a router names it.
  const unused = definedIn(own).flatMap(({ name }) => (usedAnywhere.includes(name) ? [] : name));
  const names = new Set([...usedIn(own), ...unused]);
  const guards: string[] = [];
  // The loop also visits the members of a chain, which it adds to the set.
  for (const name of names) {
    const definitions = definedIn(all).filter((one) => one.name === withoutProvider(name));
    if (definitions.length === 0 && mayGuard(name)) guards.push(`the middleware ${name}`);
    for (const { kind, value } of definitions) {
      if (TRAEFIK_GUARD.test(kind)) guards.push(kind);
      if (kind === 'chain') for (const member of middlewaresIn(value)) names.add(member);
    }
  }
  const ofVersionOne = own.flatMap(([key]) => /^traefik\.(?:.+\.)?(frontend\.(?:auth|whitelist))/.exec(key)?.[1] ?? []);
  return [...guards, ...ofVersionOne];
}

function caddyGuards(service: ModelService): readonly string[] {
  return labelsOf(service).flatMap(([key, value]) => {
    if (!/^caddy(?:_\d+)?\./.test(key)) return [];
    const [snippet = ''] = value.split(' ');
    if (/[._]import(?:_\d+)?$/.test(key)) return mayGuard(snippet) ? `the snippet ${snippet}` : [];
    return CADDY_GUARD.exec(key.includes('.@') ? `${key} ${value}` : key)?.[1] ?? [];
  });
}

function nginxProxyGuards(service: ModelService): readonly string[] {
  const checksClients = labelsOf(service).some(
    ([key, value]) => key === 'com.github.nginx-proxy.nginx-proxy.ssl_verify_client' && value !== 'off',
  );
  return [
    ...(service.environment?.['NETWORK_ACCESS'] === 'internal' ? ['NETWORK_ACCESS'] : []),
    ...(checksClients ? ['ssl_verify_client'] : []),
  ];
}
