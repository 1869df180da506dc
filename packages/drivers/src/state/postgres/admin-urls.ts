import { type Clock, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { SecretGrant } from '@idunn/release';
import { noServer } from '../../system/secrets/check.ts';
import { hurried, readSecret, type SecretSources } from '../../system/secrets/gather.ts';
import { type ConnectionSettings, parseUrl } from './url.ts';

/** After a failure, a secret's command runs again at most this often. */
const RETRY_MS = 30_000;
const REMEMBERED_COMMANDS = 10_000;

interface CommandRun {
  readonly answer: Promise<Outcome<ConnectionSettings>>;
  readonly atMs: number;
}

/**
 * Reads Idunn's URLs from their secrets. A file or a stored secret is read at each use. A command may be slow or cost
 * money, so it runs again only for a deployment, or after its URL has failed.
 */
export class AdminUrls {
  readonly #sources: SecretSources;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #runs = new Map<string, CommandRun>();

  constructor(sources: SecretSources, clock: Pick<Clock, 'monotonicMs'>) {
    this.#sources = sources;
    this.#clock = clock;
  }

  read(secret: SecretGrant): Promise<Outcome<ConnectionSettings>> {
    return this.#runs.get(JSON.stringify(secret))?.answer ?? this.refresh(secret);
  }

  refresh(secret: SecretGrant): Promise<Outcome<ConnectionSettings>> {
    if (!('command' in secret)) return readUrl(secret, this.#sources);
    const key = JSON.stringify(secret);
    const answer = this.#run(secret, this.#runs.get(key));
    if (this.#runs.size >= REMEMBERED_COMMANDS) this.#runs.clear();
    this.#runs.set(key, { answer, atMs: this.#clock.monotonicMs() });
    return answer;
  }

  async failed(secret: SecretGrant): Promise<void> {
    const run = this.#runs.get(JSON.stringify(secret));
    if (run !== undefined && this.#clock.monotonicMs() - run.atMs >= RETRY_MS) await this.refresh(secret);
  }

  /** The last URL outlives a failure of the command, so that a vault's outage blocks no restart (I9). */
  async #run(secret: SecretGrant, last: CommandRun | undefined): Promise<Outcome<ConnectionSettings>> {
    const known = await last?.answer;
    const read = await readUrl(known?.ok ? hurried(secret) : secret, this.#sources);
    return read.ok || !known?.ok ? read : known;
  }
}

async function readUrl(secret: SecretGrant, sources: SecretSources): Promise<Outcome<ConnectionSettings>> {
  const read = await readSecret(secret, sources);
  if (!read.ok) {
    if (read.refusal.code !== 'secret-not-set' || !('storedFor' in secret)) return read;
    return noServer(secret.storedFor, secret.name);
  }
  const settings = parseUrl(read.value.toString());
  if (settings !== null) return ok(settings);
  const form = 'postgresql://USER:PASSWORD@HOST:PORT/DATABASE';
  return refused(refusal('postgres-unfit', `The secret ${secret.name} is not a URL of the form ${form}.`));
}
