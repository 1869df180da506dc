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
   * Returns the function that redacts the secrets. Refuses while the secrets of the running containers are unknown. The
   * next call tries again.
   */
  async redactor(): Promise<Outcome<Redact>> {
    const loading = (this.#loading ??= this.#load());
    const loaded = await loading;
    // A new launch arrived during the wait, so its secrets are needed too.
    if (loading !== this.#loading && this.#loading !== null) return this.redactor();
    if (!loaded.ok) this.#loading = null;
    return loaded;
  }

  async #load(): Promise<Outcome<Redact>> {
    const [context, target, newest] = [this.#context, this.#target, this.#launch];
    if (newest === null) return refused(refusal('log-absent', `No launch of ${target} is known.`));
    // After a failed overlap, an earlier launch still serves, and the newest one's secrets may have been deleted.
    const alive = (await storedNotes(context.directories.runtime)).filter(
      (note) => note.target === target && isAlive(note),
    );
    const earlier = alive.filter(({ activation }) => activation !== newest.activation);
    const isAbandoned = alive.length > 0 && earlier.length === alive.length;

    const redactors = new Redactors(context.directories.runtime, context.secrets.secretStore?.given);
    const redactions: Redact[] = [];
    for (const one of [newest, ...earlier]) {
      // A secret may have changed since the launch, while its containers still have the old value.
      const launchRedactor = await redactors.known(one.activation).catch(() => null);
      if (launchRedactor !== null) redactions.push((text) => redactText(launchRedactor, text));
      // If the current values are unreadable, refuse for the newest launch unless it was abandoned. For an earlier
      // launch, refuse only if its original values are unknown too.
      const currentValues = await readValues({}, one.launch.secrets, context.secrets);
      if (currentValues.ok) redactions.push(currentValues.value.redact);
      else if (one === newest ? !isAbandoned : launchRedactor === null) return currentValues;
    }

    const redact: Redact = (text) => redactions.reduce((rest, redactWith) => redactWith(rest), text);
    this.#known = [redact, ...this.#known].slice(0, LAUNCHES_KEPT);
    return ok((text) => this.#known.reduce((rest, one) => one(rest), text));
  }
}
