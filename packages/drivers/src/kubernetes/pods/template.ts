import { type LaunchContract, podContractOf, serverStoreOf } from '@idunn/config';
import type { SecretValue } from '@idunn/system';
import { SCRATCH } from '../../runtime/containers/images.ts';
import { type ContainerImage, IMAGE_GROUP } from '../../runtime/containers/model.ts';
import type { StartRequest } from '../../runtime/supervisor/start-request.ts';
import { labelsOf, MAIN, objectName, type PodOwner } from '../names.ts';
import type { KubeLabels } from '../objects.ts';
import { authorityFileOf } from '../postgres/logins.ts';

/** The activation directory, as a pod sees it. */
export const POD_DIRECTORY = '/run/idunn';
/** The uid of `nobody`. It is used if the image's user is root, or is given only by name. */
const NOBODY = 65_534;
/** How long a pod stays on a node that does not answer. Kubernetes' default is 300. */
const LOST_NODE_SECONDS = 10;
/** Where the Secret has the CA certificate of the PostgreSQL server. */
const AUTHORITY = { key: 'postgres-authority', path: '.postgres-authority' } as const;

/** The `restricted` Pod Security level, and no API token. `pod` and `container` are security contexts. */
export const RESTRICTED = {
  spec: { automountServiceAccountToken: false, enableServiceLinks: false },
  pod: { runAsNonRoot: true, runAsUser: NOBODY, seccompProfile: { type: 'RuntimeDefault' } },
  container: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ['ALL'] } },
} as const;

export interface PodImage {
  /** Names the image by its digest (K1). */
  readonly reference: string;
  /** `null` for an image of several architectures. */
  readonly architecture: string | null;
  readonly config: Pick<ContainerImage['Config'], 'Env' | 'User'>;
}

/** One process of an activation. `command` has every placeholder, secret and login filled in. */
export type PodProgram = Pick<StartRequest, 'launch' | 'state' | 'command' | 'login'>;

export interface PodTemplate {
  readonly metadata: { readonly labels: KubeLabels };
  readonly spec: Readonly<Record<string, unknown>> & { readonly containers: readonly [object] };
}

export interface PodAdditions {
  /** The Secret's name, if it is not the owner's. */
  readonly secret?: string;
  readonly container?: object;
  readonly spec?: object;
}

/** Kubernetes expands `$(NAME)` in commands and variables, and reads `$$` as one `$`. */
export const literal = (word: string): string => word.split('$').join('$$');

const secretVariablesOf = ({ launch, state }: PodProgram): ReadonlySet<string> =>
  new Set([
    ...launch.secrets.flatMap(({ variables = [] }) => variables),
    ...Object.keys(serverStoreOf(state)?.variables ?? {}),
  ]);

/** The Secret that `podTemplate` refers to. `kept` has the values of the launch's secrets. */
export function secretOf(
  owner: PodOwner,
  program: PodProgram,
  kept: readonly SecretValue[],
  name: string = objectName(owner),
  authority: Buffer | null = null,
): object {
  const hidden = secretVariablesOf(program);
  const files = kept.filter((one) => program.launch.secrets.some((secret) => secret.name === one.name));
  const variables = Object.entries(program.command.environment).filter(([variable]) => hidden.has(variable));
  const data = Object.fromEntries([
    ['activation', btoa(owner.activation)],
    ...(authority === null ? [] : [[AUTHORITY.key, authority.toString('base64')]]),
    ...files.map((file) => [`file.${file.name}`, file.bytes.toString('base64')]),
    ...variables.map(([variable, value]) => [`env.${variable}`, Buffer.from(value).toString('base64')]),
  ]) as KubeLabels;
  return { metadata: { name, labels: labelsOf(owner) }, immutable: true, data };
}

