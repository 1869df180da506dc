import { z } from 'zod';
import { digest, instant, refusal, rollout } from './common.ts';
import { manager, proxy } from './drivers.ts';
import { graphContract } from './graph.ts';
import { plannedPolicy } from './rollout.ts';

const listenAddress = z.object({ host: z.string(), port: z.int() });
const limits = z.object({
  memoryBytes: z.number().nullable(),
  processes: z.number().nullable(),
  openFiles: z.number().nullable(),
  cpuMillis: z.exactOptional(z.number()),
  logBytes: z.number(),
  logFiles: z.number(),
});

const namedGroup = z.object({ name: z.string(), gid: z.int() });

const launchPart = z.union([z.object({ literal: z.string() }), z.object({ slot: z.string() })]);
const launchValue = z.union([launchPart, z.object({ parts: z.array(launchPart) })]);
const packaged = z.object({ artifact: z.string(), path: z.string() });

const interpreted = {
  kind: z.literal('interpreter'),
  digest,
  entry: packaged,
  args: z.exactOptional(z.array(launchValue)),
  module: z.exactOptional(z.string()),
};
const program = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('artifact'), ...packaged.shape }),
  z.object({
    kind: z.literal('image'),
    image: z.union([z.string(), z.object({ artifact: z.string() })]),
    entrypoint: z.exactOptional(z.array(z.string())),
  }),
  z.discriminatedUnion('origin', [
    z.object({ ...interpreted, origin: z.literal('host'), path: z.string() }),
    z.object({ ...interpreted, origin: z.literal('input'), artifact: z.string() }),
  ]),
]);

const anySecret = {
  name: z.string(),
  variables: z.exactOptional(z.array(z.string())),
  around: z.exactOptional(z.record(z.string(), z.object({ before: z.string(), after: z.string() }))),
  carriedFor: z.exactOptional(z.string()),
};
const fileSecret = z.object({ ...anySecret, file: z.string() });
const storedSecret = z.object({ ...anySecret, storedFor: z.string(), storedAs: z.exactOptional(z.string()) });
const secret = z.union([
  fileSecret,
  storedSecret,
  z.object({
    ...anySecret,
    command: z.array(z.string()),
    environment: z.record(z.string(), z.string()),
    secrets: z.array(z.union([fileSecret, storedSecret])),
    timeoutMs: z.number(),
  }),
]);

const launch = z.object({
  program,
  /** What a start script turns into by `exec`. */
  becomes: z.exactOptional(program),
  args: z.array(launchValue),
  cwd: z.exactOptional(z.object({ artifact: z.string(), path: z.string() })),
  environment: z.record(z.string(), launchValue),
  /** Names and sources of secrets; never a value (F30). */
  secrets: z.array(secret),
  endpoint: z
    .object({
      protocol: z.enum(['http', 'tcp']),
      host: z.string(),
      fromPort: z.int(),
      toPort: z.int(),
      socket: z.literal(true).optional(),
    })
    .nullable(),
  limits,
  /** Whom the program runs as; the second user takes turns with the first. Left out: the daemon's own user. */
  identity: z.exactOptional(
    z.object({
      users: z
        .array(z.object({ name: z.string(), uid: z.int() }))
        .min(1)
        .max(2),
      group: namedGroup,
    }),
  ),
  manager: z.exactOptional(manager),
  /** Scratch paths and mounted stores in the service's artifact. Left out: it is read-only. */
  writable: z.exactOptional(
    z.object({
      artifact: z.string(),
      scratch: z.array(z.string()),
      mounts: z.array(z.object({ path: z.string(), store: z.string() })),
    }),
  ),
  singleProcess: z.boolean(),
  compiled: z.exactOptional(
    z.array(z.object({ artifact: z.string(), path: z.string(), args: z.array(z.string()), timeoutMs: z.number() })),
  ),
  jobs: z.exactOptional(
    z.array(
      z.object({
        id: z.string(),
        program,
        args: z.array(launchValue),
        schedule: z.object({ cron: z.string(), timeZone: z.string() }),
        overlap: z.enum(['skip', 'queue', 'replace']),
        timeoutMs: z.number(),
      }),
    ),
  ),
  /** Further processes beside the main one. */
  companions: z.exactOptional(
    z.array(
      z.object({
        name: z.string(),
        program,
        becomes: z.exactOptional(program),
        args: z.array(launchValue),
        settleMs: z.number(),
        rehearsed: z.boolean(),
        onExit: z.enum(['restart-process', 'restart-target']),
      }),
    ),
  ),
});

