import {
  type EnginePorts,
  keyOf,
  type MigrationEnd,
  type MigrationGrant,
  type MigrationPort,
  type RestorePort,
  type TargetRecord,
} from '@idunn/authority';
import type { Plan, PlannedMigration } from '@idunn/config';
import { absent, ok, refusal, refused, seen } from '@idunn/kernel';
import { sealedFor } from '../../world/sources.ts';
import type { World } from '../../world/world.ts';
import type { SchemaBuild } from './builds.ts';

/** What a state truly is, whatever Idunn believes. */
interface Content {
  /** 0: it is empty. */
  readonly level: number;
  /** A program between two schemas has stopped midway, or something that may run again. */
  readonly torn: 'once' | 'repeatable' | null;
  readonly writes: number;
}

const EMPTY: Content = { level: 0, torn: null, writes: 0 };
const STEP_MS = 20;

const stepsOf = ({ plan, migrations }: MigrationGrant): readonly PlannedMigration[] =>
  migrations.flatMap((place) => plan.transition?.migrations[place] ?? []);

const isMend = ({ from }: Pick<PlannedMigration, 'from'>): boolean =>
  from.some((one) => one.endsWith('-half-migrated'));

/** The model of one target's data and backups, and the ports that change them. */
export class TrueData {
  content = EMPTY;
  /** The ref that was deployed last. */
  head = '';
  readonly faults: string[] = [];
  readonly backups = new Map<string, { readonly content: Content; readonly stateSchema: string }>();
  /** By commit. */
  readonly builds = new Map<string, { readonly build: SchemaBuild; readonly plan: Plan }>();
  readonly #world: World;
  readonly #schemas: readonly string[];
  readonly #grants = new Map<string, MigrationEnd['outcome'] | 'void'>();
  /** What a service does to the data once it is granted. */
  #atStart: { readonly commit: string; readonly steps: readonly PlannedMigration[] } | null = null;
  /** The backups that retention may delete. */
  readonly #ofDeployments = new Set<string>();
  /** The last backup that a deployment took of whole data. */
  #wayBack: string | null = null;
  #seen = 0;
  /** The row has left epoch 0. */
  #wasMoved = false;

  constructor(world: World, schemas: readonly string[]) {
    this.#world = world;
    this.#schemas = schemas;
  }

  /** The process that holds the lease is running, and the route leads to it. */
  get serves(): boolean {
    const holder = this.#world.named('app')?.activation ?? '';
    const isRouted = this.#world.ledger.of('routed').at(-1)?.activations.includes(holder) === true;
    return isRouted && this.#world.processes.get(holder)?.alive === true;
  }

  /** Follows what has happened since the last call. A service that the route is led to acknowledges a write. */
  catchUp(): void {
    const { entries } = this.#world.ledger;
    for (const entry of entries.slice(this.#seen)) {
      if (entry.kind === 'row' && entry.activation !== null) this.#granted(entry.activation);
      if (entry.kind === 'row') this.#wasMoved = entry.epoch > 0;
      if (entry.kind === 'routed' && entry.activations.length > 0) this.write();
      if (entry.kind === 'migration' && entry.step === 'put-back') this.#putBack(entry.file, entry.asked);
    }
    this.#seen = entries.length;
    if (this.#rowSchema === undefined) [this.content, this.#wasMoved] = [EMPTY, false];
  }

  write(): void {
    this.content = { ...this.content, writes: this.content.writes + 1 };
  }

  backUp(file: string): void {
    this.catchUp();
    const stateSchema = this.#rowSchema;
    if (stateSchema === undefined || this.backups.has(file)) return;
    this.backups.set(file, { content: this.content, stateSchema });
  }

  get #rowSchema(): string | undefined {
    const { rows, file } = this.#world.stateOf('app');
    return [...rows.values(), ...file.values()][0]?.stateSchema;
  }

  /** The daemon's rule, with `backup_keep = 1`. */
  #prune(newest: string, named: string | undefined): void {
    this.#ofDeployments.add(newest);
    for (const file of this.#ofDeployments) if (file !== newest && file !== named) this.backups.delete(file);
    if (this.#wayBack !== null && !this.backups.has(this.#wayBack)) this.faults.push('the way back was pruned');
  }

  #putBack(file: string, asked: boolean): void {
    const content = this.backups.get(file)?.content ?? EMPTY;
    if (!asked && content.writes !== this.content.writes) this.faults.push('a restore by Idunn dropped writes');
    // An empty state counts as one of the schema that its row says.
    const said = this.#schemas.indexOf(this.backups.get(file)?.stateSchema ?? '') + 1;
    this.content = { ...content, level: content.level === 0 ? said : content.level };
    this.#atStart = null;
  }

  #granted(activation: string): void {
    const launched = this.#world.activations.get(activation);
    const executable = launched && this.#world.sealedAs.get(launched.incarnation);
    const [commit = ''] =
      [...this.builds].find(([, { plan }]) => sealedFor(plan).executableDigest === executable) ?? [];
    const { build, plan } = this.#known(commit);
    const own = this.#atStart?.commit === commit ? this.#atStart.steps : [];
    this.#atStart = null;
    // A documented limit: an empty state keeps the schema of a first deployment that failed after it moved the row.
    const said = this.#wasMoved ? this.#schemas.indexOf(this.#rowSchema ?? '') + 1 : 0;
    if (this.content.level === 0) this.content = { ...this.content, level: Math.max(build.level, said) };
    for (const step of own) this.#apply(step, !build.fails.startsWith('exits'));
    // A service that migrates by itself does so at every start, also on a restored state.
    const schema = this.#schemas[this.content.level - 1] ?? '';
    const due = plan.transition?.migrations.find(
      ({ run, from, to }) => run === null && to !== schema && from[0] === schema,
    );
    if (
      due !== undefined &&
      own.length === 0 &&
      this.content.torn === null &&
      plan.state?.accepts.includes(schema) === true
    ) {
      this.#apply(due, true);
    }
    const { level, torn } = this.content;
    if ((own.length > 0 && torn === 'repeatable') || (torn !== null && own.some(isMend))) return;
    if (torn !== null) this.faults.push(`a build started on half-migrated data (${torn})`);
    else if (plan.state?.accepts.includes(this.#schemas[level - 1] ?? '') !== true) {
      this.faults.push('a build started on data that it cannot open');
    }
  }

  #known(commit: string): { readonly build: SchemaBuild; readonly plan: Plan } {
    const known = this.builds.get(commit);
    if (known === undefined) throw new Error(`no build has the commit ${commit}`);
    return known;
  }

