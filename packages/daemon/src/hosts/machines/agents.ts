import { type Outcome, ok } from '@idunn/kernel';
import type { RemotePorts, Welcome } from '@idunn/machine';
import type { OtherMachine } from '@idunn/release';
import { type DaemonContext, OBSERVER_TARGET } from '../../core/context.ts';
import type { RunningHub } from './hub.ts';

/** The daemon's access to the other machines. */
export class Agents {
  /** `null` until the fleet has `[machines]` or a machine record. */
  running: RunningHub | null = null;
  readonly #context: DaemonContext;
  readonly #welcome: Welcome;
  readonly #listeners: (() => void)[] = [];
  #isClosed = false;

  private constructor(context: DaemonContext, welcome: Welcome) {
    this.#context = context;
    this.#welcome = welcome;
  }

  /** The hub is listening when this resolves, unless its address is not available yet. */
  static async open(context: DaemonContext): Promise<Outcome<Agents>> {
    const key = await context.keyring.admit(OBSERVER_TARGET);
    if (!key.ok) return key;
    const { keyId, publicKey } = key.value.record;
    const agents = new Agents(context, { observer: { keyId, publicKey } });
    await agents.follow();
    return ok(agents);
  }

  /** Applies `[machines]` as last read. */
  async follow(): Promise<void> {
    const { fleet, machines } = this.#context;
    if (this.running === null && (fleet.last.fleet.machines !== undefined || machines.entries().length > 0)) {
      const { RunningHub } = await import('./hub.ts');
      if (this.#isClosed) return;
      this.running ??= new RunningHub(this.#context, this.#welcome, () => {
        for (const listener of this.#listeners) listener();
      });
    }
    await this.running?.listener.follow();
  }

  /** Returns `null` for a name without a machine record, which means the daemon's own machine. */
  at(name: string): RemotePorts | null {
    return this.#context.machines.entry(name) === null ? null : (this.running?.portsOf(name) ?? null);
  }

  forPlanning(name: string): Outcome<OtherMachine> | null {
    return this.#context.machines.entry(name) === null ? null : (this.running?.forPlanning(name) ?? null);
  }

  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** From now on every call throws, so nothing waits for a machine. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.running?.close();
  }
}
