import type { TLSSocket } from 'node:tls';
import { LIMITS } from '../limits.ts';
import type { RouteSurroundings } from '../proxy/route-surroundings.ts';
import type { Open } from '../proxy/upstream.ts';
import type { News, PeerOpening } from './schema.ts';
import type { PeerReply } from './wire.ts';

export interface PeerSurroundings extends Pick<RouteSurroundings, 'clock' | 'timers' | 'log'> {
  readonly dial: (address: string, opening: PeerOpening) => TLSSocket;
  /** Sends this router's stamps, and receives the other's. */
  readonly exchange: (address: string) => Promise<PeerReply<News>>;
  /** Whether the address is still a peer, or the home of a service. */
  readonly isWanted: (address: string) => boolean;
  readonly forget: (address: string) => void;
}

/** Another member's router. The stamp exchange also detects whether it is up, so no request has to wait to find out. */
export class PeerRouter {
  readonly address: string;
  /** The requests and streams that are being forwarded to it. */
  readonly open = new Set<Open>();
  /** Why the other router does not answer. `null` if it does. */
  silence: { readonly because: string; readonly sinceMs: number } | null = null;
  readonly #surroundings: PeerSurroundings;
  #withdraw: (() => void) | null = null;
  #state: 'resting' | 'asking' | 'asking-again' = 'resting';
  #signs = 0;

  constructor(address: string, surroundings: PeerSurroundings) {
    this.address = address;
    this.#surroundings = surroundings;
    this.#rest(0);
  }

  dial(opening: PeerOpening): TLSSocket {
    const sign = (): void => void this.#signs++;
    return this.#surroundings.dial(this.address, opening).on('secureConnect', sign).on('data', sign);
  }

  /** Exchanges stamps now, or right after the exchange in progress. */
  exchange(): void {
    if (this.#state === 'resting') this.#rest(0);
    else this.#state = 'asking-again';
  }

  #rest(forMs: number): void {
    this.#withdraw?.();
    this.#state = 'resting';
    this.#withdraw = this.#surroundings.timers.after(forMs, () => void this.#ask());
  }

  async #ask(): Promise<void> {
    const { isWanted, forget, exchange } = this.#surroundings;
    this.#state = 'asking';
    if (!isWanted(this.address) && this.open.size === 0) return forget(this.address);
    const signs = this.#signs;
    const reply = await exchange(this.address);
    // A router that replies late because it is busy with our own requests still counts as up.
    if ('said' in reply || (!reply.refused && signs !== this.#signs)) this.#answered();
    else this.#missed(reply.because, reply.refused);
    const { up, down } = LIMITS.exchangeEveryMs;
    if ((this.#state as string) === 'asking-again') this.#rest(0);
    else this.#rest(this.silence === null ? up : down);
  }

  #answered(): void {
    if (this.silence !== null) this.#surroundings.log.write('peer-answers', { address: this.address });
    this.silence = null;
  }

  /**
   * Handles a failed stamp exchange. If the connection was refused, open requests do not fail at once: that router is
   * stopping, and will still answer them, or its kernel will close them.
   */
  #missed(because: string, refused: boolean): void {
    const { clock, log } = this.#surroundings;
    if (this.silence === null) log.write('peer-silent', { address: this.address, because });
    this.silence ??= { because, sinceMs: clock.monotonicMs() };
    const isOver = clock.monotonicMs() - this.silence.sinceMs >= LIMITS.peerSilenceMs;
    for (const open of Array.from(this.open)) {
      if (!refused) open.silenced();
      if (isOver) open.cut();
    }
  }
}
