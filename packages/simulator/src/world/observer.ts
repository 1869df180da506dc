import type { Correlation } from '@idunn/authority';
import { digestJson } from '@idunn/kernel';
import { type Correlated, correlate, type IncarnationKey, type Presence } from '@idunn/readiness';
import type { Process } from './process.ts';
import type { Projection, World } from './world.ts';

/** What the observer would sign about an incarnation now; `null` while it has no Expected. */
export function correlationOf(world: World, key: IncarnationKey): Correlation | null {
  const projection = world.projections.get(key);
  if (projection === undefined) return null;
  const { activation } = projection;
  const process = activation === null ? undefined : world.processes.get(activation.activation);
  const presence = process?.joined === true ? process.relayed() : null;
  const present =
    presence === null
      ? null
      : {
          state: presence.state,
          epoch: presence.epoch,
          sequence: presence.header.sequence,
          observedAtMs: process?.quietSinceMs ?? world.time.monotonicMs,
          fresh: process?.alive === true,
        };
  return {
    incarnation: key,
    activation: activation?.activation ?? null,
    present,
    // A receipt never changes: it applies to the activation and epoch that it was signed for.
    ready: activation === null || process?.joined === false ? null : projection.ready,
    disagreements: presence === null ? [] : judge(key, projection, presence).disagreements,
  };
}

/** The result of the last comparison of this presence with the expected and observed facts. */
interface Judgement {
  readonly presence: Presence;
  readonly observed: Projection['observed'];
  readonly obstacles: Correlated['obstacles'];
  readonly disagreements: Correlated['disagreements'];
}
const judgements = new WeakMap<Projection, Judgement>();

/** Runs the real correlation, cached until the presence or the observation changes. */
function judge(key: IncarnationKey, projection: Projection, presence: Presence): Judgement {
  const cached = judgements.get(projection);
  const { observed, expected, activation } = projection;
  const isUnchanged = cached?.observed === observed && isSame(cached.presence, presence);
  if (cached !== undefined && isUnchanged) return cached;
  const received = { presence, digest: projection.expected.release, receivedAtMs: 0 };
  const { obstacles, disagreements } = correlate({ key, expected, activation, observed, presence: received, nowMs: 0 });
  const judgement = { presence, observed, obstacles, disagreements };
  judgements.set(projection, judgement);
  return judgement;
}

const isSame = (one: Presence, other: Presence): boolean =>
  one.activation === other.activation && one.header.sequence === other.header.sequence && one.epoch === other.epoch;

/** Records that the observer has judged the current activation of an incarnation. */
export function noteJudged(world: World, key: IncarnationKey): void {
  const correlation = correlationOf(world, key);
  if (correlation?.present && correlation.activation !== null)
    world.ledger.note({ kind: 'judged', activation: correlation.activation });
}

/** The observer receives and checks a program's latest presence, unless the program sent it only to Idunn. */
export function hear(world: World, process: Process): void {
  const { incarnation } = process.activation;
  const isCurrent = world.projections.get(incarnation)?.activation?.activation === process.id;
  const isHeard = world.observerUp && process.joined && process.relayed()?.header.sequence === process.sequence;
  if (isCurrent && isHeard) noteJudged(world, incarnation);
  noteReady(world, incarnation);
}

/** Signs Ready when everything agrees: for exactly this activation, presence and epoch. */
export function noteReady(world: World, key: IncarnationKey): void {
  const projection = world.projections.get(key);
  const process = world.processes.get(projection?.activation?.activation ?? '');
  const presence = process?.joined === true ? process.relayed() : null;
  if (projection === undefined || process === undefined || presence === null) return;
  if (!world.observerUp || !process.alive || presence.state !== 'active') return;
  if (judge(key, projection, presence).obstacles.length > 0) return;
  const { activation, epoch, header } = presence;
  if (projection.ready?.activation === activation && projection.ready.epoch === epoch) return;
  projection.ready = {
    receipt: digestJson({ key, activation, epoch, sequence: header.sequence }),
    activation,
    epoch,
    sequence: header.sequence,
    observedAtMs: world.time.monotonicMs,
  };
  world.ledger.note({ kind: 'ready', incarnation: key, activation, epoch });
}
