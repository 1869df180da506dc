import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer, request } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { ClusterFleet } from '../../../tests/cluster/lib/fleet.ts';
import { API_SERVER, clusterFile, HOST } from '../../../tests/cluster/lib/layout.ts';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';

export interface ApiBalancer {
  /** How often the API server has answered a watch with 410 Gone. */
  expired(): number;
  /** Breaks off the open watches, and lets new requests wait until `meanwhile` is done. */
  hold(meanwhile: () => Promise<void>): Promise<void>;
}

/** Puts a load balancer between the fleet and the API server. It changes no request and no answer. */
export async function addBalancer(scope: Scope, fleet: ClusterFleet): Promise<ApiBalancer> {
  const [cert, key] = [await readFile(clusterFile('api.crt')), await readFile(clusterFile('api.key'))];
  const watches = new Set<ServerResponse>();
  let [expired, held] = [0, Promise.resolve()];
  function pass(asked: IncomingMessage, answer: ServerResponse): void {
    const { url = '', method, headers } = asked;
    // Without `servername`, Node checks the certificate against the Host header of a probe.
    const onward = request(API_SERVER + url, { method, headers, ca: cert, servername: '', agent: false }, (said) => {
      answer.writeHead(said.statusCode ?? 502, said.headers).flushHeaders();
      said.on('error', () => answer.destroy()).pipe(answer);
      if (!url.includes('watch=')) return;
      watches.add(answer);
      said.on('data', (bytes: Buffer) => (expired += Number(bytes.includes('"code":410'))));
    });
    asked.pipe(onward.on('error', () => answer.destroy()));
    answer.on('close', () => onward.destroy());
  }
  const server = createServer({ cert, key }, (asked, answer) => void held.then(() => pass(asked, answer)));
  await once(server.listen(0, HOST), 'listening');
  scope.after(async () => server.close().closeAllConnections());
  const [file, { port }] = [join(fleet.directory, 'prod.kubeconfig'), server.address() as AddressInfo];
  await writeFile(file, (await readFile(file, 'utf8')).replace(API_SERVER, `https://${HOST}:${port}`));
  return {
    expired: () => expired,
    hold(meanwhile) {
      for (const watch of watches) watch.destroy();
      const done = meanwhile();
      held = done.catch(() => undefined);
      return done;
    },
  };
}
