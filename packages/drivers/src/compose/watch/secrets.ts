import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { redactText } from '../../runtime/activations/log-file.ts';
import { Redactors } from '../../runtime/activations/redactors.ts';
import { isAlive, storedNotes } from '../activation/notes.ts';
import type { ComposeContext } from '../context.ts';
import { readValues } from '../read/values.ts';
import { type NotedLaunch, readLaunch, writeLaunch } from './notes.ts';

export type Redact = (text: string) => string;

/**
 * How many launches' secrets are still redacted. A container outlives its launch, and the last lines of a replaced one
 * are read after the next launch has begun.
 */
const LAUNCHES_KEPT = 3;

/** The secrets that a project's containers may print (F30). */
export class ProjectSecrets {
  readonly #context: ComposeContext;
  readonly #target: string;
  #launch: NotedLaunch | null;
  #loading: Promise<Outcome<Redact>> | null = null;
  #known: readonly Redact[] = [];

  constructor(context: ComposeContext, target: string) {
    this.#context = context;
    this.#target = target;
    this.#launch = readLaunch(context, target);
  }

  get launch(): NotedLaunch | null {
    return this.#launch;
  }

  async launched(launch: NotedLaunch): Promise<void> {
    if (launch.activation === this.#launch?.activation) return;
    this.#launch = launch;
    this.#loading = null;
    await writeLaunch(this.#context, launch);
    void this.redactor();
  }

  /**
   * Returns the function that redacts the secrets. Refuses while the secrets of what runs are unknown. The next call
   * tries again.
   */
  async redactor(): Promise<Outcome<Redact>> {
    const loading = (this.#loading ??= this.#load());
    const loaded = await loading;
    if (loading !== this.#loading && this.#loading !== null) return this.redactor();
    if (!loaded.ok) this.#loading = null;
    return loaded;
  }

  async #load(): Promise<Outcome<Redact>> {
    const [context, target, noted] = [this.#context, this.#target, this.#launch];
    if (noted === null) return refused(refusal('log-absent', `No launch of ${target} is known.`));
    // After a failed overlap, an earlier launch still serves, and the newest one's secrets may have been deleted.
    const alive = (await storedNotes(context.directories.runtime)).filter(
      (one) => one.target === target && isAlive(one),
    );
    const earlier = alive.filter(({ activation }) => activation !== noted.activation);
    const isAbandoned = alive.length > 0 && earlier.length === alive.length;
    const redactors = new Redactors(context.directories.runtime, context.secrets.secretStore?.given);
    const all: Redact[] = [];
    for (const one of [noted, ...earlier]) {
      // A secret may have changed since the launch, while its containers still have the old value.
      const given = await redactors.known(one.activation).catch(() => null);
      if (given !== null) all.push((text) => redactText(given, text));
      const today = await readValues({}, one.launch.secrets, context.secrets);
      if (today.ok) all.push(today.value.redact);
      else if (one === noted ? !isAbandoned : given === null) return today;
    }
    const redact: Redact = (text) => all.reduce((rest, one) => one(rest), text);
    this.#known = [redact, ...this.#known].slice(0, LAUNCHES_KEPT);
    return ok((text) => this.#known.reduce((rest, one) => one(rest), text));
  }
}
