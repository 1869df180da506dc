import type { NotifierFile } from '@idunn/config';
import { type Outcome, ok, RoundLoop, refusal, refused, type Timers } from '@idunn/kernel';
import type { AddChannelRequest, NotifyChannels } from '@idunn/schemas';
import { destinationOf, masked, maskedAddress } from './address.ts';
import { readChannels, type StoredChannel, writeChannels } from './channel-file.ts';
import {
  type ChannelNotice,
  incidentMessage,
  type LinkedMessage,
  oneLine,
  type SubjectOf,
  testMessage,
} from './message.ts';
import { DeliveryError, waitAfter } from './notifier.ts';
import type { Notifiers } from './notifiers.ts';
import { linkTo } from './page-link.ts';
import { PATIENCE_MS, type WayDeps, wayOf } from './ways.ts';

const CHANNELS_LIMIT = 16;
export const HEARTBEAT_MS = 60_000;
/** Slack and Telegram ask for at most one message a second. */
const GAP_MS = 1_000;
const ANSWER_LIMIT_BYTES = 300;

type ListedChannel = NotifyChannels['channels'][number];
type NotifyAttempt = NonNullable<ListedChannel['last']>;

interface Channel extends Pick<ListedChannel, 'name' | 'kind' | 'address' | 'deployments' | 'last'> {
  readonly url: string | undefined;
  /** Absent for a channel of fleet.toml. */
  readonly stored?: StoredChannel;
  readonly send: (notice: ChannelNotice, signal: AbortSignal) => Promise<string>;
  stop?: () => void;
}

export interface ChannelParts extends WayDeps {
  readonly fleet: string;
  readonly file: string;
  readonly notifiers: Notifiers;
  readonly timers: Timers;
  readonly freshId: () => string;
  readonly subjectOf: SubjectOf;
  /** Where a reader reaches the page without a relay, if anywhere. */
  readonly pageOrigin: () => Promise<string | null>;
}

/** Manages the notification channels: those of fleet.toml, and those that `idunn notify` adds and removes. */
export class Channels {
  readonly #parts: ChannelParts;
  readonly #all = new Map<string, Channel>();
  readonly #over = new AbortController();
  #isLoaded = false;
  #turn: Promise<unknown> = Promise.resolve();

  constructor(parts: ChannelParts, files: readonly NotifierFile[]) {
    this.#parts = parts;
    for (const file of files) this.#open(this.#ofFleetFile(file), file.codes);
  }

