import type { Command, HomeStanding, OutcomeName, Withdrawal } from '@idunn/authority';
import type { Plan } from '@idunn/config';
import type { Batch } from '@idunn/kernel';
import type { IncarnationKey } from '@idunn/readiness';
import type { RevocationEvent } from '../revocation-orders.ts';
import type { VirtualTime } from '../virtual-time.ts';
import type { DatabaseEvent } from './database.ts';
import type { MigrationEvent } from './migrations.ts';
import type { Pace } from './pace.ts';

/** What really happened in the simulated world. Checkers read this, never Idunn's records. */
export type WorldEvent =
  | MigrationEvent
  | DatabaseEvent
  | RevocationEvent
  | { readonly kind: 'write'; readonly request: number; readonly activation: string; readonly epoch: number }
  | { readonly kind: 'row'; readonly store: string; readonly epoch: number; readonly activation: string | null }
  /** A restore starts to swap a target's stores, or has made them consistent. */
  | { readonly kind: 'exchange'; readonly target: string; readonly isWhole: boolean }
  | { readonly kind: 'granted'; readonly activation: string; readonly epoch: number }
  | { readonly kind: 'routed'; readonly activations: readonly string[] }
  | {
      readonly kind: 'ready';
      readonly incarnation: IncarnationKey;
      readonly activation: string;
      readonly epoch: number | null;
    }
  /** A command was accepted or refused. `transaction` is `null` if it was refused. */
  | {
      readonly kind: 'answered';
      readonly command: Command | Withdrawal;
      readonly transaction: string | null;
      readonly code: string | null;
      readonly repeated: boolean;
    }
  /** The plan contents that a launch or a staged route received, whoever put them in the plan. */
  | {
      readonly kind: 'given';
      readonly target: string;
      readonly launch: Plan['launch'] | null;
      readonly state: Plan['state'];
      readonly route: Plan['route'];
    }
  | { readonly kind: 'minted'; readonly activation: string }
  /** The activation's minted material was removed. No launch may ever use this id again. */
  | { readonly kind: 'retired'; readonly activation: string }
  | {
      readonly kind: 'started';
      readonly activation: string;
      readonly executable: string;
      readonly sealed: string;
      /** The target's other processes that were running at that moment. */
      readonly beside: readonly string[];
    }
  /** A launcher passed its gate: with a grant if `granted`, otherwise by itself. */
  | {
      readonly kind: 'ran';
      readonly activation: string;
      readonly granted: boolean;
      readonly executable: string;
      readonly sealed: string;
      readonly beside: readonly string[];
    }
  | { readonly kind: 'rehearsed'; readonly release: string; readonly passed: boolean }
  /** A process was asked to stop before it had replied to a request that it had written. */
  | { readonly kind: 'cut'; readonly activation: string; readonly requests: number }
  /** An owner claim was written for a state. */
  | { readonly kind: 'claimed'; readonly root: string; readonly fleet: string }
  /** A process forked a child that writes. `emptied` follows when its whole tree is stopped. */
  | { readonly kind: 'forked'; readonly activation: string }
  | { readonly kind: 'emptied'; readonly activation: string }
  | { readonly kind: 'ended'; readonly activation: string; readonly asked: boolean }
  /** What Idunn reported to its user, with the actual state of the world at that moment. */
  | ({ readonly kind: 'told-admitted' } & Told)
  /** Continuity reported that the admitted incarnation is running again. */
  | ({ readonly kind: 'told-restored' } & Told)
  /** Idunn reported any other outcome. */
  | ({ readonly kind: 'told-ended'; readonly outcome: OutcomeName; readonly code: string | null } & Told)
  /** Idunn reported that a transaction entered a phase. */
  | {
      readonly kind: 'told-phase';
      readonly target: string;
      readonly transaction: string;
      readonly phase: string;
      readonly note: string | null;
    }
  /** Idunn reported that an incident opened or closed. */
  | { readonly kind: 'told-incident'; readonly target: string; readonly code: string; readonly open: boolean }
  /** The record store wrote this to disk, so the next engine will find it. */
  | { readonly kind: 'durable'; readonly mutations: Batch['mutations']; readonly isRivals?: true }
  /** A clock stopped, or jumped over a suspend. Deadlines cannot be met then. */
  | { readonly kind: 'clock' }
  /** An operator's freeze or hold was engaged or cleared. */
  | { readonly kind: 'stop'; readonly stop: 'freeze' | 'hold'; readonly target: string; readonly engaged: boolean }
  /** Expected was published for the first time under its key. */
  | { readonly kind: 'expected'; readonly incarnation: IncarnationKey }
  /** An incumbent was asked to give up its lease. */
  | { readonly kind: 'asked'; readonly activation: string }
  | { readonly kind: 'observer'; readonly up: boolean }
  /** The observer received a program's presence and compared it with what Idunn had published. */
  | { readonly kind: 'judged'; readonly activation: string }
  /** The region's view of this machine's home status changed. */
  | { readonly kind: 'standing'; readonly target: string; readonly standing: HomeStanding }
  /**
   * The region pinned a copy (`pinned`), installed data here (`delivered`), or got a commit's package (`announced`).
   */
  | { readonly kind: 'pinned'; readonly target: string }
  | { readonly kind: 'delivered'; readonly target: string; readonly schema: string }
  | { readonly kind: 'announced'; readonly target: string; readonly revision: string }
  /**
   * The region requested an arrival, or received a reply. `code` is the refusal code. `living` lists the target's
   * running processes at that time.
   */
  | {
      readonly kind: 'move';
      readonly target: string;
      readonly step: 'asked' | 'arrived' | 'failed' | 'left' | 'adopted';
      readonly code: string | null;
      readonly living: readonly string[];
    }
  /** A target's state was removed from its root, or is back. */
  | { readonly kind: 'disk'; readonly target: string; readonly isAway: boolean }
  | { readonly kind: 'reboot' }
  /** The network link to another machine went down or came up. */
  | { readonly kind: 'link'; readonly machine: string; readonly up: boolean }
  /** Idunn's records were backed up. `restored` follows when that backup is restored. */
  | { readonly kind: 'backed-up' }
  | { readonly kind: 'restored' }
  | { readonly kind: 'acked'; readonly request: number; readonly activation: string }
  | { readonly kind: 'crash'; readonly at: string };

