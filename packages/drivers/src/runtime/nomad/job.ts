import type { ResourceLimits } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { enforcesResources, type NomadNode } from './node.ts';

const MEBIBYTE = 1_048_576;
/** The reservation when the binding sets no limits. */
const RESERVED = { CPU: 100, MemoryMB: 128 } as const;
/**
 * In nanoseconds. After this time, Nomad would stop the allocation of a disconnected node when that node reconnects.
 */
const TEN_YEARS = 10 * 365 * 86_400 * 1e9;

export interface JobOrder {
  readonly id: string;
  readonly target: string;
  readonly node: NomadNode;
  /** Only Idunn's own arguments: Nomad interpolates `${…}`, and anyone who may read jobs can see them. */
  readonly argv: readonly [string, ...string[]];
  /** `null`: the agent's own user. */
  readonly user: string | null;
  readonly limits: ResourceLimits;
}

/** A job that Nomad runs once, on one node, and never restarts or reschedules. */
export function jobOf({ id, target, node, argv: [command, ...args], user, limits }: JobOrder): Outcome<object> {
  const resources = resourcesOf(limits, node);
  if (!resources.ok) return resources;
  const task = {
    Name: 'program',
    Driver: 'raw_exec',
    Config: { command, args },
    ...(user === null ? {} : { User: user }),
    KillSignal: 'SIGTERM',
    LogConfig: { Disabled: true, MaxFiles: 1, MaxFileSizeMB: 1 },
    Resources: resources.value,
  };
  const group = {
    Name: target,
    Count: 1,
    RestartPolicy: { Attempts: 0, Mode: 'fail' },
    ReschedulePolicy: { Attempts: 0, Unlimited: false },
    Disconnect: { LostAfter: TEN_YEARS, Replace: false, Reconcile: 'keep_original' },
    EphemeralDisk: { SizeMB: 10 },
    Tasks: [task],
  };
  return ok({
    ID: id,
    // A node drain migrates the allocations of a service job, but leaves those of a batch job until its deadline.
    Type: 'batch',
    Datacenters: ['*'],
    NodePool: node.NodePool,
    Constraints: [{ LTarget: `\${node.unique.id}`, Operand: '=', RTarget: node.ID }],
    TaskGroups: [group],
  });
}

/** Nomad's `CPU` is only a weight. Its `Cores` are a ceiling, so planning admits whole cores. */
function resourcesOf({ memoryBytes, cpuMillis }: ResourceLimits, node: NomadNode): Outcome<object> {
  if (enforcesResources(node) && memoryBytes === null) {
    return refused(refusal('nomad-memory-unset', `The Nomad node ${node.Name} limits the memory of every task.`));
  }
  if (!enforcesResources(node) && (memoryBytes ?? cpuMillis ?? null) !== null) {
    const reason = `The Nomad node ${node.Name} has no controllers of control groups, so it limits no memory or CPU.`;
    return refused(refusal('limit-not-enforceable', reason));
  }
  return ok({
    MemoryMB: memoryBytes === null ? RESERVED.MemoryMB : Math.ceil(memoryBytes / MEBIBYTE),
    ...(cpuMillis === undefined ? { CPU: RESERVED.CPU } : { Cores: cpuMillis / 1_000 }),
  });
}