const deadlines = z.object({
  materializeMs: z.number(),
  sealMs: z.number(),
  startMs: z.number(),
  warmingMs: z.number(),
  handoverMs: z.number(),
  relinquishMs: z.number(),
  readyMs: z.number(),
  routeMs: z.number(),
  stopMs: z.number(),
});

const anyRunner = {
  allowedPrograms: z.record(z.string(), z.string()),
  environment: z.record(z.string(), z.string()),
  secrets: z.exactOptional(z.array(secret)),
  lockfile: z.string().nullable(),
};

const confinedRunner = {
  ...anyRunner,
  mounts: z.array(z.object({ source: z.string(), destination: z.string() })),
  devices: z.exactOptional(z.array(z.string())),
  limits: z.object({
    memoryBytes: z.number().nullable(),
    processes: z.number().nullable(),
    cpuMillis: z.number().nullable(),
  }),
  network: z
    .object({
      name: z.string(),
      hosts: z.array(z.object({ host: z.string(), port: z.int() })),
      connections: z.int(),
      maxBytes: z.number(),
    })
    .nullable(),
};

const runner = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('host-native'), ...anyRunner }),
  z.object({ kind: z.literal('bubblewrap'), ...confinedRunner }),
  z.object({ kind: z.literal('container'), image: z.string(), ...confinedRunner }),
  z.object({
    kind: z.literal('dockerfile'),
    ...anyRunner,
    registries: z.array(z.string()),
    limits: confinedRunner.limits.omit({ processes: true }),
    network: z.union([z.literal('host'), confinedRunner.network]),
  }),
]);

const anyHealth = { path: z.string().nullable(), freshnessMs: z.number() };
const health = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('idunn'), ...anyHealth, readsBeforeGrant: z.exactOptional(z.literal(true)) }),
  z.object({
    kind: z.literal('attended'),
    ...anyHealth,
    probe: z.discriminatedUnion('kind', [
      z.object({
        kind: z.literal('http'),
        method: z.enum(['GET', 'HEAD', 'POST']),
        path: z.string(),
        statuses: z.array(z.int()),
        body: z.string().nullable(),
        headers: z.exactOptional(z.record(z.string(), z.string())),
      }),
      z.object({ kind: z.literal('tcp') }),
      z.object({ kind: z.literal('command'), argv: z.array(launchValue) }),
    ]),
    intervalMs: z.number(),
    timeoutMs: z.number(),
    successes: z.int(),
    failures: z.int(),
  }),
]);