interface Told {
  readonly target: string;
  readonly transaction: string;
  readonly incarnation: IncarnationKey | null;
  /** The activation that the lease names; `null` for a stateless target. */
  readonly row: string | null;
  /** The activations that the route names; `null` if there is no route. */
  readonly route: readonly string[] | null;
}

export type Entry = WorldEvent & { readonly atMs: number };

/** Entries that clients and programs do not notice, so they do not speed up the pace. */
const QUIET: ReadonlySet<WorldEvent['kind']> = new Set([
  'write',
  'commit',
  'acked',
  'minted',
  'retired',
  'durable',
  'judged',
  'told-phase',
  'told-ended',
]);

export class Ledger {
  readonly entries: Entry[] = [];
  readonly #byKind = new Map<WorldEvent['kind'], Entry[]>();
  readonly #time: VirtualTime;
  readonly #pace: Pace;

  constructor(time: VirtualTime, pace: Pace) {
    this.#time = time;
    this.#pace = pace;
  }

  /** Records an entry. The object is modified, so the caller must not keep it. */
  note(worldEvent: WorldEvent): void {
    const entry: Entry = Object.assign(worldEvent, { atMs: this.#time.nowMs });
    this.entries.push(entry);
    const alike = this.#byKind.get(worldEvent.kind);
    if (alike === undefined) this.#byKind.set(worldEvent.kind, [entry]);
    else alike.push(entry);
    if (!QUIET.has(worldEvent.kind)) this.#pace.stir();
  }

  of<K extends WorldEvent['kind']>(kind: K): readonly Extract<Entry, { kind: K }>[] {
    return (this.#byKind.get(kind) ?? []) as Extract<Entry, { kind: K }>[];
  }
}
