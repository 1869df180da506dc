import { z } from 'zod';
import { refusal } from './common.ts';

const address = z.object({ host: z.string(), port: z.number() });
const need = {
  kind: z.enum(['bootstrap', 'required', 'optional', 'shared-infrastructure', 'private', 'external']),
  capability: z.string(),
  schema: z.string(),
  /** `null`: outside the fleet, or none. */
  provider: z.string().nullable(),
};
const probed = { address, timeoutMs: z.number() };
const probe = z.union([
  z.object({ kind: z.literal('tcp'), ...probed }),
  z.object({ kind: z.literal('http'), path: z.string(), statuses: z.array(z.number()), ...probed }),
]);
const names = z.array(z.string());

/** The field `graph` of a plan. */
export const graphContract = z.object({
  dependencies: z.array(z.object({ ...need, address: z.exactOptional(address), probe: z.exactOptional(probe) })),
  after: names,
  before: names,
  conflicts: names,
});

export const dependencyStatus = z.object({
  ...need,
  address: address.nullable(),
  /** By the observer's word, or by a probe. */
  ready: z.boolean(),
  /** Why it is not. */
  because: z.string().nullable(),
});
export type DependencyStatus = z.infer<typeof dependencyStatus>;

/** Targets with everything that they need. */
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
      /** Of the transaction at work. */
      phase: z.string().nullable(),
      /** Whose declarations these are. */
      from: z.enum(['transaction', 'admitted', 'source']),
      capabilities: z.array(z.object({ name: z.string(), schema: z.string(), compatible: names })),
      dependencies: z.array(dependencyStatus),
      after: names,
      before: names,
      conflicts: names,
      /** Providers that are not Ready, and conflicting targets that run. Without a provider, the capability. */
      blockedBy: names,
      /** Why its source cannot be read, or a provider not be chosen. */
      refusal: refusal.nullable(),
    }),
  ),
  /** Why `up` would refuse those of the subject that do not run. */
  refusal: refusal.nullable(),
});
export type GraphAnswer = z.infer<typeof graph>;
