// The shapes of simulated targets, and the plans and sealed releases that their refs compile to.
import type { Companion, Plan, PlannedJob, ProjectContract, RolloutPolicy, SealedRelease } from '@idunn/config';
import { type Digest, digestBytes, digestJson } from '@idunn/kernel';
import type { IncarnationKey } from '@idunn/readiness';
import type { Behaviour } from './behaviour.ts';
import { contractsAt } from './contracts.ts';
import { type SimulatedMigration, withMigration } from './migrations.ts';
import { type SimulatedPostgres, withPostgres } from './postgres-plan.ts';
import { type SimulatedProject, withProject } from './project-plan.ts';
import { type SimulatedSharing, withSharing } from './shared-plan.ts';

/** A job whose runs take `takesMs`. They exit with the codes in `exits`, in order, and then with 0. */
export interface SimulatedJob extends Pick<PlannedJob, 'overlap' | 'timeoutMs'> {
  readonly cron: string;
  readonly takesMs: number;
  readonly exits?: readonly number[];
}

const plannedJob = ({ cron, overlap, timeoutMs }: SimulatedJob): PlannedJob => ({
  id: 'sweep',
  program: { kind: 'artifact', artifact: 'app', path: 'sweep' },
  args: [],
  schedule: { cron, timeZone: 'UTC' },
  overlap,
  timeoutMs,
});

export interface TargetShape {
  /** Its binding leaves `route.hold_ms` out. */
  readonly defaultHold?: true;
  readonly backoff?: Omit<Plan['continuity'], 'failedAfterMs'>;
  /** How long a start may take after its grant. */
  readonly readyMs?: number;
  readonly stores: number;
  readonly routed: boolean;
  /** The operator's own proxy serves the route. */
  readonly proxied?: true;
  /** The program does not use Idunn's SDK. It is gated if it has state, and overlaps with its predecessor if not. */
  readonly attended?: boolean;
  /** The incumbent and the candidate cannot run at the same time. */
  readonly alone?: boolean;
  /** The state includes a directory as well as databases, so fencing requires every process to exit. */
  readonly mixed?: boolean;
  /** The target has a companion. This is what restarts when the companion exits. */
  readonly worker?: Companion['onExit'];
  readonly job?: SimulatedJob;
  /** How many replicas its binding asks for. */
  readonly replicas?: number;
  readonly migration?: SimulatedMigration;
  /** Puts a store in PostgreSQL. It requires `attended`, and counts as one of `stores`. */
  readonly postgres?: SimulatedPostgres;
  /** Needs `attended`. */
  readonly shared?: SimulatedSharing;
  /** Needs `attended`. */
  readonly project?: SimulatedProject;
  /** Its binding names a policy with these stages. */
  readonly rollout?: RolloutPolicy;
  /** Its single writer serves reads before its grant. */
  readonly reads?: true;
  /** It belongs to a region, and runs only under its claim. */
  readonly region?: true;
  /** It provides `events`, in the schema of its state. */
  readonly provides?: true;
  readonly graph?: Plan['graph'];
  /** The revisions that share the network `backend`. */
  readonly sharesAt?: readonly number[];
  /** Its program gets one stored secret. */
  readonly secret?: true;
  /** Its revisions have contract documents. */
  readonly contract?: true;
  /** The fleet that deploys it. Defaults to ours. */
  readonly fleet?: string;
  /** The machine that it runs on, if not the daemon's. */
  readonly machine?: string;
}

export const OUR_FLEET = 'simulated';

/**
 * A ref with this suffix is built as the opposite kind to its target: attended instead of using the SDK, or the
 * reverse. In PostgreSQL, it has the opposite setting of `overlap`. It never has `shared_writers`.
 */
export const OTHER_KIND = '~';
export function shapeAt(shape: TargetShape, ref: string): TargetShape {
  if (!ref.endsWith(OTHER_KIND)) return shape;
  const { shared, ...unshared } = shape;
  if (shared !== undefined) return unshared;
  if (shape.postgres === undefined) return { ...shape, attended: shape.attended !== true };
  const { overlap, ...rest } = shape.postgres;
  return { ...shape, postgres: overlap ? rest : { ...rest, overlap: true } };
}

