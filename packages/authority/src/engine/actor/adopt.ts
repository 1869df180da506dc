import { machineFor } from '../../ports/engine-ports.ts';
import type { ContinuityRecord } from '../../records/continuity.ts';
import type { Replica } from '../../records/replica.ts';
import { onDuty, type TargetRecord } from '../../records/target.ts';
import type { EngineCore } from '../core.ts';
import { observeReplica } from '../evidence/read-evidence.ts';
import type { Versioned } from '../journal.ts';
import type { TargetActor } from './actor.ts';

/** Maximum number of processes observed concurrently. */
const LOOKS_AT_ONCE = 64;
/** Maximum time that startup waits for observations. After that, a hung observation blocks only its own target. */
const ADOPT_MS = 5_000;

/** A target's records, as read at engine startup. */
export interface FoundTarget {
  readonly actor: TargetActor;
  readonly target: Versioned<TargetRecord>;
  readonly continuity: Versioned<ContinuityRecord> | null;
}

/** Loads the targets from their records and adopts their running processes. Each actor then continues independently. */
export async function takeUp(core: EngineCore, found: readonly FoundTarget[]): Promise<void> {
  await Promise.all(
    found.map(async ({ actor, target, continuity }) => {
      await actor.load(target);
      actor.restarts.load(continuity);
    }),
  );
  await adopt(
    core,
    found.map(({ actor }) => actor),
  );
  for (const { actor } of found) {
    const machine = core.machines?.of(actor.target);
    if (!machine) actor.watchLaunches();
    wakeActor(core, actor, machine?.isResponsive === true);
  }
}

/** `anew`: the target's machine has a new session, so adopt its processes again, in the background. */
export function wakeActor(core: EngineCore, actor: TargetActor, anew: boolean): void {
  if (anew) {
    actor.forgetMachine();
    actor.watchLaunches();
    for (const replica of replicasOf(actor)) {
      adoptOne(core, actor, replica).catch((fault: unknown) => core.fault(fault, actor.target));
    }
  }
  actor.wake();
}

/**
 * Finds each running process by its handle and watches it, before any other work on any target. Continuity restarts a
 * process that is gone. A process whose state is unknown is left alone, gets an incident and is checked again (I6, I9,
 * I10).
 */
async function adopt(core: EngineCore, actors: readonly TargetActor[]): Promise<void> {
  const patience = Promise.withResolvers<void>();
  const withdraw = core.ports.timers.after(ADOPT_MS, patience.resolve);
  const here = actors.filter(({ target }) => !core.machines?.of(target));
  const replicas = here.flatMap((actor) => replicasOf(actor).map((replica) => ({ actor, replica }))).values();
  const oneByOne = async (): Promise<void> => {
    for (const { actor, replica } of replicas) await adoptOne(core, actor, replica);
  };
  await Promise.race([Promise.all(Array.from({ length: LOOKS_AT_ONCE }, oneByOne)), patience.promise]);
  withdraw();
}

async function adoptOne({ ports }: EngineCore, actor: TargetActor, replica: Replica): Promise<void> {
  const target = actor.record?.value;
  const isCurrent = target !== undefined && replica === onDuty(target);
  const process = isCurrent ? await actor.restarts.look(replica) : await observeReplica(ports, replica);
  const { channel } = machineFor(ports, actor.target);
  // If the channel cannot be opened now, the deployment that needs it opens it later.
  if (process.kind === 'seen' && replica.epoch !== null) void channel.open(replica.handle).catch(() => undefined);
}

function replicasOf({ record }: TargetActor): readonly Replica[] {
  return [record?.value.stranded ?? null, record?.value.admitted ?? null].filter((replica) => replica !== null);
}
