import { redactorOf, redactText } from '../../../runtime/activations/log-file.ts';
import { errorOfAnswer, OrderError, problemOf } from '../problems.ts';

/** lego 4 begins each message with the date, and its last one may have several lines. lego 5 prints JSON lines. */
function lastMessage(output: string): string {
  const error = /"error":("(?:[^"\\]|\\.)*")\}\s*$/.exec(output)?.[1];
  if (error !== undefined) return String(JSON.parse(error));
  return output.split(/^\d{4}\/\d\d\/\d\d [\d:]{8} /m).at(-1) ?? '';
}

/** Turns lego's output into an error. It is redacted, because a provider may repeat the credentials in it (F30). */
export function errorOfLego(output: string, credentials: Readonly<Record<string, string>>, nowMs: number): OrderError {
  const secrets = Object.entries(credentials).map(([name, value]) => ({ name, bytes: Buffer.from(value) }));
  const message = redactText(redactorOf(secrets), lastMessage(output)).replaceAll(/(https?:[^\s?]+)\?[^\s"]+/g, '$1');
  const limit = /acme: error: 429 .*:rateLimited :: (.*)/.exec(message)?.[1];
  if (limit !== undefined) {
    const until = /retry after (\d{4}-[\d-]+ [\d:]+ UTC)/.exec(limit)?.[1];
    return errorOfAnswer(429, { detail: limit }, until, nowMs);
  }
  const ofProvider = /error presenting token[^:]*: (.*)/s.exec(message)?.[1];
  if (ofProvider !== undefined) {
    const reason = `The DNS provider did not add the TXT record: ${problemOf({ detail: ofProvider }).detail}.`;
    return new OrderError('certificate-refused', reason);
  }
  // Drop lego's opening words, which only say that the order failed.
  const { detail } = problemOf({ detail: message.replace(/^.*one or more domains had a problem:/s, '') });
  const hint = detail.includes('unrecognized DNS provider')
    ? ' Check its code. Debian’s lego lacks many providers; without acme.lego in fleet.toml, Idunn gets a full one.'
    : '';
  const isOutage = /get directory at|acme: error: 5\d\d/.test(detail);
  const code = isOutage ? 'certificate-authority-unreachable' : 'certificate-refused';
  return new OrderError(code, `lego, which orders the certificate, reports: ${detail}.${hint}`);
}
