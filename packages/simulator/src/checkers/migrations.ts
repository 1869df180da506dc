import type { Plan } from '@idunn/config';
import type { Entry } from '../world/ledger.ts';
import type { MigrationEvent } from '../world/migrations.ts';
import type { World } from '../world/world.ts';
import type { Checked, Judged, Violation } from './types.ts';

type Finding = readonly [of: Checked, detail: string];

/**
 * Checks the rules for migrations. While a migration runs, no process of the target is alive and the lease names nobody
 * (I1). A migration's grant is used once, and only after its backup (I6). No build is granted a state that it cannot
 * open. No automatic restore drops an acknowledged write (I12).
 */
export const migrations = ({ world, shapes }: Judged): readonly Violation[] =>
  Object.keys(shapes)
    .filter((target) => shapes[target]?.migration !== undefined && !shapes[target].postgres && !shapes[target].shared)
    .flatMap((target) => {
      const history = new StateHistory(world, target);
      return world.ledger.entries.flatMap((entry) =>
        history.take(entry).map(([of, detail]) => ({ of, atMs: entry.atMs, detail })),
      );
    });

/** Follows one target's schema, writes and backups through the ledger, and reports each broken rule. */
class StateHistory {
  readonly #world: World;
  readonly #target: string;
  /**
   * The state's schema. It is `null` while the state is half migrated. It is `undefined` for an empty state, which
   * takes the schema of the next build that gets the lease.
   */
  #schema: string | null | undefined;
  #acked = 0;
  #isRunning = false;
  readonly #living = new Set<string>();
  readonly #rows = new Map<string, string | null>();
  readonly #backups = new Map<string, { readonly schema: string | null | undefined; readonly acked: number }>();
  readonly #grants = new Map<string, 'backed-up' | 'spent'>();

  constructor(world: World, target: string) {
    this.#world = world;
    this.#target = target;
  }

  take(entry: Entry): readonly Finding[] {
    if (entry.kind === 'migration') return entry.target === this.#target ? this.#migrates(entry) : [];
    if (entry.kind === 'delivered' && entry.target === this.#target) this.#schema = entry.schema;
    if (entry.kind === 'reboot') this.#isRunning = false;
    if (entry.kind === 'row' && entry.store.startsWith(`${this.#target}/`))
      this.#rows.set(entry.store, entry.activation);

    if (!('activation' in entry) || entry.activation === null) return [];
    const { activation } = entry;
    if (this.#world.activations.get(activation)?.target !== this.#target) return [];
    if (entry.kind === 'acked') this.#acked += 1;
    if (entry.kind === 'ended') this.#living.delete(activation);
    if (entry.kind === 'started') this.#living.add(activation);
    if (entry.kind === 'row') return [...this.#company(), ...this.#granted(activation)];
    return entry.kind === 'started' ? this.#company() : [];
  }

  #migrates(worldEvent: MigrationEvent): readonly Finding[] {
    switch (worldEvent.step) {
      case 'backed-up':
        this.#backups.set(worldEvent.file, { schema: this.#schema, acked: this.#acked });
        this.#grants.set(worldEvent.grant, this.#grants.get(worldEvent.grant) ?? 'backed-up');
        return [];
      case 'began': {
        const grantStatus = this.#grants.get(worldEvent.grant);
        this.#grants.set(worldEvent.grant, 'spent');
        this.#isRunning = true;
        this.#schema = null;
        const how = grantStatus === 'spent' ? 'a second time' : 'without a backup';
        return [
          ...this.#company(),
          ...(grantStatus === 'backed-up' ? [] : [['I6', `a migration ran ${how}`] as const]),
        ];
      }
      case 'ended':
        this.#isRunning = false;
        this.#schema = worldEvent.schema;
        return [];
      case 'put-back': {
        const { schema, acked } = this.#backups.get(worldEvent.file) ?? { schema: undefined, acked: 0 };
        const lostWrites = this.#acked - acked;
        [this.#schema, this.#acked] = [schema, acked];
        if (this.#isRunning) return [['I1', 'the state was replaced under a migration']];
        return lostWrites > 0 && !worldEvent.asked
          ? [['I12', `a restore that nobody asked for dropped ${lostWrites} writes`]]
          : [];
      }
    }
  }

  /** Reports a process that is alive, or that a lease row names, while a migration runs (I1). */
  #company(): readonly Finding[] {
    const otherWriter = [...this.#living, ...this.#rows.values()].find((activation) => activation !== null);
    return this.#isRunning && otherWriter !== undefined
      ? [['I1', `${otherWriter} lives or may write during a migration`]]
      : [];
  }

  /**
   * Checks that the granted build can open the state. A service that migrates at its start accepts the previous schema,
   * and changes the state to its own schema.
   */
  #granted(activation: string): readonly Finding[] {
    const { state, transition } = this.#planOf(activation) ?? {};
    if (this.#schema === undefined) this.#schema = state?.schema;
    const startupMigration = transition?.migrations.find(({ run }) => run === null);
    if (startupMigration?.from.includes(this.#schema ?? '') === true) this.#schema = startupMigration.to;
    if (state?.accepts.includes(this.#schema ?? '') === true) return [];
    return [['schema', `${activation} was granted a state of ${this.#schema ?? 'half a migration'}`]];
  }

  #planOf(activation: string): Plan | undefined {
    const schema = this.#world.processes.get(activation)?.stateSchema;
    return [...this.#world.plans.values()].find(
      (plan) => plan.target === this.#target && plan.state?.schema === schema,
    );
  }
}

/**
 * Whether a migration has locked out the admitted build, and an open incident reports that. Nothing more is required
 * then (I9).
 */
export const isShutOut = ({ shapes, incidents }: Judged, target: string): boolean =>
  (shapes[target]?.migration ?? shapes[target]?.postgres ?? shapes[target]?.shared) !== undefined &&
  incidents.some(({ subject, code }) => subject === target && code === 'operator-required');
