import { readFileSync } from 'node:fs';
import { type IncomingMessage, request } from 'node:http';
import type { Machine } from '@idunn/workload/attending';
import { type Address, connectTo } from '../probes/address.ts';
import type { PageContent } from './content.ts';

/** Only this much of a response is read, so that a large download does not delay the replay. */
const BODY_BYTES = 1_048_576;
/** A response that sent data within this time before its timeout counts as a stream, not as a hang. */
const FLOWING_MS = 2_000;
const LOCATION_CHARACTERS = 200;

export interface PageRequest {
  readonly method: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
  readonly isPrivate?: true | undefined;
  /** See `followOrderSchema`. */
  readonly follow?: { readonly skipped: readonly string[]; readonly patienceMs: number } | undefined;
}

export interface PageResponse {
  readonly status: number | null;
  /** `null` if the page works. */
  readonly fault: 'error' | 'hang' | 'drop' | null;
  readonly location: string | null;
  /** True if the program tried and failed to open a connection during the request. */
  readonly neededNetwork: boolean;
  /** The size of the body, up to `BODY_BYTES`. */
  readonly bytes?: number;
  readonly mediaType?: string;
  /** For a private request that worked: the response to the same request without its credentials. */
  readonly withoutLogin?: { readonly status: number | null; readonly bytes: number };
}

/** Sends one request on a connection of its own. Follows no redirect. `read` gets what no result may hold. */
export function askPage(
  page: PageRequest,
  at: Address,
  machine: Machine,
  read?: (content: PageContent) => void,
): Promise<PageResponse> {
  const { method, path, headers, timeoutMs } = page;
  const refusedBefore = refusedConnections();
  return new Promise((resolve) => {
    let response: IncomingMessage | undefined;
    let [bytes, dataAtMs] = [0, Number.NEGATIVE_INFINITY];
    const chunks: Buffer[] = [];
    const socket = connectTo(at);
    const isFlowing = (): boolean => machine.monotonicMs() - dataAtMs < FLOWING_MS;
    const withdraw = machine.after(timeoutMs, () => finish(isFlowing() ? null : 'hang'));
    const finish = (fault: PageResponse['fault']): void => {
      withdraw();
      socket.destroy();
      if (response !== undefined) read?.({ headers: response.headers, body: Buffer.concat(chunks) });
      const status = response?.statusCode ?? null;
      resolve({
        status,
        fault: (status ?? 0) >= 500 ? 'error' : fault,
        location: response?.headers.location?.slice(0, LOCATION_CHARACTERS) ?? null,
        neededNetwork: refusedConnections() > refusedBefore,
        bytes,
        mediaType: response?.headers['content-type']?.split(';', 1)[0]?.trim().toLowerCase().slice(0, 100) ?? '',
      });
    };
    const receive = (begun: IncomingMessage): void => {
      response = begun;
      begun.on('error', () => finish('drop')).on('end', () => finish(null));
      begun.on('data', (chunk: Buffer) => {
        if (read !== undefined) chunks.push(chunk);
        [bytes, dataAtMs] = [bytes + chunk.length, machine.monotonicMs()];
        if (bytes >= BODY_BYTES) finish(null);
      });
      if (begun.headers['content-type']?.startsWith('text/event-stream')) finish(null);
    };
    request({
      method,
      path,
      headers,
      createConnection: () => socket,
      insecureHTTPParser: true,
      maxHeaderSize: BODY_BYTES,
    })
      .on('error', () => finish('drop'))
      .on('response', receive)
      .end();
  });
}

/**
 * Sums the kernel's counts of packets without a route or a listener. A rehearsal has its own network namespace, so the
 * counts include no other programs.
 */
function refusedConnections(): number {
  try {
    const words = readFileSync('/proc/net/snmp', 'utf8')
      .split('\n')
      .map((line) => line.split(' '));
    const countOf = (name: string): number => {
      const row = words.findIndex((names) => names.includes(name));
      return Number(words[row + 1]?.[words[row]?.indexOf(name) ?? 0]);
    };
    return countOf('OutNoRoutes') + countOf('AttemptFails') + countOf('NoPorts');
  } catch {
    // A sandbox such as gVisor may lack the file.
    return 0;
  }
}
