import { createPrivateKey, X509Certificate } from 'node:crypto';
import { dirname, join } from 'node:path';
import { replaceFile } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { acmeDirectory, acmeFiles } from '@idunn/router';
import { makeDirectory, namesIn, readIfThere } from '@idunn/system/files';
import { z } from 'zod';
import { type IssuedCertificate, type NameRecord, ORDER_FAULTS, type OrderFailure } from './model.ts';

const challenge = z.enum(['http-01', 'tls-alpn-01']);
const originSchema = z.object({ directory: z.string(), challenge, atMs: z.number() });
const dnsOriginSchema = originSchema.extend({ challenge: z.literal('dns-01') });
const failureSchema = z.object({
  code: z.enum(ORDER_FAULTS),
  reason: z.string(),
  notBeforeMs: z.number().nullable(),
  directory: z.string(),
  atMs: z.number(),
  count: z.int().min(1),
});
const openOrderSchema = z.object({ directory: z.string(), url: z.string(), key: z.string(), challenge });

/** An order that was placed and whose certificate is not stored yet. */
export type OpenOrder = z.infer<typeof openOrderSchema>;

/** Distinguishes a full or damaged disk from a failure of the CA. */
export class NotStored extends Error {}

/** The files of ACME in a state directory. Each is replaced whole, and only the daemon's user can read it. */
export class AcmeStore {
  readonly #state: string;

  constructor(state: string) {
    this.#state = state;
  }

  get accountKey(): string {
    return join(dirname(acmeDirectory(this.#state)), 'account.key');
  }

  filesOf(name: string): Readonly<Record<'certificate' | 'challenge' | 'order' | 'failure', string>> {
    const directory = join(acmeDirectory(this.#state), name);
    const own = { order: join(directory, 'order.json'), failure: join(directory, 'failure.json') };
    return { ...acmeFiles(this.#state, name), ...own };
  }

  names(): Promise<readonly string[]> {
    return namesIn(acmeDirectory(this.#state));
  }

  /** A damaged file counts as missing. One that cannot be read throws: it may be a good certificate (I10). */
  async read(name: string): Promise<NameRecord> {
    const files = this.filesOf(name);
    const certificate = certificateIn(files.certificate, name, await readIfThere(files.certificate));
    const failure = parsed(failureSchema, await readIfThere(files.failure));
    const isOver = failure !== null && failure.atMs < ((certificate?.origin ?? certificate?.dnsOrigin)?.atMs ?? 0);
    const openOrder = (await this.openOrder(name))?.directory ?? null;
    return { certificate, failure: isOver ? null : failure, openOrder };
  }

  /** The name's unfinished order. `null` if there is none, or if its certificate is stored already. */
  async openOrder(name: string): Promise<OpenOrder | null> {
    const files = this.filesOf(name);
    const order = parsed(openOrderSchema, await readIfThere(files.order));
    return order === null || (await readIfThere(files.certificate))?.includes(order.key) === true ? null : order;
  }

  noteFailure(name: string, failure: OrderFailure): Promise<void> {
    return this.write(this.filesOf(name).failure, JSON.stringify(failure));
  }

  async write(file: string, text: string): Promise<void> {
    const written = await makeDirectory(dirname(file)).then(
      () => replaceFile(file, text),
      (error: unknown) => ({ kind: 'failed', because: String(error) }) as const,
    );
    if (written.kind === 'failed') throw new NotStored(`${file} could not be written: ${written.because}`);
  }

  async remove(name: string): Promise<void> {
    await removeTree(join(acmeDirectory(this.#state), name));
  }
}

/** The origin is stored in the first line, which PEM readers skip. So it is replaced together with the certificate. */
export const certificateText = (
  origin: NonNullable<IssuedCertificate['origin' | 'dnsOrigin']>,
  key: string,
  chain: string,
): string => `# ${JSON.stringify(origin)}\n${key}${chain}`;

/** `null` unless the text holds a certificate for the name, with its key. */
export function certificateIn(file: string, name: string, text: string | null): IssuedCertificate | null {
  if (text === null) return null;
  try {
    const x509 = new X509Certificate(text);
    const host = name.replace('*', 'any-label');
    if (x509.checkHost(host) === undefined || !x509.checkPrivateKey(createPrivateKey(text))) return null;
    const firstLine = /^# (.*)/.exec(text)?.[1] ?? null;
    const dnsOrigin = parsed(dnsOriginSchema, firstLine);
    return {
      file,
      serial: x509.serialNumber,
      validFromMs: Date.parse(x509.validFrom),
      expiresAtMs: Date.parse(x509.validTo),
      origin: parsed(originSchema, firstLine),
      ...(dnsOrigin && { dnsOrigin }),
    };
  } catch {
    return null;
  }
}

function parsed<T>(schema: z.ZodType<T>, text: string | null): T | null {
  try {
    return text === null ? null : schema.parse(JSON.parse(text));
  } catch {
    return null;
  }
}
