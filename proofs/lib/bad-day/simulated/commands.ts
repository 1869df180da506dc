// Stands in for the command `idunn`: it turns words into the engine's commands, and prints their warnings and refusals.
import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';
import { backupVersionOf, type Command, type DataRecords, type EngineApi, keyOf } from '@idunn/authority';
import type { WatchingDaemon } from '@idunn/daemon/testing';
import type { Refusal } from '@idunn/kernel';
import { type CommandResult, VARIABLE } from '../server.ts';
import type { Machine } from './host.ts';
import { SERVICE } from './sources.ts';

type Request<C = Command> = C extends Command ? Omit<C, 'operationId' | 'target' | 'actor' | 'tenant'> : never;

/** Asks the daemon until the answer is not `undefined`. After a crash it asks the next daemon. */
export type Ask = <T>(question: (engine: EngineApi, daemon: WatchingDaemon) => Promise<T | undefined>) => Promise<T>;

const [TEXT, FLAG] = [{ type: 'string' }, { type: 'boolean' }] as const;
const OPTIONS = {
  ref: TEXT,
  to: TEXT,
  from: TEXT,
  verify: TEXT,
  latest: FLAG,
  'with-code': FLAG,
  'no-restart': FLAG,
} as const;
const DONE: CommandResult = { succeeded: true, output: '' };

const failure = ({ code, reason, remedy }: Refusal): CommandResult => ({
  succeeded: false,
  output: `${code}: ${reason}\n${remedy}`,
});

export class SimulatedCommands {
  readonly #machine: Machine;
  readonly #ask: Ask;
  #count = 0;

  constructor(machine: Machine, ask: Ask) {
    this.#machine = machine;
    this.#ask = ask;
  }

  async run(words: readonly string[]): Promise<CommandResult> {
    this.#count += 1;
    const { values, positionals } = parseArgs({ args: [...words], options: OPTIONS, allowPositionals: true });
    const [kind = ''] = positionals;
    if (!positionals.includes(SERVICE)) return { succeeded: false, output: 'There is no such service.' };
    switch (kind) {
      case 'up':
        return this.#submit({ kind, ref: values.ref ?? null });
      case 'rollback':
        return this.#submit({ kind, to: values.to ?? null });
      case 'down':
      case 'restart':
        return this.#submit({ kind });
      case 'restore': {
        const latest = [...this.#machine.disk.backups.values()].findLast((backup) => backup.kind !== 'replaced');
        const file = (values.latest ? latest?.file : values.from) ?? assert.fail('no backup was named');
        return this.#submit({ kind, file, ...(values['with-code'] && { withCode: true }) });
      }
      case 'backup':
        if (values.verify === undefined) return this.#backUp();
        return { succeeded: this.#machine.disk.backups.has(values.verify), output: '' };
      case 'env': {
        const saved = await this.#saveVariable(positionals[3] ?? '', values.from);
        return saved.succeeded && values['no-restart'] !== true ? this.#submit({ kind: 'restart' }) : saved;
      }
      default:
        return assert.fail(`idunn ${kind} is not simulated`);
    }
  }

  async #saveVariable(word: string, release: string | undefined): Promise<CommandResult> {
    let value = word.split('=')[1] ?? null;
    if (release !== undefined) {
      const found = await this.#ask((_, daemon) => daemon.variablesOf(release, [word]));
      if (!found.ok) return failure(found.refusal);
      const setting = found.value.get(VARIABLE);
      value = setting && 'text' in setting ? setting.text : null;
    }
    this.#machine.sources.setVariable(value);
    return DONE;
  }

  async #backUp(): Promise<CommandResult> {
    const { disk, world } = this.#machine;
    const records = await this.#ask(async (_, { ports: { store } }) => ({
      target: (await store.get(keyOf('target', SERVICE)))?.value,
      dataVersion: (await store.get(keyOf('data-version', SERVICE)))?.value,
    }));
    const version = backupVersionOf(records as unknown as DataRecords);
    disk.backUp(`/backups/manual-${this.#count}`, 'manual', world.time.clock.wallMs(), version);
    return DONE;
  }

  async #submit(request: Request): Promise<CommandResult> {
    const command = { ...request, operationId: `typed-${this.#count}`, target: SERVICE, actor: 'ops', tenant: 'local' };
    const taken = await this.#ask((_, daemon) => daemon.submit(command));
    return taken.ok ? this.#follow(taken.value.transaction) : failure(taken.refusal);
  }

  async #follow(transaction: string): Promise<CommandResult> {
    const view = await this.#ask(async (engine) => {
      const now = await engine.transaction(transaction);
      return now?.result ? now : undefined;
    });
    const { result, followedBy } = view;
    const warnings = result?.warnings ?? [];
    const own = result?.refusal ? failure(result.refusal) : { succeeded: true, output: result?.outcome };
    const { succeeded, output } = followedBy === undefined ? own : await this.#follow(followedBy);
    return { succeeded, output: [...warnings.map((warning) => `warning: ${warning}`), output].join('\n') };
  }
}
