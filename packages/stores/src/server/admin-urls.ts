import type { SecretGrant, ServerKind } from '@idunn/config';
import type { Clock, Outcome } from '@idunn/kernel';
import { hurried, noServer, readSecret, type SecretSources } from '@idunn/system';

/** After a failure, a secret's command runs again at most this often. */
const RETRY_MS = 30_000;
const REMEMBERED_COMMANDS = 10_000;

/** What a URL means to one kind of server. `secret` is its name, for the refusal. */
interface UrlForm<Settings> {
  readonly kind: ServerKind;
  parse(text: string, secret: string): Outcome<Settings>;
}

interface CommandRun<Settings> {
  readonly answer: Promise<Outcome<Settings>>;
  readonly atMs: number;
}

/**
 * Reads Idunn's URLs from their secrets. A file or a stored secret is read at each use. A command may be slow or cost
 * money, so it runs again only for a deployment, or after its URL has failed.
 */
export class AdminUrls<Settings> {
  readonly #sources: SecretSources;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #form: UrlForm<Settings>;
  readonly #runs = new Map<string, CommandRun<Settings>>();

  constructor(sources: SecretSources, clock: Pick<Clock, 'monotonicMs'>, form: UrlForm<Settings>) {
    this.#form = form;
    this.#sources = sources;
    this.#clock = clock;
  }

  read(secret: SecretGrant): Promise<Outcome<Settings>> {
    return this.#runs.get(JSON.stringify(secret))?.answer ?? this.refresh(secret);
  }

  refresh(secret: SecretGrant): Promise<Outcome<Settings>> {
    if (!('command' in secret)) return readUrl(secret, this.#sources, this.#form);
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

  /**
   * Runs a secret's command. If that fails, the last URL stays in use, so that a vault's outage blocks no restart (I9).
   */
  async #run(secret: SecretGrant, last: CommandRun<Settings> | undefined): Promise<Outcome<Settings>> {
    const previous = await last?.answer;
    const fresh = await readUrl(previous?.ok ? hurried(secret) : secret, this.#sources, this.#form);
    return fresh.ok || !previous?.ok ? fresh : previous;
  }
}

async function readUrl<Settings>(
  secret: SecretGrant,
  sources: SecretSources,
  form: UrlForm<Settings>,
): Promise<Outcome<Settings>> {
  const read = await readSecret(secret, sources);
  if (!read.ok) {
    if (read.refusal.code !== 'secret-not-set' || !('storedFor' in secret)) return read;
    return noServer(secret.storedFor, secret.name, form.kind);
  }
  return form.parse(read.value.toString(), secret.name);
}
