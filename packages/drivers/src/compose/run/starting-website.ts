// Follows one website during a start: finds its address, and probes it until it serves.
import type { ProjectWebsite } from '@idunn/config';
import type { ComposeContext } from '../context.ts';
import type { RunnableProject, StartOrders } from '../ports.ts';
import type { ProjectContainer } from './engine-api.ts';
import { START_LIMITS } from './judge.ts';
import type { ServiceFinding } from './starting.ts';
import { type ContainerAddress, findAddress } from './website.ts';

/** Adds the names of further websites to what is said about their container. */
export function namingWebsites(text: string, websites: readonly Pick<ProjectWebsite, 'name'>[]): string {
  const names = websites.flatMap(({ name }) => name ?? []);
  return names.length === 0 ? text : `${text} (website${names.length > 1 ? 's' : ''} ${names.join(', ')})`;
}

export class StartingWebsite {
  readonly website: ProjectWebsite;
  /** Whether the start fails without this website. Otherwise the start waits for it only for a while. */
  readonly isRequired: boolean;
  /** Where its container was last seen. The website may not listen there yet. */
  address: ContainerAddress | null = null;
  isUp = false;
  /** What was wrong at the last check, as the end of a sentence about its container. */
  fault: string | null = null;
  /** Set while the website listens, and fails its probe. */
  failing: { readonly address: ContainerAddress; readonly sinceMs: number } | null = null;
  readonly #context: Pick<ComposeContext, 'clock'>;
  readonly #start: { readonly project: RunnableProject; readonly orders: StartOrders };
  #loopbackSinceMs: number | null = null;
  #isListening = false;

  constructor(
    context: Pick<ComposeContext, 'clock'>,
    start: { readonly project: RunnableProject; readonly orders: StartOrders },
    website: ProjectWebsite,
    isRequired: boolean,
  ) {
    [this.#context, this.#start, this.website, this.isRequired] = [context, start, website, isRequired];
  }

  get isOnLoopback(): boolean {
    return this.#loopbackSinceMs !== null;
  }

  /** Looks where the website listens. Returns what that changes in the finding of its service. */
  async locate(
    container: ProjectContainer | undefined,
    containers: readonly ProjectContainer[],
  ): Promise<Partial<ServiceFinding>> {
    if (container?.isRunning !== true) {
      [this.isUp, this.#isListening, this.fault, this.failing, this.#loopbackSinceMs] = [
        false,
        false,
        null,
        null,
        null,
      ];
      return {};
    }
    if (this.isUp && this.address?.pid === container.pid) return {};

    const nowMs = this.#context.clock.monotonicMs();
    const { kind, address, text } = await findAddress(this.#context, this.#start.project, containers, this.website);
    [this.isUp, this.#isListening, this.address] = [false, kind === 'listening', address ?? this.address];
    this.#loopbackSinceMs = kind === 'loopback-only' ? (this.#loopbackSinceMs ?? nowMs) : null;
    if (this.#isListening) {
      if (this.failing === null) this.fault = null;
      return {};
    }
    this.failing = null;
    this.fault = this.#loopbackSinceMs === null ? text : `${text}. It must listen on 0.0.0.0`;
    if (this.#loopbackSinceMs === null || !this.isRequired) return {};
    return { standing: nowMs - this.#loopbackSinceMs >= START_LIMITS.loopbackMs ? 'failed' : 'started' };
  }

  /** Probes the website once, if it listens and has not passed yet. */
  async probe(): Promise<void> {
    const { address, website } = this;
    if (this.isUp || !this.#isListening || address === null) return;
    const answer = (await this.#start.orders.isServing?.(address, website)) ?? true;
    const sinceMs = this.failing?.sinceMs ?? this.#context.clock.monotonicMs();
    this.isUp = answer === true;
    this.fault = answer === true ? null : answer || 'does not answer yet';
    this.failing = answer === true ? null : { address, sinceMs };
  }

  /** Whether the start still waits for this website, whose container runs. */
  isAwaited({ startedAtMs }: ProjectContainer, isOldServing: boolean): boolean {
    const limitMs = isOldServing ? START_LIMITS.besideOldMs : START_LIMITS.courtesyMs;
    return !this.isUp && (this.isRequired || this.#context.clock.wallMs() - startedAtMs < limitMs);
  }
}
