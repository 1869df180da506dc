import type { Correlation } from '@idunn/authority';
import type { IncarnationKey } from '@idunn/readiness';
import { LostAnswer, silence } from '../ports/engine-instance.ts';
import type { WorldEvent } from '../world/ledger.ts';
import type { Records } from './records.ts';
import type { SmallProgram, SmallWorld } from './world.ts';

/** The channels and process watches that an engine has open. They all close when the engine dies. */
export interface Hands {
  readonly channels: readonly string[];
  readonly watched: readonly string[];
  /** Process deaths that the engine has yet to be notified of. */
  readonly notices: readonly string[];
}

export const EMPTY_HANDS: Hands = { channels: [], watched: [], notices: [] };

/**
 * What happens to the effects that an engine requests. `asked`: still in progress. `lost`: done, but the reply is lost.
 * `failed`: not done, and the driver reports that.
 */
export type EffectStatus = 'asked' | 'done' | 'lost' | 'failed';

/** A mutable copy of the state, which the ports read and change during one step. */
export class Draft {
  world: SmallWorld;
  records: Records;
  hands: Hands;
  readonly nowMs: number;
  readonly status: EffectStatus;
  /** What happened in the world, in order. */
  readonly worldEvents: WorldEvent[] = [];

  constructor(from: { world: SmallWorld; records: Records; hands: Hands; nowMs: number }, status: EffectStatus) {
    this.world = from.world;
    this.records = from.records;
    this.hands = from.hands;
    this.nowMs = from.nowMs;
    this.status = status;
  }

  /** An effect of the engine. It either stays in progress or happens in this step. */
  async effect<T>(name: string, work: () => T): Promise<T> {
    if (this.status === 'asked') return silence();
    if (this.status === 'failed') throw new LostAnswer(name);
    const answer = work();
    if (this.status === 'lost') throw new LostAnswer(name);
    return answer;
  }

  change(change: Partial<SmallWorld>): void {
    this.world = { ...this.world, ...change };
  }

  program(id: string, change: Partial<SmallProgram>): void {
    const program = this.world.programs[id];
    if (program === undefined) throw new Error(`there is no program of ${id}`);
    this.change({ programs: { ...this.world.programs, [id]: { ...program, ...change } } });
  }

  /** Records the observer's current view of an incarnation, including any new Ready. */
  observes(key: IncarnationKey, correlation: Correlation | null): void {
    const { [key]: _, ...correlations } = this.world.correlations;
    if (correlation === null) return this.change({ correlations });
    const projection = this.world.projections[key];
    if (projection !== undefined && correlation.ready !== projection.ready && correlation.ready !== null) {
      const { activation, epoch } = correlation.ready;
      this.worldEvents.push({ kind: 'ready', incarnation: key, activation, epoch });
      this.change({ projections: { ...this.world.projections, [key]: { ...projection, ready: correlation.ready } } });
    }
    this.change({ correlations: { ...correlations, [key]: correlation } });
  }

  /** A program exits. The engine is notified later, if it watches the program or is connected to it. */
  end(id: string, isAsked: boolean): void {
    const { hands } = this;
    this.program(id, { alive: false, relinquished: null });
    this.worldEvents.push({ kind: 'ended', activation: id, asked: isAsked });
    if (!hands.watched.includes(id) && !hands.channels.includes(id)) return;
    this.hands = { ...hands, notices: added(hands.notices, id) };
  }

  hold(hand: 'channels' | 'watched', id: string): void {
    this.hands = { ...this.hands, [hand]: added(this.hands[hand], id) };
  }

  letGo(id: string): void {
    const without = (ids: readonly string[]): readonly string[] => ids.filter((one) => one !== id);
    const { channels, watched, notices } = this.hands;
    this.hands = { channels: without(channels), watched, notices };
  }
}

export const added = (ids: readonly string[], id: string): readonly string[] =>
  ids.includes(id) ? ids : [...ids, id].sort();