  /** Takes a step, or begins it and leaves the data torn. */
  #apply({ from, to, run }: PlannedMigration, ends: boolean): void {
    const { level, torn } = this.content;
    const reached = this.#schemas.indexOf(to) + 1;
    const isOnce = run !== null && !from.includes(to);
    const mends = isMend({ from });
    if (!mends && torn === 'once') this.faults.push('a step ran on what a program has left half done');
    else if (!mends && isOnce && level !== 0 && level !== reached - 1) {
      this.faults.push(level >= reached ? 'a step ran on data that it has migrated' : 'a step was left out');
    }
    const next = level === 0 || !from.includes(to) ? Math.max(level, reached) : level;
    this.content = {
      ...this.content,
      ...(ends ? { level: next, torn: null } : { torn: isOnce || torn === 'once' ? 'once' : 'repeatable' }),
    };
  }

  /** A daemon's death ends its timers, and so cuts a run off. */
  around(ports: EnginePorts): EnginePorts {
    const wait = (): Promise<void> => new Promise((done) => void ports.timers.after(STEP_MS, done));
    const { release, restore } = ports;
    if (restore === undefined) throw new Error('the simulator has a port that restores');
    return {
      ...ports,
      release: {
        ...release,
        plan: async (asked, signal) => {
          const planned = await release.plan({ ...asked, ref: asked.ref ?? this.head }, signal);
          if (!planned.ok) return planned;
          const { plan } = this.#known(planned.value.plan.source.commit);
          this.#world.plans.set(plan.source.commit, plan);
          return ok({ ...planned.value, plan });
        },
      },
      restore: { ...restore, verify: (asked) => wait().then(() => this.#verify(asked)) },
      migration: this.#migration(ports, wait),
    };
  }

  #verify({ file, plan }: Parameters<RestorePort['verify']>[0]): Awaited<ReturnType<RestorePort['verify']>> {
    const stateSchema = this.backups.get(file)?.stateSchema ?? '';
    return plan.state?.accepts.includes(stateSchema) === true
      ? ok({ digest: file, takenAt: 'yesterday', stateSchema, epoch: 0 })
      : refused(refusal('backup-not-accepted', `The backup has the schema ${stateSchema}.`));
  }

  #migration({ store }: EnginePorts, wait: () => Promise<void>): MigrationPort {
    const endOf = ({ id }: MigrationGrant): MigrationEnd | null => {
      const outcome = this.#grants.get(id) ?? 'void';
      return outcome === 'void' ? null : { outcome, tookMs: STEP_MS, detail: outcome };
    };
    return {
      rehearse: () => wait().then(() => ok({ expectedGapMs: STEP_MS })),
      backUp: async (grant) => {
        const target = (await store.get(keyOf('target', 'app')))?.value as TargetRecord | undefined;
        await wait();
        const file = `/backups/${grant.id}`;
        this.backUp(file);
        if (this.content.torn === null) this.#wayBack = file;
        if (grant.keepsSchema) this.#prune(file, target?.cut?.backup);
        return ok({ file, digest: file });
      },
      run: async (grant) => {
        await wait();
        if (!this.#grants.has(grant.id)) await this.#run(grant, wait);
        const end = endOf(grant);
        return end === null ? refused(refusal('migration-grant-void', 'It was revoked.')) : ok(end);
      },
      revoke: async (grant) => {
        await wait();
        if (!this.#grants.has(grant.id)) this.#grants.set(grant.id, 'void');
        const end = endOf(grant);
        return end === null ? absent : seen(end);
      },
    };
  }

  async #run(grant: MigrationGrant, wait: () => Promise<void>): Promise<void> {
    const { id, plan } = grant;
    this.catchUp();
    const { commit } = plan.source;
    const { fails } = this.#known(commit).build;
    const steps = stepsOf(grant);
    this.#grants.set(id, 'interrupted');
    for (const step of steps.filter(({ run }) => run !== null)) {
      const before = this.content;
      this.#apply(step, false);
      await wait();
      const isCommand = step.from.includes(step.to);
      if (isCommand ? fails === 'command' : fails === 'last-step' && step.to === plan.state?.schema) {
        return void this.#grants.set(id, 'failed');
      }
      this.content = before;
      this.#apply(step, true);
    }
    this.#atStart = { commit, steps: steps.filter(({ run }) => run === null) };
    this.#grants.set(id, 'succeeded');
  }
}
