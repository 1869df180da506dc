import type { Digest } from '@idunn/kernel';
import type { Claim, Run } from '@idunn/region';
import type { Commit } from './data.ts';

/** What happened in the world, whatever any member believes. */
export type Fact =
  | { readonly kind: 'run-ended'; readonly run: Run }
  | { readonly kind: 'claim'; readonly by: Run; readonly service: string; readonly claim: Claim }
  /** The bucket accepted a write of the restrictions, which names these revoked releases. */
  | { readonly kind: 'revoked'; readonly releases: readonly string[] }
  | { readonly kind: 'proof'; readonly of: Run }
  | { readonly kind: 'started'; readonly run: Run; readonly service: string; readonly data: Commit | null }
  | { readonly kind: 'stopped'; readonly run: Run; readonly service: string }
  /** A home began the last copy before a release; a machine began to start a service that has come to it. */
  | { readonly kind: 'last-copy' | 'arriving'; readonly run: Run; readonly service: string }
  /** An operator's command was carried out. */
  | { readonly kind: 'down' | 'removed'; readonly run: Run; readonly service: string }
  /** A machine that has no receipt for a command ran it, or refused it with this code. */
  | { readonly kind: 'command'; readonly run: Run; readonly service: string; readonly answer: string }
  /** What a daemon reported when its machine lost power. */
  | { readonly kind: 'incidents'; readonly run: Run; readonly details: readonly string[] }
  /** A deployment began its handover; a deployment or an arrival was admitted; a release was launched. */
  | {
      readonly kind: 'handover' | 'deployed' | 'arrived' | 'launched';
      readonly run: Run;
      readonly service: string;
      readonly release: Digest;
      readonly inMaintenance?: boolean;
    }
  /** Data was set aside as released, so it will be deleted without asking. */
  | { readonly kind: 'discarded'; readonly run: Run; readonly service: string; readonly data: Commit }
  /** A program committed a write and acknowledged it. `wallMs` is by its machine's clock. */
  | {
      readonly kind: 'wrote';
      readonly run: Run;
      readonly service: string;
      readonly data: Commit;
      readonly wallMs: number;
    }
  /**
   * A database server accepted a write (`committed`), refused a locked role (`locked-out`), or refused a machine with
   * an old stamp (`superseded`).
   */
  | { readonly kind: 'committed' | 'locked-out' | 'superseded'; readonly run: Run; readonly service: string }
  /** The server's row got a home's stamp. */
  | { readonly kind: 'adopted'; readonly run: Run; readonly service: string; readonly stamp: number }
  /** A power cut lost the commits after `data` from a disk. */
  | { readonly kind: 'fell-behind'; readonly run: Run; readonly service: string; readonly data: Commit | null }
  | {
      readonly kind: 'uploaded';
      readonly run: Run;
      readonly service: string;
      readonly stamp: number;
      readonly position: number;
      readonly data: Commit;
    }
  /** Data was installed for the service, from the bucket or from the local disk. */
  | {
      readonly kind: 'installed';
      readonly run: Run;
      readonly service: string;
      readonly data: Commit | null;
      readonly fetched: boolean;
    }
  /** A release started on a schema that it cannot open. */
  | { readonly kind: 'misfit'; readonly detail: string }
  /** A port was called against its contract, or the engine threw. */
  | { readonly kind: 'fault'; readonly detail: string };

export type Dated = Fact & { readonly atMs: number };

export const nameOf = ({ member, run }: Run): string => `${member}/${run}`;

export class RegionLedger {
  readonly facts: Dated[] = [];
  readonly #nowMs: () => number;
  readonly #trace: ((line: string) => void) | undefined;

  constructor(nowMs: () => number, trace?: (line: string) => void) {
    this.#nowMs = nowMs;
    this.#trace = trace;
  }

  note(fact: Fact): void {
    this.facts.push({ ...fact, atMs: this.#nowMs() });
    if (fact.kind !== 'wrote' && fact.kind !== 'committed') this.say(() => inWords(fact));
  }

  /** Adds a line to the trace, if tracing is on. It records no fact. */
  say(line: () => string): void {
    this.#trace?.(`${(this.#nowMs() / 1_000).toFixed(3).padStart(9)}  ${line()}`);
  }
}

function inWords(fact: Fact): string {
  switch (fact.kind) {
    case 'claim': {
      const { stamp, home, next, settled, wanted, avoid, attempts, source, losses } = fact.claim;
      const shown = { stamp, home: home && nameOf(home), next, settled, wanted, avoid, attempts, source };
      return `${nameOf(fact.by)} CLAIM ${fact.service} ${JSON.stringify({ ...shown, losses: losses.length })}`;
    }
    case 'proof':
      return `PROOF of ${nameOf(fact.of)}`;
    case 'revoked':
      return `REVOKED ${fact.releases.join(', ')}`;
    case 'misfit':
    case 'fault':
      return `FAULT ${fact.detail}`;
    case 'command':
      return `${nameOf(fact.run)} COMMAND ${fact.service} ${fact.answer}`;
    case 'incidents':
      return `${nameOf(fact.run)} INCIDENTS ${fact.details.join(' ')}`;
    case 'run-ended':
      return `${nameOf(fact.run)} ENDED`;
    case 'stopped':
    case 'last-copy':
    case 'arriving':
    case 'down':
    case 'removed':
    case 'handover':
    case 'deployed':
    case 'arrived':
    case 'launched':
    case 'committed':
    case 'locked-out':
    case 'superseded':
    case 'adopted':
      return `${nameOf(fact.run)} ${fact.kind} ${fact.service}`;
    case 'uploaded':
      return `${nameOf(fact.run)} uploaded ${fact.service} ${fact.stamp}:${fact.position}, ${fact.data.length} commits`;
    case 'started':
    case 'wrote':
    case 'fell-behind':
    case 'discarded':
    case 'installed':
      return `${nameOf(fact.run)} ${fact.kind} ${fact.service}, ${fact.data?.length ?? 0} commits`;
  }
}