  async list(): Promise<Outcome<NotifyChannels>> {
    return (await this.#load()) ?? this.#listed(this.#all.values());
  }

  /** Stores a channel once a test message has arrived. It replaces one with the same name, or the same destination. */
  async add(request: AddChannelRequest): Promise<Outcome<NotifyChannels>> {
    const destination = (await this.#load()) ?? destinationOf(request);
    if (!destination.ok) return destination;
    const { kind, url, to } = destination.value;
    const draft = { ...destination.value, name: kind, deployments: request.deployments ?? false };
    const last = await this.#test(this.#ofStored(draft));
    if (last?.outcome !== 'delivered') {
      const reason = `The test to ${maskedAddress(url, to)} did not arrive: ${last?.answer}. Nothing was added.`;
      return refused(refusal('notify-test-failed', reason));
    }
    return this.#inTurn(async () => {
      const sameDestination = this.#stored().find((channel) => channel.url === url && channel.to.join() === to.join());
      const name = request.name ?? sameDestination?.name ?? this.#freeName(kind);
      if (this.#all.has(name) && this.#all.get(name)?.stored === undefined) return refuseFleetFileChannel(name);
      const others = this.#stored().filter(
        (channel) => channel.name !== name && channel.name !== sameDestination?.name,
      );
      if (others.length >= CHANNELS_LIMIT) {
        const remedy = 'Remove one with idunn notify remove NAME.';
        return refused(refusal('request-invalid', `There are ${CHANNELS_LIMIT} channels already.`, { remedy }));
      }

      const written = await writeChannels(this.#parts.file, [...others, { ...draft, name }]);
      if (!written.ok) return written;
      for (const old of [name, sameDestination?.name ?? name]) this.#close(old);

      return this.#listed([this.#open({ ...this.#ofStored({ ...draft, name }), last })]);
    });
  }

  async test(name: string | undefined): Promise<Outcome<NotifyChannels>> {
    const unreadable = await this.#load();
    if (unreadable !== null) return unreadable;
    const chosen = [...this.#all.values()].filter((channel) => name === undefined || channel.name === name);
    if (chosen.length === 0) return this.#unknown();
    await Promise.all(chosen.map((channel) => this.#test(channel)));
    return this.#listed(chosen);
  }

  remove(name: string): Promise<Outcome<NotifyChannels>> {
    return this.#inTurn(async () => {
      const channel = this.#all.get(name);
      if (channel?.stored === undefined) return channel === undefined ? this.#unknown() : refuseFleetFileChannel(name);
      const others = this.#stored().filter((other) => other.name !== name);
      const written = await writeChannels(this.#parts.file, others);
      if (written.ok) this.#close(name);
      return written.ok ? this.#listed([channel]) : written;
    });
  }

  async stop(): Promise<void> {
    this.#over.abort();
    for (const { kind, stop } of this.#all.values()) if (kind === 'heartbeat') stop?.();
    await this.#turn;
  }

  /**
   * Reads the file of stored channels once. Returns `null` on success. Otherwise it returns the refusal, so that the
   * caller does not overwrite a file that could not be read.
   */
  #load(): Promise<Outcome<never> | null> {
    return this.#inTurn(async () => {
      const read = this.#isLoaded ? ok([]) : await readChannels(this.#parts.file, this.#parts.uid);
      if (!read.ok) return read;
      // fleet.toml may have taken a stored channel's name. The stored channel then gets a free name, so both work.
      for (const stored of read.value) this.#open(this.#ofStored({ ...stored, name: this.#freeName(stored.name) }));
      this.#isLoaded = true;
      return null;
    });
  }

  #listed(channels: Iterable<Channel>): Outcome<NotifyChannels> {
    const listed = [...channels].map(({ name, kind, address, deployments, last, stored }) => {
      const waiting = this.#parts.notifiers.waitingFor(name);
      return { name, kind, ...(!stored && { isInFleetFile: true as const }), address, deployments, waiting, last };
    });
    return ok({ schema: 'idunn.notify/v1', channels: listed });
  }

  async #messageOf(notice: ChannelNotice): Promise<LinkedMessage> {
    const message = 'title' in notice ? notice : incidentMessage(notice, this.#parts.subjectOf);
    // Ignore a failure to read the dashboard's domain, because a notice about a broken record store must still arrive.
    const origin = await this.#parts.pageOrigin().catch(() => null);
    return { ...message, link: linkTo(message.place, origin) };
  }

  #ofStored(stored: StoredChannel): Channel {
    const { name, kind, url, to, deployments, rejected: last = null } = stored;
    // A stored webhook gets the same requests as a webhook of `[[notify]]` in fleet.toml.
    if (kind === 'webhook') return { ...this.#ofFleetFile({ id: name, webhook: url }), last, stored };
    const send: Channel['send'] = async (notice, signal) => {
      const message = await this.#messageOf(notice);
      return (await import('./send.ts')).send(stored, message, this.#parts.wallMs(), signal);
    };
    return { name, kind, url, address: maskedAddress(url, to), deployments, last, stored, send };
  }

  #ofFleetFile(file: NotifierFile): Channel {
    const { fleet, freshId, wallMs } = this.#parts;
    const way = wayOf(file, this.#parts);
    const send: Channel['send'] = async (notice, signal) => {
      const { title: summary, link } = await this.#messageOf(notice);
      if (!('title' in notice)) return way.deliver({ ...notice, summary, ...link }, signal);
      // A webhook or command knows only incidents, so a test is sent as an incident that opens and closes.
      const about = { schema: 'idunn.notice/v1', fleet, target: '_fleet', code: 'test', remedy: 'Nothing.' } as const;
      const at = new Date(wallMs()).toISOString();
      const test = { ...about, at, incident: freshId(), detail: summary, summary, ...link };
      await way.deliver({ ...test, state: 'opened' }, signal);
      return way.deliver({ ...test, state: 'closed' }, signal);
    };
    const { id: name, webhook: url, command } = file;
    const address = url === undefined ? (command?.[0] ?? '') : maskedAddress(url);
    return {
      name,
      kind: url === undefined ? 'command' : 'webhook',
      url,
      address,
      deployments: false,
      last: null,
      send,
    };
  }

  #open(channel: Channel, codes?: readonly string[]): Channel {
    const { name: id, kind, deployments, stored } = channel;
    this.#all.set(id, channel);
    const deliver = (notice: ChannelNotice, stopSignal: AbortSignal) => this.#deliver(channel, notice, stopSignal);
    const way = { id, deliver, gapMs: stored === undefined ? 0 : GAP_MS };
    const isForPeople = kind !== 'webhook' && kind !== 'command';
    if (kind === 'heartbeat') this.#beat(channel);
    else channel.stop = this.#parts.notifiers.add(way, { codes, deployments, isForPeople });
    return channel;
  }

