import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type PolicyPort } from '@idunn/authority';
import type { NamedPolicy } from '@idunn/config';
import { absent, type Evidence, seen, unknown } from '@idunn/kernel';
import { readPolicy } from '@idunn/release';
import type { DaemonContext } from '../context.ts';
import { type DirectoryWatch, directoryWatch } from './directory-watch.ts';

/** The engine's view of `policies/`. A read always looks at the file; the watch only says when to ask again. */
export class Policies implements PolicyPort {
  readonly #context: Pick<DaemonContext, 'fleet' | 'machine' | 'log'>;
  readonly #watch: DirectoryWatch;
  readonly #listeners = new Set<(targets: readonly string[]) => void>();
  /** A fingerprint of the policy last read, for each target that names one. `#check` uses it to detect changes. */
  #found = new Map<string, string>();

  constructor(context: Pick<DaemonContext, 'fleet' | 'machine' | 'log'>) {
    this.#context = context;
    const directories = ['.', 'policies', 'bindings'].map((name) => join(context.fleet.directory, name));
    this.#watch = directoryWatch(context, { part: 'policies', directories }, () => this.#check());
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
    this.#watch.checkNow();
  }

  stop(): Promise<void> {
    return this.#watch.stop();
  }

  /** The policy of an invalid binding. A typing error elsewhere in the file must not take the policy away (I10). */
  async #ofFaultyBinding(target: string): Promise<Evidence<NamedPolicy>> {
    const file = join(this.#context.fleet.directory, 'bindings', `${target}.toml`);
    const fault = this.#context.fleet.last.faults.find((candidate) => candidate.file === file);
    if (fault === undefined) return absent;
    const namesPolicy = /^\s*["']?policy\b/m.test(await readFile(file, 'utf8').catch(() => ''));
    return namesPolicy || this.#found.has(target) ? unknown(`${file}:${fault.line}: ${fault.message}.`) : absent;
  }

  async #check(): Promise<void> {
    const { fleet } = this.#context;
    // Reading every binding is costly, so a fleet without policies skips it.
    if (this.#found.size === 0 && !existsSync(join(fleet.directory, 'policies'))) return;
    const { targets, fleet: currentFleet } = await fleet.read();
    const byName = new Map<string, Evidence<NamedPolicy>>();
    const fingerprints = new Map<string, string>();
    for (const target of targets) {
      const { policy: name, tenant = '' } = currentFleet.bindings.get(target)?.binding ?? {};
      const read = byName.get(name ?? '') ?? (await this.read(target));
      if (name !== undefined) byName.set(name, read);
      // Include the tenant, because trust in a package also depends on it.
      if (read.kind !== 'absent')
        fingerprints.set(target, read.kind === 'seen' ? read.value.digest + tenant : read.because);
    }
    const before = this.#found;
    this.#found = fingerprints;
    const changed = [...new Set([...before.keys(), ...fingerprints.keys()])].filter(
      (target) => before.get(target) !== fingerprints.get(target),
    );
    if (changed.length > 0) for (const listener of this.#listeners) listener(changed);
  }
}
