import { z } from 'zod';
import { instant } from './common.ts';

const looked = { observedAtMs: z.number().nullable(), revision: z.string().nullable(), detail: z.string() };
const meta = z.record(z.string(), z.json());

const rung = z.object({
  name: z.string(),
  namespace: z.string(),
  hosts: z.array(z.string()),
  role: z.enum(['development', 'test', 'staging', 'production']),
  guarded: z.boolean(),
  rank: z.int(),
  promotes_to: z.array(z.string()),
  meta,
  observation: z.discriminatedUnion('state', [
    z.object({ state: z.literal('green'), ...looked }),
    z.object({ state: z.enum(['failed', 'unknown']), code: z.string(), ...looked }),
    z.object({ state: z.literal('never-run'), code: z.literal('never-run') }),
  ]),
});

/** The ladder that `[ladder]` of fleet.toml names. `topology` is what `idunn ladder graph --observe --json` prints. */
export const ladderAnswer = z.object({
  schema: z.literal('idunn.ladder-view/v1'),
  file: z.string(),
  /** `null` means places.yaml next to the file, if it exists. */
  places: z.string().nullable(),
  topology: z.object({
    apiVersion: z.literal('idunn.topology/v1'),
    meta,
    nodes: z.array(rung),
    edges: z.array(z.object({ from: z.string(), to: z.string() })),
    notes: z.array(z.string()),
  }),
  readAt: instant,
});

export type LadderAnswer = z.infer<typeof ladderAnswer>;
export type RungAnswer = z.infer<typeof rung>;
