import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type Agent, get } from 'node:http';
import { text } from 'node:stream/consumers';
import { freePort } from '@idunn/router/testing';
import type { Scope } from '../../e2e/lib/fleet.ts';
import { eventually } from './admin.ts';
import { clusterFile } from './layout.ts';
import type { TestNamespace } from './namespace.ts';

export interface VisitOptions {
  /** The Host header, for an Ingress. */
  readonly host?: string;
  /** Without one, the request has a connection of its own. */
  readonly agent?: Agent;
  /** Chooses the source port of a new connection. */
  readonly nextPort?: () => number;
  readonly timeoutMs?: number;
}

/** One GET. Without an answer `status` is 0, and `body` says why. */
export function visit(url: string, options: VisitOptions = {}): Promise<{ status: number; body: string }> {
  const { host, agent = false, timeoutMs = 10_000 } = options;
  return new Promise((resolve) => {
    const fail = (error: unknown): void => resolve({ status: 0, body: String(error) });
    get(
      url,
      {
        agent,
        localPort: options.nextPort?.(),
        headers: host === undefined ? {} : { host },
        signal: AbortSignal.timeout(timeoutMs),
      },
      (answer) => {
        text(answer).then((body) => resolve({ status: answer.statusCode ?? 0, body }), fail);
      },
    ).on('error', fail);
  });
}

/** Starts Traefik with its default settings for the Ingresses of one namespace. Returns its URL. */
export async function startTraefik(scope: Pick<Scope, 'after'>, { name }: TestNamespace): Promise<string> {
  const address = `127.0.0.1:${await freePort()}`;
  const words = [
    '--global.checknewversion=false',
    `--entrypoints.web.address=${address}`,
    `--providers.kubernetesingress.namespaces=${name}`,
  ];
  const env = { KUBECONFIG: clusterFile('kubeconfig') };
  const child = spawn('setpriv', ['--pdeathsig', 'KILL', clusterFile('bin/traefik'), ...words], {
    env,
    stdio: 'ignore',
  });
  const ended = once(child, 'exit');
  scope.after(async () => void (child.kill('SIGKILL'), await ended));
  await eventually(
    () => visit(`http://${address}`),
    ({ status }) => status !== 0 || child.exitCode !== null,
  );
  if (child.exitCode !== null) throw new Error(`Traefik ended with ${child.exitCode}.`);
  return `http://${address}`;
}
