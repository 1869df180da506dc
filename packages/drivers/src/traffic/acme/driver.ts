import type { Timers } from '@idunn/kernel';
import { runProgram } from '@idunn/kernel/helper';
import { readIfThere } from '@idunn/system/files';
import type { CertificateOrder, NameRecord, OrderAnswer, OrderFailure } from './model.ts';
import { AcmeStore, certificateIn } from './store.ts';

const ORDERER = new URL(import.meta.url.endsWith('.ts') ? './orderer.ts' : './orderer.js', import.meta.url);
const ORDER_LIMIT_MS = 180_000;

/** The certificates that an ACME authority issues, one for each host name. */
export interface AcmeDriver {
  /** Every name that has stored files. */
  names(): Promise<readonly string[]>;
  read(name: string): Promise<NameRecord>;
  /** Stores a new certificate. `cancelled`: the name was removed meanwhile, or the driver closed. */
  order(order: Omit<CertificateOrder, 'state'>): Promise<OrderAnswer | { readonly kind: 'cancelled' }>;
  /** The certificate of a name with its key, as it is stored; `null` when there is none. */
  text(name: string): Promise<string | null>;
  /**
   * Stores a certificate that another machine obtained, unless the local one is valid at least as long. Returns whether
   * it was stored.
   */
  take(name: string, text: string): Promise<boolean>;
  noteFailure(name: string, failure: OrderFailure): Promise<void>;
  /** Ends the name's order, if there is one, and deletes its files. */
  remove(name: string): Promise<void>;
  close(): void;
}

export function createAcmeDriver(state: string, timers: Timers): AcmeDriver {
  const store = new AcmeStore(state);
  const running = new Map<string, { readonly stop: AbortController; readonly ended: Promise<unknown> }>();
  return {
    names: () => store.names(),
    read: (name) => store.read(name),
    async text(name) {
      const { certificate: file } = store.filesOf(name);
      const text = await readIfThere(file);
      return certificateIn(file, name, text) === null ? null : text;
    },
    async take(name, text) {
      const { certificate: file } = store.filesOf(name);
      const untilMs = (of: string | null): number => certificateIn(file, name, of)?.expiresAtMs ?? 0;
      const isLater = untilMs(text) > untilMs(await readIfThere(file));
      if (isLater) await store.write(file, text);
      return isLater;
    },
    noteFailure: (name, failure) => store.noteFailure(name, failure),
    async order(order) {
      const stop = new AbortController();
      const site = { activation: 'acme', timers, signal: stop.signal, limitMs: ORDER_LIMIT_MS };
      const ended = runProgram<OrderAnswer>(ORDERER, { ...order, state, daemon: process.pid }, site);
      running.set(order.name, { stop, ended });
      const answer = await ended;
      running.delete(order.name);
      if (stop.signal.aborted) return { kind: 'cancelled' };
      if (answer.kind !== 'failed') return answer;
      const reason = `The order at ${order.authority.directory} did not finish: ${answer.because.slice(0, 500)}.`;
      return { kind: 'fault', code: 'certificate-authority-unreachable', reason, notBeforeMs: null };
    },
    async remove(name) {
      running.get(name)?.stop.abort();
      await running.get(name)?.ended;
      await store.remove(name);
    },
    close() {
      for (const { stop } of running.values()) stop.abort();
    },
  };
}
