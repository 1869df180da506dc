import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type Answer,
  type AuthorizationRequest,
  type Authorizations,
  answered,
  declined,
  type RefusalAnswer,
} from '@idunn/client';
import {
  type Digest,
  decodeJson,
  isDigest,
  loadKeyFile,
  messageOf,
  type Refusal,
  type SigningKey,
  signReleaseAuthorization,
} from '@idunn/kernel';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { instantMs } from '../program/when.ts';
import { printJson } from '../render/print.ts';
import { table } from '../render/table.ts';
import { authorizationLines } from './render.ts';

export interface AuthorizeOptions extends CommonOptions {
  readonly commit?: string;
  readonly build?: string;
  readonly key?: string;
  readonly from?: string;
  readonly until: string;
  readonly sequence?: number;
  /** Signs for this fleet without asking a daemon, and prints the envelope. */
  readonly for?: string;
  /** A file that holds an envelope which was signed elsewhere. */
  readonly envelope?: string;
  readonly list?: boolean;
}

/** `idunn authorize TARGET`: signs an authorization to deploy a commit, and stores it in the daemon. */
export async function authorize(environment: Environment, target: string, options: AuthorizeOptions): Promise<number> {
  const json = options.json ?? false;
  const usageError = checkOptions(options);
  if (usageError !== null) {
    refuse(environment, json, usageError);
    return EXIT.usage;
  }
  if (options.for !== undefined) return signFor(environment, target, options.for, options);

  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, json, opened.refusal);
  const context = opened.value;
  if (options.list === true) return show(context, context.client.authorizations(target), authorizationTable);
  if (options.envelope !== undefined) {
    const envelope = await readEnvelope(options.envelope);
    return envelope.ok ? submit(context, target, envelope.value) : refuse(environment, json, envelope.refusal);
  }

  const existing = await context.client.authorizations(target);
  if (!existing.ok) return refuse(environment, json, existing.refusal);
  const key = await signingKey(environment, options);
  if (!key.ok) return refuse(environment, json, key.refusal);
  const lastByKey = existing.value.authorizations.find(({ keyId }) => keyId === key.value.keyId);
  const sequence = options.sequence ?? (lastByKey?.sequence ?? 0) + 1;
  return submit(context, target, signEnvelope(environment, key.value, existing.value.fleet, target, sequence, options));
}

function checkOptions({ commit, envelope, list, sequence, for: fleet }: AuthorizeOptions): RefusalAnswer | null {
  const modeCount = [commit, envelope, list].filter((word) => word !== undefined).length;
  const reason =
    modeCount !== 1
      ? 'give one of --commit, --envelope and --list'
      : fleet !== undefined && (commit === undefined || sequence === undefined)
        ? '--for signs without a daemon, so it needs --commit and --sequence'
        : null;
  return reason === null ? null : { code: 'words-invalid', reason, remedy: 'Run idunn authorize --help.' };
}

async function signFor(
  environment: Environment,
  target: string,
  fleet: string,
  options: AuthorizeOptions,
): Promise<number> {
  const key = await signingKey(environment, options);
  if (!key.ok) return refuse(environment, options.json ?? false, key.refusal);
  printJson(environment, signEnvelope(environment, key.value, fleet, target, options.sequence ?? 0, options));
  return EXIT.done;
}

function signEnvelope(
  environment: Environment,
  key: SigningKey,
  fleet: string,
  target: string,
  sequence: number,
  { commit = '', build, from, until }: AuthorizeOptions,
): SentEnvelope {
  const now = environment.nowMs();
  const envelope = signReleaseAuthorization(
    {
      fleet,
      target,
      commit,
      build: parseDigest(build),
      notBeforeMs: from === undefined ? now : instantMs(from, now),
      notAfterMs: instantMs(until, now),
      sequence,
      requestId: environment.freshId('auth'),
    },
    key,
  );
  return { ...envelope, signatures: envelope.signatures.map((signature) => ({ ...signature })) };
}

const parseDigest = (text: string | undefined): Digest | null => (text !== undefined && isDigest(text) ? text : null);

/** The default key file, in this user's Idunn configuration directory. */
export const defaultKeyFile = (environment: Environment, name = 'authorizer'): string =>
  join(environment.variable('XDG_CONFIG_HOME') ?? join(environment.home, '.config'), 'idunn', name);

async function signingKey(environment: Environment, options: AuthorizeOptions): Promise<Answer<SigningKey>> {
  const file = options.key ?? defaultKeyFile(environment);
  const key = await loadKeyFile(file, { purpose: 'release-authorization', wallMs: environment.nowMs() });
  return key.ok ? answered(key.value.signingKey) : { ok: false, refusal: plain(key.refusal) };
}

/** Converts a refusal about a key file into the command's refusal format. */
export const plain = ({ code, reason, remedy }: Refusal): RefusalAnswer => ({ code, reason, remedy });

type SentEnvelope = AuthorizationRequest['envelope'];

async function readEnvelope(file: string): Promise<Answer<SentEnvelope>> {
  const unusable = (reason: string): Answer<never> =>
    declined('envelope-malformed', reason, 'Name the file that idunn authorize --for wrote.');
  try {
    const json = decodeJson(await readFile(file));
    if (!('fault' in json)) return answered(json.value as SentEnvelope);
    const { line, column, because } = json.fault;
    return unusable(`${file}:${line}:${column} holds no envelope: ${because}`);
  } catch (error) {
    return unusable(`${file} holds no envelope: ${messageOf(error)}`);
  }
}

const submit = (context: Context, target: string, envelope: SentEnvelope): Promise<number> =>
  show(context, context.client.authorize(target, envelope), authorizationLines);

const authorizationTable = ({ authorizers, authorizations, current, refusal, target }: Authorizations): string[] => [
  ...table([
    ['', 'commit', 'until', 'sequence', 'key id'],
    ...authorizations.map((authorization) => [
      authorization.digest === current ? '→' : '',
      authorization.commit,
      authorization.notAfter,
      `${authorization.sequence}`,
      authorization.keyId,
    ]),
  ]),
  ...(refusal === null ? [] : [`nothing can be deployed by them: ${refusal.reason}`, refusal.remedy]),
  `${target} is authorized by ${authorizers.map(({ keyId }) => keyId).join(', ') || 'nobody'}`,
];
