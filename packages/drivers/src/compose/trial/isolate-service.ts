// What a container of a copy keeps of its definition (C2). Its mounts are judged in `isolate.ts`.
import type { ModelService } from '../model.ts';

/** Keys that reach nothing outside the container. Any other key, even a future one, is dropped or rewritten. */
const HARMLESS = new Set(
  `command configs cpu_period cpu_quota cpus cpuset depends_on domainname entrypoint environment expose extra_hosts
  group_add healthcheck hostname image init links mem_limit mem_swappiness memswap_limit pids_limit platform profiles
  pull_policy read_only restart scale secrets shm_size stdin_open stop_grace_period stop_signal tmpfs tty ulimits user
  working_dir`.split(/\s+/),
);
/** Docker's default capabilities, minus `NET_RAW`, plus `IPC_LOCK`. A hardened file drops all and adds some back. */
const HARMLESS_CAPABILITIES = new Set(
  `AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID IPC_LOCK KILL MKNOD NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID
  SYS_CHROOT`.split(/\s+/),
);
/**
 * Labels that keep tools such as Traefik and Watchtower away from a copy. They act on every container that does not opt
 * out, even by the labels of its image.
 */
const OPTED_OUT = {
  'traefik.enable': 'false',
  'com.centurylinklabs.watchtower.enable': 'false',
  'diun.enable': 'false',
  'wud.watch': 'false',
  autoheal: 'False',
};
/** A quarter of a service's CPU weight, and the first to be killed for memory. */
const BACKGROUND = { cpu_shares: 256, oom_score_adj: 1_000 };
const LOGGING = { driver: 'json-file', options: { 'max-size': '8m', 'max-file': '2' } };
/**
 * Blocks outside DNS. Before Docker 26, the embedded DNS asks the machine's resolver even for an internal network. A
 * server named in `dns` is contacted from inside the container instead, where 127.0.0.1 does not answer.
 */
const NO_RESOLVER = { dns: ['127.0.0.1'], dns_search: ['.'] };

export interface ServiceIsolation {
  readonly labels: Readonly<Record<string, string>>;
  /** The binding has `rehearsal.network = true`. */
  readonly hasNetwork: boolean;
  /** The service whose network replaces the machine's on the copy. `null` if this service must have its own network. */
  readonly hostNetwork: string | null;
}

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
const entriesOf = (value: unknown): [string, unknown][] => Object.entries(Object(value));
export const picked = (value: unknown, keeps: (key: string) => boolean): Record<string, unknown> =>
  Object.fromEntries(entriesOf(value).filter(([key]) => keeps(key)));
const isEmpty = (value: unknown): boolean =>
  value === undefined || (typeof value === 'object' && entriesOf(value).length === 0);
const ifInProject = (mode: unknown): unknown =>
  /^(?:service:|shareable$|private$|none$)/.test(String(mode)) ? mode : undefined;

export function isolateService(service: ModelService, isolation: ServiceIsolation): ModelService {
  const { replicas, resources } = Object(service['deploy']) as { replicas?: number; resources?: object };
  const limits = picked(resources, (key) => key === 'limits');
  const narrowed = {
    cap_add: listOf(service['cap_add']).filter((name) =>
      HARMLESS_CAPABILITIES.has(String(name).toUpperCase().replace(/^CAP_/, '')),
    ),
    // A raw socket could send frames to the machine's side of the bridge, which needs no address to receive them.
    cap_drop: [...new Set([...listOf(service['cap_drop']), 'NET_RAW'])],
    security_opt: listOf(service['security_opt']).filter((option) => String(option).startsWith('no-new-privileges')),
    // With IPv6 switched on, a container would reach the machine at the bridge's link-local address.
    sysctls: picked(service['sysctls'], (key) => !key.startsWith('net.ipv6')),
    ipc: ifInProject(service['ipc']),
    pid: ifInProject(service['pid']),
    volumes_from: listOf(service['volumes_from']).filter((from) => !String(from).startsWith('container:')),
    post_start: listOf(service['post_start']).map((hook) => picked(hook, (key) => key !== 'privileged')),
    deploy: { ...(replicas !== undefined && { replicas }), ...(!isEmpty(limits) && { resources: limits }) },
  };
  const ownLabels = Object.entries(service.labels ?? {}).filter(([name]) => name.startsWith('idunn.'));
  return {
    ...picked(service, (key) => HARMLESS.has(key)),
    ...Object.fromEntries(Object.entries(narrowed).filter(([, value]) => !isEmpty(value))),
    ...networkOf(service, isolation),
    ...BACKGROUND,
    logging: LOGGING,
    labels: { ...Object.fromEntries(ownLabels), ...OPTED_OUT, ...isolation.labels },
  };
}

function networkOf(service: ModelService, { hasNetwork, hostNetwork }: ServiceIsolation): ModelService {
  const { network_mode: mode = '' } = service;
  if (mode === 'none' || mode.startsWith('service:')) return { network_mode: mode };
  if (mode === 'host' && hostNetwork !== null) {
    const depends = { [hostNetwork]: { condition: 'service_started', required: true }, ...service.depends_on };
    // Docker refuses these keys for a container that joins another container's network.
    const unfit = { hostname: undefined, extra_hosts: undefined, expose: undefined, links: undefined };
    return { ...unfit, network_mode: `service:${hostNetwork}`, depends_on: depends };
  }
  const joined = Object.entries(isEmpty(service.networks) ? { default: null } : (service.networks ?? {}));
  const networks = joined.map(([network, options]) => [network, { aliases: options?.aliases ?? [] }] as const);
  const resolver = hasNetwork ? picked(service, (key) => /^dns(?:_opt|_search)?$/.test(key)) : NO_RESOLVER;
  return { networks: Object.fromEntries(networks), ...resolver };
}
