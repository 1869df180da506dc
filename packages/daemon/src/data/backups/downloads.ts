// A browser shows no reason for a failed download. So the page first has the file opened, and gets a ticket for it.
import { once } from 'node:events';
import { Readable } from 'node:stream';
import { type Ids, messageOf, type Outcome, ok, refusal, refused, type Timers } from '@idunn/kernel';
import { refusalOfAgent } from '../../hosts/machines/refusals.ts';

export const TICKET_LIFETIME_MS = 60_000;
/** The limit on open downloads for each service. Each download of a backup in parts keeps a copy on the disk. */
export const DOWNLOADS_LIMIT = 3;

interface Owner {
  readonly target: string;
  readonly actor: string;
}

interface Download extends Owner {
  readonly file: string;
  readonly content: Readable;
  /** Set only while the ticket can be used. */
  cancelExpiry?: () => void;
}

export class BackupDownloads {
  readonly #deps: Readonly<{ timers: Timers; ids: Ids }>;
  readonly #open = new Map<string, Download>();

  constructor(deps: Readonly<{ timers: Timers; ids: Ids }>) {
    this.#deps = deps;
  }

  /** Returns a ticket once the first bytes are there. */
  async prepare(order: Owner & { readonly file: string }, bytes: AsyncIterable<Uint8Array>): Promise<Outcome<string>> {
    if ([...this.#open.values()].filter(({ target }) => target === order.target).length >= DOWNLOADS_LIMIT) {
      const reason = `${order.target} has ${DOWNLOADS_LIMIT} downloads under way.`;
      return refused(refusal('queue-full', reason, { remedy: 'Try again when one has ended.' }));
    }
    const [ticket, content] = [this.#deps.ids.fresh('download'), Readable.from(bytes, { objectMode: false })];
    const download: Download = { ...order, content };
    const closed = new AbortController();
    const forget = (): void => {
      this.#open.delete(ticket);
      download.cancelExpiry?.();
      closed.abort();
    };
    this.#open.set(ticket, download);
    // The stream reads ahead, so it can fail while nobody reads it. It then closes.
    content.on('error', () => {}).once('close', forget);
    try {
      await once(content, 'readable', { signal: closed.signal });
    } catch (error) {
      const remedy = 'Remove the cause, or choose another backup.';
      return refused(refusalOfAgent(error) ?? refusal('backup-unreadable', messageOf(error), { remedy }));
    }
    download.cancelExpiry = this.#deps.timers.after(TICKET_LIFETIME_MS, () => void content.destroy());
    return ok(ticket);
  }

  /** Exchanges a ticket for its download. The caller must read or destroy the stream. */
  redeem(ticket: string, { target, actor }: Owner): Outcome<Pick<Download, 'file' | 'content'>> {
    const download = this.#open.get(ticket);
    if (
      !download?.cancelExpiry ||
      download.content.destroyed ||
      download.target !== target ||
      download.actor !== actor
    ) {
      const remedy = 'Start the download again.';
      return refused(refusal('role-insufficient', 'This download link was used already, or has expired.', { remedy }));
    }
    download.cancelExpiry();
    delete download.cancelExpiry;
    return ok(download);
  }

  close(): void {
    for (const { content } of this.#open.values()) content.destroy();
  }
}