/** The whole plan, as `idunn plan --json` prints it. Content-addressed by its RFC 8785 form. */
export const plan = z.object({
  schema: z.literal('idunn.plan/v1'),
  fleet: z.string(),
  machine: z.string(),
  target: z.string(),
  source: z.object({
    origin: z.string(),
    ref: z.string(),
    selection: z.enum(['pinned-object', 'ref-head', 'signed-authorization']),
    objectFormat: z.enum(['sha1', 'sha256']),
    commit: z.string(),
    tree: z.string(),
    recipePath: z.string(),
    recipeBlob: z.string(),
    recipeDigest: digest,
    /** Submodules, a submodule before those inside it. */
    gitlinks: z.array(
      z.object({
        path: z.string(),
        origin: z.string(),
        ref: z.string(),
        objectFormat: z.enum(['sha1', 'sha256']),
        commit: z.string(),
        tree: z.string(),
      }),
    ),
    lfsPointers: z.enum(['refuse', 'keep']),
    outsideLinks: z.literal('omit').optional(),
    /** By whose word the commit was selected; `null` unless `selection` is `signed-authorization`. */
    authorization: z
      .object({
        digest,
        keyId: z.string(),
        publicKey: z.string(),
        sequence: z.int(),
        build: digest.nullable(),
        notAfter: z.string(),
        envelope: z.json(),
        /** The fleet that it was given for, where that is another member of the region. */
        fleet: z.exactOptional(z.string()),
      })
      .nullable(),
    minimumRevision: z.string(),
    /** Names and sources of the deploy keys and tokens that its origins were read with; never a value (F30). */
    credentials: z.exactOptional(z.array(secret)),
  }),
  bindingDigest: digest,
  inputs: z.array(z.object({ id: z.string(), url: z.string(), sha256: digest, maxBytes: z.number() })),
  runners: z.record(z.string(), runner),
  steps: z.array(
    z.object({
      id: z.string(),
      stage: z.enum(['build', 'test']),
      profile: z.string(),
      argv: z.array(z.string()).min(1),
      cwd: z.string(),
      timeoutMs: z.number(),
      outputLimitBytes: z.number(),
      /** It sees only its inputs, and its outputs are reused while those stay the same. */
      cache: z.exactOptional(
        z.object({ inputs: z.array(z.string()), outputs: z.array(z.string()), limitBytes: z.number() }),
      ),
      /** The step builds this Dockerfile. */
      dockerfile: z.exactOptional(
        z.object({
          file: z.string(),
          context: z.string(),
          stage: z.exactOptional(z.string()),
          args: z.record(z.string(), z.string()),
          archive: z.string(),
        }),
      ),
    }),
  ),
  artifacts: z.array(
    z.object({
      id: z.string(),
      path: z.string(),
      kind: z.enum(['file', 'directory']),
      /** A pinned input that is sealed: the interpreter. */
      from: z.literal('input').optional(),
    }),
  ),
  launch,
  health,
  /** `null`: a process that hangs is an incident and is left alone. */
  continuity: z.object({ failedAfterMs: z.number().nullable() }),
  /** Whose second freeze holds this deployment too. */
  steward: z.object({ user: z.string(), store: z.string() }).nullable(),
  tenant: z.exactOptional(z.string()),
  state: z
    .object({
      stateId: z.string(),
      schema: z.string(),
      accepts: z.array(z.string()),
      root: z.string(),
      stores: z.array(z.object({ id: z.string(), kind: z.enum(['sqlite', 'files', 'postgres']), path: z.string() })),
      /** The group of the state's files, where the binding declares one. */
      group: z.exactOptional(namedGroup),
      lease: z.enum(['rows', 'file']),
      fence: z.enum(['epoch-raised', 'tree-empty']),
    })
    .nullable(),
  /** How the build takes over a state of another schema. `kind: none`: the binding permits no way. */
  transition: z.exactOptional(
    z.object({
      kind: z.enum(['none', 'migrate', 'fresh-root']),
      migrations: z.array(
        z.object({
          from: z.array(z.string()),
          to: z.string(),
          run: z.object({ program, args: z.array(launchValue) }).nullable(),
          reversible: z.boolean(),
          timeoutMs: z.number(),
        }),
      ),
      everyRelease: z.exactOptional(z.int()),
      releaseCommand: z.exactOptional(z.literal(true)),
      permitsIrreversible: z.boolean(),
    }),
  ),
  /** Only of a gated start: the trial on a copy of the state before the fence. */
  rehearsal: z
    .object({ timeoutMs: z.number(), copyLimitBytes: z.number(), network: z.exactOptional(z.literal(true)) })
    .nullable(),
  route: z
    .object({
      name: z.string(),
      listen: listenAddress,
      protocol: z.enum(['http', 'tcp']),
      names: z.array(z.string()),
      tls: z
        .object({
          certificates: z.array(z.object({ certificate: z.string(), key: z.string() })),
          acme: z.literal(true).optional(),
          http2: z.boolean().optional(),
        })
        .nullable(),
      redirect: listenAddress.nullable(),
      proxyProtocol: z.boolean(),
      idleMs: z.number(),
      holdMs: z.number(),
      holdRequests: z.number(),
      holdBytes: z.number(),
      prefixes: z.array(z.string()).optional(),
      stripPrefix: z.literal(true).optional(),
      sticky: z.string().optional(),
      inRegion: z.literal(true).optional(),
      proxy: z.exactOptional(proxy),
      firewall: z.exactOptional(z.literal(true)),
      trustedProxies: z.array(z.string()).optional(),
      serviceProtocol: z.literal('h2c').optional(),
      limits: z
        .object({ bodyBytes: z.number(), firstByteMs: z.number(), connections: z.number() })
        .partial()
        .optional(),
    })
    .nullable(),
  capabilities: z.array(z.object({ name: z.string(), schema: z.string(), compatible: z.array(z.string()) })),
  contracts: z.exactOptional(
    z.array(z.object({ id: z.string(), kind: z.string(), artifact: z.string(), path: z.string() })),
  ),
  errorPages: z.exactOptional(z.object({ artifact: z.string(), path: z.string() })),
  graph: z.exactOptional(graphContract),
  rollout,
  deadlines,
  drainMs: z.number(),
  retainReleases: z.number(),
  signer: z.object({ keyId: z.string(), publicKey: z.string() }),
  /** What the binding gives and the recipe does not ask for, as `environment.DEBUG`. */
  unasked: z.exactOptional(z.array(z.string())),
  /** The transaction of the last `up --no-cache`. */
  cacheClearedBy: z.exactOptional(z.string()),
  /** The target is never built here. `artifacts` are those that were brought; a `url` of `null`: by upload. */
  prebuilt: z.exactOptional(
    z.object({
      maxBytes: z.number(),
      artifacts: z.array(
        z.object({ id: z.string(), sha256: digest, url: z.string().nullable(), broughtBy: z.string() }),
      ),
    }),
  ),
  /** The artifacts come from this package. `made` is what its builder fetched and ran. */
  package: z.exactOptional(
    z.object({
      repository: z.string(),
      digest,
      build: digest,
      made: z.object({
        inputs: z.array(z.object({ id: z.string(), sha256: digest })),
        steps: z.array(
          z.object({
            id: z.string(),
            stage: z.string(),
            profile: z.string(),
            argv: z.array(z.string()),
            cwd: z.string(),
          }),
        ),
      }),
    }),
  ),
  /** How many replicas the binding asks for; left out: one. */
  replicas: z.exactOptional(z.int()),
  /** The service takes part in a region. `filesEveryMs: null`: its files are copied continuously. */
  region: z.exactOptional(
    z.object({ warmCopies: z.int(), group: z.string().nullable(), filesEveryMs: z.number().nullable() }),
  ),
  /** How long a request may wait for this deployment, and its rehearsal may take. Only a preview has it. */
  waits: z.exactOptional(z.object({ holdMs: z.number().nullable(), rehearsalMs: z.number().nullable() })),
  /** The next times of each job and of the backups. Only a preview has it, and only with a schedule. */
  upcoming: z.exactOptional(
    z.array(
      z.object({
        kind: z.enum(['job', 'backup']),
        job: z.string().nullable(),
        cron: z.string(),
        timeZone: z.string(),
        times: z.array(instant),
      }),
    ),
  ),
  /** The policy that the binding names. Only the preview of a deployment has it. */
  policy: z.exactOptional(plannedPolicy),
  /** What the deployment would do to the state as it is now. Only the preview of a plan with `transition` has it. */
  stateChange: z.exactOptional(
    z.object({
      /** `migrations` are places in `transition.migrations`, in the order of their run. */
      migration: z
        .object({
          kind: z.enum(['migrate', 'fresh-root']),
          from: z.string(),
          to: z.string(),
          migrations: z.array(z.int()),
        })
        .nullable(),
      refusal: refusal.nullable(),
    }),
  ),
  /** How it differs from the admitted release. Only a preview has it, and it is no part of the recorded plan. */
  difference: z.exactOptional(
    z.object({
      release: digest,
      commit: z.string(),
      changes: z.array(z.object({ setting: z.string(), before: z.string().nullable(), after: z.string().nullable() })),
      /** The names of the secrets whose values have changed since the process started. */
      changedSecrets: z.array(z.string()),
      /** The target is down: the release is the one that served last, and secret values are not compared. */
      down: z.exactOptional(z.literal(true)),
    }),
  ),
});

export type PlanAnswer = z.infer<typeof plan>;

/** The plan of a static release: how it is built, and `site` in place of all that is about a process. */
export const staticPlan = plan
  .omit({ launch: true, health: true, continuity: true, state: true, graph: true, replicas: true, contracts: true })
  .omit({ rehearsal: true, capabilities: true, rollout: true, region: true, transition: true, stateChange: true })
  .omit({ waits: true, upcoming: true })
  .extend({
    schema: z.literal('idunn.static-plan/v1'),
    site: z.object({
      artifact: z.string(),
      releaseRoot: z.string(),
      currentLink: z.string(),
      carry: z.object({ source: z.string(), destination: z.string() }).nullable(),
      fallback: z.string().nullable(),
      keepAssetsMs: z.number(),
      dotfiles: z.array(z.string()).optional(),
      headers: z.array(z.object({ path: z.string(), values: z.record(z.string(), z.string()) })).optional(),
    }),
  });

export type StaticPlanAnswer = z.infer<typeof staticPlan>;
export type AnyPlanAnswer = PlanAnswer | StaticPlanAnswer;
