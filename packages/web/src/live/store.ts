import type { FleetStatus, LiveMessage, RefusalAnswer, TargetStatus } from '@idunn/client';
import { isAtWork } from '@idunn/client/steps';
import { shownHealth } from '@idunn/client/words';

export type LiveConnection =
  | { readonly state: 'connecting' | 'live' }
  /** `since` is when the copy was last known to be complete; `null` if it never was. */
  | { readonly state: 'stale'; readonly since: string | null; readonly why: RefusalAnswer };

/** The page's copy of the status. Each field is replaced when it changes, so readers compare by identity. */
export class LiveStore {
  fleet: FleetStatus | null = null;
  connection: LiveConnection = { state: 'connecting' };
  /** Sorted by name. */
  targets: readonly TargetStatus[] = [];
  names: readonly string[] = [];
  /** The previews and their parts, which `targets` and `names` leave out. */
  previews: readonly TargetStatus[] = [];
  #byName = new Map<string, TargetStatus>();
  /** Messages since the last complete one. A partial copy is never shown, because it would hide services. */
  #pending: LiveMessage[] = [];
  #wholeAt: string | null = null;
  readonly #readers = new Set<() => void>();

  readonly subscribe = (reader: () => void): (() => void) => {
    this.#readers.add(reader);
    return () => this.#readers.delete(reader);
  };

  target(name: string): TargetStatus | null {
    return this.#byName.get(name) ?? null;
  }

  apply(message: LiveMessage): void {
    if (message.reset) this.#pending = [];
    this.#pending.push(message);
    if (!message.complete) return;
    const messages = this.#pending.splice(0);
    let hasOtherNames = false;
    for (const { reset, fleet, targets, removed } of messages) {
      if (reset) this.#byName.clear();
      if (fleet !== undefined) this.fleet = fleet;
      hasOtherNames ||= reset === true || removed.length > 0 || targets.some(({ target }) => !this.#byName.has(target));
      for (const name of removed) this.#byName.delete(name);
      for (const target of targets)
        this.#byName.set(target.target, { ...target, health: isAtWork(target) ? 'deploying' : shownHealth(target) });
    }
    // Leave previews out of the names, because they are listed under their service.
    if (hasOtherNames) this.names = [...this.#byName.keys()].filter((name) => !this.target(name)?.previewOf).sort();
    if (hasOtherNames || messages.some(({ targets }) => targets.length > 0)) {
      this.targets = this.names.flatMap((name) => this.#byName.get(name) ?? []);
      this.previews = [...this.#byName.values()].filter(({ previewOf }) => previewOf);
    }
    this.#wholeAt = message.at;
    if (this.connection.state !== 'live') this.connection = { state: 'live' };
    this.#tell();
  }

  lose(why: RefusalAnswer): void {
    this.#pending = [];
    this.connection = { state: 'stale', since: this.#wholeAt, why };
    this.#tell();
  }

  #tell(): void {
    for (const reader of this.#readers) reader();
  }
}