/** The simulated repositories and bindings have one ref for each behaviour. */
export const refOf = (behaviour: Behaviour, revision: number): string => `${behaviour}/${revision}`;
export const revisionOf = (ref: string): number => Number(/\/(\d+)/.exec(ref)?.[1]);
export const behaviourOf = (ref: string): Behaviour => ref.slice(0, ref.indexOf('/')) as Behaviour;

const hex = (text: string, length: number): string => digestOf(text).slice(7, 7 + length);
const digests = new Map<string, Digest>();
const DIGESTS_LIMIT = 16_384;

export function digestOf(text: string): Digest {
  const known = digests.get(text) ?? digestBytes(text);
  if (digests.size === DIGESTS_LIMIT) digests.clear();
  digests.set(text, known);
  return known;
}

/** Ids that match nothing in the world, for a driver that reports on the wrong subject. */
export const ELSEWHERE = {
  incarnation: `elsewhere@${digestOf('elsewhere')}` as IncarnationKey,
  activation: 'act-elsewhere',
};

/** Only the simulated world can map a plan's commit back to its behaviour. */
export const commitOf = (target: string, ref: string): string => hex(`${target} ${ref}`, 40);

const plans = new Map<string, Plan>();
const PLANS_LIMIT = 16_384;

/** The plan that a target's ref compiles to. The same arguments always give the same plan. */
export function planFor(target: string, ref: string, shape: TargetShape, schema: string): Plan {
  const asked = `${target} ${ref} ${JSON.stringify(shape)} ${schema}`;
  const known = plans.get(asked);
  if (known !== undefined) return known;
  const migrating = withProject(
    withMigration(compiled(target, ref, shape, schema), shape.migration),
    shape.project,
    ref,
  );
  const plan = withSharing(withPostgres(migrating, shape.postgres, !shape.migration?.irreversible), shape.shared);
  if (plans.size === PLANS_LIMIT) plans.clear();
  plans.set(asked, plan);
  return plan;
}

const SHARING: ProjectContract = {
  driver: 'compose',
  files: [],
  profiles: [],
  untracked: {},
  grants: ['shared-network:backend'],
  website: null,
  services: [],
  ports: [],
  changes: [],
};

const WORKER: Omit<Companion, 'onExit'> = {
  name: 'worker',
  program: { kind: 'artifact', artifact: 'app', path: 'worker' },
  args: [],
  settleMs: 30,
  rehearsed: false,
};
const WORKER_ARTIFACT: SealedRelease['artifacts'][number] = {
  id: 'app',
  kind: 'directory',
  digest: digestOf('app'),
  files: [{ path: 'worker', digest: digestOf('worker'), bytes: 1, executable: true }],
};

