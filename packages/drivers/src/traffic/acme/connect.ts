import { X509Certificate } from 'node:crypto';
import { Agent } from 'node:https';
import { getCACertificates } from 'node:tls';
import type { AcmeAuthority } from '@idunn/config';
import { type Clock, pause, readTextFile, type Timers } from '@idunn/kernel';
import { readIfThere } from '@idunn/system/files';
import acme, { type Client } from 'acme-client';
import { busyWaitMs, errorOfAnswer, OrderError, problemOf, retryAfterMs } from './problems.ts';
import type { AcmeStore } from './store.ts';

const REQUEST_MS = 30_000;
const ANSWER_LIMIT_BYTES = 1_048_576;
const POLL = { firstMs: 250, longestMs: 4_000 };
/** One order's retry budget for a busy authority. The waits leave half of the order's time limit for the work. */
const PATIENCE = { repeats: 8, waitMs: 90_000 };

export interface AcmeSession {
  readonly client: Client;
  /** Polls until the result is `done`, honouring the CA's Retry-After. The process's time limit bounds the polling. */
  readonly poll: <T>(read: () => Promise<T>, done: (seen: T) => boolean) => Promise<T>;
}

export const freshKey = async (): Promise<string> => (await acme.crypto.createPrivateEcdsaKey()).toString();

/** Signs in at the CA; the account is made on first use. It configures the library for the whole process. */
export async function connect(
  { directory, contact, caFile }: AcmeAuthority,
  store: AcmeStore,
  clock: Clock,
  timers: Timers,
): Promise<AcmeSession> {
  const { defaults, interceptors } = acme.axios;
  Object.assign(defaults, { timeout: REQUEST_MS, maxContentLength: ANSWER_LIMIT_BYTES, maxRedirects: 0, proxy: false });
  // Node's own list lacks the authorities that an administrator has added to the machine.
  const ca =
    caFile === null ? [...getCACertificates('default'), ...getCACertificates('system')] : await trusted(caFile);
  defaults.httpsAgent = new Agent({ keepAlive: true, ca });
  // Replace the library's interceptors, which would sleep through a Retry-After of days and drop a problem's type.
  interceptors.request.clear();
  interceptors.response.clear();
  let notBeforeMs: number | null = null;
  const left = { ...PATIENCE };
  interceptors.response.use(async (answer) => {
    const { status, data, headers } = answer;
    notBeforeMs = retryAfterMs(headers['retry-after'], clock.wallMs());
    if (status < 400 || problemOf(data).type === 'badNonce') return answer;
    const waitMs = busyWaitMs(status, data, headers['retry-after'], clock.wallMs());
    if (waitMs === null || waitMs > left.waitMs || left.repeats === 0) {
      throw errorOfAnswer(status, data, headers['retry-after'], clock.wallMs());
    }
    left.repeats -= 1;
    left.waitMs -= waitMs;
    await pause(timers, waitMs);
    // If the CA has already seen the request's nonce, it answers badNonce, and the library signs again.
    return acme.axios.request(answer.config);
  });
  let accountKey = await readIfThere(store.accountKey);
  if (accountKey === null) {
    accountKey = await freshKey();
    await store.write(store.accountKey, accountKey);
  }
  const client = new acme.Client({ directoryUrl: directory, accountKey: checked(accountKey, store.accountKey) });
  await client.createAccount({ termsOfServiceAgreed: true, contact: contact === null ? [] : [`mailto:${contact}`] });
  return {
    client,
    async poll(read, done) {
      for (let waitMs = POLL.firstMs; ; waitMs = Math.min(2 * waitMs, POLL.longestMs)) {
        const seen = await read();
        if (done(seen)) return seen;
        const askedMs = (notBeforeMs ?? 0) - clock.wallMs();
        await pause(timers, Math.max(waitMs, askedMs));
      }
    },
  };
}

function checked(key: string, file: string): string {
  try {
    acme.crypto.getJwk(key);
    return key;
  } catch {
    throw new OrderError('certificate-not-stored', `${file} holds no key; delete it, and a new account is made.`);
  }
}

async function trusted(file: string): Promise<string> {
  const read = await readTextFile(file);
  const unusable = (because: string): OrderError =>
    new OrderError('certificate-authority-unreachable', `acme.ca_file ${file} cannot be used: ${because}.`);
  if (read === null) throw unusable('it does not exist');
  if ('fault' in read) throw unusable(read.fault.because);
  try {
    void new X509Certificate(read.text);
  } catch {
    throw unusable('it holds no PEM certificate');
  }
  return read.text;
}
