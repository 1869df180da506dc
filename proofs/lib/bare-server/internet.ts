import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import * as http from 'node:http';
import * as https from 'node:https';
import { join } from 'node:path';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import type { Pebble } from '../../../tests/e2e/lib/pebble.ts';

const AUTHORITY = 'acme-v02.api.letsencrypt.org';
const REGISTRIES = ['deb.debian.org', 'pypi.org', 'files.pythonhosted.org', 'conda.anaconda.org'];

export interface Internet {
  /** A line for the server's /etc/hosts. */
  readonly hosts: string;
  /** The certificate that the server must trust. */
  readonly certificate: string;
}

/**
 * All that the server can reach, at this machine's address in their private network: the registries of Debian,
 * Python and conda-forge, and any Pebble under the name of Let's Encrypt. So Idunn runs with its defaults.
 */
export async function serveInternet(
  scope: Pick<Scope, 'after'>,
  address: string,
  pebble: Pebble | null,
  work: string,
): Promise<Internet> {
  const names = [...(pebble === null ? [] : [AUTHORITY]), ...REGISTRIES];
  const [key, cert] = [join(work, 'internet.key'), join(work, 'internet.pem')];
  const subject = ['-subj', '/CN=Internet', '-addext', `subjectAltName=${names.map((name) => `DNS:${name}`).join()}`];
  const fresh = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', key];
  execFileSync('openssl', ['req', '-x509', ...fresh, ...subject, '-out', cert, '-days', '2'], { stdio: 'ignore' });
  const forward = (send: typeof https.request) => (request: http.IncomingMessage, response: http.ServerResponse) => {
    const { method, headers, url = '/' } = request;
    const host = headers.host ?? '';
    if (!names.includes(host)) return void response.writeHead(404).end();
    const authority = pebble !== null && host === AUTHORITY && toPebble(pebble, url);
    const onward = send({ host, path: url, method, headers, ...authority }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
    );
    request.pipe(onward).on('error', () => response.destroy());
  };
  const servers = [
    http.createServer(forward(http.request)).listen(80, address),
    https
      .createServer({ key: readFileSync(key), cert: readFileSync(cert) }, forward(https.request))
      .listen(443, address),
  ];
  scope.after(async () => servers.forEach((server) => server.close().closeAllConnections()));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  return { hosts: `${address} ${names.join(' ')}`, certificate: readFileSync(cert, 'utf8') };
}

/** Pebble builds its URLs from `Host`, so they lead to this machine too. */
function toPebble({ directory, caFile }: Pebble, url: string): https.RequestOptions {
  const { hostname, port } = new URL(directory);
  return { hostname, port, servername: '', ca: readFileSync(caFile), path: url.replace(/^\/directory$/, '/dir') };
}
