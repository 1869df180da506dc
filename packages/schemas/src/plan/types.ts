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
import type { container, haproxy, nginx, nomad, proxy, systemd } from './drivers.ts';
import type { health } from './health.ts';
import type { compiledFile, launchValue, limits, namedGroup, writablePaths } from './launch.ts';
import type { listenAddress, route, routeLimits, routeTls, site, siteHeaders } from './route.ts';
import type { fileSecret, secret, storedSecret } from './secret.ts';
import type { region, rehearsal, state, stateStore } from './state.ts';

// The parts of a plan as `@idunn/release` and the engine see them. Each field is described at its schema.

/** Read-only at every depth. A field is absent or has a value, as in JSON: it is never `undefined`. */
type Frozen<T> = { readonly [K in keyof T]: Frozen<Exclude<T[K], undefined>> };
type Planned<Schema> = Frozen<z.output<Schema>>;

/** A secret that the binding grants: its name and its source, never its value (F30). */
export type SecretGrant = Planned<typeof secret>;
export type FileSecret = Planned<typeof fileSecret>;
export type StoredSecret = Planned<typeof storedSecret>;
/** The value is what a command of the operator's prints. */
export type CommandSecret = Extract<SecretGrant, { command: unknown }>;

/** A submodule, at exactly the commit that the tree records, from the origin that the binding admits for its path. */
export type Gitlink = Planned<typeof gitlink>;
/** What the binding grants to one runner profile. */
export type RunnerGrant = Planned<typeof runner>;
/** Steps run as Idunn's own user with all that it can see and reach; never as root. */
export type HostNativeGrant = Extract<RunnerGrant, { kind: 'host-native' }>;
/** Steps run confined: they see the system's programs, these mounts and their stage, and reach only this network. */
export type BubblewrapGrant = Extract<RunnerGrant, { kind: 'bubblewrap' }>;
/** The same in a container, where an image takes the place of the system's programs. */
export type ContainerGrant = Extract<RunnerGrant, { kind: 'container' }>;
/** The machine's container engine builds a Dockerfile. Its variables are build arguments, and it admits no program. */
export type DockerfileGrant = Extract<RunnerGrant, { kind: 'dockerfile' }>;
export type ConfinedGrant = BubblewrapGrant | ContainerGrant;
/** For all processes of one step together; `null`: none. */
export type StepLimits = Planned<typeof stepLimits>;
/** The only places that a step may connect to, through a proxy of ours. */
export type NetworkProfile = Planned<typeof networkProfile>;
export type PlannedStep = Omit<Planned<typeof step>, 'argv'> & { readonly argv: readonly [string, ...string[]] };
/** A step that sees only its inputs, and whose outputs are reused while those stay. Paths are of the staged tree. */
export type StepCaching = Planned<typeof stepCaching>;
/** Paths are of the staged tree. */
export type DockerfileBuild = Planned<typeof dockerfileBuild>;
export type ArtifactSpec = Planned<typeof artifact>;

export type ResourceLimits = Planned<typeof limits>;
export type NamedGroup = Planned<typeof namedGroup>;
/** The paths of the service's artifact that its processes can write. Every other path stays as it was sealed. */
export type WritablePaths = Planned<typeof writablePaths>;
/** A sealed file that the service's interpreter compiles ahead. The result stands for it in the service's words. */
export type CompiledFile = Planned<typeof compiledFile>;
/** How the service shows its health. */
export type HealthContract = EmbeddedHealth | AttendedHealth;
/** It embeds the workload protocol and signs presence itself. */
export type EmbeddedHealth = Extract<Planned<typeof health>, { kind: 'idunn' }>;
type Attended = Extract<Planned<typeof health>, { kind: 'attended' }>;
/** It knows nothing of Idunn: the attendant probes it and signs its presence. */
export type AttendedHealth = Omit<Attended, 'probe'> & { readonly probe: Probe };
type Word = Planned<typeof launchValue>;
export type Probe =
  | Exclude<Attended['probe'], { kind: 'command' }>
  /** Ends with exit code 0. The program is a file of an artifact, or the launch contract's own interpreter. */
  | { readonly kind: 'command'; readonly argv: readonly [Word, ...Word[]] };

export type StateContract = Planned<typeof state>;
export type StateStore = Planned<typeof stateStore>;
export type RehearsalContract = Planned<typeof rehearsal>;
/** How a service takes part in a region. */
export type RegionContract = Planned<typeof region>;

export type RouteContract = Planned<typeof route>;
export type RouteTls = Planned<typeof routeTls>;
/** What is left out is not limited, but for the router's own time for a first byte. */
export type RouteLimits = Planned<typeof routeLimits>;
export type ListenAddress = Planned<typeof listenAddress>;
export type SiteContract = Planned<typeof site>;
/** Response headers for the files that `path` matches. It begins with a slash, and may hold `*`. */
export type SiteHeaders = Planned<typeof siteHeaders>;

/** Frozen at planning, in milliseconds. */
export type PhaseDeadlines = Planned<typeof deadlines>;
/** A user who may stop deployments of the target beside the operator, by a file that only that user owns. */
export type Steward = Planned<typeof steward>;
export type PlannedCapability = Planned<typeof capability>;
/** A document that says what clients may rely on. `path` is empty for the whole artifact. */
export type PlannedContract = Planned<typeof contract>;
/** Whether incumbent and candidate may stand side by side; where they cannot, the operator's reason is in the plan. */
export type RolloutContract = Planned<typeof rollout>;

export type SystemdSettings = Planned<typeof systemd>;
/** A container for each activation. */
export type ContainerContract = Planned<typeof container>;
/** An allocation for each activation. */
export type NomadContract = Planned<typeof nomad>;
/** The proxy that carries a route in the router's place. */
export type ProxyContract = Planned<typeof proxy>;
export type HaproxyContract = Planned<typeof haproxy>;
export type NginxContract = Planned<typeof nginx>;