  #close(name: string): void {
    this.#all.get(name)?.stop?.();
    this.#all.delete(name);
  }

  /** Sends heartbeats. Even the first waits a full interval, so that a daemon in a crash loop sends none. */
  #beat(channel: Channel): void {
    const loop = new RoundLoop(this.#parts.timers, async () => {
      const fault = await this.#deliver(channel, testMessage(this.#parts.fleet), this.#over.signal).catch(
        (error: unknown) => error,
      );
      const isStillOpen = this.#all.get(channel.name) === channel && !this.#over.signal.aborted;
      return isStillOpen ? waitAfter(fault, HEARTBEAT_MS) : null;
    });
    loop.runIn(HEARTBEAT_MS);
    channel.stop = () => void loop.stop();
  }

  async #test(channel: Channel): Promise<NotifyAttempt | null> {
    await this.#deliver(channel, testMessage(this.#parts.fleet), this.#over.signal).catch(() => undefined);
    return channel.last;
  }

  /** Every attempt passes here, so that its result is kept, and no error leaves with a part of the URL (F30). */
  async #deliver(channel: Channel, notice: ChannelNotice, stopSignal: AbortSignal): Promise<void> {
    const timeout = AbortSignal.timeout(PATIENCE_MS);
    const recordAttempt = async (outcome: NotifyAttempt['outcome'], text: string): Promise<string> => {
      const answer = oneLine(channel.url === undefined ? text : masked(text, channel.url), ANSWER_LIMIT_BYTES);
      const hasRejectionChanged = (channel.last?.outcome === 'rejected') !== (outcome === 'rejected');
      channel.last = { at: new Date(this.#parts.wallMs()).toISOString(), outcome, answer };
      const isStillOpen = this.#all.get(channel.name) === channel;
      // The file records only rejections, so it is rewritten only when a rejection begins or ends.
      if (hasRejectionChanged && isStillOpen) await this.#inTurn(() => writeChannels(this.#parts.file, this.#stored()));
      return answer;
    };

    try {
      await recordAttempt('delivered', await channel.send(notice, AbortSignal.any([stopSignal, timeout])));
    } catch (error) {
      const { message, code = 'it failed' } = error as NodeJS.ErrnoException;
      const retry = error instanceof DeliveryError ? error.retry : 0;
      const text = timeout.aborted ? `no answer within ${PATIENCE_MS / 1_000} s` : message || code;
      throw new DeliveryError(await recordAttempt(retry === 'never' ? 'rejected' : 'failed', text), retry);
    }
  }

  #stored(): StoredChannel[] {
    return [...this.#all.values()].flatMap(({ stored, last }) =>
      stored === undefined ? [] : { ...stored, rejected: last?.outcome === 'rejected' ? last : undefined },
    );
  }

  #freeName(stem: string, count = 1): string {
    const name = count === 1 ? stem : `${stem}-${count}`;
    return this.#all.has(name) ? this.#freeName(stem, count + 1) : name;
  }

  /** Does not quote the name, which may be a URL given by mistake. */
  #unknown(): Outcome<never> {
    const names = [...this.#all.keys()].join(', ');
    const reason = names === '' ? 'There are no channels.' : `No channel has that name. There are: ${names}.`;
    return refused(refusal('notify-channel-unknown', reason));
  }

  /** Runs `work` after all earlier work has ended, so that accesses to the file never overlap. */
  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#turn.then(work);
    this.#turn = done.catch(() => undefined);
    return done;
  }
}

function refuseFleetFileChannel(name: string): Outcome<never> {
  const remedy = 'Change its [[notify]] in fleet.toml, and restart the daemon.';
  return refused(refusal('request-invalid', `The channel ${name} belongs to fleet.toml.`, { remedy }));
}
