// The keys that a service may have, and the grants that they need.
import { build } from './build.ts';
import {
  byRules,
  each,
  type GrantRule,
  harmless,
  labels,
  lentBy,
  named,
  pathFindings,
  tableOf,
  textOf,
} from './findings.ts';

/** The capabilities that Docker gives every container. Compose files add them back after `cap_drop: [ALL]`. */
const USUAL_CAPABILITIES = new RegExp(
  '^(?:AUDIT_WRITE|CHOWN|DAC_OVERRIDE|FOWNER|FSETID|KILL|MKNOD|NET_BIND_SERVICE|NET_RAW|' +
    'SETFCAP|SETGID|SETPCAP|SETUID|SYS_CHROOT)$',
);
/** These sysctls belong to the container's own namespaces. Docker refuses them in a namespace of the machine. */
const OWN_SYSCTLS = /^(?:net\.|fs\.mqueue\.|kernel\.(?:msg|sem$|shm|domainname$))/;

const privileged: GrantRule = (_, who) => [
  { grant: 'privileged', because: `${who} is privileged, and so controls the whole machine` },
];
const gpus: GrantRule = (_, who) => [{ grant: 'gpus', because: `${who} uses the machine’s GPUs` }];

const otherContainer = (name: string, who: string) =>
  ({ grant: `container:${name}`, because: `${who} joins the container ${name}`, bypassesRoute: true }) as const;

const namespace =
  (name: string): GrantRule =>
  (value, who) => {
    const mode = textOf(value);
    // As a network mode, any other word names a Docker network.
    const own = name === 'network' ? /^(?:service:.*|none)$/ : /^(?:service:.*|none|private|shareable)$/;
    if (own.test(mode)) return [];
    if (mode.startsWith('container:')) return [otherContainer(mode.slice('container:'.length), who)];
    const reach = name === 'network' && ({ bypassesRoute: true } as const);
    if (mode === 'host')
      return [{ grant: `host:${name}`, because: `${who} shares the machine’s ${name} namespace`, ...reach }];
    if (!reach) return [{ grant: `${name}:${mode}`, because: `${who} sets its ${name} namespace to ${mode}` }];
    return [{ grant: `external-network:${mode}`, because: `${who} joins the engine’s network ${mode}`, ...reach }];
  };

const mountOptions = byRules(
  {
    ...harmless('source target read_only consistency tmpfs image'),
    type: named('mount-type', 'has a mount of the type', /^(?:bind|volume|tmpfs|image)$/),
    volume: byRules({ ...harmless('nocopy subpath'), labels }, 'volumes.volume.'),
    bind: byRules(
      {
        ...harmless('create_host_path selinux recursive'),
        propagation: named('propagation', 'passes its mounts on to the machine, with', /^r?(?:private|slave)$/),
      },
      'volumes.bind.',
    ),
  },
  'volumes.',
);

const mount: GrantRule = (value, who, trackedAt) => {
  const { type, source, read_only: isReadOnly, bind } = tableOf(value);
  // Even for a read-only mount, `recursive` can leave the file systems below it writable, and `selinux` relabels its
  // files.
  const { recursive, selinux } = tableOf(bind);
  const isWritable = isReadOnly !== true || recursive === 'writable' || Boolean(selinux);
  const path = type === 'bind' ? pathFindings(source, who, isWritable, trackedAt) : [];
  return [...path, ...mountOptions(value, who, trackedAt)];
};

const hook = each(byRules({ ...harmless('command user working_dir environment'), privileged }, 'hook.'));

const logDriver = named('logging', 'has the engine send its log to', /^(?:json-file|local|none)$/);
const localLogOptions = byRules(
  harmless('compress env env-regex labels labels-regex max-buffer-size max-file max-size mode tag'),
  'logging.options.',
);

/**
 * Without a driver, only local log options are allowed. The options then go to Docker's default driver, which may
 * accept an address or a path of the machine.
 */
