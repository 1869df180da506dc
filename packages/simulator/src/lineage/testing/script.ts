import type { EngineApi, TransactionResult } from '@idunn/authority';
import { GATED, NO_FAULTS } from '../../scenario.ts';
import { Simulation } from '../../simulation.ts';
import type { TargetShape } from '../../world/sources.ts';
import { LAST_LEVEL, NUMBERED, planOf, refOf, type SchemaBuild, WORDS } from './builds.ts';
import { TrueData } from './data.ts';

/** `back` counts from the newest build or backup. */
export type ScriptAct =
  | { readonly kind: 'up'; readonly build: SchemaBuild }
  | { readonly kind: 'again' | 'rollback' | 'restore'; readonly back: number }
  | { readonly kind: 'remove'; readonly deleteState: boolean }
  | { readonly kind: 'empty-root' }
  | { readonly kind: 'down' | 'restart' | 'kill' | 'reboot' | 'backup' | 'copy-records' | 'restore-records' };

export interface Script {
  readonly gated: boolean;
  readonly numbered: boolean;
  /** `blow` is a fault that is injected `afterMs` after the act has begun. */
  readonly acts: readonly { act: ScriptAct; blow: { kind: 'crash' | 'kill' | 'reboot'; afterMs: number } | null }[];
}

export const GOOD: SchemaBuild = {
  level: LAST_LEVEL,
  accepts: 'own',
  everyRelease: 'none',
  fails: 'never',
  irreversible: false,
  atStart: false,
  mends: false,
};
const SETTLE_MS = 800;
/** Longer than a command waits behind a restart that is held up. */
const PATIENCE_MS = 150_000;

type Request = Parameters<EngineApi['submit']>[0] extends infer One
  ? One extends unknown
    ? Omit<One, 'target' | 'operationId' | 'actor' | 'tenant'>
    : never
  : never;

/** An operator at one target. */
class Operator {
  readonly told: string[] = [];
  readonly data: TrueData;
  readonly #simulation: Simulation;
  readonly #shape: TargetShape;
  readonly #schemas: readonly string[];
  readonly #builds: SchemaBuild[] = [];
  #orders = 0;
  #isEmptied = false;

