import type { Digest } from '@idunn/kernel';
import { dice } from './seed.ts';
import type { Behaviour } from './world/behaviour.ts';
import { refOf } from './world/sources.ts';

/** An operator's command about the build of one ref. `stop` and `replace` are `revoke` with that option. */
export interface RevocationOrder {
  readonly atMs: number;
  readonly kind: 'revoke' | 'stop' | 'replace' | 'retire' | 'admit';
  readonly target: string;
  readonly ref: string;
  /** How long a revocation may wait before it replies. The default is 30 s. */
  readonly waitsMs?: number;
}

/** A reply that the operator received, or a command that the operator is about to send. */
export interface RevocationEvent {
  readonly kind: 'build-status';
  readonly build: Digest;
  /** `admitting` is noted before the command, which may take effect without an answer. */
  readonly said: 'revoked' | 'retired' | 'admitting' | 'refused';
  readonly code: string | null;
  /** The targets that the revocation's answer could not vouch for. I13 excuses them. */
  readonly unseen: readonly string[];
}

interface Drawn {
  readonly seed: number;
  readonly deploys: readonly {
    readonly target: string;
    readonly atMs: number;
    readonly behaviour: Behaviour;
    readonly revision: number;
    readonly newSchema?: boolean;
    readonly otherKind?: boolean;
  }[];
}

/** Makes this random stream independent of the others, so that a seed's scenario is otherwise unchanged. */
const APART = 0x11fe;
const KINDS: readonly RevocationOrder['kind'][] = ['revoke', 'stop', 'stop', 'replace', 'replace', 'retire', 'admit'];

/** Adds commands about the builds that the scenario deploys, many of them during the deployment. */
export function withRevocationOrders<T extends Drawn>(scenario: T, chance = 0.15): T {
  const roll = dice(scenario.seed ^ APART);
  if (!roll.hits(chance)) return scenario;
  const revocationOrders = Array.from({ length: roll.between(1, 3) }, (): RevocationOrder => {
    const { target, behaviour, revision, newSchema, otherKind } = roll.pick(scenario.deploys);
    const ref = `${refOf(behaviour, revision)}${newSchema === true ? '!' : ''}${otherKind === true ? '~' : ''}`;
    const atMs = roll.pick(scenario.deploys).atMs + (roll.hits(0.5) ? roll.between(0, 250) : roll.between(0, 4_000));
    return { atMs, kind: roll.pick(KINDS), target, ref, ...(roll.hits(0.2) ? { waitsMs: roll.between(0, 50) } : {}) };
  });
  return { ...scenario, revocationOrders };
}
