// Turns the sites of a Coolify template into routes. Pure.
import type { DeclaredRoute } from '@idunn/release';
import type { ComposeModel } from '../../model.ts';
import type { TemplateSite } from '../coolify/sites.ts';
import { itemsOf, tableOf, textOf } from '../grants/findings.ts';
import { matchOf, namedPorts, type ProxyReading, portIn, prefixIn } from './reading.ts';

/** Coolify strips a site's path from each request, except for these images. */
const KEEPS_PATH = /ghost|appwrite|rybbit/;
/** The address in a health check that uses curl, wget or Bash's `/dev/tcp`. */
const CHECKED_ADDRESS =
  /(?:curl|wget|http:\/\/).*?(?:localhost|127\.0\.0\.1|0\.0\.0\.0)(?::(\d+))?(?![\w:])|\/dev\/tcp\/[\w.]+\/(\d+)/;
/** Templates give MinIO a site for its buckets, and never name that port. */
const MINIO_PORT = 9_000;

export function readCoolify(model: ComposeModel, sites: readonly TemplateSite[]): ProxyReading {
  const routes = sites
    .filter(({ service }) => Object.hasOwn(model.services, service))
    .map(({ service, port, label, path: written }): DeclaredRoute => {
      const path = prefixIn(written || '/') ?? '';
      const strips = path !== '' && !KEEPS_PATH.test(model.services[service]?.image ?? '');
      const place = { domain: null, path, ...matchOf(path), ...(strips && { stripsPath: true as const }), site: label };
      return { by: 'Coolify', service, port: port ?? portShown(model, service), ...place, protections: [] };
    });
  return { routes, unread: [] };
}

/** Coolify takes the port from the image. A file may show it by `expose`, a health check, or another's URL for it. */
function portShown({ services }: ComposeModel, name: string): number | null {
  const service = services[name] ?? {};
  const check = itemsOf(tableOf(service['healthcheck'])['test']).map(textOf).join(' ');
  const checked = CHECKED_ADDRESS.exec(check);
  const called = Object.values(services)
    .flatMap(({ environment = {} }) => Object.values(environment))
    .map((value) => URL.parse(value ?? ''))
    .find((url) => url?.protocol === 'http:' && url.hostname === name && url.port !== '');
  const [only = null, second] = namedPorts(service);
  const shown = (checked && portIn(checked[1] ?? checked[2] ?? '80')) ?? (second === undefined ? only : null);
  return shown ?? portIn(called?.port) ?? (/\bminio(?::|$)/.test(service.image ?? '') ? MINIO_PORT : null);
}
