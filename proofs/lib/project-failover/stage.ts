// The running project, with its clients and all that the proof has found so far.
import type { PossibleLoss, Status } from '@idunn/client';
import { CREDENTIALS, type Host } from '../../../tests/e2e/lib/region.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import { type Claim, claim, type Figures } from '../proof.ts';
import { isSafe, serviceIn, viewOf } from '../region/stage.ts';
import { Clients, type Exchange } from './clients.ts';
import { NAME } from './files.ts';
import type { StoreWatch } from './kernel.ts';
import type { Site } from './site.ts';

export const PATIENT = { limitMs: 600_000, againMs: 500 } as const;

/** The answer of `app/web.mjs`. */
export interface Audit {
  readonly schema: number;
  readonly ids: readonly string[];
  /** The rows that lack their upload, their member in Redis, or the thumbnail that they name. */
  readonly torn: readonly string[];
  readonly thumbnails: number;
  readonly reports: number;
  readonly isHalfMigrated: boolean;
}

export class Stage {
  readonly site: Site;
  readonly note: (text: string) => void;
  readonly clients: Clients;
  readonly figures: Record<string, Figures[string]> = {};
  readonly claims: Claim[] = [];
  /** Aims are printed and judged, but break no promise. */
  readonly aimsMissed: string[] = [];
  readonly torn = new Set<string>();
  /** The project's own stop and start under plain Compose. */
  plainRestartMs = 0;
  /** Where the project was last seen. */
  home: Host;
  readonly #lost = new Set<string>();

  constructor(site: Site, note: (text: string) => void) {
    this.site = site;
    this.clients = new Clients(site.authority);
    this.home = site.host('web1');
    this.note = note;
  }

  get members(): readonly [Host, Host] {
    return [this.site.host('web1'), this.site.host('web2')];
  }

  otherThan(host: Host): Host {
    return this.site.host(host.name === 'web1' ? 'web2' : 'web1');
  }

  report(event: string, figures: Readonly<Record<string, number>>): void {
    this.figures[event] = figures;
    this.note(`${event}: ${JSON.stringify(figures)}`);
  }

  claim(says: string, holds: boolean): void {
    this.claims.push(claim(says, holds));
    if (!holds) this.note(`BROKEN: ${says}`);
  }

  aim(what: string, value: number, atMost: number): void {
    const text = `${what}: ${value}, for an aim of at most ${atMost}`;
    this.note(`${value <= atMost ? 'aim met' : 'AIM MISSED'}: ${text}`);
    if (!(value <= atMost)) this.aimsMissed.push(text);
  }

  /** The commands of a user who has two servers. */
  async enterRegion(): Promise<void> {
    const [web1, web2] = this.members;
    await web1.sh(`idunn region init ${this.site.minio.url} < ${CREDENTIALS}`);
    await web1.sh(`idunn region add ${NAME}`);
    await web2.sh('idunn region join', { input: await web1.sh('idunn region code') });
    await this.steadyHome();
    this.clients.addresses = [web1.address, web2.address];
  }

  /** Waits until the project serves, is copied, and has a warm copy on the other member. Returns its home. */
  async steadyHome(): Promise<Host> {
    const read = async () => {
      const view = await viewOf(this.site.host('web1'));
      return view === null ? undefined : serviceIn(view, NAME);
    };
    const steady = await until(read, (one) => isSafe(one) && one?.copies[0]?.state === 'warm', PATIENT);
    this.home = this.site.host(steady?.home ?? '');
    return this.home;
  }

  /** What `idunn status` on the project's home says could be lost. */
  async possibleLoss(home: Host): Promise<PossibleLoss | undefined> {
    const { targets }: Status = JSON.parse((await home.run(['idunn', 'status', NAME, '--json'])).out);
    return targets[0]?.possibleLoss;
  }

  /** Waits until the bucket has every write from before `timeMs`. */
  async copiedSince(home: Host, timeMs: number): Promise<void> {
    const sinceMs = async (): Promise<number> => {
      const view = await viewOf(home);
      return Date.parse((view && serviceIn(view, NAME)?.possibleLoss?.since) ?? '');
    };
    await until(sinceMs, (ms) => ms >= timeMs, PATIENT);
  }

  /** Reads the stores. `lost` has the acknowledged writes that are gone, except those that an earlier audit found. */
  async audit(): Promise<Audit & { readonly lost: readonly Exchange[] }> {
    const acknowledged = this.clients.writes;
    const audit = await this.clients.ask<Audit>(this.clients.addresses[0] ?? '', 'GET', '/audit');
    const stored = new Set<string | null>([...audit.ids, ...this.#lost]);
    const lost = acknowledged.filter(({ write }) => !stored.has(write));
    for (const { write } of lost) this.#lost.add(write ?? '');
    for (const id of audit.torn) this.torn.add(id);
    return { ...audit, lost };
  }

  /** Runs an event that must cost the clients nothing but time, and returns what they met. */
  async underWrites(event: () => Promise<unknown>): Promise<Met> {
    await this.clients.more();
    const first = this.clients.exchanges.length;
    await event();
    await this.clients.more();
    const exchanges = this.clients.exchanges.slice(first);
    const failures = exchanges.flatMap(({ failure }) => failure ?? []);
    for (const failure of [...new Set(failures)].slice(0, 3)) this.note(failure);
    return {
      requests: exchanges.length,
      failed: failures.length,
      lost: (await this.audit()).lost.length,
      longestWaitMs: Math.max(...exchanges.map(({ sentMs, answeredMs }) => answeredMs - sentMs)),
    };
  }
}

export type Met = Readonly<Record<'requests' | 'failed' | 'lost' | 'longestWaitMs', number>>;

/** An event within the region. `count` is the number of repeats, or of seconds. */
export type RegionEvent = (stage: Stage, count: number, watch: StoreWatch) => Promise<void>;
