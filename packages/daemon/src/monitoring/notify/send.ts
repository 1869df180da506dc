import { once } from 'node:events';
import { type IncomingMessage, request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';
import { Socket } from 'node:net';
import { type ChannelAddress, explained, isLoopback, loginOf } from './address.ts';
import { fitted, type LinkedMessage, paragraphs } from './message.ts';
import { DeliveryError } from './notifier.ts';
import { judgeAnswer, requestOf } from './services.ts';

const ANSWER_LIMIT = 8_192;
const MAIL_LIMIT_BYTES = 32_768;

/** Sends one message, and returns what came back. Follows no redirect, which would carry the secret elsewhere. */
export async function send(
  to: ChannelAddress,
  message: LinkedMessage,
  nowMs: number,
  signal: AbortSignal,
): Promise<string> {
  if (to.kind === 'mail') return sendMail(to, message, signal);
  const { url, headers, body } = requestOf(to, message);
  const method = body === null ? 'GET' : 'POST';
  const options = { method, headers: { ...headers, 'user-agent': 'Idunn' }, agent: false, signal };
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    (url.protocol === 'https:' ? requestHttps : requestHttp)(url, options, resolve)
      .on('error', (error) => reject(explained(error)))
      .end(body);
  });

  let text = '';
  for await (const chunk of answer.setEncoding('utf8')) {
    text += chunk;
    if (text.length > ANSWER_LIMIT) break;
  }
  return judgeAnswer(to, { status: answer.statusCode ?? 0, headers: answer.headers, body: text }, nowMs);
}

async function sendMail({ url: address, to, from }: ChannelAddress, message: LinkedMessage, signal: AbortSignal) {
  const { createTransport } = await import('nodemailer');
  const url = new URL(address);
  const login = url.username === '' ? null : loginOf(url);
  const secure = url.protocol === 'smtps:' || url.port === '465';

  // Nodemailer takes no abort signal. It gets a socket from here, so that an abort can destroy the connection.
  const socket = new Socket();
  const transport = createTransport({
    socket,
    host: url.hostname.replaceAll(/[[\]]/g, ''),
    port: Number(url.port) || (secure ? 465 : login === null ? 25 : 587),
    secure,
    // Require TLS if a password crosses a network. Skip TLS on loopback, where a relay rarely has a valid certificate.
    requireTLS: login !== null && !isLoopback(url),
    ignoreTLS: isLoopback(url),
    ...(login !== null && { auth: login }),
  });

  const { title: subject, detail, link, footer } = fitted(message, MAIL_LIMIT_BYTES);
  const text = paragraphs(detail, link, footer);
  const mail = { from: { name: 'Idunn', address: from ?? '' }, to: [...to], subject, text };
  try {
    signal.throwIfAborted();
    const sending = transport.sendMail({ ...mail, headers: { 'Auto-Submitted': 'auto-generated' } });
    const sent = await Promise.race([sending, once(signal, 'abort').then(() => Promise.reject(signal.reason))]);
    // Never retry, because the other recipients would get the mail again.
    if (sent.rejected.length > 0) throw new DeliveryError(`the server refused ${sent.rejected.join(', ')}`, 'never');
    return `SMTP ${sent.response}`;
  } catch (error) {
    const { responseCode = 0, message: text } = error as Error & { responseCode?: number };
    throw responseCode >= 500 ? new DeliveryError(text, 'never') : error;
  } finally {
    socket.destroy();
  }
}
