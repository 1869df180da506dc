import { z } from 'zod';
import { digest, instant, refusal, rollout } from './common.ts';
import { graphContract } from './graph.ts';
import { artifact, gitlink, runner, step, tool } from './plan/build.ts';
import { capability, contract, deadlines, steward } from './plan/deployment.ts';
import { health } from './plan/health.ts';
import { launch, launchValue, program } from './plan/launch.ts';
import { route, site } from './plan/route.ts';
import { secret } from './plan/secret.ts';
import { region, rehearsal, state } from './plan/state.ts';
import { largeFolder } from './project-status.ts';
import { plannedPolicy } from './rollout.ts';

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
    /** The repository's submodules. Each comes before those nested in it. */
    gitlinks: z.array(gitlink),
    lfsPointers: z.enum(['refuse', 'keep']),
    outsideLinks: z.literal('omit').optional(),
    /** The authorization that selected the commit. `null` unless `selection` is `signed-authorization`. */
    authorization: z
      .object({
        digest,
        keyId: z.string(),
        publicKey: z.string(),
        sequence: z.int(),
        build: digest.nullable(),
        notAfter: z.string(),
        envelope: z.json(),
        /** The fleet that the authorization was issued for, if that is another member of the region. */
        fleet: z.exactOptional(z.string()),
      })
      .nullable(),
    minimumRevision: z.string(),
    /** The whole tree of a source without a repository. */
    files: z.record(z.string(), z.string()).optional(),
    /** Names and sources of the deploy keys and tokens used to read the origins. Never a value (F30). */
    credentials: z.exactOptional(z.array(secret)),
  }),
  bindingDigest: digest,
  inputs: z.array(z.object({ id: z.string(), url: z.string(), sha256: digest, maxBytes: z.number() })),
  runners: z.record(z.string(), runner),
  steps: z.array(step),
  artifacts: z.array(artifact),
  launch,
  health,
  /**
   * The rules for automatic restarts. If `failedAfterMs` is `null`, a hung process opens an incident and keeps running.
   */
  continuity: z.object({
    failedAfterMs: z.number().nullable(),
    immediateRestarts: z.exactOptional(z.int()),
    backoffMs: z.exactOptional(z.number()),
    maxBackoffMs: z.exactOptional(z.number()),
  }),
  /** The steward, a second person whose own freeze also blocks this deployment. */
  steward: steward.nullable(),
  tenant: z.exactOptional(z.string()),
  /** The service's folder in each root that its binding names, keyed by the kind of root. */
  roots: z.exactOptional(z.record(z.string(), z.string())),
  state: state.nullable(),
  /**
   * How the build takes over a state with another schema. `kind: none` means that the binding permits no transition.
   */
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
      /** The recipe has a release command. */
      releaseCommand: z.exactOptional(z.literal(true)),
      /** If the release command changes nothing on the rehearsal's copy, it does not run on the live data. */
      skipsIfUnchanged: z.exactOptional(z.literal(true)),
      permitsIrreversible: z.boolean(),
      /** A reversible migration is refused if Idunn could not undo it. Without this field, Idunn only warns. */
      requiresUndo: z.exactOptional(z.literal(true)),
    }),
  ),
  /** Set only for a gated start: the rehearsal, which runs on a copy of the state before the fence. */
  rehearsal: rehearsal.nullable(),
  route: route.nullable(),
  capabilities: z.array(capability),
  contracts: z.exactOptional(z.array(contract)),
  errorPages: z.exactOptional(z.object({ artifact: z.string(), path: z.string() })),
  graph: z.exactOptional(graphContract),
  rollout,
  deadlines,
  drainMs: z.number(),
  retainReleases: z.number(),
  signer: z.object({ keyId: z.string(), publicKey: z.string() }),
  /** What the binding grants but the recipe does not request, such as `environment.DEBUG`. */
  unasked: z.exactOptional(z.array(z.string())),
  tools: z.exactOptional(z.array(tool)),
  /** The service that this one is a preview of. */
  previewOf: z.exactOptional(z.string()),
  /** The service that this one is the staging of. */
  stagingOf: z.exactOptional(z.string()),
  /** The transaction of the last `up --no-cache`. */
  cacheClearedBy: z.exactOptional(z.string()),
  /**
   * Set for a rollback after the domains have changed. It names the earlier release, whose files are used without a
   * build.
   */
  filesFrom: z.exactOptional(digest),
  /** The build of a staging service, whose files are used without a build. */
  promoted: z.exactOptional(z.object({ from: z.string(), build: digest })),
  /** The target is never built here. `artifacts` lists the supplied artifacts. `url` is `null` for an uploaded one. */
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
  /** How many replicas the binding asks for. Defaults to one. */
  replicas: z.exactOptional(z.int()),
  /** The service takes part in a region. `filesEveryMs: null`: its files are copied continuously. */
  region: z.exactOptional(region),
  /**
   * How long a request may wait for this deployment, and how long its rehearsal may take. Set only in a plan preview.
   */
  waits: z.exactOptional(z.object({ holdMs: z.number().nullable(), rehearsalMs: z.number().nullable() })),
  /** Warnings about input that may not mean what its author thinks. Set only in a plan preview that has any. */
  warnings: z.exactOptional(z.array(z.string())),
  /** The next run times of each job and of the backups. Set only in a plan preview, and only if there is a schedule. */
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
  /** A project's large folders, and how this plan would hold them. Only a preview has them. */
  largeFolders: z.exactOptional(z.array(largeFolder)),
  /** What the deployment would do to the state as it is now. Only the preview of a plan with `transition` has it. */
  stateChange: z.exactOptional(
    z.object({
      /** `migrations` holds indexes into `transition.migrations`, in run order. */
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
  /** The first line of the commit's message. Set only in a plan preview. */
  commitSubject: z.exactOptional(z.string()),
  /** How the plan differs from the admitted release. Set only in a plan preview, and never in the recorded plan. */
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

/** The plan of a static release. It has the build fields, and `site` instead of all the process fields. */
export const staticPlan = plan
  .omit({ launch: true, health: true, continuity: true, state: true, graph: true, replicas: true, contracts: true })
  .omit({ rehearsal: true, capabilities: true, rollout: true, transition: true, stateChange: true, largeFolders: true })
  .omit({ waits: true, upcoming: true })
  .extend({
    schema: z.literal('idunn.static-plan/v1'),
    site,
  });

export type StaticPlanAnswer = z.infer<typeof staticPlan>;
export type AnyPlanAnswer = PlanAnswer | StaticPlanAnswer;
