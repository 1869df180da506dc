import type { NomadSettings } from '@idunn/config';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import type { DriverTrial } from '@idunn/system';
import { z } from 'zod';
import { askNomad } from './api.ts';

const agentSchema = z.object({ stats: z.object({ client: z.object({ node_id: z.string() }).optional() }) });
const nodeSchema = z.object({
  ID: z.string(),
  Name: z.string(),
  NodePool: z.string(),
  Status: z.string(),
  SchedulingEligibility: z.string(),
  Attributes: z.record(z.string(), z.string()),
});
export type NomadNode = z.infer<typeof nodeSchema>;

/** Without control groups Nomad counts resources and enforces none. */
export const enforcesResources = ({ Attributes }: NomadNode): boolean => Attributes['os.cgroups.version'] !== undefined;

/** The node of the Nomad agent that `[nomad]` names, if it can take an allocation now. */
export async function usableNode(settings: NomadSettings): Promise<Outcome<NomadNode>> {
  const self = await askNomad(settings, 'agent/self', agentSchema);
  if (!self.ok) return self;
  const id = self.value.value?.stats.client?.node_id;
  if (id === undefined) return unusable(`The Nomad agent at ${settings.address} is no client`);
  const lookup = await askNomad(settings, `node/${id}`, nodeSchema);
  if (!lookup.ok) return lookup;
  const { value } = lookup.value;
  if (value === null) return unusable(`The Nomad node ${id} has not joined its cluster`);
  const subject = `The Nomad node ${value.Name}`;
  if (value.Status !== 'ready') return unusable(`${subject} is ${value.Status}`);
  if (value.SchedulingEligibility !== 'eligible') return unusable(`${subject} is ${value.SchedulingEligibility}`);
  return value.Attributes['driver.raw_exec'] === undefined ? unusable(`${subject} has raw_exec turned off`) : ok(value);
}

const unusable = (reason: string): Outcome<never> => refused(refusal('nomad-node-unusable', `${reason}.`));

/** Checks Nomad without starting a job, so it cannot prove that the token may submit jobs. */
export async function tryNomad(settings: NomadSettings): Promise<DriverTrial> {
  const lookup = await usableNode(settings);
  if (!lookup.ok) return failedTrial(lookup.refusal);
  const listed = await askNomad(settings, 'jobs', z.unknown(), { query: { per_page: '1' } });
  if (!listed.ok) return failedTrial(listed.refusal);
  const limits = enforcesResources(lookup.value) ? 'enforces memory and cores' : 'enforces neither memory nor cores';
  const proves = `the end of all processes, by control group; the node ${lookup.value.Name} ${limits}`;
  return { kind: 'usable', version: lookup.value.Attributes['nomad.version'] ?? 'unknown', proves };
}

const failedTrial = ({ code, reason, remedy }: Refusal): DriverTrial => ({
  kind: code === 'manager-unreachable' ? 'missing' : 'unusable',
  because: reason,
  remedy,
});
