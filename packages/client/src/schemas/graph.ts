import { z } from 'zod';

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
