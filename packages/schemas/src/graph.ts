import { z } from 'zod';
import { refusal } from './common.ts';

const address = z.object({ host: z.string(), port: z.number() });
const need = {
  kind: z.enum(['bootstrap', 'required', 'optional', 'shared-infrastructure', 'private', 'external']),
  capability: z.string(),
  schema: z.string(),
  /** `null` if the provider is outside the fleet or there is none. */
  provider: z.string().nullable(),
};
const probed = { address, timeoutMs: z.number() };
const probe = z.union([
  z.object({ kind: z.literal('tcp'), ...probed }),
  z.object({ kind: z.literal('http'), path: z.string(), statuses: z.array(z.number()), ...probed }),
]);
const names = z.array(z.string());
/** `port` is 0 for a link that has no address. */
const link = z.object({ port: z.number(), through: z.exactOptional(names) });

/** The field `graph` of a plan. */
export const graphContract = z.object({
  dependencies: z.array(
    z.object({
      ...need,
      address: z.exactOptional(address),
      probe: z.exactOptional(probe),
      link: z.exactOptional(link),
    }),
  ),
  after: names,
  before: names,
  conflicts: names,
});

const capabilities = z.array(z.object({ name: z.string(), schema: z.string(), compatible: names }));
const node = graphContract.extend({
  target: z.string(),
  capabilities,
  address: address.nullable(),
  openings: z.exactOptional(names),
});

/** What the machine that runs a service tells the others about it. */
export const relations = z.object({
  /** The releases that may have a process. */
  releases: z.array(z.object({ node, stage: z.enum(['starts', 'runs', 'leaves']) })),
  /** The admitted commit. */
  commit: z.string().nullable(),
  isDown: z.boolean(),
  /** Why the service is not Ready, worded to follow the service's name in a sentence. `null` if it is Ready. */
  whyNotReady: z.string().nullable(),
});

export const dependencyStatus = z.object({
  ...need,
  address: address.nullable(),
  /** What a link uses instead of the provider's route, such as `network backend` or `port 5432`. */
  through: z.exactOptional(names),
  /** Whether the dependency is ready, as reported by the observer or by a probe. */
  ready: z.boolean(),
  /** Why the dependency is not ready. */
  because: z.string().nullable(),
});
export type DependencyStatus = z.infer<typeof dependencyStatus>;

const envelope = z.object({
  payloadType: z.string(),
  payload: z.string(),
  signatures: z.array(z.object({ keyid: z.string(), sig: z.string() })),
});
const vouched = z.enum(['ready', 'not-ready', 'unobserved']);

const signedGraph = z.object({
  /** `idunn.intent/v1`, signed by the authority. */
  intent: envelope,
  /** `idunn.ready-graph/v1`, signed by the observer. `null` if it gave no verdict. */
  ready: envelope.nullable(),
  /** The content of `ready`, which the daemon has verified. */
  incarnations: z.array(
    z.object({
      incarnation: z.string(),
      role: z.enum(['admitted', 'candidate']),
      activation: z.string().nullable(),
      state: vouched,
      receipt: z.string().nullable(),
      capacity: z.object({ total: z.int(), available: z.int() }).nullable(),
      dependencies: z.array(
        z.object({
          ...need,
          state: vouched,
          evidence: z.object({ incarnation: z.string(), receipt: z.string() }).nullable(),
        }),
      ),
    }),
  ),
  /** Why the observer gave no verdict. */
  refusal: refusal.nullable(),
});

/** Targets with all their dependencies. */
export const graph = z.object({
  schema: z.literal('idunn.graph/v1'),
  fleet: z.string(),
  targets: z.array(
    z.object({
      target: z.string(),
      desired: z.enum(['up', 'down']),
      /** The admitted commit. */
      expected: z.string().nullable(),
      ready: z.boolean(),
      /** The phase of the running transaction. */
      phase: z.string().nullable(),
      /** Where these declarations come from. */
      from: z.enum(['transaction', 'admitted', 'source']),
      capabilities,
      dependencies: z.array(dependencyStatus),
      after: names,
      before: names,
      conflicts: names,
      /**
       * Providers that are not Ready, and conflicting targets that are running. A capability with no provider is listed
       * by its own name.
       */
      blockedBy: names,
      /** Why the target's source cannot be read, or why no provider can be chosen. */
      refusal: refusal.nullable(),
      /** Only with `signed`, and not for a service that runs on another member of the region. */
      signed: z.exactOptional(signedGraph),
    }),
  ),
  /** Only with `signed`: the raw Ed25519 keys of the two signers, in base64. */
  publicKeys: z.exactOptional(z.object({ authority: z.string(), observer: z.string() })),
  /** Why `up` would refuse the requested targets that are not running. */
  refusal: refusal.nullable(),
});
export type GraphAnswer = z.infer<typeof graph>;
