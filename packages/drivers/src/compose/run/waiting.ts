// Watches a start that waits: reports what it waits for, and gathers the facts for its outlook.

import { MARKS } from '@idunn/kernel/messages';
import type { ComposeContext } from '../context.ts';
import type { RunnableProject, StartOrders } from '../ports.ts';
import { Idleness } from './idleness.ts';
import { needOf } from './judge.ts';
import type { ServiceOutline } from './outline.ts';
import { OUTLOOK_LIMITS, type Outlook, outlookOf } from './outlook.ts';
import { describeExit, type ServiceFinding, type StartingContainer } from './starting.ts';
import type { StartingWebsite } from './starting-website.ts';
import type { DataLedger } from './stored.ts';

/** A start, which keeps the websites and both maps up to date. */
interface WatchedStart {
  readonly project: RunnableProject;
  readonly orders: StartOrders;
  readonly ledger: DataLedger;
  readonly services: readonly ServiceOutline[];
  readonly websites: readonly StartingWebsite[];
  /** By service. */
  readonly findings: ReadonlyMap<string, ServiceFinding>;
  /** By container id. */
  readonly starting: ReadonlyMap<string, StartingContainer>;
}

interface CurrentWait {
  readonly waitedMs: number;
  readonly awaitsOneOff: boolean;
}

export class WaitingStart {
  readonly #context: ComposeContext;
  readonly #start: WatchedStart;
  readonly #idleness: Idleness;
  #reported = { text: '', lost: 0 };

  constructor(context: ComposeContext, start: WatchedStart) {
    this.#context = context;
    this.#start = start;
    this.#idleness = new Idleness(context, start.project.placement.name);
  }

  /** The first required website that is not up. */
  get #awaited(): StartingWebsite | undefined {
    return this.#start.websites.find(({ isRequired, isUp }) => isRequired && !isUp);
  }

  /** The service of that website, or of the first one if all are up. */
  get #website(): ServiceOutline | undefined {
    const { services, websites } = this.#start;
    return services.find(({ name }) => name === (this.#awaited ?? websites[0])?.website.service);
  }

  /** The services that the website may need, and that have exited for good. The likeliest cause comes first. */
  get lost(): readonly ServiceOutline[] {
    const { services, findings, ledger } = this.#start;
    const lost = services.filter((service) => {
      const { standing, container } = findings.get(service.name) ?? {};
      // A server is not meant to exit, not even with 0.
      const hasEnded = standing === 'failed' || (standing === 'completed' && service.isServer);
      const wasDispensable = ledger.failing?.includes(service.name) === true;
      return hasEnded && container?.isRunning === false && !wasDispensable && this.#needOfWebsite(service) !== 'no';
    });
    return lost.toSorted((one, other) => Number(this.#isNeededServer(other)) - Number(this.#isNeededServer(one)));
  }

  /** Reports what the start waits for, and which other containers have failed. */
  report(awaited: ServiceOutline, outlook: Outlook): void {
    const [{ services, findings, orders, project }, { lost }] = [this.#start, this];
    const hasFailed = (service: ServiceOutline): boolean =>
      findings.get(service.name)?.standing === 'failed' || lost.includes(service);
    const describe = ({ name }: ServiceOutline): string => {
      const { text, container } = findings.get(name) ?? {};
      return `${name} ${text ?? (container?.isRunning === false ? describeExit(container) : 'is not up yet')}`;
    };
    const named = [...services.filter((service) => service !== awaited && hasFailed(service)), awaited];
    const text = `${outlook === 'stalled' ? MARKS.stalled : ''}${named.map(describe).join('; ')}`;
    if (text !== this.#reported.text) orders.progress?.({ step: 'start', text: project.redact(text) });
    this.#reported = { text, lost: lost.length };
  }

  reportNewExits(): void {
    if (this.#website !== undefined && this.lost.length > this.#reported.lost) this.report(this.#website, 'starting');
  }

  async outlook({ waitedMs, awaitsOneOff }: CurrentWait): Promise<Outlook> {
    const { project, orders, services } = this.#start;
    // A rehearsal has its own time limit for an idle copy.
    if (project.placement.isCopy) return 'starting';
    // Compose knows an extra container under its suffix. The plain name would measure the first replica.
    await this.#idleness.look(this.#website && this.#website.name + (project.suffix ?? ''));
    const { idleMs, websiteIdleMs } = this.#idleness;
    const { failing = null, website } = this.#awaited ?? {};
    const [lost] = website === undefined ? [] : this.lost;
    const failingMs = failing === null ? 0 : this.#context.clock.monotonicMs() - failing.sinceMs;
    const probesAgain =
      website !== undefined && failing !== null && lost !== undefined && failingMs >= OUTLOOK_LIMITS.badGatewayMs;
    return outlookOf({
      waitedMs,
      idleMs,
      websiteIdleMs,
      failingMs,
      isBadGateway: probesAgain && (await orders.isBadGateway?.(failing.address, website)) === true,
      lost: lost === undefined ? 'none' : this.#isNeededServer(lost) ? 'server' : 'other',
      isOtherComingUp: services.some((service) => this.#isComingUp(service)),
      awaitsOneOff,
      isCanary: orders.isCanary === true,
    });
  }

  #isComingUp(service: ServiceOutline): boolean {
    const { container } = this.#start.findings.get(service.name) ?? {};
    const isSilent = container?.isRunning === true && this.#start.starting.get(container.id)?.listens !== true;
    return isSilent && this.#needOfWebsite(service) !== 'no';
  }

  #needOfWebsite({ name }: ServiceOutline): ReturnType<typeof needOf> {
    const website = this.#website;
    return website === undefined || name === website.name ? 'no' : needOf(this.#start.services, website, name);
  }

  /** A container that has exited with 0 may be a one-off that runs a server's image. */
  #isNeededServer(service: ServiceOutline): boolean {
    const hasFailed = this.#start.findings.get(service.name)?.standing === 'failed';
    return service.isServer && hasFailed && this.#needOfWebsite(service) === 'likely';
  }
}
