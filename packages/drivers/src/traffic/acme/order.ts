import { X509Certificate } from 'node:crypto';
import type { Clock, Timers } from '@idunn/kernel';
import type { PendingChallenge } from '@idunn/router';
import { unlinkIfThere } from '@idunn/system/files';
import acme, { type Authorization, type Client, type Order } from 'acme-client';
import { type AcmeSession, connect, freshKey } from './connect.ts';
import type { CertificateOrder, ChallengeType } from './model.ts';
import { causeOf, OrderError, problemOf, validationText } from './problems.ts';
import { AcmeStore, certificateIn, certificateText, type OpenOrder } from './store.ts';

/** Maximum length of a common name (RFC 5280, A.1). */
const COMMON_NAME_LIMIT = 64;
/** Problems with the name itself, which another challenge type cannot fix. */
const OF_THE_NAME = new Set(['dns', 'caa']);

interface Work extends AcmeSession {
  readonly asked: CertificateOrder;
  readonly store: AcmeStore;
  readonly clock: Clock;
}

/**
 * Obtains and stores the certificate of one name (RFC 8555, 7.4), or throws. The order and its key are durable before
 * anything is issued, so the next run completes an interrupted order and places no second one (I6).
 */
export async function obtain(asked: CertificateOrder, clock: Clock, timers: Timers): Promise<void> {
  const store = new AcmeStore(asked.state);
  const work = { ...(await connect(asked.authority, store, clock, timers)), asked, store, clock };
  const files = store.filesOf(asked.name);
  let resumed = await resume(work);
  const failed: string[] = [];
  for (const challenge of new Set([...(resumed === null ? [] : [resumed.open.challenge]), ...asked.challenges])) {
    const { open, order } = resumed ?? (await place(work, challenge));
    resumed = null;
    const invalid = await validate(work, order, challenge);
    await unlinkIfThere(files.challenge);
    if (invalid === null) {
      await collect(work, open, order);
      for (const file of [files.failure, files.order]) await unlinkIfThere(file);
      return;
    }
    await unlinkIfThere(files.order);
    failed.push(validationText(asked.name, challenge, invalid.problem));
    if (OF_THE_NAME.has(causeOf(invalid.problem))) break;
  }
  throw new OrderError('certificate-name-unproven', failed.join(' '));
}

interface Placed {
  readonly open: OpenOrder;
  readonly order: Order;
}

async function resume({ client, store, asked }: Work): Promise<Placed | null> {
  const open = await store.openOrder(asked.name);
  if (open?.directory !== asked.authority.directory) return null;
  try {
    const order = await client.getOrder({ url: open.url } as Order);
    return order.status === 'invalid' ? null : { open, order };
  } catch (error) {
    // The authority no longer knows the order.
    if (error instanceof OrderError && error.fault.code === 'certificate-refused') return null;
    throw error;
  }
}

async function place({ client, store, asked }: Work, challenge: ChallengeType): Promise<Placed> {
  const order = await client.createOrder({ identifiers: [{ type: 'dns', value: asked.name }] });
  const open = { directory: asked.authority.directory, url: order.url, key: await freshKey(), challenge };
  await store.write(store.filesOf(asked.name).order, JSON.stringify(open));
  return { open, order };
}

/** Returns `null` once the CA has validated the name. */
async function validate(work: Work, order: Order, type: ChallengeType): Promise<{ readonly problem: unknown } | null> {
  const { client, store, asked, poll } = work;
  const read = async (): Promise<Authorization | undefined> => (await client.getAuthorizations(order))[0];
  let authorization = order.status === 'pending' ? await read() : undefined;
  if (authorization?.status === 'pending') {
    const challenge = authorization.challenges.find((offered) => (offered.type as string) === type);
    if (challenge === undefined) return { problem: { detail: 'the authority does not offer this challenge' } };
    const pending = await answerTo(client, authorization, challenge);
    await store.write(store.filesOf(asked.name).challenge, JSON.stringify(pending));
    if (challenge.status === 'pending') await client.completeChallenge(challenge);
    authorization = await poll(read, (now) => now?.status !== 'pending');
  }
  if (authorization === undefined || authorization.status === 'valid') return null;
  return { problem: authorization.challenges.find(({ error }) => error !== undefined)?.error };
}

async function answerTo(
  client: Client,
  authorization: Authorization,
  challenge: Authorization['challenges'][number],
): Promise<PendingChallenge> {
  const answer = await client.getChallengeKeyAuthorization(challenge);
  if (challenge.type === 'http-01') return { type: 'http-01', token: challenge.token, answer };
  const [key, cert] = await acme.crypto.createAlpnCertificate(authorization, answer, await freshKey());
  return { type: 'tls-alpn-01', cert: cert.toString(), key: key.toString() };
}

async function collect({ client, store, asked, clock, poll }: Work, open: OpenOrder, placed: Order): Promise<void> {
  const { name } = asked;
  const files = store.filesOf(name);
  const settled = (): Promise<Order> =>
    poll(
      () => client.getOrder(placed),
      ({ status }) => status !== 'pending' && status !== 'processing',
    );
  const refuse = async (reason: string): Promise<never> => {
    await unlinkIfThere(files.order);
    throw new OrderError('certificate-refused', reason);
  };
  let order = await settled();
  if (order.status === 'ready') {
    const subject = name.length <= COMMON_NAME_LIMIT ? { commonName: name } : {};
    const [, request] = await acme.crypto.createCsr({ ...subject, altNames: [name] }, open.key);
    await client.finalizeOrder(order, request).catch(async (error: unknown) => {
      // A busy authority may have accepted the request although its response failed. It then refuses the retry.
      const isRefused = error instanceof OrderError && error.fault.code === 'certificate-refused';
      if (!isRefused || (await settled()).status !== 'valid') throw error;
    });
    order = await settled();
  }
  if (order.status !== 'valid') return refuse(`The order is ${order.status}: ${problemOf(order.error).detail}.`);
  const chain = await client.getCertificate(order);
  const atMs = clock.wallMs();
  const text = certificateText({ directory: open.directory, challenge: open.challenge, atMs }, open.key, chain);
  const issued = certificateIn(files.certificate, name, text);
  if (issued === null) return refuse(`The authority sent no certificate for ${name} and its key.`);
  if (issued.expiresAtMs <= atMs) {
    return refuse(`The new certificate expired on ${new X509Certificate(chain).validTo}; check this machine's clock.`);
  }
  await store.write(files.certificate, text);
}
