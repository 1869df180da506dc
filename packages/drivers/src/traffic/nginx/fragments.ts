import { existsSync } from 'node:fs';
import type { RouteContract } from '@idunn/config';
import { type Outcome, ok, pause, type Refusal, refusal, refused, type Timers } from '@idunn/kernel';
import { writeDurably } from '@idunn/release';
import { readOwnIfThere, unlinkIfThere } from '@idunn/system/files';
import { isAsWritten } from '../proxies/heading.ts';
import { runProxy } from '../proxies/program.ts';
import { askNginx } from './ask.ts';
import type { NginxPlaces } from './places.ts';
import { CONTEXTS, validate } from './program.ts';
import type { Rendered } from './render.ts';

/** How long to wait for a reload. nginx retries an address in use for 2.5 s before it gives up. */
const ADOPT_MS = 5_000;
/** The pause before a reload is checked again. Old workers accept connections for 100 ms beside the new ones. */
const STEADY_MS = 150;
const LOOK_MS = 10;

function isEdited(file: string): boolean {
  const text = readOwnIfThere(file);
  return text !== null && !isAsWritten(text);
}

/** The fleet's files in nginx's configuration. Not safe for concurrent use. */
export class Fragments {
  readonly #places: NginxPlaces;
  readonly #timers: Timers;
  /** The digest last validated. A handover restages the same configuration, and should not wait for `nginx -t`. */
  #valid: string | null = null;

  constructor(places: NginxPlaces, timers: Timers) {
    this.#places = places;
    this.#timers = timers;
  }

  edited(): Refusal | null {
    const file = CONTEXTS.map((context) => this.#places.fragment(context)).find(isEdited);
    return file === undefined
      ? null
      : refusal('proxy-edited', `${file} was edited. Delete it, and Idunn writes it again.`);
  }

  areMissing({ protocol }: RouteContract): boolean {
    return (
      !existsSync(this.#places.fragment('http')) || (protocol === 'tcp' && !existsSync(this.#places.fragment('stream')))
    );
  }

  areInPlace(rendered: Rendered): boolean {
    return CONTEXTS.every((context) => readOwnIfThere(this.#places.fragment(context)) === rendered[context]);
  }

  async validate(rendered: Rendered): Promise<Outcome<'valid'>> {
    if (this.#valid === rendered.digest || this.areInPlace(rendered)) return ok('valid');
    const valid = await validate(this.#places, rendered);
    if (valid.ok) this.#valid = rendered.digest;
    return valid;
  }

  /** Writes the stream fragment first, because the digest that nginx reports is in the HTTP fragment. */
  async place(rendered: Rendered): Promise<void> {
    for (const context of CONTEXTS) {
      const [file, text] = [this.#places.fragment(context), rendered[context]];
      const onDisk = readOwnIfThere(file);
      // Keep a copy of a manual edit.
      if (onDisk !== null && !isAsWritten(onDisk)) await writeDurably(file.replace(/conf$/, 'edited'), onDisk, 0o600);
      if (text !== onDisk) await (text === null ? unlinkIfThere(file) : writeDurably(file, text, 0o600));
    }
  }

  /** Resolves when nginx reports that it serves these fragments. Reloads nginx only if it may be serving others. */
  async adopt(rendered: Rendered): Promise<Outcome<'adopted'>> {
    const valid = await this.validate(rendered);
    if (!valid.ok) return valid;
    // Also compare the files, because an edit that nginx has loaded does not change the digest.
    if (this.areInPlace(rendered) && (await this.#serves(rendered))) return ok('adopted');

    await this.place(rendered);
    this.#valid = null;
    const { settings } = this.#places;
    const reloaded = await runProxy(settings, '-s', 'reload', '-c', settings.configuration);
    if (!reloaded.ok) {
      const code = /\[emerg\]/.test(reloaded.said) ? 'nginx-configuration-refused' : 'proxy-unreachable';
      return refused(refusal(code, `nginx could not be reloaded: ${reloaded.said}`));
    }

    const time = { isUp: false };
    const cancelTimeout = this.#timers.after(ADOPT_MS, () => Object.assign(time, { isUp: true }));
    let isAdopted = false;
    while (!isAdopted && !time.isUp) {
      const wasSeen = await this.#serves(rendered);
      await pause(this.#timers, wasSeen ? STEADY_MS : LOOK_MS);
      isAdopted = wasSeen && (await this.#serves(rendered));
    }
    cancelTimeout();
    return isAdopted
      ? ok('adopted')
      : refused(refusal('proxy-lagging', 'nginx keeps its old configuration; its error log says why.'));
  }

  async #serves({ digest, http }: Rendered): Promise<boolean> {
    const answer = await askNginx(this.#places, '');
    // Without the fragments, either nothing answers or another fleet's server does.
    if (http === null) return answer.kind !== 'seen' || !answer.value.startsWith(this.#places.name);
    return answer.kind === 'seen' && answer.value === digest;
  }
}
