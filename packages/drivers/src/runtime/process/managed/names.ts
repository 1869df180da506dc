import { join } from 'node:path';
import type { Exit } from '@idunn/authority';
import type { ManagerContract } from '@idunn/config';
import { type Evidence, messageOf, type Outcome, ok, refusal, refused, unknown } from '@idunn/kernel';
import { writeDurably } from '@idunn/release';
import { makeDirectory, namesIn, readOwnIfThere, unlinkIfThere } from '@idunn/system/files';
import type { ManagedState, Managers, ProcessManager } from '../../supervisor/manager.ts';

const ENDING = '.json';

/** Records that a manager may have a unit under this name. */
export interface ManagedName {
  readonly schema: 'idunn.managed-name/v1';
  readonly name: string;
  readonly target: string;
  readonly activation: string;
  readonly bootId: string;
  readonly contract: ManagerContract;
  readonly stopSignal?: number | undefined;
}

/**
 * The names given to managers. Each is on disk from before its start until the manager has removed it, so nothing is
 * leaked (I6).
 */
export class ManagedNames {
  readonly #managers: Managers;
  readonly #onHint: (name: string) => void;
  readonly #opened = new Map<string, Promise<Outcome<ProcessManager>>>();
  /** Exits are cached, because a manager forgets them when the name is removed. */
  readonly #exits = new Map<string, Exit>();

  constructor(managers: Managers, onHint: (name: string) => void) {
    this.#managers = managers;
    this.#onHint = onHint;
  }

  manager(driver: ManagerContract['driver']): Promise<Outcome<ProcessManager>> {
    const opening = this.#opened.get(driver) ?? this.#open(driver);
    this.#opened.set(driver, opening);
    return opening;
  }

  async #open(driver: ManagerContract['driver']): Promise<Outcome<ProcessManager>> {
    const opened = await this.#managers.open(driver).catch((error: unknown) => unreachable(driver, messageOf(error)));
    if (opened.ok) opened.value.subscribe(this.#onHint);
    else this.#opened.delete(driver);
    return opened;
  }

  async add(record: Omit<ManagedName, 'schema'>): Promise<void> {
    await makeDirectory(this.#managers.directory);
    await writeDurably(
      this.#file(record.name),
      `${JSON.stringify({ schema: 'idunn.managed-name/v1', ...record })}\n`,
      0o600,
    );
  }

  read(name: string): ManagedName | null {
    const text = readOwnIfThere(this.#file(name));
    return text === null ? null : (JSON.parse(text) as ManagedName);
  }

  async all(): Promise<readonly ManagedName[]> {
    const files = (await namesIn(this.#managers.directory)).filter((file) => file.endsWith(ENDING));
    return files.flatMap((file) => this.read(file.slice(0, -ENDING.length)) ?? []);
  }

  /** Asks the manager for the state of a name. */
  async ask(name: string, contract: ManagerContract): Promise<Evidence<ManagedState>> {
    const manager = await this.manager(contract.driver);
    if (!manager.ok) return unknown(manager.refusal.reason);
    const state = await manager.value.find(name, contract).catch((error: unknown) => unknown(messageOf(error)));
    if (state.kind === 'seen' && state.value.kind === 'ended' && state.value.exit !== null) {
      this.#exits.set(name, state.value.exit);
    }
    return state;
  }

  exit(name: string): Exit | null {
    return this.#exits.get(name) ?? null;
  }

  /** Drops the cached exit. For an activation, also drops those of its joined processes. */
  forgetExit(name: string): void {
    for (const key of this.#exits.keys()) if (key === name || key.startsWith(`${name}.`)) this.#exits.delete(key);
  }

  /** Makes the manager stop and remove the name. On failure the record stays, for a later retry. */
  async remove(name: string, contract: ManagerContract): Promise<Outcome<'removed'>> {
    const manager = await this.manager(contract.driver);
    if (!manager.ok) return manager;
    const removed = await manager.value
      .remove(name, contract)
      .catch((error: unknown) => unreachable(contract.driver, messageOf(error)));
    if (!removed.ok) return removed;
    await unlinkIfThere(this.#file(name));
    return ok('removed');
  }

  close(): void {
    for (const opening of this.#opened.values()) void opening.then((opened) => opened.ok && opened.value.close());
  }

  #file(name: string): string {
    return join(this.#managers.directory, `${name}${ENDING}`);
  }
}

export const unreachable = (driver: string, because: string): Outcome<never> =>
  refused(refusal('manager-unreachable', `The ${driver} driver gets no answer: ${because.replace(/\.$/, '')}.`));