  constructor({ gated, numbered }: Script) {
    this.#shape = gated ? GATED : { stores: 1, routed: true };
    this.#schemas = numbered ? NUMBERED : WORDS;
    const scenario = { ...NO_FAULTS, seed: 2, shapes: { app: this.#shape }, deploys: [] };
    this.#simulation = new Simulation(scenario, { ports: (ports) => this.data.around(ports) });
    this.data = new TrueData(this.#simulation.world, this.#schemas);
    this.#simulation.begin();
  }

  async take({ act, blow }: Script['acts'][number]): Promise<void> {
    const simulation = this.#simulation;
    const blows = {
      crash: () => simulation.crash('a blow'),
      kill: () => simulation.kill('app'),
      reboot: () => simulation.reboot(),
    };
    await simulation.pass(1);
    if (blow !== null) simulation.time.after(blow.afterMs, blows[blow.kind]);
    const result = await this.#do(act);
    await simulation.pass(SETTLE_MS);
    this.data.catchUp();
    if (this.data.serves) this.data.write();
    const { rows, file } = simulation.world.stateOf('app');
    const row = [...rows.values(), ...file.values()][0]?.stateSchema;
    const what = act.kind === 'up' ? `up ${refOf(act.build)}` : Object.values(act).join(' ');
    const how = [result?.outcome, result?.refusal?.code, blow?.kind].filter((word) => word !== undefined).join(' ');
    this.told.push(`${what}: ${how}; row ${row}; data ${JSON.stringify(this.data.content)}`);
  }

  /** Restores what an incident or a refusal names, and deploys a good build of the last schema. */
  async recover(): Promise<void> {
    const named = (words: string): string | undefined => /idunn restore app --from (\S+)/.exec(words)?.[1];
    const incidents = JSON.stringify(this.#simulation.engine?.incidents());
    let file = named(incidents);
    if (file === undefined) {
      const { refusal } = (await this.#up(GOOD)) ?? {};
      this.told.push(`up: ${JSON.stringify(refusal)} ${incidents}`);
      const isListed =
        refusal?.code !== 'contract-breaking' && refusal?.remedy.includes('(idunn backup app --list)') === true;
      const whole = [...this.data.backups].findLast(([, { stateSchema }]) => this.#schemas.includes(stateSchema));
      file = isListed ? whole?.[0] : named(refusal?.remedy ?? '');
    }
    if (file !== undefined) {
      this.told.push(`restore: ${JSON.stringify((await this.#order({ kind: 'restore', file }))?.refusal)}`);
      await this.#simulation.pass(SETTLE_MS);
      this.told.push(`up: ${JSON.stringify((await this.#up(GOOD))?.refusal)}`);
    }
    await this.#simulation.time.run(() => this.data.serves, this.#simulation.time.nowMs + PATIENCE_MS);
    this.data.catchUp();
    const { level, torn } = this.data.content;
    if (!this.data.serves || level !== LAST_LEVEL || torn !== null) this.data.faults.push('the remedy leads nowhere');
    this.data.faults.push(...this.#simulation.faults.map(String));
  }

  async #do(act: ScriptAct): Promise<TransactionResult | null> {
    const simulation = this.#simulation;
    const pick = <T>(all: readonly T[]): T | undefined =>
      'back' in act ? all.at(-1 - (act.back % all.length)) : undefined;
    const build = pick(this.#builds) ?? GOOD;
    switch (act.kind) {
      case 'up':
        this.#builds.push(act.build);
        return this.#up(act.build);
      case 'again':
        return this.#up(build);
      case 'rollback':
        return this.#order({ kind: 'rollback', to: planOf(build, this.#shape, this.#schemas).source.commit });
      case 'restore': {
        const file = pick([...this.data.backups.keys()]);
        return file === undefined || this.data.builds.size === 0 ? null : this.#order({ kind: 'restore', file });
      }
      case 'remove':
        return this.#order(act);
      case 'down':
      case 'restart':
        return this.#order({ kind: act.kind });
      case 'backup':
        if (this.data.serves) this.data.backUp(`/backups/manual-${this.#orders}`);
        return null;
      case 'empty-root':
        simulation.world.states.delete('app');
        this.#isEmptied = true;
        return null;
      case 'kill':
        simulation.kill('app');
        return null;
      case 'reboot':
        simulation.reboot();
        return null;
      case 'copy-records':
        simulation.backUp();
        return null;
      case 'restore-records':
        simulation.restore();
        return null;
    }
  }

  /** Older records may not know who holds the lease. The refusal then names a takeover. */
  async #up(build: SchemaBuild): Promise<TransactionResult | null> {
    const plan = planOf(build, this.#shape, this.#schemas);
    this.data.builds.set(plan.source.commit, { build, plan });
    this.data.head = refOf(build);
    const result = await this.#order({ kind: 'up', ref: refOf(build), ...(this.#isEmptied && { newState: true }) });
    this.#isEmptied = false;
    const confirm = /idunn takeover app --confirm (\S+)/.exec(result?.refusal?.remedy ?? '')?.[1];
    if (confirm === undefined) return result;
    await this.#order({ kind: 'takeover', confirm });
    return this.#order({ kind: 'up', ref: refOf(build) });
  }

  /** Asks under one id until an engine has answered. `null`: it was refused, or removed its own record. */
  async #order(request: Request): Promise<TransactionResult | null> {
    const { time, told } = this.#simulation;
    const command = {
      ...request,
      target: 'app',
      operationId: `order-${++this.#orders}`,
      actor: 'ops',
      tenant: 'local',
    };
    const taken = await this.#ask((engine) => engine.submit(command));
    if (!taken.ok) return null;
    const { transaction } = taken.value;
    for (const untilMs = time.nowMs + PATIENCE_MS; time.nowMs < untilMs;) {
      const { length } = told;
      const view = await this.#ask((engine) => engine.transaction(transaction));
      if (view?.result !== null) return view?.result ?? null;
      await time.run(() => told.slice(length).some(({ event }) => event === 'outcome'), time.nowMs + SETTLE_MS);
    }
    this.data.faults.push(`${request.kind} did not end`);
    return null;
  }

  async #ask<T>(question: (engine: EngineApi) => Promise<T>): Promise<T> {
    const simulation = this.#simulation;
    for (const answers: T[] = []; ;) {
      if (simulation.engine !== null) void question(simulation.engine).then((answer) => answers.push(answer));
      await simulation.time.run(() => answers.length > 0, simulation.time.nowMs + 50);
      if (answers[0] !== undefined) return answers[0];
    }
  }
}

/** Runs a script. Returns the first invariant that it breaks, and what happened until then. */
export async function follow(script: Script): Promise<{ fault: string | null; told: readonly string[] }> {
  const operator = new Operator(script);
  const { data, told } = operator;
  for (const one of script.acts) if (data.faults.length === 0) await operator.take(one);
  if (data.faults.length === 0) await operator.recover();
  return { fault: data.faults[0] ?? null, told };
}
