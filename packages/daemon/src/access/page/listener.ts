import { once } from 'node:events';
import type { RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { PageSettings } from '@idunn/config';
import { type Outcome, ok, RoundLoop, readPlainFile, refusal, refused, type Timers } from '@idunn/kernel';
import type { LookHosts } from '../../deploy/look/looks.ts';

const CONNECTIONS_LIMIT = 512;
const PEM_LIMIT_BYTES = 256 * 1024;
const REREAD_MS = 3_600_000;
/** Timeouts for receiving a request. A response may last as long as its session. */
const LIMITS = { headersTimeout: 10_000, requestTimeout: 30_000, connectionsCheckingInterval: 5_000 };

export interface PageListener {
  readonly origin: string;
  readonly port: number;
  close(): void;
}

interface ListenerDeps {
  readonly timers: Timers;
  readonly onFault: (fault: unknown) => void;
  /** The copies that are open for a look. They share the page's port, under host names of their own. */
  readonly looks?: LookHosts | undefined;
}

export function originOfSettings({ origin, listen: { host, port } }: PageSettings): string {
  return new URL(origin ?? `http://${host.includes(':') ? `[${host}]` : host}:${port}`).origin;
}

async function readPem(file: string): Promise<Buffer> {
  const bytes = await readPlainFile(file, { limitBytes: PEM_LIMIT_BYTES, followLink: true });
  if (bytes === null) throw new Error(`${file} is not there`);
  return bytes;
}

/** Listens where `[page]` says. A certificate is read again every hour, so a renewal needs no restart. */
export async function listenForPage(
  settings: PageSettings,
  answerForPage: RequestListener,
  { timers, onFault, looks }: ListenerDeps,
): Promise<Outcome<PageListener>> {
  const answer: RequestListener = (...exchange) => void (looks?.answer(...exchange) || answerForPage(...exchange));
  const { listen, cert_file, key_file = '' } = settings;
  const readPair = async (cert: string) => ({ cert: await readPem(cert), key: await readPem(key_file) });
  try {
    const secure =
      cert_file === undefined
        ? null
        : process.getBuiltinModule('node:https').createServer({ ...LIMITS, ...(await readPair(cert_file)) }, answer);
    const server = secure ?? process.getBuiltinModule('node:http').createServer(LIMITS, answer);
    server.maxConnections = CONNECTIONS_LIMIT;
    if (looks !== undefined) server.on('upgrade', (request, socket, head) => looks.upgrade(request, socket, head));
    await once(server.listen({ ...listen }), 'listening');
    server.on('error', onFault);
    const rereading = new RoundLoop(timers, () => {
      if (cert_file === undefined) return null;
      readPair(cert_file)
        .then((pair) => secure?.setSecureContext(pair))
        .catch(onFault);
      return REREAD_MS;
    });
    if (secure !== null) rereading.runIn(REREAD_MS);
    const close = (): void => {
      void rereading.stop();
      server.close().closeAllConnections();
    };
    return ok({ origin: originOfSettings(settings), port: (server.address() as AddressInfo).port, close });
  } catch (error) {
    const reason = `The page is not served on port ${listen.port} of ${listen.host}: ${(error as Error).message}.`;
    return refused(refusal('page-listen-failed', reason));
  }
}