function compiled(target: string, ref: string, shape: TargetShape, schema: string): Plan {
  const ports = shape.alone === true ? { fromPort: 19_000, toPort: 19_000 } : { fromPort: 20_000, toPort: 29_999 };
  return {
    schema: 'idunn.plan/v1',
    fleet: shape.fleet ?? OUR_FLEET,
    machine: shape.machine ?? 'local',
    target,
    source: {
      origin: `/repositories/${target}`,
      ref: 'refs/heads/main',
      selection: 'ref-head',
      objectFormat: 'sha1',
      commit: commitOf(target, ref),
      tree: hex(`tree ${ref}`, 40),
      recipePath: 'deployment/idunn/recipe.toml',
      recipeBlob: hex(`recipe ${ref}`, 40),
      recipeDigest: digestOf(`recipe ${ref}`),
      gitlinks: [],
      lfsPointers: 'refuse',
      authorization: null,
      minimumRevision: hex('first', 40),
    },
    bindingDigest: digestOf(`binding ${target}`),
    inputs: [],
    runners: {},
    steps: [],
    artifacts: [{ id: 'app', path: 'app', kind: 'directory' }],
    launch: {
      program: { kind: 'artifact', artifact: 'app', path: 'main' },
      args: [],
      environment: {},
      secrets: shape.secret === undefined ? [] : [{ name: 'password', storedFor: target }],
      endpoint: shape.routed ? { protocol: 'http', host: '127.0.0.1', ...ports } : null,
      limits: { memoryBytes: null, processes: null, openFiles: null, logBytes: 1_000_000, logFiles: 2 },
      singleProcess: true,
      ...(shape.sharesAt?.includes(revisionOf(ref)) && { manager: SHARING }),
      ...(shape.worker === undefined ? {} : { companions: [{ ...WORKER, onExit: shape.worker }] }),
      ...(shape.job === undefined ? {} : { jobs: [plannedJob(shape.job)] }),
    },
    health: healthOf(shape),
    continuity: { failedAfterMs: null, ...shape.backoff },
    steward: null,
    rehearsal: shape.attended === true && shape.stores > 0 ? { timeoutMs: 1_000, copyLimitBytes: 1_000_000 } : null,
    state:
      shape.stores === 0
        ? null
        : {
            stateId: `${target}-state`,
            schema,
            accepts: [schema],
            root: `/state/${target}`,
            stores: Array.from({ length: shape.stores }, (_, index) => ({
              id: `store-${index}`,
              kind: 'sqlite' as const,
              path: `${index}.db`,
            })),
            lease: shape.attended === true ? 'file' : 'rows',
            fence:
              shape.attended === true || shape.mixed === true || shape.worker !== undefined
                ? 'tree-empty'
                : 'epoch-raised',
          },
    route: shape.routed
      ? {
          name: shape.fleet === undefined ? target : `${shape.fleet}-${target}`,
          listen: { host: '127.0.0.1', port: 8_000 },
          protocol: 'http',
          names: [],
          tls: null,
          redirect: null,
          proxyProtocol: false,
          idleMs: 3_600_000,
          holdMs: shape.defaultHold === true ? 2_000 : 400,
          holdRequests: 1_000,
          holdBytes: 1_000_000,
          ...(shape.proxied === undefined ? {} : { proxy: { driver: 'nginx' } as const }),
        }
      : null,
    capabilities: shape.provides === true ? [{ name: 'events', schema, compatible: [] }] : [],
    ...(shape.contract === true ? contractsAt(ref) : {}),
    ...(shape.graph === undefined ? {} : { graph: shape.graph }),
    rollout:
      shape.alone === true
        ? { strategy: 'stop-then-start', reason: 'it owns a device' }
        : { strategy: 'candidate-then-promote' },
    deadlines: {
      materializeMs: 4_000,
      sealMs: 4_000,
      startMs: 1_500,
      warmingMs: 1_500,
      handoverMs: 1_500,
      relinquishMs: 120,
      readyMs: shape.readyMs ?? 1_000,
      routeMs: 1_000,
      stopMs: 100,
    },
    drainMs: 200,
    retainReleases: 3,
    ...(shape.replicas === undefined ? {} : { replicas: shape.replicas }),
    ...(shape.region === true ? { region: { warmCopies: 0, group: null, filesEveryMs: null } } : {}),
    signer: { keyId: `ed25519:${hex(target, 32)}`, publicKey: Buffer.from(hex(target, 32)).toString('base64') },
  };
}

function healthOf(shape: TargetShape): Plan['health'] {
  const path = shape.routed ? '/version' : null;
  const freshnessMs = 600_000;
  const reads = shape.reads === undefined ? {} : { readsBeforeGrant: true as const };
  if (shape.attended !== true) return { kind: 'idunn', path, freshnessMs, ...reads };
  const counts = { intervalMs: 50, timeoutMs: 50, successes: 1, failures: 3 };
  return { kind: 'attended', path, freshnessMs, probe: { kind: 'tcp' }, ...counts };
}

const releases = new WeakMap<Plan, SealedRelease>();

export function sealedFor(plan: Plan): SealedRelease {
  const known = releases.get(plan) ?? sealed(plan);
  releases.set(plan, known);
  return known;
}

const documentsOf = ({ contracts = [] }: Plan): SealedRelease['artifacts'] =>
  contracts.map(({ path }) => ({
    ...WORKER_ARTIFACT,
    files: [{ path, digest: digestOf(path), bytes: 1, executable: false }],
  }));

function sealed(plan: Plan): SealedRelease {
  const body = {
    schema: 'idunn.sealed-release/v1' as const,
    target: plan.target,
    build: digestJson({ build: plan.source.commit }),
    plan: digestJson(plan),
    bindingDigest: plan.bindingDigest,
    launchDigest: digestJson(plan.launch),
    revision: plan.source.commit,
    executableDigest: digestOf(`executable ${plan.source.commit}`),
    entry: null,
    artifacts: plan.launch.companions === undefined ? documentsOf(plan) : [WORKER_ARTIFACT],
    provenance: digestOf(`provenance ${plan.source.commit}`),
    sealedBy: 'simulator',
  };
  return { ...body, release: digestJson(body) };
}
