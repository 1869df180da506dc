import { isDeepStrictEqual } from 'node:util';
import { addressOf, type MachinesSettings } from '@idunn/config';
import { type Outcome, ok, type Refusal, readPlainFile, refusal, refused } from '@idunn/kernel';
import { type AgentListener, listenForAgents, type MachineWire } from '@idunn/machine';
import type { DaemonContext } from '../../core/context.ts';

const RETRY_MS = 1_000;
const PEM_LIMIT_BYTES = 256 * 1024;

export const urlOf = ({ url, listen, cert_file }: MachinesSettings): string =>
  url ?? `${cert_file === undefined ? 'ws' : 'wss'}://${listen}`;

/** Listens on the address currently set in `[machines]`. Retries failures forever, because a VPN may come up late. */
export class HubListener {
  /** Why the listener for agents is not open. */
  problem: Refusal | null = null;
  readonly #context: DaemonContext;
  readonly #accept: (wire: MachineWire) => void;
  #open: { readonly settings: MachinesSettings; readonly listener: AgentListener } | null = null;
  #working: Promise<void> = Promise.resolve();
  #withdraw = (): void => undefined;
  #isClosed = false;

  constructor(context: DaemonContext, accept: (wire: MachineWire) => void) {
    this.#context = context;
    this.#accept = accept;
  }

  /** Applies fleet.toml as last read. */
  follow(): Promise<void> {
    this.#working = this.#working.then(() => this.#follow());
    return this.#working;
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.follow();
  }

  async #follow(): Promise<void> {
    const { fleet, machine, log } = this.#context;
    const settings = this.#isClosed ? undefined : fleet.last.fleet.machines;
    this.#withdraw();
    if (isDeepStrictEqual(settings, this.#open?.settings)) return;
    await this.#open?.listener.close();
    this.#open = null;
    if (settings === undefined) return;
    const listening = await this.#listen(settings);
    if (listening.ok) {
      this.#open = { settings, listener: listening.value };
      log.info({ part: 'hub' }, `listens for agents on ${settings.listen}`);
    } else {
      const { reason } = listening.refusal;
      if (reason !== this.problem?.reason) log.warn({ part: 'hub' }, `${reason} It is tried again every second.`);
      this.#withdraw = machine.timers.after(RETRY_MS, () => void this.follow());
    }
    this.problem = listening.ok ? null : listening.refusal;
  }

  async #listen({ listen, cert_file, key_file = '' }: MachinesSettings): Promise<Outcome<AgentListener>> {
    if (cert_file === undefined) return listenForAgents(addressOf(listen), this.#accept);
    const [cert, key] = await Promise.all([readPem(cert_file), readPem(key_file)]);
    if (!cert.ok) return cert;
    return key.ok ? listenForAgents(addressOf(listen), this.#accept, { cert: cert.value, key: key.value }) : key;
  }
}

async function readPem(file: string): Promise<Outcome<string>> {
  const bytes = await readPlainFile(file, { limitBytes: PEM_LIMIT_BYTES, followLink: true }).catch(String);
  if (bytes !== null && typeof bytes !== 'string') return ok(bytes.toString('utf8'));
  return refused(refusal('hub-cannot-listen', `The hub cannot read ${file}: ${bytes ?? 'it is not there'}.`));
}
