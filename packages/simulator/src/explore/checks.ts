import { gated } from '../checkers/gated.ts';
import { noReplay } from '../checkers/no-replay.ts';
import { observedNotConfigured } from '../checkers/observed.ts';
import { oneWriter } from '../checkers/one-writer.ts';
import { sealed } from '../checkers/sealed.ts';
import { twoAuthorities } from '../checkers/two-authorities.ts';
import type { Checked, Judged, Violation } from '../checkers/types.ts';
import { NO_FAULTS, type Scenario } from '../scenario.ts';
import type { Entry, WorldEvent } from '../world/ledger.ts';
import type { World } from '../world/world.ts';
import { type Small, TARGET } from './kinds.ts';
import type { Transition } from './moves.ts';
import { recordOf } from './records.ts';
import { unearned } from './shares.ts';
import type { State } from './state.ts';
import { named, type SmallWorld, writes } from './world.ts';

const violation = (of: Checked, detail: string): Violation => ({ of, atMs: 0, detail });

/**
 * The violations of one step. The checkers for whole runs treat it as a short run, and some checks apply only to steps.
 */
export function broken(small: Small, from: State, move: Transition): readonly Violation[] {
  const { worldEvents, told, faults } = move;
  const violations: Violation[] = faults.map((fault) => violation('fault', String(fault)));
  const hasOutcome = told.some(({ event }) => event === 'outcome');
  if (worldEvents.length > 0 || hasOutcome || from.world !== move.to.world) {
    const judged = asRun(small, from.world, move);
    for (const check of [oneWriter, sealed, gated, observedNotConfigured, noReplay])
      violations.push(...check(judged.world));
    violations.push(...twoAuthorities(judged));
  }
  violations.push(...unearned(small, move.to.world, recordOf(from.records, 'target', TARGET)?.admitted?.incarnation));
  return [
    ...violations,
    ...worldEvents.flatMap((worldEvent) => eventViolations(small, from, worldEvent)),
    ...freezeViolations(from, move),
  ];
}

function eventViolations(small: Small, from: State, worldEvent: WorldEvent): readonly Violation[] {
  const target = recordOf(from.records, 'target', TARGET);
  // The admitted process must be left alone unless a transaction has locked the target (I7).
  const isUntouchable = (id: string): boolean =>
    target?.takenBy === null && target.admitted?.document.activation === id;
  switch (worldEvent.kind) {
    case 'row':
      if (worldEvent.activation === null || worldEvent.epoch > from.world.highest) return [];
      return [
        violation(
          'I5',
          `${worldEvent.activation} was named under epoch ${worldEvent.epoch} after ${from.world.highest}`,
        ),
      ];
    case 'asked':
      return isUntouchable(worldEvent.activation)
        ? [violation('I7', `${worldEvent.activation} was asked without an intent`)]
        : [];
    case 'ended': {
      const isWronglyStopped = worldEvent.asked && isUntouchable(worldEvent.activation);
      return isWronglyStopped ? [violation('I7', `${worldEvent.activation} was ended without an intent`)] : [];
    }
    case 'started':
      if (small.shape.alone !== true || worldEvent.beside.length === 0) return [];
      return [violation('apart', `${worldEvent.activation} was started beside ${worldEvent.beside.join(' and ')}`)];
    default:
      return [];
  }
}

/**
 * I8: no deployment enters an irreversible phase during a freeze. The check needs no slack, because the explorer reads
 * the freeze and records the intent in one step.
 */
function freezeViolations(from: State, { told, to }: Transition): readonly Violation[] {
  if (!from.world.frozen) return [];
  return told.flatMap((event) => {
    if (event.event !== 'phase' || event.tookMs !== null || !IRREVERSIBLE.has(event.phase)) return [];
    const tx = recordOf(to.records, 'transaction', event.transaction);
    return tx?.request.kind === 'up' ? [violation('I8', `${event.phase} was entered under a freeze`)] : [];
  });
}

const IRREVERSIBLE: ReadonlySet<string> = new Set(['expected-published', 'incumbent-fenced']);

/**
 * Presents one step as a run: the prior state, the step's actions, and then a write by every program that can write.
 */
