import { readFile } from 'node:fs/promises';
import { request as http, type IncomingMessage } from 'node:http';
import { request as https, type RequestOptions } from 'node:https';
import { text } from 'node:stream/consumers';
import type { NomadSettings } from '@idunn/config';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { readSecretFile } from '@idunn/kernel/ownership';
import type { ZodType } from 'zod';

const ANSWER_MS = 10_000;
/** How long Nomad may delay its answer to a blocking query. Nomad adds up to a sixteenth to this time. */
const BLOCK_MS = 60_000;

export interface NomadAsk {
  readonly method?: 'POST' | 'DELETE';
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: unknown;
  /** Makes it a blocking query: it is answered once Nomad's state is past the index. */
  readonly after?: { readonly index: string; readonly signal: AbortSignal };
}

export interface NomadAnswer<Value> {
  /** `null` if the object does not exist in Nomad. */
  readonly value: Value | null;
  readonly index: string;
}

/** Sends one request. The token and certificates are read each time, so they can be renewed while the daemon runs. */
export async function askNomad<Value>(
  settings: NomadSettings,
  path: string,
  shape: ZodType<Value>,
  { method, query, body, after }: NomadAsk = {},
): Promise<Outcome<NomadAnswer<Value>>> {
  const { address, namespace } = settings;
  const url = new URL(`/v1/${path}`, address);
  const blocking = after === undefined ? {} : { index: after.index, wait: `${BLOCK_MS}ms` };
  url.search = String(new URLSearchParams({ namespace, ...query, ...blocking }));
  const timeout = AbortSignal.timeout(after === undefined ? ANSWER_MS : BLOCK_MS + ANSWER_MS);
  const signal = after === undefined ? timeout : AbortSignal.any([timeout, after.signal]);

  try {
    const credentials = await credentialsOf(settings);
    if (!credentials.ok) return credentials;
    const options = { ...credentials.value, method: method ?? 'GET', signal, agent: false };
    const answer = await new Promise<IncomingMessage>((resolve, reject) => {
      (url.protocol === 'https:' ? https : http)(url, options, resolve)
        .on('error', reject)
        .end(body === undefined ? undefined : JSON.stringify(body));
    });

    const [status, responseText] = [answer.statusCode ?? 0, await text(answer)];
    const index = String(answer.headers['x-nomad-index'] ?? 0);
    if (status === 200) return ok({ value: shape.parse(JSON.parse(responseText)), index });
    // Any web server can return 404. Only Nomad's own is evidence of absence (I10).
    if (status === 404 && answer.headers['x-nomad-index'] !== undefined) return ok({ value: null, index });
    const reason = `${status} ${responseText.replace(/\s+/g, ' ').trim().slice(0, 500)}`;
    return refused(refusal('nomad-request-refused', `Nomad at ${address} answers ${url.pathname} with ${reason}.`));
  } catch (error) {
    const because = timeout.aborted ? 'the time ran out' : messageOf(error).replace(/\s+/g, ' ').slice(0, 300);
    return refused(refusal('manager-unreachable', `Nomad at ${address} gives no usable answer: ${because}.`));
  }
}

async function credentialsOf(settings: NomadSettings): Promise<Outcome<RequestOptions>> {
  const readOptionalSecret = async (field: 'token_file' | 'key_file'): Promise<Outcome<Buffer | undefined>> => {
    const file = settings[field];
    return file === undefined ? ok(undefined) : readSecretFile(file, `nomad.${field} ${file}`);
  };
  const [token, key] = await Promise.all([readOptionalSecret('token_file'), readOptionalSecret('key_file')]);
  if (!token.ok) return token;
  if (!key.ok) return key;
  const readOptional = async (file?: string): Promise<Buffer | undefined> =>
    file === undefined ? file : readFile(file);
  const [ca, cert] = await Promise.all([readOptional(settings.ca_file), readOptional(settings.cert_file)]);
  const headers = token.value === undefined ? {} : { 'x-nomad-token': String(token.value).trim() };
  return ok({ headers, ca, cert, key: key.value, servername: settings.server_name });
}
