import { X509Certificate } from 'node:crypto';
import type { CertificateState } from '@idunn/authority';
import type { RouteContract } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { readPair } from '@idunn/router';
import type { Master } from './master.ts';
import { type HaproxyContext, linkOf } from './names.ts';

export interface LoadedCertificate {
  readonly state: CertificateState;
  /** True if the certificate's files now contain a different, usable pair. */
  readonly isRenewed: boolean;
}

/** The certificates in a worker's memory, compared with the current contents of their files. */
export async function certificatesOf(
  context: HaproxyContext,
  master: Master,
  worker: number,
  contracts: readonly RouteContract[],
): Promise<Outcome<readonly LoadedCertificate[]>> {
  const loaded: LoadedCertificate[] = [];
  for (const files of contracts.flatMap(({ tls }) => tls?.certificates ?? [])) {
    const description = await master.tell(worker, `show ssl cert ${linkOf(context, files).replaceAll(' ', '\\ ')}`);
    if (!description.ok) return description;
    const field = (name: string): string => new RegExp(`^${name}: (.*)$`, 'm').exec(description.value)?.[1] ?? '';
    const names = field('Subject Alternative Name')
      .split(', ')
      .flatMap((entry) => entry.split(/:(.*)/)[1] ?? []);
    const pair = await readPair(files);
    const fileFingerprint = pair.ok ? new X509Certificate(String(pair.value.credentials.cert)).fingerprint : null;
    const state = {
      file: files.certificate,
      names: names.length > 0 ? names : (/CN=([^/]+)/.exec(field('Subject'))?.slice(1) ?? []),
      validFromMs: Date.parse(field('notBefore')) || null,
      expiresAtMs: Date.parse(field('notAfter')) || null,
      problem: pair.ok ? null : pair.refusal.reason,
    };
    const loadedFingerprint = field('SHA1 FingerPrint');
    loaded.push({
      state,
      isRenewed:
        fileFingerprint !== null &&
        loadedFingerprint !== '' &&
        fileFingerprint.replaceAll(':', '') !== loadedFingerprint,
    });
  }
  return ok(loaded);
}