function asRun({ shape }: Small, before: SmallWorld, { to, worldEvents, told }: Transition): Judged {
  const { world } = to;
  const past: WorldEvent[] = [
    ...Object.entries(before.rows).map(([store, row]) => rowEvent(`${TARGET}/${store}`, row)),
    ...Object.values(before.file).map((row) => rowEvent(`${TARGET}/lease`, row)),
    ...Object.values(before.programs).map(({ activation, executable, sealed: sealedDigest }) => {
      return {
        kind: 'started',
        activation: activation.activation,
        executable,
        sealed: sealedDigest,
        beside: [],
      } as const;
    }),
    ...Object.values(before.projections).flatMap(({ ready }) => (ready === null ? [] : [readyEvent(before, ready)])),
  ];

  const holder = named(world);
  const possibleWrites = Object.values(world.programs)
    .filter((program) => writes(world, program))
    .map(({ activation: { activation }, gate, granted }): WorldEvent => {
      const epoch = (gate === 'none' ? granted : holder?.epoch) ?? 0;
      return { kind: 'write', request: 0, activation, epoch };
    });

  const outcomes = told.flatMap((event): WorldEvent[] => {
    if (event.event !== 'outcome' || (event.outcome !== 'admitted' && event.outcome !== 'restored')) return [];
    const row = holder?.activation ?? null;
    const members = world.route?.members.map(({ activation }) => activation) ?? [];
    const route = shape.routed ? members : null;
    const about = { target: TARGET, transaction: event.transaction, incarnation: event.incarnation, row, route };
    return [event.outcome === 'admitted' ? { kind: 'told-admitted', ...about } : { kind: 'told-restored', ...about }];
  });

  const entries = [...past, ...worldEvents, ...possibleWrites, ...outcomes].map(
    (worldEvent): Entry => ({ ...worldEvent, atMs: 0 }),
  );
  const programs = { ...before.programs, ...world.programs };
  const run = {
    ledger: { entries, of: (kind: WorldEvent['kind']) => entries.filter((entry) => entry.kind === kind) },
    processes: new Map(Object.entries(programs)),
    activations: new Map(Object.entries({ ...before.minted, ...world.minted })),
    projections: new Map(),
    plans: new Map(),
  };
  const scenario: Scenario = { ...NO_FAULTS, seed: 0, shapes: { [TARGET]: shape }, deploys: [] };
  return {
    world: run as unknown as World,
    scenario,
    shapes: scenario.shapes,
    deploys: [],
    results: [],
    clients: new Map(),
    ended: true,
    faults: [],
    incidents: [],
  };
}

const rowEvent = (store: string, { epoch, activation }: { epoch: number; activation: string | null }): WorldEvent => ({
  kind: 'row',
  store,
  epoch,
  activation,
});

function readyEvent(
  { programs, minted }: SmallWorld,
  { activation, epoch }: { readonly activation: string; readonly epoch: number | null },
): WorldEvent {
  const { incarnation } = programs[activation]?.activation ??
    minted[activation] ?? { incarnation: `${TARGET}@sha256:` };
  return { kind: 'ready', incarnation, activation, epoch };
}

/**
 * Whether nothing is left to do: no transaction is open, the admitted process is alive and named by the lease and the
 * route, and nothing else runs.
 */
export function settled(small: Small, { memory, hands, records, world }: State): boolean {
  if (memory === null || memory.due || hands.notices.length > 0 || memory.vigil.running.length > 0) return false;
  const target = recordOf(records, 'target', TARGET);
  if (target === null || target.queue.length > 0 || target.draining.length > 0) return false;
  if (target.takenBy !== null || target.restart !== null || target.stranded !== null) return false;
  if (world.share !== undefined) return false;

  const alive = Object.values(world.programs).filter((program) => program.alive);
  if (target.admitted === null) return alive.length === 0;
  const [survivor, ...others] = alive;
  if (survivor === undefined || others.length > 0) return false;
  const { activation } = target.admitted.document;
  if (survivor.activation.activation !== activation || survivor.said?.state !== 'active') return false;
  if (small.shape.stores > 0 && (named(world)?.activation !== activation || !writes(world, survivor))) return false;
  return !small.shape.routed || world.route?.members.every((member) => member.activation === activation) === true;
}
