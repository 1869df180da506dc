// The keys that the top level of a model may have, and the grants that its volumes, networks and files need.
import { privateNetworkGrant, sharedNetworkGrant } from '@idunn/config';
import { escaped } from '../../model.ts';
import { deviceOf } from '../../run/storage.ts';
import {
  byRules,
  each,
  type GrantFinding,
  type GrantRule,
  harmless,
  labels,
  named,
  pathFindings,
  tableOf,
  textOf,
} from './findings.ts';
import { service } from './service.ts';

/** The allowed names. They become parts of paths, so `.` and `..` are excluded. Compose's own pattern allows `..`. */
const NAME = /^(?!\.\.?$)[\w.-]{1,128}$/;

/** Judges each entry of a top-level table. Without `kind`, an entry is called by its name alone. */
const entries =
  (
    kind: string,
    rule: (value: unknown, who: string, trackedAt: Parameters<GrantRule>[2], name: string) => readonly GrantFinding[],
  ): GrantRule =>
  (table, _, trackedAt) =>
    Object.entries(tableOf(table)).flatMap(([name, value]) =>
      NAME.test(name)
        ? rule(value, kind === '' ? name : `the ${kind} ${name}`, trackedAt, textOf(tableOf(value)['name'] ?? name))
        : [{ fault: `${JSON.stringify(name.slice(0, 200))} cannot be the name of a ${kind || 'service'}.` }],
    );

const volumeKeys = byRules({ ...harmless('name external driver driver_opts'), labels }, 'volume.');

const volumes = entries('volume', (value, who, trackedAt, name) => {
  const { external, driver = 'local', driver_opts: options } = tableOf(value);
  const { type, device, o: flags } = tableOf(options);
  const apart = (grant: string, is: string): GrantFinding[] => [
    { grant, because: `${who} is ${is}`, unprotected: who },
  ];
  const reach = (): readonly GrantFinding[] => {
    if (external) return apart(`external-volume:${name}`, `the engine’s volume ${name}`);
    if (driver !== 'local') return apart(`volume-driver:${textOf(driver)}`, `kept by the driver ${textOf(driver)}`);
    const directory = deviceOf(tableOf(value));
    if (directory !== null) return pathFindings(escaped(directory), who, true, trackedAt);
    // With the flag `bind` or `rbind`, the kernel ignores the mount's type.
    if (/(?:^|,)r?bind(?:,|$)/.test(textOf(flags)))
      return [{ fault: `${who} binds ${textOf(device)}, which is no absolute path.` }];
    if (Object.keys(tableOf(options)).length === 0 || type === 'tmpfs') return [];
    return apart(`volume-mount:${textOf(type)}:${textOf(device)}`, `a mount of ${textOf(device)}`);
  };
  return [...reach(), ...volumeKeys(value, who, trackedAt)];
});

/** The network options that need no grant, because they only restrict what a bridge carries. */
const USUAL_OPTIONS = /^com\.docker\.network\.(?:driver\.mtu|bridge\.enable_icc|bridge\.enable_ip_masquerade)=/;

const networkKeys = byRules(
  {
    ...harmless('name external internal attachable enable_ipv4 enable_ipv6'),
    labels,
    driver: (...asked) =>
      named('network-driver', 'has the driver', /^bridge$/)(...asked).map((one) => ({ ...one, bypassesRoute: true })),
    driver_opts: (value, ...rest) =>
      each(named('network-option', 'has the option', USUAL_OPTIONS))(
        Object.entries(tableOf(value)).map(([key, text]) => `${key}=${String(text)}`),
        ...rest,
      ),
    ipam: byRules(
      {
        driver: named('ipam-driver', 'gets its addresses from', /^default$/),
        config: each((pool, ...rest) => named('subnet', 'takes the addresses')(tableOf(pool)['subnet'], ...rest)),
      },
      'network.ipam.',
    ),
  },
  'network.',
);

const networks = entries('network', (value, who, trackedAt, name) => {
  const because = `the project joins the engine’s network ${name}`;
  // Other projects write over a shared network while the route is held (P6).
  const shared = { grant: sharedNetworkGrant(name), because, bypassesRoute: true, isOptional: true } as const;
  if (!tableOf(value)['external']) return [shared, ...networkKeys(value, who, trackedAt)];
  if (name === 'host') return [{ grant: 'host:network', because, bypassesRoute: true }];
  const alternatives = [shared.grant, privateNetworkGrant(name)];
  return [shared, { grant: `external-network:${name}`, alternatives, because, bypassesRoute: true }];
});

const files = (kind: string): GrantRule =>
  entries(
    kind,
    byRules(
      {
        ...harmless('name content environment labels'),
        file: (value, who, trackedAt) => pathFindings(value, who, false, trackedAt),
      },
      `${kind}.`,
    ),
  );

export const project: GrantRule = byRules({
  ...harmless('name version'),
  services: entries('', service),
  volumes,
  networks,
  secrets: files('secret'),
  configs: files('config'),
});
