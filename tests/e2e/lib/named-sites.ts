import { realpathSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';
import type { CertificateAnswer } from '@idunn/client';
import { addAttended } from './attended.ts';
import type { Fleet } from './fleet.ts';

/** The two addresses that a fleet's named sites share. */
export const sitePorts = (fleet: Fleet): { readonly tlsPort: number; readonly httpPort: number } => {
  const tlsPort = Number(new URL(fleet.url).port) + 17;
  return { tlsPort, httpPort: tlsPort + 1 };
};

/** A target that answers its own name, under host names with certificates by ACME. */
export function addSite(
  fleet: Fleet,
  target: string,
  names: readonly string[],
  redirects: boolean,
  more = '',
): Promise<void> {
  const { tlsPort, httpPort } = sitePorts(fleet);
  const serve = `require('node:http').createServer((_, answer) => answer.end('${target}'))`;
  return addAttended(fleet, {
    target,
    files: { 'main.cjs': `${serve}.listen(Number(process.argv[2]), '127.0.0.1');\n` },
    service:
      'path = "main.cjs"\ninterpreter = "node"\nargs = [{ slot = "endpoint-port" }]\nprotocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/"\ninterval_ms = 1_000\ntimeout_ms = 5_000\nfreshness_ms = 30_000',
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port: tlsPort,
    route: `names = ${JSON.stringify(names)}\n${more}\n${redirects ? `redirect = { port = ${httpPort} }` : ''}`,
    binding: '\n[route.tls]\nacme = true\n',
  });
}

export interface SiteAnswer {
  readonly status: number;
  readonly body: string;
  readonly serial: string;
}

const contexts = new Map<string, SecureContext>();

/** Making a context costs more than a handshake. */
function trusting(root: string): SecureContext {
  const context = contexts.get(root) ?? createSecureContext({ ca: root });
  contexts.set(root, context);
  return context;
}

/** A request on a new connection, whose certificate must be for the name and chain to `root`. */
export function visit(fleet: Fleet, name: string, root: string, host = name, auth?: string): Promise<SiteAnswer> {
  return new Promise((resolve, reject) => {
    const agent = new Agent({ secureContext: trusting(root), maxCachedSessions: 0 });
    const place = { host: '127.0.0.1', port: sitePorts(fleet).tlsPort, servername: name, headers: { Host: host } };
    request({ ...place, auth, agent, signal: AbortSignal.timeout(15_000) }, (answer) => {
      const serial = (answer.socket as TLSSocket).getPeerX509Certificate()?.serialNumber ?? '';
      const status = answer.statusCode ?? 0;
      answer.toArray().then((chunks) => resolve({ status, body: Buffer.concat(chunks).toString(), serial }), reject);
    })
      .once('error', reject)
      .end();
  });
}

export async function certificateOf(fleet: Fleet, name: string): Promise<CertificateAnswer | undefined> {
  const listed = await fleet.client.certificates();
  if (!listed.ok) throw new Error(listed.refusal.reason);
  return listed.value.certificates.find((one) => one.name === name);
}

/** The details of the open incidents of failed orders. */
export async function orderIncidents(fleet: Fleet): Promise<readonly string[]> {
  const open = await fleet.client.incidents();
  if (!open.ok) throw new Error(open.refusal.reason);
  return open.value.incidents.flatMap(({ code, detail }) => (code === 'certificate-order-failed' ? [detail] : []));
}
