import type { GivenSecrets } from '@idunn/system';
import { activationFiles } from './activation-directory.ts';
import { type Redactor, redactorOf } from './log-file.ts';
import { keptValues } from './secrets.ts';

/** Hides the whole text, for use when the secrets in it are no longer known. */
const WITHHELD: Redactor = {
  longest: 0,
  redact: (text) => text.replaceAll(/[^\n]+/g, '[withheld: secret-key-unusable]'),
};

/**
 * Redacts the secrets in the output of each activation, also after a reboot has emptied the runtime directory (F30).
 */
export class Redactors {
  readonly #runtime: string;
  readonly #given: GivenSecrets | undefined;
  #adopting: Promise<unknown> = Promise.resolve();

  constructor(runtime: string, given: GivenSecrets | undefined) {
    this.#runtime = runtime;
    this.#given = given;
  }

  /** The activation's redactor, or `null` if it had secrets and the key to them is lost. */
  async known(activation: string): Promise<Redactor | null> {
    const given = await this.#given?.of(activation);
    const files = await keptValues(activationFiles(this.#runtime, activation).keptSecrets);
    if (given?.ok === false && files.length === 0) return null;
    const remembered = given?.ok === true ? given.value : [];
    return redactorOf([...files, ...remembered.filter(({ bytes }) => !files.some((one) => one.bytes.equals(bytes)))]);
  }

  async of(activation: string): Promise<Redactor> {
    return (await this.known(activation)) ?? WITHHELD;
  }

  /** Stores the secrets of a running activation if the records lack them, as after an upgrade or a restore. */
  adopt(target: string, activation: string): void {
    const remember = async (): Promise<void> => {
      const files = await keptValues(activationFiles(this.#runtime, activation).keptSecrets);
      const given = files.length === 0 ? undefined : await this.#given?.of(activation);
      if (given?.ok === true && given.value.length === 0) await this.#given?.keep(target, activation, files);
    };
    // Ignore a failure: the next daemon tries again, and until a reboot the runtime directory has the values.
    this.#adopting = this.#adopting.then(remember).catch(() => null);
  }

  async forget(activation: string): Promise<void> {
    await this.#adopting;
    await this.#given?.forget(activation);
  }
}
