// Reads the variables with which a container asks nginx-proxy for a website. Pure.
import { listIn } from '@idunn/config';
import type { DeclaredProtection } from '@idunn/release';
import { parseDocument } from 'yaml';
import type { ComposeModel, ModelService } from '../../model.ts';
import { tableOf, textOf } from '../grants/findings.ts';
import {
  domainIn,
  dropped,
  joined,
  labelsOf,
  matchOf,
  namedPorts,
  type ProxyReading,
  portIn,
  prefixIn,
  variableOf,
} from './reading.ts';

const BY = 'nginx-proxy';
/** What nginx-proxy means by `NETWORK_ACCESS=internal`. */
const INTERNAL = ['127.0.0.0/8', '10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16'];

type VirtualHost = Readonly<Record<'host' | 'path' | 'port' | 'dest' | 'proto', string>>;

export const readNginxProxy = ({ services }: ComposeModel): ProxyReading =>
  joined(Object.entries(services).map(([name, service]) => readContainer(name, service)));

function readContainer(name: string, service: ModelService): ProxyReading {
  const protections = protectionsOf(service);
  const whole = { by: BY, service: name, port: null, domain: null, path: '', protections, isPartial: true } as const;
  const hosts = virtualHostsOf(service);
  const unreadable = dropped(['nginx-proxy', name], `Idunn cannot read VIRTUAL_HOST_MULTIPORTS of ${name}.`);
  if (hosts === null) return { routes: [whole], unread: [unreadable] };
  if (hosts.length === 0) return { routes: protections.length === 0 ? [] : [whole], unread: [] };

  // Without any port in the file, the image decides: its only exposed port, or else 80.
  const [only = null, second] = namedPorts(service);
  const defaultPort = second === undefined ? only : 80;
  return joined(
    hosts.map(({ host, path: written, port, dest, proto }) => {
      const [domain, path, added] = [domainIn(host), prefixIn(written || '/'), prefixIn(dest || '/')];
      const obstacle =
        (domain === null && 'is no plain domain') ||
        (path === null && 'has a pattern as its path') ||
        (added === null && 'rewrites paths') ||
        (!['', 'http'].includes(proto) && 'does not speak plain HTTP');
      const route = { by: BY, service: name, port: portIn(port) ?? defaultPort, domain, path: path ?? '', protections };
      const rewrite = { ...(dest && path && { stripsPath: true as const }), ...(added && { addsPath: added }) };
      if (obstacle === false) return { routes: [{ ...route, ...matchOf(written), ...rewrite }], unread: [] };
      const text = `A virtual host of ${name} ${obstacle}, so Idunn proposes no website for it.`;
      const unread = [dropped(['nginx-proxy', name, host], text)];
      return { routes: [{ ...route, isPartial: true }], unread };
    }),
  );
}

/** `VIRTUAL_HOST_MULTIPORTS` overrides the other variables. Returns `null` if it is not YAML. */
function virtualHostsOf(service: ModelService): readonly VirtualHost[] | null {
  const setting = (name: string): string => variableOf(service, `VIRTUAL_${name}`);
  const multiple = setting('HOST_MULTIPORTS');
  if (multiple === '') {
    const rest = { path: setting('PATH'), port: setting('PORT'), dest: setting('DEST'), proto: setting('PROTO') };
    return listIn(setting('HOST')).map((host) => ({ host, ...rest }));
  }
  const document = parseDocument(multiple, { logLevel: 'error' });
  // An alias could make the table huge, and no such table needs one.
  if (document.errors.length > 0 || /(?:^|[\s,[{])\*\w/.test(multiple)) return null;
  const table: unknown = document.toJS();
  if (typeof table !== 'object' || table === null) return null;
  return Object.entries(table).flatMap(([host, paths]) => {
    const entries = Object.entries(tableOf(paths));
    return (entries.length === 0 ? [['/', null] as const] : entries).map(([path, options]) => {
      const { port, dest, proto } = tableOf(options);
      return { host, path, port: textOf(port), dest: textOf(dest), proto: textOf(proto) };
    });
  });
}

function protectionsOf(service: ModelService): DeclaredProtection[] {
  const checksClients = labelsOf(service).some(
    ([key, value]) => key === 'com.github.nginx-proxy.nginx-proxy.ssl_verify_client' && value !== 'off',
  );
  return [
    ...(variableOf(service, 'NETWORK_ACCESS') === 'internal' ? [{ kind: 'NETWORK_ACCESS', allow: INTERNAL }] : []),
    ...(checksClients ? [{ kind: 'ssl_verify_client' }] : []),
  ];
}
