import { join } from 'node:path';
import { type Digest, type Outcome, ok, Turns } from '@idunn/kernel';
import { placePrivate, readOwnIfThere, unlinkIfThere } from '@idunn/system/files';
import { activationFiles } from '../../runtime/activations/activation-directory.ts';
import type { LogLimits } from '../../runtime/activations/log-file.ts';
import type { WorkloadDriverOptions } from '../../runtime/activations/options.ts';
import { placeSecrets, rememberSecrets } from '../../runtime/activations/secrets.ts';
import type { PodHealth } from '../pods/serving.ts';

/** What Idunn knows about an activation beyond what the cluster shows. */
export interface SetNote {
  readonly schema: 'idunn.set-note/v1';
  readonly target: string;
  readonly namespace: string;
  readonly health: PodHealth;
  /** The executable's digest in the sealed release. A pod cannot be asked for it. */
  readonly executable: Digest;
  readonly logLimits: LogLimits;
  /** The companions whose exit restarts the target. */
  readonly restartTarget?: readonly string[];
  /** Its set has been created or stopped, so it never gets another (K6). */
  readonly isSpent?: true;
  /** Its secrets may be deleted already, so the logs of its pods can no longer be redacted. */
  readonly isRetiring?: true;
  /** Enough pods have passed the probe once. */
  readonly hasPassed?: true;
  readonly epoch?: number;
}

const NOTE = 'set.json';
/** In the order in which they are restored. */
const FILES = ['activation.key', 'signer.key', 'activation.json', 'launch.json', NOTE] as const;

const ownerOf = (activation: string): string => `${activation}.files`;

/**
 * Keeps the notes of activations. Pods outlive a reboot of the daemon's machine, which empties the runtime directory.
 * So note, keys and documents are also stored encrypted beside the activation's secrets, and restored from there.
 */
export class SetNotes {
  readonly #options: WorkloadDriverOptions;
  readonly #known = new Map<string, SetNote>();
  readonly #turns = new Turns();

  constructor(options: WorkloadDriverOptions) {
    this.#options = options;
  }

  /** `null` before the mint, after the retirement, and after a reboot until `load`. */
  of(activation: string): SetNote | null {
    const note = this.#known.get(activation) ?? (JSON.parse(this.#read(activation, NOTE) ?? 'null') as SetNote | null);
    if (note !== null) this.#known.set(activation, note);
    return note;
  }

  async load(activation: string): Promise<SetNote | null> {
    if (this.of(activation) === null) await this.#turns.take(activation, () => this.#restore(activation));
    return this.of(activation);
  }

  create(activation: string, note: SetNote): Promise<Outcome<'kept'>> {
    return this.#turns.take(activation, () => this.#store(activation, this.of(activation) ?? note, FILES));
  }

  /** Does nothing for a retired activation. */
  add(activation: string, more: Partial<SetNote>): Promise<Outcome<'kept'>> {
    return this.#turns.take(activation, async () => {
      const note = this.of(activation);
      return note === null ? ok('kept') : this.#store(activation, { ...note, ...more }, [NOTE]);
    });
  }

  /**
   * Marks the activation as retiring. The encrypted copy is deleted instead of updated, because deleting needs no key.
   * A lost key therefore cannot block a retirement.
   */
  markRetiring(activation: string): Promise<void> {
    return this.#turns.take(activation, async () => {
      const note = this.of(activation);
      await this.#options.secretStore?.given?.forget(ownerOf(activation));
      if (note !== null) await this.#place(activation, { ...note, isRetiring: true });
    });
  }

  forget(activation: string): Promise<void> {
    return this.#turns.take(activation, async () => {
      await this.#options.secretStore?.given?.forget(ownerOf(activation));
      for (const name of ['probe.json', NOTE]) await unlinkIfThere(this.#file(activation, name));
      this.#known.delete(activation);
    });
  }

  async #store(activation: string, note: SetNote, names: readonly string[]): Promise<Outcome<'kept'>> {
    const text = JSON.stringify(note);
    const textOf = (name: string): string => (name === NOTE ? text : (this.#read(activation, name) ?? ''));
    const values = names.map((name) => ({ name, bytes: Buffer.from(textOf(name)) }));
    const kept = await rememberSecrets(this.#options, note.target, ownerOf(activation), values);
    if (kept.ok) await this.#place(activation, note);
    return kept;
  }

  async #place(activation: string, note: SetNote): Promise<void> {
    await placePrivate(this.#file(activation, NOTE), JSON.stringify(note));
    this.#known.set(activation, note);
  }

  async #restore(activation: string): Promise<void> {
    const { secretStore, roots } = this.#options;
    if (secretStore?.given === undefined || this.of(activation) !== null) return;
    const [files, secrets] = [await secretStore.given.of(ownerOf(activation)), await secretStore.given.of(activation)];
    if (!files.ok || !secrets.ok || files.value.length < FILES.length) return;
    await placeSecrets(activationFiles(roots.runtime, activation), secrets.value);
    for (const name of FILES) {
      await placePrivate(this.#file(activation, name), files.value.find((file) => file.name === name)?.bytes ?? '');
    }
  }

  #read(activation: string, name: string): string | null {
    return readOwnIfThere(this.#file(activation, name));
  }

  #file(activation: string, name: string): string {
    return join(activationFiles(this.#options.roots.runtime, activation).own, name);
  }
}