const logging: GrantRule = (value, ...rest) => {
  const options = tableOf(value)['driver'] ? harmless('options') : { options: localLogOptions };
  return byRules({ ...options, driver: logDriver }, 'logging.')(value, ...rest);
};

const resources = byRules({ ...harmless('cpus memory pids generic_resources'), devices: gpus }, 'deploy.resources.');

export const service: GrantRule = byRules({
  ...harmless(
    `attach blkio_config cap_drop command configs container_name cpu_count cpu_percent cpu_period cpu_quota cpu_shares
    cpus cpuset depends_on develop dns dns_opt dns_search domainname entrypoint env_file environment expose extra_hosts
    group_add healthcheck hostname image init label_file links mac_address mem_limit mem_reservation mem_swappiness
    memswap_limit name pids_limit platform profiles pull_policy pull_refresh_after read_only restart scale secrets
    shm_size stdin_open stop_grace_period stop_signal storage_opt tmpfs tty ulimits user working_dir`,
  ),
  // `ports.ts` judges the ports, because a grant may change them.
  ...harmless('ports'),
  build,
  labels,
  privileged,
  gpus,
  volumes: each(mount),
  post_start: hook,
  pre_stop: hook,
  network_mode: namespace('network'),
  pid: namespace('pid'),
  ipc: namespace('ipc'),
  uts: namespace('uts'),
  cgroup: namespace('cgroup'),
  userns_mode: namespace('user'),
  cap_add: each((value, ...rest) =>
    named('cap', 'adds the capability', USUAL_CAPABILITIES)(textOf(value).toUpperCase().replace(/^CAP_/, ''), ...rest),
  ),
  // Before Compose 2.26, a device is a text.
  devices: each((value, ...rest) =>
    named('device', 'uses the device')(tableOf(value)['source'] ?? String(value).split(':')[0], ...rest),
  ),
  device_cgroup_rules: each(named('device-rule', 'may open the devices')),
  security_opt: each(named('security-opt', 'changes its confinement with', /^no-new-privileges(?:[:=]\w+)?$/)),
  sysctls: (value, ...rest) =>
    each(named('sysctl', 'sets the kernel’s', OWN_SYSCTLS))(Object.keys(tableOf(value)), ...rest),
  annotations: (value, ...rest) =>
    each(named('annotation', 'instructs the runtime with'))(Object.keys(tableOf(value)), ...rest),
  cgroup_parent: named('cgroup-parent', 'joins the control group'),
  runtime: named('runtime', 'runs under the runtime', /^runc$/),
  oom_score_adj: (value, who) => (Number(value) < 0 ? [sparedByKernel(who)] : []),
  oom_kill_disable: (_, who) => [sparedByKernel(who)],
  logging,
  external_links: each((value, who) => [otherContainer(textOf(value).split(':')[0] ?? '', who)]),
  volumes_from: each((value, who) => {
    const [kind, name = ''] = textOf(value).split(':');
    return kind === 'container' ? [{ ...otherContainer(name, who), unprotected: lentBy(name) }] : [];
  }),
  use_api_socket: (_, who) => [
    { grant: 'engine-socket', because: `${who} gets the engine’s socket and logins, and so controls the machine` },
  ],
  provider: (value, ...rest) =>
    named('provider', 'runs on the machine, as the program')(tableOf(value)['type'], ...rest),
  networks: (value, ...rest) =>
    each(
      byRules(
        harmless('aliases priority gw_priority ipv4_address ipv6_address link_local_ips mac_address interface_name'),
        'networks.',
      ),
    )(Object.values(tableOf(value)), ...rest),
  // Compose ignores most of these outside a swarm.
  deploy: byRules(
    {
      ...harmless('mode replicas labels placement update_config rollback_config restart_policy endpoint_mode'),
      resources: byRules({ limits: resources, reservations: resources }, 'deploy.resources.'),
    },
    'deploy.',
  ),
});

const sparedByKernel = (who: string) => ({
  grant: 'oom-protection',
  because: `${who} makes the kernel end other programs first when memory runs out`,
});
