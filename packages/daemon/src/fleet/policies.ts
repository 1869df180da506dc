import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type PolicyPort, watchDirectories } from '@idunn/authority';
import { absent, type Evidence, seen, unknown } from '@idunn/kernel';
import { type NamedPolicy, readPolicy } from '@idunn/release';
import type { DaemonContext } from '../context.ts';

/** Files that change together are looked at together. */
const SETTLE_MS = 200;
/** Repair only: what no watch told of, such as the change of a linked file, is found by then. */
const SWEEP_MS = 60_000;

/** The engine's view of `policies/`. A read always looks at the file; the watch only says when to ask again. */
export class Policies implements PolicyPort {
  readonly #context: Pick<DaemonContext, 'fleet' | 'machine' | 'log'>;
  readonly #watching: ReturnType<typeof watchDirectories>;
  readonly #listeners = new Set<(targets: readonly string[]) => void>();
  /** For each target that names a policy, what the last look found. */
  #found = new Map<string, string>();
  #looking: Promise<void> = Promise.resolve();
  #cancelTimer: (() => void) | null = null;
  #stopped = false;

  constructor(context: Pick<DaemonContext, 'fleet' | 'machine' | 'log'>) {
    this.#context = context;
    const directories = ['.', 'policies', 'bindings'].map((name) => join(context.fleet.directory, name));
    this.#watching = watchDirectories(
      () => directories,
      () => this.#lookIn(SETTLE_MS),
    );
  }

  async read(target: string): Promise<Evidence<NamedPolicy>> {
    const { directory, last } = this.#context.fleet;
    const bound = last.fleet.bindings.get(target);
    if (bound === undefined) return last.faults.length === 0 ? absent : this.#ofFaultyBinding(target);
    const read = await readPolicy(directory, bound);
    if (!read.ok) return unknown(read.refusal.reason);
    return read.value === null ? absent : seen(read.value.policy);
  }

  subscribe(listener: (targets: readonly string[]) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  start(): void {
    this.#lookIn(0);
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    this.#cancelTimer?.();
    this.#watching.close();
    await this.#looking;
  }

  /** A typing error elsewhere in a binding must not take its policy away (I10). */
  async #ofFaultyBinding(target: string): Promise<Evidence<NamedPolicy>> {
    const file = join(this.#context.fleet.directory, 'bindings', `${target}.toml`);
    const fault = this.#context.fleet.last.faults.find((one) => one.file === file);
    if (fault === undefined) return absent;
    const namesOne = /^\s*["']?policy\b/m.test(await readFile(file, 'utf8').catch(() => ''));
    return namesOne || this.#found.has(target) ? unknown(`${file}:${fault.line}: ${fault.message}.`) : absent;
  }

  #lookIn(delayMs: number): void {
    this.#cancelTimer?.();
    if (this.#stopped) return;
    this.#cancelTimer = this.#context.machine.timers.after(delayMs, () => {
      this.#lookIn(SWEEP_MS);
      this.#looking = this.#looking
        .then(() => this.#look())
        .catch((fault: unknown) => this.#context.log.warn({ part: 'policies' }, String(fault)));
    });
  }

  async #look(): Promise<void> {
    const { fleet } = this.#context;
    await this.#watching.refresh();
    // Reading every binding is costly, so a fleet without policies is spared it.
    if (this.#found.size === 0 && !existsSync(join(fleet.directory, 'policies'))) return;
    const { targets, fleet: now } = await fleet.read();
    const byName = new Map<string, Evidence<NamedPolicy>>();
    const found = new Map<string, string>();
    for (const target of targets) {
      const { policy: name, tenant = '' } = now.bindings.get(target)?.binding ?? {};
      const read = byName.get(name ?? '') ?? (await this.read(target));
      if (name !== undefined) byName.set(name, read);
      // A package is judged by the binding's tenant too.
      if (read.kind !== 'absent') found.set(target, read.kind === 'seen' ? read.value.digest + tenant : read.because);
    }
    const before = this.#found;
    this.#found = found;
    const changed = [...new Set([...before.keys(), ...found.keys()])].filter(
      (one) => before.get(one) !== found.get(one),
    );
    if (changed.length > 0) for (const listener of this.#listeners) listener(changed);
  }
}
