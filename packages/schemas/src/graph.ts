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
  /** What a link uses in the place of the provider's route, such as `network backend` or `port 5432`. */
  through: z.exactOptional(names),
  /** As reported by the observer or by a probe. */
  ready: z.boolean(),
  /** Why the dependency is not ready. */
  because: z.string().nullable(),
});
export type DependencyStatus = z.infer<typeof dependencyStatus>;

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
    }),
  ),
  /** Why `up` would refuse the requested targets that are not running. */
  refusal: refusal.nullable(),
});
export type GraphAnswer = z.infer<typeof graph>;
