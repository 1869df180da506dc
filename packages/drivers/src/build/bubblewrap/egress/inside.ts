import { fileURLToPath } from 'node:url';
import type { NetworkProfile } from '@idunn/config';
import { PLACES, type Shown } from '@idunn/system';

const PORT = 3_128;
const NODE = `${PLACES.egress}/node`;
const SOCKET = `${PLACES.egress}/socket`;

const fromSource = import.meta.url.endsWith('.ts');
const FORWARDER = fromSource ? 'forwarder.ts' : 'forwarder.js';

/** The extra mounts of a sandbox with a network: the egress socket, the forwarder and its Node. */
export const egressShown = (socket: string): readonly Shown[] => [
  { kind: 'read-only', source: process.execPath, destination: NODE },
  {
    kind: 'read-only',
    source: fileURLToPath(new URL(`./${FORWARDER}`, import.meta.url)),
    // This extension makes Node load the file as an ES module without a package.json.
    destination: `${PLACES.egress}/${fromSource ? 'forwarder.mts' : 'forwarder.mjs'}`,
  },
  { kind: 'read-only', source: socket, destination: SOCKET },
];

/** The command prefix that runs the step's program under the forwarder. */
export const throughEgress: readonly string[] = [
  NODE,
  `${PLACES.egress}/${fromSource ? 'forwarder.mts' : 'forwarder.mjs'}`,
  SOCKET,
  String(PORT),
];

const proxy = `http://127.0.0.1:${PORT}`;

/** The variables in which npm, pip, Go, cargo and curl look for their proxy. */
const EGRESS_ENVIRONMENT: Readonly<Record<string, string>> = {
  HTTP_PROXY: proxy,
  HTTPS_PROXY: proxy,
  http_proxy: proxy,
  https_proxy: proxy,
};

const JAVA_OPTIONS = [
  ...['http', 'https'].map((scheme) => `-D${scheme}.proxyHost=127.0.0.1 -D${scheme}.proxyPort=${PORT}`),
  '-Daether.connector.http.useSystemProperties=true',
].join(' ');

/**
 * The proxy variables of a step. A preview's recipe was written for a direct network and configures no proxy, so a
 * preview also gets the variables that Node, Yarn and Java read.
 */
export function egressEnvironment(
  { preview }: NetworkProfile,
  { JAVA_TOOL_OPTIONS: options = '' }: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  if (preview === undefined) return EGRESS_ENVIRONMENT;
  // Loopback bypasses the proxy, because a step's tests may start their own servers. The operator's `no_proxy` is
  // applied outside the sandbox, by Idunn's proxy.
  const direct = ['localhost', '127.0.0.1', '::1'].filter((name) => preview.mirrors.every(({ host }) => host !== name));
  return {
    ...EGRESS_ENVIRONMENT,
    ALL_PROXY: '',
    all_proxy: '',
    NO_PROXY: direct.join(),
    no_proxy: direct.join(),
    NODE_USE_ENV_PROXY: '1',
    YARN_HTTP_PROXY: proxy,
    YARN_HTTPS_PROXY: proxy,
    JAVA_TOOL_OPTIONS: `${options} ${JAVA_OPTIONS}`.trim(),
  };
}
