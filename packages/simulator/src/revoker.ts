import type { EngineApi, ReleaseView } from '@idunn/authority';
import { type Digest, digestJson, type Outcome, StoreFault } from '@idunn/kernel';
import { LostAnswer } from './ports/engine-instance.ts';
import type { RevocationEvent, RevocationOrder } from './revocation-orders.ts';
import { commitOf } from './world/sources.ts';
import type { World } from './world/world.ts';

const WAITS_MS = 30_000;
const RETRY_MS = 40;
const BY = { actor: 'security', tenant: 'local', reason: 'a CVE' } as const;

export const buildOf = (target: string, ref: string): Digest => digestJson({ build: commitOf(target, ref) });

/**
 * An operator who revokes, retires and admits builds. Each order waits for the reply to the previous one. If the engine
 * dies, the operator asks the next engine.
 */
export class Revoker {
  readonly #world: World;
  readonly #engine: () => EngineApi | null;
  readonly #due: RevocationOrder[] = [];
  #asking: EngineApi | null = null;

  constructor(world: World, engine: () => EngineApi | null) {
    this.#world = world;
    this.#engine = engine;
  }

  get answered(): boolean {
    return this.#due.length === 0;
  }

  order(order: RevocationOrder): void {
    if (this.#due.push(order) === 1) this.#look();
  }

  #look(): void {
    const [order] = this.#due;
    if (order === undefined) return;
    this.#world.time.after(RETRY_MS, () => this.#look());
    const engine = this.#engine();
    if (engine === null || engine === this.#asking) return;
    void this.#ask(engine, order);
  }

  async #ask(engine: EngineApi, order: RevocationOrder): Promise<void> {
    this.#asking = engine;
    const isAnswered = await this.#give(engine, order);
    if (this.#asking === engine) this.#asking = null;
    if (isAnswered) this.#due.shift();
  }

  async #give(engine: EngineApi, order: RevocationOrder): Promise<boolean> {
    const build = buildOf(order.target, order.ref);
    const note = (said: RevocationEvent['said'], code: string | null = null, unseen: readonly string[] = []): void => {
      this.#world.ledger.note({ kind: 'build-status', build, said, code, unseen });
    };
    if (order.kind === 'admit') note('admitting');
    try {
      const answer = await ask(engine, order, build);
      // An answer counts if the engine lived to give it, even if the engine dies right afterwards.
      if (engine !== this.#engine()) return false;
      if (!answer.ok) note('refused', answer.refusal.code);
      else if (answer.value.state !== 'admitted') {
        const { state, failure, unseen } = answer.value;
        const targets = unseen.map(({ target }) => target);
        note(state, failure?.code ?? null, targets);
      }
      return answer.ok || answer.refusal.code !== 'intake-uncertain';
    } catch (fault) {
      if (fault instanceof StoreFault || fault instanceof LostAnswer) return false;
      throw fault;
    }
  }
}

async function ask({ releases }: EngineApi, order: RevocationOrder, build: Digest): Promise<Outcome<ReleaseView>> {
  const { kind, waitsMs = WAITS_MS } = order;
  if (kind === 'retire') return releases.change({ ...BY, build, verb: 'retire' });
  if (kind === 'admit') {
    const current = await releases.show(build);
    return current.ok
      ? releases.change({ ...BY, build, verb: 'admit', generation: current.value.generation })
      : current;
  }
  const revocation = await releases.change({
    ...BY,
    build,
    verb: 'revoke',
    inUse: kind === 'revoke' ? undefined : kind,
  });
  return revocation.ok ? releases.show(build, waitsMs) : revocation;
}
