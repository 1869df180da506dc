import { createPrivateKey, X509Certificate } from 'node:crypto';
import { constants } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { Socket } from 'node:net';
import type { SecureContext, SecureContextOptions } from 'node:tls';
import type { RouteTls } from '@idunn/config';
import { decodeText, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { LIMITS } from '../limits.ts';
import { placeholderCredentials } from './placeholder.ts';

/** Where a certificate with its chain, and its private key, are kept. */
export type PairFiles = RouteTls['certificates'][number];

export interface Pair {
  readonly credentials: SecureContextOptions;
  readonly context: SecureContext;
  /** Whether the certificate is for this host name. */
  readonly fits: (name: string) => boolean;
  /** The host names that the certificate lists. */
  readonly names: readonly string[];
  readonly fromMs: number;
  readonly untilMs: number;
}

/** Mode bits that let others read the key, or anyone but its owner write it. Such a key cannot be trusted. */
const TOO_OPEN = 0o026;

/**
 * Reads both files. A failure is refused as `route-certificate-unusable`, with a reason that never contains the key.
 */
export async function readPair(files: PairFiles): Promise<Outcome<Pair>> {
  const unusable = (because: string): Outcome<never> =>
    refused(
      refusal('route-certificate-unusable', `The certificate ${files.certificate} cannot be served: ${because}.`),
    );
  let cert: string | Buffer;
  let key: string | Buffer;
  try {
    cert = await contentOf(files.certificate, 0);
    key = await contentOf(files.key, TOO_OPEN);
  } catch (error) {
    return unusable((error as Error).message);
  }
  try {
    const x509 = new X509Certificate(cert);
    if (!x509.checkPrivateKey(createPrivateKey(key))) return unusable(`${files.key} is not its private key`);
    const credentials = { cert, key, minVersion: 'TLSv1.2' } as const;
    return ok({
      credentials,
      context: contextOf(credentials),
      fits: (name) => x509.checkHost(name) !== undefined,
      names: namesOf(x509),
      fromMs: Date.parse(x509.validFrom),
      untilMs: Date.parse(x509.validTo),
    });
  } catch (error) {
    return unusable(`it is not a PEM certificate and key (${(error as NodeJS.ErrnoException).code ?? 'unreadable'})`);
  }
}

export function placeholderPair(): Pair {
  const credentials = { ...placeholderCredentials(), minVersion: 'TLSv1.2' } as const;
  return { credentials, context: contextOf(credentials), fits: () => false, names: [], fromMs: 0, untilMs: 0 };
}

/**
 * A client's second ClientHello (RFC 8446, 4.1.4) is handled under the context that its server name selected. Node lets
 * a context choose a protocol only after a socket with ALPN was created from it. Without this dummy socket, such a
 * client would get no HTTP/2.
 */
export function contextOf(credentials: Pair['credentials']): Pair['context'] {
  const { createSecureContext, TLSSocket } = process.getBuiltinModule('node:tls');
  const secureContext = createSecureContext(credentials);
  new TLSSocket(new Socket(), { isServer: true, secureContext, ALPNProtocols: ['h2'] }).destroy();
  return secureContext;
}

/**
 * Decodes the file as text if possible. Otherwise returns the raw bytes, because notes around a PEM block may be in any
 * encoding.
 */
async function contentOf(path: string, forbidden: number): Promise<string | Buffer> {
  let file: FileHandle | undefined;
  try {
    file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
    const { mode, size } = await file.stat();
    if ((mode & forbidden) !== 0) {
      throw new Error(`others may read or change ${path} (mode ${(mode & 0o777).toString(8)}); make it 0600 or 0640`);
    }
    if (size > LIMITS.certificateFileBytes) throw new Error(`${path} has ${size} bytes`);
    const bytes = await file.readFile();
    const decoded = decodeText(bytes);
    return 'fault' in decoded ? bytes : decoded.text;
  } finally {
    await file?.close();
  }
}

function namesOf({ subjectAltName, subject }: X509Certificate): readonly string[] {
  const named = (subjectAltName ?? '').split(', ').flatMap((entry) => {
    const [kind, name] = entry.split(/:(.*)/s);
    return name !== undefined && (kind === 'DNS' || kind === 'IP Address') ? [name] : [];
  });
  return named.length > 0
    ? named
    : subject
        .split('\n')
        .filter((line) => line.startsWith('CN='))
        .map((line) => line.slice(3));
}
