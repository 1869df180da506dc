import type { z } from 'zod';
import type { rollout } from '../common.ts';
import type {
  artifact,
  dockerfileBuild,
  gitlink,
  networkProfile,
  runner,
  step,
  stepCaching,
  stepLimits,
} from './build.ts';
import type { capability, contract, deadlines, steward } from './deployment.ts';
import type { container, haproxy, kubernetes, nginx, nomad, proxy, systemd } from './drivers.ts';
import type { health } from './health.ts';
import type { compiledFile, launchValue, limits, namedGroup, writablePaths } from './launch.ts';
import type { compose, projectFiles, publishedPort } from './project.ts';
import type { listenAddress, route, routeLimits, routeTls, routeWebsite, site, siteHeaders } from './route.ts';
import type { fileSecret, secret, storedSecret } from './secret.ts';
import type { postgresStore, region, rehearsal, state, stateStore } from './state.ts';

// The parts of a plan as `@idunn/config` and the engine see them. Each field is described at its schema.

/** Read-only at every depth. A field is absent or has a value, as in JSON: it is never `undefined`. */
type Frozen<T> = { readonly [K in keyof T]: Frozen<Exclude<T[K], undefined>> };
type Planned<Schema> = Frozen<z.output<Schema>>;

/** A secret that the binding grants: its name and its source, never its value (F30). */
export type SecretGrant = Planned<typeof secret>;
export type FileSecret = Planned<typeof fileSecret>;
export type StoredSecret = Planned<typeof storedSecret>;
/** A secret whose value is the output of an operator's command. */
export type CommandSecret = Extract<SecretGrant, { command: unknown }>;

/** A submodule, at exactly the commit that the tree records, from the origin that the binding allows for its path. */
export type Gitlink = Planned<typeof gitlink>;
/** What the binding grants to one runner profile. */
export type RunnerGrant = Planned<typeof runner>;
/** Steps run as Idunn's own user, with all of that user's access. They never run as root. */
export type HostNativeGrant = Extract<RunnerGrant, { kind: 'host-native' }>;
/**
 * Steps run in a sandbox. They see only the system's programs, these mounts and their stage, and can reach only this
 * network.
 */
export type BubblewrapGrant = Extract<RunnerGrant, { kind: 'bubblewrap' }>;
/** Like `BubblewrapGrant`, but in a container whose image replaces the system's programs. */
export type ContainerGrant = Extract<RunnerGrant, { kind: 'container' }>;
/**
 * The machine's container engine builds a Dockerfile. The grant's variables are build arguments, and it allows no
 * programs.
 */
export type DockerfileGrant = Extract<RunnerGrant, { kind: 'dockerfile' }>;
/** Docker Compose builds and pulls the images of a project. */
export type ComposeGrant = Extract<RunnerGrant, { kind: 'compose' }>;
export type ConfinedGrant = BubblewrapGrant | ContainerGrant;
/** Limits for all processes of one step together. `null` means no limit. */
export type StepLimits = Planned<typeof stepLimits>;
/** The only destinations that a step may connect to, through Idunn's proxy. */
export type NetworkProfile = Planned<typeof networkProfile>;
export type PlannedStep = Omit<Planned<typeof step>, 'argv'> & { readonly argv: readonly [string, ...string[]] };
/**
 * A cached step sees only its inputs, and its outputs are reused while the inputs are unchanged. Paths are relative to
 * the staged tree.
 */
export type StepCaching = Planned<typeof stepCaching>;
/** How to build a Dockerfile. Paths are relative to the staged tree. */
export type DockerfileBuild = Planned<typeof dockerfileBuild>;
export type ArtifactSpec = Planned<typeof artifact>;

export type ResourceLimits = Planned<typeof limits>;
export type NamedGroup = Planned<typeof namedGroup>;
/** The paths of the service's artifact that its processes can write. Every other path stays as it was sealed. */
export type WritablePaths = Planned<typeof writablePaths>;
/**
 * A sealed file that the service's interpreter precompiles. The compiled file replaces it in the service's arguments.
 */
export type CompiledFile = Planned<typeof compiledFile>;
/** How the service shows its health. */
export type HealthContract = EmbeddedHealth | AttendedHealth;
/** The service embeds the workload protocol and signs its own presence. */
export type EmbeddedHealth = Extract<Planned<typeof health>, { kind: 'idunn' }>;
type Attended = Extract<Planned<typeof health>, { kind: 'attended' }>;
/** The service knows nothing about Idunn. The attendant probes it and signs its presence. */
export type AttendedHealth = Omit<Attended, 'probe'> & { readonly probe: Probe };
type Word = Planned<typeof launchValue>;
export type Probe =
  | Exclude<Attended['probe'], { kind: 'command' }>
  /** The command must exit with code 0. Its program is in the image or an artifact, or is the service's interpreter. */
  | { readonly kind: 'command'; readonly argv: readonly [Word, ...Word[]] };

export type StateContract = Planned<typeof state>;
export type PostgresStore = Planned<typeof postgresStore>;
export type StateStore = Planned<typeof stateStore>;
export type RehearsalContract = Planned<typeof rehearsal>;
/** How a service takes part in a region. */
export type RegionContract = Planned<typeof region>;

export type RouteContract = Planned<typeof route>;
export type RouteWebsite = Planned<typeof routeWebsite>;
export type RouteTls = Planned<typeof routeTls>;
/** An omitted field means no limit, except that the router has its own first-byte timeout. */
export type RouteLimits = Planned<typeof routeLimits>;
export type ListenAddress = Planned<typeof listenAddress>;
export type SiteContract = Planned<typeof site>;
/** Response headers for the files that `path` matches. `path` begins with a slash and may contain `*`. */
export type SiteHeaders = Planned<typeof siteHeaders>;

/** The deadlines of a deployment's phases, in milliseconds. They are fixed at planning. */
export type PhaseDeadlines = Planned<typeof deadlines>;
/**
 * A user who, in addition to the operator, may freeze deployments of the target through a file that only that user
 * owns.
 */
export type Steward = Planned<typeof steward>;
export type PlannedCapability = Planned<typeof capability>;
/** A document that says what clients may rely on. `path` is empty for the whole artifact. */
export type PlannedContract = Planned<typeof contract>;
/** Whether incumbent and candidate may run side by side. If not, the plan records the operator's reason. */
export type RolloutContract = Planned<typeof rollout>;

export type SystemdSettings = Planned<typeof systemd>;
/** Runs each activation in its own container. */
export type ContainerContract = Planned<typeof container>;
/** Runs each activation in its own Nomad allocation. */
export type NomadContract = Planned<typeof nomad>;
/** Runs each activation in its own set of pods. */
export type KubernetesContract = Planned<typeof kubernetes>;
/** The external proxy that serves a route instead of the router. */
export type ProxyContract = Planned<typeof proxy>;
export type HaproxyContract = Planned<typeof haproxy>;
export type NginxContract = Planned<typeof nginx>;

export type ProjectContract = Planned<typeof compose>;
export type ProjectFiles = Planned<typeof projectFiles>;
export type PublishedPort = Planned<typeof publishedPort>;
