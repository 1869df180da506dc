import { readFile, stat } from 'node:fs/promises';

const CERTIFICATE = /-----BEGIN ((?:TRUSTED )?CERTIFICATE)-----[\sA-Za-z\d+/=]+-----END \1-----/g;

/** Only the certificates of the file that `sslrootcert` names. Whoever sets the URL must not get other files by it. */
export async function readRootCertificates(file: string): Promise<Buffer> {
  const isFile = (await stat(file).catch(() => null))?.isFile();
  const found = isFile ? (await readFile(file, 'latin1')).match(CERTIFICATE) : null;
  return Buffer.from((found ?? []).map((one) => `${one}\n`).join(''));
}
