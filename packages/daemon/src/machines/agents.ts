import { type Outcome, ok } from '@idunn/kernel';
import type { RemotePorts, Welcome } from '@idunn/machine';
import type { OtherMachine } from '@idunn/release';
import { type Ground, OBSERVER_TARGET } from '../context.ts';
import type { RunningHub } from './hub.ts';

/** The daemon's way to the other machines. */
export class Agents {
  /** `null` until the fleet has `[machines]` or a machine record. */
  running: RunningHub | null = null;
  readonly #ground: Ground;
  readonly #welcome: Welcome;
  readonly #listeners: (() => void)[] = [];
  #isClosed = false;

  private constructor(ground: Ground, welcome: Welcome) {
    this.#ground = ground;
    this.#welcome = welcome;
  }

  /** It listens when this answers, unless the address cannot be had yet. */
  static async open(ground: Ground): Promise<Outcome<Agents>> {
    const key = await ground.keyring.admit(OBSERVER_TARGET);
    if (!key.ok) return key;
    const { keyId, publicKey } = key.value.record;
    const agents = new Agents(ground, { observer: { keyId, publicKey } });
    await agents.follow();
    return ok(agents);
  }

  /** Takes up `[machines]` as it was last read. */
  async follow(): Promise<void> {
    const { fleet, machines } = this.#ground;
    if (this.running === null && (fleet.last.fleet.machines !== undefined || machines.entries().length > 0)) {
      const { RunningHub } = await import('./hub.ts');
      if (this.#isClosed) return;
      this.running ??= new RunningHub(this.#ground, this.#welcome, () => {
        for (const listener of this.#listeners) listener();
      });
    }
    await this.running?.listener.follow();
  }

  /** `null` for every name without a machine record: that is the daemon's own machine. */
  at(name: string): RemotePorts | null {
    return this.#ground.machines.entry(name) === null ? null : (this.running?.portsOf(name) ?? null);
  }

  forPlanning(name: string): Outcome<OtherMachine> | null {
    return this.#ground.machines.entry(name) === null ? null : (this.running?.forPlanning(name) ?? null);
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