/** A pod without port and probes. It holds no secret. Only a granted capability exceeds the level `restricted`. */
export function podTemplate(
  owner: PodOwner,
  program: PodProgram,
  image: PodImage,
  more: PodAdditions = {},
): PodTemplate {
  const { launch, command } = program;
  const contract = podContractOf(launch);
  if (contract === null || launch.program.kind !== 'image') throw new TypeError('a plan for no cluster');
  const { secret = objectName(owner) } = more;
  const labels = labelsOf(owner);
  const scratch = [
    ...new Set([...(contract.writable ? ['/tmp'] : SCRATCH), ...contract.scratch, POD_DIRECTORY]),
  ].sort();
  // A Secret volume without items would expose every key, so `activation` is always listed. No pod starts without that
  // key (K6).
  const files = launch.secrets.map(({ name }) => ({ key: `file.${name}`, path: name }));
  const authority = authorityFileOf(program.login);
  const items = [{ key: 'activation', path: '.activation' }, ...files, ...(authority === null ? [] : [AUTHORITY])];
  const { entrypoint } = launch.program;
  const container = {
    name: MAIN,
    image: image.reference,
    imagePullPolicy: 'IfNotPresent',
    // Kubernetes treats an empty `command` as unset, and would then run the image's entrypoint. So if the launch sets
    // an entrypoint, even an empty one, the whole command line goes into `command`.
    [entrypoint === undefined ? 'args' : 'command']: [...(entrypoint ?? []), ...command.argv.slice(1)].map(literal),
    env: variablesOf(program, image, secret),
    volumeMounts: [
      ...scratch.map((mountPath, at) => ({ name: `scratch-${at}`, mountPath })),
      { name: 'secrets', mountPath: `${POD_DIRECTORY}/secrets`, readOnly: true },
      ...(authority === null ? [] : [{ name: 'secrets', mountPath: authority, subPath: AUTHORITY.path }]),
    ],
    resources: resourcesOf(launch),
    securityContext: {
      ...RESTRICTED.container,
      readOnlyRootFilesystem: contract.writable !== true,
      ...(launch.linuxCapabilities && { capabilities: { drop: ['ALL'], add: launch.linuxCapabilities } }),
    },
    ...more.container,
  };
  const spec = {
    ...RESTRICTED.spec,
    // This keeps the program from being process 1. As process 1 it would ignore SIGTERM unless it has a handler, and
    // nobody would reap its orphans.
    shareProcessNamespace: true,
    terminationGracePeriodSeconds: Math.ceil(contract.stopMs / 1_000),
    securityContext: securityOf(launch, image),
    ...placementOf(labels, image),
    volumes: [
      ...scratch.map((_path, at) => ({ name: `scratch-${at}`, emptyDir: {} })),
      { name: 'secrets', secret: { secretName: secret, defaultMode: 0o440, items } },
    ],
    ...more.spec,
  };
  return { metadata: { labels }, spec: { ...spec, containers: [container] } };
}

/** `HOME` and `PORT` are as in a container on the daemon's machine. */
function variablesOf(program: PodProgram, { config }: PodImage, secret: string): readonly object[] {
  const hidden = secretVariablesOf(program);
  const port = podContractOf(program.launch)?.port;
  const environment = {
    ...(config.Env?.some((line) => line.startsWith('HOME=')) !== true && { HOME: '/tmp' }),
    ...(port !== undefined && { PORT: String(port) }),
    ...program.command.environment,
  };
  return Object.entries(environment).map(([name, value]) =>
    hidden.has(name)
      ? { name, valueFrom: { secretKeyRef: { name: secret, key: `env.${name}` } } }
      : { name, value: literal(value) },
  );
}

function resourcesOf({ limits: { memoryBytes, cpuMillis } }: LaunchContract): object {
  const limits = {
    ...(memoryBytes !== null && { memory: String(memoryBytes) }),
    ...(cpuMillis !== undefined && { cpu: `${cpuMillis}m` }),
  };
  return { limits, requests: limits };
}

function securityOf({ endpoint }: LaunchContract, { config }: PodImage): object {
  const [user, group] = (config.User ?? '').split(':').map(Number);
  const hasLowPort = endpoint !== null && endpoint.fromPort < 1_024;
  return {
    ...RESTRICTED.pod,
    runAsUser: user || NOBODY,
    runAsGroup: group || IMAGE_GROUP,
    fsGroup: IMAGE_GROUP,
    ...(hasLowPort && { sysctls: [{ name: 'net.ipv4.ip_unprivileged_port_start', value: '0' }] }),
  };
}

export const placementOf = (matchLabels: KubeLabels, { architecture }: PodImage): object => ({
  nodeSelector: { 'kubernetes.io/os': 'linux', ...(architecture !== null && { 'kubernetes.io/arch': architecture }) },
  tolerations: ['not-ready', 'unreachable'].map((taint) => ({
    key: `node.kubernetes.io/${taint}`,
    operator: 'Exists',
    effect: 'NoExecute',
    tolerationSeconds: LOST_NODE_SECONDS,
  })),
  topologySpreadConstraints: [
    {
      maxSkew: 1,
      topologyKey: 'kubernetes.io/hostname',
      whenUnsatisfiable: 'ScheduleAnyway',
      labelSelector: { matchLabels },
    },
  ],
});
